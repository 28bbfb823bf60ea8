package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.memory.EarlierRuns;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;

/**
 * An empty file that records that a process has been started. If a starting process finds the file,
 * the process knows that it has run before. Each process needs its own file. Delete the files only
 * when the whole group starts from scratch.
 */
public final class StartFile {
  private StartFile() {}

  /**
   * Records this start. Pass the result to {@code earlierRuns} in the settings of the process. The
   * record survives a power failure. Of concurrent calls, in any JVMs, only one is the first. An
   * existing file is never changed.
   *
   * @return {@link EarlierRuns#NONE} if this call created the file, else {@link EarlierRuns#SOME}
   * @throws IOException if the file cannot be created; the process must not start then
   */
  public static EarlierRuns record(Path file) throws IOException {
    String failure = "cannot record the start of this process in " + file + ": ";
    if (Files.isDirectory(file)) {
      throw new IOException(failure + "it is a directory");
    }
    try {
      try {
        DurableFiles.force(Files.createFile(file));
        return EarlierRuns.NONE;
      } catch (FileAlreadyExistsException recorded) {
        DurableFiles.forceName(file); // The first run may have been killed before it did so.
        return EarlierRuns.SOME;
      }
    } catch (IOException e) {
      throw new IOException(failure + IoErrors.reason(e), e);
    }
  }
}
