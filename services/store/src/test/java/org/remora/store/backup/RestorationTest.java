package org.remora.store.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.disk.StateFile;
import org.remora.socket.LocalMachine;
import org.remora.store.StoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;

class RestorationTest {
  private static final LogSettings LOG = LogSettings.of(1).withEntryBytes(4096);
  private static final int KEYS = 500;

  @TempDir private Path folder;
  private final LocalMachine machine = LocalMachine.of(3, 3).build();
  private final List<Replica> replicas =
      ReplicatedLog.install(
          machine,
          HeartbeatOmega.install(machine, HeartbeatOmega.Settings.DEFAULT),
          p -> StoreServer.machine(),
          LOG);

  @AfterEach
  void end() {
    machine.close();
  }

  /** The backup of a store where each key has the same value. */
  private Path backup(String name, String value) throws IOException {
    KeyValueStore store = new KeyValueStore();
    for (int i = 1; i <= KEYS; i++) {
      store.apply(i, StoreCommand.set("key " + i, Value.of(value)).encode());
    }
    Path file = folder.resolve(name);
    try (OutputStream out = Files.newOutputStream(file)) {
      StateFile.write(out, KEYS, store.capture());
    }
    return file;
  }

  private CompletableFuture<String> restore(int replica, Path file) {
    return new Restoration(file, LOG).start(replicas.get(replica - 1));
  }

  /** Whether it was restored; false if it was refused. */
  private static boolean isDone(CompletableFuture<String> restoration) throws Exception {
    try {
      restoration.get(60, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException e) {
      assertThat(e).hasCauseInstanceOf(Restoration.RefusedException.class);
      return false;
    }
  }

  private String value(int replica, int key) throws Exception {
    Value answer = replicas.get(replica - 1).read(Value.of("key " + key)).get(60, TimeUnit.SECONDS);
    return new String(new ValueReader(answer).takeValue().toBytes(), UTF_8);
  }

  @Test
  void severalAtOnceAgreeOnOneBackup() throws Exception {
    Path red = backup("red", "red ".repeat(100));
    Path blue = backup("blue", "blue ".repeat(100));
    CompletableFuture<String> first = restore(1, red);
    CompletableFuture<String> second = restore(2, red);
    CompletableFuture<String> third = restore(3, blue);

    boolean isRed = isDone(first);

    assertThat(isDone(second)).isEqualTo(isRed);
    assertThat(isDone(third)).isEqualTo(!isRed);
    for (int p = 1; p <= 3; p++) {
      for (int key = 1; key <= KEYS; key++) {
        assertThat(value(p, key)).startsWith(isRed ? "red " : "blue ");
      }
    }
    assertThat(isDone(restore(3, isRed ? red : blue))).as("once more").isTrue();
    assertThat(isDone(restore(1, isRed ? blue : red))).isFalse();
  }

  /** Another replica that has the file finishes what the first one began. */
  @Test
  void goesOnAfterTheOneThatBeganHasEnded() throws Exception {
    Path red = backup("red", "red ".repeat(100));
    CompletableFuture<String> first = restore(1, red);
    awaitState(3, summary -> !summary.isNew());
    machine.crashProcess(1);
    // It may have been done by then; else its replica's end ends it.
    first.handle((done, end) -> done).get(60, TimeUnit.SECONDS);

    assertThat(isDone(restore(2, red))).isTrue();

    for (int key = 1; key <= KEYS; key++) {
      assertThat(value(3, key)).startsWith("red ");
    }
  }

  private void awaitState(int replica, Predicate<KeyValueStore.Summary> condition)
      throws Exception {
    await("the state of replica " + replica)
        .until(
            () ->
                KeyValueStore.Summary.decode(
                    replicas.get(replica - 1).readStale(Value.BOTTOM).get(60, TimeUnit.SECONDS)),
            condition);
  }

  @Test
  void whatDoesNotFitIsRefusedBeforeAnythingHappens() throws Exception {
    Path large = backup("large", "x".repeat(5000));
    Restoration restoration = new Restoration(large, LOG);
    assertThatThrownBy(restoration::check)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("entry-bytes in the group file must be at least 5");
    restoration.start(replicas.get(0)).handle((done, refusal) -> done).get(60, TimeUnit.SECONDS);
    awaitState(1, KeyValueStore.Summary::isNew);

    Path other = folder.resolve("other");
    try (OutputStream out = Files.newOutputStream(other)) {
      StateFile.write(out, 1, List.of(Value.of("some other state machine's")).iterator());
    }
    assertThatThrownBy(new Restoration(other, LOG)::check)
        .hasMessage(other + " is not a backup of a key-value store");
  }
}
