package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.LogMutation;
import org.remora.memory.Links;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Random messages on the log's channel, and late ones, do not harm a replica. */
class LogMessagesTest {
  private static final LogSettings SETTINGS = LogWorld.quiet(8, 4);

  /** The channel of log 1. */
  private static final int CHANNEL = 2;

  @Property(tries = 400, edgeCases = EdgeCasesMode.NONE)
  void anyBytesDoNoHarm(@ForAll @Size(max = 60) byte[] bytes, @ForAll byte kind) {
    LogWorld log = new LogWorld(SimWorld.of(2, 3), SETTINGS, LogWorld.scripted(0, 0), null);
    Links links = log.world.process(2).links(CHANNEL, Value::toString);
    log.appendNow(1, 1);
    byte[] known = bytes.clone();
    if (known.length > 0) {
      known[0] = (byte) (1 + (kind & 7)); // mostly a message that there is, with anything in it
    }
    links.send(1, Value.of(bytes));
    if (known.length == 0 || (known[0] != 1 && known[0] != 3)) {
      // A notice or a command with plausible content is believed: processes crash, they do not lie.
      links.send(1, Value.of(known));
    }
    log.appendNow(1, 2);
    assertThat(log.journal.violations()).isEmpty();
  }

  /**
   * Process 2 has restarted, and asks the leader from which entry on it may serve a read. First
   * arrive the leader's answers to its previous run, from before the last command.
   */
  private static long readAfterLateAnswers(@Nullable LogMutation mutation) {
    Fault slow = new Fault.SlowLink(2, 1, 0, 100_000 * LogWorld.DELAY, 200 * LogWorld.DELAY);
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3).faults(List.of(slow)),
            LogWorld.quiet(16, 4),
            LogWorld.scripted(0, 0),
            mutation);
    log.appendNow(1, 7);
    CompletableFuture<Value> read = log.replicas.get(1).read(Value.EMPTY);
    // READ_FROM: answers to the first reads of a run, each from entry 0 on.
    for (long id = 1; id <= 3; id++) {
      Value late = new ValueWriter(17).putByte(8).putLong(id).putLong(0).toValue();
      log.world
          .process(1)
          .execute(() -> log.world.process(1).links(CHANNEL, Value::toString).send(2, late));
    }
    return log.await(read).word();
  }

  @Test
  void anAnswerToThePreviousRunIsIgnored() {
    assertThat(readAfterLateAnswers(null)).isEqualTo(7);
    assertThat(readAfterLateAnswers(LogMutation.NUMBER_READS_AGAIN)).isZero();
  }
}
