package org.remora.coordination.state;

import java.util.ArrayList;
import java.util.List;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * The requests that a coordination server appends to the replicated log together: all that have
 * arrived since its previous batch, in order.
 *
 * @param run a random number that the server generates when it starts; the server recognizes its
 *     own batches by this number
 * @param time the time that the server gives to the changes, in milliseconds since 1970
 * @param commands the requests, in the order in which they take effect
 */
public record Batch(long run, long time, List<Command> commands) {
  /**
   * The first byte of batches and snapshots, so that an unknown format is rejected instead of
   * misread.
   */
  static final int FORMAT = 1;

  /**
   * Reads the version.
   *
   * @param newest the highest one that the caller reads
   * @throws MalformedValueException if this release does not support it
   */
  static int takeFormat(ValueReader reader, int newest) {
    int format = reader.takeByte();
    if (format < FORMAT || format > newest) {
      throw new MalformedValueException(
          "the coordination service's data are in format version "
              + format
              + ", but this release reads only up to version "
              + newest);
    }
    return format;
  }

  /**
   * This batch, with a reading of its server's clock if that is not its time. The reading travels
   * as the expiry of session 0, which never exists, so applying it has no effect.
   */
  public Batch withReading(long millis) {
    if (millis == time) {
      return this;
    }
    List<Command> all = new ArrayList<>(commands);
    all.add(new Command.Expire(0, millis));
    return new Batch(run, time, all);
  }

  /** The server's own clock when it sent this batch, in milliseconds since 1970. */
  public long reading() {
    return !commands.isEmpty()
            && commands.get(commands.size() - 1) instanceof Command.Expire last
            && last.session() == 0
        ? last.heard()
        : time;
  }

  /** Encodes the batch for {@link #decode}, with the format version first. */
  public Value encode() {
    RecordWriter writer =
        new RecordWriter(1024).putByte(FORMAT).putLong(run).putLong(time).putInt(commands.size());
    commands.forEach(command -> command.encode(writer));
    return writer.toValue();
  }

  /**
   * Decodes a batch.
   *
   * @throws MalformedValueException if the bytes are not a valid batch
   */
  static Batch decode(Value encoded) {
    ValueReader reader = new ValueReader(encoded);
    takeFormat(reader, FORMAT);
    long run = reader.takeLong();
    long time = reader.takeLong();
    List<Command> commands = Records.takeList(reader, Command::decode);
    reader.end();
    return new Batch(run, time, commands);
  }
}
