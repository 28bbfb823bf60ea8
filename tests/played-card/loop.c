/* The least that an append asks of the played card: a write of 125 bytes on each of three queue pairs, and their completions. */
#include <infiniband/verbs.h>
#include <stdio.h>
#include <time.h>

enum { MEMORIES = 3, BYTES = 125, APPENDS = 5000000 };

static void connect_to(struct ibv_qp *pair, const struct ibv_qp *peer) {
  struct ibv_qp_attr attr = {.qp_state = IBV_QPS_RTS, .dest_qp_num = peer->qp_num, .qp_access_flags = IBV_ACCESS_REMOTE_WRITE};
  ibv_modify_qp(pair, &attr, IBV_QP_STATE | IBV_QP_DEST_QPN | IBV_QP_ACCESS_FLAGS);
}

int main(void) {
  static char bytes[1 + MEMORIES][128];
  int devices;
  struct ibv_context *card = ibv_open_device(ibv_get_device_list(&devices)[0]);
  struct ibv_pd *domain = ibv_alloc_pd(card);
  struct ibv_cq *queue = ibv_create_cq(card, 16, NULL, NULL, 0);
  struct ibv_mr *memory = ibv_reg_mr_iova2(domain, bytes, sizeof bytes, (uintptr_t)bytes, IBV_ACCESS_LOCAL_WRITE | IBV_ACCESS_REMOTE_WRITE);
  struct ibv_qp_init_attr init = {.send_cq = queue, .recv_cq = queue, .cap = {.max_send_wr = 16, .max_inline_data = 128}};
  struct ibv_qp *pairs[MEMORIES];
  for (int m = 0; m < MEMORIES; m++) {
    struct ibv_qp *host = ibv_create_qp(domain, &init);
    pairs[m] = ibv_create_qp(domain, &init);
    connect_to(host, pairs[m]);
    connect_to(pairs[m], host);
  }
  struct ibv_sge entry = {(uintptr_t)bytes[MEMORIES], BYTES, memory->lkey};
  struct ibv_send_wr write = {.sg_list = &entry, .num_sge = 1, .opcode = IBV_WR_RDMA_WRITE,
                              .send_flags = IBV_SEND_SIGNALED | IBV_SEND_INLINE, .wr.rdma.rkey = memory->rkey};
  clock_t began = clock();
  for (int i = 0; i < APPENDS; i++) {
    struct ibv_send_wr *refused;
    struct ibv_wc ends[MEMORIES];
    for (int m = 0; m < MEMORIES; m++) {
      write.wr.rdma.remote_addr = (uintptr_t)bytes[m];
      ibv_post_send(pairs[m], &write, &refused);
    }
    if (ibv_poll_cq(queue, MEMORIES, ends) != MEMORIES || ends[0].status != IBV_WC_SUCCESS) {
      fputs("loop: the writes did not complete at once\n", stderr);
      return 1;
    }
  }
  printf("plain C loop: %.2f us\n", 1e6 * (double)(clock() - began) / CLOCKS_PER_SEC / APPENDS);
  return 0;
}
