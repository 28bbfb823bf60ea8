package org.remora.group.service;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * What a service replicates beside the application's state. A snapshot of format 2 is the CBOR
 * array {@code [2, [bytes of the frame, snapshot of format 1]]}. Format 3 adds the limits, format 4
 * the resets of the time and the outcome of a switch, and format 5 what decides an undo. The {@link
 * StoredRules} choose the format, because a replay must repeat the bytes that were signed. Without
 * any feature, a frame that is not in use gives format 1.
 */
public final class Frame {
  private static final int FORMAT = 2;
  private static final int FORMAT_WITH_LIMITS = 3;
  private static final int FORMAT_WITH_RULES = 4;
  private static final int FORMAT_WITH_UNDO = 5;
  private static final Value HEADER = header(FORMAT);

  /** From format 4 on, the bits of one byte say which of these sections follow. */
  private static final int LIMITS = 1;

  private static final int OUTCOME = 2;

  /** Format 4 always has this section, and not its bit. */
  private static final int RESETS = 4;

  /** So many bytes of a snapshot are enough for {@link #prefixBytes}. */
  static final int SIZE_BYTES = HEADER.length() + Integer.BYTES;

  /** Whether the log has had a {@link Control#BEGIN}. */
  boolean begun;

  /** Whether it had this frame from its beginning, and applies no command before it is founded. */
  boolean foundsFirst;

  /**
   * Whether the group may be a new one: no command has succeeded since it began. The timers of its
   * migrations do not count.
   */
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

  /** The rules for the next entry. */
  StoredRules rules = StoredRules.NONE;

  /** The encoded votes of the {@link org.remora.group.StateLimit}. */
  Value limitVotes = Value.EMPTY;

  /** Whether the state has only a part of a backup. */
  boolean partial;

  /** Gets the effects of commands while they are recorded; else null. Not replicated. */
  @Nullable ValueWriter effects;

  final SizeEstimate size = new SizeEstimate();
  final FullState full = new FullState();

  /** By the name of a command, how many of them were followed by a test of the state. */
  final Map<String, Integer> tests = new TreeMap<>();

  Timers timers = new Timers();
  Events events = new Events();
  final AgreedTime time = new AgreedTime();
  final ProposalVotes proposals = new ProposalVotes();
  final SwitchOutcome outcome = new SwitchOutcome();

  Frame() {}

  private static Value header(int format) {
    return Value.of(new byte[] {(byte) 0x82, (byte) format, (byte) 0x82, 0x5a});
  }

  /** Records the timers and events of the next commands, until {@link #takeEffects}. */
  public void recordEffects() {
    effects = new ValueWriter();
  }

  /** The recorded effects; empty if there were none. */
  public Value takeEffects() {
    Value all = effects == null ? Value.EMPTY : effects.toValue();
    effects = null;
    return all;
  }

  /** Repeats the result of {@link #takeEffects}. */
  public void redo(Value recorded) {
    CommandContext.redo(new ValueReader(recorded), this);
  }

  boolean hasShape() {
    return shape.length() > 0;
  }

  /** Whether the group can take a proposal of this kind. A state may only replace an unused one. */
  boolean admits(ProposalVotes.Kind kind) {
    return switch (kind) {
      case RESTORE -> blank && backup.length() == 0;
      case FOUND -> blank && !founded && !partial;
      case SWITCH -> !partial;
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
    if (!begun && !hasShape() && rules.equals(StoredRules.NONE)) {
      return Value.EMPTY;
    }
    ValueWriter out =
        new ValueWriter()
            .putByte(foundsFirst ? 2 : begun ? 1 : 0)
            .putByte(blank ? 1 : 0)
            .putByte(founded ? 1 : 0)
            .putInt(version)
            .putValue(shape)
            .putValue(backup)
            .putLong(position)
            .putValue(timers.encode());
    time.put(out);
    proposals.put(out);
    Control.put(out.putLong(compared), comparing);
    int format = format();
    if (format >= FORMAT_WITH_RULES) {
      out.putByte(
          (rules.limitsState() ? LIMITS : 0)
              | (outcome.isOpen() ? OUTCOME : 0)
              | (rules.undo() && rules.resetsTime() ? RESETS : 0));
    }
    if (rules.resetsTime()) {
      time.putResets(out);
    }
    if (outcome.isOpen()) {
      outcome.put(out);
    }
    if (rules.limitsState()) {
      size.put(out.putValue(limitVotes).putByte(partial ? 1 : 0));
    }
    if (rules.undo()) {
      full.put(out);
      out.putInt(tests.size());
      tests.forEach((name, count) -> out.putValue(Value.of(name)).putInt(count));
    }
    return new ValueWriter()
        .putBytes(header(format))
        .putValue(out.putBytes(events.encode()).toValue())
        .toValue();
  }

  private int format() {
    if (rules.undo()) {
      return FORMAT_WITH_UNDO;
    }
    return rules.resetsTime()
        ? FORMAT_WITH_RULES
        : rules.limitsState() ? FORMAT_WITH_LIMITS : FORMAT;
  }

  static Value join(Value prefix, Value state) {
    return prefix.length() == 0 ? state : Parts.join(List.of(prefix, state));
  }

  /** The frame of a snapshot of either format. */
  static Frame of(Value snapshot) {
    Frame frame = new Frame();
    if (isFramed(snapshot)) {
      ValueReader in = new ValueReader(bytesOf(snapshot));
      int beginning = in.takeByte();
      frame.begun = beginning > 0;
      frame.foundsFirst = beginning == 2;
      frame.blank = in.takeByte() == 1;
      frame.founded = in.takeByte() == 1;
      frame.version = in.takeInt();
      frame.shape = Control.takeCopy(in);
      frame.backup = Control.takeCopy(in);
      frame.position = in.takeLong();
      frame.timers = Timers.decode(in.takeValue());
      frame.time.take(in);
      frame.proposals.take(in);
      frame.compared = in.takeLong();
      frame.comparing = Control.takeReplicas(in);
      int format = snapshot.byteAt(1);
      int sections = format >= FORMAT_WITH_RULES ? in.takeByte() : 0;
      frame.rules =
          new StoredRules(
              (sections & LIMITS) != 0 || format == FORMAT_WITH_LIMITS,
              (sections & RESETS) != 0 || format == FORMAT_WITH_RULES,
              format == FORMAT_WITH_UNDO);
      if (frame.rules.resetsTime()) {
        frame.time.takeResets(in);
      }
      if ((sections & OUTCOME) != 0) {
        frame.outcome.take(in);
      }
      if (frame.rules.limitsState()) {
        frame.limitVotes = Control.takeCopy(in);
        frame.partial = in.takeByte() == 1;
        frame.size.take(in);
      }
      if (frame.rules.undo()) {
        frame.full.take(in);
        for (int left = in.takeInt(); left > 0; left--) {
          frame.tests.put(in.takeValue().asText(), in.takeInt());
        }
      }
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
    if (snapshot.length() > 1
        && snapshot.byteAt(0) == HEADER.byteAt(0)
        && snapshot.byteAt(1) > FORMAT_WITH_UNDO) {
      throw new IllegalArgumentException(
          "the format has version " + snapshot.byteAt(1) + ", but this Remora reads 1 to 5");
    }
    return snapshot.length() > HEADER.length()
        && snapshot.byteAt(1) >= FORMAT
        && snapshot.slice(0, HEADER.length()).equals(header(snapshot.byteAt(1)));
  }

  private static Value bytesOf(Value snapshot) {
    return new ValueReader(snapshot.slice(HEADER.length(), snapshot.length() - HEADER.length()))
        .takeValue();
  }
}
