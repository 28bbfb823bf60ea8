package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.group.Member;
import org.remora.group.TestGroup;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/**
 * One random life of a group of whole members, from its founding. Machines lose power, are killed,
 * stop and restart at any step, alone or together, and are slow, full or cut off. In some runs one
 * machine is then slow, and the others must answer within a bound meanwhile.
 *
 * <p>At every step, each answered command must be on more disks than the group may lose. In the end
 * so many disks are lost, and all else is repaired. The others must go on alone. Then each member
 * must answer, and have the one history with all answered commands.
 */
final class MemberRun {
  /** So many of the first faults end a member. They are drawn more often. */
  private static final int STOPS = 5;

  /** The longest wait for a write beside one slow machine. */
  private static final Duration BOUND = Duration.ofSeconds(5);

  private final Random random;
  private final int size;

  /** The members, and after them a machine with only a memory, if there is one. */
  private final int machines;

  /** How many disks the group may still lose. */
  private int tolerated;

  private final List<Copies> copies = new ArrayList<>();
  private final History history;
  private final Workload workload;
  private final TestGroup<Member> group;
  final SimCluster cluster;

  private final Map<Integer, History.Replica> replicas = new TreeMap<>();
  private final Set<Integer> stopping = new TreeSet<>();
  private final Set<Integer> badDisks = new TreeSet<>();
  private final List<CompletableFuture<?>> requests = new ArrayList<>();
  private final List<String> story = new ArrayList<>();
  private History.Replica made;
  private Duration snapshotTime = Duration.ofMillis(1);

  /** The member whose snapshots and restores take two seconds; 0 for none. */
  private int slowAtSnapshots;

  /** Until when the store of each machine hangs, while its journal works. */
  private final Map<Integer, Instant> storesHangUntil = new TreeMap<>();

  /** No disk or store hangs after this time. */
  private Instant hangsEnd = Instant.EPOCH;

  private int commands;
  private long answered;

  private enum Fault {
    POWER_CUT,
    POWER_CUT_AT_DISK,
    KILL,
    KILL_AT_DISK,
    STOP,
    ISOLATE,
    THIN_LINK,
    SLOW_DISK,
    HANGING_DISK,
    HANGING_STORE,
    FULL_DISK,
    FAILING_DISK,
    PAUSE,
    WRONG_CLOCK,
    SLOW_SNAPSHOT
  }

  private enum Slowness {
    THIN_LINK,
    SLOW_DISK,
    HANGING_DISK,
    PAUSES,
    SLOW_SNAPSHOT,
    ISOLATED,
    UNREACHABLE,
    MOVED,
    WRONG_CLOCK
  }

  MemberRun(long seed, boolean byzantine) throws IOException {
    this(seed, byzantine, Map.of());
  }

  /** A run with further settings of the group file. */
  MemberRun(long seed, boolean byzantine, Map<String, Object> settings) throws IOException {
    random = new Random(new SplittableRandom(seed).nextLong());
    int layout = random.nextInt(16);
    boolean untrusted = byzantine && layout >= 8;
    size =
        switch (layout) {
          case 0 -> 5;
          case 1 -> byzantine ? 3 : 1;
          case 8, 9, 10, 11 -> untrusted ? 4 : 3;
          default -> 3;
        };
    machines = untrusted ? 4 : size;
    tolerated = untrusted ? 1 : (size - 1) / 2;
    workload = Workload.draw(random, size, byzantine);
    history = new History(workload);
    var builder = TestGroup.of(size, () -> made).seed(seed);
    if (byzantine) {
      builder.lyingMemories(untrusted ? 1 : 0);
      story.add(size + " members on " + machines + " machines");
    }
    if (random.nextInt(3) == 0) {
      builder.productionSizes();
      story.add("production sizes");
    } else if (random.nextBoolean()) {
      int ring = 2 + random.nextInt(3);
      builder.set(byzantine ? "byzantine.ring" : "log.ring", ring);
      if (!byzantine) {
        builder.set("log.window", 1 + random.nextInt(ring));
      }
      story.add("a ring of " + ring);
    }
    settings.forEach(builder::set);
    group = builder.build();
    cluster = group.simulation();
    for (int number : all()) {
      copies.add(new Copies(cluster.machine(number).disk(), number, byzantine));
      onDisk(number, (operation, path) -> {});
    }
  }

  void play() {
    try (group) {
      all().forEach(this::start);
      if (random.nextInt(3) > 0) {
        await("the founding", submit(1));
      }
      suffer(2 + random.nextInt(6));
      if (size > 1 && random.nextInt(4) == 0) {
        check();
        workBesideSlowMachine();
        check();
        suffer(1);
      }
      loseDisks();
      check();
    } catch (Exception | AssertionError e) {
      throw new AssertionError(
          e.getMessage() + "\n" + history.violations + " after\n  " + String.join("\n  ", story),
          e);
    }
  }

  private void suffer(int faults) {
    for (int left = faults; left > 0; left--) {
      if (random.nextInt(4) == 0) {
        lagBehind(any());
      }
      work();
      Fault fault =
          Fault.values()[random.nextInt(random.nextBoolean() ? STOPS : Fault.values().length)];
      (random.nextInt(3) == 0 ? all() : List.of(any())).forEach(number -> inject(fault, number));
      work();
      all().stream().filter(number -> random.nextInt(4) > 0).forEach(this::start);
      if (random.nextInt(3) == 0) {
        repair();
      }
    }
  }

  /** Makes all stores hang but one. Single faults rarely leave so many behind for long. */
  private void lagBehind(int fast) {
    Instant end = hang();
    note("all stores but " + fast + " hang for " + Duration.between(now(), end));
    all().stream().filter(number -> number != fast).forEach(slow -> storesHangUntil.put(slow, end));
  }

  /** The end of a random hang that begins now. */
  private Instant hang() {
    Instant end = now().plus(upTo(10_000));
    hangsEnd = end.isAfter(hangsEnd) ? end : hangsEnd;
    return end;
  }

  /** The time of the running step. No fault sets the clock of a machine outside the group. */
  private Instant now() {
    return cluster.machine(machines + 1).wallClock();
  }

  private List<Integer> all() {
    return IntStream.rangeClosed(1, machines).boxed().toList();
  }

  private List<Integer> members() {
    return all().subList(0, size);
  }

  private int any() {
    return 1 + random.nextInt(machines);
  }

  /** A time of any magnitude, from a ten-thousandth of the longest. */
  private Duration upTo(long millis) {
    return Duration.ofNanos((long) (millis * 100 * StrictMath.pow(10_000, random.nextDouble())));
  }

  private void note(String what) {
    story.add(cluster.elapsed().toNanos() / 1e6 + " ms: " + what);
  }

  private void start(int number) {
    SimMachine machine = cluster.machine(number);
    if (stopping.remove(number) && machine.isRunning()) {
      group.stop(number);
    }
    // A lone memory is restarted whenever its disk may have stopped it.
    if (machine.isRunning()
        && (number > size
            ? !badDisks.contains(number)
            : group.member(number).failure().isEmpty())) {
      return;
    }
    if (machine.isRunning() && number <= size) {
      // A supervisor restarts a member that has stopped. Only its disk may be the cause.
      history.require(badDisks.contains(number), "stopped: " + group.member(number).failure());
    }
    note("start " + number);
    made =
        history
        .new Replica(
            () -> cluster.spend(number == slowAtSnapshots ? Duration.ofSeconds(2) : snapshotTime));
    replicas.put(number, made);
    try {
      if (number > size) {
        group.restartMemory(number);
      } else {
        group.restart(number);
      }
    } catch (IOException | RuntimeException e) {
      history.require(!machine.isRunning() || badDisks.contains(number), "no start: " + e);
      note("no start: " + e);
      group.kill(number);
    }
    cluster.runFor(upTo(20));
  }

  private void inject(Fault fault, int number) {
    note(fault + " " + number);
    SimMachine machine = cluster.machine(number);
    switch (fault) {
      case POWER_CUT -> powerCut(number);
      case POWER_CUT_AT_DISK -> atDisk(number, () -> powerCut(number));
      case KILL -> machine.kill();
      case KILL_AT_DISK -> atDisk(number, machine::kill);
      case STOP -> {
        if (number <= size && machine.isRunning() && stopping.add(number)) {
          // On the event loop it returns at once, so later faults can meet the stop half way.
          Member member = group.member(number);
          member.node().execute(member::close);
        }
      }
      case ISOLATE -> group.isolate(number);
      case THIN_LINK -> machine.links(100_000L << random.nextInt(8), upTo(100));
      case SLOW_DISK -> machine.forceTime(upTo(500));
      case HANGING_DISK -> machine.hangDisk(Duration.between(now(), hang()));
      case HANGING_STORE -> storesHangUntil.put(number, hang());
      case FULL_DISK -> {
        badDisks.add(number);
        machine.disk().capacity(machine.disk().usedBytes() + random.nextInt(2_000));
      }
      case FAILING_DISK -> {
        badDisks.add(number);
        machine
            .disk()
            .fail(random.nextBoolean() ? SimDisk.Operation.FORCE : SimDisk.Operation.WRITE);
      }
      case PAUSE -> machine.pause(upTo(10_000));
      case WRONG_CLOCK -> machine.clockError(Duration.ofSeconds(random.nextInt(1_200) - 600));
      case SLOW_SNAPSHOT -> snapshotTime = upTo(2_000);
    }
  }

  /** Crashes before one of the next changes of the disk, which may be part of a start or a stop. */
  private void atDisk(int number, Runnable crash) {
    AtomicInteger left = new AtomicInteger(random.nextInt(40));
    boolean sparesJournal = random.nextBoolean(); // Most operations are the journal's.
    onDisk(
        number,
        (operation, path) -> {
          if (operation != SimDisk.Operation.READ
              && !(sparesJournal && path.toString().endsWith("memory"))
              && left.getAndDecrement() == 0) {
            note("machine " + number + " crashes before " + operation + " " + path);
            crash.run();
          }
        });
  }

  private void powerCut(int number) {
    cluster.machine(number).powerCut();
    copies.get(number - 1).mayHaveChanged();
  }

  /**
   * Replaces the fault that runs before each operation of a disk. The copies are counted before
   * each change of a disk and with each answer, because nothing else can make them too few.
   */
  private void onDisk(int number, SimDisk.Hook fault) {
    cluster
        .machine(number)
        .onDisk(
            (operation, path) -> {
              if (path.toString().contains("/replica")) {
                cluster.spend(Duration.between(now(), storesHangUntil.getOrDefault(number, now())));
              }
              fault.before(operation, path);
              if (operation != SimDisk.Operation.READ) {
                countCopies();
                copies.get(number - 1).changed(operation, path);
              }
            });
  }

  /** Requires that no tolerated set of disks has all copies of an answered command. */
  private void countCopies() {
    for (long position = 1; position <= answered && history.violations.isEmpty(); position++) {
      int command = (int) history.numberAt(position);
      long entry = history.entryAt(position);
      // The cheapest evidence comes first.
      if (!hasEnough(disk -> disk.isKnownToStore(command, entry))
          && !hasEnough(disk -> disk.isKnownToStore(command, entry) || disk.hasInRegister(command))
          && !hasEnough(disk -> disk.hasInRegister(command) || disk.stores(command, entry))) {
        note("too few copies");
        history.require(
            false, "the command of entry " + entry + " is on at most " + tolerated + " disks");
      }
    }
  }

  private boolean hasEnough(Predicate<Copies> holds) {
    int found = 0;
    for (int i = 0; i < copies.size() && found <= tolerated; i++) {
      found += holds.test(copies.get(i)) ? 1 : 0;
    }
    return found > tolerated;
  }

  /** Wipes as many machines as the group tolerates. The others must go on without them. */
  private void loseDisks() throws IOException, InterruptedException {
    work();
    countCopies();
    List<Integer> others = new ArrayList<>(all());
    while (tolerated > 0) {
      int lost = others.remove(random.nextInt(others.size()));
      note("the disk of " + lost + " is lost");
      tolerated--;
      powerCut(lost);
      cluster.machine(lost).onDisk((operation, path) -> {});
      Copies.wipe(cluster.machine(lost).disk(), lost);
    }
    if (random.nextBoolean()) {
      others.forEach(number -> inject(Fault.POWER_CUT, number));
    }
    endFaults();
    // The founding needs all machines.
    if (answered > 0) {
      others.forEach(this::start);
      await("a command without the lost disks", submit(others.get(0)));
    }
  }

  private void endFaults() {
    repair();
    all().forEach(number -> onDisk(number, (operation, path) -> {}));
  }

  private void repair() {
    note("repair");
    storesHangUntil.clear();
    group.heal();
    snapshotTime = Duration.ofMillis(1);
    for (int number : all()) {
      SimMachine machine = cluster.machine(number);
      machine.links(125_000_000, Duration.ofNanos(100_000));
      machine.forceTime(Duration.ofNanos(500_000));
      machine.unreachable(false);
      machine.disk().capacity(Long.MAX_VALUE);
      machine.disk().fail();
    }
  }

  /** Sends requests for a while, and returns at any step. */
  private void work() {
    Duration patience = upTo(5_000);
    for (int left = random.nextInt(random.nextInt(4) == 0 ? 40 : 5); left > 0; left--) {
      int number = 1 + random.nextInt(size);
      if (cluster.machine(number).isRunning()) {
        CompletableFuture<?> request = random.nextInt(5) == 0 ? read(number) : submit(number);
        if (random.nextInt(4) > 0 && !cluster.runUntil(request::isDone, patience)) {
          break;
        }
      }
    }
    cluster.runFor(upTo(300));
  }

  private void workBesideSlowMachine() throws InterruptedException {
    // An operation that hangs cannot be called back, and its machine would be a second slow one.
    cluster.runFor(Duration.between(now(), hangsEnd));
    group.await(
        "a whole group",
        () ->
            members().stream()
                .allMatch(number -> group.member(number).log().summary().join().health().serves()));
    int slow = random.nextBoolean() ? group.leader().number() : any();
    Slowness kind = Slowness.values()[random.nextInt(Slowness.values().length)];
    note("only " + slow + " is slow: " + kind);
    SimMachine machine = cluster.machine(slow);
    switch (kind) {
      case THIN_LINK -> machine.links(30_000L << random.nextInt(8), upTo(300));
      case SLOW_DISK -> machine.forceTime(upTo(10_000));
      case HANGING_DISK -> machine.hangDisk(BOUND.multipliedBy(2));
      case PAUSES -> machine.pause(upTo(10_000));
      case SLOW_SNAPSHOT -> slowAtSnapshots = slow;
      case UNREACHABLE -> {
        machine.unreachable(true);
        machine.kill();
        start(slow);
      }
      case MOVED -> {
        machine.move(Duration.ofSeconds(30));
        start(slow);
      }
      case ISOLATED -> group.isolate(slow);
      case WRONG_CLOCK -> inject(Fault.WRONG_CLOCK, slow);
    }
    int returnsAt = random.nextInt(120);
    for (int write = 0; write < 60; write++) {
      if (write == returnsAt && kind != Slowness.HANGING_DISK) {
        machine.kill();
        start(slow);
      } else if (kind == Slowness.PAUSES && random.nextInt(10) == 0) {
        machine.pause(upTo(10_000));
      }
      int number = 1 + (slow + random.nextInt(size - 1)) % size;
      CompletableFuture<?> request = submit(number);
      assertThat(cluster.runUntil(request::isDone, BOUND))
          .as("a write at member %d within %s, beside %s at %d", number, BOUND, kind, slow)
          .isTrue();
      request.join();
      cluster.runFor(upTo(200));
    }
    slowAtSnapshots = 0;
  }

  private CompletableFuture<?> submit(int number) {
    long own = Copies.wordOf(++commands);
    Value command = workload.command(number, cluster.machine(number).wallClock(), random);
    return observed(
        group
            .member(number)
            .log()
            .append(new ValueWriter().putBytes(Value.ofWord(own)).putBytes(command).toValue())
            .thenApply(
                position -> {
                  history.require(
                      history.numberAt(position.word()) == own, "the answer of another command");
                  return position;
                }));
  }

  private CompletableFuture<?> read(int number) {
    return observed(group.member(number).log().read(Value.EMPTY));
  }

  private CompletableFuture<?> observed(CompletableFuture<Value> answer) {
    long before = answered;
    CompletableFuture<?> checked =
        answer.thenAccept(
            position -> {
              history.require(
                  position.word() >= before, "answered " + position.word() + " after " + before);
              answered = Math.max(answered, position.word());
              countCopies();
            });
    requests.add(checked);
    return checked;
  }

  private void await(String what, CompletableFuture<?> request) throws InterruptedException {
    group.await(what, request::isDone);
    request.join();
  }

  private void check() throws InterruptedException, IOException {
    endFaults();
    all().forEach(this::start);
    for (int number : members()) {
      await("a command at member " + number, submit(number));
    }
    group.await("the end of all requests", () -> requests.stream().allMatch(Future::isDone));
    for (int number : members()) {
      await("a read at member " + number, read(number));
    }
    countCopies();
    assertThat(history.violations).isEmpty();
    Value expected = history.expectedState();
    for (int number : members()) {
      assertThat(replicas.get(number).service.snapshot().equals(expected))
          .as("member %d has the state of the history", number)
          .isTrue();
      try (Stream<Path> files = Files.walk(cluster.machine(number).disk().path("/data"))) {
        assertThat(files.map(Path::toString))
            .as("member %d", number)
            .noneMatch(name -> name.contains("damaged") && !badDisks.contains(number));
      }
    }
  }
}
