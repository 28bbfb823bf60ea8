package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.contenders.ServiceProgram;
import org.remora.byzantine.contenders.Workload;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.ProcessContext;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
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

  @Test
  void aClientThatBelievesOneAnswerIsFound() {
    assertThat(trial(BrokenRule.BELIEVE_ONE_ANSWER.rules()).find(1, 50)).isPresent();
  }
}
