package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.registers.OwnSlot;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Three replicas and three memories, with delays that the test controls. */
final class Scene {
  static final ByzantineLog LOG =
      ByzantineLog.of(0, 3).withRing(4).withPatienceNanos(100 * Clock.DELAY_NANOS);

  /** For scripts that end each epoch themselves, while the leader lacks signatures. */
  static final ByzantineLog PATIENT = LOG.withPatienceNanos(800 * Clock.DELAY_NANOS);

  final ByzantineLog log;
  final SimWorld world;
  final List<Delays> processes = new ArrayList<>();
  final List<ByzantineReplica> replicas = new ArrayList<>();
  final List<Journal> journals = new ArrayList<>();

  /** The replicas that the {@link #model} takes for liars. */
  final Set<Integer> liars = new HashSet<>();

  final ModelCheck model;

  private final InvariantChecker invariants = new InvariantChecker();

  Scene(Delays.Script script, ByzantineLogRules rules) {
    this(LOG, script, (from, to, message, send) -> message, process -> rules);
  }

  /** A scene whose processes keep the rules, and whose messages follow a script. */
  Scene(ByzantineLog log, MessageInterceptor.Script messages, Fault... faults) {
    this(log, new Delays.Script() {}, messages, ByzantineLogRules.KEPT, faults);
  }

  Scene(
      ByzantineLog log,
      Delays.Script script,
      MessageInterceptor.Script messages,
      ByzantineLogRules rules,
      Fault... faults) {
    this(log, script, messages, process -> rules, faults);
  }

  /** A scene whose processes may follow different rules. */
  Scene(
      ByzantineLog log,
      Delays.Script script,
      MessageInterceptor.Script messages,
      IntFunction<ByzantineLogRules> rules,
      Fault... faults) {
    this(
        log,
        SimWorld.of(log.processes(), 3).faults(List.of(faults)).build(),
        process -> new Delays(new MessageInterceptor(process, messages), script),
        rules);
  }

  /** A scene in a given world. Each run of a process is wrapped by {@code wrapper}. */
  Scene(
      ByzantineLog log,
      SimWorld world,
      Function<ProcessContext, Delays> wrapper,
      IntFunction<ByzantineLogRules> rules) {
    this.log = log;
    this.world = world;
    model = new ModelCheck(log.config(), world.memories(), liars::contains, memory -> false);
    world.defineEverywhere(log.region());
    for (int p = 1; p <= log.processes(); p++) {
      Delays process = wrapper.apply(world.process(p));
      processes.add(process);
      journals.add(new Journal());
      replicas.add(join(process, rules.apply(p)));
    }
    world.onRestart(again -> {
      Delays process = wrapper.apply(again);
      processes.set(again.self() - 1, process);
      int number = again.self();
      journals.set(number - 1, new Journal());
      replicas.set(number - 1, join(process, rules.apply(number)));
    });
  }

  private ByzantineReplica join(ProcessContext process, ByzantineLogRules rules) {
    Journal journal = journals.get(process.self() - 1);
    return invariants.watch(model.watch(process, held -> log.join(held, journal, rules)));
  }

  /** Whether a register holds a mark; else it is of a ring. */
  static boolean isMark(int register) {
    return register % LOG.config().share() < OwnSlot.REGISTERS;
  }

  ByzantineReplica replica(int number) {
    return replicas.get(number - 1);
  }

  CompletableFuture<Value> append(int replica, String command) {
    return replica(replica).append(Value.of(command));
  }

  /** Runs until {@code done}, and checks the invariants after every event. */
  SimWorld.End run(BooleanSupplier done, long eventsMax) {
    return invariants.run(world, done, eventsMax);
  }

  void pass(int delays) {
    pass(1, delays * Clock.DELAY_NANOS);
  }

  /** Runs until a time, in delays since the beginning. Process 2 must not have crashed. */
  void passUntil(int delays) {
    pass(2, delays * Clock.DELAY_NANOS - world.now());
  }

  private void pass(int process, long nanos) {
    boolean[] over = {nanos <= 0};
    world.process(process).clock().after(Math.max(1, nanos), () -> over[0] = true);
    run(() -> over[0], 100_000);
  }

  /** Replicas 2 and 3 end the epoch; then what was under way reaches the memories, too late. */
  void endEpoch() {
    long next = replica(2).core.status.epoch() + 1;
    replica(2).core.votes.leave();
    replica(3).core.votes.leave();
    run(
        () -> IntStream.rangeClosed(1, 3).allMatch(m -> world.epoch(m, log.region()) == next),
        10_000);
    processes.forEach(process -> process.releaseWrites(0));
  }

  /** The history up to an index, as a replica has decided it; ⊥ if it has not. */
  Value decided(int replica, long index) {
    Node node = replica(replica).core.history.decided();
    while (node.index > index && node.parent() != null) {
      node = node.parent();
    }
    return node.index == index ? node.hash : Value.BOTTOM;
  }
}
