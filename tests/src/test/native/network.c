/*
 * The network between played cards. It adds to provider.c: other processes, a delay, and cables that can be pulled.
 *
 * All processes with the same file in REMORA_NETWORK share a network, whose switches are in that file. Without the variable
 * there is none. A machine is the last byte of an address.
 *
 * Connections and requests travel over Unix sockets without a name in the file system. So the kernel ends the connections of
 * a killed process, as it does with a card, and a long write of that process stays torn.
 *
 * Unlike a card, a process answers nothing while it is stopped; its peers then wait without a limit. The option reads=1 and
 * PlayedCard.failNext act only within one process.
 */
#include "provider.c"

#include <fcntl.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

/* The number of a queue pair begins with the station, which is its process. */
enum { STATION_SHIFT = 16, STATIONS_MAX = 255 };

static struct switches {
  _Atomic uint32_t stations;
  _Atomic uint32_t unplugged; /* a bit for each machine */
  _Atomic uint32_t garbles;   /* a machine */
  _Atomic uint64_t trip_nanos;
} *switches;

static uint32_t station;
static struct stat network_file;
static int events;

static void demand(bool holds, const char *what) {
  if (!holds) {
    perror(what);
    abort();
  }
}

static bool is_unplugged(uint16_t machines) {
  uint32_t here = machines >> 8, there = machines & 255;
  return here != there && (switches->unplugged & (1U << here % 32 | 1U << there % 32)) != 0;
}

/* ---- Sockets; all are guarded by the lock ---- */

static struct link {
  struct id far; /* of a CONNECTION: stands for its other end */
  enum kind { STATION, REQUESTS, ANSWERS, LISTENER, CONNECTION } kind;
  int socket;
  struct id *listener; /* of a LISTENER, and of a CONNECTION until its request is read */
  struct qp *pair;     /* of ANSWERS */
  bool is_held;        /* a CONNECTION has a notice that waits for its cable */
  struct link *next;
} *links;

static struct link *add_link(enum kind kind, int socket) {
  struct link *link = calloc(1, sizeof *link);
  *link = (struct link){.kind = kind, .socket = socket, .next = links};
  links = link;
  struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.fd = socket};
  demand(epoll_ctl(events, EPOLL_CTL_ADD, socket, &event) == 0, "epoll_ctl");
  return link;
}

static struct link *link_of(int socket) {
  struct link *link = links;
  while (link != NULL && link->socket != socket) {
    link = link->next;
  }
  return link;
}

/* The link stays in the list until the thread frees it, because the caller may still use its id. */
static void close_link(struct link *link) {
  close(link->socket);
  link->socket = -1;
}

/* Listens at a name of this network, or connects to it. Null if it is taken, or if nobody listens. */
static struct link *open_link(enum kind kind, uint32_t host, uint32_t number) {
  struct sockaddr_un name = {.sun_family = AF_UNIX};
  snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "remora-card-%lx-%lx-%x-%x", (unsigned long)network_file.st_dev,
           (unsigned long)network_file.st_ino, host, number);
  int made = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  demand(made >= 0, "socket");
  if (kind == STATION || kind == LISTENER ? bind(made, (struct sockaddr *)&name, sizeof name) != 0 || listen(made, 4096) != 0
                                          : connect(made, (struct sockaddr *)&name, sizeof name) != 0) {
    close(made);
    return NULL;
  }
  return add_link(kind, made);
}

/* The bytes of the next packet: 0 at the end of the socket, negative if there is none yet. */
static ssize_t receive_packet(const struct link *link, void *to, size_t bytes, int flags) {
  ssize_t got = recv(link->socket, to, bytes, flags);
  if (got < 0 && errno == ECONNRESET) { /* packets before the end can still be read */
    got = recv(link->socket, to, bytes, flags);
  }
  return got < 0 && errno != EAGAIN ? 0 : got;
}

/* A socket has room, because it carries only a few packets at once. If its peer is gone, reading shows that. */
static void send_packet(int socket, const void *from, size_t bytes) {
  demand(send(socket, from, bytes, MSG_NOSIGNAL) >= 0 || errno == EPIPE || errno == ECONNRESET, "send");
}

/* ---- Requests of queue pairs: one part at a time is on its way to another process ---- */

static struct part {
  struct ibv_send_wr wr;
  uint32_t from, to, sequence, length, done;
  bool is_heard, finished; /* these four are of the answer */
  enum ibv_wc_status status;
  uint64_t resends_at;
  uint64_t data[MESSAGE_PART / sizeof(uint64_t)];
} packet;

static uint32_t part_bytes(const struct work *work) {
  return work->sge.length - work->done < MESSAGE_PART ? work->sge.length - work->done : MESSAGE_PART;
}

static bool is_registered(const struct qp *pair, const struct work *work) {
  return work->copy != NULL || work->sge.length == 0 ||
         opens(pair->qp.pd, work->sge.lkey, work->sge.addr, work->sge.length,
               is_read_or_atomic(work) ? IBV_ACCESS_LOCAL_WRITE : 0);
}

static int send_request(struct qp *pair, struct work *work) {
  if (!is_registered(pair, work)) {
    return finish(work, IBV_WC_LOC_PROT_ERR);
  }
  if (pair->wire == 0) {
    struct link *link = open_link(ANSWERS, 0, pair->peer >> STATION_SHIFT);
    if (link == NULL) {
      return lose(pair, work);
    }
    link->pair = pair;
    pair->wire = link->socket;
  }
  packet.wr = work->wr;
  packet.from = pair->qp.qp_num;
  packet.to = pair->peer;
  packet.sequence = pair->sends_from;
  packet.length = work->sge.length;
  packet.done = work->done;
  uint32_t bytes = is_read_or_atomic(work) ? 0 : part_bytes(work);
  memcpy(packet.data, bytes_of(work, work->done), bytes);
  send_packet(pair->wire, &packet, offsetof(struct part, data) + bytes);
  pair->awaits = true;
  return 0;
}

static void answer_request(int socket) {
  struct qp sender = {.qp.qp_num = packet.from, .peer = packet.to, .sends_from = packet.sequence};
  struct work work = {
      .wr = packet.wr, .sge.length = packet.length, .copy = (uint8_t *)packet.data, .skipped = packet.done, .done = packet.done};
  struct qp *peer = answering(&sender);
  uint32_t bytes = is_read_or_atomic(&work) ? part_bytes(&work) : 0;
  for (int did = 1; peer != NULL && did == 1 && !work.finished && work.done - work.skipped < MESSAGE_PART;) {
    did = apply(&sender, peer, &work);
  }
  packet.is_heard = peer != NULL;
  packet.done = work.done;
  packet.finished = work.finished;
  packet.status = work.status;
  packet.resends_at = sender.resends_at;
  send_packet(socket, &packet, offsetof(struct part, data) + bytes);
}

static void take_answer(struct qp *pair, bool is_heard) {
  struct work *work = pair->sends;
  while (work->finished) {
    work = work->next;
  }
  pair->awaits = false;
  if (!is_heard) {
    (void)lose(pair, work);
  } else if (!is_registered(pair, work)) {
    (void)finish(work, IBV_WC_LOC_PROT_ERR);
  } else {
    if (is_read_or_atomic(work) && packet.status == IBV_WC_SUCCESS) {
      copy(bytes_of(work, work->done), packet.data, part_bytes(work));
    }
    work->done = packet.done;
    work->finished = packet.finished;
    work->status = packet.status;
    pair->resends_at = packet.resends_at;
    pair->tries = 0;
  }
  retire(pair);
  (void)step(pair);
}

/* The last bytes of recent garbled writes within this process. */
static struct {
  uint32_t pair, key;
  uint64_t address;
} garbled[256];

/* Changes those bytes again, as a liar could between any two reads. */
static void garble_again(void) {
  for (size_t i = 0; i < sizeof garbled / sizeof garbled[0]; i++) {
    struct qp *pair = garbled[i].pair == 0 ? NULL : pair_of(garbled[i].pair);
    if (pair != NULL && opens(pair->qp.pd, garbled[i].key, garbled[i].address, 1, IBV_ACCESS_REMOTE_WRITE)) {
      *(uint8_t *)(uintptr_t)garbled[i].address ^= (uint8_t)(1 + draw(255));
    }
  }
}

static void garble(const struct qp *pair, struct work *work) {
  static uint8_t next;
  garbled[next].pair = pair->peer;
  garbled[next].key = work->wr.wr.rdma.rkey;
  garbled[next++].address = work->wr.wr.rdma.remote_addr + work->sge.length - 1;
  uint8_t *wrong = malloc(work->sge.length);
  memcpy(wrong, bytes_of(work, 0), work->sge.length);
  wrong[work->sge.length - 1] ^= (uint8_t)(1 + draw(255));
  free(work->copy);
  work->copy = wrong;
}

/* A request arrives after half a round trip, and completes after the other half. */
static int carry(struct qp *pair, struct work *work) {
  uint64_t half = switches->trip_nanos / 2;
  if (pair->awaits || is_ahead(work->posted_at + half)) {
    return 0;
  }
  if (is_unplugged(pair->machines)) {
    return lose(pair, work);
  }
  if (switches->garbles == pair->machines >> 8 && is_write(&work->wr) && work->done == 0 && work->sge.length > 0) {
    garble(pair, work);
  } else if (switches->garbles != 0 && work->wr.opcode == IBV_WR_RDMA_READ) {
    garble_again();
  }
  work->completes_at = half == 0 ? 0 : now() + half;
  return pair->peer >> STATION_SHIFT == station ? -1 : send_request(pair, work);
}

static void unwire(struct qp *pair) {
  if (pair->wire != 0) {
    close_link(link_of(pair->wire));
  }
  pair->wire = 0;
  pair->awaits = false;
}

static void read_requests(struct link *link) {
  ssize_t got;
  while ((got = receive_packet(link, &packet, sizeof packet, 0)) > 0) {
    answer_request(link->socket);
  }
  if (got == 0) {
    close_link(link);
  }
}

static void read_answers(struct link *link) {
  struct qp *pair = link->pair;
  for (ssize_t got; link->socket >= 0 && (got = receive_packet(link, &packet, sizeof packet, 0)) >= 0;) {
    bool awaits = pair->awaits;
    if (got == 0) {
      unwire(pair);
    }
    if (awaits) {
      take_answer(pair, got > 0 && packet.is_heard);
    }
  }
}

/* ---- The connection manager ---- */

/* An event for the other end. REJECTED stands for every end of a connection. */
struct notice {
  enum rdma_cm_event_type type;
  struct rdma_addr addresses;
  uint32_t peer_number, peer_sequence;
  uint8_t traffic_class, bytes;
  uint8_t data[UINT8_MAX];
};

static bool listen_at(struct id *id) {
  const struct sockaddr_in *at = &id->id.route.addr.src_sin;
  struct link *link = open_link(LISTENER, at->sin_addr.s_addr, at->sin_port);
  if (link != NULL) {
    link->listener = id;
  }
  return link != NULL;
}

static void deafen(struct id *id) {
  for (struct link *link = links; link != NULL; link = link->next) {
    if (link->listener == id && link->socket >= 0) {
      close_link(link);
    }
  }
}

static struct id *dial(const struct id *id) {
  const struct sockaddr_in *to = &id->id.route.addr.dst_sin;
  struct link *link = open_link(CONNECTION, to->sin_addr.s_addr, to->sin_port);
  return link == NULL ? NULL : &link->far;
}

static void tell_far(struct id *far, enum rdma_cm_event_type type, const void *data, size_t bytes) {
  struct notice notice = {type, far->id.route.addr, far->peer_number, far->peer_sequence, far->traffic_class, (uint8_t)bytes, {0}};
  if (bytes > 0) {
    memcpy(notice.data, data, bytes);
  }
  send_packet(((struct link *)far)->socket, &notice, sizeof notice);
  if (type == RDMA_CM_EVENT_REJECTED) {
    close_link((struct link *)far);
  }
}

static void take_notice(struct link *link, const struct notice *notice) {
  struct id *id = link->far.peer;
  if (notice->type == RDMA_CM_EVENT_CONNECT_REQUEST) {
    id = link->far.peer = create(link->listener->id.channel);
    id->state = REQUESTED;
    id->id.verbs = link->listener->id.verbs;
    id->id.port_num = 1;
    id->id.route.addr = notice->addresses;
    id->traffic_class = notice->traffic_class;
    id->peer = &link->far;
  }
  if (notice->type == RDMA_CM_EVENT_ESTABLISHED) {
    id->state = CONNECTED;
  } else {
    id->peer_number = notice->peer_number;
    id->peer_sequence = notice->peer_sequence;
  }
  size_t padded = link->listener != NULL ? REQUEST_DATA : notice->type == RDMA_CM_EVENT_ESTABLISHED ? 0 : REPLY_DATA;
  tell(id, notice->type, 0, link->listener, notice->data, notice->bytes, padded);
  link->listener = NULL;
}

/* Across a pulled cable the notice of an end is lost. The others wait, as the kernel sends them again. */
static void read_notices(struct link *link) {
  struct notice notice;
  for (ssize_t got; link->socket >= 0 && (got = receive_packet(link, &notice, sizeof notice, MSG_PEEK)) >= 0;) {
    struct id *near = link->far.peer;
    bool ends = got == 0 || notice.type == RDMA_CM_EVENT_REJECTED;
    struct id requested = {.id.route.addr = notice.addresses};
    link->is_held = (near != NULL || !ends) && is_unplugged(machines_of(near != NULL ? near : &requested));
    if (ends) {
      if (link->is_held) {
        near->peer = NULL;
      } else {
        part(&link->far, notice.data, got == 0 ? 0 : notice.bytes);
      }
      close_link(link);
    } else if (link->is_held) {
      return;
    } else {
      (void)receive_packet(link, &notice, sizeof notice, 0);
      take_notice(link, &notice);
    }
  }
}

/* ---- The thread ---- */

static void serve(struct link *link) {
  if (link->kind == REQUESTS) {
    read_requests(link);
  } else if (link->kind == ANSWERS) {
    read_answers(link);
  } else if (link->kind == CONNECTION) {
    read_notices(link);
  } else {
    for (int socket; (socket = accept4(link->socket, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0;) {
      add_link(link->kind == STATION ? REQUESTS : CONNECTION, socket)->listener = link->listener;
    }
  }
}

static void *serve_links(void *unused) {
  enum { EVENTS_MAX = 64, LOOK_MILLIS = 20 };
  for (;;) {
    struct epoll_event ready[EVENTS_MAX];
    int found = epoll_wait(events, ready, EVENTS_MAX, LOOK_MILLIS);
    pthread_mutex_lock(&lock);
    for (int i = 0; i < found; i++) {
      struct link *link = link_of(ready[i].data.fd);
      if (link != NULL) {
        serve(link);
      }
    }
    for (struct link **at = &links; *at != NULL;) {
      struct link *link = *at;
      if (link->socket < 0) {
        *at = link->next;
        free(link);
      } else {
        if (link->is_held) {
          read_notices(link);
        }
        at = &link->next;
      }
    }
    bool waits = landings != NULL || lingering != NULL;
    for (const struct qp *pair = pairs; pair != NULL; pair = pair->next) {
      waits |= pair->sends != NULL && (!pair->awaits || pair->sends->finished);
    }
    if (waits) {
      pthread_cond_signal(&posted);
    }
    pthread_mutex_unlock(&lock);
  }
  return unused;
}

__attribute__((constructor)) static void join_network(void) {
  static const struct between functions = {carry, unwire, listen_at, deafen, dial, tell_far};
  const char *name = getenv("REMORA_NETWORK");
  if (name == NULL) {
    return;
  }
  int file = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  demand(file >= 0 && ftruncate(file, sizeof *switches) == 0 && fstat(file, &network_file) == 0, name);
  switches = mmap(NULL, sizeof *switches, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  demand(switches != MAP_FAILED && close(file) == 0, name);
  events = epoll_create1(EPOLL_CLOEXEC);
  pthread_mutex_lock(&lock);
  station = ++switches->stations;
  demand(station <= STATIONS_MAX && open_link(STATION, 0, station) != NULL, "no station is free");
  numbers = station << STATION_SHIFT;
  ports += 100 * station; /* so that processes rarely choose the same one */
  seed += station;
  between = &functions;
  pthread_mutex_unlock(&lock);
  pthread_t thread;
  pthread_create(&thread, NULL, serve_links, NULL);
  pthread_detach(thread);
}

/* ---- For tests: org.remora.tests.verbs.PlayedCard ---- */

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_plug(JNIEnv *env, jclass type, jint machine, jboolean is_in) {
  (void)env;
  (void)type;
  switches->unplugged = is_in == JNI_TRUE ? switches->unplugged & ~(1U << machine) : switches->unplugged | 1U << machine;
}

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_delay(JNIEnv *env, jclass type, jlong nanos) {
  (void)env;
  (void)type;
  switches->trip_nanos = (uint64_t)nanos;
}

JNIEXPORT void JNICALL Java_org_remora_tests_verbs_PlayedCard_garble(JNIEnv *env, jclass type, jint machine) {
  (void)env;
  (void)type;
  switches->garbles = (uint32_t)machine;
}
