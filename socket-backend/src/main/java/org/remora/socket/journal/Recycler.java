package org.remora.socket.journal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Lets a busy journal overwrite the outdated part of its file. A forced write into new room must
 * also write the file system's own records, and takes almost twice as long as an overwrite.
 *
 * <p>A <em>checkpoint</em> is a position from which on the records hold all contents:
 *
 * <ol>
 *   <li>It begins with the records of everything but the registers.
 *   <li>The memory's writes replace most registers, because a log overwrites its ring.
 *   <li>The few others are copied, in small steps.
 *   <li>When all that is on the disk, a new {@link SectorMap} makes recovery start at the
 *       checkpoint, and gives the earlier pages to later records.
 * </ol>
 *
 * <p>If many registers stay as they are, step 3 never pays, and the {@link Compactor} bounds the
 * file. There is one recycler for each file. Callers must hold the journal's lock.
 */
final class Recycler {
  /** A journal that gets fewer bytes overwrites nothing. */
  private static final long BUSY_BYTES = 4 << 20;

  /** The least distance between two checkpoints. */
  private static final long DISTANCE_BYTES = 2 << 20;

  /** A checkpoint must free so many times the bytes that it copies. */
  private static final int GAIN = 8;

  /** The same for step 1. Its records are small, and the memory waits for all of them. */
  private static final int HEAD_GAIN = 128;

  private static final long STEP_BYTES = 256 << 10;

  private enum Phase {
    WAITING,
    COPYING,
    COMPLETE
  }

  private final JournalFile file;
  private final Journal.Snapshot snapshot;
  private final JournalRules rules;

  /** The registers that the present checkpoint lacks; null if there is no checkpoint. */
  private Journal.@Nullable Rest rest;

  private Phase phase = Phase.WAITING;
  private long checkpoint;

  /** The position at which the present phase goes on. */
  private long resumesAt;

  Recycler(JournalFile file, Journal.Snapshot snapshot, JournalRules rules) {
    this.file = file;
    this.snapshot = snapshot;
    this.rules = rules;
    resumesAt = file.position() + BUSY_BYTES;
  }

  /** Forgets the present checkpoint. Its records only repeat the contents, so they do no harm. */
  void abandon() {
    rest = null;
  }

  /**
   * Takes the next step, if one is due. Called between two changes of the memory.
   *
   * @param forced the position up to which the file is on the disk
   * @return whether a checkpoint has freed room
   * @throws IOException if a write has failed, so that the file must be replaced
   */
  boolean step(long forced) throws IOException {
    if (file.position() < resumesAt) {
      return false;
    }
    try {
      Journal.Rest left = rest;
      if (left == null) {
        begin();
      } else if (phase == Phase.WAITING) {
        look(left);
      } else if (phase == Phase.COPYING) {
        copy(left);
      } else if (forced >= resumesAt || !rules.forcesCheckpoint()) {
        // Later forces begin after the checkpoint too, so none of them rewrites a freed page.
        file.startAt(checkpoint, forced);
        begin();
        return true;
      }
    } catch (JournalFile.NoRoomException full) {
      abandon(); // Nothing was written in part. The caller reports the full disk if it needs room.
    }
    return false;
  }

  private void begin() throws IOException {
    file.allowRecycling();
    checkpoint = file.position();
    snapshot.writeTo(file);
    rest = snapshot.rest();
    phase = Phase.WAITING;
    resumesAt = checkpoint + Math.max(DISTANCE_BYTES, HEAD_GAIN * (file.position() - checkpoint));
  }

  private void look(Journal.Rest left) {
    long distance = file.position() - checkpoint;
    long affordable = distance / GAIN;
    long bytes = left.bytes(affordable);
    if (bytes <= affordable) {
      phase = Phase.COPYING;
      resumesAt = file.position() + bytes; // By then a ring has overwritten them.
    } else {
      resumesAt = file.position() + distance / (2 * GAIN);
    }
  }

  private void copy(Journal.Rest left) throws IOException {
    long end = file.position() + STEP_BYTES;
    while (rules.completesCheckpoint() && left.writeNext(file)) {
      if (file.position() >= end) {
        return;
      }
    }
    phase = Phase.COMPLETE;
    resumesAt = file.position();
  }
}
