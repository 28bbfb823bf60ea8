package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntBinaryOperator;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Tests that the timeout follows the machines, and not a liar. */
class BusyMachineTest {
  /** In delays. */
  private static final int TIMEOUT = 100;

  private ClientScene scene;
  private int answered;

  /** Starts a client and a log whose proposals are late by some delays, given sender and index. */
  private void start(IntBinaryOperator late, ClientScene.Guise guise) {
    scene =
        new ClientScene(
            Scene.LOG.withClients(1),
            SimWorld.of(4, 3),
            ByzantineLogRules.KEPT,
            ClientScene.HONEST,
            process ->
                new MessageInterceptor(
                    guise.of(process),
                    (from, to, message, send) -> {
                      int delays = late.applyAsInt(from, (int) message.index());
                      if (message.kind() != Kind.PROPOSE || delays == 0) {
                        return message;
                      }
                      process.clock().after(delays * Clock.DELAY_NANOS, send);
                      return null;
                    }),
            null);
    load(scene.client(1, 1));
  }

  private void load(ByzantineClient client) {
    var _ =
        client
            .append(Value.EMPTY)
            .thenRun(() -> {
              answered++;
              load(client);
            });
  }

  private long epoch() {
    return scene.replicas.get(2).core.status.epoch();
  }

  /** Each epoch decides something, which resets the doubling of epochs without a decision. */
  @Test
  void epochsStopChangingIfEveryLeaderPausesOften() {
    start((from, index) -> index % 64 == 0 ? 3 * TIMEOUT / 2 : 0, process -> process);
    scene.pass(60 * TIMEOUT);
    long settled = epoch();
    assertThat(settled).isGreaterThan(3);
    answered = 0;
    scene.pass(40 * TIMEOUT);
    assertThat(epoch()).isEqualTo(settled);
    assertThat(answered).isPositive();
    assertThat(scene.replicas).anyMatch(r -> r.core.timeout.nanos() > Scene.LOG.patienceNanos());
    assertThat(scene.replicas)
        .allMatch(r -> r.core.timeout.nanos() <= 4 * Scene.LOG.patienceNanos());
  }

  /** A process whose timers stand still for three timeouts. */
  private static final class Paused extends ForwardingProcess {
    private static final long FROM = 290 * Clock.DELAY_NANOS;
    private static final long UNTIL = 600 * Clock.DELAY_NANOS;

    Paused(ProcessContext process) {
      super(process);
    }

    @Override
    public Clock clock() {
      return new Clock() {
        @Override
        public long now() {
          return process.clock().now();
        }

        @Override
        public Timer after(long nanos, Runnable expiry) {
          boolean paused = now() + nanos > FROM && now() + nanos < UNTIL;
          return process.clock().after(paused ? UNTIL - now() : nanos, expiry);
        }
      };
    }
  }

  @Test
  void aPauseOfAllReplicasCostsNoVote() {
    IntBinaryOperator late =
        (from, index) -> {
          long now = scene.world.now();
          boolean paused = now > Paused.FROM && now < Paused.UNTIL;
          return paused ? 1 + (int) ((Paused.UNTIL - now) / Clock.DELAY_NANOS) : 0;
        };
    start(late, Paused::new);
    scene.pass(20 * TIMEOUT);
    assertThat(scene.replicas).allMatch(replica -> replica.core.votes.own() == 1);
    assertThat(scene.replicas.get(1).core.timeout.nanos()).isEqualTo(2 * Scene.LOG.patienceNanos());
  }

  @Test
  void aLeaderThatIsEverSlowerDoesNotLengthenIt() {
    start((from, index) -> from == 1 ? 10 * index : 0, process -> process);
    scene.pass(20 * TIMEOUT);
    assertThat(epoch()).isEqualTo(3);
    assertThat(scene.replicas).allMatch(r -> r.core.timeout.nanos() == Scene.LOG.patienceNanos());
  }
}
