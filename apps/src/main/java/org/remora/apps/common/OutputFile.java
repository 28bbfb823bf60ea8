package org.remora.apps.common;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.IoErrors;

/**
 * A file that a command will write its results to. The command checks that the file is writable
 * before it starts its work. Otherwise a mistyped name could lose hours of results.
 *
 * @param option the option that names it
 * @param path the file
 */
public record OutputFile(String option, Path path) {
  /**
   * Checks that the file can be written, without touching it.
   *
   * @throws BadInputException if the file cannot be written
   */
  public OutputFile {
    @Nullable Path folder = path.toAbsolutePath().getParent();
    if (folder == null || Files.isDirectory(path)) {
      throw notWritable(option, path, "Is a directory");
    } else if (!Files.isDirectory(folder)) {
      throw notWritable(option, path, "there is no such directory");
    } else if (!Files.isWritable(Files.exists(path) ? path : folder)) {
      throw notWritable(option, path, "permission denied");
    }
  }

  /** The output file of an option; null if the option was not given. */
  public static @Nullable OutputFile of(String option, @Nullable Path path) {
    return path == null ? null : new OutputFile(option, path);
  }

  /**
   * Writes the file. Called after the report is printed, so that an error here costs only the file.
   */
  public void write(String text) {
    try {
      Files.writeString(path, text, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw notWritable(option, path, reason(e));
    }
  }

  /** The error for an output file that cannot be written. */
  public static BadInputException notWritable(String option, Object file, @Nullable String why) {
    return new BadInputException(option + ": " + file + " cannot be written: " + why);
  }

  /** The reason why a file could not be written, without its name. */
  public static @Nullable String reason(Exception e) {
    return IoErrors.cause(e, "there is no such directory");
  }
}
