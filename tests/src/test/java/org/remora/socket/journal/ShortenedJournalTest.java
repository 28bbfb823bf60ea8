package org.remora.socket.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.campaign.internal.Damage;
import org.remora.group.config.StoreReport;
import org.remora.memory.files.JournalNote;
import org.remora.sim.disk.SimDisk.Operation;
import org.remora.socket.Durability.Policy;
import org.remora.socket.host.JournalStore;
import org.remora.tests.disk.Trial;
import org.remora.tests.support.Seeds;

/** A journal that has less than it had is damaged, however its host has ended. */
final class ShortenedJournalTest {
  private enum End {
    STOP,
    KILL,
    POWER_CUT
  }

  private static void end(RingMemory memory, End end) {
    if (end == End.STOP) {
      memory.store.close();
    }
    memory.trial.crash(end != End.KILL);
  }

  private static JournalNote note(RingMemory memory) throws IOException {
    return Objects.requireNonNull(JournalNote.read(JournalNote.beside(memory.file())));
  }

  private static void assertNoticed(RingMemory memory) throws IOException {
    Path file = memory.file();
    assertThat(StoreReport.find(memory.trial.disk.path("/"))).containsExactly(file);
    assertThat(StoreReport.of(file).state()).isEqualTo(StoreReport.State.DAMAGED);
    byte[] damaged = Files.exists(file) ? Files.readAllBytes(file) : null;
    if (damaged != null) {
      assertThatThrownBy(() -> memory.open(memory.trial.disk, false))
          .isInstanceOf(DamagedJournalException.class);
    }
    JournalStore emptied = memory.open(memory.trial.disk, true);
    assertThat(emptied.incarnation()).isNotEqualTo(memory.store.incarnation());
    assertThat(emptied.regions()).isEmpty();
    if (damaged != null) {
      assertThat(Arrays.equals(Files.readAllBytes(DamagedJournals.of(file).get(0)), damaged))
          .as("the file is kept")
          .isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void eachDamageIsNoticedAndKept(Damage damage) {
    for (End end : End.values()) {
      for (int run = 0; run < 4; run++) {
        boolean hasNewFile = run % 2 == 0;
        Trial.run(
            Seeds.SEED + run,
            trial -> {
              RingMemory memory = new RingMemory(trial, Policy.EACH);
              memory.writeAndAnswer(30, 200);
              byte[] older = Files.readAllBytes(memory.file());
              if (hasNewFile) { // It ends before the older one.
                trial.crash(false);
                memory.restart();
              }
              memory.writeAndAnswer(5, 3_000);
              int answered = (int) memory.header().getLong(JournalFile.END_AT);
              memory.idle();
              end(memory, end);
              damage.inflict(memory.file(), older, answered - 8, trial.random());
              assertNoticed(memory);
            });
      }
    }
  }

  @Test
  void aCutIsNoticedBeforeTheNoteNamesTheLostRecords() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.EACH);
          int early = (int) memory.header().getLong(JournalFile.END_AT);
          memory.writeAndAnswer(5, 200);
          trial.crash(true);
          Files.write(memory.file(), Arrays.copyOf(Files.readAllBytes(memory.file()), early));
          assertNoticed(memory);
        });
  }

  @Test
  void aJournalThatReusesItsFileIsNoticedWhenItIsOlder() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.EACH);
          memory.writeAndAnswer(70, RingMemory.BYTES_MAX);
          assertThat(memory.header().getInt(JournalFile.FORMAT_AT)).isEqualTo(5);
          byte[] older = Files.readAllBytes(memory.file());
          memory.writeAndAnswer(1, 10);
          memory.idle();
          trial.crash(true);
          Files.write(memory.file(), older);
          assertNoticed(memory);
        });
  }

  @Test
  void aJournalThatIsNotForcedIsNoticedWhenItIsOlder() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.NONE);
          byte[] older = Files.readAllBytes(memory.file());
          memory.writeAndAnswer(1, 10);
          memory.idle();
          trial.crash(false);
          Files.write(memory.file(), older);
          assertNoticed(memory);
        });
  }

  /** The note is updated while writes are unforced, and while the host stops and starts. */
  @Test
  void noPowerCutLeavesTheNoteAhead() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.EACH);
          memory.write(2_000);
          memory.idle();
          trial.beforeForces(() -> trial.afterCuts(memory::verify));
          for (End end : End.values()) {
            end(memory, end);
            memory.restart();
            memory.write(2_000);
            trial.afterCuts(memory::verify);
          }
        });
  }

  /** Earlier releases write the file anew without its number, and leave the note as it is. */
  @Test
  void aFileOfAnEarlierReleaseIsNotComparedAndGetsANumber() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.EACH);
          memory.writeAndAnswer(30, 200);
          trial.crash(false);
          memory.restart();
          memory.store.close();
          JournalNote noted = note(memory);
          // A copy of the number has register 0.
          ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(memory.file()));
          int at = JournalFile.HEADER_BYTES;
          ByteBuffer first = bytes.slice(at + JournalFile.PREFIX_BYTES, bytes.getInt(at));
          bytes.putInt(at + Integer.BYTES, JournalFile.checksum(at, first.putInt(5, 0)));
          Files.write(memory.file(), bytes.array());
          memory.restart();
          assertThat(note(memory).isAheadOf(noted)).isTrue();
        });
  }

  @Test
  void aNoteIsWrittenAgainAfterAFailureOrItsDeletion() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          RingMemory memory = new RingMemory(trial, Policy.EACH);
          Path note = JournalNote.beside(memory.file());
          Files.delete(note);
          trial.disk.hook((operation, path) -> {
            if (operation == Operation.CREATE) {
              throw new OutOfMemoryError("no direct memory");
            }
          });
          memory.idle();
          assertThat(note).doesNotExist();
          trial.heal();
          memory.idle();
          assertThat(JournalNote.read(note)).isNotNull();
        });
  }
}
