package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.view.ReplicatedApplication;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A protocol of another author moves a state between replicas, by public calls alone. */
class ReplicatedApplicationTest {
  private final SimWorld world = SimWorld.of(3, 0).build();
  private final Journal sent = new Journal();
  private final ReplicatedApplication source = application(1, sent);

  private ReplicatedApplication application(int process, Journal journal) {
    return new ReplicatedApplication(
        ByzantineLog.of(1, 3),
        world.process(process),
        journal,
        failure -> {
          throw new AssertionError(failure);
        });
  }

  private Value checkpointOfSeveralChunks() {
    sent.applied.addAll(List.of("a".repeat(100_000), "b".repeat(100_000)));
    source.apply(ReplicatedApplication.EMPTY_BATCH);
    Value checkpoint = source.checkpoint();
    assertThat(ReplicatedApplication.chunksOf(checkpoint)).isGreaterThan(1);
    return checkpoint;
  }

  @Test
  void provenChunksInstallTheState() {
    Value checkpoint = checkpointOfSeveralChunks();
    List<Value> chunks = new ArrayList<>();
    for (int i = 0; i < ReplicatedApplication.chunksOf(checkpoint); i++) {
      chunks.add(ReplicatedApplication.provenChunk(checkpoint, i, source.chunk(checkpoint, i)));
    }

    Journal received = new Journal();
    ReplicatedApplication target = application(2, received);
    target.install(checkpoint, chunks);

    assertThat(target.applied()).isEqualTo(1);
    assertThat(received.applied).isEqualTo(sent.applied);
  }

  /** PBFT and Hybster apply their batches in this way. */
  @Test
  void commandsHaveTheirOriginAndAnAssertionIsAResult() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    Journal journal = new Journal();
    List<Throwable> failures = new ArrayList<>();
    ReplicatedApplication application =
        new ReplicatedApplication(scene.log, scene.world.process(1), journal, failures::add);
    application.forwarded(scene.signed(2, 1, 1, Journal.ASSERTS.asText()));
    application.forwarded(scene.signed(1, 1, 1, "a"));
    application.apply(application.take());

    assertThat(failures).isEmpty();
    assertThat(journal.origins).containsExactly(Origin.client(2), Origin.client(1));
    assertThat(journal.applied).containsExactly("a");
  }

  @Test
  void aChangedOrMisplacedChunkIsRefused() {
    Value checkpoint = checkpointOfSeveralChunks();
    Value message = source.chunk(checkpoint, 0);
    byte[] changed = message.toBytes();
    changed[changed.length / 2] ^= 1;

    assertThat(ReplicatedApplication.provenChunk(checkpoint, 0, Value.of(changed))).isNull();
    assertThat(ReplicatedApplication.provenChunk(checkpoint, 1, message)).isNull();
    assertThat(ReplicatedApplication.provenChunk(Value.of("no checkpoint"), 0, message)).isNull();
    assertThat(ReplicatedApplication.chunksOf(Value.of("no checkpoint"))).isZero();
  }
}
