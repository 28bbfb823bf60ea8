package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.testing.Behaviour;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.TrialTest;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Runs an application of the Byzantine log in the testing kit, with the Byzantine behaviours of
 * both the log and the kit.
 */
class LogInKitTest {
  private static final ByzantineLog LOG =
      ByzantineLog.of(0, 3)
          .withRing(4)
          .withEntryBytes(512)
          .withPatienceNanos(200 * Clock.DELAY_NANOS);

  /** Answers each command with the first one of the log. */
  private static final class First implements StateMachine {
    private Value first = Value.EMPTY;

    @Override
    public Value apply(long index, Value command) {
      first = first.length() == 0 ? command : first;
      return first;
    }

    @Override
    public Value query(Value question) {
      return first;
    }

    @Override
    public Value snapshot() {
      return first;
    }

    @Override
    public void restore(Value snapshot) {
      first = snapshot;
    }
  }

  private record Application(BrokenRule broken) implements Program {
    @Override
    public List<Region> regions(int processes, int memories) {
      return List.of(LOG.region());
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      ByzantineReplica replica =
          broken == null ? LOG.join(process, new First()) : broken.join(LOG, process, new First());
      replica.append(input).thenAccept(decide);
    }
  }

  private static Trial trial(BrokenRule broken) {
    List<Behaviour> liars = new ArrayList<>(Behaviours.all());
    liars.removeAll(Behaviours.colluding()); // CheckCommandTest runs them in the search tier
    for (Liar liar : Liar.values()) {
      liars.add(
          Behaviour.of(
              "log-" + Names.of(liar), assault -> liar.start(LOG, assault.process(), First::new)));
    }
    return Trial.of(() -> new Application(broken))
        .worlds(
            Worlds.of(3, 3)
                .byzantine(Worlds.minority(), liars)
                .memoryCrashes(Worlds.minority())
                .troubledWays()
                .troubledLinks())
        .require(Requirement.agreement(), Requirement.termination());
  }

  @TrialTest(runs = 150)
  void correctReplicasAgreeAndAnswer(Trials trials) {
    trials.check(trial(null));
  }

  @Search
  @Test
  @Slow
  void aBrokenRuleIsFound() {
    assertThat(
            trial(BrokenRule.FORGET_THE_TAIL)
                .require(Requirement.agreement())
                .eventsMax(3_000)
                .shrinkRunsMax(5)
                .hunt(1, 2_000))
        .isPresent();
  }
}
