package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.sim.explore.event.Events;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.table.Budget;
import org.remora.sim.explore.table.Fingerprints;

/**
 * Runs a given sequence of events in the explorer (the model checker), for example to replay or
 * shrink a counterexample. An event is ignored if it cannot happen in the current state, or if a
 * property has already been violated.
 */
final class Execution {
  private final World world;
  private final @Nullable Tracer tracer;
  private final List<Integer> events = new ArrayList<>();
  private final List<String> texts = new ArrayList<>();
  private final SortedMap<Integer, SortedSet<Integer>> holds = new TreeMap<>();
  private int[] state;
  private @Nullable String broken;

  /**
   * The event of a process that crashes in its next step, which also says how much of that step is
   * emitted; 0 if none.
   */
  private int crash;

  Execution(World world, @Nullable Tracer tracer) {
    this.world = world;
    this.tracer = tracer;
    state = world.initial();
  }

  static Execution of(World world, int[] events) {
    return of(world, events, null);
  }

  static Execution of(World world, int[] events, @Nullable Tracer tracer) {
    Execution execution = new Execution(world, tracer);
    for (int event : events) {
      execution.happen(event);
    }
    execution.end();
    return execution;
  }

  /**
   * Ends the execution: checks the properties that must hold eventually, in its fair continuation.
   */
  void end() {
    if (broken == null && !world.properties.leadsTo().isEmpty() && hasBegun()) {
      Fingerprints none = new Fingerprints(new Budget(Long.MAX_VALUE), false);
      broken = new Continuation(world, none).broken(state);
      if (tracer != null && broken != null) {
        tracer.broken(broken);
      }
    }
  }

  private boolean hasBegun() {
    return Arrays.stream(state, 0, world.processes).noneMatch(node -> node == 0);
  }

  int[] state() {
    return state;
  }

  /** The property that it breaks; null if there is none. */
  @Nullable String broken() {
    return broken;
  }

  /** The events so far. */
  int[] events() {
    return events.stream().mapToInt(Integer::intValue).toArray();
  }

  /** The events so far, in one line. */
  String schedule() {
    return String.join(" ", texts);
  }

  /** Lets an event happen if it is possible. Returns whether it was. */
  boolean happen(int event) {
    if (broken != null) {
      return false;
    }
    if (tracer != null) {
      tracer.next();
    }
    int payload = Events.payload(event);
    String text = ScheduleText.of(world, state, event);
    boolean could =
        switch (Events.kind(event)) {
          case Events.START -> step(payload, ProcessAutomaton.START, -1);
          case Events.EFFECT -> effect(payload);
          case Events.ARRIVAL -> arrive(payload);
          case Events.EXPIRY -> expire(Events.process(event), Events.minor(event));
          case Events.MEMORY_CRASH -> crashMemory(payload);
          case Events.PROCESS_CRASH -> crashProcess(event);
          case Events.MOVE -> move(Events.process(event), Events.minor(event));
          case Events.CHANGE -> change(payload);
          default -> throw new IllegalStateException("unexpected event " + event);
        };
    if (could) {
      events.add(event);
      texts.add(text);
      if (tracer != null && broken != null) {
        tracer.broken(broken);
      }
    }
    return could;
  }

  private boolean effect(int number) {
    int index = world.indexOf(state, number);
    if (index < 0 || !(world.inFlight.get(number) instanceof InFlight.Request request)) {
      return false;
    }
    MemoryAutomaton.Effect effect =
        world.memory.effect(
            world.content(state, request.memory()), number, holds(request.memory()));
    state = world.takeEffect(state, index, effect);
    broken = effect.next().violated();
    if (tracer != null) {
      InFlight.Answer answer = (InFlight.Answer) world.inFlight.get(effect.answer());
      tracer.effected(request, answer.result());
    }
    return true;
  }

  /** The adversary's last write to each of its registers at a memory, as numbers of moves. */
  private SortedSet<Integer> holds(int memory) {
    return holds.computeIfAbsent(
        memory,
        m -> {
          SortedSet<Integer> bottoms = new TreeSet<>();
          for (int i = 0; i < world.adversary.moves.size(); i++) {
            if (world.adversary.moves.get(i).operation() instanceof MemoryOperation.Write write
                && write.value().isBottom()) {
              bottoms.add(i);
            }
          }
          return bottoms;
        });
  }

  private boolean move(int memory, int number) {
    Adversary.Move move = world.adversary.moves.get(number);
    if (!world.haveSigned(state, move.needs()) || holds(memory).contains(number)) {
      return false;
    }
    for (int other :
        world.adversary.writes(
            move.region().id(), ((MemoryOperation.Write) move.operation()).register())) {
      holds(memory).remove(other);
    }
    holds(memory).add(number);
    if (tracer != null) {
      tracer.moved(memory, move);
    }
    return true;
  }

  private boolean change(int number) {
    InFlight.Request request = (InFlight.Request) world.inFlight.get(number);
    if (world.memoryCrashed(state, request.memory())) {
      return false;
    }
    MemoryAutomaton.Effect effect =
        world.memory.effect(
            world.content(state, request.memory()), number, holds(request.memory()));
    state = world.change(state, request.memory(), effect.next());
    broken = effect.next().violated();
    if (tracer != null) {
      tracer.moved(request.memory(), world.adversary.moves.get(request.slot()));
    }
    return true;
  }

  private boolean arrive(int number) {
    if (world.inFlight.get(number) instanceof InFlight.Request) {
      return false;
    }
    int index = world.indexOf(state, number);
    if (index < 0) {
      index = world.pastAnswers.indexOf(state, number);
    }
    return index >= 0 && step(world.receiver(number), number, index);
  }

  private boolean expire(int process, int slot) {
    ProcessAutomaton.Node node = world.node(state, process);
    return !node.crashed
        && (node.timers & 1 << slot) != 0
        && (node.expiries < world.automata[process - 1].expiriesMax
            || (world.automata[process - 1].restarts() && slot == ProcessAutomaton.RESTART_TIMER))
        && step(process, ProcessAutomaton.expiry(slot), -1);
  }

  private boolean crashMemory(int memory) {
    if (world.memoryCrashed(state, memory)) {
      return false;
    }
    state = world.crashMemory(state, memory);
    if (tracer != null) {
      tracer.memoryCrashed(memory);
    }
    return true;
  }

  private boolean crashProcess(int event) {
    if (world.node(state, Events.process(event)).crashed || crash != 0) {
      return false;
    }
    crash = event;
    return true;
  }

  private boolean step(int process, int input, int consumed) {
    ProcessAutomaton.Node node = world.node(state, process);
    if ((node.id == 0) != (input == ProcessAutomaton.START)) {
      return false;
    }
    ProcessAutomaton.Step step = world.automata[process - 1].step(node, input);
    if (step.failure() != null) {
      broken = World.failure(process, step);
      traceInput(process, input);
      return true;
    }
    boolean crashes = crash != 0 && Events.process(crash) == process;
    int emitted =
        crashes ? Math.min(Events.minor(crash), step.emitted().length) : step.emitted().length;
    int[] after = world.stepped(state, process, step, consumed, emitted, crashes);
    if (after == null) {
      return false;
    }
    crash = crashes ? 0 : crash;
    broken = world.brokenBetween(state, after);
    traceInput(process, input);
    traceStep(process, step, emitted, crashes);
    state = after;
    return true;
  }

  private void traceInput(int process, int input) {
    if (tracer != null) {
      if (input == ProcessAutomaton.START) {
        tracer.started(process);
      } else if (input < 0) {
        tracer.expired(process);
      } else {
        tracer.arrived(world.inFlight.get(input));
      }
    }
  }

  private void traceStep(int process, ProcessAutomaton.Step step, int emitted, boolean crashes) {
    if (tracer != null) {
      Value decision = step.next().decision;
      for (int i = 0; i <= emitted; i++) {
        if (i == step.decidedAfter() && decision != null) {
          tracer.decided(process, decision);
        }
        if (i < emitted) {
          tracer.emitted(world.inFlight.get(step.emitted()[i]));
        }
      }
      if (crashes) {
        tracer.processCrashed(process);
      }
    }
  }
}
