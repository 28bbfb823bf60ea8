package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.contenders.ServiceProgram;
import org.remora.byzantine.contenders.Workload;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.testing.Plan;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests random runs in which a log ends under load and a successor continues it. In each log one
 * replica lies, crashes or restarts. Every command must take effect once, at the position that the
 * client was told by either log.
 */
class SuccessionRunsTest {
  private static final int CLIENTS = 2;
  private static final int ADMINISTRATOR = 3;
  private static final int COMMANDS = 8;

  private static Worlds worlds(int replicas) {
    return ClientsProgram.worlds(replicas, ADMINISTRATOR).crashes(n -> 1);
  }

  private static ByzantineLog settings(int number, Plan plan) {
    ByzantineLog log = ByzantineLog.of(number, plan.processes() - ADMINISTRATOR);
    return LogWorlds.configured(
        log.withClients(ADMINISTRATOR).withAdministrator(ADMINISTRATOR), plan);
  }

  /** The first log. Its run is over when the administrator has the final state. */
  private static final class Predecessor extends ClientsProgram {
    private final Map<Integer, ByzantineClient> clients = new TreeMap<>();
    private long endNanos;
    private Plan nextPlan;
    private ByzantineLog nextLog;
    private @Nullable FinalState ended;

    Predecessor(ByzantineLogRules rules) {
      super(new Workload(false), rules, null);
    }

    @Override
    ByzantineLog configure(Plan plan) {
      ByzantineLog first = settings(0, plan);
      int seed = plan.number("successor-seed");
      endNanos = plan.number("end-nanos");
      nextPlan = SuccessionRunsTest.worlds(seed % 4 == 3 ? 5 : 3).draw(seed);
      nextLog = settings(1, nextPlan).withPredecessor(first, Value.EMPTY);
      return first;
    }

    @Override
    protected void startClient(int number, ProcessContext process) {
      ByzantineClient client = client(number, process);
      if (number == ADMINISTRATOR) {
        process.clock().after(endNanos, () -> end(client));
      } else {
        clients.put(number, client);
        workload.start(number, client, process, COMMANDS);
      }
    }

    private void end(ByzantineClient administrator) {
      var _ =
          administrator.end(nextLog, Value.EMPTY, Value.EMPTY).thenAccept(state -> ended = state);
    }

    @Override
    protected boolean isAnswered() {
      return ended != null;
    }

    @Override
    protected boolean lingers() {
      return false;
    }

    /** Does not wait for restarts, so that the clients move while requests are in flight. */
    @Override
    public boolean isOver(Run run) {
      return super.isOver(run) || isAnswered();
    }

    /** Runs the successor in a world of its own. Returns its violation; null if it has none. */
    @Nullable String runSuccessor() {
      return ServiceProgram.trial(() -> new Successor(this, workload))
          .eventsMax(EVENTS_MAX)
          .counterexample(nextPlan)
          .map(found -> found.wrong() + ", in the successor's world " + found.plan())
          .orElse(null);
    }
  }

  /** The second log. The clients of the first one continue in it, with two more commands each. */
  private static final class Successor extends ClientsProgram {
    private final Predecessor first;

    Successor(Predecessor first, Workload workload) {
      super(workload, first.rules, first.ended);
      this.first = first;
    }

    @Override
    ByzantineLog configure(Plan plan) {
      return first.nextLog;
    }

    @Override
    protected void startClient(int number, ProcessContext process) {
      if (number <= CLIENTS) {
        ByzantineClient client =
            first
                .clients
                .get(number)
                .continueIn(log(), process.signer(), process.clock(), new ClientLinks(process));
        workload.start(number, client, process, 2);
      }
    }
  }

  private static Trial trial(ByzantineLogRules rules) {
    return ServiceProgram.trial(
            () -> new Predecessor(rules),
            Requirement.of("succession", run -> ((Predecessor) run.program()).runSuccessor()))
        .worlds(
            worlds(3).setting("end-nanos", 0, 200_000).setting("successor-seed", 0, 999_999_999))
        .eventsMax(ClientsProgram.EVENTS_MAX)
        .shrinkRunsMax(300);
  }

  private static void run(int seeds) {
    Trials.of(Seeds.SEED, seeds).check(trial(ByzantineLogRules.KEPT));
  }

  @Search
  @Test
  void everyCommandTakesEffectOnceInOneOfTheLogs() {
    run(40);
  }

  @Search
  @Test
  @Slow
  void campaign() {
    run(Integer.getInteger("remora.campaign.schedules", 5_000));
  }

  @Search
  @Test
  @Slow
  void sessionsThatBeginAnewAreFound() {
    assertThat(trial(BrokenRule.FORGET_SESSIONS.rules()).find(1, 900)).isPresent();
  }
}
