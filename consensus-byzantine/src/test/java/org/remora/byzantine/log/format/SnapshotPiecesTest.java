package org.remora.byzantine.log.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Seeds.SEED;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;

/** Replicas that stream a state must sign the same checkpoints as those that do not. */
class SnapshotPiecesTest {
  @Test
  void aCheckpointDoesNotDependOnHowTheLastPartIsCut() {
    Random random = new Random(SEED);
    Value history = Value.of(new byte[32]);
    Value table = Value.of("the table of requests");
    for (int run = 0; run < 500; run++) {
      byte[] bytes = new byte[random.nextInt(40)];
      random.nextBytes(bytes);
      Value state = Value.of(bytes);
      List<Value> pieces = new ArrayList<>();
      for (int at = 0; at < bytes.length || pieces.isEmpty() || random.nextInt(4) == 0; ) {
        int length = Math.min(random.nextInt(20), bytes.length - at);
        pieces.add(state.slice(at, length));
        at += length;
      }
      var cut = new Snapshot.LastPartInPieces(List.of(table), pieces.iterator());
      assertThat(Snapshot.of(1, history, cut, 8).checkpoint)
          .isEqualTo(Snapshot.of(1, history, List.of(table, state).iterator(), 8).checkpoint);
    }
  }
}
