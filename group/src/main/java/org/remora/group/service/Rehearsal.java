package org.remora.group.service;

import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    void applied(Origin origin, long index, Value command, Value result, boolean hasFailure) {
      if (machine != null) {
        recordings.getLast().add(origin, index, command, result, hasFailure);
      }
      publish(core.frame);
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
    Map<Schema, Recording> longest = new LinkedHashMap<>();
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
        longest.merge(
            run.core.program.schema(),
            recording,
            (one, two) -> two.steps.size() > one.steps.size() ? two : one);
      }
    }
    for (Recording recording : longest.values()) {
      String fault = new HashOrderCheck(recording, programOf).run();
      if (fault != null) {
        throw new IllegalStateException(fault);
      }
    }
  }
}
