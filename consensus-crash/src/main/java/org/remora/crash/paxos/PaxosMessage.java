package org.remora.crash.paxos;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages of Paxos. Each consists of one byte for the kind of message, the proposal number,
 * and a {@link Slot}. A slot holds an acceptor's state: its promise, and the proposal that it
 * accepted (number and value).
 */
sealed interface PaxosMessage {
  /** The number of the proposal that it belongs to. */
  long proposal();

  /** The slot that it carries beside the number; {@link Slot#NONE} if there is none. */
  default Slot slot() {
    return Slot.NONE;
  }

  /** Phase 1a: promise to accept nothing below {@code proposal}, and say what you have accepted. */
  record Prepare(long proposal) implements PaxosMessage {}

  /** Phase 1b: promised; {@code slot} holds what was accepted last. */
  record Promise(long proposal, Slot slot) implements PaxosMessage {}

  /** Phase 2a: accept the value that {@code slot} holds. */
  record Accept(long proposal, Slot slot) implements PaxosMessage {
    Accept(long proposal, Value value) {
      this(proposal, Slot.accepted(proposal, value));
    }
  }

  /** Phase 2b: accepted. */
  record Accepted(long proposal) implements PaxosMessage {}

  /** Rejects phase 1a or 2a: {@code slot} holds the higher number that was promised. */
  record Rejected(long proposal, Slot slot) implements PaxosMessage {}

  /**
   * Announces a run of the sender, whose random negative number is {@code proposal}. The answer is
   * {@link RanBefore} or {@link FirstRun}.
   */
  record Hello(long proposal) implements PaxosMessage {}

  /** Answers a {@link Hello}: another run of its sender has announced itself before. */
  record RanBefore(long proposal) implements PaxosMessage {}

  /** Answers a {@link Hello}: no other run of its sender has announced itself. */
  record FirstRun(long proposal) implements PaxosMessage {}

  /** The message as bytes. */
  default Value encode() {
    Slot slot = slot();
    return slot.encodeTo(new ValueWriter().putByte(kind()).putLong(proposal())).toValue();
  }

  private int kind() {
    return switch (this) {
      case Prepare _ -> 1;
      case Promise _ -> 2;
      case Accept _ -> 3;
      case Accepted _ -> 4;
      case Rejected _ -> 5;
      case RanBefore _ -> 6;
      case Hello _ -> 7;
      case FirstRun _ -> 8;
    };
  }

  /** The message of these bytes. */
  static PaxosMessage decode(Value message) {
    ValueReader reader = new ValueReader(message);
    int kind = reader.takeByte();
    long proposal = reader.takeLong();
    Slot slot = Slot.decodeFrom(reader);
    reader.end();
    return switch (kind) {
      case 1 -> new Prepare(proposal);
      case 2 -> new Promise(proposal, slot);
      case 3 -> new Accept(proposal, slot);
      case 4 -> new Accepted(proposal);
      case 5 -> new Rejected(proposal, slot);
      case 6 -> new RanBefore(proposal);
      case 7 -> new Hello(proposal);
      case 8 -> new FirstRun(proposal);
      default -> throw new MalformedValueException("unknown kind of Paxos message: " + kind);
    };
  }
}
