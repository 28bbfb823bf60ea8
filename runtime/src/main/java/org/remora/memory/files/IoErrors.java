package org.remora.memory.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;

/** Words an I/O error for users. Java's own message is often nothing but a path. */
public final class IoErrors {
  private IoErrors() {}

  /** The reason, with the name of the file if the error has one. */
  public static String reason(IOException e) {
    return switch (e) {
      case AccessDeniedException denied -> "no permission for " + denied.getFile();
      case NoSuchFileException missing -> missing.getFile() + " does not exist";
      case FileAlreadyExistsException taken when taken.getReason() == null ->
          taken.getFile() + " exists already";
      default -> Objects.requireNonNullElse(e.getMessage(), e.toString());
    };
  }

  /**
   * Adds the operation and a cure to an error that has only the system's words, such as "Invalid
   * argument". A subclass stays as it is: it names its file, or callers tell it by its class.
   */
  static IOException naming(String operation, IOException e, String cure) {
    return e.getClass() == IOException.class
        ? new IOException(operation + ": " + e.getMessage() + ". " + cure, e)
        : e;
  }

  /**
   * The reason alone, for a message that names the file itself.
   *
   * @param ifMissing the words for a path that does not exist
   */
  public static String cause(Throwable e, String ifMissing) {
    if (e instanceof AccessDeniedException) {
      return "permission denied";
    } else if (e instanceof NoSuchFileException) {
      return ifMissing;
    }
    return e instanceof FileSystemException refused && refused.getReason() != null
        ? refused.getReason()
        : Objects.requireNonNullElse(e.getMessage(), e.toString());
  }
}
