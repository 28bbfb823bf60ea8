package org.remora.byzantine.log.context;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/** The links to all replicas, and the record of those that are proven Byzantine. */
public final class Peers {
  private final Links links;
  private final Status status;
  private final int self;
  private final ProcessSet removed;
  private final Clock clock;

  /** For how long nothing is held back from a process that waits. */
  private final long urgentNanos;

  private final Findings findings = new Findings();

  /** By process whose state differs from a stable one, the epoch in which that was found. */
  private final Map<Integer, Long> differing = new TreeMap<>();

  /** By process. */
  private final Outbox[] outboxes;

  /** Whether messages may be held back. */
  private boolean holds;

  /** The time from which {@link #await} sends another message. */
  private long awaitsAgain;

  Peers(Config config, ProcessContext process, Status status, ProcessSet removed) {
    this.removed = removed;
    this.status = status;
    self = process.self();
    clock = process.clock();
    urgentNanos = config.patienceNanos() / 4;
    links = process.links(Message.CHANNEL, Message::notation);
    outboxes = new Outbox[config.processes() + 1];
    Arrays.setAll(outboxes, to -> new Outbox(config, clock, links, to));
  }

  /** Sets the receiver of all messages, which gets them unchecked. */
  public void onReceive(Links.Receiver receiver) {
    links.onReceive(
        removed.isEmpty()
            ? receiver
            : (from, message) -> {
              if (!removed.contains(from)) {
                receiver.received(from, message);
              }
            });
  }

  /** Sends a message to all replicas, including this one. */
  public void broadcast(Message message) {
    Value encoded = message.encode();
    int skipped = 0;
    for (int to = 1; to < outboxes.length; to++) {
      outboxes[to].flush();
      skipped |= skips(to, message, encoded) ? 1 << to : 0;
    }
    if (skipped == 0) {
      links.broadcast(encoded);
      return;
    }
    for (int to = 1; to < outboxes.length; to++) {
      if ((skipped & (1 << to)) == 0) {
        links.send(to, encoded);
      }
    }
  }

  private boolean skips(int to, Message message, Value encoded) {
    if (removed.contains(to)) {
      return true;
    }
    return switch (message.kind()) {
      case PROPOSE, SIGNED, REQUEST -> to != self && !outboxes[to].admits(encoded);
      default -> false;
    };
  }

  /**
   * Sends a message to all other replicas: at once to those in {@code urgent} and those that
   * {@linkplain #await wait}, and soon to the rest.
   */
  public void broadcast(Message message, ProcessSet urgent) {
    if (!holds) {
      broadcast(message);
      return;
    }
    Value encoded = message.encode();
    for (int to = 1; to < outboxes.length; to++) {
      if (to == self || skips(to, message, encoded)) {
        continue;
      }
      if (urgent.contains(to)) {
        outboxes[to].send(encoded);
      } else {
        outboxes[to].hold(message.kind(), encoded);
      }
    }
  }

  /**
   * A client's request was applied, so messages may be held back from now on. In a log without
   * clients all requests come from replicas, which wait for their answers.
   */
  public void servesClients() {
    holds = true;
  }

  /** Whether messages and writes may be held back. */
  public boolean holds() {
    return holds;
  }

  /** Asks the other replicas to hold back no messages to this one for a while. */
  public void await() {
    if (holds && clock.now() >= awaitsAgain) {
      awaitsAgain = clock.now() + urgentNanos / 2;
      broadcast(Message.of(Message.Kind.WAITING, 0, Value.EMPTY), ProcessSet.all(outboxes.length));
    }
  }

  /** Another replica has called {@link #await}. */
  public void awaited(int process) {
    outboxes[process].hurry(urgentNanos);
  }

  /** Sends a message to one replica. */
  public void send(int to, Message message) {
    outboxes[to].send(message.encode());
  }

  /** Records that a process is proven Byzantine. */
  public void guilty(int process, Finding.Guilt guilt) {
    findings.record(process, guilt, status.epoch());
  }

  /** Records or clears that a process has signed another state than the stable one. */
  public void differs(int process, boolean differs) {
    if (differs) {
      differing.putIfAbsent(process, status.epoch());
    } else {
      differing.remove(process);
    }
  }

  /** All that is recorded, at most once for each process and kind of guilt. */
  public List<Finding> findings() {
    Findings all = new Findings();
    findings.list().forEach(each -> all.record(each.process(), each.guilt(), each.round()));
    differing.forEach((process, epoch) -> all.record(process, Finding.Guilt.FALSE_STEP, epoch));
    return all.list();
  }
}
