package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.upgrade.JournalledMemory.SLOTS;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.disk.MemoryStore;
import org.remora.socket.Durability;

/** Continues the journal of {@link Recorder} in formats 4 and 5. It needs release 0.4. */
final class JournalRecorder {
  private JournalRecorder() {}

  /** The argument is a directory, in which it creates the folder {@code journals}. */
  public static void main(String[] args) throws Exception {
    Path in = Files.createDirectories(Path.of(args[0], "journals"));
    Recorder.journals(in);
    behindACard(in);
    recycled(in);
    Recorder.compress(in);
  }

  private static Path copyOfFormat3(Path in) throws Exception {
    Path copy = Files.createTempDirectory("journal").resolve("journal");
    return Files.copy(in.resolve("3-clean.journal"), copy);
  }

  /** Register 3 is written and then tears, so it is empty again. */
  private static void behindACard(Path in) throws Exception {
    Path journal = copyOfFormat3(in);
    try (MemoryStore store = new Durability(journal, Durability.Policy.EACH).open(1, false, null)) {
      store.setValue(SLOTS.id(), 3, Value.of("torn"));
      store.setValue(SLOTS.id(), 3, Value.BOTTOM);
      store.setComplete(false);
      store.force();
      Files.copy(journal, in.resolve("4-incomplete.journal"));
      store.setComplete(true);
      store.force();
      Files.copy(journal, in.resolve("4-unclean.journal"));
    }
    Files.copy(journal, in.resolve("4-clean.journal"));
  }

  /** The last write lies in a part of the file that has been used before. */
  private static void recycled(Path in) throws Exception {
    Path journal = copyOfFormat3(in);
    try (JournalledMemory memory = new JournalledMemory(journal, in.resolve("memory.started"))) {
      Region filler = Region.of(6, "filler", 1, 1 << 16, Permission.open(3), LegalChange.NEVER);
      memory.define(filler);
      memory.define(SLOTS);
      memory.write(2, 1, Value.of("overwritten"));
      for (int i = 0; i < 512; i++) {
        Value value = Value.of(ByteBuffer.allocate(1 << 16).putInt(i).array());
        memory.<Outcome>ask(1, (m, to) -> m.write(filler, 0, value, to::accept));
      }
      memory.write(2, 1, JournalledMemory.slot(1));
      assertThat(Files.size(journal)).as("less than was written").isLessThan(24 << 20);
      Files.copy(journal, in.resolve("5-unclean.journal"));
    }
    // A clean stop rewrites it.
    Files.copy(journal, in.resolve("3-compacted.journal"));
  }
}
