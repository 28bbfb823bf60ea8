package org.remora.group.service;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;

/**
 * A checked backup, as a replica offers it to its group.
 *
 * @param hash identifies the backup
 * @param snapshot the frame and the state to found the group with
 * @param data has the parts of a database's view, or of a large state; else null
 */
public record ServiceBackup(Value hash, Value snapshot, @Nullable Data data) {
  /** Parts that are too large for the heap, and can be read several times. */
  public interface Data {
    /** Opens them at the first one. */
    StateFile.Parts open() throws IOException;
  }
}
