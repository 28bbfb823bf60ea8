package org.remora.group.service;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.hash.Sha256;

/** The context of one command or migration. */
final class CommandContext implements Context {
  private static final Instant LATEST = Instant.ofEpochMilli(Long.MAX_VALUE);

  private final Frame frame;
  private final Agreed agreed;
  private final Origin origin;
  private final int version;

  /** The kinds of recorded effects. */
  private static final int EVENT = 0;

  private static final int SCHEDULE = 1;
  private static final int CANCEL = 2;

  private record Change(String key, Timers.@Nullable Timer former, Timers.@Nullable Timer timer) {}

  /** The changes of the timers, oldest first. */
  private final Deque<Change> changes = new ArrayDeque<>(0);

  /** They count only once the command has succeeded. */
  private final List<Value> emitted = new ArrayList<>(0);

  private @Nullable Random random;
  private long emittedBytes;
  private int ids;
  private boolean hasEnded;
  boolean hasReadTime;

  CommandContext(Frame frame, Agreed agreed, Origin origin, int version) {
    this.frame = frame;
    this.agreed = agreed;
    this.origin = origin;
    this.version = version;
  }

  void end(boolean hasSucceeded) {
    hasEnded = true;
    if (hasSucceeded) {
      emitted.forEach(frame.events::add);
      if (frame.effects != null) {
        record(frame.effects);
      }
    } else {
      changes
          .descendingIterator()
          .forEachRemaining(each -> frame.timers.set(each.key, each.former));
    }
  }

  private void record(ValueWriter out) {
    emitted.forEach(event -> out.putByte(EVENT).putValue(event));
    for (Change change : changes) {
      Timers.putKey(out.putByte(change.timer == null ? CANCEL : SCHEDULE), change.key);
      if (change.timer != null) {
        change.timer.put(out);
      }
    }
  }

  /** Repeats recorded effects. */
  static void redo(ValueReader in, Frame frame) {
    while (!in.isAtEnd()) {
      int kind = in.takeByte();
      if (kind == EVENT) {
        frame.events.add(Control.takeCopy(in));
      } else {
        String key = Timers.takeKey(in);
        frame.timers.set(key, kind == SCHEDULE ? Timers.Timer.take(key, in) : null);
      }
    }
  }

  private Frame frame() {
    if (hasEnded || !frame.hasShape()) {
      throw new IllegalStateException(
          hasEnded
              ? "a context is valid only during its command"
              : "the group has no context before all members have run this program");
    }
    return frame;
  }

  @Override
  public Instant now() {
    hasReadTime = true;
    return Instant.ofEpochMilli(frame().time.now);
  }

  private ValueReader draw(int number) {
    return new ValueReader(
        Sha256.of(
            new ValueWriter()
                .putValue(frame().time.seed)
                .putLong(frame.position)
                .putInt(number)
                .toValue()));
  }

  long seed() {
    return draw(0).takeLong();
  }

  @Override
  public Random random() {
    if (random == null) {
      random = new Random(seed()); // The specification fixes its algorithm.
    }
    return random;
  }

  @Override
  public UUID newId() {
    ValueReader bits = draw(++ids);
    // The version and the variant are those of a random UUID.
    return new UUID(
        (bits.takeLong() & ~0xf000L) | 0x4000, (bits.takeLong() >>> 2) | Long.MIN_VALUE);
  }

  @Override
  public long position() {
    return frame().position;
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public Origin origin() {
    return origin;
  }

  @Override
  public long emit(Object event) {
    long last = frame().events.last;
    // Replicas with an earlier program emit neither a new class nor a new field.
    Value bytes = agreed.sending().events().encode(event, Objects.requireNonNull(agreed.shape()));
    if (bytes == null) {
      return 0;
    }
    if (bytes.length() > Events.EVENT_BYTES_MAX) {
      throw new IllegalArgumentException(
          "an event may have at most " + Events.EVENT_BYTES_MAX + " bytes, not " + bytes.length());
    }
    emittedBytes += Events.sizeOf(bytes);
    if (frame.rules.boundsEvents() && emittedBytes > frame.events.bytesMax) {
      throw new IllegalArgumentException(
          "the events of one command may have at most "
              + frame.events.bytesMax
              + " bytes: split the command, or raise Service.withEventBytes");
    }
    emitted.add(bytes);
    return last + emitted.size();
  }

  @Override
  public void schedule(String key, Instant time, Command<?, ?> command) {
    Value whole = agreed.schema().encode(command);
    // The members with the group's program set this timer without its unused new components.
    Value bytes = frame().rules.narrowsTimers() ? agreed.narrow(whole, agreed.schema()) : whole;
    agreed.check(bytes);
    // Rounded up, so that the timer is never early.
    long due =
        time.isBefore(Instant.EPOCH)
            ? 0
            : time.isAfter(LATEST) ? Long.MAX_VALUE : time.plusNanos(999_999).toEpochMilli();
    set(key, new Timers.Timer(key, due, origin, bytes));
  }

  @Override
  public boolean cancel(String key) {
    return set(key, null);
  }

  private boolean set(String key, Timers.@Nullable Timer timer) {
    Timers.Timer former = frame().timers.set(Objects.requireNonNull(key), timer);
    changes.add(new Change(key, former, timer));
    return former != null;
  }
}
