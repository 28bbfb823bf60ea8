package org.remora.group.service;

import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * What a service replicates beside the application's state. A snapshot of format 2 is the CBOR
 * array {@code [2, [bytes of the frame, snapshot of format 1]]}. Until the frame is in use,
 * snapshots have format 1, so members of release 0.3 can take part.
 */
final class Frame {
  private static final Value HEADER = Value.of(new byte[] {(byte) 0x82, 2, (byte) 0x82, 0x5a});

  /** So many bytes of a snapshot are enough for {@link #prefixBytes}. */
  static final int SIZE_BYTES = HEADER.length() + Integer.BYTES;

  /** Whether the log has had a {@link Control#BEGIN}. */
  boolean begun;

  /** Whether the group may be a new one: no command has succeeded since it began. */
  boolean blank;

  /** Whether this log has agreed on a program. */
  boolean founded;

  int version = 1;

  /** The encoded shape of the agreed program; empty if there is none. */
  Value shape = Value.EMPTY;

  /** As {@link Proposal#backup}, for the founding state; ⊥ if the log does not have that state. */
  Value backup = Value.BOTTOM;

  /** That of the last command. */
  long position;

  /** The position at the last {@link Control#COMPARE}, and the replicas that ask for the next. */
  long compared;

  ProcessSet comparing = ProcessSet.none();

  Timers timers = new Timers();
  Events events = new Events();
  final AgreedTime time = new AgreedTime();
  final Ballot ballot = new Ballot();

  boolean hasShape() {
    return shape.length() > 0;
  }

  /** Whether the group can take a proposal of this kind. A state may only replace an unused one. */
  boolean admits(Ballot.Kind kind) {
    return switch (kind) {
      case RESTORE -> blank && backup.length() == 0;
      case FOUND -> blank && !founded;
      case SWITCH -> true;
    };
  }

  /** Takes over what belongs to the application's state, and not to the log that it came from. */
  Frame continuing(Frame from) {
    version = from.version;
    shape = from.shape;
    position = from.position;
    timers = from.timers;
    events = from.events;
    time.now = Math.max(time.now, from.time.now);
    return this;
  }

  /** The bytes of a snapshot before the application's state. */
  Value prefix() {
    if (!begun && !hasShape()) {
      return Value.EMPTY;
    }
    ValueWriter out =
        new ValueWriter()
            .putByte(begun ? 1 : 0)
            .putByte(blank ? 1 : 0)
            .putByte(founded ? 1 : 0)
            .putInt(version)
            .putValue(shape)
            .putValue(backup)
            .putLong(position)
            .putValue(timers.encode());
    time.put(out);
    ballot.put(out);
    Control.put(out.putLong(compared), comparing).putBytes(events.encode());
    return new ValueWriter().putBytes(HEADER).putValue(out.toValue()).toValue();
  }

  static Value join(Value prefix, Value state) {
    return prefix.length() == 0
        ? state
        : new ValueWriter(Math.addExact(prefix.length(), state.length()))
            .putBytes(prefix)
            .putBytes(state)
            .toValue();
  }

  /** The frame of a snapshot of either format. */
  static Frame of(Value snapshot) {
    Frame frame = new Frame();
    if (isFramed(snapshot)) {
      ValueReader in = new ValueReader(bytesOf(snapshot));
      frame.begun = in.takeByte() == 1;
      frame.blank = in.takeByte() == 1;
      frame.founded = in.takeByte() == 1;
      frame.version = in.takeInt();
      frame.shape = Control.takeCopy(in);
      frame.backup = Control.takeCopy(in);
      frame.position = in.takeLong();
      frame.timers = Timers.decode(in.takeValue());
      frame.time.take(in);
      frame.ballot.take(in);
      frame.compared = in.takeLong();
      frame.comparing = Control.takeReplicas(in);
      frame.events.take(in);
      in.end();
    }
    return frame;
  }

  /** The application's state in a snapshot of either format. */
  static Value stateOf(Value snapshot) {
    int from = isFramed(snapshot) ? HEADER.length() + ValueWriter.sizeOf(bytesOf(snapshot)) : 0;
    return snapshot.slice(from, snapshot.length() - from);
  }

  /** The size of the {@link #prefix} of a snapshot that begins with these bytes. */
  static long prefixBytes(Value start) {
    return isFramed(start) && start.length() >= SIZE_BYTES
        ? (long) SIZE_BYTES + new ValueReader(start.slice(HEADER.length(), Integer.BYTES)).takeInt()
        : 0;
  }

  private static boolean isFramed(Value snapshot) {
    if (snapshot.length() > 1 && snapshot.byteAt(0) == HEADER.byteAt(0) && snapshot.byteAt(1) > 2) {
      throw new IllegalArgumentException(
          "the format has version " + snapshot.byteAt(1) + ", but this Remora reads 1 and 2");
    }
    return snapshot.length() > HEADER.length() && snapshot.slice(0, HEADER.length()).equals(HEADER);
  }

  private static Value bytesOf(Value snapshot) {
    return new ValueReader(snapshot.slice(HEADER.length(), snapshot.length() - HEADER.length()))
        .takeValue();
  }
}
