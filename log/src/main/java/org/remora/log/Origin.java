package org.remora.log;

import java.util.Locale;

/**
 * The sender of a command. It follows from the log's entry alone, so it is equal at all replicas,
 * whenever they apply the command.
 *
 * @param kind the kind of sender
 * @param number the number of the replica or client, from 1; 0 for {@link Kind#TRUSTED}
 */
public record Origin(Kind kind, int number) {
  /** The origin of every command of a log that tolerates only crashes. */
  public static final Origin TRUSTED = new Origin(Kind.TRUSTED, 0);

  /** The kinds of sender. */
  public enum Kind {
    /** Any member of a group in which no member lies. Such a log does not record which one. */
    TRUSTED,
    /** A replica of a Byzantine log. It has signed the command, and may be a liar. */
    REPLICA,
    /** A client of a Byzantine log. It has signed the command, and may be a liar. */
    CLIENT
  }

  /**
   * Checks the number.
   *
   * @throws IllegalArgumentException if it does not fit the kind
   */
  public Origin {
    if (kind.equals(Kind.TRUSTED) ? number != 0 : number < 1) {
      throw new IllegalArgumentException(
          "replicas and clients are numbered from 1, and a trusted origin has the number 0; got "
              + kind
              + " "
              + number);
    }
  }

  /** The replica with this number. */
  public static Origin replica(int number) {
    return new Origin(Kind.REPLICA, number);
  }

  /** The client with this number. */
  public static Origin client(int number) {
    return new Origin(Kind.CLIENT, number);
  }

  /** "trusted", "replica 2" or "client 1". */
  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + (number == 0 ? "" : " " + number);
  }
}
