package org.remora.verbs;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Remembers the last small writes on one queue pair, so that a write which changes nothing wakes no
 * host. The leader of the crash log confirms its permission by such a write for each read.
 *
 * <p>Safety: the register still has the value, because only this process can write it under this
 * key, and each of its writes there replaces the same entry. So the notice of the earlier write
 * stands for the later one too.
 */
final class LastWrites {
  private static final int ENTRIES = 64;
  private static final int VALUE_BYTES_MAX = 256;

  private record Write(int region, int registration, int register, Value value, long notice) {}

  private final @Nullable Write[] entries = new Write[ENTRIES];

  /** The number of the notice that has named this value in this register; 0 if there is none. */
  long noticeOfSame(VerbsOperation write, Geometry geometry) {
    Write last = entries[write.register % ENTRIES];
    return last != null
            && last.region == geometry.region()
            && last.registration == geometry.registration()
            && last.register == write.register
            && Objects.equals(last.value, write.value)
        ? last.notice
        : 0;
  }

  /** Takes a write that is posted now. */
  void put(VerbsOperation write, Geometry geometry) {
    Value value = Objects.requireNonNull(write.value);
    entries[write.register % ENTRIES] =
        geometry.allows(Geometry.SOLE) && !geometry.words() && value.length() <= VALUE_BYTES_MAX
            ? new Write(
                geometry.region(), geometry.registration(), write.register, value, write.notice)
            : null;
  }

  /** Forgets all writes: those on a broken queue pair may not have taken effect. */
  void clear() {
    Arrays.fill(entries, null);
  }
}
