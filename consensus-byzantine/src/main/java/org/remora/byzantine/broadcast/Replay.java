package org.remora.byzantine.broadcast;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * One copy of the protocol state of a process p. The copy changes only through p's events: received
 * messages, expired timers, and local inputs such as a proposal. Process p feeds its own copy as
 * the events happen. Every other process keeps a copy for p too, and feeds it the events that p
 * reports. It can then check that p sent the right messages.
 */
final class Replay {
  private final ReplayedProcess process;
  private final Protocol protocol;

  /** Outputs of the protocol that are in no message yet. */
  private final Deque<HistoryMessage.Output> unsent = new ArrayDeque<>();

  /** Messages to this process that it has not received yet, by sender, in order. */
  private final List<Deque<Incoming>> incoming = new ArrayList<>();

  /**
   * The outputs of one message for one receiver.
   *
   * @param k the number of the message
   * @param digest its digest
   * @param outputs the outputs for the receiver
   */
  record Incoming(int k, Value digest, List<HistoryMessage.Output> outputs) {}

  Replay(int number, int processes, Protocol.Maker maker) {
    process = new ReplayedProcess(number, processes);
    protocol = maker.make(process);
    for (int q = 0; q < processes; q++) {
      incoming.add(new ArrayDeque<>());
    }
    process.settle();
    unsent.addAll(process.takeOutputs());
  }

  ReplayedProcess process() {
    return process;
  }

  Deque<HistoryMessage.Output> unsent() {
    return unsent;
  }

  Deque<Incoming> incoming(int sender) {
    return incoming.get(sender - 1);
  }

  /** Handles a local event; false if no correct process can have it. */
  boolean local(Value what) {
    if (!protocol.local(what)) {
      return false;
    }
    process.settle();
    unsent.addAll(process.takeOutputs());
    return true;
  }

  /** Expires a timer; false if it is not set. */
  boolean expire(int timer) {
    boolean expired = process.expire(timer);
    unsent.addAll(process.takeOutputs());
    return expired;
  }

  /** Receives the first waiting message of {@code sender}. */
  void receive(int sender) {
    Incoming first = incoming(sender).remove();
    for (HistoryMessage.Output output : first.outputs) {
      try {
        process.receive(sender, output.channel(), output.payload());
      } catch (MalformedValueException garbage) {
        // Only unchecked senders send malformed messages. Treat this one as never sent.
        process.settle();
      }
    }
    unsent.addAll(process.takeOutputs());
  }

  /**
   * Drops the waiting messages of {@code sender} before number {@code k}. Returns message {@code
   * k}, or null if it is not waiting.
   */
  @Nullable Incoming skipTo(int sender, int k) {
    Deque<Incoming> line = incoming(sender);
    while (!line.isEmpty() && line.element().k < k) {
      line.remove();
    }
    Incoming first = line.peek();
    return first != null && first.k == k ? first : null;
  }
}
