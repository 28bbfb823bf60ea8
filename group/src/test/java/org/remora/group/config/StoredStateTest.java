package org.remora.group.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;

/** A final state that is read from its file while others write that file. */
class StoredStateTest {
  private static void write(Path file, String... parts) throws IOException {
    StateFile.save(file, "", 0, Stream.of(parts).map(Value::of).iterator());
  }

  @Test
  void onlyItsSignaturesMayChange(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("final.state");
    write(file, "signatures", "first", "second");
    List<Value> parts = Successions.storedState(file);

    write(file, "more signatures", "first", "second");
    assertThat(parts).map(Value::asText).containsExactly("signatures", "first", "second");

    write(file, "more signatures", "first", "forged");
    assertThatThrownBy(() -> parts.get(2)).hasMessageContaining("has changed");
  }
}
