package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.crash.log.CheckedMachine;
import org.remora.log.LogStatus;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Three replicas of a checked machine, with disks. The timeout is 100 delays. */
final class CheckedScene {
  private static final long D = Clock.DELAY_NANOS;

  /** All replicas restart at the multiples of this time, in delays. */
  private static final long RUN = 20_000;

  static final ByzantineLog LOG = Scene.LOG.withClients(1).withCheckpoints(4, 8).withChunkBytes(64);

  /**
   * Counts its commands. "ask" answers with its quirk, and "keep" stores it. A negative one cannot
   * be encoded.
   */
  static final class Quirky implements CheckedMachine {
    long quirk;
    long count;
    long kept;
    int applied;
    int replicas;
    String trouble = "";
    private boolean wantsState;

    @Override
    public Value apply(long index, Value command) {
      applied++;
      count++;
      kept = command.asText().equals("keep") ? quirk : kept;
      wantsState |= command.asText().equals("switch");
      return Value.ofWord(command.asText().equals("ask") ? quirk : count);
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      if (kept < 0) {
        throw new IllegalArgumentException("unencodable");
      }
      return new ValueWriter().putLong(count).putLong(kept).toValue();
    }

    @Override
    public void restore(Value snapshot) {
      ValueReader reader = new ValueReader(snapshot);
      count = reader.takeLong();
      kept = reader.takeLong();
    }

    @Override
    public void amongLiars(int number) {
      replicas = number;
    }

    @Override
    public String describe(Value command) {
      return "'" + command.asText() + "'";
    }

    @Override
    public SortedMap<String, Long> fieldHashes(Iterator<Value> parts) {
      ValueReader reader = new ValueReader(parts.next());
      return new TreeMap<>(Map.of("count", reader.takeLong(), "kept", reader.takeLong()));
    }

    @Override
    public boolean takeSnapshotRequest() {
      boolean wanted = wantsState;
      wantsState = false;
      return wanted;
    }

    @Override
    public String trouble() {
      return trouble;
    }
  }

  ByzantineLearner learner;
  int polls;
  boolean losesChunkPolls;
  final SimWorld world;
  final Map<Integer, ByzantineReplica> replicas = new TreeMap<>();
  final Map<Integer, Quirky> machines = new TreeMap<>();
  final Map<Integer, LateDisk> disks = new TreeMap<>();
  DiskScene.Loss loss = (from, to, message) -> false;

  /** Prepares the machines of replicas that start from now on. */
  ObjIntConsumer<Quirky> program = (machine, replica) -> {};

  private final ByzantineLog log;
  private final ByzantineLogRules rules;
  private final InvariantChecker invariants = new InvariantChecker();

  CheckedScene() {
    this(LOG, ByzantineLogRules.KEPT);
  }

  /** The replicas {@code alone} also restart by themselves, shortly before the first run ends. */
  CheckedScene(ByzantineLog log, ByzantineLogRules rules, int... alone) {
    this.log = log;
    this.rules = rules;
    List<Fault> kills = new ArrayList<>();
    for (int run = 1; run <= 8; run++) {
      kills.addAll(DiskScene.kill(run * RUN, 1, 2, 3));
    }
    kills.addAll(DiskScene.kill(RUN - 3_000, alone));
    world = SimWorld.of(4, 3).faults(kills).build();
    world.defineEverywhere(log.region());
    for (int p = 1; p <= 3; p++) {
      start(world.process(p));
    }
    world.onRestart(this::start);
    pass(40);
  }

  private void start(ProcessContext process) {
    int self = process.self();
    ProcessContext member =
        new MessageInterceptor(
            ClientLinks.member(process, 3),
            (from, to, message, send) -> loss.loses(from, to, message) ? null : message);
    LateDisk disk = new LateDisk(world.disks().open(process), process.clock(), () -> D);
    LateDisk before = disks.put(self, disk);
    disk.resolution = before == null ? null : before.resolution;
    Quirky machine = new Quirky();
    program.accept(machine, self);
    machines.put(self, machine);
    ByzantineReplica replica =
        invariants.watch(log.replica(member, machine).archive(disk).rules(rules).start());
    replicas.put(self, replica);
    ClientLinks.serve(process, replica::answer);
  }

  Quirky learner() {
    Quirky machine = new Quirky();
    ProcessContext process = world.process(4);
    ClientLinks links = new ClientLinks(process);
    ByzantineClient.Connections counted =
        (replica, request, answer) -> {
          polls++;
          Poll poll = Poll.decode(request);
          if (!losesChunkPolls || poll == null || poll.kind() != Poll.Kind.CHUNK) {
            links.ask(replica, request, answer);
          }
        };
    learner = new ByzantineLearner(log, 1, process, 1, counted, machine, rules);
    return machine;
  }

  /** Gives each replica its own number as its quirk. */
  void allDiffer() {
    program = (machine, replica) -> machine.quirk = replica;
    machines.forEach((replica, machine) -> program.accept(machine, replica));
  }

  /** Appends a command at replica 1 so often, but only while it is answered. Returns how often. */
  int append(String command, int times) {
    for (int done = 0; done < times; done++) {
      CompletableFuture<Value> answer = replicas.get(1).append(Value.of(command));
      run(2_000, answer::isDone);
      if (!answer.isDone() || answer.isCompletedExceptionally()) {
        return done;
      }
    }
    pass(500);
    return times;
  }

  LogStatus status(int replica) {
    CompletableFuture<LogStatus> status = replicas.get(replica).asLog().summary();
    run(10_000, status::isDone);
    return status.getNow(null);
  }

  String failure(int replica) {
    return replicas.get(replica).failure().map(Throwable::getMessage).orElse("");
  }

  void end() {
    ProcessContext client = world.process(4);
    var keys = world.process(1).signer().group();
    new ByzantineClient(log, 1, client.signer(), 1, client.clock(), new ClientLinks(client))
        .end(log.withPredecessor(log, keys), keys, Value.of("moved"));
    pass(2_000);
  }

  void awaitLoneRestart() {
    pass(RUN - 500 - world.now() / D);
  }

  void closeAll() {
    replicas.values().forEach(replica -> replica.asLog().close());
  }

  /** Kills and restarts all replicas, after their disks have caught up. */
  void restartAll() {
    disks.values().forEach(LateDisk::hurry);
    pass(RUN - world.now() / D % RUN + 2_000);
  }

  void pass(long delays) {
    run(delays, () -> false);
  }

  private void run(long delays, BooleanSupplier done) {
    long end = world.now() + delays * D;
    world.process(4).clock().after(delays * D, () -> {});
    invariants.run(world, () -> done.getAsBoolean() || world.now() >= end, 1_000_000);
  }
}
