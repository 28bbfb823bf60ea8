package org.remora.group;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.LimitSetting;
import org.remora.group.service.Voters;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A replicated limit on the size of a state machine. Each replica votes through the log, by its
 * heap or by the group's setting {@code state-limit}. The votes are part of the state, so all
 * replicas refuse the same commands.
 *
 * <p>On the crash log the smallest vote is the limit. Among liars there is no limit without f + 1
 * votes, and the smallest counts only down to a floor that f + 1 replicas name. So liars can
 * neither take all room away, nor raise the limit above that floor and the smallest correct vote.
 *
 * <p>Without votes there is no limit, and snapshots have no additional bytes. Any thread may call
 * {@link #size} and {@link #bytes}; the other methods are for the state machine.
 */
public final class StateLimit {
  /** Begins a vote, and the votes in a snapshot. The last byte is the version of both formats. */
  private static final Value MARK = Value.of(new byte[] {-1, 'l', 'i', 'm', 'i', 't', 0, 1});

  private static final int VOTE_BYTES = Integer.BYTES + 3 * Long.BYTES;
  static final long NONE = Long.MAX_VALUE;

  /** Kept results take this part of the smallest heap. Replicas with another one would differ. */
  private static final int RESULT_DIVISOR = 16;

  private final NavigableMap<Integer, Vote> votes = new TreeMap<>();

  private Voters voters = Voters.TRUSTED;

  /** The smallest heap among the votes; 0 without one. */
  private long heap;

  private volatile long size;
  private volatile long limit = NONE;

  /** Whether growth was refused since the last {@link #takeRefused}. Not replicated. */
  private boolean refused;

  /** Creates a limit without votes. */
  public StateLimit() {}

  /**
   * A state machine with a limit. Its {@link Member} votes, and warns when the state grows large.
   * No command or snapshot of its own may begin with the byte 255.
   */
  public interface Machine extends StateMachine {
    /** The limit, always the same object. */
    StateLimit stateLimit();
  }

  /**
   * A typed service has refused a command, because its state is full. The command's sender gets a
   * {@link org.remora.crash.log.CommandFailedException} whose message begins with this class's
   * name.
   */
  public static final class FullException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    /** An exception with the size and the cure. */
    public FullException(String detail) {
      super("the state is full, with " + detail);
    }
  }

  /**
   * The vote of one replica.
   *
   * @param bytes the limit that it asks for
   * @param floor among liars, the smallest limit that it accepts from another replica
   * @param heap the size of its heap
   */
  record Vote(long bytes, long floor, long heap) {
    /** Withdraws a vote. */
    static final Vote ABSENT = new Vote(0, 0, 0);

    private static Vote take(ValueReader reader) {
      return new Vote(reader.takeLong(), reader.takeLong(), reader.takeLong());
    }

    private ValueWriter put(int replica, ValueWriter writer) {
      return writer.putInt(replica).putLong(bytes).putLong(floor).putLong(heap);
    }

    Value command(int replica) {
      return put(replica, new ValueWriter().putBytes(MARK)).toValue();
    }
  }

  /**
   * Names the number of replicas of a Byzantine log to a new machine, and returns the machine. A
   * {@link Member} does that itself. Call it for a machine that runs without one, if any replica of
   * its group votes: otherwise it rejects the votes, and its state differs.
   */
  public static StateMachine amongLiars(StateMachine machine, int replicas) {
    return amongLiars(machine, ProcessSet.all(Math.max(0, replicas)));
  }

  /** As above, with the replicas' numbers. These have gaps where machines were removed. */
  public static StateMachine amongLiars(StateMachine machine, ProcessSet replicas) {
    machine.feature(Machine.class).ifPresent(limited -> limited.stateLimit().amongLiars(replicas));
    machine.feature(CheckedMachine.class).ifPresent(checked -> checked.amongLiars(replicas));
    return machine;
  }

  /** As {@link #amongLiars(StateMachine, ProcessSet)}, for this limit alone. */
  public void amongLiars(ProcessSet replicas) {
    voters = Voters.of(replicas);
  }

  /**
   * A value for {@link StateMachine#keptResultBytesMax}: a sixteenth of the smallest heap that a
   * replica has named in its vote; 0 without votes.
   */
  public long keptResultBytes() {
    return heap / RESULT_DIVISOR;
  }

  /** The size of the state in bytes, as the machine estimates its need for heap. */
  public long size() {
    return size;
  }

  /** Records the size. It must follow from the state alone, not from the JVM or the history. */
  public void setSize(long bytes) {
    size = bytes;
  }

  /** The limit in bytes; empty if there is none. */
  public OptionalLong bytes() {
    long now = limit;
    return now == NONE ? OptionalLong.empty() : OptionalLong.of(now);
  }

  /** Whether the state may grow by so many bytes. It may always shrink or keep its size. */
  public boolean admits(long growth) {
    boolean fits = growth <= 0 || growth <= limit - size;
    refused |= !fits;
    return fits;
  }

  /** The message for a client whose command was not admitted. It is equal at all replicas. */
  public String refusal() {
    return "the state is full: it has "
        + size
        + " bytes, and this change would exceed its limit of "
        + limit
        + ". Delete data, or raise the members' heaps or 'state-limit'";
  }

  /** Applies a command if it is a vote, and returns whether it is one. Clients have no vote. */
  public boolean apply(Origin sender, Value command) {
    if (command.length() != MARK.length() + VOTE_BYTES || !isMarked(command)) {
      return false;
    }
    ValueReader reader = new ValueReader(from(command, MARK.length()));
    int replica = reader.takeInt();
    if (!voters.mayVoteAs(sender, replica)) {
      return false;
    }
    Vote vote = Vote.take(reader);
    if (vote.equals(Vote.ABSENT)) {
      votes.remove(replica);
    } else {
      votes.put(replica, vote);
    }
    count();
    return true;
  }

  private void count() {
    List<Vote> valid =
        votes.entrySet().stream()
            .filter(vote -> voters.count(vote.getKey()))
            .map(Map.Entry::getValue)
            .toList();
    long least = valid.stream().mapToLong(Vote::bytes).min().orElse(NONE);
    heap = valid.stream().mapToLong(Vote::heap).min().orElse(0);
    limit = Math.max(voters.limit(least, valid.stream().map(Vote::floor)), LimitSetting.BYTES_MIN);
  }

  /** Returns the votes, followed by a snapshot or by its first part. */
  public Value prepend(Value snapshot) {
    if (votes.isEmpty()) {
      return snapshot;
    }
    ValueWriter writer =
        new ValueWriter(Math.addExact(prefixBytes(votes.size()), snapshot.length()))
            .putBytes(MARK)
            .putInt(votes.size());
    votes.forEach((replica, vote) -> vote.put(replica, writer));
    return writer.putBytes(snapshot).toValue();
  }

  /**
   * Replaces the votes by those in a result of {@link #prepend}, and returns the rest.
   *
   * @throws org.remora.memory.MalformedValueException if the votes are incomplete
   */
  public Value restore(Value snapshot) {
    votes.clear();
    Value rest = snapshot;
    if (isMarked(snapshot)) {
      ValueReader reader = new ValueReader(from(snapshot, MARK.length()));
      for (int left = reader.takeInt(); left > 0; left--) {
        votes.put(reader.takeInt(), Vote.take(reader));
      }
      rest = from(snapshot, prefixBytes(votes.size()));
    }
    count();
    return rest;
  }

  private static int prefixBytes(int votes) {
    return MARK.length() + Integer.BYTES + votes * VOTE_BYTES;
  }

  private static boolean isMarked(Value bytes) {
    return bytes.length() >= MARK.length() && bytes.slice(0, MARK.length()).equals(MARK);
  }

  private static Value from(Value bytes, int offset) {
    return bytes.slice(offset, bytes.length() - offset);
  }

  Map<Integer, Vote> votes() {
    return votes;
  }

  boolean takeRefused() {
    boolean was = refused;
    refused = false;
    return was;
  }
}
