package org.remora.byzantine.hybster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.contenders.OnProcesses;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;

/**
 * Tests that the first message of a view fits the size limit of links, although it contains several
 * copies of large batches.
 */
class LargeBatchesTest {
  private static final int REPLICAS = 7;
  private static final int EVENTS_MAX = 1_000_000;

  /** The default of sockets. */
  private static final int MESSAGE_BYTES_MAX = 16 << 20;

  /** Messages about checkpoints that are not sent yet. */
  private final List<Runnable> held = new ArrayList<>();

  private boolean holdsCheckpoints = true;

  /** The size of the longest message between replicas. */
  private int longest;

  private final class Observed extends ForwardingProcess {
    private static final int EXECUTION = 2;

    Observed(ProcessContext process) {
      super(process);
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = process.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          longest = Math.max(longest, message.length());
          links.send(to, message);
        }

        @Override
        public void broadcast(Value message) {
          longest = Math.max(longest, message.length());
          if (channel == EXECUTION && holdsCheckpoints) {
            held.add(() -> process.execute(() -> links.broadcast(message)));
          } else {
            links.broadcast(message);
          }
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive(receiver);
        }
      };
    }
  }

  @Search
  @Test
  void aViewBeginsWithAllBatchesThatTheSettingsAllow() {
    ByzantineLog log =
        Hybster.of(0, REPLICAS, 1).log().withPatienceNanos(1_000 * Clock.DELAY_NANOS);
    Group group =
        new Group(
            new OnProcesses(HybsterTest.contender(log, HybsterRules.KEPT), Observed::new),
            SimWorld.of(REPLICAS + 1, 0));
    ByzantineClient client = group.client(1);
    Value largest = Value.of("x".repeat(log.clientBytes()));
    for (int i = 1; i <= log.entriesMax(); i++) {
      assertThat(group.await(client.append(largest))).isEqualTo(i);
    }
    assertThat(longest).isLessThan(2 * log.entryBytes());
    CompletableFuture<Value> last = client.append(Value.of("last"));
    group.world.crashProcess(1);
    int shown = (REPLICAS / 2 + 1) * log.entriesMax() * log.clientBytes();
    group.world.run(() -> longest > shown, EVENTS_MAX);
    assertThat(longest).isBetween(shown, MESSAGE_BYTES_MAX);
    holdsCheckpoints = false;
    held.forEach(Runnable::run);
    assertThat(group.await(last)).isEqualTo(log.entriesMax() + 1);
  }

  @Test
  void settingsThatNeedLongerMessagesAreRefused() {
    for (int replicas = 1; replicas <= ByzantineLog.PROCESSES_MAX; replicas++) {
      assertThat(Hybster.of(0, replicas, 1).log().checkpointEvery()).isPositive();
    }
    ByzantineLog log = Hybster.of(0, 3, 1).log();
    assertThatThrownBy(() -> new Hybster(log.withCheckpoints(128, 256)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("entriesMax");
    assertThatThrownBy(() -> new Hybster(log.withEntryBytes(Integer.MAX_VALUE)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Reduce entryBytes");
  }
}
