package org.remora.group;

import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.remora.crash.log.Replica;
import org.remora.group.StateLimit.Vote;
import org.remora.group.config.GroupFile;
import org.remora.group.config.LimitSetting;
import org.remora.group.database.DatabaseMachine;
import org.remora.group.service.VoteSender;
import org.remora.log.Origin;
import org.remora.log.internal.MemberName;
import org.remora.memory.ProcessSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica's vote on the {@link StateLimit} up to date, and warns of a large state. It sends
 * nothing while the votes are right. Runs on the event loop.
 */
final class LimitVoter {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long REFUSAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The heap for the program, the cache of entries, and waiting requests. */
  private static final long RESERVED_BYTES = 48 << 20;

  /**
   * The other heap has one share each for the state, for the older versions that a snapshot and a
   * transfer hold, and for the entries decided during a transfer. Two are for the ring and garbage.
   */
  private static final int SHARES = 6;

  /** The ring's part of the smallest heap. A leader with its memory needs up to four times that. */
  private static final int RING_DIVISOR = 16;

  private static final String CURE_OF_STORE =
      ". The key-value store has 'remora client list' and 'remora client delete --prefix'";

  private static final double WARNS_FROM = 0.8;
  private static final double WARNS_UNTIL = 0.7;

  /** A typed service's state may take this part of the other heap, because it streams snapshots. */
  private static final int TYPED_SHARES = 2;

  private final MemberParts member;
  private final StateLimit limit;
  private final long heap;
  private final VoteSender sender;
  private final Duties duties;

  /** The largest state that this heap holds safely. */
  private final long room;

  private final Vote wanted;
  private boolean hasWarned;
  private long refusedAt = Long.MIN_VALUE / 2;
  private OptionalLong logged = OptionalLong.empty();

  private LimitVoter(MemberParts member, StateLimit limit, LimitSetting setting, long heap) {
    this.member = member;
    this.limit = limit;
    this.heap = heap;
    sender = new VoteSender(member.node, member.log, thrown -> {});
    duties = member.log instanceof Replica replica ? new CrashDuties(replica) : this::voteIfReplica;
    DatabaseMachine database = member.machine.feature(DatabaseMachine.class).orElse(null);
    int shares = member.driver == null ? SHARES : TYPED_SHARES;
    room =
        database != null
            ? StateLimit.NONE
            : Math.max(LimitSetting.BYTES_MIN, (heap - RESERVED_BYTES) / shares);
    if (setting.bytes() > 0 && (database == null || database.hasSize())) {
      wanted = new Vote(setting.bytes(), setting.bytes(), heap);
    } else if (setting.isOn() && database == null) {
      // Among liars a small heap looks like a lie, so the floor is the whole room.
      wanted = new Vote(room, room, heap);
    } else {
      wanted = duties.withoutLimit();
    }
    if (setting.bytes() > 0 && database != null && !database.hasSize()) {
      warnOfSetting(member, "its database reports no size. Implement Database.bytes");
    }
  }

  /** Begins the checks for a new replica or learner. They end with the member. */
  static void start(MemberParts member, long heap) {
    LimitSetting setting = GroupFile.of(member.group).stateLimit();
    if (member.stateLimit == null) {
      if (GroupFile.of(member.group).demandsLimit()) {
        warnOfSetting(
            member,
            "its state machine has no limit. Forward feature(Class) if it is a wrapper, else"
                + " implement StateLimit.Machine");
      }
      return;
    }
    LimitVoter voter = new LimitVoter(member, member.stateLimit, setting, heap);
    if (member.driver == null) {
      member.node.execute(voter::check);
      return;
    }
    voter.duties.beginTypedService();
    var _ = member.driver.limited().thenRun(() -> member.node.execute(voter::check));
  }

  private static void warnOfSetting(MemberParts member, String why) {
    LOG.warn("{} ignores 'state-limit': {}, or remove that line", MemberName.of(member.log), why);
  }

  private void check() {
    if (member.resources.isClosing()) {
      return;
    }
    duties.update();
    report();
    member.node.clock().after(PERIOD_NANOS, this::check);
  }

  private void voteIfReplica() {
    if (member.log.origin().kind() == Origin.Kind.REPLICA) {
      vote(member.log.process(), wanted);
    }
  }

  private void vote(int replica, Vote vote) {
    if (!limit.votes().getOrDefault(replica, Vote.ABSENT).equals(vote)) {
      sender.send(vote.command(replica));
    }
  }

  private void report() {
    String self = MemberName.of(member.log);
    OptionalLong bytes = limit.bytes();
    if (!bytes.equals(logged)) {
      logged = bytes;
      LOG.info(
          "{}: the limit of the state is {}",
          self,
          bytes.isPresent() ? mib(bytes.getAsLong()) : "off");
    }
    long most = Math.min(room, bytes.orElse(room));
    boolean isLarge = limit.size() >= most * (hasWarned ? WARNS_UNTIL : WARNS_FROM);
    if (isLarge && !hasWarned) {
      if (bytes.equals(OptionalLong.of(most))) {
        LOG.warn(
            "{}: the state is nearly full, with {} of {}. Delete data, or raise the"
                + " members' heaps or 'state-limit'{}",
            self,
            mib(limit.size()),
            mib(most),
            member.driver == null ? CURE_OF_STORE : "");
      } else {
        LOG.warn(
            "{}: the state may outgrow the heap. It has {}, and a heap of {} is safe for"
                + " {}. Raise the heap, or set a 'state-limit' that fits",
            self,
            mib(limit.size()),
            mib(heap),
            mib(room));
      }
    }
    hasWarned = isLarge;
    long now = member.node.clock().now();
    if (limit.takeRefused() && now - refusedAt >= REFUSAL_NANOS) {
      refusedAt = now;
      LOG.warn(
          "{}: the state is full, with {}, and changes that would enlarge it were refused",
          self,
          mib(limit.size()));
    }
  }

  private static String mib(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
  }

  /** The work that depends on the log. On the Byzantine log a replica only casts its own vote. */
  private interface Duties {
    /** The vote of a replica that wants no limit. */
    default Vote withoutLimit() {
      return Vote.ABSENT;
    }

    default void beginTypedService() {}

    /** Runs once in each period. */
    void update();
  }

  /** The crash log also bounds its ring and its results by the heaps, and its members change. */
  private final class CrashDuties implements Duties {
    private final Replica replica;

    CrashDuties(Replica replica) {
      this.replica = replica;
    }

    /** The heap bounds the results that the crash log keeps, also without a limit. */
    @Override
    public Vote withoutLimit() {
      return member.driver == null ? Vote.ABSENT : new Vote(StateLimit.NONE, StateLimit.NONE, heap);
    }

    /** A typed service needs the rest of its heap for its state and for snapshots. */
    @Override
    public void beginTypedService() {
      replica.limitRingBytes(Math.max(1, heap / (2 * RING_DIVISOR)));
    }

    @Override
    public void update() {
      if (member.driver == null) {
        limitRing();
      }
      if (!wanted.equals(Vote.ABSENT) || !limit.votes().isEmpty()) {
        // The future fails only if the replica has stopped.
        var _ = replica.members().thenAccept(now -> voteAmong(now.replicas()));
      }
    }

    /**
     * Refused commands pass through the ring too, so the limit alone would not protect the heaps.
     */
    private void limitRing() {
      long smallest = wanted.equals(Vote.ABSENT) ? Long.MAX_VALUE : heap;
      for (Vote vote : limit.votes().values()) {
        smallest = Math.min(smallest, vote.heap());
      }
      replica.limitRingBytes(Math.max(1, smallest / RING_DIVISOR));
    }

    /** Also withdraws the votes of removed replicas. One that is added again votes again. */
    private void voteAmong(ProcessSet members) {
      if (members.contains(member.log.process())) {
        vote(member.log.process(), wanted);
        limit.votes().keySet().stream()
            .filter(voter -> !members.contains(voter))
            .findFirst()
            .ifPresent(removed -> vote(removed, Vote.ABSENT));
      }
    }
  }
}
