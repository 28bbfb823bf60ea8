package org.remora.byzantine.log.epoch;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;

/**
 * Buffers messages that belong to an epoch which this process has not entered yet. For each sender,
 * only the messages of its highest epoch are kept, up to a limit. Further messages are dropped.
 *
 * <p>Dropping messages does not stall the epoch, for the following reason. In each epoch, a fixed
 * set of f + 1 processes must sign the leader's entries. A correct leader proposes at most one ring
 * buffer full of entries before it needs the signatures of all these signers. So while one signer
 * has not entered the epoch, the number of proposals is bounded. So is the number of signatures
 * that are sent for them. The limit is twice the capacity of the ring buffer, plus 2, which is
 * enough for these messages.
 *
 * <p>Under a correct leader, the limit therefore never makes a signer drop a correct sender's
 * message. A process that is not a signer may lose messages, and catches up later.
 */
public final class EarlyMessages {
  private final int most;
  private final List<List<Message>> bySender = new ArrayList<>();

  /** An empty buffer, whose limit follows from the capacity of the ring. */
  public EarlyMessages(Config config) {
    most = 2 * config.ring() + 2;
    for (int p = 0; p <= config.processes(); p++) {
      bySender.add(new ArrayList<>());
    }
  }

  /** Keeps a message of a later epoch, unless its sender's limit is reached. */
  public void keep(int from, Message message) {
    List<Message> kept = bySender.get(from);
    if (!kept.isEmpty() && kept.get(0).epoch() < message.epoch()) {
      kept.clear();
    }
    if (kept.isEmpty() || (kept.get(0).epoch() == message.epoch() && kept.size() < most)) {
      kept.add(message);
    }
  }

  /**
   * Delivers the messages of an epoch that this process has entered, and discards those of lower
   * epochs.
   */
  public void replay(long epoch, BiConsumer<Integer, Message> handler) {
    for (int from = 1; from < bySender.size(); from++) {
      List<Message> kept = bySender.get(from);
      if (!kept.isEmpty() && kept.get(0).epoch() <= epoch) {
        List<Message> due = List.copyOf(kept);
        kept.clear();
        for (Message message : due) {
          if (message.epoch() == epoch) {
            handler.accept(from, message);
          }
        }
      }
    }
  }
}
