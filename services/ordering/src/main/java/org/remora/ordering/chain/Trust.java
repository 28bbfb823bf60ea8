package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.ordering.chain.Chains.Settings;
import org.remora.ordering.chain.Commands.Introduce;
import org.remora.ordering.chain.Commands.Order;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Verdicts.Question;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.Ledgers;

/** The steps of an orderer that differ between the two logs. The constants have no state. */
public enum Trust {
  /** A replica relies on the checks and reports of a command's sender. */
  CRASH(
      Machine.BODY_BYTES_MAX,
      Set.of(
          Rule.AUTHENTIC_SENDER,
          Rule.CHECK_ENVELOPES,
          Rule.NEEDS_CORRECT_SIGNER,
          Rule.MEMBERS_CAN_SIGN,
          Rule.FORGET_REPLACED,
          Rule.CUT_BY_QUORUM)) {
    @Override
    SortedMap<Integer, ByteString> keysOf(Group group) {
      return Collections.emptySortedMap();
    }

    @Override
    public @Nullable Path backupOf(Group group) {
      return null;
    }

    @Override
    public CompletableFuture<@Nullable Void> readyToClose(Ledgers ledgers) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    void keepTime(ChainClock clock, Runnable sendStamp) {}

    @Override
    long timeAfter(long millis, Stamp last, Collection<Lane> lanes, int quorum, Set<Rule> rules) {
      return millis;
    }

    @Override
    @Nullable Instant timeOfChecks(long millis) {
      return null;
    }

    @Override
    @Nullable Fingerprint fingerprint(long serial, ChannelConfig config, ByteString envelope) {
      return config.bft() ? Fingerprint.of(serial, envelope) : null;
    }

    @Override
    int firstSender(Settings settings, Fingerprint envelope) {
      return settings.self();
    }

    @Override
    void remember(
        Verdicts verdicts, ChannelConfig config, Fingerprint key, ParsedEnvelope passed) {}

    @Override
    @Nullable Question questionOf(Chain chain, ByteString envelope) {
      return null;
    }

    // The sender checks again, which keeps signatures off the event loop.
    @Override
    long checkedSequence(Chain chain, Order order) {
      return order.sequence();
    }

    @Override
    void recheckUpdate(Machine machine, Chain chain, ByteString envelope, ChannelConfig next) {}

    // The crash log does not tell its members to a state machine.
    @Override
    Collection<Integer> members(Settings settings, Introduce item) {
      return item.members();
    }

    // Dead orderers cannot hold a name after most members have left.
    @Override
    boolean holdsName(Settings settings, Chain chain) {
      return chain.members.size() > chain.absent().size();
    }

    @Override
    Set<Integer> leftBehind(Set<Integer> joined, Set<Integer> replicas) {
      return Collections.disjoint(joined, replicas) ? joined : Set.of();
    }
  },

  /** Every replica repeats the sender's checks, at a time on which all agree. */
  BYZANTINE(Machine.BODY_BYTES_AMONG_LIARS, Set.of()) {
    @Override
    SortedMap<Integer, ByteString> keysOf(Group group) {
      ByzantineGroup all = ByzantineGroup.of(group);
      SortedMap<Integer, ByteString> keys = new TreeMap<>();
      Settings.replicasOf(group).stream()
          .forEach(n -> keys.put(n, ByteString.copyFrom(all.verifier().key(n).toBytes())));
      return keys;
    }

    @Override
    public @Nullable Path backupOf(Group group) {
      return ByzantineGroup.of(group).backup().orElse(null);
    }

    // A successor does not replay this log, so blocks that still wait for the disk matter.
    @Override
    public CompletableFuture<@Nullable Void> readyToClose(Ledgers ledgers) {
      return ledgers.durable();
    }

    @Override
    void keepTime(ChainClock clock, Runnable sendStamp) {
      clock.repeat(0, STAMP_NANOS, sendStamp);
    }

    // The time may fall. So it recovers when a correct orderer's wrong clock is corrected.
    @Override
    long timeAfter(long millis, Stamp last, Collection<Lane> lanes, int quorum, Set<Rule> rules) {
      if (!rules.contains(Rule.TIME_BY_QUORUM)) {
        return last.millis();
      } else if (lanes.size() < quorum) {
        return millis;
      }
      long[] clocks = lanes.stream().mapToLong(l -> l.stamp.millis()).sorted().toArray();
      return clocks[clocks.length - quorum];
    }

    @Override
    Instant timeOfChecks(long millis) {
      return Instant.ofEpochMilli(millis);
    }

    @Override
    Fingerprint fingerprint(long serial, ChannelConfig config, ByteString envelope) {
      return Fingerprint.of(serial, envelope);
    }

    @Override
    int firstSender(Settings settings, Fingerprint envelope) {
      return settings.replicaFor(envelope);
    }

    @Override
    void remember(Verdicts verdicts, ChannelConfig config, Fingerprint key, ParsedEnvelope passed)
        throws Refusal {
      verdicts.remember(config, key, passed);
    }

    @Override
    Question questionOf(Chain chain, ByteString envelope) {
      return new Question(chain.config(), Fingerprint.of(chain.serial, envelope), envelope);
    }

    // The check in {@code apply} counts, and it uses the configuration in force.
    @Override
    long checkedSequence(Chain chain, Order order) {
      return chain.config().sequence();
    }

    @Override
    void recheckUpdate(Machine machine, Chain chain, ByteString envelope, ChannelConfig next)
        throws Refusal {
      machine.recheckUpdate(chain.config(), envelope, next);
    }

    @Override
    Collection<Integer> members(Settings settings, Introduce item) {
      return settings.keys().keySet();
    }

    // Liars alone cannot hold a name.
    @Override
    boolean holdsName(Settings settings, Chain chain) {
      return chain.members.size() > settings.faults();
    }

    // The successor has dropped the removed machines.
    @Override
    Set<Integer> leftBehind(Set<Integer> joined, Set<Integer> replicas) {
      return Set.of();
    }
  };

  /** Among liars, the replicated time of an idle group is at most this old. */
  private static final long STAMP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The largest envelope or block of an item, until a channel allows larger envelopes. */
  final int initialBodyBytesMax;

  @SuppressWarnings("ImmutableEnumChecker") // made by Set.of
  private final Set<Rule> unneeded;

  Trust(int initialBodyBytesMax, Set<Rule> unneeded) {
    this.initialBodyBytesMax = initialBodyBytesMax;
    this.unneeded = unneeded;
  }

  /** The constant for a group's log. */
  public static Trust of(Group group) {
    return of(group.toleratesLies());
  }

  static Trust of(boolean toleratesLies) {
    return toleratesLies ? BYZANTINE : CRASH;
  }

  /** The kept rules that apply on this log. A crash log needs none of those against liars. */
  Set<Rule> rules(Set<Rule> kept) {
    Set<Rule> rules = EnumSet.noneOf(Rule.class);
    rules.addAll(kept);
    rules.removeAll(unneeded);
    return rules;
  }

  /** The {@link Settings#keys} of a group. */
  abstract SortedMap<Integer, ByteString> keysOf(Group group);

  /** The backup with which a group's log begins; null if there is none. */
  public abstract @Nullable Path backupOf(Group group);

  /** Completes when the ledgers of a stopped replica may be closed. */
  public abstract CompletableFuture<@Nullable Void> readyToClose(Ledgers ledgers);

  /** Keeps the replicated time going while the group is idle. */
  abstract void keepTime(ChainClock clock, Runnable sendStamp);

  /** The replicated time after a lane has got the stamp {@code last}. It was {@code millis}. */
  abstract long timeAfter(
      long millis, Stamp last, Collection<Lane> lanes, int quorum, Set<Rule> rules);

  /** The time at which {@code apply} checks the expiry of certificates; null if it does not. */
  abstract @Nullable Instant timeOfChecks(long millis);

  /** An envelope's fingerprint; null unless it may reach the log through several orderers. */
  abstract @Nullable Fingerprint fingerprint(
      long serial, ChannelConfig config, ByteString envelope);

  /** The replica that does not wait before it appends an envelope which all have got. */
  abstract int firstSender(Settings settings, Fingerprint envelope);

  /** Spares {@code apply} the check of an envelope that has passed it at this orderer. */
  abstract void remember(
      Verdicts verdicts, ChannelConfig config, Fingerprint key, ParsedEnvelope passed)
      throws Refusal;

  /** The check that {@code apply} makes of an envelope that is no configuration; null if none. */
  abstract @Nullable Question questionOf(Chain chain, ByteString envelope);

  /** The sequence of the configuration against which an item's deciding check is made. */
  abstract long checkedSequence(Chain chain, Order order);

  /** Repeats in {@code apply} the checks of an update that its sender may have left out. */
  abstract void recheckUpdate(Machine machine, Chain chain, ByteString envelope, ChannelConfig next)
      throws Refusal;

  /** The replicas for which a stored introduction has waited: see {@link EarlierEntries}. */
  abstract Collection<Integer> members(Settings settings, Introduce item);

  /** Whether a channel keeps others from taking its name. */
  abstract boolean holdsName(Settings settings, Chain chain);

  /** The removed machines that are still in a channel; none while one of the replicas is in it. */
  abstract Set<Integer> leftBehind(Set<Integer> joined, Set<Integer> replicas);
}
