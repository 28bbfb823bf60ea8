package org.remora.crash;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Links;
import org.remora.memory.Machine;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A leader detector ({@link Omega}) that uses heartbeat counters in shared memory and a real-time
 * clock [Mu20].
 *
 * <p>In every period, each process increments its counter in every memory and reads the counters of
 * all processes. For each process it keeps a score, between 0 and a maximum. The score rises by one
 * if the counter moved since the last period, and falls by one if the counter stood still although
 * some memory answered. Two thresholds add hysteresis, so that a single late heartbeat changes
 * nothing: a suspected process counts as alive again at the upper threshold, and a live process is
 * suspected at the lower threshold. The leader is the live process with the lowest number, except
 * in adaptive mode.
 *
 * <p>A counter has moved if it is higher than the highest value seen at any memory since its
 * process last started. It has also moved if it is lower than before at the same memory: a
 * restarted process counts from the beginning.
 *
 * <p>A process can give up leadership for a while ({@link #standBack}) or for good ({@link
 * #abdicate}). It then sets a flag in its counter, and every process that reads the flag suspects
 * it at once. After {@link #abdicate} a process never names itself as the leader again. When a
 * process clears the flag, all detectors, including its own, count it as alive only once its score
 * has risen again.
 *
 * <p>In <em>adaptive mode</em>, the detector adapts to the load, and scores do not fall point by
 * point. Instead, each monitored process has a timeout ({@link #patience}). Once its counter has
 * stood still for that long, its score drops to 0 and it is suspected.
 *
 * <p>A time in which a counter stands still is called a <em>pause</em>. Long pauses raise the
 * timeout. The <em>calm time</em> is a setting ({@link Settings#calm}): it says how long a process
 * must run without a long pause before its timeout falls again. Setting a calm time turns adaptive
 * mode on. The rules are:
 *
 * <ul>
 *   <li>The shortest timeout, in periods, is the maximum score minus the lower threshold: by
 *       default 15 − 2 = 13 periods. The longest timeout is {@value HeartbeatTimeouts#PATIENCE_MAX}
 *       times the shortest.
 *   <li>The timeout for a process starts as the longest one, also after a restart of that process:
 *       a JVM often pauses before its JIT compiler has warmed up.
 *   <li>When a live process has paused, its timeout grows to twice the length of the pause, but at
 *       most to twice its previous value. If this process's own timer fires late, that counts as a
 *       pause of all others too, because they often run on the same computer.
 *   <li>When the timeout has stayed the same for the calm time, it halves. But it does not fall
 *       below twice the longest pause in that time.
 *   <li>Each false suspicion of a process doubles the calm time for that process only, and from the
 *       second on also its longest timeout. The doubling stops after {@value
 *       HeartbeatTimeouts#MISTAKES_MAX} false suspicions.
 * </ul>
 *
 * <p>So there are few false suspicions on a busy machine, and on an idle machine a silent process
 * is replaced as fast as the settings allow.
 *
 * <p>In adaptive mode, a process suspects itself when it starts, and when its timer fires so late
 * that the others may have suspected it. Its score must then rise again, which gives the others
 * time to see it alive. Otherwise this process and its replacement would both believe that they
 * lead during that time, and would keep taking over from each other.
 *
 * <p>In adaptive mode, a leader that has made its {@link #claim}, as the replicated log does, stays
 * until it is suspected, yields, or most other processes cannot connect to it. {@code Election} has
 * the rules.
 *
 * <p>Some backends also report when a process's message connection breaks ({@link Links#onBreak}).
 * After such a break a process is suspected once its counter has not changed for {@value
 * #STILL_AT_BREAK} periods, whatever its timeout.
 *
 * <p>In adaptive mode, the replicas of an idle log exchange only two heartbeats a second. A leader
 * that fails then is suspected up to a second later. {@code HeartbeatPace} has the rules.
 *
 * <p>The detector can also send the counters in messages. Algorithms need that if they use no
 * memories, or tolerate the loss of all memories.
 *
 * <p>The region that holds the counters has room only for the group's original processes. Processes
 * that are added later use a second, larger region. The original processes use both, because some
 * of them may not know of the addition yet.
 *
 * <p>Cost: in each period, a process sends one write and one read to each memory for each region
 * that it uses, and one broadcast if messages are used. While a memory does not answer, these two
 * are pending there, and no further operations are sent to it.
 */
public final class HeartbeatOmega implements Omega {
  /** The id of the heartbeat region, and of the channel for heartbeats. */
  static final int ID = 0;

  /** The largest size of a group to which processes were added. */
  private static final int PROCESSES_MAX = 1024;

  /** The longest silence that is counted, in periods. */
  private static final int STILL_MAX = 1 << 29;

  /** After a broken connection, a process has crashed if still for this many periods. */
  private static final int STILL_AT_BREAK = 2;

  /**
   * A process is known to have survived a break once its counter moved in this many periods. One is
   * not enough: its last write before a crash may be read only after the break.
   */
  private static final int MOVES_AFTER_BREAK = 2;

  private final ProcessContext process;
  private final Settings settings;

  private final HeartbeatExchange exchange;
  private final Election election;
  private final HeartbeatPace pace;
  private final LeaderChurnWarning unrest;
  private final Links links;
  private final List<Runnable> listeners = new ArrayList<>();

  private boolean[] moved = {};

  private int[] scores = {};
  private boolean[] alive = {};

  /**
   * By process: for how many periods its counter has been still. For this process: how many periods
   * have passed since its last beat.
   */
  private int[] still = {};

  /** By process: whether its counter has started anew since the last period. */
  private boolean[] restarted = {};

  /**
   * By process: in how many more periods its counter must move until the break of its connection is
   * forgotten.
   */
  private int[] broken = {};

  private final HeartbeatTimeouts timeouts;

  /** By process: {@link HeartbeatExchange#readAt} when its counter last moved. */
  private long[] movedAt = {};

  /** By process: when its last wake-up message arrived. */
  private long[] wokeAt = {};

  /** By process: whether it has lost the lead by its silence, and has not moved since. */
  private boolean[] silenced = {};

  /** By memory, from 0: the time up to which {@link #leader} reflects its heartbeats. */
  private long[] judgedTo;

  /** A claim needs the answers to reads that began after this time. */
  private long confirmsAfter = Long.MIN_VALUE;

  /** Repeats a refused claim; null if none waits. */
  private @Nullable Runnable claimant;

  private boolean repeatsClaim;

  /**
   * The time that this process has lost in pauses. All other times but those of beats exclude it.
   */
  private long pausedNanos;

  private long beatAt;
  private long counter;
  private int leader = 1;
  private boolean abdicated;
  private boolean back;

  private HeartbeatOmega(ProcessContext process, Settings settings) {
    this.process = process;
    this.settings = settings;
    int processes = process.processes();
    exchange =
        new HeartbeatExchange(process, settings.first == 0 ? processes : settings.first, this::saw);
    judgedTo = new long[process.memories()];
    exchange.copyAnswerTimes(judgedTo);
    links = process.links(ID, beat -> "beat " + Heartbeat.count(beat.word()));
    long longest = settings.periodNanos * settings.fall() * HeartbeatTimeouts.PATIENCE_MAX;
    election = new Election(process, links, isCalm(), longest);
    pace = new HeartbeatPace(process, links, election, settings.periodNanos, this::beat);
    growArrays(processes + 1);
    timeouts = new HeartbeatTimeouts(processes, settings.fall(), isCalm(), settings.calmPeriods());
    unrest =
        new LeaderChurnWarning(process.self(), settings.periodNanos, settings.fall(), timeouts);
    // All processes count as alive at first, so that process 1 leads from the start.
    for (int p = 1; p <= processes; p++) {
      scores[p] = settings.scoreMax;
      alive[p] = true;
    }
    if (isCalm()) {
      // The others may have suspected this process before it started.
      doubtOneself();
    }
  }

  /** Is notified when the leader changes often although no process has crashed. */
  @FunctionalInterface
  public interface UnrestListener {
    /**
     * Called on the event loop after a minute with many false suspicions, and again only when a
     * longer period is recommended than before.
     *
     * @param changes how often a live leader was replaced in that minute
     * @param calmerPeriodNanos the recommended time between two heartbeats, in nanoseconds: long
     *     enough to tolerate the longest silence that led to a false suspicion
     */
    void restless(int changes, long calmerPeriodNanos);
  }

  /**
   * How the detector trades speed for steadiness.
   *
   * @param periodNanos the time between two heartbeats, in nanoseconds
   * @param scoreMax the highest score
   * @param upAt the score at which a suspected process counts as alive again
   * @param downAt the score at which a live process is suspected
   * @param byMessage whether heartbeats are also sent by message
   * @param calmNanos the calm time, in nanoseconds, after which the timeout of a process halves; 0
   *     for a detector that does not adapt
   * @param first how many processes the group began with; 0 if none were added since. Added
   *     processes have the highest numbers
   */
  public record Settings(
      long periodNanos,
      int scoreMax,
      int upAt,
      int downAt,
      boolean byMessage,
      long calmNanos,
      int first) {
    /** A period of 1 ms and the thresholds of [Mu20]: a silent process is suspected after 13 ms. */
    public static final Settings DEFAULT = new Settings(1_000_000, 15, 6, 2, false);

    /**
     * For processes on machines of their own, or on a busy one: a period of 10 ms, and a detector
     * that adapts. On an idle machine, a silent process is suspected after 130 ms.
     */
    public static final Settings NETWORK =
        new Settings(10_000_000, 15, 6, 2, false).calm(1_000_000_000);

    /**
     * Checks the numbers.
     *
     * @throws IllegalArgumentException unless 0 ≤ downAt &lt; upAt ≤ scoreMax, the period is
     *     positive and the calm time not negative
     */
    public Settings {
      if (periodNanos < 1
          || calmNanos < 0
          || downAt < 0
          || downAt >= upAt
          || upAt > scoreMax
          || first < 0) {
        throw new IllegalArgumentException(
            "invalid heartbeat settings: "
                + ("downAt = " + downAt + ", upAt = " + upAt + " and scoreMax = " + scoreMax)
                + " must satisfy 0 <= downAt < upAt <= scoreMax; "
                + ("periodNanos = " + periodNanos + " must be positive; ")
                + ("calmNanos = " + calmNanos + " and first = " + first + " must not be negative"));
      }
    }

    /** Settings for a detector that does not adapt, in a group to which no process was added. */
    public Settings(long periodNanos, int scoreMax, int upAt, int downAt, boolean byMessage) {
      this(periodNanos, scoreMax, upAt, downAt, byMessage, 0, 0);
    }

    /** These settings, with another time between two heartbeats, in nanoseconds. */
    public Settings withPeriod(long nanos) {
      return new Settings(nanos, scoreMax, upAt, downAt, byMessage, calmNanos, first);
    }

    /** These settings, with heartbeats by message too. */
    public Settings withMessages() {
      return new Settings(periodNanos, scoreMax, upAt, downAt, true, calmNanos, first);
    }

    /**
     * These settings for a detector that adapts to its machine, as the class describes.
     *
     * @param nanos the calm time, in nanoseconds
     */
    public Settings calm(long nanos) {
      return new Settings(periodNanos, scoreMax, upAt, downAt, byMessage, nanos, first);
    }

    /** These settings for a group that began with {@code processes} processes. */
    public Settings grownFrom(int processes) {
      return new Settings(periodNanos, scoreMax, upAt, downAt, byMessage, calmNanos, processes);
    }

    private long calmPeriods() {
      return calmNanos / periodNanos;
    }

    /** How many points a process with the highest score must lose to be suspected. */
    private int fall() {
      return scoreMax - downAt;
    }
  }

  /** Defines the heartbeat region at every memory and starts a detector at every process. */
  public static List<Omega> install(Machine machine, Settings settings) {
    machine.defineEverywhere(region(machine.processes()));
    List<Omega> omegas = new ArrayList<>();
    for (int p = 1; p <= machine.processes(); p++) {
      omegas.add(start(machine.process(p), settings));
    }
    return omegas;
  }

  /**
   * Starts a detector at one process; {@link #region} must be defined at every memory, and {@link
   * #everybody} too if processes were added to the group.
   */
  public static HeartbeatOmega start(ProcessContext process, Settings settings) {
    HeartbeatOmega omega = new HeartbeatOmega(process, settings);
    process.execute(() -> {
      omega.links.onReceive(omega::received);
      omega.links.onBreak(omega::broke);
      omega.beat();
    });
    return omega;
  }

  /** The region that every memory holds for the heartbeats of {@code processes} processes. */
  public static Region region(int processes) {
    return Region.ofWords(
        ID, "heartbeats", processes, Permission.open(processes), LegalChange.NEVER);
  }

  /**
   * The second heartbeat region, for groups to which processes were added ({@link
   * Settings#grownFrom}). The processes that the group began with write to both regions: one that
   * does not know of the added processes yet still finds their heartbeats in the first.
   */
  public static Region everybody() {
    return Region.ofWords(
        Region.ID_MAX,
        "heartbeats of everybody",
        PROCESSES_MAX,
        Permission.open(PROCESSES_MAX),
        LegalChange.NEVER);
  }

  @Override
  public int leader() {
    return leader;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  @Override
  public void abdicate() {
    if (!abdicated) {
      abdicated = true;
      pace.wakeAll();
      lead();
    }
  }

  @Override
  public void standBack(boolean standsBack) {
    if (back != standsBack) {
      back = standsBack;
      pace.wakeAll();
      if (back) {
        election.withdraw();
      }
      lead();
    }
  }

  @Override
  public boolean claim(ProcessSet memories, Runnable again) {
    if (!isCalm()) {
      return true;
    }
    pace.wakeAll();
    long now = process.clock().now() - pausedNanos;
    if (claimant == null && !repeatsClaim) {
      // No leader is replaced within half a timeout, so reads of that age are new enough.
      confirmsAfter =
          Math.max(
              confirmsAfter,
              Math.min(
                  beatAt - pausedNanos, now - settings.periodNanos * (settings.fall() / 2 + 1)));
    }
    boolean confirmed = 2 * memories.stream().filter(this::hasConfirmed).count() > memories.size();
    claimant = confirmed ? null : again;
    if (confirmed) {
      election.tookOver(now);
    }
    return confirmed;
  }

  @Override
  public void grow() {
    int size = process.processes() + 1;
    growArrays(size);
    exchange.grow();
    election.grow(size);
    timeouts.grow(size);
    int known = judgedTo.length;
    judgedTo = Arrays.copyOf(judgedTo, process.memories());
    Arrays.fill(judgedTo, known, judgedTo.length, Long.MIN_VALUE);
  }

  private void growArrays(int size) {
    moved = Arrays.copyOf(moved, size);
    scores = Arrays.copyOf(scores, size);
    alive = Arrays.copyOf(alive, size);
    still = Arrays.copyOf(still, size);
    restarted = Arrays.copyOf(restarted, size);
    broken = Arrays.copyOf(broken, size);
    movedAt = Arrays.copyOf(movedAt, size);
    silenced = Arrays.copyOf(silenced, size);

    int known = wokeAt.length;
    wokeAt = Arrays.copyOf(wokeAt, size);
    Arrays.fill(wokeAt, known, size, Long.MIN_VALUE);
  }

  @Override
  public void bid() {
    if (alive[process.self()] && !back) {
      election.bid();
      pace.wakeAll();
    }
  }

  @Override
  public void allowIdle(Runnable woken) {
    if (isCalm() && !usesMessages()) {
      pace.allowIdle(woken);
    }
  }

  @Override
  public void busy() {
    pace.wakeAll();
  }

  @Override
  public boolean isIdle() {
    return pace.isGroupIdle();
  }

  @Override
  public boolean awaits(int memory) {
    return claimant != null && memory <= judgedTo.length && !hasConfirmed(memory);
  }

  private boolean hasConfirmed(int memory) {
    return memory <= judgedTo.length && judgedTo[memory - 1] > confirmsAfter;
  }

  private void repeatClaim() {
    Runnable again = claimant;
    if (again != null) {
      claimant = null;
      repeatsClaim = true;
      again.run();
      repeatsClaim = false;
    }
  }

  /**
   * Sets the listener for frequent leader changes without a crash; call it on the event loop. The
   * default logs a warning.
   */
  public void onUnrest(UnrestListener listener) {
    unrest.listener = Objects.requireNonNull(listener);
  }

  /**
   * The longest current timeout of another process, in periods; for measurements, on the event
   * loop.
   */
  public int patience() {
    int most = 0;
    for (int p = 1; p <= process.processes(); p++) {
      most = p == process.self() ? most : Math.max(most, timeouts.of(p));
    }
    return most;
  }

  private void doubtOneself() {
    scores[process.self()] = 0;
    alive[process.self()] = false;
  }

  private boolean isCalm() {
    return settings.calmNanos > 0;
  }

  private boolean usesMessages() {
    return settings.byMessage || process.memories() == 0;
  }

  private void beat() {
    long now = process.clock().now();
    long rested = pace.begin();
    if (counter == 0) {
      unrest.minuteFrom = now;
      exchange.readAt = now;
      Arrays.fill(movedAt, now);
    } else if (isCalm()) {
      feelLateness((int) Math.min(STILL_MAX, (now - beatAt - rested) / settings.periodNanos));
    }
    long awake = now - pausedNanos;
    if (usesMessages()) {
      exchange.readAt = awake;
    }
    beatAt = now;
    timeouts.advance(1 + rested / settings.periodNanos);
    boolean isSettled = judge(awake);
    election.settleBid(leader == process.self());
    repeatClaim();
    unrest.tell(now);
    pace.judge(now, leader == process.self());
    if (isSettled && pace.rests(now)) {
      return;
    }
    long word = pace.send(election.next(++counter, abdicated || back, awake), now);
    exchange.send(word, awake);
    if (usesMessages()) {
      links.broadcast(Value.ofWord(word));
    }
  }

  /** This process's timer has fired after {@code late} periods instead of one. */
  private void feelLateness(int late) {
    int self = process.self();
    still[self] = late;
    if (late >= timeouts.of(self)) {
      // The others may have suspected this process. If one has replaced it, a higher claim says so.
      confirmsAfter = beatAt - pausedNanos;
      pace.wakeAll();
      if (!election.claims(self)) {
        doubtOneself();
      }
    }
    pausedNanos += (late - timeouts.fitOwnPause(self, late)) * settings.periodNanos;
  }

  private void received(int from, Value message) {
    if (message.word() == HeartbeatPace.WAKE) {
      if (from < wokeAt.length) {
        wokeAt[from] = process.clock().now() - pausedNanos;
      }
      pace.wake();
    } else {
      exchange.saw(0, from, message.word());
    }
  }

  private void saw(int other, long beat, boolean anew) {
    election.saw(other, beat);
    if (!Heartbeat.isIdle(beat)) {
      pace.endRest();
    }
    restarted[other] |= anew;
    moved[other] = (beat & Heartbeat.YIELDS) == 0;
    if (!moved[other]) {
      // The process asks not to lead, but it is alive: this is no silence.
      scores[other] = 0;
      alive[other] = false;
      silenced[other] = false;
      still[other] = 0;
      movedAt[other] = exchange.readAt;
    }
  }

  private void broke(int other) {
    pace.wakeAll();
    // A move that was read before the break, and is not judged yet, proves nothing.
    broken[other] = MOVES_AFTER_BREAK + (moved[other] ? 1 : 0);
    if (!moved[other] && hasCrashed(other)) {
      scores[other] = 0;
      alive[other] = false;
      lead();
    }
  }

  private boolean hasCrashed(int other) {
    return broken[other] > 0 && still[other] >= STILL_AT_BREAK;
  }

  /** Returns whether a memory has answered, and no running process is late. */
  private boolean judge(long now) {
    exchange.copyAnswerTimes(judgedTo);
    moved[process.self()] = !back;
    if (back) {
      // Only now, when the others learn of it. If each process doubted itself alone, none would
      // lead.
      doubtOneself();
    }
    // If no memory answered in this period, do not count it as silence: our own connections may be
    // slow.
    long unanswered = exchange.endPeriod();
    boolean heard = unanswered == 0 || usesMessages();
    boolean hasNews = unanswered > settings.fall();
    boolean isSettled = heard;
    for (int p = process.processes(); p >= 1; p--) {
      if (moved[p]) {
        moved(p);
        if (p != process.self() && election.claims(p)) {
          // A leader needs no hysteresis, because the claim of a successor outranks its own.
          scores[p] = Math.max(scores[p], settings.upAt);
          confirmsAfter = p == leader ? now : confirmsAfter;
        }
      } else if (heard && p != process.self()) {
        still[p] = isCalm() ? stillFor(p) : Math.min(still[p], STILL_MAX) + 1;
        lose(p);
      }
      moved[p] = false;
      boolean wasAlive = alive[p];
      alive[p] = wasAlive ? scores[p] > settings.downAt : scores[p] >= settings.upAt;
      hasNews |= alive[p] != wasAlive;
      timeouts.easeIfDue(p);
      if (p != process.self()) {
        boolean runs = exchange.hasChanged(p) && still[p] < timeouts.of(p) && !hasCrashed(p);
        hasNews |= runs != election.runs(p);
        isSettled &= !runs || still[p] == 0;
        election.judged(p, runs, now);
      }
    }
    if (hasNews) {
      pace.wakeAll();
    }
    lead();
    return isSettled;
  }

  /**
   * For how many periods a counter has been still, by elapsed time. The number of our own reads
   * would be too low on a busy machine, where they are rare, and a dead leader would stay for long.
   */
  private int stillFor(int other) {
    long excused = pace.excusedNanos(other);
    if (broken[other] > 0 && wokeAt[other] > movedAt[other] - HeartbeatPace.REST_NANOS_MAX) {
      // It has ended its rest, and then its connection broke. An idle leader that is closed does
      // both before its next heartbeat.
      excused = Math.min(excused, Math.max(0, wokeAt[other] - movedAt[other]));
    }
    long nanos = Math.max(0, exchange.readAt - movedAt[other] - excused);
    return (int) Math.min(STILL_MAX, (nanos + settings.periodNanos / 2) / settings.periodNanos);
  }

  private void moved(int other) {
    movedAt[other] = exchange.readAt;
    if (restarted[other]) {
      restarted[other] = false;
      timeouts.restarted(other);
    } else {
      timeouts.livedThrough(other, still[other]);
      // A suspicion of this process alone has changed nothing, and a crash is no mistake.
      if (silenced[other] && (!election.claims(other) || election.claims(leader))) {
        unrest.changes++;
      }
    }
    silenced[other] = false;
    still[other] = 0;
    broken[other] = Math.max(0, broken[other] - 1);
    scores[other] = Math.min(settings.scoreMax, scores[other] + 1);
  }

  /** Lowers the score of a process whose counter did not move. */
  private void lose(int other) {
    if (hasCrashed(other) || (isCalm() && still[other] >= timeouts.of(other))) {
      scores[other] = 0;
    } else if (!isCalm()) {
      scores[other] = Math.max(0, scores[other] - 1);
    }
  }

  /** Names the preferred live process; if none, this one unless it abdicated. */
  private void lead() {
    int self = process.self();
    int chosen = election.choose(p -> alive[p] && !((abdicated || back) && p == self));
    int next = chosen == 0 && !abdicated ? self : chosen;
    if (leader != next) {
      silenced[leader] = leader != self && still[leader] >= STILL_AT_BREAK && !alive[leader];
      if (leader == self) {
        election.deposed();
      }
      leader = next;
      pace.wakeAll();
      List.copyOf(listeners).forEach(Runnable::run); // One may add another.
    }
  }
}
