package org.remora.group.database;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.remora.group.Database;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The member's notes in a database. Key 0 has the bookmark: the owner and the position. Key n has
 * the receipt of command n, for the newest commands. The fields mirror the bookmark; after an
 * exception they are unknown, and the replica must stop.
 */
final class Notes {
  /** The notes have version 1 until a receipt has effects. */
  private static final int VERSION = 2;

  /** The flags of a receipt. */
  private static final int FAILED = 1;

  private static final int HAS_EFFECTS = 2;

  private static final long BOOKMARK = 0;
  private static final long PROBE = -1;

  /** The receipts take half the size of a snapshot, but may always take this much. */
  private static final long BUDGET_BYTES_MIN = 8 << 20;

  /** An estimate of what a database adds to a note. */
  private static final int ROW_BYTES = 16;

  /** Bounds a command's work when the budget has shrunk. */
  private static final int REMOVALS_MAX = 256;

  /**
   * The outcome of a command.
   *
   * @param hash that of the command's {@link Position}
   * @param value the result, or the text of the exception
   * @param effects its timers and events, which are not in the database
   */
  record Receipt(long hash, boolean failed, Value value, Value effects) {
    long bytes() {
      return ROW_BYTES + Long.BYTES + 1L + value.length() + effects.length();
    }
  }

  final ResolutionMark resolution;
  private final Database database;
  private int version = 1;
  private String group = "";

  /** The identity of a crash log; empty if it is unknown. */
  String log = "";

  volatile Position position = Position.START;

  /** Whether a snapshot was loaded only in part. */
  boolean isPartial;

  /** The size of the last snapshot. Set by any thread. */
  volatile long stateBytes;

  private long oldestReceipt = 1;
  private long receiptBytes;
  private long loadedBytes;
  private byte @Nullable [] committed;

  Notes(Database database) {
    this.database = database;
    resolution = new ResolutionMark(database);
  }

  /** The database cannot be used by this member. It is unchanged. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String why) {
      super(why);
    }
  }

  /** Reads the bookmark, or gives one to a new database. */
  @SuppressWarnings("try") // The caller handles every exception.
  void open(String owner) throws Exception {
    committed = database.note(BOOKMARK);
    if (committed != null) {
      decode(Value.of(committed));
      if (!group.equals(owner)) {
        throw new RefusedException(
            "the database belongs to group %s, but this member to group %s. Name another database"
                .formatted(group, owner));
      }
    } else {
      // The first snapshot from another member would delete this data.
      try (Database.View view = database.view()) {
        if (view.next() != null) {
          throw new RefusedException(
              "the database has data, but no notes of a member. Start with an empty one, and insert"
                  + " the data by commands");
        }
      }
    }
    // With auto-commit, a crash could separate a command's changes from its position.
    database.putNote(PROBE, new byte[1]);
    boolean isStored = database.note(PROBE) != null;
    database.rollback();
    if (!isStored || database.note(PROBE) != null) {
      database.removeNote(PROBE);
      throw new RefusedException(
          "the database must store a note, and undo that in rollback(). Turn auto-commit off");
    }
    group = owner;
    commit();
  }

  private void decode(Value bookmark) throws RefusedException {
    try {
      ValueReader in = new ValueReader(bookmark);
      version = in.takeInt();
      if (version < 1 || version > VERSION) {
        throw new RefusedException(
            "the database's notes have version "
                + version
                + ", but this Remora reads 1 and "
                + VERSION);
      }
      group = in.takeValue().asText();
      log = in.takeValue().asText();
      position = Position.take(in);
      isPartial = in.takeByte() != 0;
      stateBytes = in.takeLong();
      oldestReceipt = in.takeLong();
      receiptBytes = in.takeLong();
      in.end();
    } catch (MalformedValueException e) {
      throw new RefusedException(
          "the database's note 0 is damaged. Move the database to a safe place: the member fills a new one");
    }
  }

  /** Commits the open transaction, with the bookmark. */
  void commit() throws Exception {
    ValueWriter out =
        new ValueWriter().putInt(version).putValue(Value.of(group)).putValue(Value.of(log));
    position.putInto(out).putByte(isPartial ? 1 : 0);
    committed =
        out.putLong(stateBytes).putLong(oldestReceipt).putLong(receiptBytes).toValue().toBytes();
    database.putNote(BOOKMARK, committed);
    database.commit();
  }

  /** Checks that the database still has the last commit. A pool may have hidden its restart. */
  void checkUnchanged() throws Exception {
    if (!Arrays.equals(committed, database.note(BOOKMARK))) {
      throw new RefusedException(
          "the database has changed its position by itself: it has lost commits, or another member"
              + " uses it too. Give each member its own database, and start this one again");
    }
  }

  long budgetBytes() {
    return Math.max(BUDGET_BYTES_MIN, stateBytes / 2);
  }

  /** Commits a command's changes with its position and its receipt. */
  void commit(Position next, Receipt receipt) throws Exception {
    ValueWriter out = new ValueWriter().putLong(receipt.hash);
    if (receipt.effects.length() > 0) {
      version = VERSION;
      out.putByte(HAS_EFFECTS).putValue(receipt.effects);
    } else {
      out.putByte(receipt.failed ? FAILED : 0);
    }
    database.putNote(next.count(), out.putBytes(receipt.value).toValue().toBytes());
    receiptBytes += receipt.bytes();
    for (int left = REMOVALS_MAX;
        left > 0 && receiptBytes > budgetBytes() && oldestReceipt < next.count();
        left--) {
      Receipt old = receipt(oldestReceipt);
      receiptBytes -= old == null ? 0 : old.bytes();
      database.removeNote(oldestReceipt++);
    }
    position = next;
    commit();
  }

  /** The receipt of a command that the database has; null if it is not kept. */
  @Nullable Receipt receipt(long count) throws Exception {
    byte[] note = count < oldestReceipt ? null : database.note(count);
    if (note == null) {
      return null;
    }
    Value bytes = Value.of(note);
    ValueReader in = new ValueReader(bytes);
    long hash = in.takeLong();
    int flags = in.takeByte();
    Value effects = flags == HAS_EFFECTS ? in.takeValue() : Value.EMPTY;
    int from = Long.BYTES + 1 + (flags == HAS_EFFECTS ? ValueWriter.sizeOf(effects) : 0);
    return new Receipt(hash, flags == FAILED, bytes.slice(from, note.length - from), effects);
  }

  /** Empties the database in the open transaction. The receipts up to a position go with it. */
  void clear(Position last) throws Exception {
    database.clear();
    resolution.put();
    oldestReceipt = last.count() + 1;
    receiptBytes = 0;
  }

  /** Empties the database for the snapshot of a position. */
  void beginLoad(Position target) throws Exception {
    clear(target);
    position = target;
    isPartial = true;
    loadedBytes = 0;
    commit();
  }

  /** Loads one part. Each has its own transaction, so that none grows with the state. */
  void load(Value data) throws Exception {
    checkUnchanged();
    database.load(data.toBytes());
    loadedBytes += data.length();
    commit();
  }

  void endLoad() throws Exception {
    checkUnchanged();
    isPartial = false;
    stateBytes = loadedBytes;
    commit();
  }
}
