package org.remora.group.service;

import java.util.BitSet;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The commands with which members manage their service: {@link #MARK}, a kind, the replica, and the
 * kind's fields.
 */
final class Control {
  /** Format 2 of a request. Alone, it is the question that has an empty answer. */
  static final Value MARK = Value.of(new byte[] {(byte) 0x83, 2});

  /** The question that finds a machine behind a wrapper. It is never sent. */
  static final Value PROBE = Value.of("Remora: does this state machine wrap a typed service?");

  /**
   * Begins to keep a {@link Frame}. Has a byte that says whether the sender has seen no command.
   */
  static final int BEGIN = 1;

  /** Has a {@link ProposalVotes.Vote}, or nothing to withdraw one. */
  static final int VOTE = 2;

  /** Has the next part of the chosen {@link Proposal}. */
  static final int PART = 3;

  /** Has a report for {@link AgreedTime}. */
  static final int CLOCK = 4;

  /**
   * Asks for a snapshot. A slow Byzantine log would not reach a checkpoint for a long time. A full
   * state is also measured then. It may have a report for {@link SwitchOutcome} instead.
   */
  static final int COMPARE = 5;

  /** Stands for the log's entry that switches the limits on. It counts only from {@link #LOG}. */
  static final Value LIMITS_ON = Value.of(new byte[] {-1, 'o', 'n'});

  /** The same for {@link org.remora.memory.release.Release#SERVICE_RULES}. */
  static final Value RULES_ON = Value.of(new byte[] {-1, 'r', 'u'});

  /** The same for {@link org.remora.memory.release.Release#UNDO}. */
  static final Value UNDO_ON = Value.of(new byte[] {-1, 'u', 'n'});

  /** No log names this sender. */
  static final Origin LOG = Origin.replica(Integer.MAX_VALUE);

  static final int HASH_BYTES = 32;

  /** No command has more bytes, besides its set of replicas or its part's content. */
  static final int OVERHEAD_BYTES = 64;

  private Control() {}

  static boolean is(Value command) {
    return command.length() > 2
        && command.byteAt(1) == MARK.byteAt(1)
        && command.byteAt(0) == MARK.byteAt(0)
        && command.byteAt(2) >= BEGIN
        && command.byteAt(2) <= COMPARE;
  }

  /** Whether it is one of these commands, or could be a vote on the state limit. */
  static boolean isForMembers(Value command) {
    return is(command) || (command.length() > 0 && command.byteAt(0) == LIMITS_ON.byteAt(0));
  }

  static ValueWriter of(int kind, int replica) {
    return new ValueWriter().putBytes(MARK).putByte(kind).putInt(replica);
  }

  static ValueWriter put(ValueWriter out, ProcessSet replicas) {
    BitSet bits = new BitSet();
    replicas.stream().forEach(bits::set);
    return out.putValue(Value.of(bits.toByteArray()));
  }

  static ProcessSet takeReplicas(ValueReader in) {
    BitSet bits = BitSet.valueOf(in.takeValue().toBytes());
    if (bits.get(0) || bits.length() > 1024) {
      throw new MalformedValueException("a set of replicas is malformed");
    }
    return ProcessSet.of(bits.stream().toArray());
  }

  /** A copy, because a slice would keep its whole snapshot or entry in memory. */
  static Value takeCopy(ValueReader in) {
    Value value = in.takeValue();
    return value.isBottom() ? value : Value.of(value.toBytes());
  }
}
