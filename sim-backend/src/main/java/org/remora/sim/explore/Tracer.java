package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.TraceEvent;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.event.Runs;

/**
 * Records an execution that the explorer (the model checker) has found, as a list of {@link
 * TraceEvent}s, for diagrams. The explorer has no clock, so each event is shown as taking one
 * message delay.
 */
final class Tracer {
  private final Map<Integer, Region> regions = new HashMap<>();
  private final List<Map<Integer, Function<Value, String>>> notations = new ArrayList<>();
  private final List<TraceEvent> trace = new ArrayList<>();

  /** Everything in flight; equal messages are in the order of sending. */
  private final Map<InFlight, Deque<Flight>> flights = new HashMap<>();

  private final Runs runs;
  private long nanos;
  private long lastId;

  Tracer(World world) {
    Settings settings = world.settings;
    settings.regions.forEach(region -> regions.put(region.id(), region));
    runs = world.runs;
    for (int p = 1; p <= world.processes; p++) {
      RecordingProcess process = new RecordingProcess(p, settings, Integer.MAX_VALUE, false);
      if (!world.adversary.isByzantine(p)) {
        process.start();
      }
      notations.add(process.notations());
    }
  }

  private record Flight(int process, int peer, long id, String text) {}

  List<TraceEvent> trace() {
    return List.copyOf(trace);
  }

  void next() {
    nanos += Clock.DELAY_NANOS;
  }

  void started(int process) {
    String text = process == runs.newer() ? "start as p" + runs.earlier() : "start";
    add(TraceEvent.Kind.MARK, process, 0, text);
  }

  void expired(int process) {
    add(TraceEvent.Kind.TIMER, process, 0, "timer");
  }

  void memoryCrashed(int memory) {
    add(TraceEvent.Kind.MEMORY_CRASH, 0, memory, "crash");
  }

  void processCrashed(int process) {
    add(TraceEvent.Kind.PROCESS_CRASH, process, 0, "crash");
  }

  void decided(int process, Value value) {
    add(TraceEvent.Kind.MARK, process, 0, "decides " + value);
  }

  void moved(int memory, Adversary.Move move) {
    String text =
        move.operation() instanceof MemoryOperation.Write write && write.value().isBottom()
            ? "tears " + place(write, write.register())
            : text(move.operation());
    add(TraceEvent.Kind.MARK, move.process(), 0, text + " at m" + memory);
  }

  void broken(String property) {
    add(TraceEvent.Kind.MARK, 1, 0, "broken: " + property);
  }

  void emitted(InFlight moving) {
    long id = ++lastId;
    if (moving instanceof InFlight.Request request) {
      Flight flight =
          new Flight(request.process(), request.memory(), id, text(request.operation()));
      flights(request.submitted()).add(flight);
      add(TraceEvent.Kind.REQUEST, flight, "");
    } else if (moving instanceof InFlight.Message message) {
      Function<Value, String> notation =
          notations.get(message.from() - 1).getOrDefault(message.channel(), Value::toString);
      Flight flight = new Flight(message.from(), message.to(), id, notation.apply(message.value()));
      flights(message).add(flight);
      add(TraceEvent.Kind.SEND, flight, "");
    }
  }

  void effected(InFlight.Request request, MemoryOperation.Result result) {
    Flight flight = flights(request.submitted()).element();
    add(TraceEvent.Kind.EFFECT, flight, text(request.operation(), result));
  }

  void arrived(InFlight moving) {
    if (moving instanceof InFlight.Answer answer) {
      Flight flight = flights(answer.request()).remove();
      add(TraceEvent.Kind.ANSWER, flight, text(answer.operation(), answer.result()));
    } else if (moving instanceof InFlight.Message message) {
      add(TraceEvent.Kind.RECEIVE, flights(message).remove(), "");
    }
  }

  private Deque<Flight> flights(InFlight sent) {
    return flights.computeIfAbsent(sent, w -> new ArrayDeque<>());
  }

  private void add(TraceEvent.Kind kind, int process, int peer, String text) {
    trace.add(new TraceEvent(nanos, kind, process, peer, 0, text, ""));
  }

  private void add(TraceEvent.Kind kind, Flight of, String outcome) {
    trace.add(new TraceEvent(nanos, kind, of.process, of.peer, of.id, of.text, outcome));
  }

  private String text(MemoryOperation operation) {
    if (operation instanceof MemoryOperation.Greeting) {
      return "greeting";
    }
    String name = name(operation);
    if (operation instanceof MemoryOperation.Read read) {
      int last = read.first() + read.count() - 1;
      String registers = read.first() + (read.range() ? ".." + last : "");
      return "read " + name + "[" + registers + "]" + MemoryOperation.tag(read.epoch());
    }
    if (operation instanceof MemoryOperation.Write write) {
      String value = notation(operation).apply(write.value());
      return "write "
          + place(write, write.register())
          + MemoryOperation.tag(write.epoch())
          + " = "
          + value;
    }
    if (operation instanceof MemoryOperation.Wish wish) {
      return "wish " + name + "@" + wish.epoch();
    }
    if (operation instanceof MemoryOperation.Swap swap) {
      return "swap "
          + place(swap, swap.register())
          + " "
          + swap.expected()
          + " → "
          + swap.desired();
    }
    return "permission " + name + " " + ((MemoryOperation.Change) operation).permission();
  }

  private String text(MemoryOperation operation, MemoryOperation.Result result) {
    String outcome = result.outcome().name().toLowerCase(Locale.ROOT);
    if (result.outcome() != Outcome.ACK) {
      return outcome;
    }
    if (operation instanceof MemoryOperation.Swap || operation instanceof MemoryOperation.Wish) {
      return outcome + " " + result.word();
    }
    List<String> values = result.values().stream().map(notation(operation)).toList();
    if (operation instanceof MemoryOperation.Read read) {
      return outcome + " " + (read.range() ? values.toString() : values.get(0));
    }
    return outcome;
  }

  private String place(MemoryOperation operation, int register) {
    return name(operation) + "[" + register + "]";
  }

  private String name(MemoryOperation operation) {
    Region region = regions.get(operation.region());
    return region == null ? "region " + operation.region() : region.name();
  }

  private Function<Value, String> notation(MemoryOperation operation) {
    Region region = regions.get(operation.region());
    return region == null ? Value::toString : region.notation();
  }
}
