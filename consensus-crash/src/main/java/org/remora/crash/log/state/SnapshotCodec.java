package org.remora.crash.log.state;

import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Addresses;
import org.remora.crash.log.format.Format;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.format.Shape;
import org.remora.log.internal.FeatureTable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * Encodes and decodes the part of a snapshot that belongs to the log itself, such as the client
 * sessions. Also builds the error text for a snapshot that is too large.
 */
public final class SnapshotCodec {
  private SnapshotCodec() {}

  /**
   * Encodes a snapshot of the log's own replicated state. Its last value holds the {@link History}.
   * The state machine's state follows in parts. The byte after the configuration says which parts
   * come before that: 1 for sessions, 2 for failures, 4 for the log's shape, 8 for the addresses,
   * 16 for the features. Failures are omitted if there are none, and the last three if they never
   * changed.
   */
  static Value frame(
      LogRules rules,
      Configuration configuration,
      Sessions sessions,
      FailureDigest divergence,
      Shape shape,
      Addresses addresses,
      FeatureTable features,
      Value last) {
    boolean switched = !features.since().isEmpty();
    boolean moved = addresses.version() > 0 && rules.snapshotsAddresses();
    boolean fails = divergence.hasFailures();
    boolean whole = rules.snapshotsSessions();
    boolean resized = shape.generation() > 0;
    ValueWriter writer = new ValueWriter();
    Membership.encodeTo(writer, configuration);
    writer.putByte(
        (whole ? 1 : 0)
            + (fails ? 2 : 0)
            + (resized ? 4 : 0)
            + (moved ? 8 : 0)
            + (switched ? 16 : 0));
    if (whole) {
      sessions.encodeTo(writer);
    }
    if (fails) {
      divergence.encodeTo(writer);
    }
    if (resized) {
      shape.encodeTo(writer);
    }
    if (moved) {
      writer.putValue(addresses.encode());
    }
    if (switched) {
      features.encodeTo(writer);
    }
    return writer.putValue(last).toValue();
  }

  /** Decodes a snapshot: fills {@code sessions}, and returns them with the rest. */
  static Decoded decode(Value snapshot, Sessions sessions, Release own) {
    Format.checkSnapshot(snapshot);
    ValueReader reader = new ValueReader(snapshot);
    Configuration configuration = Membership.decodeFrom(reader);
    int holds = reader.takeByte();
    if (holds > 31) {
      throw new MalformedValueException(
          "a snapshot of a newer release, with parts that this one cannot read");
    }
    if ((holds & 1) != 0) {
      sessions.decodeFrom(reader);
    }
    NavigableMap<Long, Long> failures =
        (holds & 2) != 0 ? FailureDigest.decodeFrom(reader) : FailureDigest.none();
    Shape shape = (holds & 4) != 0 ? Shape.decodeFrom(reader) : null;
    Addresses addresses = (holds & 8) != 0 ? Addresses.decode(reader.takeValue()) : Addresses.NONE;
    FeatureTable features =
        (holds & 16) != 0 ? FeatureTable.decodeFrom(reader, own) : FeatureTable.EMPTY;
    Value state = reader.takeValue();
    reader.end();
    return new Decoded(configuration, sessions, failures, shape, addresses, features, state);
  }

  /**
   * The content of a snapshot.
   *
   * @param configuration the members
   * @param sessions the client sessions
   * @param failures as in {@link FailureDigest}
   * @param shape the log's shape; null if it never changed
   * @param addresses those of the members
   * @param features those that are on
   * @param state the bytes of the {@link History}
   */
  public record Decoded(
      Configuration configuration,
      Sessions sessions,
      NavigableMap<Long, Long> failures,
      @Nullable Shape shape,
      Addresses addresses,
      FeatureTable features,
      Value state) {}

  /** The end of a message about a snapshot that is too large, with the cure. */
  public static String tooLarge(LogSettings settings, long bytes) {
    return " has at least "
        + bytes
        + " bytes, and snapshotBytesMax allows "
        + settings.snapshotBytesMax()
        + ": raise that limit at every replica (snapshot-bytes-max in the group file)";
  }
}
