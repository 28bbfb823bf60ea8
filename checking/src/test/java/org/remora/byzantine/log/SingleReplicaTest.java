package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * A log of one replica has nobody to fetch a state from. After a restart, the replica may receive
 * the last stable checkpoint that its earlier run has sent to itself.
 */
class SingleReplicaTest {
  @Test
  @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // Against an endless loop.
  void itsOwnOldCheckpointDoesNotBlockIt() {
    Scene scene = new Scene(ByzantineLog.of(0, 1), (from, to, message, send) -> message);
    Core core = scene.replica(1).core;
    Value hash = Value.of(new byte[History.HASH_BYTES]);
    Checkpoint old = new Checkpoint(core.context.config().checkpointEvery(), hash, 1, hash);
    var signatures = new TreeMap<Integer, Value>();
    signatures.put(1, core.context.proofs().sign(old));
    core.checkpoints.shown(1, new Certificate(old.encode(), signatures).encode());
    assertThat(core.checkpoints.stable()).isEqualTo(old);
    core.transfer.begin();
    var answer = scene.append(1, "command");
    scene.run(answer::isDone, 20_000);
    assertThat(answer).isDone();
  }
}
