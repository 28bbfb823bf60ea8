package org.remora.log.internal;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the other replicas of a log this one's {@link Release}, learns theirs, and has the log
 * switch on the features that all of them support. Both logs use it, over any transport.
 *
 * <ol>
 *   <li>Each replica greets the others with its release.
 *   <li>A replica <i>endorses</i> a feature while all replicas claim to support it, and greets
 *       again with the endorsement. On the Byzantine log that is a signature.
 *   <li>With the endorsements of all replicas, a replica proposes the feature to its log. The log
 *       records it in its {@link FeatureTable}.
 * </ol>
 *
 * <p>A liar can keep such a feature off. It cannot switch one on early, because it cannot endorse
 * for another replica. Greetings change no replicated state, so contradicting claims cannot make
 * correct replicas differ.
 *
 * <p>The {@linkplain Release#BASE base features} need no claims. A replica endorses and proposes
 * them at once, so neither a liar nor a replica that is down keeps them off.
 *
 * <p>Used on the event loop, unless a method says otherwise.
 */
public final class ReleaseExchange {
  private static final Logger LOG = LoggerFactory.getLogger(ReleaseExchange.class);

  private static final long STEP_NANOS = 1_000_000_000;

  /** A replica that has not started its exchange keeps each greeting, so they must become rare. */
  private static final long GREETING_NANOS_MAX = 3600 * STEP_NANOS;

  /** The log that records the features. */
  public interface Owner {
    /** The replicas that must support a feature before it is switched on. */
    ProcessSet replicas();

    /** The features that are on. For any thread. */
    FeatureTable features();

    /** Whether the replica has stopped. */
    boolean isClosed();

    /** The proof that this replica endorses a feature. */
    default Value endorse(String feature) {
      return Value.EMPTY;
    }

    /**
     * Tries to append the entry that switches a feature on. Called repeatedly until it is on.
     *
     * @param endorsements unchecked; those of all replicas, or for a base feature all that have
     *     come
     * @return false if the log's entries are too small for that
     */
    boolean propose(String feature, SortedMap<Integer, Value> endorsements);
  }

  /**
   * The only message. A later release may append fields, which this one skips.
   *
   * @param asks whether the receiver is to answer with its own greeting
   * @param endorsed the sender's endorsements, by feature
   */
  public record Greeting(boolean asks, Release release, SortedMap<String, Value> endorsed) {
    /** The bytes that {@link #decode} reads. */
    public Value encode() {
      ValueWriter out = release.encodeTo(new ValueWriter().putByte(asks ? 1 : 0));
      out.putInt(endorsed.size());
      endorsed.forEach((feature, proof) -> out.putValue(Value.of(feature)).putValue(proof));
      return out.toValue();
    }

    /** Decodes a greeting; null if the bytes encode none. Any input is safe. */
    public static @Nullable Greeting decode(Value bytes) {
      try {
        ValueReader in = new ValueReader(bytes);
        boolean asks = in.takeByte() != 0;
        Release release = Release.decodeFrom(in);
        SortedMap<String, Value> endorsed = new TreeMap<>();
        for (int left = Release.takeCount(in); left > 0; left--) {
          endorsed.put(Release.takeName(in), in.takeValue());
        }
        return new Greeting(asks, release, endorsed);
      } catch (MalformedValueException garbage) {
        return null;
      }
    }
  }

  private final ProcessContext process;
  private final int channel;
  private final Release own;
  private final Owner owner;

  /** Null before the start. */
  private @Nullable Links links;

  /**
   * The last greeting of each other process, until its connection breaks. Replaced, not changed.
   */
  private volatile Map<Integer, Greeting> heard = new TreeMap<>();

  private final SortedMap<String, Value> endorsed = new TreeMap<>();

  /** The endorsed features that this run has logged as on. */
  private final Set<String> announced = new TreeSet<>();

  /** By replica that has not answered yet, the timer of the next greeting. */
  private final Map<Integer, Clock.Timer> unanswered = new TreeMap<>();

  private long stepNanos = STEP_NANOS / 100;
  private boolean hasStep;

  /** Whether the entries of the log are too small for a switch. */
  private boolean lacksRoom;

  /**
   * An exchange that is silent until {@link #start}.
   *
   * @param log the number of a crash log; 0 for the Byzantine log
   */
  public ReleaseExchange(ProcessContext process, int log, Release own, Owner owner) {
    this.process = process;
    channel = channel(log);
    this.own = own;
    this.owner = owner;
  }

  /** The channel of the exchange for a log, numbered as in the constructor. */
  public static int channel(int log) {
    return -1 - log;
  }

  /** The features that are on. For any thread. */
  public FeatureTable features() {
    return owner.features();
  }

  /** The versions that this replica and the connected ones claim, by replica. For any thread. */
  public SortedMap<Integer, String> versions() {
    SortedMap<Integer, String> versions = new TreeMap<>();
    heard.forEach((replica, greeting) -> versions.put(replica, greeting.release.version()));
    versions.put(process.self(), own.version());
    return versions;
  }

  /**
   * Begins to greet and to answer, unless it has begun. A {@code Member} calls this. A replica
   * without one switches no feature on.
   */
  public void start() {
    if (links == null) {
      Links opened = process.links(channel, bytes -> "release " + Greeting.decode(bytes));
      links = opened;
      opened.onReceive(this::received);
      opened.onBreak(this::broken);
      replicasChanged();
    }
  }

  /** Greets the new replicas, and no longer waits for the removed ones. */
  public void replicasChanged() {
    if (links != null) {
      others().stream()
          .filter(replica -> !heard.containsKey(replica) && !unanswered.containsKey(replica))
          .forEach(replica -> greetUntilAnswered(replica, STEP_NANOS));
      stepSoon();
    }
  }

  /** The other replicas that this process can address. */
  private List<Integer> others() {
    return owner.replicas().stream()
        .filter(replica -> replica != process.self() && replica <= process.processes())
        .boxed()
        .toList();
  }

  private void greetUntilAnswered(int replica, long waitNanos) {
    unanswered.remove(replica);
    if (!owner.isClosed() && owner.replicas().contains(replica)) {
      greet(replica, true);
      long next = Math.min(2 * waitNanos, GREETING_NANOS_MAX);
      unanswered.put(
          replica, process.clock().after(waitNanos, () -> greetUntilAnswered(replica, next)));
    }
  }

  private void greet(int to, boolean asks) {
    if (links != null) {
      links.send(to, new Greeting(asks, own, endorsed).encode());
    }
  }

  private void received(int from, Value bytes) {
    Greeting greeting = Greeting.decode(bytes);
    if (greeting == null || from == process.self() || owner.isClosed()) {
      return; // Only a liar sends a malformed one. It counts as silent.
    }
    Map<Integer, Greeting> next = new TreeMap<>(heard);
    next.put(from, greeting);
    heard = next;
    Clock.Timer repetition = unanswered.remove(from);
    if (repetition != null) {
      repetition.cancel();
    }
    if (greeting.asks) {
      greet(from, false);
    }
    stepSoon();
  }

  /** The process may restart with another release, so its claim no longer counts. */
  private void broken(int from) {
    Map<Integer, Greeting> next = new TreeMap<>(heard);
    if (next.remove(from) != null) {
      heard = next;
      greetUntilAnswered(from, STEP_NANOS);
    }
  }

  /**
   * The steps slow down to one a second, however many greetings a liar sends. The first ones are
   * quick, because a typed service waits for the base features.
   */
  private void stepSoon() {
    if (!hasStep && !own.features().stream().allMatch(owner.features()::isOn)) {
      hasStep = true;
      process.clock().after(stepNanos, this::step);
      stepNanos = Math.min(STEP_NANOS, stepNanos + stepNanos / 4);
    }
  }

  private void step() {
    hasStep = false;
    for (String feature : own.features()) {
      if (endorsed.containsKey(feature) && features().isOn(feature) && announced.add(feature)) {
        LOG.info(
            "replica {}: the feature '{}' is on since entry {}, so no member can go back to a"
                + " release without it",
            process.self(),
            feature,
            features().since().get(feature));
      }
      boolean isBase = Release.BASE.contains(feature);
      if (owner.isClosed() || owner.features().isOn(feature) || !(isBase || allSupport(feature))) {
        continue;
      }
      // Only now, because a signature cannot be withdrawn. If replicas signed at their own upgrade,
      // a liar could collect the signatures, and use them after a replica has gone back.
      SortedMap<Integer, Value> all = new TreeMap<>();
      all.put(process.self(), endorsed.computeIfAbsent(feature, owner::endorse));
      for (int replica : others()) {
        Greeting theirs = heard.get(replica);
        Value proof = theirs == null ? null : theirs.endorsed.get(feature);
        if (proof != null && !proof.isBottom()) {
          all.put(replica, proof);
        } else if (theirs != null) { // A silent one is greeted anyway.
          greet(replica, true);
        }
      }
      boolean hasEnough = isBase || all.size() > others().size();
      if (hasEnough && !owner.propose(feature, all) && !lacksRoom) {
        lacksRoom = true;
        LOG.warn(
            "replica {} cannot switch on the feature '{}': the log's entries are too small. Raise"
                + " entry-bytes",
            process.self(),
            feature);
      }
      stepSoon();
    }
  }

  /** The base features that are not on yet; none before {@link #start}. */
  public List<String> missing() {
    return own.features().stream()
        .filter(each -> links != null && Release.BASE.contains(each) && !features().isOn(each))
        .toList();
  }

  /** Whether the log is about to switch a base feature on. */
  public boolean isSwitching() {
    return !lacksRoom && !missing().isEmpty();
  }

  private boolean allSupport(String feature) {
    return owner.replicas().stream()
        .filter(replica -> replica != process.self())
        .mapToObj(heard::get)
        .allMatch(claim -> claim != null && claim.release.features().contains(feature));
  }
}
