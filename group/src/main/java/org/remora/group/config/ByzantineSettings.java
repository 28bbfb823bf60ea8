package org.remora.group.config;

import java.util.concurrent.TimeUnit;
import org.remora.byzantine.log.ByzantineLog;

/**
 * The bound on lying memories, the timeout and the sizes of the Byzantine log in the section {@code
 * byzantine}.
 */
final class ByzantineSettings {
  private static final int ENTRY_BYTES = 64 * 1024;

  /** A Byzantine leader can make a replica keep several rings of entries, so the ring is short. */
  private static final int RING = 16;

  private static final int RING_MAX = 4096;

  /** An entry or a chunk travels in one message, which has at most 1 MiB with its proofs. */
  private static final int BYTES_MAX = 512 * 1024;

  private static final int BYTES_MIN = 1024;
  private static final int TIMEOUT_MILLIS_MAX = 60_000;

  /** The entries that may follow the last stable checkpoint, in intervals of checkpoints. */
  private static final int CHECKPOINTS_AHEAD = 4;

  private ByzantineSettings() {}

  /**
   * A log with the section's settings.
   *
   * @throws org.remora.group.GroupException that names the line of a setting that is out of range
   */
  static ByzantineLog apply(YamlMap part, ByzantineLog log, int memories) {
    int lying = part.valueOr("lying-memories", 0, ByzantineSettings::lying);
    if (memories <= 3 * lying) {
      throw part.mistake(
          "lying-memories",
          "b = %d needs at least %d memories (3b + 1), but the group has %d"
              .formatted(lying, 3 * lying + 1, memories));
    }
    int standard = (int) TimeUnit.NANOSECONDS.toMillis(log.patienceNanos());
    int millis = number(part, "timeout-millis", standard, 1, TIMEOUT_MILLIS_MAX);
    int every = number(part, "checkpoint-entries", log.checkpointEvery(), 1, 1 << 20);
    return log.withPatienceNanos(TimeUnit.MILLISECONDS.toNanos(millis))
        .withLyingMemories(lying)
        .withRing(number(part, "ring", RING, 2, RING_MAX))
        .withEntryBytes(number(part, "entry-bytes", ENTRY_BYTES, BYTES_MIN, BYTES_MAX))
        .withCheckpoints(every, CHECKPOINTS_AHEAD * every)
        .withCheckpointBytes(
            number(part, "checkpoint-bytes", log.checkpointBytes(), BYTES_MIN, 1 << 30))
        .withChunkBytes(number(part, "chunk-bytes", log.chunkBytes(), BYTES_MIN, BYTES_MAX));
  }

  /**
   * Lowers f to the number of memories that a quorum can spare, if the section asks for that. No
   * more machines can fail anyway.
   */
  static ByzantineLog fitted(YamlMap part, ByzantineLog log, int memories) {
    int spare = memories - log.removedMemories().size() - log.quorum(memories);
    return part.is("fit-faults") && log.lyingMemories() > 0
        ? log.withFaults(Math.min(log.faults(), spare))
        : log;
  }

  private static int lying(String text) {
    if (!text.matches("[0-9]")) { // A log has at most 29 memories.
      throw new IllegalArgumentException("must be from 0 to 9, not " + text);
    }
    return Integer.parseInt(text);
  }

  private static int number(YamlMap part, String key, int standard, int least, int most) {
    long number = part.longNumber(key, standard);
    if (number < least || number > most) {
      throw part.mistake(key, "must be from " + least + " to " + most + ", not " + number);
    }
    return (int) number;
  }
}
