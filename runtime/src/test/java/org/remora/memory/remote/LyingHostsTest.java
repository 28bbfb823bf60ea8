package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Machine;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.tests.support.Search;

/** One of four hosts lies about runs, incarnations and regions. */
final class LyingHostsTest {
  private static final Run RUN = new Run(10, 1);
  private static final Region REGION = Region.fenced(0, "log", 3, 1, 4, 64);

  private final FakeTransport transport = new FakeTransport();
  private final RemoteMemories memories = new RemoteMemories(transport, 4, 100, RUN);

  @BeforeEach
  void start() {
    memories.start(true);
  }

  private void admit(int... hosts) {
    for (int host : hosts) {
      transport.connections.get(host - 1).establish(7);
    }
  }

  @Test
  void oneHostNeitherRaisesNorEndsARunEvenBeforeTheLogHasJoined() {
    memories.refused(4, Long.MAX_VALUE);
    memories.refused(4, Long.MAX_VALUE);
    admit(1, 2, 3);
    assertThat(transport.begun).containsExactly(RUN);
    memories.distrust(1);
    memories.refused(4, 11);
    assertThat(transport.isReplaced).isFalse();
    memories.refused(1, 11);
    assertThat(transport.isReplaced).isTrue();
  }

  @Test
  void aLateHostThatConfirmsARefusalRaisesTheRun() {
    admit(1);
    memories.refused(2, 500);
    transport.pass(3 * Run.SETTLING_NANOS);
    memories.refused(3, 500);
    transport.pass(Run.SETTLING_NANOS);
    assertThat(transport.begun).containsExactly(RUN.above(500));
  }

  @Test
  void oneTrustedHostEndsARun() {
    admit(1, 2, 3);
    memories.refused(4, 11);
    memories.distrust(0);
    assertThat(transport.isReplaced).isTrue();
  }

  @Test
  void anAdmissionWithdrawsARefusal() {
    memories.refused(1, 11);
    admit(1, 2, 3);
    memories.refused(4, 11);
    assertThat(transport.isReplaced).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, 0, 20, Run.EPOCH_MAX, Long.MAX_VALUE})
  void aRunTakesTheEpochOfCorrectHostsAfterItsClockWentBack(long claimed) {
    for (int correct = 1; correct <= 2 && memories.run().epoch() <= 500; correct++) {
      memories.refused(4, claimed);
      memories.refused(correct, 500);
    }
    assertThat(memories.run().epoch()).isEqualTo(501);
  }

  @Search
  @Test
  void endlessIncarnationsArePacedAndBuildNoChain() {
    admit(1, 2, 3);
    CompletableFuture<Void> defined = new CompletableFuture<>();
    memories.define(4, REGION, defined);
    admit(4);
    transport.last().close("restarted");
    long incarnation = 100;
    for (; incarnation < 20_000; incarnation++) {
      while (transport.last().closed) {
        transport.pass(RemoteMemory.RETRY_NANOS_MAX / 4);
      }
      transport.last().establish(incarnation);
    }
    assertThat(transport.clock().now()).isGreaterThan(19_000 * RemoteMemory.RETRY_NANOS_MAX);
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    transport.last().establish(incarnation - 1);
    assertThat(transport.last().posted).hasSize(1);
    transport.last().end(0, Outcome.ACK);
    assertThat(defined).as("a chain of futures would overflow the stack").isCompleted();
  }

  @Test
  void theReasonOfARefusalIsOneShortLine() {
    admit(1, 2, 3, 4);
    memories.define(4, REGION, new CompletableFuture<>());
    memories
        .first(4)
        .definitionRefused(transport.last().posted.get(0), true, "no\nERROR ".repeat(9_000));
    assertThat(transport.logged).singleElement().asString().hasLineCount(1).hasSizeLessThan(600);
  }

  /** A definition at four memories, of which the first ones refuse. */
  private static CompletableFuture<Void> refusedBy(int refusing, int lying) {
    return new Machine() {
      @Override
      public int processes() {
        return 0;
      }

      @Override
      public int memories() {
        return 4;
      }

      @Override
      public ProcessContext process(int number) {
        throw new IndexOutOfBoundsException(number);
      }

      @Override
      public void define(int memory, Region region) {
        if (memory <= refusing) {
          throw new IllegalArgumentException("another log");
        }
      }
    }.defineAtQuorum(REGION, lying);
  }

  @Test
  void aLiarBesideALateMemoryDoesNotFailADefinition() {
    assertThat(refusedBy(1, 1)).isCompleted();
    assertThat(refusedBy(2, 1)).isNotDone();
    assertThat(refusedBy(3, 1)).isCompletedExceptionally();
    assertThat(refusedBy(2, 0)).isCompletedExceptionally();
  }
}
