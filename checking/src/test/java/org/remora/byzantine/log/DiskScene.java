package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Three replicas with disks. Epoch 1 has the actives 1 and 2, and epoch 2 has 2 and 3; the first of
 * each pair leads. The timeout is 100 delays.
 */
final class DiskScene {
  static final long D = Clock.DELAY_NANOS;
  static final ByzantineLog LOG = Scene.LOG.withCheckpoints(2, 4).withChunkBytes(64);

  /** Chooses the messages that are lost. */
  interface Loss {
    boolean loses(int from, int to, Message message);
  }

  final SimWorld world;
  final Map<Integer, ByzantineReplica> replicas = new TreeMap<>();
  final Map<Integer, Journal> journals = new TreeMap<>();
  final Map<Integer, LateDisk> disks = new TreeMap<>();

  /** The commands that were answered. */
  final List<String> answered = new ArrayList<>();

  /** The processes whose writes do not reach the memories. */
  final Set<Integer> mute = new HashSet<>();

  /** The processes that run no replica after their next restart. */
  final Set<Integer> gone = new HashSet<>();

  Loss loss = (from, to, message) -> false;

  /** The log of replicas that start from now on. */
  ByzantineLog log;

  long forceDelays = 1;

  /** Gets the disks of replicas that start from now on, before they are read. */
  Consumer<LateDisk> opened = disk -> {};

  private final ByzantineLogRules rules;
  private final ClientScene.Guise guise;
  private final InvariantChecker invariants = new InvariantChecker();

  DiskScene(ByzantineLog log, ByzantineLogRules rules, List<Fault> faults) {
    this(log, rules, faults, 3, process -> process);
  }

  DiskScene(
      ByzantineLog log,
      ByzantineLogRules rules,
      List<Fault> faults,
      int memories,
      ClientScene.Guise guise) {
    this.guise = guise;
    this.log = log;
    this.rules = rules;
    world = SimWorld.of(3, memories).faults(faults).build();
    world.defineEverywhere(log.region());
    for (int p = 1; p <= 3; p++) {
      start(world.process(p));
    }
    world.onRestart(this::start);
    passUntil(40);
  }

  /** Restarts of processes at one time, in delays. */
  static List<Fault> kill(long delays, int... processes) {
    List<Fault> faults = new ArrayList<>();
    for (int process : processes) {
      faults.add(new Fault.ProcessRestart(process, delays * D, 0));
    }
    return faults;
  }

  private void start(ProcessContext process) {
    int self = process.self();
    replicas.remove(self);
    journals.remove(self);
    if (gone.contains(self)) {
      return;
    }
    ProcessContext altered =
        new Delays(
            new MessageInterceptor(
                guise.of(process),
                (from, to, message, send) -> loss.loses(from, to, message) ? null : message),
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return mute.contains(self);
              }
            });
    LateDisk disk =
        new LateDisk(world.disks().open(process), process.clock(), () -> forceDelays * D);
    Journal journal = new Journal();
    opened.accept(disk);
    disks.put(self, disk);
    journals.put(self, journal);
    replicas.put(
        self, invariants.watch(log.replica(altered, journal).archive(disk).rules(rules).start()));
  }

  CompletableFuture<Void> append(int replica, String command) {
    return replicas
        .get(replica)
        .append(Value.of(command))
        .thenRun(() -> answered.add(command.stripTrailing()));
  }

  /** Appends a command and waits for it. Returns whether it was answered within 50 timeouts. */
  boolean completes(int replica, String command) {
    CompletableFuture<Void> answer = append(replica, command);
    runUntil(answer::isDone);
    return answer.isDone() && !answer.isCompletedExceptionally();
  }

  /** Runs until a condition holds, but for at most 50 timeouts. */
  void runUntil(BooleanSupplier done) {
    long end = world.now() + 5_000 * D;
    invariants.run(world, () -> done.getAsBoolean() || world.now() > end, 1_000_000);
  }

  /** Runs until a time, in delays since the beginning. */
  void passUntil(long delays) {
    while (world.now() < delays * D) {
      // A restart cancels the timer, so the wait may take several rounds.
      world.process(3).clock().after(delays * D - world.now(), () -> {});
      invariants.run(world, () -> world.now() >= delays * D, 1_000_000);
    }
  }

  void pass(long delays) {
    passUntil(world.now() / D + delays);
  }

  void endEpoch() {
    replicas.get(2).core.votes.leave();
    replicas.get(3).core.votes.leave();
  }

  /**
   * Ends all faults of the network, and lets the kill at that time happen. The liar then keeps
   * silent about its disk and everything else.
   */
  void awaitKill(long delays, int liar) {
    if (world.now() >= (delays - 1) * D) {
      throw new IllegalStateException("the scene has passed its kill: " + world.delays());
    }
    gone.add(liar);
    passUntil(delays);
    loss = (from, to, message) -> false;
    mute.clear();
    pass(1);
  }

  /**
   * Whether the log continues, and all running replicas have the answered commands in one order.
   */
  boolean hasLostNothing() {
    for (int replica : List.copyOf(replicas.keySet())) {
      if (!completes(replica, "later at " + replica)) {
        return false;
      }
    }
    BooleanSupplier equal =
        () -> journals.values().stream().map(journal -> journal.applied).distinct().count() == 1;
    runUntil(equal);
    return equal.getAsBoolean()
        && journals.values().stream().allMatch(journal -> journal.applied.containsAll(answered));
  }
}
