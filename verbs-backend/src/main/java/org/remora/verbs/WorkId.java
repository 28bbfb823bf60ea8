package org.remora.verbs;

/**
 * Packs four fields into the 64-bit id of an RDMA work request: its kind, its connection, the
 * generation of its queue pair, and its index. If a request fails, the card reports only this id.
 * So the id alone must identify the request.
 *
 * <p>The generation is a number that changes whenever a queue pair is reconnected. Completions from
 * before the reconnection may still be in the queue, and are recognised by their old generation.
 */
final class WorkId {
  static final int DATA = 1;
  static final int SENT = 2;
  static final int RECEIVED = 3;
  static final int GENERATION_MASK = 0xFFFF;
  static final int INDEX_MASK = (1 << 24) - 1;

  private WorkId() {}

  static long of(int kind, int owner, int generation, int index) {
    return ((long) kind << 56)
        | ((owner & 0xFFFFL) << 40)
        | ((generation & 0xFFFFL) << 24)
        | (index & INDEX_MASK);
  }

  static int kind(long id) {
    return (int) (id >>> 56);
  }

  static int owner(long id) {
    return (int) (id >>> 40) & 0xFFFF;
  }

  static boolean isOf(long id, int generation) {
    return generation(id) == (generation & GENERATION_MASK);
  }

  static int generation(long id) {
    return (int) (id >>> 24) & GENERATION_MASK;
  }

  static int index(long id) {
    return (int) id & INDEX_MASK;
  }
}
