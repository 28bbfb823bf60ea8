package org.remora.memory.remote;

import java.nio.charset.StandardCharsets;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * The protocol that one end of a connection speaks, and the release that it runs. Every handshake
 * begins with both. Ends with the same number work together, whatever their releases. Others refuse
 * each other, and name both releases.
 *
 * <p>The encoding is {@code | number (2) | length (1) | release |}. It must never change, because
 * ends of different protocols read it.
 *
 * @param number increases with each release that cannot talk to the previous one
 * @param release the first 13 characters of the release's name, which are safe to log. An RDMA
 *     connection request has no room for more
 */
public record Protocol(int number, String release) {
  private static final int RELEASE_BYTES_MAX = 13;

  /** Protocol 1, which names no release. It is only recognized to be refused. */
  public static final Protocol FIRST = new Protocol(1, "");

  /** The protocol of this release, on every transport. */
  public static final Protocol CURRENT = new Protocol(2, Release.CURRENT.version());

  /** Shortens the name, and puts a question mark for each character that is not safe to log. */
  public Protocol {
    release =
        release
            .substring(0, Math.min(release.length(), RELEASE_BYTES_MAX))
            .replaceAll("[^!-~]", "?");
  }

  /** Whether this release works together with an end that speaks this protocol. */
  public boolean isSpoken() {
    return number == CURRENT.number;
  }

  /** Why this release refuses such an end, to follow the name of that end and a colon. */
  public String mismatch() {
    return ("it runs %s, but this end runs %s. They cannot work together: all members must stop"
            + " once for the upgrade, and clients need the new release too")
        .formatted(describe(), CURRENT.describe());
  }

  private String describe() {
    String name = number == FIRST.number ? "a release before 0.6" : "release " + release;
    return name + " (protocol " + number + ")";
  }

  /** Writes what {@link #decodeFrom} reads. */
  public ValueWriter encodeTo(ValueWriter out) {
    return out.putByte(number >>> 8)
        .putByte(number)
        .putByte(release.length())
        .putBytes(Value.of(release));
  }

  /**
   * Reads a protocol. Any input is safe.
   *
   * @throws MalformedValueException if the bytes end too soon
   */
  public static Protocol decodeFrom(ValueReader in) {
    int number = in.takeByte() << 8 | in.takeByte();
    if (number == FIRST.number) {
      return FIRST;
    }
    byte[] release = in.takeBytes(in.takeByte()).toBytes();
    return new Protocol(number, new String(release, StandardCharsets.ISO_8859_1));
  }
}
