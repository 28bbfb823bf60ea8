package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.contenders.ServiceProgram;
import org.remora.byzantine.contenders.Workload;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.crash.log.SessionEndedException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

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

  /**
   * Up to twelve programs share the key of client 2, and end each other's sessions. Answers are
   * lost, and old requests come again. A thief may use up the numbers, after which the
   * administrator sets the same key anew. In the end a new program must be served.
   */
  private static final class Sessions extends ClientsProgram {
    private final Ledger ledger = new Ledger();
    private final List<Value> sent = new ArrayList<>();
    private final List<CompletableFuture<?>> work = new ArrayList<>();
    private ByzantineClient administrator;
    private ProcessContext process;
    private ClientLinks links;
    private boolean isRobbed;
    private long seeds;

    Sessions(ByzantineLogRules rules) {
      super(new Workload(true), rules, null);
      ledger.open("last");
    }

    @Override
    ByzantineLog configure(Plan plan) {
      return LogWorlds.configured(
          ByzantineLog.of(0, 3).withClients(CLIENTS).withAdministrator(1), plan);
    }

    @Override
    protected void startClient(int number, ProcessContext at) {
      if (number == 1) {
        administrator = client(1, at);
        return;
      }
      process = at;
      links = new ClientLinks(at);
      for (long left = 2 + at.coin().below(11); left > 0; left--) {
        ByzantineClient client = program();
        String name = "c" + left;
        work.add(
            later()
                .thenCompose(due -> append(client, name + "a"))
                .thenCompose(done -> later())
                .thenCompose(due -> append(client, name + "b")));
      }
      if (at.coin().flip()) {
        work.add(later().thenCompose(due -> steal()));
      }
      CompletableFuture<?> done =
          CompletableFuture.allOf(work.toArray(CompletableFuture<?>[]::new));
      ledger.expect("all", done.thenRun(this::finish), why -> false);
    }

    private ByzantineClient program() {
      return new ByzantineClient(
          log(),
          2,
          process.signer(),
          new SessionSeed(++seeds, 0),
          process.clock(),
          this::ask,
          rules);
    }

    private void ask(int replica, Value request, Consumer<Value> answer) {
      sent.add(request);
      links.ask(replica, request, process.coin().below(4) == 0 ? lost -> {} : answer);
      if (process.coin().below(8) == 0) {
        links.ask(replica, sent.get((int) process.coin().below(sent.size())), ignored -> {});
      }
    }

    private CompletableFuture<?> later() {
      CompletableFuture<?> due = new CompletableFuture<>();
      process.clock().after(1 + process.coin().below(200_000), () -> due.complete(null));
      return due;
    }

    private CompletableFuture<?> append(ByzantineClient client, String command) {
      CompletableFuture<Value> answer = client.append(Value.of(command));
      ledger.append(
          command,
          answer,
          why ->
              why.getCause() instanceof SessionEndedException
                  || (isRobbed && why.toString().contains("used up")));
      return answer.exceptionally(judgedByTheLedger -> null);
    }

    private CompletableFuture<?> steal() {
      isRobbed = true;
      ByzantineClient thief =
          new ByzantineClient(
              log(), 2, process.signer(), Long.MAX_VALUE, process.clock(), this::ask, rules);
      return append(thief, "theft")
          .thenCompose(done -> administrator.rekeyClient(2, process.signer().key()));
    }

    private void finish() {
      ledger.append("last", program().append(Value.of("last")), why -> false);
    }

    @Override
    protected boolean isAnswered() {
      return ledger.unanswered().isEmpty();
    }

    @Override
    protected boolean lingers() {
      return false;
    }

    @Override
    protected Object failure(int replica) {
      ledger.compare(replica, journals.get(replica).applied, command -> false);
      return ledger.wrong() == null ? super.failure(replica) : ledger.wrong();
    }

    @Override
    protected String progress() {
      return ledger.unanswered() + ", " + super.progress();
    }
  }

  private static Trial sessions(ByzantineLogRules rules) {
    return ServiceProgram.trial(() -> new Sessions(rules))
        .worlds(ClientsProgram.worlds(3, CLIENTS))
        .eventsMax(ClientsProgram.EVENTS_MAX);
  }

  private static Trial trial(ByzantineLogRules rules) {
    return ServiceProgram.trial(() -> new Load(rules))
        .worlds(ClientsProgram.worlds(3, CLIENTS))
        .eventsMax(ClientsProgram.EVENTS_MAX);
  }

  private static void run(int seeds) {
    Trials.of(Seeds.SEED, seeds).check(trial(ByzantineLogRules.KEPT));
  }

  @Search
  @Test
  void everyCommandTakesEffectOnceWhereItsAnswerSays() {
    run(60);
  }

  @Search
  @Test
  @Slow
  void campaign() {
    run(Integer.getInteger("remora.campaign.schedules", 10_000));
  }

  /** Here answers come within 1/64 of the timeout, so clients often ask the actives alone. */
  @Search
  @Test
  @Slow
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

  @Test
  void clientsOpenTheirSessionsByThemselves() {
    Trials.of(Seeds.SEED, 20).check(sessions(ByzantineLogRules.KEPT));
  }

  @Search
  @Test
  @Slow
  void campaignOfSessions() {
    Trials.of(Seeds.SEED, Integer.getInteger("remora.campaign.schedules", 10_000))
        .check(sessions(ByzantineLogRules.KEPT));
  }

  @Search
  @ParameterizedTest
  @EnumSource(
      names = {
        "NUMBER_FROM_ONE",
        "TAKE_THE_NEXT_NUMBER",
        "REPEAT_ENDED_COMMANDS",
        "FREE_REQUEST_NUMBERS"
      })
  @Slow
  void aBrokenRuleOfSessionsIsFound(BrokenRule rule) {
    assertThat(sessions(rule.rules()).find(1, 50)).isPresent();
  }
}
