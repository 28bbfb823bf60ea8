/*
 * A provider of the verbs without a card. Alone it serves one process; network.c joins several, and adds cables and delay.
 *
 * It takes the place of libibverbs.so.1 and librdmacm.so.1 (LD_LIBRARY_PATH), below the product's own libraries, and does
 * what the verbs' documentation allows a card to do and what Soft-RoCE never does. REMORA_PROVIDER selects that:
 *
 *   inline=N    the most inline bytes: a queue pair for more is refused (Intel's irdma: 101)
 *   depth=N     the most reads and atomics in flight
 *   atomics=0   no atomic operations
 *   keys=1      the key given back last is the next one given out (mlx5)
 *   reads=1     reads and atomics are answered late: what follows them without a fence may be executed before
 *   lingers=1   the processor sees an acknowledged write only after 50 ms, or with a message on the same queue pair
 *   resets=0    a reset is taken for an error, and a queue pair in error cannot be connected again (Intel's irdma)
 *   locked=N    the most bytes of all registrations together (RLIMIT_MEMLOCK)
 *   loopback=1  the card has the addresses 127.0.0.1 to 127.0.0.4, which TCP can use too, in place of 10.77.0.1 to 4
 *   instant=1   requests are executed inside the call that posts them, to measure the software above the card
 *
 * As on a card, a message that finds no buffer waits for the receiver's RNR timer. A request without an answer is sent again
 * after the queue pair's resend time, and fails after its retries.
 *
 * And what no card may do, to test the checks that have to notice it:
 *
 *   relaxed=1   writes are acknowledged before they land, and land in any order
 *   late=1      relaxed, and giving a key back does not wait for the writes under it
 *   lingers=2   as lingers=1, but a message overtakes the writes of its own queue pair
 *   torn=1      the halves of a word land at different times
 *   races=1     compare-and-swap is a read and, later, a write
 *   connects=0  queue pairs can be created, but not connected
 */
#include <assert.h>
#include <errno.h>
#include <infiniband/verbs.h>
#include <jni.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <rdma/rdma_cma.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#undef ibv_query_port

enum {
  PACKET = 1024,
  MESSAGE_PART = 16 * PACKET, /* moved in one step */
  REQUEST_DATA = 56,
  REPLY_DATA = 196,
  REJECT_DATA = 148,
  NETWORK = 0x0A4D0000,  /* 10.77.0.0/24 */
  LOOPBACK = 0x7F000000, /* 127.0.0.0/24 */
  NODES = 4,
  TIMEOUT_OF_ROUTES = 17, /* the connection manager's default on RoCE */
  REJECTED_NOBODY = 8,
  REJECTED_BY_PEER = 28,
  ALL_RIGHTS = IBV_ACCESS_REMOTE_WRITE | IBV_ACCESS_REMOTE_READ | IBV_ACCESS_REMOTE_ATOMIC,
};

/* ---- What is played ---- */

static struct {
  long inline_max, depth, atomics, keys, reads, locked, relaxed, late, torn, races, resets, connects, instant, loopback, lingers;
} play = {.inline_max = 512, .depth = 16, .atomics = 1, .locked = -1, .resets = 1, .connects = 1};

static uint32_t network(void) { return play.loopback != 0 ? LOOPBACK : NETWORK; }

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t posted = PTHREAD_COND_INITIALIZER;
static uint64_t seed = 88172645463325252U;

static uint32_t draw(uint32_t below) {
  seed ^= seed << 13;
  seed ^= seed >> 7;
  seed ^= seed << 17;
  return (uint32_t)(seed >> 20) % below;
}

static uint64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (uint64_t)time.tv_sec * 1000000000U + (uint64_t)time.tv_nsec;
}

static void option(const char *all, const char *name, long *value) {
  const char *at = all == NULL ? NULL : strstr(all, name);
  if (at != NULL) {
    *value = strtol(at + strlen(name), NULL, 10);
  }
}

/* ---- Objects; all are guarded by the lock ---- */

struct cq {
  struct ibv_cq cq;
  struct completion {
    struct ibv_wc wc;
    struct qp *of;
    int slots; /* of the send queue, free again when this is polled */
  } *entries;
  int first, count, size;
  bool armed;
};

struct mr {
  struct ibv_mr mr;
  unsigned int access;
  struct mr *next;
};

struct work {
  struct ibv_send_wr wr;
  struct ibv_sge sge;
  uint8_t *copy;    /* of inline data, or of a part that another process has sent */
  uint32_t skipped; /* the bytes before that part */
  uint32_t done;
  bool finished;
  enum ibv_wc_status status;
  uint64_t since, seen;
  uint64_t posted_at, completes_at; /* 0 without a network */
  struct work *next;
};

struct receive {
  struct ibv_recv_wr wr;
  struct ibv_sge sge;
  struct receive *next;
};

struct qp {
  struct ibv_qp qp;
  struct work *sends;
  struct receive *receives;
  int used, sends_max, unreported;
  uint32_t inline_max, peer, sends_from, receives_from, access;
  int depth_out, depth_in;
  uint8_t timeout, traffic_class, service_level, rnr_timer, retries, tries;
  uint16_t machines;   /* the last bytes of the addresses of both ends */
  uint64_t resends_at; /* after a request that was lost, or found no buffer */
  int wire;            /* the socket to the peer's process; 0 for none */
  bool awaits;         /* an answer on that socket */
  bool moves;          /* its last step did something */
  bool spent; /* it cannot be connected again */
  struct qp *next;
};

/* A write that was acknowledged and has not landed. */
struct landing {
  uint8_t *to;
  uint32_t bytes;
  uint8_t data[PACKET];
  uint64_t due;
  const struct qp *through; /* the receiving end; only of a write that lingers */
  struct landing *next;
};

struct event {
  struct rdma_cm_event event;
  uint8_t data[256];
  struct event *next;
};

struct channel {
  struct rdma_event_channel channel;
  struct event *events;
};

struct id {
  struct rdma_cm_id id;
  enum { NEW, LISTENING, CONNECTING, REQUESTED, ACCEPTED, CONNECTED, OVER } state;
  struct id *peer;
  uint32_t own_number, peer_number, own_sequence, peer_sequence;
  uint8_t timeout, tos, traffic_class; /* the class is the connecting end's tos when it resolved the route */
  struct id *next;
};

struct async {
  struct ibv_async_event event;
  bool gone; /* its queue pair was destroyed */
  struct async *next;
};

static struct qp *pairs;
static struct mr *registrations;
static struct id *ids;
static struct landing *landings, *lingering, **lingering_end = &lingering;
static struct async *asyncs;
static uint32_t keys_free[1024];
static int keys_free_count;
static uint32_t numbers = 16, keys = 1, ports = 40000;
static long locked;
static int fail_status;
static bool fail_applied;
static bool holds_writes;
static long doorbells, deliveries;
static long bytes_read, bytes_moved, bytes_registered;

static struct ibv_device device = {.node_type = IBV_NODE_CA, .transport_type = IBV_TRANSPORT_IB, .name = "played0"};
static struct ibv_context card, standby;
static struct ibv_context *addressed = &card;

/*
 * What network.c puts between the cards; null without it. All are called with the lock. An id without a channel stands for
 * the other end of a connection.
 */
static const struct between {
  int (*carry)(struct qp *pair, struct work *work); /* as execute, or -1 if the request has arrived in this process */
  void (*unwire)(struct qp *pair);
  bool (*listen)(struct id *id);
  void (*deafen)(struct id *id);
  struct id *(*dial)(const struct id *id); /* null if nobody listens */
  void (*tell)(struct id *far, enum rdma_cm_event_type type, const void *data, size_t bytes);
} *between;

/* When the card's thread must look again; 0 for never. */
static uint64_t wakes_at;

/* Whether a time is still to come. The card's thread then wakes at it. */
static bool is_ahead(uint64_t time) {
  bool ahead = time != 0 && now() < time;
  wakes_at = ahead && (wakes_at == 0 || time < wakes_at) ? time : wakes_at;
  return ahead;
}

/* ---- Completions and events ---- */

static void raise_event(enum ibv_event_type type, void *element) {
  struct async *event = calloc(1, sizeof *event);
  event->event.event_type = type;
  event->event.element.cq = element;
  struct async **at = &asyncs;
  while (*at != NULL) {
    at = &(*at)->next;
  }
  *at = event;
  eventfd_write(card.async_fd, 1);
}

static void complete(struct qp *pair, struct ibv_cq *queue, struct ibv_wc wc, int slots) {
  struct cq *cq = (struct cq *)queue;
  if (cq->count == cq->size) {
    raise_event(IBV_EVENT_CQ_ERR, cq);
    return;
  }
  wc.qp_num = pair->qp.qp_num;
  cq->entries[(cq->first + cq->count++) % cq->size] = (struct completion){wc, pair, slots};
  if (cq->armed) {
    cq->armed = false;
    eventfd_write(cq->cq.channel->fd, 1);
  }
}

static void free_work(struct work *work) {
  free(work->copy);
  free(work);
}

static void flush(struct qp *pair) {
  pair->qp.state = IBV_QPS_ERR;
  if (between != NULL) {
    between->unwire(pair);
  }
  for (struct work *work = pair->sends; work != NULL; work = pair->sends) {
    complete(pair, pair->qp.send_cq, (struct ibv_wc){.wr_id = work->wr.wr_id, .status = IBV_WC_WR_FLUSH_ERR},
             1 + pair->unreported);
    pair->unreported = 0;
    pair->sends = work->next;
    free_work(work);
  }
  for (struct receive *receive = pair->receives; receive != NULL; receive = pair->receives) {
    complete(pair, pair->qp.recv_cq, (struct ibv_wc){.wr_id = receive->wr.wr_id, .status = IBV_WC_WR_FLUSH_ERR}, 0);
    pair->receives = receive->next;
    free(receive);
  }
}

/* Reports, in order, what has finished. */
static void retire(struct qp *pair) {
  while (pair->sends != NULL && pair->sends->finished && !is_ahead(pair->sends->completes_at)) {
    struct work *work = pair->sends;
    pair->sends = work->next;
    if (work->status != IBV_WC_SUCCESS || (work->wr.send_flags & IBV_SEND_SIGNALED) != 0) {
      complete(pair, pair->qp.send_cq, (struct ibv_wc){.wr_id = work->wr.wr_id, .status = work->status},
               1 + pair->unreported);
      pair->unreported = 0;
    } else {
      pair->unreported++;
    }
    bool failed = work->status != IBV_WC_SUCCESS;
    free_work(work);
    if (failed) {
      flush(pair);
    }
  }
}

static void forget(struct qp *pair, struct ibv_cq *queue) {
  struct cq *cq = (struct cq *)queue;
  int kept = 0;
  for (int i = 0; i < cq->count; i++) {
    struct completion entry = cq->entries[(cq->first + i) % cq->size];
    if (entry.of != pair) {
      cq->entries[(cq->first + kept++) % cq->size] = entry;
    }
  }
  cq->count = kept;
}

static void end_lingering(const struct qp *through, const void *from, size_t bytes);

static void reset(struct qp *pair) {
  end_lingering(pair, NULL, 0);
  flush(pair);
  forget(pair, pair->qp.send_cq);
  forget(pair, pair->qp.recv_cq);
  pair->used = 0;
  pair->unreported = 0;
  pair->peer = 0;
  pair->tries = 0;
  pair->resends_at = 0;
  pair->qp.state = IBV_QPS_RESET;
}

/* ---- Execution ---- */

/* The results of earlier searches, by number and by key. A card does not search at all. */
static struct qp *pairs_found[256];
static struct mr *keys_found[256];

static struct qp *pair_of(uint32_t number) {
  struct qp **found = &pairs_found[number % 256];
  struct qp *pair = *found != NULL && (*found)->qp.qp_num == number ? *found : pairs;
  while (pair != NULL && pair->qp.qp_num != number) {
    pair = pair->next;
  }
  return *found = pair;
}

/* The peer, if it answers: it is connected to this queue pair, with the same sequence numbers. */
static struct qp *answering(const struct qp *pair) {
  struct qp *peer = pair_of(pair->peer);
  return peer != NULL && (peer->qp.state == IBV_QPS_RTR || peer->qp.state == IBV_QPS_RTS) &&
                 peer->peer == pair->qp.qp_num && peer->receives_from == pair->sends_from
             ? peer
             : NULL;
}

static bool opens(const struct ibv_pd *pd, uint32_t key, uint64_t address, uint64_t bytes, unsigned int access) {
  struct mr **found = &keys_found[(key >> 8) % 256];
  for (struct mr *mr = *found != NULL && (*found)->mr.lkey == key ? *found : registrations; mr != NULL; mr = mr->next) {
    uint64_t from = (uint64_t)(uintptr_t)mr->mr.addr;
    if (mr->mr.lkey == key && mr->mr.pd == pd) {
      *found = mr;
      return (mr->access & access) == access && address >= from && address + bytes <= from + mr->mr.length;
    }
  }
  return false;
}

/* Copies words whole where they are aligned, as cards do. */
static void copy(void *to, const void *from, uint32_t bytes) {
  if ((((uintptr_t)to | (uintptr_t)from) & 7) == 0) {
    for (; bytes >= 8; bytes -= 8) {
      __atomic_store_n((uint64_t *)to, __atomic_load_n((const uint64_t *)from, __ATOMIC_RELAXED), __ATOMIC_RELEASE);
      to = (uint8_t *)to + 8;
      from = (const uint8_t *)from + 8;
    }
  }
  memcpy(to, from, bytes);
}

static void land_later(uint8_t *to, const uint8_t *from, uint32_t bytes) {
  struct landing *landing = malloc(sizeof *landing);
  landing->to = to;
  landing->bytes = bytes;
  memcpy(landing->data, from, bytes);
  landing->due = now() + draw(200000);
  landing->next = landings;
  landings = landing;
}

/* Lets lingering writes land in order, up to the last that is due, came through this queue pair, or touches these bytes. */
static void end_lingering(const struct qp *through, const void *from, size_t bytes) {
  const struct landing *last = NULL;
  uint64_t time = lingering == NULL ? 0 : now();
  for (const struct landing *each = lingering; each != NULL; each = each->next) {
    bool touches = (uintptr_t)each->to < (uintptr_t)from + bytes && (uintptr_t)from < (uintptr_t)each->to + each->bytes;
    last = each->due <= time || each->through == through || touches ? each : last;
  }
  for (bool more = last != NULL; more;) {
    struct landing *first = lingering;
    copy(first->to, first->data, first->bytes);
    lingering = first->next;
    more = first != last;
    free(first);
  }
  lingering_end = lingering == NULL ? &lingering : lingering_end;
}

static void land(const struct qp *through, uint8_t *to, const uint8_t *from, uint32_t bytes) {
  if (play.lingers != 0) {
    struct landing *landing = malloc(sizeof *landing);
    *landing = (struct landing){.to = to, .bytes = bytes, .due = now() + 50000000, .through = through};
    memcpy(landing->data, from, bytes);
    *lingering_end = landing;
    lingering_end = &landing->next;
  } else if (play.torn != 0 && bytes == 8) {
    land_later(to, from, 4);
    land_later(to + 4, from + 4, 4);
  } else if (play.relaxed != 0 || play.late != 0) {
    land_later(to, from, bytes);
  } else {
    copy(to, from, bytes);
  }
}

/* Lets writes land that are due, or all of those into a memory. */
static bool land_due(const struct ibv_mr *all_of) {
  uint64_t time = now();
  for (struct landing **at = &landings; *at != NULL;) {
    struct landing *landing = *at;
    uint8_t *from = all_of == NULL ? NULL : all_of->addr;
    if (all_of == NULL ? landing->due <= time && draw(2) == 0 : landing->to >= from && landing->to < from + all_of->length) {
      copy(landing->to, landing->data, landing->bytes);
      *at = landing->next;
      free(landing);
    } else {
      at = &landing->next;
    }
  }
  end_lingering(NULL, all_of == NULL ? NULL : all_of->addr, all_of == NULL ? 0 : all_of->length);
  return landings != NULL || lingering != NULL;
}

static int finish(struct work *work, enum ibv_wc_status status) {
  work->finished = true;
  work->status = status;
  return 1;
}

static int refuse(struct qp *peer, struct work *work, enum ibv_wc_status status) {
  if (status == IBV_WC_REM_ACCESS_ERR) {
    raise_event(IBV_EVENT_QP_ACCESS_ERR, &peer->qp);
  } else {
    raise_event(IBV_EVENT_QP_REQ_ERR, &peer->qp);
  }
  flush(peer);
  return finish(work, status);
}

/* The bytes of a request at its sender, from this position. */
static uint8_t *bytes_of(const struct work *work, uint32_t from) {
  return work->copy != NULL ? work->copy + (from - work->skipped) : (uint8_t *)(uintptr_t)work->sge.addr + from;
}

static int atomic(struct qp *pair, struct qp *peer, struct work *work) {
  uint64_t at = work->wr.wr.atomic.remote_addr;
  if (play.atomics == 0 || (at & 7) != 0 || (peer->access & IBV_ACCESS_REMOTE_ATOMIC) == 0) {
    return refuse(peer, work, IBV_WC_REM_INV_REQ_ERR);
  }
  if (!opens(peer->qp.pd, work->wr.wr.atomic.rkey, at, 8, IBV_ACCESS_REMOTE_ATOMIC)) {
    return refuse(peer, work, IBV_WC_REM_ACCESS_ERR);
  }
  if (work->copy == NULL && !opens(pair->qp.pd, work->sge.lkey, work->sge.addr, 8, IBV_ACCESS_LOCAL_WRITE)) {
    return finish(work, IBV_WC_LOC_PROT_ERR);
  }
  uint64_t *word = (uint64_t *)(uintptr_t)at;
  end_lingering(NULL, word, 8);
  uint64_t before = work->done != 0 ? work->seen : __atomic_load_n(word, __ATOMIC_ACQUIRE);
  if (play.races != 0 && work->done == 0) {
    work->done = 1;
    work->seen = before;
    return 1;
  }
  uint64_t after = work->wr.opcode == IBV_WR_ATOMIC_FETCH_AND_ADD ? before + work->wr.wr.atomic.compare_add
                   : before == work->wr.wr.atomic.compare_add     ? work->wr.wr.atomic.swap
                                                                  : before;
  if (after != before) {
    __atomic_store_n(word, after, __ATOMIC_RELEASE);
  }
  copy(bytes_of(work, 0), &before, 8);
  return finish(work, IBV_WC_SUCCESS);
}

static bool is_write(const struct ibv_send_wr *wr) {
  return wr->opcode == IBV_WR_RDMA_WRITE || wr->opcode == IBV_WR_RDMA_WRITE_WITH_IMM;
}

/* Whether the peer has no buffer for a message. The sender then waits for the peer's RNR timer. */
static bool is_not_ready(struct qp *pair, const struct qp *peer) {
  if (peer->receives == NULL) {
    /* The codes stand for 10 us, 20 us, 30 us, 40 us, 60 us and so on; 0 is the longest. */
    uint32_t code = peer->rnr_timer == 0 ? 32 : peer->rnr_timer;
    pair->resends_at = now() + (code == 1 ? 10000 : (code % 2 == 0 ? 20000ULL : 30000ULL) << (code / 2 - 1));
  }
  return peer->receives == NULL;
}

/* Completes the peer's next receive request. Its processor then sees all earlier writes of this queue pair. */
static void deliver(struct qp *peer, const struct ibv_send_wr *wr, uint32_t bytes) {
  struct receive *receive = peer->receives;
  end_lingering(play.lingers == 2 ? NULL : peer, NULL, 0);
  deliveries++;
  peer->receives = receive->next;
  complete(peer, peer->qp.recv_cq,
           (struct ibv_wc){.wr_id = receive->wr.wr_id,
                           .opcode = is_write(wr) ? IBV_WC_RECV_RDMA_WITH_IMM : IBV_WC_RECV,
                           .byte_len = bytes,
                           .imm_data = wr->imm_data},
           0);
  free(receive);
}

/* One packet of a read or a write. */
static int transfer(struct qp *pair, struct qp *peer, struct work *work) {
  bool write = is_write(&work->wr);
  unsigned int right = write ? IBV_ACCESS_REMOTE_WRITE : IBV_ACCESS_REMOTE_READ;
  uint32_t length = work->wr.num_sge == 0 ? 0 : work->sge.length;
  uint64_t remote = work->wr.wr.rdma.remote_addr;
  if ((peer->access & right) == 0) {
    return refuse(peer, work, IBV_WC_REM_INV_REQ_ERR);
  }
  if (length > 0 && !opens(peer->qp.pd, work->wr.wr.rdma.rkey, remote, length, right)) {
    return refuse(peer, work, IBV_WC_REM_ACCESS_ERR);
  }
  if (work->copy == NULL && length > 0 &&
      !opens(pair->qp.pd, work->sge.lkey, work->sge.addr, length, write ? 0 : IBV_ACCESS_LOCAL_WRITE)) {
    return finish(work, IBV_WC_LOC_PROT_ERR);
  }
  uint32_t bytes = length - work->done < PACKET ? length - work->done : PACKET;
  uint8_t *there = (uint8_t *)(uintptr_t)remote + work->done;
  uint8_t *here = bytes_of(work, work->done);
  bool delivers = work->wr.opcode == IBV_WR_RDMA_WRITE_WITH_IMM && work->done + bytes == length;
  if (delivers && is_not_ready(pair, peer)) {
    return 2;
  }
  if (write) {
    land(peer, there, here, bytes);
  } else {
    end_lingering(NULL, there, bytes);
    copy(here, there, bytes);
  }
  if (delivers) {
    deliver(peer, &work->wr, length);
  }
  work->done += bytes;
  return work->done == length ? finish(work, IBV_WC_SUCCESS) : 1;
}

static int message(struct qp *pair, struct qp *peer, struct work *work) {
  struct receive *receive = peer->receives;
  if (is_not_ready(pair, peer)) {
    return 2; /* it is sent again until there is a buffer */
  }
  uint32_t length = work->sge.length;
  if (receive->sge.length < length) {
    return refuse(peer, work, IBV_WC_REM_INV_REQ_ERR);
  }
  uint32_t bytes = length - work->done < MESSAGE_PART ? length - work->done : MESSAGE_PART;
  memcpy((uint8_t *)(uintptr_t)receive->sge.addr + work->done, bytes_of(work, work->done), bytes);
  work->done += bytes;
  if (work->done < length) {
    return 1;
  }
  deliver(peer, &work->wr, length);
  return finish(work, IBV_WC_SUCCESS);
}

static bool is_read_or_atomic(const struct work *work) {
  return work->wr.opcode == IBV_WR_RDMA_READ || work->wr.opcode == IBV_WR_ATOMIC_CMP_AND_SWP ||
         work->wr.opcode == IBV_WR_ATOMIC_FETCH_AND_ADD;
}

static bool is_send(const struct work *work) {
  return work->wr.opcode == IBV_WR_SEND || work->wr.opcode == IBV_WR_SEND_WITH_IMM;
}

/* One step of a request that has reached its peer. */
static int apply(struct qp *pair, struct qp *peer, struct work *work) {
  return is_send(work)                                                ? message(pair, peer, work)
         : is_write(&work->wr) || work->wr.opcode == IBV_WR_RDMA_READ ? transfer(pair, peer, work)
                                                                      : atomic(pair, peer, work);
}

/* A request got no answer. */
static int lose(struct qp *pair, struct work *work) {
  if (pair->tries++ > pair->retries) {
    return finish(work, IBV_WC_RETRY_EXC_ERR);
  }
  pair->resends_at = now() + (4096ULL << (pair->timeout != 0 ? pair->timeout : TIMEOUT_OF_ROUTES));
  return 2;
}

/* One step of a request: 0 if there is nothing to do until a timer or an answer, 1 if it was done, 2 to try again soon. */
static int execute(struct qp *pair, struct qp *peer, struct work *work) {
  if (is_ahead(pair->resends_at)) {
    return 0;
  }
  pair->resends_at = 0;
  int carried = between == NULL ? -1 : between->carry(pair, work);
  if (carried >= 0) {
    return carried;
  }
  if (peer == NULL) {
    return lose(pair, work);
  }
  pair->tries = 0;
  if (is_send(work)) {
    return message(pair, peer, work);
  }
  int status = fail_status;
  if (status != 0) {
    fail_status = 0;
    while (fail_applied && !work->finished) {
      (void)apply(pair, peer, work);
    }
    flush(peer);
    return finish(work, (enum ibv_wc_status)status);
  }
  int in_flight = 0;
  for (struct work *each = pair->sends; each != NULL; each = each->next) {
    in_flight += is_read_or_atomic(each) ? 1 : 0;
  }
  if (is_read_or_atomic(work) && pair->depth_out > peer->depth_in && in_flight > peer->depth_in) {
    return refuse(peer, work, IBV_WC_REM_INV_REQ_ERR);
  }
  return apply(pair, peer, work);
}

static int step(struct qp *pair) {
  struct work *work = pair->sends;
  while (work != NULL && work->finished && work->status == IBV_WC_SUCCESS) {
    work = work->next;
  }
  if (pair->qp.state != IBV_QPS_RTS || work == NULL || work->finished) {
    retire(pair);
    return 0;
  }
  if (holds_writes && is_write(&work->wr)) {
    return 2;
  }
  struct work *first = work;
  struct qp *peer = answering(pair);
  while (play.reads != 0 && peer != NULL && !work->finished && is_read_or_atomic(work) && draw(4) != 0) {
    struct work *next = work->next;
    while (next != NULL && (next->finished || next->wr.opcode == IBV_WR_RDMA_READ)) {
      next = next->next;
    }
    if (next == NULL || (next->wr.send_flags & IBV_SEND_FENCE) != 0) {
      break;
    }
    work = next;
  }
  int did = execute(pair, peer, work);
  /* The peer answers in order: first the reads and atomics before the request that it refuses. */
  while (work->finished && work->status != IBV_WC_SUCCESS && first != work) {
    if (first->finished) {
      first = first->next;
    } else {
      (void)(work->status == IBV_WC_RETRY_EXC_ERR ? finish(first, work->status) : apply(pair, peer, first));
    }
  }
  retire(pair);
  return did;
}

/*
 * Lets other threads see the state between two steps. On a busy machine each yield costs a time slice, and the card
 * would move only kilobytes a second. A real card needs no processor. So after a long yield it works on for a while.
 */
static void give_way(void) {
  static const uint64_t long_nanos = 500000;
  static uint64_t next;
  uint64_t before = now();
  if (before >= next) {
    sched_yield();
    uint64_t after = now();
    next = after - before > long_nanos ? after + long_nanos / 2 : 0;
  }
}

static void *run(void *unused) {
  (void)unused;
  pthread_mutex_lock(&lock);
  for (;;) {
    bool worked = false;
    bool waits = land_due(NULL);
    wakes_at = 0;
    for (struct qp *pair = pairs; pair != NULL; pair = pair->next) {
      int did = pair->sends == NULL ? 0 : pair->moves && draw(4) == 0 ? 2 : step(pair); /* pairs run at different speeds */
      pair->moves = did != 0;
      worked |= did == 1;
      waits |= did == 2;
    }
    if (worked) {
      pthread_mutex_unlock(&lock);
      give_way();
      pthread_mutex_lock(&lock);
    } else if (waits) {
      pthread_mutex_unlock(&lock);
      usleep(20);
      pthread_mutex_lock(&lock);
    } else if (wakes_at != 0) {
      struct timespec until = {.tv_sec = (time_t)(wakes_at / 1000000000), .tv_nsec = (long)(wakes_at % 1000000000)};
      pthread_cond_clockwait(&posted, &lock, CLOCK_MONOTONIC, &until);
    } else {
      pthread_cond_wait(&posted, &lock);
    }
  }
  return NULL;
}

/* ---- The verbs ---- */

static int poll_cq(struct ibv_cq *queue, int max, struct ibv_wc *out) {
  struct cq *cq = (struct cq *)queue;
  if (__atomic_load_n(&cq->count, __ATOMIC_ACQUIRE) == 0) {
    return 0; /* as on a card, without waiting for anybody */
  }
  pthread_mutex_lock(&lock);
  int count = cq->count < max ? cq->count : max;
  for (int i = 0; i < count; i++) {
    struct completion *entry = &cq->entries[cq->first];
    out[i] = entry->wc;
    entry->of->used -= entry->slots;
    cq->first = (cq->first + 1) % cq->size;
    cq->count--;
  }
  pthread_mutex_unlock(&lock);
  return count;
}

static int req_notify_cq(struct ibv_cq *cq, int solicited) {
  (void)solicited;
  pthread_mutex_lock(&lock);
  ((struct cq *)cq)->armed = true;
  pthread_mutex_unlock(&lock);
  return 0;
}

/* Executes a permitted read or write at once, if nothing is before it; false if it must be queued. With the lock. */
static bool is_instant(struct qp *pair, const struct ibv_send_wr *wr) {
  bool write = wr->opcode == IBV_WR_RDMA_WRITE;
  if (play.instant == 0 || between != NULL || pair->sends != NULL || pair->qp.state != IBV_QPS_RTS || (!write && wr->opcode != IBV_WR_RDMA_READ)) {
    return false;
  }
  struct qp *peer = answering(pair);
  uint32_t bytes = wr->sg_list->length;
  if (peer == NULL || !opens(peer->qp.pd, wr->wr.rdma.rkey, wr->wr.rdma.remote_addr, bytes,
                             write ? IBV_ACCESS_REMOTE_WRITE : IBV_ACCESS_REMOTE_READ)) {
    return false;
  }
  void *here = (void *)(uintptr_t)wr->sg_list->addr;
  void *there = (void *)(uintptr_t)wr->wr.rdma.remote_addr;
  if (write) {
    memcpy(there, here, bytes);
  } else { /* a long read must not hold up the other queue pairs */
    pthread_mutex_unlock(&lock);
    memcpy(here, there, bytes);
    pthread_mutex_lock(&lock);
  }
  if ((wr->send_flags & IBV_SEND_SIGNALED) != 0) {
    complete(pair, pair->qp.send_cq, (struct ibv_wc){.wr_id = wr->wr_id}, 0);
  }
  return true;
}

static int post_send(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad) {
  struct qp *pair = (struct qp *)qp;
  int code = 0;
  pthread_mutex_lock(&lock);
  doorbells++;
  struct work **end = &pair->sends;
  while (*end != NULL) {
    end = &(*end)->next;
  }
  for (; wr != NULL && code == 0; wr = code == 0 ? wr->next : wr) {
    uint32_t bytes = wr->num_sge == 0 ? 0 : wr->sg_list->length;
    bool is_inline = (wr->send_flags & IBV_SEND_INLINE) != 0;
    bytes_moved += bytes;
    bytes_read += wr->opcode == IBV_WR_RDMA_READ ? bytes : 0;
    if (qp->state != IBV_QPS_RTS && qp->state != IBV_QPS_ERR) {
      code = EINVAL;
    } else if (pair->used >= pair->sends_max || (is_inline && bytes > pair->inline_max)) {
      code = ENOMEM;
    } else if (!is_instant(pair, wr)) {
      struct work *work = calloc(1, sizeof *work);
      work->wr = *wr;
      work->posted_at = between == NULL ? 0 : now();
      pair->moves = true;
      if (wr->num_sge != 0) {
        work->sge = *wr->sg_list;
      }
      if (is_inline) {
        work->copy = malloc(bytes + 1);
        memcpy(work->copy, (void *)(uintptr_t)work->sge.addr, bytes);
      }
      pair->used++;
      *end = work;
      end = &work->next;
    }
    *bad = wr;
  }
  if (qp->state == IBV_QPS_ERR) {
    flush(pair);
  }
  while (play.instant != 0 && step(pair) == 1) {
  }
  if (pair->sends != NULL) {
    pthread_cond_signal(&posted);
  }
  pthread_mutex_unlock(&lock);
  return code;
}

static int post_recv(struct ibv_qp *qp, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad) {
  (void)bad;
  struct qp *pair = (struct qp *)qp;
  pthread_mutex_lock(&lock);
  int code = qp->state == IBV_QPS_RESET ? EINVAL : 0;
  struct receive **end = &pair->receives;
  while (*end != NULL) {
    end = &(*end)->next;
  }
  for (; wr != NULL && code == 0; wr = wr->next) {
    struct receive *receive = calloc(1, sizeof *receive);
    receive->wr = *wr;
    if (wr->num_sge != 0) {
      receive->sge = *wr->sg_list;
    }
    *end = receive;
    end = &receive->next;
  }
  if (qp->state == IBV_QPS_ERR) {
    flush(pair);
  }
  pthread_mutex_unlock(&lock);
  return code;
}

static struct ibv_mw *alloc_mw(struct ibv_pd *pd, enum ibv_mw_type type) {
  (void)pd;
  (void)type;
  errno = EOPNOTSUPP;
  return NULL;
}

static void open_context(struct ibv_context *context) {
  context->device = &device;
  context->ops.poll_cq = poll_cq;
  context->ops.req_notify_cq = req_notify_cq;
  context->ops.post_send = post_send;
  context->ops.post_recv = post_recv;
  context->ops.alloc_mw = alloc_mw;
  context->async_fd = eventfd(0, EFD_SEMAPHORE | EFD_CLOEXEC);
  context->num_comp_vectors = 1;
}

__attribute__((constructor)) static void begin(void) {
  const char *options = getenv("REMORA_PROVIDER");
  option(options, "inline=", &play.inline_max);
  option(options, "depth=", &play.depth);
  option(options, "atomics=", &play.atomics);
  option(options, "keys=", &play.keys);
  option(options, "reads=", &play.reads);
  option(options, "locked=", &play.locked);
  option(options, "relaxed=", &play.relaxed);
  option(options, "late=", &play.late);
  option(options, "torn=", &play.torn);
  option(options, "races=", &play.races);
  option(options, "lingers=", &play.lingers);
  option(options, "resets=", &play.resets);
  option(options, "connects=", &play.connects);
  option(options, "instant=", &play.instant);
  option(options, "loopback=", &play.loopback);
  open_context(&card);
  open_context(&standby);
  pthread_t thread;
  pthread_create(&thread, NULL, run, NULL);
  pthread_detach(thread);
}

struct ibv_device **ibv_get_device_list(int *count) {
  struct ibv_device **list = calloc(2, sizeof *list);
  list[0] = &device;
  *count = 1;
  return list;
}

void ibv_free_device_list(struct ibv_device **list) { free(list); }

const char *ibv_get_device_name(struct ibv_device *of) { return of->name; }

struct ibv_context *ibv_open_device(struct ibv_device *of) {
  (void)of;
  struct ibv_context *context = calloc(1, sizeof *context);
  open_context(context);
  return context;
}

int ibv_close_device(struct ibv_context *context) {
  close(context->async_fd);
  free(context);
  return 0;
}

int ibv_query_device(struct ibv_context *context, struct ibv_device_attr *attr) {
  (void)context;
  memset(attr, 0, sizeof *attr);
  attr->vendor_id = 1; /* Soft-RoCE has none */
  attr->max_mr_size = 1UL << 40;
  attr->max_qp = attr->max_cq = attr->max_mr = attr->max_pd = 1 << 16;
  attr->max_qp_wr = 1 << 14;
  attr->max_cqe = 1 << 20;
  attr->max_sge = 4;
  attr->max_qp_rd_atom = attr->max_qp_init_rd_atom = (int)play.depth;
  attr->atomic_cap = play.atomics != 0 ? IBV_ATOMIC_HCA : IBV_ATOMIC_NONE;
  attr->phys_port_cnt = 1;
  return 0;
}

int ibv_query_port(struct ibv_context *context, uint8_t port, struct _compat_ibv_port_attr *attr) {
  (void)context;
  (void)port;
  struct ibv_port_attr *out = (struct ibv_port_attr *)attr; /* the product's calls pass the whole structure */
  out->state = IBV_PORT_ACTIVE;
  out->max_mtu = out->active_mtu = IBV_MTU_1024;
  out->gid_tbl_len = NODES;
  out->max_msg_sz = 1U << 30;
  out->link_layer = IBV_LINK_LAYER_ETHERNET;
  return 0;
}

int ibv_query_gid(struct ibv_context *context, uint8_t port, int index, union ibv_gid *gid) {
  (void)context;
  (void)port;
  memset(gid, 0, sizeof *gid);
  gid->raw[10] = gid->raw[11] = 0xFF;
  uint32_t address = htonl(network() + (uint32_t)index + 1);
  memcpy(gid->raw + 12, &address, sizeof address);
  return 0;
}

struct ibv_pd *ibv_alloc_pd(struct ibv_context *context) {
  struct ibv_pd *pd = calloc(1, sizeof *pd);
  pd->context = context;
  return pd;
}

int ibv_dealloc_pd(struct ibv_pd *pd) {
  free(pd);
  return 0;
}

struct ibv_mr *ibv_reg_mr_iova2(struct ibv_pd *pd, void *address, size_t length, uint64_t iova, unsigned int access) {
  (void)iova;
  pthread_mutex_lock(&lock);
  struct mr *mr = NULL;
  if ((access & (IBV_ACCESS_REMOTE_WRITE | IBV_ACCESS_REMOTE_ATOMIC)) != 0 && (access & IBV_ACCESS_LOCAL_WRITE) == 0) {
    errno = EINVAL;
  } else if (play.locked >= 0 && locked + (long)length > play.locked) {
    errno = ENOMEM;
  } else {
    locked += (long)length;
    bytes_registered += (access & ALL_RIGHTS) != 0 ? (long)length : 0;
    mr = calloc(1, sizeof *mr);
    mr->mr.context = pd->context;
    mr->mr.pd = pd;
    mr->mr.addr = address;
    mr->mr.length = length;
    mr->mr.lkey = play.keys != 0 && keys_free_count > 0 ? keys_free[--keys_free_count] : (keys++ << 8);
    mr->mr.rkey = mr->mr.lkey;
    mr->access = access;
    mr->next = registrations;
    registrations = mr;
  }
  pthread_mutex_unlock(&lock);
  return (struct ibv_mr *)mr;
}

int ibv_dereg_mr(struct ibv_mr *mr) {
  pthread_mutex_lock(&lock);
  struct mr **at = &registrations;
  while (&(*at)->mr != mr) {
    at = &(*at)->next;
  }
  *at = (*at)->next;
  if (play.late == 0) {
    (void)land_due(mr);
  }
  if (keys_free_count < (int)(sizeof keys_free / sizeof keys_free[0])) {
    keys_free[keys_free_count++] = mr->lkey;
  }
  locked -= (long)mr->length;
  memset(keys_found, 0, sizeof keys_found);
  free(mr);
  pthread_mutex_unlock(&lock);
  return 0;
}

int ibv_rereg_mr(struct ibv_mr *mr, int flags, struct ibv_pd *pd, void *address, size_t length, int access) {
  (void)flags;
  (void)pd;
  (void)address;
  (void)length;
  pthread_mutex_lock(&lock);
  ((struct mr *)mr)->access = (unsigned int)access;
  mr->lkey = mr->rkey = keys++ << 8; /* a card may change them */
  pthread_mutex_unlock(&lock);
  return 0;
}

struct ibv_comp_channel *ibv_create_comp_channel(struct ibv_context *context) {
  struct ibv_comp_channel *channel = calloc(1, sizeof *channel);
  channel->context = context;
  channel->fd = eventfd(0, EFD_SEMAPHORE | EFD_CLOEXEC);
  return channel;
}

int ibv_destroy_comp_channel(struct ibv_comp_channel *channel) {
  close(channel->fd);
  free(channel);
  return 0;
}

/* The product has one queue for each channel. */
int ibv_get_cq_event(struct ibv_comp_channel *channel, struct ibv_cq **cq, void **context) {
  eventfd_t count;
  *cq = NULL;
  *context = NULL;
  return eventfd_read(channel->fd, &count);
}

void ibv_ack_cq_events(struct ibv_cq *cq, unsigned int count) {
  (void)cq;
  (void)count;
}

struct ibv_cq *ibv_create_cq(struct ibv_context *context, int entries, void *cq_context,
                             struct ibv_comp_channel *channel, int vector) {
  (void)vector;
  struct cq *cq = calloc(1, sizeof *cq);
  cq->cq.context = context;
  cq->cq.channel = channel;
  cq->cq.cq_context = cq_context;
  cq->cq.cqe = entries;
  cq->size = entries;
  cq->entries = calloc((size_t)entries, sizeof *cq->entries);
  return &cq->cq;
}

int ibv_destroy_cq(struct ibv_cq *cq) {
  free(((struct cq *)cq)->entries);
  free(cq);
  return 0;
}

struct ibv_qp *ibv_create_qp(struct ibv_pd *pd, struct ibv_qp_init_attr *attr) {
  if (attr->cap.max_inline_data > (uint32_t)play.inline_max) {
    errno = EINVAL;
    return NULL;
  }
  struct qp *pair = calloc(1, sizeof *pair);
  pair->qp.context = pd->context;
  pair->qp.pd = pd;
  pair->qp.send_cq = attr->send_cq;
  pair->qp.recv_cq = attr->recv_cq;
  pair->qp.qp_type = attr->qp_type;
  pair->sends_max = (int)attr->cap.max_send_wr;
  pair->inline_max = attr->cap.max_inline_data;
  pthread_mutex_lock(&lock);
  pair->qp.qp_num = ++numbers;
  pair->next = pairs;
  pairs = pair;
  pthread_mutex_unlock(&lock);
  return &pair->qp;
}

int ibv_destroy_qp(struct ibv_qp *qp) {
  pthread_mutex_lock(&lock);
  struct qp **at = &pairs;
  while (&(*at)->qp != qp) {
    at = &(*at)->next;
  }
  struct qp *pair = *at;
  reset(pair);
  *at = pair->next;
  memset(pairs_found, 0, sizeof pairs_found);
  /* The kernel forgets events of what is gone. */
  for (struct async *event = asyncs; event != NULL; event = event->next) {
    event->gone |= event->event.element.qp == qp;
  }
  pthread_mutex_unlock(&lock);
  free(pair);
  return 0;
}

int ibv_modify_qp(struct ibv_qp *qp, struct ibv_qp_attr *attr, int mask) {
  struct qp *pair = (struct qp *)qp;
  int code = 0;
  pthread_mutex_lock(&lock);
  bool begins = (mask & IBV_QP_STATE) != 0 && attr->qp_state == IBV_QPS_INIT;
  if ((begins && (play.connects == 0 || pair->spent)) ||
      ((mask & IBV_QP_MAX_QP_RD_ATOMIC) != 0 && attr->max_rd_atomic > play.depth) ||
      ((mask & IBV_QP_MAX_DEST_RD_ATOMIC) != 0 && attr->max_dest_rd_atomic > play.depth)) {
    code = EINVAL;
  } else {
    pair->access = (mask & IBV_QP_ACCESS_FLAGS) != 0 ? attr->qp_access_flags : pair->access;
    pair->peer = (mask & IBV_QP_DEST_QPN) != 0 ? attr->dest_qp_num : pair->peer;
    pair->receives_from = (mask & IBV_QP_RQ_PSN) != 0 ? attr->rq_psn : pair->receives_from;
    pair->sends_from = (mask & IBV_QP_SQ_PSN) != 0 ? attr->sq_psn : pair->sends_from;
    pair->timeout = (mask & IBV_QP_TIMEOUT) != 0 ? attr->timeout : pair->timeout;
    pair->retries = (mask & IBV_QP_RETRY_CNT) != 0 ? attr->retry_cnt : pair->retries;
    pair->machines = (mask & IBV_QP_AV) != 0 ? attr->ah_attr.dlid : pair->machines;
    pair->service_level = (mask & IBV_QP_AV) != 0 ? attr->ah_attr.sl : pair->service_level;
    pair->rnr_timer = (mask & IBV_QP_MIN_RNR_TIMER) != 0 ? attr->min_rnr_timer : pair->rnr_timer;
    pair->traffic_class = (mask & IBV_QP_AV) != 0 ? attr->ah_attr.grh.traffic_class : pair->traffic_class;
    pair->depth_out = (mask & IBV_QP_MAX_QP_RD_ATOMIC) != 0 ? attr->max_rd_atomic : pair->depth_out;
    pair->depth_in = (mask & IBV_QP_MAX_DEST_RD_ATOMIC) != 0 ? attr->max_dest_rd_atomic : pair->depth_in;
    if ((mask & IBV_QP_STATE) != 0) {
      if (attr->qp_state == IBV_QPS_RESET) {
        reset(pair);
        pair->spent = play.resets == 0;
      } else if (attr->qp_state == IBV_QPS_ERR) {
        flush(pair);
      } else {
        qp->state = attr->qp_state;
      }
    }
  }
  pthread_cond_signal(&posted);
  pthread_mutex_unlock(&lock);
  return code;
}

int ibv_query_qp(struct ibv_qp *qp, struct ibv_qp_attr *attr, int mask, struct ibv_qp_init_attr *init) {
  (void)mask;
  struct qp *pair = (struct qp *)qp;
  pthread_mutex_lock(&lock);
  attr->qp_state = qp->state;
  attr->qp_access_flags = pair->access;
  attr->dest_qp_num = pair->peer;
  init->cap.max_inline_data = pair->inline_max;
  pthread_mutex_unlock(&lock);
  return 0;
}

int ibv_get_async_event(struct ibv_context *context, struct ibv_async_event *out) {
  for (bool gone = true; gone;) {
    eventfd_t count;
    if (eventfd_read(context->async_fd, &count) != 0) {
      return -1;
    }
    pthread_mutex_lock(&lock);
    struct async *event = asyncs;
    asyncs = event->next;
    *out = event->event;
    gone = event->gone;
    pthread_mutex_unlock(&lock);
    free(event);
  }
  return 0;
}

void ibv_ack_async_event(struct ibv_async_event *event) { (void)event; }

/* ---- The connection manager ---- */

static void tell(struct id *id, enum rdma_cm_event_type type, int status, struct id *listening, const void *data,
                 size_t bytes, size_t padded) {
  if (id->id.channel == NULL) {
    between->tell(id, type, data, bytes);
    return;
  }
  struct event *event = calloc(1, sizeof *event);
  event->event.id = &id->id;
  event->event.listen_id = listening == NULL ? NULL : &listening->id;
  event->event.event = type;
  event->event.status = status;
  if (bytes > 0) {
    memcpy(event->data, data, bytes);
  }
  event->event.param.conn.private_data = padded == 0 ? NULL : event->data;
  event->event.param.conn.private_data_len = (uint8_t)padded;
  struct event **at = &((struct channel *)id->id.channel)->events;
  while (*at != NULL) {
    at = &(*at)->next;
  }
  *at = event;
  eventfd_write(id->id.channel->fd, 1);
}

struct rdma_event_channel *rdma_create_event_channel(void) {
  struct channel *channel = calloc(1, sizeof *channel);
  channel->channel.fd = eventfd(0, EFD_SEMAPHORE | EFD_CLOEXEC);
  return &channel->channel;
}

/* Verbs demand that all ids of the channel are destroyed first. */
void rdma_destroy_event_channel(struct rdma_event_channel *channel) {
  pthread_mutex_lock(&lock);
  for (const struct id *id = ids; id != NULL; id = id->next) {
    assert(id->id.channel != channel);
  }
  pthread_mutex_unlock(&lock);
  close(channel->fd);
  free(channel);
}

static struct id *create(struct rdma_event_channel *channel) {
  struct id *id = calloc(1, sizeof *id);
  id->id.channel = channel;
  id->id.ps = RDMA_PS_TCP;
  id->own_sequence = draw(1 << 24);
  id->next = ids;
  ids = id;
  return id;
}

int rdma_create_id(struct rdma_event_channel *channel, struct rdma_cm_id **out, void *context,
                   enum rdma_port_space space) {
  (void)space;
  pthread_mutex_lock(&lock);
  *out = &create(channel)->id;
  (*out)->context = context;
  pthread_mutex_unlock(&lock);
  return 0;
}

/* Ends a connection at both ends; with the lock. */
static void part(struct id *id, const void *data, size_t bytes) {
  struct id *peer = id->peer;
  id->peer = NULL;
  if (peer != NULL) {
    peer->peer = NULL;
    if (peer->state == CONNECTING || peer->id.channel == NULL) {
      tell(peer, RDMA_CM_EVENT_REJECTED, REJECTED_BY_PEER, NULL, data, bytes, bytes > 0 ? REJECT_DATA : 0);
    } else if (peer->state == CONNECTED) {
      tell(peer, RDMA_CM_EVENT_DISCONNECTED, 0, NULL, NULL, 0, 0);
    } else if (peer->state == ACCEPTED) {
      tell(peer, RDMA_CM_EVENT_CONNECT_ERROR, -ETIMEDOUT, NULL, NULL, 0, 0);
    }
    peer->state = OVER;
  }
}

/* As in the kernel, the requests that a listener has not read are destroyed with it; with the lock. */
static void destroy(struct id *id) {
  part(id, NULL, 0);
  if (between != NULL && id->state == LISTENING) {
    between->deafen(id);
  }
  for (struct event **at = &((struct channel *)id->id.channel)->events; *at != NULL;) {
    struct event *event = *at;
    eventfd_t count;
    if (event->event.listen_id == &id->id) {
      destroy((struct id *)event->event.id); /* removes this event, the first of that id */
    } else if (event->event.id == &id->id) {
      eventfd_read(id->id.channel->fd, &count);
      *at = event->next;
      free(event);
    } else {
      at = &event->next;
    }
  }
  struct id **at = &ids;
  while (*at != id) {
    at = &(*at)->next;
  }
  *at = id->next;
  free(id);
}

int rdma_destroy_id(struct rdma_cm_id *id) {
  pthread_mutex_lock(&lock);
  destroy((struct id *)id);
  pthread_mutex_unlock(&lock);
  return 0;
}

void rdma_destroy_ep(struct rdma_cm_id *id) { (void)rdma_destroy_id(id); }

static bool is_here(const struct sockaddr_in *address) {
  uint32_t host = ntohl(address->sin_addr.s_addr);
  return host > network() && host <= network() + NODES;
}

int rdma_bind_addr(struct rdma_cm_id *id, struct sockaddr *address) {
  struct sockaddr_in *to = (struct sockaddr_in *)address;
  if (!is_here(to)) {
    errno = ENODEV;
    return -1;
  }
  pthread_mutex_lock(&lock);
  int code = 0;
  for (struct id *other = ids; other != NULL; other = other->next) {
    if (to->sin_port != 0 && other->state == LISTENING && other->id.route.addr.src_sin.sin_port == to->sin_port &&
        other->id.route.addr.src_sin.sin_addr.s_addr == to->sin_addr.s_addr) {
      code = EADDRINUSE;
    }
  }
  if (code == 0) {
    id->verbs = addressed;
    id->port_num = 1;
    id->route.addr.src_sin = *to;
    if (to->sin_port == 0) {
      id->route.addr.src_sin.sin_port = htons((uint16_t)ports++);
    }
  }
  pthread_mutex_unlock(&lock);
  errno = code;
  return code == 0 ? 0 : -1;
}

int rdma_listen(struct rdma_cm_id *id, int backlog) {
  (void)backlog;
  pthread_mutex_lock(&lock);
  bool listens = between == NULL || between->listen((struct id *)id);
  ((struct id *)id)->state = listens ? LISTENING : NEW;
  pthread_mutex_unlock(&lock);
  errno = listens ? 0 : EADDRINUSE;
  return listens ? 0 : -1;
}

int rdma_resolve_addr(struct rdma_cm_id *id, struct sockaddr *source, struct sockaddr *to, int ms) {
  (void)source;
  (void)ms;
  struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(network() + 1)};
  if (id->verbs == NULL && rdma_bind_addr(id, (struct sockaddr *)&from) != 0) {
    return -1;
  }
  pthread_mutex_lock(&lock);
  id->route.addr.dst_sin = *(struct sockaddr_in *)to;
  bool here = is_here(&id->route.addr.dst_sin);
  tell((struct id *)id, here ? RDMA_CM_EVENT_ADDR_RESOLVED : RDMA_CM_EVENT_ADDR_ERROR, here ? 0 : -ENODEV, NULL, NULL, 0,
       0);
  pthread_mutex_unlock(&lock);
  return 0;
}

int rdma_set_option(struct rdma_cm_id *cm_id, int level, int name, void *value, size_t bytes) {
  struct id *id = (struct id *)cm_id;
  if (level != RDMA_OPTION_ID || (name != RDMA_OPTION_ID_TOS && name != RDMA_OPTION_ID_ACK_TIMEOUT) || bytes != 1) {
    errno = EINVAL;
    return -1;
  }
  *(name == RDMA_OPTION_ID_TOS ? &id->tos : &id->timeout) = *(uint8_t *)value;
  return 0;
}

int rdma_resolve_route(struct rdma_cm_id *id, int ms) {
  (void)ms;
  pthread_mutex_lock(&lock);
  ((struct id *)id)->traffic_class = ((struct id *)id)->tos;
  tell((struct id *)id, RDMA_CM_EVENT_ROUTE_RESOLVED, 0, NULL, NULL, 0, 0);
  pthread_mutex_unlock(&lock);
  return 0;
}

int rdma_create_qp(struct rdma_cm_id *id, struct ibv_pd *pd, struct ibv_qp_init_attr *attr) {
  id->qp = ibv_create_qp(pd, attr);
  if (id->qp == NULL) {
    return -1;
  }
  ((struct qp *)id->qp)->access = ALL_RIGHTS;
  id->qp->state = IBV_QPS_INIT;
  return 0;
}

void rdma_destroy_qp(struct rdma_cm_id *id) {
  (void)ibv_destroy_qp(id->qp);
  id->qp = NULL;
}

static bool is_valid(const struct rdma_conn_param *param) {
  errno = EINVAL;
  return param->initiator_depth <= play.depth && param->responder_resources <= play.depth;
}

int rdma_connect(struct rdma_cm_id *cm_id, struct rdma_conn_param *param) {
  struct id *id = (struct id *)cm_id;
  if (!is_valid(param) || param->private_data_len > REQUEST_DATA) {
    return -1;
  }
  pthread_mutex_lock(&lock);
  struct sockaddr_in *to = &cm_id->route.addr.dst_sin;
  struct id *host = ids;
  while (host != NULL && (host->state != LISTENING || host->id.route.addr.src_sin.sin_port != to->sin_port ||
                          host->id.route.addr.src_sin.sin_addr.s_addr != to->sin_addr.s_addr)) {
    host = host->next;
  }
  id->state = CONNECTING;
  struct id *request = between != NULL ? between->dial(id) : host != NULL ? create(host->id.channel) : NULL;
  if (request == NULL) {
    tell(id, RDMA_CM_EVENT_REJECTED, REJECTED_NOBODY, NULL, NULL, 0, 0);
  } else {
    request->state = REQUESTED;
    request->id.verbs = &card;
    request->id.port_num = 1;
    request->id.route.addr.src_sin = *to;
    request->id.route.addr.dst_sin = cm_id->route.addr.src_sin;
    request->peer = id;
    request->traffic_class = id->traffic_class;
    request->peer_number = cm_id->qp->qp_num;
    request->peer_sequence = id->own_sequence;
    id->peer = request;
    tell(request, RDMA_CM_EVENT_CONNECT_REQUEST, 0, host, param->private_data, param->private_data_len, REQUEST_DATA);
  }
  pthread_mutex_unlock(&lock);
  return 0;
}

int rdma_accept(struct rdma_cm_id *cm_id, struct rdma_conn_param *param) {
  struct id *id = (struct id *)cm_id;
  if (!is_valid(param)) {
    return -1;
  }
  pthread_mutex_lock(&lock);
  id->state = ACCEPTED;
  if (id->peer == NULL) {
    tell(id, RDMA_CM_EVENT_CONNECT_ERROR, -ETIMEDOUT, NULL, NULL, 0, 0);
  } else {
    id->peer->peer_number = cm_id->qp != NULL ? cm_id->qp->qp_num : param->qp_num;
    id->peer->peer_sequence = id->own_sequence;
    tell(id->peer, RDMA_CM_EVENT_CONNECT_RESPONSE, 0, NULL, param->private_data, param->private_data_len, REPLY_DATA);
  }
  pthread_mutex_unlock(&lock);
  return 0;
}

int rdma_reject(struct rdma_cm_id *id, const void *data, uint8_t bytes) {
  pthread_mutex_lock(&lock);
  part((struct id *)id, data, bytes);
  pthread_mutex_unlock(&lock);
  return 0;
}

int rdma_disconnect(struct rdma_cm_id *id) {
  if (id->qp != NULL) {
    struct ibv_qp_attr attr = {.qp_state = IBV_QPS_ERR};
    (void)ibv_modify_qp(id->qp, &attr, IBV_QP_STATE);
  }
  pthread_mutex_lock(&lock);
  part((struct id *)id, NULL, 0);
  tell((struct id *)id, RDMA_CM_EVENT_DISCONNECTED, 0, NULL, NULL, 0, 0);
  pthread_mutex_unlock(&lock);
  return 0;
}

static uint16_t machines_of(const struct id *id) {
  const struct rdma_addr *both = &id->id.route.addr;
  return (uint16_t)((ntohl(both->src_sin.sin_addr.s_addr) & 255) << 8 | (ntohl(both->dst_sin.sin_addr.s_addr) & 255));
}

int rdma_init_qp_attr(struct rdma_cm_id *cm_id, struct ibv_qp_attr *attr, int *mask) {
  struct id *id = (struct id *)cm_id;
  *mask = IBV_QP_STATE;
  if (attr->qp_state == IBV_QPS_INIT) {
    attr->qp_access_flags = ALL_RIGHTS;
    *mask |= IBV_QP_ACCESS_FLAGS | IBV_QP_PORT | IBV_QP_PKEY_INDEX;
  } else if (attr->qp_state == IBV_QPS_RTR) {
    attr->dest_qp_num = id->peer_number;
    attr->rq_psn = id->peer_sequence;
    attr->ah_attr.grh.traffic_class = id->traffic_class;
    attr->ah_attr.dlid = machines_of(id);
    *mask |= IBV_QP_DEST_QPN | IBV_QP_RQ_PSN | IBV_QP_AV | IBV_QP_PATH_MTU;
  } else {
    attr->sq_psn = id->own_sequence;
    attr->timeout = id->timeout;
    attr->retry_cnt = 6;
    *mask |= IBV_QP_SQ_PSN | IBV_QP_TIMEOUT | IBV_QP_RETRY_CNT;
  }
  return 0;
}

int rdma_get_cm_event(struct rdma_event_channel *channel, struct rdma_cm_event **out) {
  eventfd_t count;
  if (eventfd_read(channel->fd, &count) != 0) {
    return -1;
  }
  pthread_mutex_lock(&lock);
  struct event *event = ((struct channel *)channel)->events;
  ((struct channel *)channel)->events = event->next;
  struct id *id = (struct id *)event->event.id;
  bool response = event->event.event == RDMA_CM_EVENT_CONNECT_RESPONSE;
  pthread_mutex_unlock(&lock);
  if (response) {
    /* Only now is the queue pair up, and does the peer hear of it. */
    for (enum ibv_qp_state state = IBV_QPS_RTR; state <= IBV_QPS_RTS; state++) {
      struct ibv_qp_attr attr = {.qp_state = state};
      int mask = 0;
      (void)rdma_init_qp_attr(&id->id, &attr, &mask);
      (void)ibv_modify_qp(id->id.qp, &attr, mask);
    }
    pthread_mutex_lock(&lock);
    event->event.event = RDMA_CM_EVENT_ESTABLISHED;
    id->state = CONNECTED;
    if (id->peer != NULL) {
      id->peer->state = CONNECTED;
      tell(id->peer, RDMA_CM_EVENT_ESTABLISHED, 0, NULL, NULL, 0, 0);
    }
    pthread_mutex_unlock(&lock);
  }
  *out = &event->event;
  return 0;
}

int rdma_ack_cm_event(struct rdma_cm_event *event) {
  free(event);
  return 0;
}

/* ---- For tests: org.remora.tests.verbs.PlayedCard ---- */

/* The next read, write or atomic ends with this status, after it has taken effect or without. */
JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_failNext(JNIEnv *env, jclass type, jint status,
                                                                       jboolean applied) {
  (void)env;
  (void)type;
  pthread_mutex_lock(&lock);
  fail_status = status;
  fail_applied = applied == JNI_TRUE;
  pthread_mutex_unlock(&lock);
}

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_raise(JNIEnv *env, jclass type, jint event) {
  (void)env;
  (void)type;
  pthread_mutex_lock(&lock);
  raise_event((enum ibv_event_type)event, NULL);
  pthread_mutex_unlock(&lock);
}

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_moveAddresses(JNIEnv *env, jclass type) {
  (void)env;
  (void)type;
  pthread_mutex_lock(&lock);
  addressed = addressed == &card ? &standby : &card;
  for (struct id *id = ids; id != NULL; id = id->next) {
    if (id->id.verbs != NULL) {
      tell(id, RDMA_CM_EVENT_ADDR_CHANGE, 0, NULL, NULL, 0, 0);
    }
  }
  pthread_mutex_unlock(&lock);
}

JNIEXPORT jint JNICALL Java_org_remora_tests_verbs_PlayedCard_pairsWith(JNIEnv *env, jclass type, jint timeout,
                                                                        jint traffic_class) {
  (void)env;
  (void)type;
  jint count = 0;
  pthread_mutex_lock(&lock);
  for (struct qp *pair = pairs; pair != NULL; pair = pair->next) {
    count += pair->qp.state == IBV_QPS_RTS && pair->timeout == timeout && pair->traffic_class == traffic_class;
  }
  pthread_mutex_unlock(&lock);
  return count;
}

/* How many queue pairs exist, in any state. */
JNIEXPORT jint JNICALL Java_org_remora_tests_verbs_PlayedCard_pairs(JNIEnv *env, jclass type) {
  (void)env;
  (void)type;
  jint count = 0;
  pthread_mutex_lock(&lock);
  for (struct qp *pair = pairs; pair != NULL; pair = pair->next) {
    count++;
  }
  pthread_mutex_unlock(&lock);
  return count;
}

/* How many asynchronous events nobody has read. */
JNIEXPORT jint JNICALL Java_org_remora_tests_verbs_PlayedCard_unread(JNIEnv *env, jclass type) {
  (void)env;
  (void)type;
  jint count = 0;
  pthread_mutex_lock(&lock);
  for (struct async *event = asyncs; event != NULL; event = event->next) {
    count++;
  }
  pthread_mutex_unlock(&lock);
  return count;
}

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_holdWrites(JNIEnv *env, jclass type, jboolean holds) {
  (void)env;
  (void)type;
  pthread_mutex_lock(&lock);
  holds_writes = holds == JNI_TRUE;
  pthread_mutex_unlock(&lock);
}

#define COUNTER(method, counter)                                                                      \
  JNIEXPORT jlong JNICALL Java_org_remora_tests_verbs_PlayedCard_##method(JNIEnv *env, jclass type) { \
    (void)env;                                                                                        \
    (void)type;                                                                                       \
    pthread_mutex_lock(&lock);                                                                        \
    jlong value = counter;                                                                            \
    pthread_mutex_unlock(&lock);                                                                      \
    return value;                                                                                     \
  }

/* The large registrations without remote rights. */
static long count_spares(void) {
  long found = 0;
  for (struct mr *mr = registrations; mr != NULL; mr = mr->next) {
    found += mr->mr.length > (4 << 20) && (mr->access & ALL_RIGHTS) == 0;
  }
  return found;
}

JNIEXPORT jint JNICALL Java_org_remora_tests_verbs_PlayedCard_pairsAtLevel(JNIEnv *env, jclass type, jint level) {
  (void)env;
  (void)type;
  jint count = 0;
  pthread_mutex_lock(&lock);
  for (struct qp *pair = pairs; pair != NULL; pair = pair->next) {
    count += pair->qp.state == IBV_QPS_RTS && pair->service_level == level;
  }
  pthread_mutex_unlock(&lock);
  return count;
}

COUNTER(doorbells, doorbells)
COUNTER(deliveries, deliveries)
COUNTER(bytesRead, bytes_read)
COUNTER(bytesMoved, bytes_moved)
COUNTER(bytesRegistered, bytes_registered)
COUNTER(spares, count_spares())
