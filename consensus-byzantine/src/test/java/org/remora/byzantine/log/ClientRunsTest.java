package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.contenders.ServiceProgram;
import org.remora.byzantine.contenders.Workload;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.ProcessContext;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/**
 * Tests clients in random runs in which one replica lies or restarts. Every command must take
 * effect once, at the log position that the client was told. A read must see all commands that were
 * answered before it began.
 */
class ClientRunsTest {
  private static final int COMMANDS = 12;
  private static final int CLIENTS = 2;

  /** Each client appends and reads. */
  private static final class Load extends ClientsProgram {
    Load(ByzantineLogRules rules) {
      super(new Workload(true), rules, null);
    }

    @Override
    ByzantineLog configure(Plan plan) {
      return LogWorlds.configured(ByzantineLog.of(0, 3).withClients(CLIENTS), plan);
    }

    @Override
    protected void startClient(int number, ProcessContext process) {
      workload.start(number, client(number, process), process, COMMANDS);
    }
  }

  private static Trial trial(ByzantineLogRules rules) {
    return ServiceProgram.trial(() -> new Load(rules))
        .worlds(ClientsProgram.worlds(3, CLIENTS))
        .eventsMax(ClientsProgram.EVENTS_MAX);
  }

  private static void run(int seeds) {
    Trials.of(Seeds.SEED, seeds).check(trial(ByzantineLogRules.KEPT));
  }

  @Test
  void everyCommandTakesEffectOnceWhereItsAnswerSays() {
    run(60);
  }

  @Search
  @Test
  void campaign() {
    run(Integer.getInteger("remora.campaign.schedules", 10_000));
  }

  /** Here answers come within 1/64 of the timeout, so clients often ask the actives alone. */
  @Search
  @Test
  void campaignOnFastLinks() {
    Trial trial = trial(ByzantineLogRules.KEPT);
    Worlds fast =
        trial
            .worlds()
            .flights(Flights.UNIFORM, Flights.HEAVY_TAILED)
            .setting("timeout-delays", 400, 1_000)
            .setting("ring", 4, 24);
    Trials.of(Seeds.SEED, Integer.getInteger("remora.campaign.schedules", 10_000))
        .check(trial.worlds(fast));
  }

  @Test
  void aClientThatBelievesOneAnswerIsFound() {
    assertThat(trial(BrokenRule.BELIEVE_ONE_ANSWER.rules()).find(1, 50)).isPresent();
  }
}
