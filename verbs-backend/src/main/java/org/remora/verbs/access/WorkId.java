package org.remora.verbs.access;

/**
 * Packs four fields into the 64-bit id of an RDMA work request: its kind, its connection, the
 * generation of its queue pair, and its index. If a request fails, the card reports only this id.
 * So the id alone must identify the request.
 *
 * <p>The generation is a number that changes whenever a queue pair is reconnected. Completions from
 * before the reconnection may still be in the queue, and are recognised by their old generation.
 */
public final class WorkId {

  /** The kind of a read, a write or a compare-and-swap. */
  public static final int DATA = 1;

  /** The kind of a message that is sent. */
  public static final int SENT = 2;

  /** The kind of a buffer for a message. */
  public static final int RECEIVED = 3;

  /** The kind of a receive request for the answer to notices. */
  public static final int STORED = 4;

  /** The bits of a generation that an id keeps. */
  public static final int GENERATION_MASK = 0xFFFF;

  /** The bits of an index that an id keeps. */
  public static final int INDEX_MASK = (1 << 24) - 1;

  private WorkId() {}

  /** The id with these fields. */
  public static long of(int kind, int owner, int generation, int index) {
    return ((long) kind << 56)
        | ((owner & 0xFFFFL) << 40)
        | ((generation & 0xFFFFL) << 24)
        | (index & INDEX_MASK);
  }

  /** The kind of a request. */
  public static int kind(long id) {
    return (int) (id >>> 56);
  }

  /** The connection of a request. */
  public static int owner(long id) {
    return (int) (id >>> 40) & 0xFFFF;
  }

  /** Whether a request is of this generation. */
  public static boolean isOf(long id, int generation) {
    return generation(id) == (generation & GENERATION_MASK);
  }

  /** The generation of a request. */
  public static int generation(long id) {
    return (int) (id >>> 24) & GENERATION_MASK;
  }

  /** The index of a request. */
  public static int index(long id) {
    return (int) id & INDEX_MASK;
  }
}
