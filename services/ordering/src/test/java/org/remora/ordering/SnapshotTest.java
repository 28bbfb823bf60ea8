package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.hyperledger.fabric.protos.common.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Slow;

/** Envelopes of many pieces on the real logs, until snapshots have replaced their entries. */
@Integration
@Slow
class SnapshotTest {
  @TempDir private Path directory;

  /** Checkpoints fall between the pieces. Orderer 3 misses more entries than the others keep. */
  @Test
  void anAbsentOrdererCatchesUpFromACheckpoint() throws Exception {
    Map<String, Object> small = Map.of("byzantine.ring", 4, "byzantine.checkpoint-bytes", 1 << 17);
    run(new Orderers(directory, 3, true, small), 5, 400_000, false);
  }

  /** A store takes a snapshot after 64 MiB, and the crash log's ring holds as much. */
  @Nightly
  @ParameterizedTest(name = "on the Byzantine log: {0}")
  @ValueSource(booleans = {false, true})
  void allRestartFromSnapshots(boolean byzantine) throws Exception {
    run(new Orderers(directory, 3, byzantine), 8, (10 << 20) - 2_000, true);
  }

  private void run(Orderers orderers, int large, int bytes, boolean needsSnapshots)
      throws Exception {
    try (orderers) {
      orderers.startAll(false).join("c");
      orderers.get(3).abort();
      List<ByteString> sent = new ArrayList<>();
      for (int i = 0; i < large; i++) {
        Client client = orderers.client(1 + i % 2);
        sent.addAll(client.order(client.messages("c", 1, bytes)));
        sent.addAll(client.order(client.messages("c", 3, 100)));
      }
      if (needsSnapshots) {
        await("two snapshots").until(() -> hasSnapshot(1) && hasSnapshot(2));
      }
      Client last = orderers.client(1);
      sent.addAll(last.order(last.messages("c", 3, 100)));
      orderers.get(1).abort();
      orderers.get(2).abort();

      orderers.startAll(false);
      for (int number : List.of(3, 1)) {
        Client client = orderers.client(number);
        await("block 1")
            .until(
                () -> client.deliver("c", Client.seek(Client.at(1), Client.at(1))).status(),
                this::isOk);
        assertThat(Client.take(client.follow("c", 1), sent.size()).equals(sent)).isTrue();
      }
    }
  }

  private boolean isOk(Status status) {
    return status == Status.SUCCESS;
  }

  private boolean hasSnapshot(int number) {
    File store = directory.resolve("data/member-" + number + "/replica").toFile();
    return Arrays.stream(store.list()).anyMatch(name -> name.matches("snapshot-\\d+"));
  }
}
