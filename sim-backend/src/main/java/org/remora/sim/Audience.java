package org.remora.sim;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Records what became of the {@linkplain SimWorld.Settings#crashOnThrow Byzantine} processes of a
 * world: which of them were heard, and what they threw. Used on the thread that runs the world.
 */
public final class Audience {
  private record Register(SimMemory memory, int region, int register) {}

  private final ProcessSet byzantine;

  /** The registers whose last writer is Byzantine and was not heard yet, with that writer. */
  private final Map<Register, Integer> written = new HashMap<>();

  private final BitSet heard = new BitSet();
  private final Map<Integer, Throwable> thrown = new HashMap<>();

  private BiConsumer<Value, Boolean> listener = (message, hasReacted) -> {};

  Audience(ProcessSet byzantine) {
    this.byzantine = byzantine;
  }

  /**
   * Whether a correct process has received a message of this Byzantine process, or has read a
   * register that it wrote last. A permission that it has changed counts too.
   */
  public boolean hasHeard(int process) {
    return heard.get(process);
  }

  /** The first exception or error of a Byzantine process; null if it threw none. */
  public @Nullable Throwable thrownBy(int process) {
    return thrown.get(process);
  }

  /** Records an exception or error that a Byzantine process has thrown. */
  public void threw(int process, Throwable failure) {
    thrown.putIfAbsent(process, failure);
  }

  /**
   * Reports each later message of a Byzantine process, after a correct one has handled it. The flag
   * says whether that one has then sent, used a memory, set a timer or task, or made a mark.
   * Replaces the previous listener.
   */
  public void onReceived(BiConsumer<Value, Boolean> newListener) {
    listener = Objects.requireNonNull(newListener);
  }

  void handled(int from, int to, Value message, boolean hasReacted) {
    if (byzantine.contains(from) && !byzantine.contains(to)) {
      listener.accept(message, hasReacted);
    }
  }

  boolean heard() {
    return !heard.isEmpty();
  }

  void received(int from, int to) {
    if (byzantine.contains(from) && !byzantine.contains(to)) {
      heard.set(from);
    }
  }

  void changedPermission(int process) {
    if (byzantine.contains(process)) {
      heard.set(process);
    }
  }

  void wrote(int process, SimMemory memory, Region region, int register) {
    if (byzantine.contains(process) && !heard.get(process)) {
      written.put(new Register(memory, region.id(), register), process);
    } else if (!written.isEmpty()) {
      written.remove(new Register(memory, region.id(), register));
    }
  }

  void read(int process, SimMemory memory, Region region, int first, int count) {
    for (int i = 0; i < count && !written.isEmpty() && !byzantine.contains(process); i++) {
      Integer writer = written.get(new Register(memory, region.id(), first + i));
      if (writer != null) {
        heard.set(writer);
        written.values().removeIf(writer::equals);
      }
    }
  }
}
