package org.remora.socket.journal;

/**
 * The safety rules that a memory host's {@link Journal} follows when it handles files. The comment
 * on each rule says why the rule is needed. Tests disable one rule at a time, to show that a
 * violation occurs without it.
 */
class JournalRules {
  /** No rule is broken. */
  static final JournalRules KEPT = new JournalRules();

  /**
   * Whether an existing file of {@code bytes} bytes may be replaced without being read: never. Even
   * a file that is too small for a journal may be somebody's key, or a journal that was cut off.
   */
  boolean mayReplace(long bytes) {
    return false;
  }

  /**
   * Whether a lock file beside the journal is locked. A lock on the journal itself is not enough:
   * the system drops it as soon as this process closes any other descriptor of that file.
   */
  boolean locksBeside() {
    return true;
  }

  /**
   * Whether everything is written anew after an unclean end, also if the system has not gone down
   * since. The last host may have ended because a page could not be written. The system reports
   * that once, and then shows the page as if it were on the disk.
   */
  boolean writesAnew() {
    return true;
  }

  /**
   * Whether changes during a compaction go into the new file too. Otherwise it lacks those of the
   * registers that were copied before.
   */
  boolean addsToCompaction() {
    return true;
  }

  /**
   * Whether a checkpoint copies the registers that were not written since it began. Their records
   * lie in the pages that it frees.
   */
  boolean completesCheckpoint() {
    return true;
  }

  /**
   * Whether recovery starts at a checkpoint only once its records are on the disk. A power failure
   * could otherwise take the copies, and with them values that were acknowledged long ago.
   */
  boolean forcesCheckpoint() {
    return true;
  }

  /**
   * Whether sectors from an earlier use of a page read as zeros. Otherwise a torn tail looks like
   * damage.
   */
  boolean hidesOldSectors() {
    return true;
  }
}
