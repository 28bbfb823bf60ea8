package org.remora.verbs.nic;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Reports the completions of work requests. {@link #poll} fetches a batch of completions without
 * allocating; the other methods read the entries of that batch until the next poll.
 */
public final class CompletionQueue extends Handle {
  /** The work request succeeded. */
  public static final int SUCCESS = 0;

  /** The work request was flushed, because an earlier one on its queue pair had failed. */
  public static final int FLUSHED = 5;

  /** The peer's queue pair does not allow such requests. */
  public static final int REMOTE_INVALID_REQUEST = 9;

  /** The peer's memory does not allow the access. */
  public static final int REMOTE_ACCESS = 10;

  /** The peer could not execute the operation. */
  public static final int REMOTE_OPERATION = 11;

  /** The peer did not answer. */
  public static final int RETRIES_EXCEEDED = 12;

  private static final int BATCH = 64;

  private final Nic nic;
  private final Card card;
  private final ByteBuffer batch;
  private final long batchAddress;
  private final int entryBytes;
  private final long channel;
  private final int fd;

  private CompletionQueue(Nic nic, Card card, long pointer, long channel) throws IOException {
    super(pointer);
    this.nic = nic;
    this.card = card;
    this.channel = channel;
    entryBytes = nic.completionBytes();
    batch = Nic.structure(BATCH * entryBytes);
    batchAddress = Natives.address(batch);
    fd = Natives.completionChannelFd(channel);
  }

  /** Creates a queue of at least {@code entries} entries. */
  public static CompletionQueue of(Card card, int entries) throws IOException {
    Nic nic = Nic.open();
    long channel = nic.disni()._createCompChannel(card.pointer());
    try {
      return new CompletionQueue(
          nic, card, nic.disni()._createCQ(card.pointer(), channel, entries, 0), channel);
    } catch (IOException e) {
      check("ibv_destroy_comp_channel", nic.disni()._destroyCompChannel(channel));
      throw e;
    }
  }

  /** Takes completions, at most one batch, and returns their number. */
  public int poll() throws IOException {
    int count = nic.disni()._pollCQ(pointer(), BATCH, batchAddress);
    if (count < 0) {
      throw new IOException("ibv_poll_cq: error " + count);
    }
    return count;
  }

  /** The number given to the work request. */
  public long workRequest(int index) {
    return batch.getLong(index * entryBytes);
  }

  /** The status: {@link #SUCCESS} or the cause of the failure. */
  public int status(int index) {
    return batch.getInt(index * entryBytes + 8);
  }

  /** The bytes that a receive or a read got. */
  public int bytes(int index) {
    return batch.getInt(index * entryBytes + 20);
  }

  /** The immediate data of a receive; arbitrary if the peer has attached none. */
  public int immediate(int index) {
    return batch.getInt(index * entryBytes + 24);
  }

  /** Whether the entry is of a receive; valid only for a success. */
  public boolean isReceive(int index) {
    return (batch.getInt(index * entryBytes + 12) & 128) != 0;
  }

  /**
   * Makes the next completion turn {@link #fd} readable. Before waiting, poll once more: earlier
   * completions do not count.
   */
  public void arm() throws IOException {
    check("ibv_req_notify_cq", nic.disni()._reqNotifyCQ(pointer(), 0));
  }

  /** A file descriptor to wait for. */
  public int fd() {
    return fd;
  }

  /** Makes {@link #fd} unreadable again. */
  public void drain() throws IOException {
    Natives.drainCompletionChannel(channel);
  }

  /**
   * Sets whom to notify when this queue or its card fails. Nothing completes any more after that.
   *
   * @param listener called on another thread, which it must not block
   */
  public void onFailure(Consumer<CardFailedException> listener) {
    CardEvents.of(card).add(pointer(), listener);
  }

  @Override
  void destroy(long cq) throws IOException {
    CardEvents.of(card).remove(cq);
    check("ibv_destroy_cq", nic.disni()._destroyCQ(cq));
    check("ibv_destroy_comp_channel", nic.disni()._destroyCompChannel(channel));
  }
}
