package org.remora.socket;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The identity of one end of a connection, as its key or certificate proves it.
 *
 * @param kind a process or the host of a memory
 * @param number its number, from 1
 */
public record Identity(Kind kind, int number) {
  /** The largest number. A permission that a process sends can name only 1 to 4,095. */
  public static final int NUMBER_MAX = 100_000;

  private static final String URI = "remora:";

  /** The kinds of members that connections lead to. */
  public enum Kind {
    /** A process. Permissions name processes. */
    PROCESS,
    /** The host of a memory. */
    MEMORY
  }

  /**
   * Checks the number.
   *
   * @throws IllegalArgumentException if it is not in 1..{@value #NUMBER_MAX}
   */
  public Identity {
    Objects.requireNonNull(kind);
    if (number < 1 || number > NUMBER_MAX) {
      throw new IllegalArgumentException(
          "a member's number must be in 1.." + NUMBER_MAX + ", not " + number);
    }
  }

  /** Process {@code number}. */
  public static Identity process(int number) {
    return new Identity(Kind.PROCESS, number);
  }

  /** The host of memory {@code number}. */
  public static Identity memory(int number) {
    return new Identity(Kind.MEMORY, number);
  }

  /** The form in a certificate's subject alternative names: {@code remora:process:3}. */
  public String uri() {
    return URI + (kind == Kind.PROCESS ? "process:" : "memory:") + number;
  }

  /** The identity that a {@link #uri} names; null if it names none. Any input is safe. */
  public static @Nullable Identity ofUri(String uri) {
    for (Kind kind : Kind.values()) {
      String prefix = new Identity(kind, 1).uri().replace("1", "");
      if (uri.startsWith(prefix)) {
        try {
          Identity identity = new Identity(kind, Integer.parseInt(uri.substring(prefix.length())));
          return identity.uri().equals(uri) ? identity : null;
        } catch (IllegalArgumentException noNumber) {
          return null;
        }
      }
    }
    return null;
  }

  /** For people: {@code process 3}. */
  @Override
  public String toString() {
    return (kind == Kind.PROCESS ? "process " : "memory ") + number;
  }
}
