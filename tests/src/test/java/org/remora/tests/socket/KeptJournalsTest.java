package org.remora.tests.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Main;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

/**
 * Tests that a memory host reads the journals of earlier releases, and refuses a journal that
 * another JVM has open.
 */
@Integration
final class KeptJournalsTest {
  private static final Endpoint ANYWHERE = Endpoint.tcp("127.0.0.1", 0);
  private static final PreSharedKeys KEYS = PreSharedKeys.ofGroup(new byte[16]);

  // What the journals under src/test/resources hold. Process 2 took the right to write the slots.

  private static final Region SLOTS =
      Region.of(
          3,
          "slots",
          64,
          64 * 1_024,
          Permission.soleWriter(1, 2),
          new LegalChange.SoleWriterForOneself(2));
  private static final Region WORDS =
      Region.ofWords(4, "words", 4, Permission.open(2), LegalChange.NEVER);

  @TempDir Path directory;

  private static Value slot(int register) {
    if (register % 3 == 0) {
      return Value.BOTTOM;
    }
    return register == 5 ? Value.EMPTY : Value.of("value " + register);
  }

  private static <T> T ask(SocketProcess process, Function<Memory, CompletableFuture<T>> operation)
      throws Exception {
    CompletableFuture<CompletableFuture<T>> submitted = new CompletableFuture<>();
    process.execute(() -> submitted.complete(operation.apply(process.memory(1))));
    return submitted.get(60, TimeUnit.SECONDS).get(60, TimeUnit.SECONDS);
  }

  private static CompletableFuture<List<Value>> all(Memory memory, Region region) {
    CompletableFuture<List<Value>> read = new CompletableFuture<>();
    memory.readRange(region, 0, region.registers(), (outcome, values) -> read.complete(values));
    return read;
  }

  private static CompletableFuture<Outcome> write(Memory memory, int register, Value value) {
    CompletableFuture<Outcome> written = new CompletableFuture<>();
    memory.write(SLOTS, register, value, written::complete);
    return written;
  }

  /** Closed cleanly, killed, and compacted and closed. */
  @ParameterizedTest
  @ValueSource(strings = {"clean", "unclean", "compacted"})
  void everyRegisterOfAJournalOfFormat1IsThere(String end) throws Exception {
    Path file = directory.resolve("journal");
    try (InputStream kept =
        new GZIPInputStream(
            Objects.requireNonNull(getClass().getResourceAsStream("journal-1-" + end + ".gz")))) {
      Files.copy(kept, file);
    }
    for (int start = 0; start < 2; start++) {
      try (MemoryHost host =
              MemoryHost.of(1, ANYWHERE, KEYS)
                  .durable(new Durability(file, Durability.Policy.EACH))
                  .start();
          SocketProcess one = process(1, host);
          SocketProcess two = process(2, host)) {
        one.defineAt(1, SLOTS).get(60, TimeUnit.SECONDS);
        one.defineAt(1, WORDS).get(60, TimeUnit.SECONDS);
        List<Value> slots = ask(one, memory -> all(memory, SLOTS));
        for (int register = 0; register < 64; register++) {
          assertThat(slots.get(register)).as("register " + register).isEqualTo(slot(register));
        }
        List<Value> words = ask(one, memory -> all(memory, WORDS));
        assertThat(words)
            .containsExactly(Value.ofWord(0), Value.ofWord(0), Value.ofWord(77), Value.ofWord(0));
        Outcome refused = ask(one, memory -> write(memory, 1, slot(1)));
        assertThat(refused).isEqualTo(Outcome.NAK);
        Outcome written = ask(two, memory -> write(memory, 1, slot(1)));
        assertThat(written).isEqualTo(Outcome.ACK);
      }
    }
  }

  private static SocketProcess process(int self, MemoryHost host) throws Exception {
    return SocketProcess.of(
            self,
            new SocketProcess.Group(List.of(ANYWHERE, ANYWHERE), List.of(host.endpoint())),
            KEYS)
        .start();
  }

  /** On POSIX systems, to close any descriptor of a file gives up all locks on it. */
  @Test
  void whatHappensInItsJvmDoesNotGiveTheLockOfAJournalUp() throws Exception {
    Path file = directory.resolve("journal");
    Durability kept = new Durability(file, Durability.Policy.NONE);
    try (MemoryHost host = MemoryHost.of(1, ANYWHERE, KEYS).durable(kept).start()) {
      Files.copy(file, directory.resolve("backup"));
      assertThatThrownBy(() -> MemoryHost.of(1, ANYWHERE, KEYS).durable(kept).start())
          .isInstanceOf(IOException.class);
      assertThat(host.number()).isEqualTo(1);
      assertCommandRefuses(file, "is in use by another memory host");
    }
  }

  /** An operator names the key file as the store, or a journal of which little is left. */
  @Test
  void theCommandLeavesAFileAloneThatIsNoWholeJournal() throws Exception {
    byte[] key = "00112233445566778899aabbccddeeff\n".getBytes(StandardCharsets.UTF_8);
    Path file = Files.write(directory.resolve("key"), key);
    assertCommandRefuses(file, "is not a journal");
    assertThat(file).hasBinaryContent(key);

    Path journal = directory.resolve("journal");
    Durability kept = new Durability(journal, Durability.Policy.NONE);
    MemoryHost.of(1, ANYWHERE, KEYS).durable(kept).start().close();
    byte[] cut = Arrays.copyOf(Files.readAllBytes(journal), 40);
    Files.write(journal, cut);
    assertCommandRefuses(journal, "is damaged at byte 40");
    assertThat(journal).hasBinaryContent(cut);
  }

  /** Runs {@code remora memory} with this store in a process of its own. */
  private void assertCommandRefuses(Path store, String why) throws Exception {
    Path key = Files.writeString(directory.resolve("group.key"), "00".repeat(16));
    Process host =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "memory",
                "--number",
                "1",
                "--listen",
                "tcp:127.0.0.1:0",
                "--key-file",
                key.toString(),
                "--store",
                store.toString())
            .redirectErrorStream(true)
            .start();
    try (BufferedReader said = host.inputReader(StandardCharsets.UTF_8)) {
      assertThat(said.readLine()).contains(" INFO memory 1 runs Remora ");
      assertThat(said.readLine()).contains(why);
      assertThat(host.waitFor()).isEqualTo(2);
    } finally {
      host.destroyForcibly();
    }
  }
}
