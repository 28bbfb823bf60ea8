package org.remora.crash.log.context;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Membership;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;

/**
 * A replica's connections to the memories. A memory that restarts without its contents counts as a
 * different memory, called a new incarnation. For each memory, this class connects to the
 * incarnation that the log's current configuration names.
 *
 * <p>On backends that have such restarts ({@link Memory#incarnation}), the log's first entry names
 * the incarnations that the log begins with. Later entries name each incarnation that replaces
 * another. Until a replica has found the first entry, it uses whichever incarnations answer. It
 * then switches to the named ones. Before the switch, a leader could mistake an emptied memory for
 * an empty log, and begin a second log. To prevent that, a leader proposes a new first entry only
 * after it has read all memories, not just a majority, and found no first entry ({@code
 * LeaderTerm}).
 */
public final class Memories {
  private final LogContext core;
  private final ProcessContext process;

  /** The members named by an entry that was found and is not learned yet; null if there is none. */
  private @Nullable Configuration found;

  /** For the status only. */
  @Forgettable private ProcessSet emptiedBefore = ProcessSet.none();

  private boolean majorityLost;
  private final List<WatchedMemory> watched = new ArrayList<>();

  /** Connects to no memory before it is asked for one. */
  public Memories(LogContext core) {
    this.core = core;
    process = core.process();
  }

  /**
   * The members, as far as this process knows. After the loss of a majority these are the
   * incarnations that answer now, until an entry is found that names the new members.
   */
  public Configuration members() {
    Configuration known = core.configuration();
    if (Membership.isNamed(known) && !majorityLost) {
      return known;
    }
    Configuration named = found;
    if (named != null && !(majorityLost && lacksMajority(named))) {
      return named;
    }
    return majorityLost
        ? new Configuration(known.index(), known.replicas(), known.memories())
        : known;
  }

  /**
   * An entry was found that names the members, while none are known, or none that can decide. From
   * now on only those that it names count.
   *
   * @return false if those cannot decide either
   */
  public boolean found(Value batch) {
    Value answering = Command.decodeAll(batch).get(0).payload();
    Configuration named =
        Membership.with(core.configuration(), Membership.decodeIncarnations(answering), 0);
    if (majorityLost && lacksMajority(named)) {
      return false;
    }
    found = named;
    return true;
  }

  /** Checks which members have restarted without their contents, and whether a majority has. */
  public void look() {
    for (int i = 0; i < watched.size(); i++) {
      watched.get(i).isTrusted(); // also checks a memory that this replica does not use at present
    }
    if (Membership.isNamed(core.configuration()) && !majorityLost) {
      found = null;
    }
    emptiedBefore = emptied();
    majorityLost = Membership.isNamed(core.configuration()) && lacksMajority(core.configuration());
  }

  /** The members that the last {@link #look} has found emptied. Does not use the process. */
  public ProcessSet emptiedBefore() {
    return emptiedBefore;
  }

  /** Whether the last {@link #look} has found that. Then these members can decide nothing more. */
  public boolean isMajorityLost() {
    return majorityLost;
  }

  private boolean lacksMajority(Configuration named) {
    int deciding = named.deciding().size();
    return deciding - emptied(named).size() < core.rules().quorum(deciding);
  }

  /** The members that have restarted without their contents; none if the members are unknown. */
  public ProcessSet emptied() {
    Configuration known = core.configuration();
    return Membership.isNamed(known) ? emptied(known) : ProcessSet.none();
  }

  private ProcessSet emptied(Configuration named) {
    // No streams: a follower that polls comes here at each look.
    ProcessSet deciding = named.deciding();
    ProcessSet emptied = ProcessSet.none();
    for (int m = 1; m <= process.memories(); m++) {
      if (deciding.contains(m)
          && process.memory(m, Membership.incarnation(named, m)).successor() != null) {
        emptied = emptied.union(ProcessSet.of(m));
      }
    }
    return emptied;
  }

  /**
   * The deciding memories that this process knows how to reach. There may be others, because its
   * own settings can be older than the membership. They count in every majority, but never answer
   * here.
   */
  public ProcessSet reachable(Configuration configuration) {
    return ProcessSet.of(
        configuration.deciding().stream().filter(m -> m <= process.memories()).toArray());
  }

  /** The connection to a memory. */
  public Memory connection(int memory) {
    long incarnation = Membership.incarnation(members(), memory);
    return watch(
        incarnation == 0 || !core.rules().tellsIncarnationsApart()
            ? newest(process.memory(memory))
            : process.memory(memory, incarnation));
  }

  /** The one {@link WatchedMemory} of a client's incarnation, if that can go back at all. */
  private Memory watch(Memory client) {
    if (client.connection() == 0) {
      return client;
    }
    for (int i = 0; i < watched.size(); i++) {
      WatchedMemory known = watched.get(i);
      if (known.number() == client.number() && known.incarnation() == client.incarnation()) {
        if (known.successor() != null && client.successor() == null) {
          watched.set(i, known.through(client)); // perhaps the same copy was restored again
        }
        return watched.get(i);
      }
    }
    watched.removeIf(known ->
        known.successor() != null
            && known.incarnation() != Membership.incarnation(core.configuration(), known.number()));
    WatchedMemory made = new WatchedMemory(core, client, new Evidence());
    watched.add(made);
    return made;
  }

  /** The incarnation that answers now in place of this one, which may be itself. */
  public static Memory newest(Memory connection) {
    Memory newest = connection;
    for (Memory next = connection.successor(); next != null; next = next.successor()) {
      newest = next;
    }
    return newest;
  }
}
