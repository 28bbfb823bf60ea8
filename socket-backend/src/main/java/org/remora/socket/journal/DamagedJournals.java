package org.remora.socket.journal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Keeps damaged journals under the names {@code FILE.damaged-N}. Only an operator deletes them. */
public final class DamagedJournals {
  private static final String MARK = ".damaged-";

  private static final String OUTDATED = ".outdated";

  private DamagedJournals() {}

  /**
   * Renames a journal that no host uses, and returns the new name. The journal that takes its place
   * forces the directory.
   */
  public static Path moveAside(Path journal) throws IOException {
    JournalLock lock = JournalLock.ofThisJvm(journal);
    try {
      lock.lock();
      for (int number = 1; ; number++) {
        Path aside = lock.file.resolveSibling(lock.file.getFileName() + MARK + number);
        if (!Files.exists(aside)) {
          return Files.move(lock.file, aside);
        }
      }
    } catch (IOException e) {
      throw JournalLock.explained("cannot move aside the damaged journal", journal, e);
    } finally {
      lock.release();
    }
  }

  /**
   * Renames a journal that may lack unforced writes to {@code FILE.outdated}, and returns that
   * name. It replaces an earlier such file, because each power failure leaves one.
   */
  public static Path keepOutdated(Path journal) throws IOException {
    Path aside = journal.resolveSibling(journal.getFileName() + OUTDATED);
    try {
      return Files.move(journal, aside, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw JournalLock.explained("cannot move aside the outdated journal", journal, e);
    }
  }

  /** Whether a file has the name of a journal that was moved aside. */
  public static boolean isAside(Path file) {
    return String.valueOf(file.getFileName()).matches(".+(\\" + MARK + "\\d+|\\" + OUTDATED + ")");
  }

  /** The earlier files of a journal that were moved aside, and are still there. */
  public static List<Path> of(Path journal) throws IOException {
    String prefix = journal.getFileName() + MARK;
    try (Stream<Path> files =
        Files.list(Objects.requireNonNull(journal.toAbsolutePath().getParent()))) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith(prefix))
          .sorted()
          .map(journal::resolveSibling)
          .toList();
    }
  }
}
