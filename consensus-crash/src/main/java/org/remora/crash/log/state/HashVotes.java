package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage.Vote;
import org.remora.log.internal.DivergenceText;
import org.remora.log.internal.FieldHashes;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides by majority which replicas are right when they differ. There is one ballot for each hash
 * that is compared.
 *
 * <pre>
 * when another replica's hash differs from this one's: request the votes of all members
 * if a majority of the members has this replica's hash: go on
 * else if a majority has another hash, or no hash can get a majority any more:
 *   stop, once the other voters have this replica's vote
 * else: answer no client, hand the state to nobody, and repeat the request
 * </pre>
 *
 * <p>A replica's report of its own hash shows a difference, but is no vote. Only requests, answers
 * and relays name witnesses. A copy ({@link Lineage}) reports as all do, but is no witness unless
 * it differs from its source. A side with two witnesses counts in full, since it cannot consist of
 * one replica and its copies.
 *
 * <p>A replica in dispute still applies entries, and may lead. The order of the entries does not
 * depend on the state machine, and a missing member needs them in order to vote.
 *
 * <p>A member abstains if it has passed the position and has no hash, for example after a restart.
 * It then has the states compared, and counts for the side whose state it has. If the sides have
 * equal states, it counts for none.
 */
final class HashVotes {
  /** The part that owns this one. */
  interface Owner {
    /** This replica's hash at a position that it has passed; null if it has none. */
    @Nullable Long hashAt(Topic topic);

    /** As {@link Lineage#sourceAt}. */
    int sourceAt(Topic topic);

    /** A replica has had the same state as this one. */
    void sharesState(int replica);

    /** Names the command at a position. */
    String describe(long position);

    /** This replica cannot vote. */
    void abstained();

    /** {@link HashVotes#dispute} has changed. */
    void disputeChanged();

    /** Saves the state, and bars the store until the dispute ends. A restart would forget it. */
    void disputeLasts();

    boolean hasStore();

    /** Stops this replica, saves its state and bars its store. */
    void stop(String why);
  }

  /** The hash that a ballot is about. */
  record Topic(Vote.Subject subject, long position) implements Comparable<Topic> {
    long index() {
      return DivergenceDetector.index(position);
    }

    @Override
    public int compareTo(Topic other) {
      return position == other.position
          ? subject.compareTo(other.subject)
          : Long.compare(position, other.position);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private static final int KEPT_MAX = 64;

  /** An ordinary vote ends sooner, so a crash during it needs no operator. */
  private static final int PERIODS_TO_BAR = 4;

  /** The longest wait for the voters' answers before a stop. A voter may have crashed. */
  private static final int PERIODS_TO_ANSWER = 20;

  private final LogContext core;
  private final Owner owner;
  private final int self;
  private final NavigableMap<Topic, Ballot> ballots = new TreeMap<>();
  private String dispute = "";

  /** The ballot for which this replica is about to stop. */
  private @Nullable Ballot lost;

  /** The replicas that have just lost a vote against this one, and are about to stop. */
  private final Set<Integer> stopping = new TreeSet<>();

  /** The replicas that have asked for a snapshot during this dispute. */
  final Set<Integer> lagging = new TreeSet<>();

  private long periodsInDispute;
  private int periodsSinceLost;
  private boolean timerSet;

  /** The lowest entry on which a vote was requested before this replica applied it. */
  private long awaited = Long.MAX_VALUE;

  private final class Ballot {
    final Topic topic;
    final Map<Integer, Long> votes = new TreeMap<>();
    final Map<Integer, Value> fields = new TreeMap<>();
    final Set<Integer> abstainers = new TreeSet<>();

    /** The hashes that count by themselves. A witness may report another one after a transfer. */
    final Map<Integer, Long> witnessed = new TreeMap<>();

    /** The abstainers whose state is that of all sides. */
    final Set<Integer> neutral = new TreeSet<>();

    /** The replicas that wait for this one's vote. */
    final Set<Integer> requesters = new TreeSet<>();

    /** The replicas that have confirmed this one's vote. */
    final Set<Integer> informed = new TreeSet<>();

    /** The opponents for which a request was sent, and those that have lost. */
    final Set<Integer> challenged = new TreeSet<>();

    final Set<Integer> dismissed = new TreeSet<>();

    /** The opponents that have lost another vote. They stop, so this one may never be decided. */
    final Set<Integer> refuted = new TreeSet<>();

    String command = "";

    Ballot(Topic topic) {
      this.topic = topic;
    }

    /** The replicas with this one's hash, or those with another; none before it has voted. */
    List<Integer> voters(boolean agreeing) {
      Long own = votes.get(self);
      return votes.keySet().stream()
          .filter(p -> own != null && own.equals(votes.get(p)) == agreeing)
          .toList();
    }

    /** The members that have voted, grouped by their hashes; the largest group first. */
    List<List<Integer>> sides() {
      Map<Long, List<Integer>> sides = new LinkedHashMap<>();
      votes.forEach((replica, hash) -> {
        if (members().contains(replica)) {
          sides.computeIfAbsent(hash, h -> new ArrayList<>()).add(replica);
        }
      });
      return sides.values().stream().sorted(Comparator.comparingInt(side -> -side.size())).toList();
    }

    List<Integer> missing() {
      return members().stream()
          .filter(p -> !votes.containsKey(p) && !neutral.contains(p))
          .boxed()
          .toList();
    }

    /** Those of a side whose votes count. */
    List<Integer> counted(List<Integer> side) {
      List<Integer> witnesses =
          side.stream().filter(p -> Objects.equals(witnessed.get(p), votes.get(p))).toList();
      boolean isUnanimous = members().stream().allMatch(side::contains);
      return isUnanimous || witnesses.stream().filter(members()::contains).count() >= 2
          ? side
          : witnesses;
    }

    boolean wins(List<Integer> side) {
      return isMajority(counted(side).stream().filter(members()::contains).count());
    }

    boolean isWon() {
      return wins(voters(true));
    }

    boolean isDisputed() {
      return voters(false).stream().anyMatch(p -> members().contains(p) && !refuted.contains(p))
          && !isWon();
    }

    String difference() {
      if (topic.subject != Vote.Subject.STATE) {
        return DivergenceText.outcome(topic.index(), command);
      }
      Value theirs =
          voters(false).stream()
              .map(fields::get)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(Value.EMPTY);
      return DivergenceText.state(
          topic.index(), FieldHashes.difference(fields.getOrDefault(self, Value.EMPTY), theirs));
    }

    Vote report() {
      return vote(Vote.Role.REPORT, self, voters(true));
    }

    /** A request or an answer. A report comes first if that leaves out a replica of this side. */
    List<Vote> messages(Vote.Role role) {
      List<Integer> side = counted(voters(true));
      Vote vote = vote(role, self, side);
      return side.equals(voters(true)) ? List.of(vote) : List.of(report(), vote);
    }

    Vote vote(Vote.Role role, int voter, List<Integer> side) {
      return new Vote(
          topic.subject,
          topic.position,
          role,
          votes.getOrDefault(voter, 0L),
          side.stream().map(Integer::longValue).toList(),
          fields.getOrDefault(voter, Value.EMPTY));
    }
  }

  HashVotes(LogContext core, Owner owner) {
    this.core = core;
    this.owner = owner;
    self = core.process().self();
  }

  /** Why this replica must not answer; empty if it may. */
  String dispute() {
    return dispute;
  }

  private ProcessSet members() {
    return core.configuration().replicas();
  }

  private boolean isMajority(long count) {
    return 2 * count > members().size();
  }

  private Ballot ballot(Topic topic) {
    if (ballots.size() >= KEPT_MAX && !ballots.containsKey(topic)) {
      // The oldest dispute stays, so this replica cannot forget that it may be wrong.
      ballots.remove(
          ballots.values().stream()
              .filter(each -> !each.isDisputed())
              .map(each -> each.topic)
              .findFirst()
              .orElse(ballots.lastKey()));
    }
    return ballots.computeIfAbsent(topic, Ballot::new);
  }

  /** This replica has hashed its state. */
  void cast(Topic topic, long hash, Value fields) {
    Ballot ballot = ballot(topic);
    ballot.votes.put(self, hash);
    ballot.fields.put(self, fields);
    core.broadcast(ballot.report());
    update(ballot);
  }

  /** Another replica has reported a hash that is not this one's. */
  void differs(int from, Topic topic, long hash) {
    Ballot ballot = ballot(topic);
    ballot.votes.put(from, hash);
    ballot.challenged.remove(from); // It may have restarted, and forgotten the ballot.
    ballot.dismissed.remove(from);
    update(ballot);
  }

  /** Another replica has the same digest of failures at a position, and so at all earlier ones. */
  void sharesFailures(int from, long position) {
    if (dispute.isEmpty()) {
      return;
    }
    for (Ballot ballot : List.copyOf(ballots.values())) {
      if (ballot.topic.subject == Vote.Subject.FAILURES
          && ballot.topic.position <= position
          && ballot.isDisputed()) {
        ballot.votes.put(from, Objects.requireNonNull(ballot.votes.get(self)));
        update(ballot);
      }
    }
  }

  void received(int from, Vote vote) {
    Ballot ballot = ballot(new Topic(vote.subject(), vote.position()));
    if (vote.voters().isEmpty()) {
      ballot.abstainers.add(from);
    } else {
      if (vote.voters().contains((long) from)) {
        ballot.votes.put(from, vote.hash());
        ballot.fields.put(from, vote.fields());
      } else if (vote.fields().length() > 0) {
        ballot.fields.putIfAbsent(vote.voters().get(0).intValue(), vote.fields());
      }
      members().stream()
          .filter(p -> p != self && vote.voters().contains((long) p))
          .forEach(p -> ballot.votes.putIfAbsent(p, vote.hash()));
      if (vote.role() != Vote.Role.REPORT || !vote.voters().contains((long) from)) {
        // This replica may be among them, for a vote that a snapshot has made it forget.
        vote.voters().forEach(p -> ballot.witnessed.put(p.intValue(), vote.hash()));
      }
    }
    if (vote.role() == Vote.Role.REQUEST) {
      ballot.requesters.add(from);
    } else if (vote.role() == Vote.Role.ANSWER) {
      ballot.informed.add(from);
    }
    update(ballot);
  }

  /** An entry was applied. */
  void applied(long index) {
    if (index >= awaited) {
      awaited = Long.MAX_VALUE;
      List.copyOf(ballots.values()).stream()
          .filter(each -> !each.requesters.isEmpty())
          .forEach(this::update);
    }
  }

  /** A snapshot has replaced the state that this replica has voted for. */
  void restored() {
    ballots.clear();
  }

  private void update(Ballot ballot) {
    Topic topic = ballot.topic;
    if (core.isClosed() || !core.rules().leavesIfAlone()) {
      return;
    }
    if (topic.index() > core.applied()) {
      awaited = Math.min(awaited, topic.index());
      return;
    }
    if (!ballot.votes.containsKey(self)) {
      Long own = owner.hashAt(topic);
      if (own != null) {
        ballot.votes.put(self, own);
        ballot.command = owner.describe(topic.position);
      } else if (!ballot.requesters.isEmpty() && ballot.abstainers.add(self)) {
        owner.abstained();
      }
    }
    witness(ballot);
    if (ballot.challenged.addAll(ballot.voters(false))) {
      request(ballot);
    }
    for (int to : ballot.requesters) {
      ballot.messages(Vote.Role.ANSWER).forEach(each -> core.send(to, each));
    }
    ballot.requesters.clear();
    if (ballot.isWon()) {
      dismissLosers(ballot);
    }
    if (!stopping.isEmpty()) {
      ballots
          .values()
          .forEach(each ->
              each.voters(false).stream().filter(stopping::contains).forEach(each.refuted::add));
    }
    if (!dispute.isEmpty() || ballot.isDisputed()) {
      judge();
    }
  }

  /** Makes this replica a witness, unless its hash may only repeat that of its source. */
  private void witness(Ballot ballot) {
    if (ballot.topic.subject == Vote.Subject.STATE) {
      ballot.voters(true).forEach(owner::sharesState);
    }
    Long own = ballot.votes.get(self);
    int source = owner.sourceAt(ballot.topic);
    if (own != null && (source == 0 || ballot.voters(false).contains(source))) {
      ballot.witnessed.put(self, own);
    }
  }

  private void dismissLosers(Ballot ballot) {
    for (int loser : ballot.voters(false)) {
      if (!ballot.dismissed.add(loser)) {
        continue;
      }
      if (stopping.add(loser)) {
        LOG.warn("replica {} has outvoted replica {}: {}", self, loser, ballot.difference());
        core.after(
            2 * PERIODS_TO_ANSWER * core.settings().timing().silenceNanos(),
            () -> stopping.remove(loser));
      }
    }
  }

  private void request(Ballot ballot) {
    // An opponent may be gone when a late member votes. The relay precedes the request, so a member
    // has it before its answer lets this replica stop.
    for (List<Integer> side : ballot.sides()) {
      List<Integer> counted = ballot.counted(side);
      if (!counted.isEmpty() && ballot.voters(false).containsAll(side)) {
        core.broadcast(ballot.vote(Vote.Role.REPORT, counted.get(0), counted));
      }
    }
    for (Vote vote : ballot.messages(Vote.Role.REQUEST)) {
      core.broadcast(vote);
      ballot.voters(false).stream()
          .filter(p -> !members().contains(p))
          .forEach(spare -> core.send(spare, vote));
    }
  }

  private List<Ballot> disputed() {
    return ballots.values().stream().filter(Ballot::isDisputed).toList();
  }

  private void countAbstainers(Ballot ballot) {
    List<Integer> opponents = ballot.voters(false).stream().filter(members()::contains).toList();
    for (Ballot later : ballots.tailMap(ballot.topic, false).values()) {
      if (later.topic.subject == Vote.Subject.STATE) {
        List<Integer> alike =
            later.voters(true).stream().filter(ballot.abstainers::contains).toList();
        if (later.voters(false).containsAll(opponents)) {
          long own = Objects.requireNonNull(ballot.votes.get(self));
          alike.forEach(p -> ballot.votes.putIfAbsent(p, own));
          later.counted(later.voters(true)).stream()
              .filter(alike::contains)
              .forEach(p -> ballot.witnessed.putIfAbsent(p, own));
        } else if (later.voters(true).containsAll(opponents)) {
          ballot.neutral.addAll(alike);
        }
      }
    }
  }

  private void judge() {
    String before = dispute;
    if (lost == null) {
      disputed().stream().filter(each -> !each.abstainers.isEmpty()).forEach(this::countAbstainers);
      dispute = verdict();
    }
    if (dispute.isEmpty()) {
      periodsInDispute = 0;
      lagging.clear();
    }
    if (!dispute.equals(before)) {
      owner.disputeChanged();
    }
    Ballot last = lost;
    // Without this vote, the others could wait for it for ever, or not learn of the difference.
    if (last != null
        && (periodsSinceLost >= PERIODS_TO_ANSWER
            || last.informed.containsAll(last.voters(false)))) {
      owner.stop(dispute);
    } else if (!dispute.isEmpty() && !timerSet) {
      timerSet = true;
      core.after(core.settings().timing().silenceNanos(), this::tick);
    }
  }

  /** The text for {@link #dispute}. Sets {@link #lost} if this replica must stop. */
  private String verdict() {
    List<Ballot> open = disputed();
    for (Ballot ballot : open) {
      List<Integer> most = ballot.sides().get(0);
      if (ballot.wins(most)) {
        lost = ballot;
        return DivergenceText.outvoted(ballot.difference(), most);
      } else if (!isMajority((long) most.size() + ballot.missing().size())) {
        lost = ballot;
        return DivergenceText.noMajority(ballot.difference(), ballot.sides());
      }
    }
    if (open.isEmpty()) {
      return "";
    }
    return DivergenceText.noMajority(open.get(0).difference(), open.get(0).sides())
        + ". Replicas "
        + lackingVotes(open.get(0))
        + (owner.hasStore()
            ? ". To choose a state instead, stop all members"
            : ". This replica has no store, so a stop loses its state");
  }

  /** The members for which a ballot waits, and why. */
  private String lackingVotes(Ballot ballot) {
    Set<Integer> lacking = new TreeSet<>(ballot.missing());
    for (List<Integer> side : ballot.sides()) {
      side.stream().filter(p -> !ballot.counted(side).contains(p)).forEach(lacking::add);
    }
    List<Integer> silent =
        lacking.stream().filter(p -> p != self && !ballot.informed.contains(p)).toList();
    if (silent.isEmpty()) {
      return lacking
          + " cannot vote, because they have fetched another replica's state"
          + (lacking.stream().anyMatch(ballot.abstainers::contains) ? " or have restarted" : "");
    }
    return silent
        + (lagging.containsAll(silent)
            ? " cannot vote, because they need a snapshot"
            : " have not voted: start them");
  }

  private void tick() {
    timerSet = false;
    periodsSinceLost += lost == null ? 0 : 1;
    if (!dispute.isEmpty() && ++periodsInDispute == PERIODS_TO_BAR) {
      owner.disputeLasts();
    }
    disputed().forEach(this::request);
    judge();
  }
}
