package org.remora.crash.log.catchup;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.context.AdaptiveTimeout;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.leader.QuorumMonitor;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;

/**
 * Learns decided entries while this replica does not lead. It polls one memory, called its home,
 * starting at the first index that it has not learned. It polls often while new entries arrive, and
 * less often while none do. While the whole group is idle it polls only once a second: the leader
 * then wakes it with its first decision. The follower switches to another memory if its home is
 * silent, or lacks entries that a leader has reported as decided.
 *
 * <p>Reading one memory is enough. Leaders report up to which index the log is decided. The
 * follower accepts an entry if such a report covers its index, and the entry's proposal number is
 * at least that of the reporting leader. The class {@link CommitTracker} has the proof.
 *
 * <p>A memory stores entries in a ring buffer. If a later entry has overwritten the entry that this
 * replica needs next, the replica has fallen behind. It then fetches the missing entries from
 * another replica ({@link Transfer}).
 */
final class Follower {
  /** The part that owns this one. */
  interface Owner {
    /** Whether entries may be learned from others, because there is no own term. */
    boolean follows();

    /** Whether nothing may be learned from the memories, because the log is being founded anew. */
    boolean holdsFollower();

    /** A leader has said that all entries up to {@code upTo} are decided. */
    void claimed(long proposal, long upTo);

    /** The next entry is decided: applies it. */
    void decide(long index, Value batch);

    /** The next entry was found in a memory, and may be decided or not. */
    void found(Value batch);

    /** This replica misses entries that it may not find in the memories. */
    void behind();

    /** Whether another replica is sending the missing entries. */
    boolean hasSource();

    /** Continues a resize, or the recovery after a loss. To be called regularly. */
    void continueChanges();

    /** Looks for the leader if none is known. To be called regularly. */
    void seekLeader();

    /** Whether no replica has had work for a while. The end of that calls {@link #wake}. */
    boolean isIdle();
  }

  private static final int FEW = 4;

  /** The time between two polls while the group is idle. */
  private static final long IDLE_NANOS = 1_000_000_000;

  /** The longest timeout, in {@code silenceNanos}. */
  private static final int SILENCES_MAX = 128;

  /**
   * A local memory gets so many timeouts to be reached by the leader, and is tried again as long
   * after it was left.
   */
  private static final int RETURN_SILENCES = 20;

  /**
   * The most entries of one read, and about the most bytes, going by the size of the entries read
   * last.
   */
  private static final int MANY = 256;

  private static final int READ_BYTES_MAX = 192 * 1024;

  private final LogContext core;
  private final Owner owner;
  private final Memories memories;
  private final CommitTracker commits;
  private final LogSettings.Timing timing;
  private int home;

  /** How long a memory may take to answer, or to get an entry that is decided. */
  private final AdaptiveTimeout timeout;

  private long[] askedAt = {};
  private boolean[] asked = {};

  /** The incarnation that was asked. One that replaces it does not owe the answer. */
  private long[] askedOf = {};

  /** How many entries the next read asks for; more than {@link #FEW} while they come fast. */
  private int count = FEW;

  /** How many entries were learned since the last tick. */
  private long learned;

  /**
   * Whether the leader probably writes the missing entries to the local memory, as after a restart.
   */
  private boolean isFilled = true;

  /** Whether this run has learned nothing yet. It does not know then how much it lacks. */
  @Forgettable private boolean isStarting = true;

  private long interval;
  private long stalledSince = -1;
  private Clock.@Nullable Timer timer;

  /** For the status only. */
  @Forgettable private boolean cutOff;

  Follower(LogContext core, Owner owner, Memories memories, CommitTracker commits) {
    this.core = core;
    this.owner = owner;
    this.memories = memories;
    this.commits = commits;
    timing = core.settings().timing();
    timeout = new AdaptiveTimeout(core, 1, SILENCES_MAX);
    grow();
    interval = timing.pollNanos();
    home = 1 + (core.process().self() - 1) % core.process().memories();
  }

  /** Begins to read, or goes on. */
  void start() {
    if (timer == null && !owner.holdsFollower()) {
      interval = timing.pollNanos();
      tick();
    }
  }

  boolean isPolling() {
    return timer != null;
  }

  /** Whether no memory has answered for long. */
  boolean isCutOff() {
    return cutOff;
  }

  void stop() {
    cutOff = false;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  /** Returns to frequent polls. */
  void wake() {
    if (timer != null) {
      timer.cancel();
      interval = timing.pollNanos();
      timer = core.after(interval, this::tick);
    }
  }

  /** Reads now, because an entry was said to be decided. */
  void hurry() {
    if (timer != null) {
      interval = timing.pollNanos();
      read();
    }
  }

  /**
   * Whether many entries are on their way to the local memory. Fetching them would send them twice.
   */
  boolean awaitsMemory() {
    return isFilled
        && isPolling()
        && core.decided() > 0
        && (isStarting || commits.highest() - core.decided() > core.settings().window())
        && isOwn(home);
  }

  /** The missing entries will not be written to the local memory. */
  void awaitNothing() {
    isFilled = false;
  }

  /** An entry was learned. */
  void progressed() {
    isStarting &= !isPolling(); // The store's own entries come before.

    if (stalledSince >= 0) {
      timeout.measured(core.process().clock().now() - stalledSince);
    }
    stalledSince = -1;
  }

  private void tick() {
    memories.look();
    owner.continueChanges();
    owner.seekLeader();
    learned = 0;
    preferLocalMemory();
    read();
    boolean rests = owner.isIdle() && commits.highest() <= core.decided();
    timer = core.after(rests ? Math.max(interval, IDLE_NANOS) : interval, this::tick);
    interval = Math.min(2 * interval, timing.pollNanosMax());
  }

  /** Returns to the memory on this machine, some time after it was silent or lacked entries. */
  private void preferLocalMemory() {
    int own = core.process().self();
    if (home != own
        && own < asked.length
        && memories.members().deciding().contains(own)
        && !isAsked(own)
        && isOwn(own)
        && core.process().clock().now() - askedAt[own] >= RETURN_SILENCES * timing.silenceNanos()) {
      home = own;
    }
  }

  private void read() {
    long now = core.process().clock().now();
    if (commits.highest() <= core.decided() || owner.hasSource()) {
      stalledSince = -1;
    } else if (stalledSince < 0) {
      stalledSince = now;
    } else if (isOverdue(now - stalledSince)) {
      stalledSince = now;
      moveOn();
      owner.behind();
    }
    if ((isAsked(home) && isOverdue(now - askedAt[home]))
        || !memories.members().deciding().contains(home)) {
      moveOn();
    }
    // A silent home stays the home only if all other memories owe an answer, too.
    cutOff = isAsked(home) && (now - askedAt[home]) / QuorumMonitor.LOOKS >= timing.silenceNanos();
    // A read would share the link with the transfer, and bring the same entries or useless ones.
    // Also, a snapshot's history is comparable only at the entry at which it was requested.
    if (isAsked(home) || owner.hasSource()) {
      return;
    }
    int memory = home;
    ask(memory);
    askedAt[memory] = now;
    long first = core.decided() + 1;
    Layout layout = core.layout();
    int entries = layout.inARow(first, count);
    memories
        .connection(memory)
        .readRangeFrom(
            first, // an entry begins with its index; the earlier ones are learned already
            layout.region,
            layout.registerOf(first),
            2 * entries,
            (outcome, registers) -> {
              asked[memory] = false;
              if (outcome == Outcome.ACK && owner.follows() && core.knows(memory, registers)) {
                if (core.decided() < first && !isOwn(memory)) {
                  timeout.measured(core.process().clock().now() - now);
                }
                if (owner.hasSource()) {
                  return; // A transfer began during this read, and must start from this entry.
                }
                long before = core.decided();
                int there = take(first, registers);
                isFilled |= there > 0 && core.decided() > before && isOwn(memory);
                if (core.decided() < first && !isAsked(memory)) {
                  lookFurther(memory, first, registers.size() / 2, there);
                }
              }
            });
  }

  /** The number counts too, because behind a local proxy all memories look local. */
  private boolean isOwn(int memory) {
    return memory == core.process().self() && memories.connection(memory).isLocal();
  }

  private boolean isOverdue(long waited) {
    return waited >= timeout.nanos()
        && (!awaitsMemory() || waited / RETURN_SILENCES >= timing.silenceNanos());
  }

  private boolean isAsked(int memory) {
    return asked[memory] && askedOf[memory] == Membership.incarnation(memories.members(), memory);
  }

  private void ask(int memory) {
    asked[memory] = true;
    askedOf[memory] = Membership.incarnation(memories.members(), memory);
  }

  /**
   * Called when a read has brought nothing new. If all entries that it could bring are there, only
   * later ones say whether they are decided. That happens at the end of the ring, and if the leader
   * has more entries outstanding than one read may return. The next entry says it if few are
   * outstanding. The one that is a window after the last of these says it in any case: when the
   * leader proposed it, it had decided all of these.
   */
  private void lookFurther(int memory, long first, int entries, int there) {
    int window = core.settings().window();
    long next = first + entries;
    if (there == entries && entries <= window) {
      readClaim(memory, next, next - 1 + window);
    } else if (entries == 1) {
      readClaim(memory, next, next);
    }
  }

  /**
   * Reads an entry for what it says about the decision of earlier ones. If that is nothing new,
   * reads the entry {@code further}, too.
   */
  private void readClaim(int memory, long index, long further) {
    ask(memory);
    memories
        .connection(memory)
        .readRangeFrom(
            core.decided() + 1,
            core.layout().region,
            core.layout().registerOf(index),
            2,
            (outcome, registers) -> {
              asked[memory] = false;
              if (outcome == Outcome.ACK && owner.follows() && core.knows(memory, registers)) {
                long before = commits.highest();
                for (Value register : registers) {
                  Entry entry = Entry.decode(register);
                  if (entry != null) {
                    owner.claimed(entry.proposal(), entry.decidedUpTo());
                  }
                }
                if (commits.highest() > before) {
                  read();
                } else if (index < further) {
                  readClaim(memory, further, further);
                }
              }
            });
  }

  /** Switches to reading from another memory, if there is one without a pending read. */
  private void moveOn() {
    int known = core.process().memories();
    for (int i = 1; i <= known; i++) {
      int other = 1 + (home - 1 + i) % known;
      if (!isAsked(other) && memories.members().deciding().contains(other)) {
        home = other;
        return;
      }
    }
  }

  /** How many entries to read at once where entries are as large as these. */
  private static int most(List<Value> registers) {
    long bytes = 0;
    int entries = 0; // positions that are empty, or were omitted, say nothing about the size
    for (int i = 0; i < registers.size(); i += 2) {
      int both = registers.get(i).length() + registers.get(i + 1).length();
      bytes += both;
      entries += both > 0 ? 1 : 0;
    }
    long most = entries == 0 ? MANY : (long) READ_BYTES_MAX * entries / bytes;
    return (int) Math.max(FEW, Math.min(MANY, most));
  }

  /** Returns how many of the read entries are there, from the first on; −1 if it is behind. */
  private int take(long first, List<Value> registers) {
    long before = core.decided();
    int entries = registers.size() / 2;
    int there = learn(first, registers);
    if (there < 0) {
      return there;
    }
    boolean goesOn = there == entries && entries >= FEW;
    if (goesOn || count > FEW) {
      // Each entry says that earlier ones are decided. So the claims of this read cover most of its
      // entries, which otherwise would have to be read again.
      learn(first, registers);
    }
    long more = core.decided() - before;
    learned += more;
    if (more > 0) {
      interval = timing.pollNanos();
    }
    if (goesOn) {
      int last = count;
      if (entries == last) { // otherwise the ring ends here, and asking for more brings no more
        count = Math.min(2 * last, most(registers));
      }
      if (more > 0 || count > last) {
        read();
      }
    } else if (more > 0) {
      // As many as since the last tick, those that are not decided yet, and room for a few more. So
      // one read is enough in most intervals, and brings few old entries.
      long next = learned + learned / 4 + (first + there - 1 - core.decided()) + 1;
      count = (int) Math.max(FEW, Math.min(next, most(registers)));
      if (core.decided() == first + entries - 1) {
        read();
      }
    } else {
      count = FEW;
    }
    return there;
  }

  /**
   * Learns the entries that are known to be decided. Returns how many of the read ones are there,
   * from the first on; −1 if this replica is behind.
   */
  private int learn(long first, List<Value> registers) {
    int there = 0;
    for (int i = 0; i < registers.size() / 2; i++) {
      Entry a = Entry.decode(registers.get(2 * i));
      Entry b = Entry.decode(registers.get(2 * i + 1));
      long index = first + i;
      Entry newest = null;
      for (int register = 0; register < 2; register++) {
        Entry entry = register == 0 ? a : b;
        if (entry == null) {
          continue;
        }
        owner.claimed(entry.proposal(), entry.decidedUpTo());
        if (entry.index() == index && (newest == null || entry.proposal() > newest.proposal())) {
          newest = entry;
        }
        if (entry.index() > index && index > core.decided()) {
          owner.behind();
          return -1;
        }
      }
      there += newest != null && there == i ? 1 : 0;
      if (newest != null && there == 0 && first > core.decided()) {
        // This memory has a later entry, so the leader has probably skipped the next one here.
        awaitNothing();
      }
      // Entries that were learned in between, from a message, are skipped.
      if (newest != null && index == core.decided() + 1) {
        if (commits.decides(index, newest.proposal())) {
          owner.decide(index, newest.batch());
        } else {
          owner.found(newest.batch());
        }
      }
    }
    return there;
  }

  /** Makes room for the machines that were added. */
  void grow() {
    asked = Arrays.copyOf(asked, core.process().memories() + 1);
    askedAt = Arrays.copyOf(askedAt, asked.length);
    askedOf = Arrays.copyOf(askedOf, asked.length);
  }
}
