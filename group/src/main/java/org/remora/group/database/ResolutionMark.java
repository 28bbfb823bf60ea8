package org.remora.group.database;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.group.Database;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.hash.Sha256;

/**
 * Tells the rows that {@code remora resolve} has chosen from those that it has rejected. Both have
 * the same position, and a power cut can undo the load, because commits need not be forced. So the
 * store and the database get the same mark.
 */
final class ResolutionMark {
  private static final long NOTE = -2;

  private final Database database;
  private @Nullable Path file;

  /** Empty if the store has had no resolution. */
  private byte[] mark = {};

  ResolutionMark(Database database) {
    this.database = database;
  }

  /** Reads the mark of a store; null stands for a member without one. */
  void open(@Nullable Path store) throws IOException {
    file = store == null ? null : store.resolve(".database-mark");
    if (file != null && Files.exists(file)) {
      mark = Files.readAllBytes(file);
    }
  }

  /** Whether the database is from before the store's last resolution. */
  boolean isMissing() throws Exception {
    return mark.length > 0 && !Arrays.equals(mark, database.note(NOTE));
  }

  /** Forces a mark to the store that the database does not have. */
  void renew() throws Exception {
    if (file != null) {
      MessageDigest digest = Sha256.create();
      digest.update(mark);
      mark = digest.digest(Objects.requireNonNullElse(database.note(NOTE), mark));
      DurableFiles.replace(file, out -> out.write(mark));
    }
  }

  /** Gives the mark to an emptied database, in the open transaction. */
  void put() throws Exception {
    if (mark.length > 0) {
      database.putNote(NOTE, mark);
    }
  }
}
