package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.relay.LocalMachines;
import org.remora.group.relay.SimulatedMachines;
import org.remora.group.relay.TestMachines;
import org.remora.group.service.Rehearsal;
import org.remora.log.LogStatus;
import org.remora.memory.Host;
import org.remora.sim.cluster.SimCluster;

/**
 * A whole group in this JVM, for tests with any framework. Each member hosts one memory, so a
 * majority of them must be reachable, or more with {@linkplain Builder#lyingMemories lying
 * memories}.
 *
 * <pre>{@code
 * try (var group = TestGroup.of(3, JOBS).seed(1).start()) {
 *   assertEquals(1, group.any().submit(new Submit("a")).get());
 *   group.kill(group.leader().number());
 *   assertEquals(2, group.any().submit(new Submit("b")).get());
 *   group.restartAll();
 *   assertEquals(2, group.any().read(new Waiting()).get());
 * }
 * }</pre>
 *
 * <p>Snapshots are taken after a few commands. So a restarted member restores one from its disk,
 * and a member that has missed some dozens of commands gets one from another member.
 *
 * <p>With a {@linkplain Builder#seed seed}, the members run on the caller's thread, with simulated
 * time, disks and links, and each run is the same. Without one, they have threads, files, and
 * Unix-domain sockets in a directory of their own. Tests need no ports in either case, and may run
 * in parallel.
 *
 * <p>Members are numbered from 1. A group is not thread-safe, but without a seed its members are. A
 * method that waits throws an {@link IllegalStateException} with the status of each member after
 * two minutes, or if a member has stopped by itself.
 *
 * @param <M> {@link Replicated} for a service, {@link Member} for a state machine
 */
public final class TestGroup<M extends Member> implements AutoCloseable {
  private static final int MEMBERS_MAX = 15;
  private static final Duration POLL = Duration.ofMillis(5);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final int size;
  private final Launcher<M> launcher;
  private final Map<String, Object> settings;
  private final @Nullable Path directory;
  private final boolean byzantine;
  private final int lyingMemories;
  private final int memories;
  private final boolean productionSizes;
  private final TestMachines machines;
  private final byte[] key = new byte[32];
  private final Map<Integer, M> running = new TreeMap<>();
  private final Map<Integer, Host> loneMemories = new TreeMap<>();
  private final Set<Integer> isolated = new TreeSet<>();
  private final Map<Integer, Launcher<M>> upgrades = new TreeMap<>();
  private final List<Client<?>> clients = new ArrayList<>();
  private final Rehearsal rehearsal = new Rehearsal();
  private @Nullable Path backup;
  private boolean compares;
  private int turn;
  private boolean closed;

  private interface Launcher<M> {
    M start(MemberStarter starter, Rehearsal rehearsal) throws IOException;
  }

  private static <S> Launcher<Replicated<S>> launcher(Service<S> service) {
    Objects.requireNonNull(service);
    return (starter, rehearsal) ->
        Replicated.of(starter.start(rehearsal.watch(starter.number(), service.machine())), service);
  }

  private static <D extends Database> Launcher<DatabaseMember<D>> launcher(
      DatabaseService<D> service, IntFunction<? extends D> databases) {
    Objects.requireNonNull(service);
    Objects.requireNonNull(databases);
    return (starter, rehearsal) ->
        DatabaseMember.start(
            starter,
            service,
            databases.apply(starter.number()),
            machine -> rehearsal.watch(starter.number(), machine));
  }

  private TestGroup(Builder<M> from, TestMachines machines) {
    size = from.size;
    launcher = from.launcher;
    backup = from.backup;
    compares = from.compares;
    settings = new LinkedHashMap<>(from.settings);
    directory = from.directory;
    byzantine = from.byzantine;
    lyingMemories = from.lyingMemories;
    memories = from.memories();
    productionSizes = from.productionSizes;
    this.machines = machines;
    (from.seed == null ? new SecureRandom() : new Random(from.seed)).nextBytes(key);
  }

  /** Describes a group of 1 to 15 members that run a service. */
  public static <S> Builder<Replicated<S>> of(int members, Service<S> service) {
    return new Builder<>(members, launcher(service));
  }

  /**
   * Describes a group of 1 to 15 members that run a state machine.
   *
   * @param machines creates a state machine in its initial state, for each start of a member
   */
  public static Builder<Member> of(int members, Supplier<? extends StateMachine> machines) {
    Objects.requireNonNull(machines);
    return new Builder<>(
        members,
        (starter, rehearsal) -> starter.start(rehearsal.watch(starter.number(), machines.get())));
  }

  /**
   * Describes a group of 1 to 15 members that keep their state in databases. A simulated power cut
   * does not reach those.
   *
   * @param databases opens the database of the member with this number, for each start
   */
  public static <D extends Database> Builder<DatabaseMember<D>> of(
      int members, DatabaseService<D> service, IntFunction<? extends D> databases) {
    return new Builder<>(members, launcher(service, databases));
  }

  /**
   * The settings of a test group.
   *
   * @param <M> the type of its members
   */
  public static final class Builder<M extends Member> {
    private final int size;
    private final Launcher<M> launcher;
    private final Map<String, Object> settings = new LinkedHashMap<>();
    private @Nullable Path directory;
    private @Nullable Long seed;
    private boolean byzantine;
    private int lyingMemories;
    private boolean productionSizes;
    private @Nullable Path backup;
    private boolean compares = true;

    private Builder(int size, Launcher<M> launcher) {
      if (size < 1 || size > MEMBERS_MAX) {
        throw new IllegalArgumentException(
            "a test group has 1 to " + MEMBERS_MAX + " members, not " + size);
      }
      this.size = size;
      this.launcher = launcher;
    }

    /**
     * Runs the group in the simulator, which needs the test dependency {@code
     * org.remora:remora-sim-backend}. Stores, journals, handshakes and the failure detector are the
     * real ones. The same seed and calls give the same run, if the state machine is deterministic.
     *
     * <p>Time passes only while the test waits in a method of the group or a member, or in {@code
     * get} or {@code join} of a member's future. Wait for any other future, such as that of {@code
     * CompletableFuture.allOf}, with {@link TestGroup#await}. Only the thread that starts the group
     * may use it.
     */
    public Builder<M> seed(long value) {
      seed = value;
      return this;
    }

    /** Runs the Byzantine log, which needs {@code org.remora:remora-consensus-byzantine}. */
    public Builder<M> byzantine() {
      try {
        Class.forName("org.remora.byzantine.log.ByzantineLog");
      } catch (ClassNotFoundException absent) {
        throw new GroupException(
            "a Byzantine test group needs the dependency org.remora:remora-consensus-byzantine");
      }
      byzantine = true;
      return this;
    }

    /**
     * Runs the {@linkplain #byzantine Byzantine log}, on which so many memories may lie. If the
     * group has fewer than 3·count + 1 members, further machines with the next numbers hold only a
     * memory. Those can be killed, isolated and {@linkplain TestGroup#restartMemory restarted}.
     */
    public Builder<M> lyingMemories(int count) {
      if (count < 0 || count > MEMBERS_MAX / 2) {
        throw new IllegalArgumentException(
            "a test group has 0 to " + MEMBERS_MAX / 2 + " lying memories, not " + count);
      }
      lyingMemories = count;
      return byzantine();
    }

    private int memories() {
      return Math.max(size, 3 * lyingMemories + 1);
    }

    /** Uses the ring and the rare snapshots of a group from {@code remora init}. */
    public Builder<M> productionSizes() {
      productionSizes = true;
      return this;
    }

    /**
     * Keeps the stores in this directory, and leaves them there. A later group continues from them,
     * for example with a newer program. By default they are temporary. Not for a group with a seed.
     */
    public Builder<M> directory(Path stores) {
      directory = stores.toAbsolutePath();
      return this;
    }

    /**
     * Begins with a backup, as {@link MemberStarter#restoreFrom} does, for example to rehearse an
     * upgrade on real data.
     */
    public Builder<M> restoreFrom(Path file) {
      backup = Objects.requireNonNull(file);
      return this;
    }

    /** Leaves out the comparisons of {@link TestGroup#close}, for commands with side effects. */
    public Builder<M> withoutReplay() {
      compares = false;
      return this;
    }

    /** Gives a setting of the group file, as {@link GroupBuilder#set} does. */
    public Builder<M> set(String name, Object value) {
      settings.put(name, value);
      return this;
    }

    /**
     * Starts all members, and waits until they are ready. If it throws, nothing is left running.
     *
     * @throws IOException if a socket or a store cannot be used
     */
    public TestGroup<M> start() throws IOException, InterruptedException {
      TestGroup<M> group = build();
      boolean started = false;
      try {
        group.restartAll();
        started = true;
        return group;
      } finally {
        if (!started) {
          group.release();
        }
      }
    }

    /** Creates the group with no member running. {@link TestGroup#restart} starts one. */
    public TestGroup<M> build() throws IOException {
      if (seed != null && directory != null) {
        throw new GroupException("a test group with a seed has simulated disks, and no directory");
      }
      return new TestGroup<>(
          this,
          seed == null
              ? new LocalMachines(size, memories())
              : SimulatedMachines.of(size, memories(), seed, byzantine));
    }
  }

  /**
   * The simulated machines, for power cuts, slow links and disks, wrong clocks, and the trace.
   * Member N runs on machine N, and keeps its files in {@code /data/member-N}.
   *
   * @throws IllegalStateException if the group has no seed
   */
  @SuppressWarnings("exports") // callers have the simulator
  public SimCluster simulation() {
    if (machines instanceof SimulatedMachines simulated) {
      return simulated.cluster();
    }
    throw new IllegalStateException("only a test group with a seed is simulated");
  }

  /**
   * Lets the group run until a condition holds.
   *
   * @param what the condition in words, for the exception after two minutes
   */
  public void await(String what, BooleanSupplier condition) throws InterruptedException {
    long start = machines.nanoTime();
    while (!condition.getAsBoolean()) {
      if (machines.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new IllegalStateException("waited two minutes for: " + what + describe(statuses()));
      }
      machines.sleep(POLL);
    }
  }

  /**
   * A member that runs. It may be isolated.
   *
   * @throws IllegalStateException if it was killed
   */
  public M member(int number) {
    forgetCrashed();
    M member = running.get(checkedMember(number));
    if (member == null) {
      throw new IllegalStateException("member " + number + " was killed; restart it first");
    }
    return member;
  }

  /**
   * A member that is neither killed nor isolated. The calls return these members in turn.
   *
   * @throws IllegalStateException if there is none, or if a member has stopped by itself
   */
  public M any() {
    checkFailures();
    List<M> members = reachable();
    if (members.isEmpty()) {
      throw new IllegalStateException("every member is killed or isolated");
    }
    return members.get(Math.floorMod(turn++, members.size()));
  }

  /**
   * Starts a client with this program, which may be older or newer than that of the members. All
   * clients run on the machine after the group's last one, and have the key of client 1. The group
   * closes them at its end.
   */
  public <S> Client<S> client(Service<S> program) throws IOException {
    Client<S> client =
        machines.start(
            checked(memories) + 1,
            (group, home) -> Client.start(complete(group, home), program, 1));
    clients.add(client);
    return client;
  }

  /** As {@link #client(Service)}, for a service in a database. */
  public <D extends Database> Client<D> client(DatabaseService<D> program) throws IOException {
    return client(program.typed);
  }

  /** Waits until a member that is not isolated leads, and all such members follow it. */
  public M leader() throws InterruptedException {
    return leader(TIMEOUT);
  }

  /** As {@link #leader()}, with another time limit. */
  public M leader(Duration timeout) throws InterruptedException {
    return member(await(timeout, "no member leads", TestGroup::haveLeader).get(0).leader());
  }

  private static boolean haveLeader(List<LogStatus> all) {
    return all.stream()
        .filter(one -> one.leads() && one.health().serves())
        .anyMatch(one -> all.stream().allMatch(each -> each.leader() == one.process()));
  }

  /** Ends a member and its memory as a crash would. Its files stay. No effect if it is killed. */
  public void kill(int number) {
    M member = running.remove(checked(number));
    String failure =
        member == null || machines.hasCrashed(number) ? "" : member.failure().orElse("");
    if (failure.contains("upgrade this member")) {
      rehearsal.forget(number); // Its program was too old, which is no fault of the other runs.
    } else if (!failure.isEmpty()) {
      compares = false; // A test that kills a stopped member expects the fault.
    }
    machines.kill(number);
    if (member != null) {
      member.abort();
    }
    if (member instanceof DatabaseMember<?> stored) {
      stored.closeDatabase(); // A simulated process closes nothing when it dies.
    }
    Host memory = loneMemories.remove(number);
    if (memory != null) {
      memory.close();
    }
  }

  /** Stops a member in good order, as {@link Member#close} does. It then counts as killed. */
  public void stop(int number) {
    member(number).close();
    kill(number);
  }

  /**
   * Stops all bytes between a member and the others, in both directions. It still reaches its own
   * memory. No connection breaks, so both sides see only silence. Restarts do not end this.
   */
  public void isolate(int number) {
    isolated.add(checked(number));
    machines.isolate(isolated);
  }

  /** Ends the isolation of all members. The bytes that were held back arrive now. */
  public void heal() {
    isolated.clear();
    machines.isolate(isolated);
  }

  /**
   * Starts a member again from its files, after {@linkplain #kill killing} it if it runs. Does not
   * wait: requests to the member wait until it has caught up.
   *
   * @return the new member, which replaces the former object
   */
  public M restart(int number) throws IOException {
    kill(checkedMember(number));
    M member = machines.start(number, (group, home) -> launch(number, group, home));
    running.put(number, member);
    return member;
  }

  /** As {@link #restart}, for a machine that holds only a memory. */
  public void restartMemory(int number) throws IOException {
    if (checked(number) <= size) {
      throw new IllegalArgumentException("memory " + number + " restarts with its member");
    }
    kill(number);
    loneMemories.put(
        number, machines.start(number, (group, home) -> complete(group, home).startMemory(number)));
  }

  private M launch(int number, GroupBuilder group, Path home) throws IOException {
    MemberStarter starter = complete(group, home).member(number).withMemory(true);
    if (backup != null) {
      starter.restoreFrom(backup);
    }
    return upgrades
        .getOrDefault(number, launcher)
        .start(productionSizes ? starter : starter.forTests(), rehearsal);
  }

  private Group complete(GroupBuilder group, Path home) throws IOException {
    Path data = directory == null ? home.resolve("data") : directory;
    group.key(key).directory(data);
    if (byzantine) {
      group.byzantineTrial(data.resolve("keys"), 1).lyingMemories(lyingMemories);
    }
    if (byzantine && !productionSizes) {
      group.set("byzantine.checkpoint-entries", 8);
    } else if (!productionSizes) {
      group.set("log.ring", 16).set("log.window", 4);
    }
    settings.forEach(group::set);
    return group.build(home.getFileSystem());
  }

  /**
   * Kills all members and starts them again. Waits until they are ready, unless one is isolated.
   */
  public void restartAll() throws IOException, InterruptedException {
    List.copyOf(running.keySet()).forEach(this::kill);
    for (int number = size + 1; number <= memories; number++) {
      restartMemory(number);
    }
    for (int number = 1; number <= size; number++) {
      restart(number);
    }
    if (isolated.isEmpty()) {
      awaitReady();
      backup = null;
    }
  }

  private void awaitReady() throws InterruptedException {
    await(
        TIMEOUT,
        "the members are not ready",
        all ->
            all.stream().allMatch(each -> each.health().serves())
                && reachable().stream().allMatch(each -> each.parts().serviceWaitsFor().isEmpty()));
  }

  /**
   * Stops a member in good order if it runs, and starts it with a newer or an earlier program.
   * Later restarts keep that program. Does not wait.
   *
   * @return the new member
   */
  @SuppressWarnings(
      "unchecked") // M is Replicated or Member; a request of another service is refused.
  public <S> Replicated<S> upgrade(int number, Service<S> program) throws IOException {
    return (Replicated<S>) upgrade(number, (Launcher<M>) launcher(program));
  }

  /** As {@link #upgrade(int, Service)}, for a service in a database. */
  @SuppressWarnings("unchecked") // As above.
  public <D extends Database> DatabaseMember<D> upgrade(
      int number, DatabaseService<D> program, IntFunction<? extends D> databases)
      throws IOException {
    return (DatabaseMember<D>) upgrade(number, (Launcher<M>) launcher(program, databases));
  }

  private M upgrade(int number, Launcher<M> program) throws IOException {
    forgetCrashed();
    upgrades.put(checkedMember(number), program);
    if (running.containsKey(number)) {
      stop(number);
    }
    return restart(number);
  }

  /**
   * {@linkplain #upgrade Upgrades} one member after the other, and waits until the group runs the
   * program.
   *
   * @return this group, with the type of that program's state
   * @throws java.util.concurrent.CompletionException if the migration fails
   */
  @SuppressWarnings("unchecked") // All members now have that type.
  public <S> TestGroup<Replicated<S>> upgradeAll(Service<S> program)
      throws IOException, InterruptedException {
    List<CompletableFuture<?>> switches = new ArrayList<>();
    for (int number = 1; number <= size; number++) {
      switches.add(upgrade(number, program).upgradeNow());
      awaitReady();
    }
    await("the switch to the new program", () -> switches.stream().allMatch(Future::isDone));
    switches.forEach(CompletableFuture::join);
    return (TestGroup<Replicated<S>>) this;
  }

  /**
   * Moves the {@linkplain Context#now agreed time} ahead, from timer to timer, and returns when
   * those have fired. The clocks jump, so the length of the time costs nothing. They also keep
   * running.
   *
   * @throws IllegalArgumentException if the time is negative
   * @throws IllegalStateException if the service uses no context
   */
  public void advance(Duration time) throws InterruptedException {
    if (time.isNegative()) {
      throw new IllegalArgumentException("the agreed time cannot go back: " + time);
    }
    awaitReady();
    long from = rehearsal.now(numbers());
    if (from == 0) {
      throw new IllegalStateException(
          "this service has no agreed time, because it uses no context");
    }
    long goal = Math.addExact(from, time.toMillis());
    while (!rehearsal.approach(goal, numbers())) {
      await("the agreed time", () -> rehearsal.hasArrived(numbers()));
    }
  }

  private List<Integer> numbers() {
    return reachable().stream().map(Member::number).toList();
  }

  /**
   * Ends all members, and removes the sockets and the temporary stores. No effect the second time.
   *
   * <p>For a {@link Service} it compares the members' states. It also applies their commands again,
   * to a fresh copy, to one that is restored between them, and to ones whose hash tables have other
   * orders.
   *
   * @throws IllegalStateException afterwards, if anything differs, or if a member had stopped by
   *     itself. A test that expects this {@linkplain #kill kills} that member first
   */
  @Override
  public void close() {
    try {
      checkFailures();
      if (!closed && compares) {
        compare();
      }
    } finally {
      release();
    }
  }

  private void compare() {
    try { // A group without a quorum never gets level, so the wait is short.
      for (int i = 0; i < 200 && !rehearsal.areLevel(numbers()); i++) {
        machines.sleep(POLL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    checkFailures();
    List.copyOf(running.keySet()).forEach(this::kill);
    rehearsal.check(Service::program);
  }

  private void release() {
    if (!closed) {
      clients.forEach(Client::close);
      List.copyOf(running.keySet()).forEach(this::kill);
      List.copyOf(loneMemories.keySet()).forEach(this::kill);
      closed = true;
      machines.close();
    }
  }

  private int checkedMember(int number) {
    if (checked(number) > size) {
      throw new IllegalArgumentException("machine " + number + " holds only a memory");
    }
    return number;
  }

  private int checked(int number) {
    if (closed) {
      throw new IllegalStateException("the test group is closed");
    }
    if (number < 1 || number > memories) {
      throw new IllegalArgumentException("the members are 1 to " + memories + ", not " + number);
    }
    return number;
  }

  private List<M> reachable() {
    return running.values().stream().filter(each -> !isolated.contains(each.number())).toList();
  }

  /** A member whose simulated machine has crashed counts as killed. */
  private void forgetCrashed() {
    List.copyOf(running.keySet()).stream().filter(machines::hasCrashed).forEach(this::kill);
  }

  private void checkFailures() {
    forgetCrashed();
    for (Map.Entry<Integer, M> each : running.entrySet()) {
      String why = each.getValue().failure().orElse(null);
      if (why != null) {
        throw new IllegalStateException("member " + each.getKey() + " has stopped: " + why);
      }
    }
  }

  /** Polls the status of the reachable members until the condition holds. Returns the last. */
  private List<LogStatus> await(
      Duration timeout, String otherwise, Predicate<List<LogStatus>> condition)
      throws InterruptedException {
    long start = machines.nanoTime();
    long nanos = TimeUnit.NANOSECONDS.convert(timeout);
    while (true) {
      List<LogStatus> all = statuses();
      if (condition.test(all)) {
        return all;
      }
      if (machines.nanoTime() - start > nanos) {
        throw new IllegalStateException(
            otherwise + " after " + timeout.toMillis() + " ms" + describe(all));
      }
      machines.sleep(POLL);
    }
  }

  private List<LogStatus> statuses() throws InterruptedException {
    checkFailures();
    List<LogStatus> all = new ArrayList<>();
    for (M member : reachable()) {
      try {
        all.add(member.log().summary().get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
      } catch (ExecutionException | TimeoutException e) {
        throw new IllegalStateException(
            "member " + member.number() + " reports no status; does its state machine block?", e);
      }
    }
    return all;
  }

  private String describe(List<LogStatus> all) {
    Map<Integer, String> states = new TreeMap<>();
    for (int number = 1; number <= size; number++) {
      states.put(number, running.containsKey(number) ? "isolated" : "killed");
    }
    all.forEach(each -> states.put(each.process(), (each.health() + " " + each.detail()).strip()));
    StringBuilder text = new StringBuilder();
    states.forEach((number, state) -> text.append("\n  member " + number + ": " + state));
    return text.toString();
  }
}
