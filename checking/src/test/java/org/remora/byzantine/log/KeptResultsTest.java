package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestId;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Seeds;

/** Tests the budget of the results that replicas keep until their senders confirm them. */
class KeptResultsTest {
  private static final Config CONFIG = Scene.LOG.withEntryBytes(256).withClients(8).config();
  private static final int CLIENT = 4;

  private int applied;

  /** Its machine answers with as many bytes as the command asks for. */
  private RequestExecutor executor(ByzantineLogRules rules) {
    StateMachine machine =
        new StateMachine() {
          @Override
          public Value apply(long index, Value command) {
            applied++;
            return Value.of(new byte[(int) command.word()]);
          }

          @Override
          public Value query(Value question) {
            return Value.EMPTY;
          }

          @Override
          public Value snapshot() {
            return Value.EMPTY;
          }

          @Override
          public void restore(Value snapshot) {}
        };
    RequestExecutor.Listener listener =
        new RequestExecutor.Listener() {
          @Override
          public void applied(Request request, Value result, @Nullable Throwable thrown) {
            assertThat(thrown).isNull();
          }

          @Override
          public void closed() {}

          @Override
          public void failed(Throwable thrown) {
            throw new AssertionError(thrown);
          }
        };
    Signer signer = SimWorld.of(1, 0).build().process(1).signer();
    Signatures signatures = new Signatures(1, signer, 1, Value.EMPTY);
    return new RequestExecutor(CONFIG, rules, signer, signatures, machine, listener);
  }

  private static void apply(
      RequestExecutor executor, int sender, long session, long number, long answered, int bytes) {
    Value command = Value.ofWord(bytes);
    Value payload =
        sender < CLIENT ? command : new Operation(Operation.Kind.COMMAND, command).encode();
    Request request = new Request(sender, session, number, answered, payload, Value.EMPTY);
    executor.apply(executor.lastApplied() + 1, new Entry(1, List.of(request)).encode());
  }

  private static Value table(RequestExecutor executor) {
    return executor.capture().next();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLiarThatConfirmsNothingNeitherFillsTheStateNorDisplacesResultsOfOthers(boolean broken) {
    RequestExecutor executor =
        executor(broken ? BrokenRule.KEEP_ALL_RESULTS.rules() : ByzantineLogRules.KEPT);
    for (int number = 1; number <= ByzantineClient.REQUESTS_MAX; number++) {
      apply(executor, CLIENT, 1, number, 0, CONFIG.entryBytes());
    }
    for (int number = 1; number <= 400; number++) {
      apply(executor, 3, 7, number, 0, 4_000);
    }
    assertThat(table(executor).length() > CONFIG.allResultBytes()).isEqualTo(broken);
    assertThat(executor.reply(new RequestId(CLIENT, 1, 1)).kind()).isEqualTo(Reply.Kind.RESULT);
  }

  @Test
  void aBatchKeepsAllResultsUntilItIsAnsweredAndDisplacesNoneOfOthers() {
    RequestExecutor executor = executor(ByzantineLogRules.KEPT);
    apply(executor, CLIENT + 1, 1, 1, 0, 100);
    Operation large = new Operation(Operation.Kind.COMMAND, Value.ofWord(CONFIG.resultBytes()));
    Value batch = Batch.encode(Collections.nCopies(8, large));
    executor.apply(
        2, new Entry(1, List.of(new Request(CLIENT, 1, 8, 0, batch, Value.EMPTY))).encode());
    for (int number = 1; number <= 8; number++) {
      assertThat(executor.reply(new RequestId(CLIENT, 1, number)).kind())
          .isEqualTo(Reply.Kind.RESULT);
    }
    apply(executor, CLIENT + 1, 1, 2, 0, 100);
    assertThat((long) table(executor).length()).isLessThan(CONFIG.allResultBytes());
    assertThat(executor.reply(new RequestId(CLIENT + 1, 1, 1)).kind()).isEqualTo(Reply.Kind.RESULT);
  }

  @Test
  void aCommandWhoseResultWasDiscardedDoesNotTakeEffectAgain() {
    RequestExecutor executor = executor(ByzantineLogRules.KEPT);
    int large = (int) CONFIG.allResultBytes() + 1;
    apply(executor, CLIENT, 1, 2, 0, large);
    assertThat(executor.reply(new RequestId(CLIENT, 1, 2)).content().length()).isEqualTo(large);
    apply(executor, CLIENT, 1, 3, 0, large);
    apply(executor, CLIENT, 1, 2, 0, large);
    assertThat(applied).isEqualTo(2);
    Reply reply = executor.reply(new RequestId(CLIENT, 1, 2));
    assertThat(reply.kind()).isEqualTo(Reply.Kind.FAILURE);
    assertThat(ByzantineReplica.FAILURES.threw(reply.content().asText()))
        .isInstanceOf(ResultDiscardedException.class);
  }

  @Test
  void aReplicaThatHasRestoredAStateDiscardsTheSameResults() {
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    RequestExecutor steady = executor(ByzantineLogRules.KEPT);
    RequestExecutor restored = executor(ByzantineLogRules.KEPT);
    for (int step = 1; step <= 1_000; step++) {
      int sender = 1 + random.nextInt(CONFIG.founders());
      long session = step / 50L + random.nextInt(2);
      long number = 1L + random.nextInt(4);
      long answered = random.nextInt(3);
      int bytes = random.nextInt(10_000);
      apply(steady, sender, session, number, answered, bytes);
      apply(restored, sender, session, number, answered, bytes);
      if (step % 20 == 0) {
        assertThat(table(restored)).isEqualTo(table(steady));
        assertThat((long) table(steady).length()).isLessThan(CONFIG.allResultBytes() + 16_000);
        restored.restore(Snapshot.of(step, Value.EMPTY, steady.capture(), 1 << 16));
      }
    }
  }
}
