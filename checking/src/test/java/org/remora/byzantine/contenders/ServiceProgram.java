package org.remora.byzantine.contenders;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Behaviour;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;

/**
 * A log with clients, as a program of the testing kit. The first processes are the replicas, and
 * the others are the clients. In the first part of a run, replicas time out at random.
 *
 * <p>Safety: the replicas apply prefixes of one sequence, which has each command once and matches
 * the answers. Liveness: the clients get all answers once the random timeouts have stopped.
 */
public abstract class ServiceProgram implements Program {
  /** A replica that lies to the other replicas and to clients. */
  public static final Behaviour LIES =
      Behaviour.of(
          "lies", assault -> ((ServiceProgram) assault.program()).startLiar(assault.process()));

  protected final Workload workload;
  private final long restlessEvents;

  /** The commands that the newest run of each checked replica has applied. */
  private final Map<Integer, List<String>> applied = new TreeMap<>();

  /** The total number of applied commands at the last comparison. */
  private int compared;

  private boolean calm;
  private @Nullable String broken;

  /** The random timeouts stop after {@code restlessEvents} events. */
  protected ServiceProgram(Workload workload, long restlessEvents) {
    this.workload = workload;
    this.restlessEvents = restlessEvents;
  }

  /** A trial that requires safety, liveness, and then {@code more}. */
  public static Trial trial(Supplier<ServiceProgram> programs, Requirement... more) {
    List<Requirement> all = new ArrayList<>();
    all.add(Requirement.of("safety", run -> ((ServiceProgram) run.program()).violation()));
    all.add(Requirement.of("liveness", run -> ((ServiceProgram) run.program()).stall()));
    all.addAll(List.of(more));
    return Trial.of(programs).require(all.toArray(Requirement[]::new)).shrinkEventsMax(5_000_000);
  }

  /** The settings of the log in this run. */
  protected abstract ByzantineLog log();

  protected abstract void startReplica(ProcessContext process);

  protected abstract void startLiar(ProcessContext process);

  protected abstract void startClient(int number, ProcessContext process);

  /** The reason why a replica has stopped; null if it runs. */
  protected abstract @Nullable Object failure(int replica);

  /** Describes how far the replicas are. */
  protected abstract String progress();

  /** Whether the clients have all the answers that this log owes them. */
  protected boolean isAnswered() {
    return workload.isAnswered();
  }

  /** Whether the run continues after the last answer, until the random timeouts stop. */
  protected boolean lingers() {
    return false;
  }

  /** Includes a replica in the checks, with the list to which it adds the applied commands. */
  protected final void check(int replica, List<String> commands) {
    applied.put(replica, commands);
  }

  /** Calls {@code timeout} at random intervals during the first part of the run. */
  protected final void timeOutAtRandom(ProcessContext process, long nanosMax, Runnable timeout) {
    process
        .clock()
        .after(
            20_000 + process.coin().below(nanosMax),
            () -> {
              if (!calm) {
                timeout.run();
                timeOutAtRandom(process, nanosMax, timeout);
              }
            });
  }

  @Override
  public final List<Region> regions(int processes, int memories) {
    return memories == 0 ? List.of() : List.of(log().region());
  }

  @Override
  public final void start(ProcessContext process, Value input, Consumer<Value> decide) {
    if (process.self() <= log().processes()) {
      startReplica(process);
    } else {
      startClient(process.self() - log().processes(), process);
    }
  }

  @Override
  public boolean isOver(Run run) {
    calm = run.world().events() >= restlessEvents;
    int total = 0;
    for (List<String> commands : applied.values()) {
      total += commands.size();
    }
    if (total != compared) {
      compared = total;
      broken = violation();
    }
    return broken != null
        || workload.wrong() != null
        || ((calm || !lingers()) && isAnswered() && !run.startsDue());
  }

  private @Nullable String violation() {
    if (workload.wrong() != null) {
      return workload.wrong();
    }
    List<String> longest = List.of();
    for (int replica : applied.keySet()) {
      List<String> own = applied.get(replica);
      int common = Math.min(own.size(), longest.size());
      if (!own.subList(0, common).equals(longest.subList(0, common))) {
        return "replica " + replica + " has applied " + own + ", another " + longest;
      }
      if (new HashSet<>(own).size() < own.size()) {
        return "replica " + replica + " has applied a command twice: " + own;
      }
      if (failure(replica) != null) {
        return "replica " + replica + " has stopped: " + failure(replica);
      }
      String contradiction = workload.contradiction(replica, own);
      if (contradiction != null) {
        return contradiction;
      }
      longest = own.size() > longest.size() ? own : longest;
    }
    return null;
  }

  private @Nullable String stall() {
    return isAnswered() ? null : "clients still wait: " + workload.unanswered() + ", " + progress();
  }
}
