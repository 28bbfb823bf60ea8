package org.remora.socket.journal;

import java.io.IOException;
import java.nio.file.Path;

/** A journal lacks data that its memory has acknowledged. */
public final class DamagedJournalException extends IOException {
  private static final long serialVersionUID = 1;

  private final String finding;

  DamagedJournalException(Path file, long at) {
    this(file + " is damaged " + (at == 0 ? "in its header" : "at byte " + at));
  }

  DamagedJournalException(String finding) {
    super(
        finding
            + ": data that the memory has acknowledged is missing. To start with an empty memory,"
            + " move the file to a safe place");
    this.finding = finding;
  }

  /** The file and the place of the damage, without advice. */
  public String finding() {
    return finding;
  }
}
