package org.remora.testing.liar;

import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.testing.Plan;

/**
 * The trusted counters of one run. A certificate is a signature, so liars can make any. This class
 * lets correct processes accept only as many of them as one real counter could have made.
 */
public final class Counters {
  private static final ThreadLocal<@Nullable Counters> OF_RUN = new ThreadLocal<>();

  /**
   * A step of a liar's counter that a correct process has accepted. Times are numbers of events.
   */
  private record Step(long previous, Value claim, long seenAt) {}

  private record Claim(int process, Value bytes) {}

  private final Plan plan;
  private final SimWorld world;
  private final Map<Integer, Counter> byNumber = new HashMap<>();
  private final IdentityHashMap<ProcessContext, Counter> ofCopies = new IdentityHashMap<>();
  private final Map<Integer, NavigableMap<Long, Step>> accepted = new HashMap<>();
  private final Map<Claim, Long> madeAt = new HashMap<>();
  private final Set<Value> certificates = new HashSet<>();

  /**
   * Whether a liar's copies take their numbers from one counter. Otherwise they race for each
   * number.
   */
  final boolean areShared;

  Counters(Plan plan, SimWorld world, boolean areShared) {
    this.plan = plan;
    this.world = world;
    this.areShared = areShared;
  }

  /** Runs code of the program, which then finds these counters. */
  public <T extends @Nullable Object> T during(Supplier<T> work) {
    Counters outer = OF_RUN.get();
    OF_RUN.set(this);
    try {
      return work.get();
    } finally {
      OF_RUN.set(outer);
    }
  }

  /** The counter of a process, or of one copy at a liar. Outside a run there are no liars. */
  public static Counter of(ProcessContext process) {
    Counters run = OF_RUN.get();
    int self = process.self();
    if (run == null) {
      return new Counter(null, self, false);
    }
    boolean lies = run.plan.isByzantine(self);
    // Safety: an impostor must not move the counter of the process that it plays.
    return (lies ? !run.areShared : run.plan.isByzantine(run.world.lastActive()))
        ? run.ofCopies.computeIfAbsent(process, any -> new Counter(run, self, true))
        : run.byNumber.computeIfAbsent(self, any -> new Counter(run, self, lies));
  }

  /** Whether the program has asked for a counter. */
  public boolean areUsed() {
    return !byNumber.isEmpty() || !ofCopies.isEmpty();
  }

  /** Whether a liar's counter has made this signature. */
  boolean isCertificate(Value signature) {
    return certificates.contains(signature);
  }

  private boolean bind(int liar, long previous, long number, Value claim) {
    NavigableMap<Long, Step> steps = accepted.computeIfAbsent(liar, any -> new TreeMap<>());
    Map.Entry<Long, Step> next = steps.higherEntry(previous);
    if (next != null && next.getValue().previous < number) {
      return next.getValue().claim.equals(claim); // Safety: two steps never overlap.
    }
    // Safety: a counter does not go back. A lower statement existed when a higher one was shown.
    long made = madeAt.getOrDefault(new Claim(liar, claim), world.events());
    if (steps.tailMap(number, false).values().stream().anyMatch(higher -> higher.seenAt < made)) {
      return false;
    }
    steps.put(number, new Step(previous, claim, world.events()));
    return true;
  }

  /** One counter, and its user's view of the others. */
  public static final class Counter {
    private final @Nullable Counters run;
    private final int owner;
    private final boolean lies;
    private long last;

    private Counter(@Nullable Counters run, int owner, boolean lies) {
      this.run = run;
      this.owner = owner;
      this.lies = lies;
    }

    /** The number of its last certificate. */
    public long last() {
      return last;
    }

    /** Notes a new certificate. */
    public void certified(long number, Value claim, Value certificate) {
      last = number;
      if (run != null && lies) {
        run.madeAt.putIfAbsent(new Claim(owner, claim), run.world.events());
        run.certificates.add(certificate);
      }
    }

    /** Whether a signed claim is valid. Only the checks of correct processes bind a number. */
    public boolean admits(int process, long previous, long number, Value claim) {
      return run == null
          || lies
          || !run.plan.isByzantine(process)
          || run.bind(process, previous, number, claim);
    }
  }
}
