package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;

class MemberBackupTest {
  @TempDir Path directory;

  private static final class Register implements StateMachine {
    private Value value = Value.of("initial");

    @Override
    public Value apply(long index, Value command) {
      value = command;
      return value;
    }

    @Override
    public Value query(Value question) {
      return value;
    }

    @Override
    public Value snapshot() {
      return value;
    }

    @Override
    public void restore(Value snapshot) {
      value = snapshot;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backupOfALaggingMemberHasAllAnsweredCommands(boolean byzantine) throws Exception {
    TestGroup.Builder<Member> builder = TestGroup.of(3, Register::new).seed(1);
    Path file = Files.writeString(directory.resolve("backup"), "an older one");
    try (TestGroup<Member> group = (byzantine ? builder.byzantine() : builder).start()) {
      Member member = group.member(3);
      group.isolate(3);
      group.member(1).log().append(Value.of("answered")).get();
      group.heal();
      long entry = member.backup(file);

      assertThatThrownBy(() -> member.backup(directory.resolve("no/file")))
          .hasMessageContaining("cannot write");
      AtomicReference<Throwable> onLoop = new AtomicReference<>();
      member.node().execute(() -> onLoop.set(catchThrowable(() -> member.backup(file))));
      group.await("the refusal", () -> onLoop.get() != null);
      assertThat(onLoop.get())
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("event loop");
      group.stop(3);
      assertThatThrownBy(() -> member.backup(file)).isInstanceOf(IOException.class);

      StateFile backup = StateFile.open(file);
      backup.check();
      assertThat(backup.number()).isEqualTo(entry);
      assertThat(backup.log()).isNotEmpty();
      try (StateFile.Parts parts = backup.parts()) {
        assertThat(parts).toIterable().containsExactly(Value.of("answered"));
      }
      assertThat(directory.toFile().list()).containsExactly("backup");
      if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
            .isEqualTo("rw-------");
      }
    }
  }
}
