package org.remora.group.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.group.GroupException;
import org.remora.memory.Run;
import org.remora.memory.files.DurableFiles;
import org.slf4j.LoggerFactory;

/**
 * The file {@code .run} in a replica's store: the format's version, and the epoch of the last
 * {@link Run}. With it, a restarted replica is the newer run even if its clock went back. The
 * memories would say so too, but may answer too late, and the replica would then stop as if it had
 * been replaced. Safety does not depend on the file.
 */
final class RunFile {
  private static final Pattern FORMAT = Pattern.compile("1 ([0-9]{1,18})\n");

  /** The epochs between two recorded ones are left for runs that cannot write the file. */
  private static final int STEP = 100;

  private RunFile() {}

  /**
   * Chooses and records the epoch of a run that starts. No replica runs on the store. A store from
   * before the generation {@code since} is refused: with a newer list of machines, a replaced one
   * would pass for its successor.
   */
  static long next(Path store, long least, int since) {
    Path file = store.resolve(".run");
    long unrecorded = least;
    long epoch = least;
    try {
      if (Files.exists(file)) {
        Matcher last = FORMAT.matcher(Files.readString(file, ISO_8859_1));
        if (!last.matches()) {
          throw new IOException("it is damaged, or not of version 1; delete it");
        }
        if (Long.parseLong(last.group(1)) < Run.firstEpochOf(since)) {
          throw new GroupException(
              store
                  + " is of a machine that was replaced or removed. Switch this one off; if it is the new one, move its stores to a safe place");
        }
        unrecorded = Math.max(least, Long.parseLong(last.group(1)) + 1);
        epoch = Math.max(least, Long.parseLong(last.group(1)) + STEP);
      }
      byte[] text = ("1 " + epoch + "\n").getBytes(ISO_8859_1);
      DurableFiles.createPrivateDirectories(store); // A probe comes before the store is opened.
      DurableFiles.replace(file, store.resolve(".run.partial"), out -> out.write(text));
      return epoch;
    } catch (IOException e) {
      LoggerFactory.getLogger(RunFile.class)
          .warn("cannot record this start in {}: {}", file, e.getMessage());
      return unrecorded;
    }
  }
}
