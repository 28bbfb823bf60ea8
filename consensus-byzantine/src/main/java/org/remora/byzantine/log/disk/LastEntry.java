package org.remora.byzantine.log.disk;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Finds the last decided entry in the {@link Records} of an archive, without a replica. It has no
 * keys, so it checks no signature. Records that it cannot read cause a {@link
 * MalformedValueException}.
 */
public final class LastEntry implements Archive.Recovery {
  /** The index of each history from the last decided one on, by its hash. */
  private final Map<Value, Long> indices = new LinkedHashMap<>();

  private boolean begun;
  private long decided;

  /** Has read nothing yet. */
  public LastEntry() {}

  /** The index of the last decided entry; 0 for none, and −1 if the records are another log's. */
  public long index() {
    return decided;
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    while (parts.hasNext() && decided >= 0) {
      for (int chunks = take(parts.next()); chunks > 0 && parts.hasNext(); chunks--) {
        parts.next();
      }
    }
  }

  @Override
  public void record(long number, Value record) {
    if (decided >= 0) {
      take(record);
    }
  }

  /** Reads a record, and returns how many chunks follow it. */
  private int take(Value record) {
    ValueReader reader = new ValueReader(record);
    int kind = record.length() == 0 ? 0 : reader.takeByte();
    if (!begun) {
      begun = true;
      if (kind != Records.HEAD) {
        decided = -1;
      } else if (reader.takeInt() > Records.VERSION) {
        throw new MalformedValueException("its records have the format of a later release");
      } else {
        indices.put(reader.takeValue(), 0L);
      }
    } else if (kind == Records.ROOT) {
      decided = reader.takeLong();
      indices.put(reader.takeValue(), decided);
    } else if (Records.hasChunks(kind)) {
      Checkpoint checkpoint = Records.checkpoint(reader);
      decided = checkpoint.index();
      indices.put(checkpoint.history(), decided);
      return checkpoint.chunks();
    } else if (kind == Records.ENTRY) {
      Value parent = reader.takeValue();
      Long before = indices.get(parent);
      if (before != null) {
        indices.put(History.hash(parent, reader.takeValue()), before + 1);
      }
    } else if (kind == Records.DECIDED) {
      decided = Math.max(decided, indices.getOrDefault(reader.takeValue(), 0L));
      indices.values().removeIf(index -> index < decided);
    }
    return 0;
  }
}
