package org.remora.group.database;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.database.Notes.Receipt;
import org.remora.group.database.Notes.RefusedException;

/**
 * Checks that a database belongs to the member's log, by the log's identity and the hashes of its
 * commands. Notes without an identity get that of the log.
 */
final class HistoryCheck {
  private final Notes notes;

  /** The identity of a crash log, once that is known; else empty. */
  private final Supplier<String> identity;

  private boolean hasCheckedLog;

  HistoryCheck(Notes notes, Supplier<String> identity) {
    this.notes = notes;
    this.identity = identity;
  }

  /** Refuses the database of another log, whichever of the two is ahead. */
  void checkLog(Position ofLog) throws RefusedException {
    String log = hasCheckedLog ? "" : identity.get();
    if (!log.isEmpty()) {
      if (!notes.log.isEmpty() && !notes.log.equals(log)) {
        throw foreign("it belongs to log " + notes.log + ", but this member to log " + log);
      }
      notes.log = log;
      hasCheckedLog = true;
    }
    Position own = notes.position;
    if (own.count() > 0 && ofLog.count() > 0 && own.first() != ofLog.first()) {
      throw foreign("it began with another command than the log");
    }
  }

  /** Compares the histories up to a position that the database has; null without its receipt. */
  @Nullable Receipt checkedReceipt(Position ofLog) throws Exception {
    Receipt receipt = notes.receipt(ofLog.count());
    Position own = notes.position;
    if ((receipt != null && receipt.hash() != ofLog.hash())
        || (own.count() == ofLog.count() && own.hash() != ofLog.hash())) {
      throw foreign("its first " + ofLog.count() + " commands are not those of the log");
    }
    return receipt;
  }

  private static RefusedException foreign(String why) {
    return new RefusedException(
        "the database is refused, and kept: "
            + why
            + ". Name the right database, or move this one to a safe place: the member then fills a new one");
  }
}
