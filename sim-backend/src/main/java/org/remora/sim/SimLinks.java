package org.remora.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Value;
import org.remora.sim.Fault.UnreliableLinks;
import org.remora.sim.diagram.TraceWriter;

/** Sends and receives the messages of one simulated process on one channel. */
final class SimLinks implements Links {
  private final SimProcess process;
  private final SimWorld world;
  private final int channel;
  private Function<Value, String> notation = Value::toString;
  private final Queue<Message> early = new ArrayDeque<>();
  private final List<UnreliableLinks> faults = new ArrayList<>();
  private @Nullable Receiver receiver;

  SimLinks(SimProcess process, int channel) {
    this.process = process;
    world = process.world;
    this.channel = channel;
    for (Fault fault : world.settings.delayingFaults) {
      if (fault instanceof UnreliableLinks links) {
        faults.add(links);
      }
    }
  }

  void notation(Function<Value, String> newNotation) {
    notation = newNotation;
  }

  @Override
  public void send(int to, Value message) {
    Objects.checkIndex(to - 1, world.processes());
    if (process.crashed()) {
      return; // It may have crashed within the current step.
    }
    Message sent = message(to, message);
    if (to != process.self()) {
      process.costs.messages(1, message.length());
    }
    Traffic traffic = world.traffic;
    if (traffic == null) {
      depart(sent, to);
    } else {
      traffic.message(process.self(), to, channel, message, () -> depart(sent, to));
    }
    process.submitted();
  }

  private void depart(Message message, int to) {
    if (strikes(UnreliableLinks.Kind.LOSE, to) != null) {
      return;
    }
    long arrival = world.messageArrival(process.self(), to);
    world.schedule(new Arrival(message, to), arrival);
    UnreliableLinks repeats = strikes(UnreliableLinks.Kind.REPEAT, to);
    if (repeats != null) {
      boolean late = arrival < repeats.until() && world.random.nextBoolean();
      world.schedule(
          new Arrival(message, to),
          late ? world.random.nextLong(arrival, repeats.until()) : arrival);
    }
  }

  /** Decides at random whether a fault of this kind hits a message that is sent now. */
  private @Nullable UnreliableLinks strikes(UnreliableLinks.Kind kind, int to) {
    for (UnreliableLinks fault : faults) {
      if (fault.kind() == kind
          && (fault.process() == to) != (fault.process() == process.self())
          && fault.since() <= world.now()
          && world.now() < fault.until()
          && world.random.nextInt(1000) < fault.perMille()) {
        return fault;
      }
    }
    return null;
  }

  @Override
  public void broadcast(Value message) {
    if (world.adversarySeesCopies() || world.traffic != null || !faults.isEmpty()) {
      for (int to = 1; to <= world.processes(); to++) {
        send(to, message);
      }
    } else if (!world.oneEventPerBroadcast) {
      new Copies(message).send();
    } else if (!process.crashed()) {
      // All copies arrive at the same time, so one event can stand for all of them.
      process.costs.messages(world.processes() - 1, message.length());
      world.schedule(
          new BroadcastArrival(message(0, message)),
          world.messageArrival(process.self(), process.self()));
      process.submitted();
    }
  }

  @Override
  public void onReceive(Receiver newReceiver) {
    receiver = newReceiver;
    while (!early.isEmpty()) {
      Message message = early.remove();
      world.audience.received(message.from, process.self());
      process.execute(() -> newReceiver.received(message.from, message.value));
    }
  }

  private Message message(int to, Value value) {
    long id = world.nextId();
    String text = "";
    if (world.traces()) {
      text = TraceWriter.written(value, notation);
      world.trace(TraceEvent.Kind.SEND, process.self(), to, id, text, "");
    }
    return new Message(process.self(), process.run, heardOf(to), channel, id, value, text);
  }

  /** The newest run of a receiver that the sender knows; {@code to} 0 for all receivers. */
  private int heardOf(int to) {
    if (to == 0 || !world.settings.hasRestarts) {
      return 0;
    }
    return to == process.self() ? process.run : process.heardOf(to);
  }

  /**
   * The newest run of each process that the sender knows; empty if no process restarts, for
   * thousands of broadcasts to thousands of processes may be in flight.
   */
  private int[] newestRuns() {
    int[] runs = new int[world.settings.hasRestarts ? world.processes() : 0];
    Arrays.setAll(runs, to -> heardOf(to + 1));
    return runs;
  }

  void arrived(Message message) {
    if (process.crashed() || (world.isFenced() && process.refuses(message.from, message.run))) {
      return;
    }
    world.trace(
        TraceEvent.Kind.RECEIVE, message.from, process.self(), message.id, message.text, "");
    Receiver known = receiver;
    if (known == null) {
      early.add(message);
    } else {
      world.audience.received(message.from, process.self());
      process.step(() -> deliver(known, message));
    }
  }

  private void deliver(Receiver known, Message message) {
    long before = world.actions();
    known.received(message.from, message.value);
    world.audience.handled(message.from, process.self(), message.value, world.actions() > before);
  }

  /**
   * A message.
   *
   * @param run the run of the sender
   * @param toRun earlier runs of the receiver do not get it
   */
  record Message(int from, int run, int toRun, int channel, long id, Value value, String text) {
    Message to(int newestRun) {
      return new Message(from, run, newestRun, channel, id, value, text);
    }
  }

  private final class Arrival extends Event {
    private final Message message;
    private final int to;

    Arrival(Message message, int to) {
      super(Choice.ofMessage(message.from, to));
      this.message = message;
      this.to = to;
    }

    @Override
    void happen() {
      world.arrived(to, message);
    }
  }

  private final class BroadcastArrival extends Event {
    private final Message message;
    private final int[] toRuns = newestRuns();

    BroadcastArrival(Message message) {
      super(message.from);
      this.message = message;
    }

    @Override
    void happen() {
      for (int to = 1; to <= world.processes(); to++) {
        world.arrived(to, toRuns.length == 0 ? message : message.to(toRuns[to - 1]));
      }
    }
  }

  /**
   * A broadcast whose copies arrive at different times. One event visits the receivers in the order
   * of arrival, so that n broadcasts do not take n² places in the schedule. Random choices and
   * arrivals are the same as if each copy were sent by itself.
   */
  private final class Copies extends Event {
    private final Value message;
    private final long[] times = new long[world.processes()];
    private final int[] toRuns = newestRuns();
    private String text = "";

    /** The id of the first copy; the other copies have the following ids. */
    private long firstId;

    private long firstOrder;

    /** The receivers, numbered from 0, in the order of arrival. */
    private int[] receivers = new int[0];

    private int visited;

    Copies(Value message) {
      super(process.self());
      this.message = message;
    }

    void send() {
      int sent = 0;
      // The process may crash after any copy.
      while (sent < times.length && !process.crashed()) {
        Message copy = message(sent + 1, message);
        text = copy.text;
        firstId = copy.id - sent;
        if (sent + 1 != process.self()) {
          process.costs.messages(1, message.length());
        }
        times[sent] = world.messageArrival(process.self(), sent + 1);
        firstOrder = world.nextOrder() - sent;
        process.submitted();
        sent++;
      }
      receivers = inOrder(sent);
      visitNext();
    }

    private int[] inOrder(int sent) {
      int[] order =
          IntStream.range(0, sent)
              .boxed()
              .sorted(Comparator.comparingLong(to -> times[to]))
              .mapToInt(Integer::intValue)
              .toArray();
      for (int i = sent - 1; i > 0 && world.shufflesCopies(); i--) {
        int j = world.random.nextInt(i + 1);
        int swap = order[i];
        order[i] = order[j];
        order[j] = swap;
      }
      return order;
    }

    private void visitNext() {
      if (visited < receivers.length) {
        int next = receivers[visited];
        world.schedule(this, times[next], firstOrder + next);
      }
    }

    @Override
    void happen() {
      int to = receivers[visited++];
      // Schedule the next copy before this visit, so that the receiver's reaction ranks after
      // it.
      visitNext();
      world.arrived(
          to + 1,
          new Message(
              process.self(),
              process.run,
              toRuns.length == 0 ? 0 : toRuns[to],
              channel,
              firstId + to,
              message,
              text));
    }
  }
}
