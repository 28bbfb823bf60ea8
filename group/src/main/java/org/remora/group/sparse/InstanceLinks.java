package org.remora.group.sparse;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * The links of an undecided numbered instance. Its first broadcast asks the others to repeat their
 * votes or their decision. Used on the event loop.
 *
 * <p>Every node joins an instance at its start, and most clusters never use it. So that question
 * goes only to a few processes until this one votes. It is then repeated, with the first vote,
 * because a node's links may lose messages.
 */
final class InstanceLinks implements Links {
  private static final long REPEAT_NANOS = 15_000_000_000L;

  private static final long REPEAT_NANOS_MAX = 16 * REPEAT_NANOS;

  private final Links links;
  private final ProcessContext process;
  private final ProcessSet witnesses;
  private final BooleanSupplier isOver;

  /** The question, and then the first vote. */
  private final List<Value> first = new ArrayList<>();

  private long pause = REPEAT_NANOS;

  InstanceLinks(Links links, ProcessContext process, ProcessSet witnesses, BooleanSupplier isOver) {
    this.links = links;
    this.process = process;
    this.witnesses = witnesses;
    this.isOver = isOver;
  }

  @Override
  public void broadcast(Value message) {
    if (first.isEmpty()) {
      first.add(message);
      witnesses.stream().forEach(witness -> links.send(witness, message));
      process.clock().after(REPEAT_NANOS, this::repeat);
    } else if (first.size() == 1) {
      first.add(message);
      first.forEach(links::broadcast);
    } else {
      links.broadcast(message);
    }
  }

  private void repeat() {
    if (isOver.getAsBoolean()) {
      return;
    }
    if (first.size() == 1) {
      links.send(1 + (int) process.coin().below(process.processes()), first.get(0));
    } else {
      first.forEach(links::broadcast);
      pause = Math.min(REPEAT_NANOS_MAX, 2 * pause); // A node that has not joined keeps them all.
    }
    process.clock().after(pause, this::repeat);
  }

  @Override
  public void send(int to, Value message) {
    links.send(to, message);
  }

  @Override
  public void onReceive(Receiver receiver) {
    links.onReceive(receiver);
  }
}
