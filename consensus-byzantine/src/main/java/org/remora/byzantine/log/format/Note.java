package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.ValueWriter;

/**
 * The messages about replicas that differ or stop. They travel as chunks of the state after entry
 * 0, which nobody fetches. Earlier releases ignore those, but would accuse the sender of an unknown
 * kind.
 */
public enum Note {
  /** The outcomes of entries: an index and a value for each. */
  OUTCOMES(1),
  /** The sender is about to stop. It shows what differs, and waits for a {@link #WITNESS}. */
  STOPPING(2),
  /** Confirms {@link #STOPPING}, and shows the sender's own side. */
  WITNESS(3),
  /** The sender waits for a stable checkpoint at an index or after it. */
  NEEDS_STATE(4),
  /** Answers {@link #NEEDS_STATE} with the entry that has ended the log. */
  ENDED(5),
  /** The sender signs nothing more in this epoch: it stops in good order, or has restarted. */
  RESIGNS(6);

  private final int code;

  Note(int code) {
    this.code = code;
  }

  /** The message with this note. */
  public Message with(ValueWriter body) {
    return Message.of(Message.Kind.CHUNK, code, body.toValue());
  }

  /** The note in a message of the kind {@code CHUNK}; null if it has no known one. */
  public static @Nullable Note in(Message chunk) {
    for (Note note : values()) {
      if (chunk.index() == 0 && chunk.epoch() == note.code) {
        return note;
      }
    }
    return null;
  }
}
