package org.remora.group.service;

import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * The part of a test group that looks into its typed machines: it moves their time, and compares
 * them. Thread-safe.
 */
public final class Rehearsal {
  /** What the members add to their clocks, in milliseconds. */
  volatile long ahead;

  /** The agreed time that the test waits for. */
  volatile long wanted;

  private final List<Run> runs = new CopyOnWriteArrayList<>();
  private final Map<Integer, Run> newest = new ConcurrentHashMap<>();

  /** One run of a member's machine. The machine calls it on its event loop. */
  final class Run {
    final Rehearsal test = Rehearsal.this;
    private final int member;
    private final ServiceCore core;

    /** Null for a database, which cannot be copied. */
    private final @Nullable ServiceMachine machine;

    private final Deque<Recording> recordings = new ConcurrentLinkedDeque<>();
    private volatile Progress progress = new Progress(0, 0, Long.MAX_VALUE);

    Run(int member, ServiceCore core, @Nullable ServiceMachine machine) {
      this.core = core;
      this.member = member;
      this.machine = machine;
    }

    void applied(Origin origin, long index, Value command, Value result) {
      if (machine != null) {
        recordings.getLast().add(origin, index, command, result);
      }
      publish(core.frame);
    }

    /** Called before the machine applies a command. */
    void applies() {
      if (!recordings.isEmpty()) {
        recordings.getLast().endIfFull();
      }
    }

    /** Called before the machine takes this snapshot. */
    void restores(Value snapshot, Frame frame) {
      if (machine != null) {
        recordings.forEach(Recording::end);
        recordings.add(new Recording(machine, snapshot));
      }
      publish(frame);
    }

    private void publish(Frame frame) {
      progress = new Progress(frame.position, frame.time.now, frame.timers.firstDue());
    }
  }

  private record Progress(long position, long now, long firstDue) {}

  /** Watches a machine that has not joined its group yet. Others than typed ones are ignored. */
  public <M extends StateMachine> M watch(int member, M machine) {
    ServiceCore typed = ServiceCore.of(machine).orElse(null);
    if (typed != null) {
      Run run = new Run(member, typed, machine.feature(ServiceMachine.class).orElse(null));
      typed.watcher = run;
      runs.add(run);
      newest.put(member, run);
    }
    return machine;
  }

  /** Leaves a member's newest run out of {@link #check}. */
  public void forget(int member) {
    runs.remove(newest.get(member));
  }

  private Stream<Progress> of(List<Integer> members) {
    return members.stream().map(newest::get).filter(Objects::nonNull).map(run -> run.progress);
  }

  /** Whether these members have applied the same commands. */
  public boolean areLevel(List<Integer> members) {
    return of(members).map(Progress::position).distinct().count() < 2;
  }

  /** Whether these members have the time of the last step, and its timers have fired. */
  public boolean hasArrived(List<Integer> members) {
    return of(members).allMatch(each -> each.now >= wanted && each.firstDue > wanted);
  }

  /** The agreed time, in milliseconds since 1970; 0 if there is none. */
  public long now(List<Integer> members) {
    return of(members).mapToLong(Progress::now).max().orElse(0);
  }

  /**
   * Moves the clocks to the next timer on the way to a time, and returns whether all have arrived
   * there.
   */
  public synchronized boolean approach(long time, List<Integer> members) {
    if (!hasArrived(members)) {
      return false;
    }
    if (wanted >= time) {
      return true;
    }
    wanted = of(members).mapToLong(Progress::firstDue).reduce(time, Math::min);
    ahead += Math.max(0, wanted - now(members));
    return false;
  }

  /**
   * Compares each machine with copies of it, and with the others. All members must have stopped.
   *
   * @param programOf gives the program of a {@link org.remora.group.Service}
   * @throws IllegalStateException that names the command or the field
   */
  public void check(Function<Service<?>, Program> programOf) {

    Map<Long, Recording> byPosition = new HashMap<>();
    for (Run run : runs) {
      for (Recording recording : run.recordings) {
        String fault = recording.check();
        Frame frame = Frame.of(recording.end());
        // A backup can still replace the state of a blank group.
        Recording other =
            frame.founded && !frame.blank ? byPosition.put(frame.position, recording) : null;
        if (fault == null
            && other != null
            && frame.shape.equals(Frame.of(other.end()).shape)
            && !(Frame.stateOf(other.end()).equals(Frame.stateOf(recording.end()))
                && frame.events.encode().equals(Frame.of(other.end()).events.encode()))) {
          fault =
              recording.difference(other.end())
                  + " differs from that of another member or run. A program may change what a"
                  + " command does only after Context.version() has changed";
        }
        if (fault != null) {
          throw new IllegalStateException("member " + run.member + ": " + fault);
        }
      }
    }
    checkHashOrder(programOf);
  }

  /**
   * Each restart begins a recording. The longest come first, so most others have no new command.
   */
  private void checkHashOrder(Function<Service<?>, Program> programOf) {
    Map<Schema, Set<Recording.Step>> checked = new HashMap<>();
    for (Recording recording :
        runs.stream()
            .flatMap(run -> run.recordings.stream())
            .sorted(Comparator.comparingInt(each -> -each.steps.size()))
            .toList()) {
      Schema schema = recording.machine.core.program.schema();
      boolean isFirst = !checked.containsKey(schema);
      Set<Recording.Step> known = checked.computeIfAbsent(schema, any -> new HashSet<>());
      boolean hasNew =
          known.size() < HashOrderCheck.STEPS_MAX
              && known.addAll(
                  recording.steps.stream().filter(Recording.Step::runsCommands).toList());
      String fault = isFirst || hasNew ? new HashOrderCheck(recording, programOf).run() : null;
      if (fault != null) {
        throw new IllegalStateException(fault);
      }
    }
  }
}
