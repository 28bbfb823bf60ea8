package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.sim.Fault;

/**
 * Tests state transfer from a Byzantine replica. A restarted replica first asks process 1 for the
 * state. Process 1 answers with as little as possible, just before each timeout.
 */
class SlowSourcesTest {
  private static final int RESTART = 5_000;

  private static final class Slow implements MessageInterceptor.Script {
    private @Nullable Scene scene;
    private boolean due;

    @Override
    public @Nullable Message sent(int from, int to, Message message, Runnable send) {
      boolean slow = message.kind() == Kind.HISTORY || message.kind() == Kind.CHUNK;
      if (from != 1 || !slow || due) {
        return message;
      }
      // A replica waits for entries for 1/8 of its timeout, and for a chunk for 1/4.
      boolean chunk = message.kind() == Kind.CHUNK;
      long nanos = Scene.LOG.patienceNanos() / (chunk ? 4 : 8) - 3 * Clock.DELAY_NANOS;
      scene
          .world
          .process(1)
          .clock()
          .after(
              nanos,
              () -> {
                due = true;
                scene.replica(1).core.peers.send(to, chunk ? message : firstOf(message));
                due = false;
              });
      return null;
    }

    private static Message firstOf(Message message) {
      if (message.body().length() == 0) {
        return message;
      }
      ValueReader reader = new ValueReader(message.body());
      Value parent = reader.takeValue();
      Value entry = reader.takeValue();
      Value body =
          new ValueWriter(ValueWriter.sizeOf(parent) + ValueWriter.sizeOf(entry))
              .putValue(parent)
              .putValue(entry)
              .toValue();
      return new Message(
          message.kind(),
          message.epoch(),
          message.index(),
          message.hash(),
          body,
          message.signature());
    }
  }

  /** The delays until replica 3 has caught up. */
  private static double delays(ByzantineLog log, int entries) {
    Slow slow = new Slow();
    Scene scene = new Scene(log, slow, new Fault.ProcessRestart(3, RESTART * Clock.DELAY_NANOS, 0));
    slow.scene = scene;
    for (int i = 1; i <= entries; i++) {
      var answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
    }
    scene.passUntil(RESTART + 1);
    assertThat(scene.replica(3).core.history.decided().index).isZero();
    scene.run(() -> scene.replica(3).core.history.decided().index == entries, 200_000);
    assertThat(scene.replica(3).core.history.decided().index).isEqualTo(entries);
    return scene.world.delays() - RESTART;
  }

  @Test
  void entriesSoonComeFromAnother() {
    assertThat(delays(Scene.LOG, 100)).isLessThan(100);
  }

  /** At a fixed rate there would be 80 requests for entries, or 40 for chunks. */
  @ParameterizedTest
  @CsvSource({"WANT, HISTORY, 1000", "FETCH, CHUNK, 5"})
  void unansweredRequestsBecomeRarer(Kind request, Kind answer, int checkpointEvery) {
    int[] requests = {0};
    Scene scene =
        new Scene(
            Scene.LOG.withCheckpoints(checkpointEvery, 2 * checkpointEvery),
            (from, to, message, send) -> {
              requests[0] += message.kind() == request ? 1 : 0;
              return message.kind() == answer ? null : message;
            },
            new Fault.ProcessRestart(3, RESTART * Clock.DELAY_NANOS, 0));
    for (int i = 1; i <= 40; i++) {
      scene.run(scene.append(1, "command" + i)::isDone, 20_000);
    }
    scene.passUntil(RESTART + 1_000);
    assertThat(requests[0]).isBetween(5, 25);
  }

  @Test
  void chunksSoonComeFromAnother() {
    ByzantineLog log = Scene.LOG.withCheckpoints(5, 10).withChunkBytes(16);
    assertThat(delays(log, 200)).isLessThan(1_500);
  }
}
