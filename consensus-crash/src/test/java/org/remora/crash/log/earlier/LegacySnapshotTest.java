package org.remora.crash.log.earlier;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

class LegacySnapshotTest {
  @Test
  void anEmptyStateMayHaveNoParts() {
    Value frame = new ValueWriter(8 + 4).putLong(7).putValue(Value.EMPTY).toValue();
    LegacySnapshot snapshot = new LegacySnapshot(1, frame, Collections.emptyIterator(), 0);
    snapshot.encodeNext();
    assertThat(snapshot.isComplete()).isTrue();
    assertThat(snapshot.from(0, 100)).isEqualTo(frame);
  }
}
