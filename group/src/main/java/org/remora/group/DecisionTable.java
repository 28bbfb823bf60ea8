package org.remora.group;

import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.remora.group.service.Electorate;
import org.remora.group.service.Voters;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * The state of {@link Decisions#SERVICE}, or a field of another state, with the requests that
 * members and clients can send to it. {@link Decisions} states the guarantees.
 */
@SuppressWarnings("exports") // Programs need not name Electorate.
public final class DecisionTable implements Electorate {
  static final List<Class<?>> REQUESTS =
      List.of(Propose.class, Read.class, Forget.class, Answered.class);

  /** The heap that a decision needs besides its name and its value, rounded up. */
  private static final int DECISION_BYTES = 256;

  private static final int MEMBERS_MAX = 4_095;

  private final Map<String, Entry> entries = new TreeMap<>();

  /**
   * The bytes of the present decisions by {@link Decision#sender}, on the Byzantine log. It has no
   * zeros.
   */
  private final Map<Integer, Long> used = new TreeMap<>();

  private long senderBytes = 32 << 20;
  private long lastId;

  private static final class Entry {
    long id;
    Value value = Value.EMPTY;
    int sender;

    /** The members whose proposals were answered with this decision. */
    final BitSet answered = new BitSet(0);

    /** A bit for each replica that has asked to forget. A Byzantine log has at most 15. */
    int votes;

    Decision named(String name) {
      return new Decision(name, value, id, sender);
    }
  }

  /** An empty table, for a field of the state of a service {@link Service#withDecisions}. */
  public DecisionTable() {}

  /**
   * Sets how many bytes of decisions each replica and client of a Byzantine log may have proposed;
   * 32 MiB by default. A decision counts its value, twice its name's length, and 256 bytes. Call
   * this in a migration: {@code Decisions.SERVICE.version(2, table -> table.limitSenders(bytes))}.
   *
   * @throws IllegalArgumentException if the number is not positive
   */
  public void limitSenders(long bytes) {
    if (bytes < 1) {
      throw new IllegalArgumentException("a sender's bytes must be positive, not " + bytes);
    }
    senderBytes = bytes;
  }

  /**
   * Drops all that names a sender, because the numbers belong to others in another log. The present
   * decisions then count for no sender's limit. Only Remora calls this.
   */
  @Override
  public void clearVotes() {
    used.clear();
    for (Entry entry : entries.values()) {
      entry.votes = 0;
      entry.sender = 0;
      entry.answered.clear();
    }
  }

  /**
   * Decides a value, unless the name has a decision. The result is the name's decision.
   *
   * @param member the number of the proposing member; 0 for a client. The Byzantine log ignores it,
   *     and uses the signer
   */
  public record Propose(String name, Value value, int member)
      implements Command.WithOrigin<DecisionTable, Decision> {
    /**
     * Checks the proposal.
     *
     * @throws IllegalArgumentException if the value is ⊥, or no group can have such a member
     */
    public Propose {
      Objects.requireNonNull(name, "name");
      if (value.isBottom()) {
        throw new IllegalArgumentException("⊥ cannot be proposed");
      }
      if (member < 0 || member > MEMBERS_MAX) {
        throw new IllegalArgumentException("no group has a member " + member);
      }
    }

    /** The proposal of a client. */
    public Propose(String name, Value value) {
      this(name, value, 0);
    }

    @Override
    public Decision applyTo(DecisionTable table, Origin sender, long index) {
      Entry entry = table.entries.get(name);
      if (entry == null) {
        entry = new Entry();
        entry.value = value;
        entry.sender = sender.kind() == Origin.Kind.CLIENT ? -sender.number() : sender.number();
        table.charge(entry.named(name), 1);
        entry.id = ++table.lastId;
        table.entries.put(name, entry);
      }
      // A liar must not mark another replica, whose late forget would then hit this decision.
      int answered = sender.kind() == Origin.Kind.TRUSTED ? member : sender.number();
      if (sender.kind() != Origin.Kind.CLIENT && answered > 0) {
        entry.answered.set(answered);
      }
      return entry.named(name);
    }
  }

  /** Asks for the decision of a name; empty if it has none. */
  public record Read(String name) implements Query<DecisionTable, Optional<Decision>> {
    /** Checks that the name is not null. */
    public Read {
      Objects.requireNonNull(name, "name");
    }

    @Override
    public Optional<Decision> answer(DecisionTable table) {
      return Optional.ofNullable(table.entries.get(name)).map(entry -> entry.named(name));
    }
  }

  /**
   * Asks to forget the decision with this name and {@linkplain Decision#id id}. The result says
   * whether that decision is gone. The Byzantine log refuses this command from a client.
   */
  public record Forget(String name, long id) implements Electorate.Vote<DecisionTable, Boolean> {
    /** Checks that the name is not null. */
    public Forget {
      Objects.requireNonNull(name, "name");
    }

    @Override
    public Boolean count(DecisionTable table, Origin sender, int replicas) {
      // Any number of clients may lie, so no number of their requests proves anything.
      if (sender.kind() == Origin.Kind.CLIENT) {
        throw new SecurityException(
            "a client of a Byzantine log cannot forget a decision: forget it at the replicas");
      }
      Entry entry = table.entries.get(name);
      // A request for another id leaves no trace. So it neither erases a later decision, nor takes
      // any memory.
      if (entry == null || entry.id != id) {
        return true;
      }
      if (sender.kind() == Origin.Kind.REPLICA) {
        entry.votes |= 1 << sender.number();
        if (!Voters.of(ProcessSet.all(replicas)).includeCorrect(Integer.bitCount(entry.votes))) {
          return false;
        }
      }
      table.entries.remove(name);
      table.charge(entry.named(name), -1);
      return true;
    }
  }

  /** Asks for the id of the decision that a member has got for its proposal; 0 if there is none. */
  record Answered(String name, int member) implements Query<DecisionTable, Long> {
    @Override
    public Long answer(DecisionTable table) {
      Entry entry = table.entries.get(name);
      if (entry != null && !entry.answered.get(member)) {
        throw new IllegalStateException(
            "member "
                + member
                + " has not proposed to the present decision of this name, which may be a later"
                + " one than it means to forget. To forget it all the same, read it and call"
                + " forget(decision)");
      }
      return entry == null ? 0 : entry.id;
    }
  }

  /** Each sender has a share of its own, so a liar can use up only that one. */
  private void charge(Decision decision, int sign) {
    int key = decision.sender();
    if (key == 0) {
      return;
    }
    long bytes = DECISION_BYTES + 2L * decision.name().length() + decision.value().length();
    long total = used.getOrDefault(key, 0L) + sign * bytes;
    if (sign > 0 && total > senderBytes) {
      throw new IllegalStateException(
          "the decisions that "
              + decision.proposer()
              + " has proposed would exceed its limit of "
              + senderBytes
              + " bytes. Forget some of them, or raise the limit with DecisionTable.limitSenders");
    }
    if (total == 0) {
      used.remove(key);
    } else {
      used.put(key, total);
    }
  }
}
