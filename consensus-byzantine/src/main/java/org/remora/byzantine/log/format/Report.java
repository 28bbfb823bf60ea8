package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A replica's statement of its decisions after the index of a {@link Poll}.
 *
 * @param hashes those of the decided histories that end at the next indexes, without a gap
 * @param entries the last entries of the first of those histories
 * @param stable the proof of the stable checkpoint, if the replica has discarded the next entry;
 *     otherwise empty
 */
public record Report(List<Value> hashes, List<Value> entries, Value stable) {
  /** The most hashes in a report. */
  public static final int HASHES_MAX = 1024;

  private static final int FETCHED_BYTES_MAX = 256 * 1024;

  /**
   * The bytes of entries in the answer to a poll. Every replica adds short entries to its
   * decisions, which saves the learner a round trip. A fetch gets at least one entry of any size.
   */
  public static int room(Config config, Poll.Kind kind) {
    return kind == Poll.Kind.DECISIONS
        ? config.entryBytes() / 4
        : (int) Math.min(4L * config.entryBytes(), FETCHED_BYTES_MAX);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    ValueWriter writer = new ValueWriter();
    for (List<Value> values : List.of(hashes, entries)) {
      writer.putInt(values.size());
      values.forEach(writer::putValue);
    }
    return writer.putValue(stable).toValue();
  }

  /** Decodes a report; null if the bytes encode none. Any input is safe. */
  public static @Nullable Report decode(Value bytes, Config config) {
    try {
      ValueReader reader = new ValueReader(bytes);
      List<Value> hashes = take(reader, HASHES_MAX, Statement.DIGEST_BYTES);
      List<Value> entries = take(reader, hashes.size(), config.entryBytes());
      Value stable = reader.takeValue();
      reader.end();
      return new Report(hashes, entries, stable);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** Takes copies, because a slice that is kept would keep the whole answer. */
  private static List<Value> take(ValueReader reader, int countMax, int bytesMax) {
    List<Value> values = new ArrayList<>();
    for (int left = reader.takeInt(); left > 0; left--) {
      Value value = reader.takeValue();
      if (values.size() == countMax || value.isBottom() || value.length() > bytesMax) {
        throw new MalformedValueException("a report has too many values, or one that is too long");
      }
      values.add(Value.copyOf(value.asBuffer(), 0, value.length()));
    }
    return values;
  }
}
