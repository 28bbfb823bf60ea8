package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.log.LogStatus;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.testing.Counterexample;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.TrialTest;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;

/** Tests that operators can rely on a replica's status after random restarts and crashes. */
class ReplicaStatusTest {
  private static final long DELAY = Clock.DELAY_NANOS;
  private static final int LEADER = 1;

  /** The setting for the number of commands that the leader appends at the start. */
  private static final String APPENDS = "appends";

  /** The setting for the number of delays between the fault and the request for the status. */
  private static final String WAIT = "wait";

  private static final Worlds WORLDS =
      Worlds.of(3, 3)
          .flights(Flights.ONE_DELAY)
          .adversarial(0)
          .unstable(1_000 * DELAY)
          .setting(APPENDS, 0, 19);

  /** In about two of three plans a follower restarts, after which nobody appends. */
  private static final Trial RESTART =
      Trial.of(() -> new Operator(null))
          .worlds(
              WORLDS
                  .restarts(n -> 1)
                  .faulty(n -> 1)
                  .tolerating(plan -> !plan.isFaulty(LEADER))
                  .setting(WAIT, 2_000, 2_000))
          .require(
              status(
                  "a restarted replica gets ready",
                  status -> status.summary().health() == LogStatus.Health.UP));

  /**
   * In about half of the plans a memory crashes at a random time. The status is asked for soon
   * after that.
   */
  private static final Trial CRASH =
      RESTART
          .worlds(
              WORLDS
                  .memoryCrashes(m -> 1)
                  .atTheBounds()
                  .tolerating(
                      plan -> plan.faults().stream().allMatch(Fault.MemoryCrash.class::isInstance))
                  .setting(WAIT, 1, 100))
          .require(
              status(
                  "no restart is allowed while a memory is down",
                  status -> !status.mayRestartNext()));

  @TrialTest(runs = 135)
  void aRestartedReplicaGetsReady(Trials trials) {
    trials.check(RESTART);
  }

  @Test
  void aReplicaThatAwaitsANoticeIsFound() {
    assertFound(RESTART, LogMutation.AWAIT_NOTICE, "a restarted replica gets ready");
  }

  @TrialTest(runs = 190)
  void theStatusDoesNotCountACrashedMemory(Trials trials) {
    trials.check(CRASH);
  }

  @Test
  void aStatusFromOldAnswersIsFound() {
    assertFound(
        CRASH, LogMutation.BELIEVE_OLD_ANSWERS, "no restart is allowed while a memory is down");
  }

  /** The mutation breaks the requirement, and the printed plan passes without the mutation. */
  private static void assertFound(Trial trial, LogMutation mutation, String requirement) {
    Trial broken = trial.with(() -> new Operator(mutation));
    Counterexample found = broken.find(1, 100).orElseThrow();
    assertThat(found.requirement()).as("%s", found).isEqualTo(requirement);
    assertThat(found.wrong()).startsWith("ReplicaStatus[");
    trial.check(trial.parse(found.plan().toString()));
  }

  /** Requires that, if the plan has a fault, the status after it arrives and meets a condition. */
  private static Requirement status(String name, Predicate<ReplicaStatus> condition) {
    return Requirement.of(
        name,
        run -> {
          Operator operator = (Operator) run.program();
          if (run.plan().faults().isEmpty()) {
            return null;
          }
          if (operator.status == null) {
            return "the request for the status was not answered";
          }
          return condition.test(operator.status) ? null : operator.status.toString();
        });
  }

  /**
   * Runs a log whose leader appends a few commands. After a fault it stops appending, waits, and
   * asks for one status: that of the restarted replica, or the leader's if a memory has crashed.
   */
  private static final class Operator implements Program {
    private static final LogSettings SETTINGS =
        LogWorld.quiet(8, 4)
            .withEntryBytes(256)
            .withTiming(
                new LogSettings.Timing(
                    4 * DELAY,
                    40 * DELAY,
                    3 * DELAY,
                    4 * DELAY,
                    60 * DELAY,
                    50 * DELAY,
                    50 * DELAY,
                    5 * DELAY));

    private final @Nullable LogMutation mutation;
    private final Journal journal = new Journal();
    private int appends;
    private long waitNanos;
    private Replica leader;
    private boolean faultHappened;
    private @Nullable ReplicaStatus status;

    Operator(@Nullable LogMutation mutation) {
      this.mutation = mutation;
    }

    @Override
    public List<Region> regions(int processes, int memories) {
      return List.of(ReplicatedLog.region(SETTINGS, processes));
    }

    @Override
    public void define(Plan plan, Machine machine) {
      Program.super.define(plan, machine);
      appends = plan.number(APPENDS);
      waitNanos = plan.number(WAIT) * DELAY;
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      Omega omega = ScriptedOmega.start(process, LEADER, List.of());
      StateMachine machine = journal.new Recorder(process.self());
      Configuration all = ReplicatedLog.everybody(process.processes(), process.memories());
      ReplicaListener listener = new ReplicaListener() {};
      Replica replica =
          mutation == null
              ? ReplicatedLog.join(process, omega, machine, SETTINGS, all, listener)
              : mutation.join(process, omega, machine, SETTINGS, all, listener, Archive.NONE);
      if (process.earlierRuns() != EarlierRuns.NONE) {
        askLater(process, replica);
      } else if (process.self() == LEADER) {
        leader = replica;
        append(process, appends);
      }
    }

    private void append(ProcessContext process, int left) {
      if (left > 0 && !faultHappened) {
        Value command = Value.ofWord(left);
        journal.append(command);
        CompletableFuture<Value> answer = leader.append(command);
        Runnable next =
            () -> {
              answer.join(); // throws on the event loop if the command has failed
              append(process, left - 1);
            };
        answer.whenComplete((value, failed) -> process.execute(next));
      }
    }

    private void askLater(ProcessContext process, Replica replica) {
      faultHappened = true;
      process.clock().after(waitNanos, () -> replica.status().thenAccept(got -> status = got));
    }

    @Override
    public boolean isOver(Run run) {
      for (int memory = 1; memory <= run.plan().memories(); memory++) {
        if (!faultHappened && leader != null && run.world().memoryCrashed(memory)) {
          askLater(run.world().process(LEADER), leader);
        }
      }
      return status != null || run.plan().faults().isEmpty();
    }
  }
}
