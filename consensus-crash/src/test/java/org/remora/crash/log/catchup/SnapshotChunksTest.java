package org.remora.crash.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * Tests how {@link SnapshotSender} splits a snapshot into chunks and {@link SnapshotReceiver}
 * reassembles them.
 */
class SnapshotChunksTest {
  /** Parts of all sizes; some are empty, and some are ⊥. The first one is neither. */
  private static List<Value> parts(SplittableRandom random) {
    List<Value> parts = new ArrayList<>(List.of(Value.of("frame")));
    for (int left = random.nextInt(30); left > 0; left--) {
      byte[] bytes = new byte[random.nextInt(1 << random.nextInt(8))];
      random.nextBytes(bytes);
      parts.add(random.nextInt(10) == 0 ? Value.BOTTOM : Value.of(bytes));
    }
    return parts;
  }

  private static List<Value> all(SnapshotReceiver snapshot) {
    List<Value> all = new ArrayList<>(List.of(snapshot.frame()));
    snapshot.state().forEachRemaining(all::add);
    return all;
  }

  /** Messages arrive in any order, twice or never. After a silence the receiver asks again. */
  @Property(tries = 1_000, edgeCases = EdgeCasesMode.NONE)
  void allPartsArrive(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Value> parts = parts(random);
    int chunkBytes = 1 + random.nextInt(1 << random.nextInt(9));
    SnapshotSender sender = new SnapshotSender(-2, 7, parts.iterator(), chunkBytes, 0);
    SnapshotReceiver receiver = null;
    List<Long> asked = new ArrayList<>();
    List<LogMessage.SnapshotChunk> chunks = new ArrayList<>();
    while (receiver == null || !receiver.isComplete()) {
      if (asked.isEmpty() && chunks.isEmpty()) {
        asked.add(receiver == null ? 0 : receiver.arrived());
      }
      int message = random.nextInt(asked.size() + chunks.size());
      boolean isLost = random.nextInt(10) == 0;
      boolean isRepeated = random.nextInt(10) == 0;
      if (message < asked.size()) {
        long offset = isRepeated ? asked.get(message) : asked.remove(message);
        if (!isLost) {
          sender.askedFrom(offset);
          List<LogMessage.SnapshotChunk> due = due(sender);
          assertThat(due).hasSizeLessThanOrEqualTo(SnapshotSender.CHUNKS);
          chunks.addAll(due);
        }
      } else {
        int at = message - asked.size();
        LogMessage.SnapshotChunk chunk = isRepeated ? chunks.get(at) : chunks.remove(at);
        if (!isLost) {
          receiver =
              receiver == null ? new SnapshotReceiver(chunk, Archive.NONE.stage()) : receiver;
          if (receiver.add(chunk)) {
            asked.add(receiver.arrived());
          }
        }
      }
    }
    assertThat(receiver.arrived()).isEqualTo(sender.bytes());
    assertThat(all(receiver)).isEqualTo(parts);
  }

  @Test
  void aSnapshotThatEndsWithinAPartIsRefused() {
    SnapshotSender sender =
        new SnapshotSender(-2, 7, List.of(Value.of("a long part")).iterator(), 8, 0);
    LogMessage.SnapshotChunk first = due(sender).get(0);
    var cutOff = new LogMessage.SnapshotChunk(1, 7, -2, 0, true, first.bytes());
    SnapshotReceiver receiver = new SnapshotReceiver(cutOff, Archive.NONE.stage());
    assertThatThrownBy(() -> receiver.add(cutOff)).isInstanceOf(MalformedValueException.class);
  }

  private static List<LogMessage.SnapshotChunk> due(SnapshotSender sender) {
    while (sender.room() > 0) {
      sender.add(sender.encode());
    }
    return sender.due(1);
  }
}
