package org.remora.campaign;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.log.LogStatus;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/**
 * One life of a group from {@code init}, with callers, an operator and faults. It follows a {@link
 * Plan}, and checks each {@link Oracle}. The bounds are simulated times.
 */
final class CampaignRun {
  /** For a request beside a liar, and at a member that is UP. */
  static final Duration SERVED = Duration.ofSeconds(30);

  /** From the end of the last fault to a whole group. */
  private static final Duration WHOLE = Duration.ofMinutes(3);

  /** How long the health may take to notice a change. */
  private static final Duration NOTICED = Duration.ofSeconds(15);

  private static final int OPEN_MAX = 8;

  final Plan plan;
  final Random random;
  final Deployment group;
  final Application application;
  final Faults faults;
  final Operator operator;
  final Losses losses;
  final Liars liars;
  final Tokens tokens;
  final List<Caller> callers = new ArrayList<>();

  /** The features, with the steps that were taken. */
  final Set<Feature> used = EnumSet.noneOf(Feature.class);

  /** The names of what the run has met; see {@link Coverage}. */
  final Set<String> situations = new TreeSet<>();

  final List<String> story = new ArrayList<>();

  /** The time that each answered command took, in the order of the answers. */
  final List<Duration> latencies = new ArrayList<>();

  /** Whether failures are no violations: the run is ending, or the log may fork. */
  boolean isExcused;

  /** The longest pause between two requests. */
  long paceMillis;

  /** The number of all changes on disks, and the last of them. */
  long writes;

  @Nullable Path lastWrite;

  /** The first violation, which ends the run. */
  Oracle.@Nullable Violation violation;

  /** Since when the group is whole, before the first step or after the last; else null. */
  @Nullable Instant calmSince;

  /** When the group was last whole. */
  private Duration wholeAt = Duration.ofNanos(-1);

  private static final class Ended extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** {@code edit} changes the text of the group file. */
  CampaignRun(Plan plan, UnaryOperator<String> edit) throws IOException {
    this.plan = plan;
    random = new Random(plan.seed());
    paceMillis = (plan.has(Feature.BRISK) ? 10L : 100L) << random.nextInt(5);
    int ring = 2 + random.nextInt(random.nextBoolean() ? 3 : 15);
    int window = 1 + random.nextInt(ring);
    group =
        new Deployment(
            plan, file -> edit.apply(withSizes(file, plan, ring, window)), this::application);
    faults = new Faults(this);
    operator = new Operator(this, group);
    losses = new Losses(this, group, faults);
    liars = new Liars(this, group);
    tokens = new Tokens(this);
    application = plan.subject().application().apply(this);
    group.onDisk = this::beforeDisk;
    group.replicas().forEach(machine -> callers.add(new Caller(this, machine)));
    used.addAll(plan.features());
    note(plan.subject().name() + " on " + plan.layout() + " with " + plan.features());
  }

  private Application application() {
    return application;
  }

  private static String withSizes(String file, Plan plan, int ring, int window) {
    String limited =
        plan.has(Feature.STATE_LIMIT)
            ? file.replace("state-limit: auto", "state-limit: 1MiB")
            : file;
    limited += plan.has(Feature.HELD_UPGRADES) ? "hold-upgrades: true\n" : "";
    if (plan.has(Feature.NO_FIRST_FEATURES) && !plan.has(Feature.EARLY_LIAR)) {
      limited = limited.replace("byzantine:\n", "byzantine:\n  features: ''\n");
    }
    if (plan.has(Feature.KEPT_BY_LEADER)) {
      limited = limited.replace("kept-by: majority", "kept-by: leader");
    }
    return plan.has(Feature.SMALL_RING)
        ? plan.layout().log().withRing(limited, ring, window)
        : limited;
  }

  private void beforeDisk(SimMachine host, SimDisk.Operation operation, Path path)
      throws IOException {
    faults.beforeDisk(host, operation, path);
    if (operation != SimDisk.Operation.READ) {
      writes++;
      lastWrite = path;
      application.beforeWrite(host, operation, path);
    }
  }

  /** Takes the plan's steps. Returns the first violation. */
  Optional<Oracle.Violation> play() {
    return play(() -> {
      Steps steps = new Steps(this);
      for (Plan.Step step : plan.steps()) {
        Random own = new Random(step.seed());
        used.add(step.kind());
        steps.take(step.kind(), own);
        work(plan.upTo(10_000, own));
      }
    });
  }

  /** The same with fixed steps. */
  Optional<Oracle.Violation> play(Deployment.Edit steps) {
    try (group) {
      begin();
      calmSince = null;
      steps.run();
      recover();
      calmSince = trueTime();
      application.checkState();
      if (plan.has(Feature.IDLE)) {
        new FinalChecks(this).checkIdle();
      }
      if (plan.steps().isEmpty()) {
        situations.add(Coverage.NO_FAULT_AT_ALL);
      }
      tick();
      isExcused = true; // All processes end now.
    } catch (Ended early) {
      note(violation == null ? "the run ends" : violation.toString());
    } catch (IOException | RuntimeException | AssertionError thrown) {
      StringWriter trace = new StringWriter();
      thrown.printStackTrace(new PrintWriter(trace));
      require(false, Oracle.NO_STOP, () -> "a thread has failed: " + trace);
    }
    return Optional.ofNullable(violation);
  }

  private void begin() throws IOException {
    faults.supervise();
    if (plan.has(Feature.EARLY_LIAR)) {
      application.take(Feature.EARLY_LIAR, random);
    }
    if (!plan.has(Feature.EARLY_START)) {
      recover();
      calmSince = trueTime();
    }
    startClients();
    work(plan.upTo(10_000, random));
  }

  /** Starts the clients and the learner that the plan has. */
  void startClients() throws IOException {
    for (int key = 2; key <= 3 && plan.has(Feature.CLIENTS); key++) {
      callers.add(new Caller(this, key, false));
    }
    if (plan.has(Feature.LEARNER)) {
      callers.add(new Caller(this, 4, true));
    }
  }

  void note(String what) {
    story.add(now().toMillis() + " ms: " + what);
  }

  /** Notes a violation. The logs catch what a callback throws, so the run ends at its next tick. */
  void require(boolean holds, Oracle oracle, Supplier<String> otherwise) {
    if (!holds && violation == null && !isExcused) {
      violation = new Oracle.Violation(oracle, otherwise.get());
    }
  }

  void fail(Oracle oracle, String what) {
    require(false, oracle, () -> what);
    end();
  }

  /** Ends the run without further checks. */
  void end() {
    isExcused = true; // The open requests fail when the machines end.
    throw new Ended();
  }

  Duration now() {
    return group.cluster.elapsed();
  }

  /** The time of the running step. No fault sets the clock of the operator. */
  Instant trueTime() {
    return group.cluster.machine(Deployment.OPERATOR).wallClock();
  }

  /** The time by which the group must have overcome the present faults. */
  Duration deadline() {
    return (faults.end().compareTo(now()) > 0 ? faults.end() : now()).plus(WHOLE);
  }

  Optional<Machine> leader() {
    return group.machines.stream()
        .filter(machine -> status(machine).filter(LogStatus::leads).isPresent())
        .findFirst();
  }

  Machine leaderOrAnyReplica(Random own) {
    return own.nextBoolean()
        ? leader().orElse(group.machines.get(0))
        : Plan.any(group.replicas(), own);
  }

  Optional<LogStatus> status(Machine machine) {
    return machine
        .member()
        .map(member -> member.log().summary())
        .filter(status -> group.cluster.runUntil(status::isDone, Duration.ofSeconds(3)))
        .map(CompletableFuture::join);
  }

  Caller callerAmong(List<Machine> machines) {
    return Plan.any(
        callers.stream()
            .filter(caller -> caller.machine != null && machines.contains(caller.machine))
            .toList(),
        random);
  }

  // ---- Time passes.

  /** Sends requests for a while. */
  void work(Duration time) throws IOException {
    for (Duration end = now().plus(time); now().compareTo(end) < 0; ) {
      Caller caller = Plan.any(callers, random);
      boolean reads = random.nextInt(10) < 3;
      if (caller.runs() && caller.open.size() < OPEN_MAX) {
        var _ = reads ? caller.read() : caller.command();
      }
      tick();
    }
  }

  /** Sends no requests for a while. */
  void pause(Duration time) throws IOException {
    for (Duration end = now().plus(time); now().compareTo(end) < 0; ) {
      tick();
    }
  }

  /** As {@link #pause}, and not longer. */
  void pauseExactly(Duration time) throws IOException {
    group.cluster.runFor(time);
    tick(() -> true);
  }

  private void tick() throws IOException {
    tick(() -> false);
  }

  private void tick(BooleanSupplier early) throws IOException {
    group.cluster.runUntil(early, Duration.ofNanos(1 + random.nextLong(paceMillis * 1_000_000)));
    operator.poll();
    faults.supervise();
    checkHealth();
    if (violation != null) {
      throw new Ended();
    }
  }

  private void checkHealth() {
    for (Caller caller : callers) {
      for (Caller.Call call :
          caller.runs() && !operator.isBusy() ? caller.open : List.<Caller.Call>of()) {
        LogStatus status = call.health().getNow(null);
        if (status != null
            && status.health() == LogStatus.Health.UP
            && call.at().minus(faults.changedAt).compareTo(NOTICED) > 0
            && isLate(call, SERVED)) {
          fail(
              Oracle.HEALTH,
              caller + " was UP at " + call.at().toMillis() + " ms, and did not answer");
        }
      }
    }
  }

  private boolean isLate(Caller.Call call, Duration bound) {
    return now().minus(call.at()).compareTo(bound) > 0;
  }

  /** Sends requests for a while. Those of the correct callers must be answered within a bound. */
  void serveBeside(List<Machine> faulty, Duration time, Duration bound) throws IOException {
    for (Duration end = now().plus(time); now().compareTo(end) < 0; ) {
      work(Duration.ofNanos(1));
      for (Caller caller : callers) {
        // A client or learner may have called the faulty machine, and must first give up on it.
        Duration own = caller.machine == null && SERVED.compareTo(bound) > 0 ? SERVED : bound;
        if ((caller.machine == null || !faulty.contains(caller.machine))
            && caller.runs()
            && caller.open.stream().anyMatch(call -> isLate(call, own))) {
          fail(Oracle.SERVES, caller + " is not served beside " + faulty + describe());
        }
      }
    }
  }

  /** Waits for a read of each caller. */
  void readAtAll() throws IOException {
    for (Caller caller : callers) {
      await(deadline(), Oracle.RECOVERS, "a read at " + caller, caller.read());
    }
  }

  /** Waits until a command of a caller is answered. It is repeated if its member restarts. */
  void serve(Caller caller, String when) throws IOException {
    Duration end = deadline();
    for (boolean isServed = false; !isServed; ) {
      await(end, Oracle.RECOVERS, "the start of " + caller, caller::runs);
      Application.Requests of = caller.requests();
      CompletableFuture<?> answer = caller.command();
      await(
          end,
          Oracle.RECOVERS,
          "a command at " + caller + " " + when,
          answer::isDone,
          () -> answer.isDone() || !caller.runs() || !caller.uses(of));
      isServed = answer.isDone() && !answer.isCompletedExceptionally();
      if (!isServed) {
        tick();
      }
    }
  }

  /** Waits for something that must happen once the present faults are over. */
  void await(String what, BooleanSupplier condition) throws IOException {
    await(deadline(), Oracle.RECOVERS, what, condition);
  }

  void await(Duration end, Oracle oracle, String what, BooleanSupplier condition)
      throws IOException {
    await(end, oracle, what, () -> false, condition);
  }

  /** {@code early} is cheap, and is asked after each event. */
  private void await(
      Duration end, Oracle oracle, String what, BooleanSupplier early, BooleanSupplier condition)
      throws IOException {
    while (!condition.getAsBoolean()) {
      if (now().compareTo(end) > 0) {
        fail(oracle, "waited in vain for " + what + describe());
      }
      tick(early);
    }
  }

  <T> T await(Duration end, Oracle oracle, String what, CompletableFuture<T> future)
      throws IOException {
    await(end, oracle, what, future::isDone, future::isDone);
    if (future.isCompletedExceptionally()) {
      fail(oracle, what + ": " + future.handle((result, why) -> why).join() + describe());
    }
    return future.join();
  }

  private String describe() {
    StringBuilder text = new StringBuilder();
    for (Machine machine : group.replicas()) {
      Optional<String> health = status(machine).map(now -> now.health() + " " + now.detail());
      text.append("\n    " + machine + ": " + health.orElse("no status"));
    }
    return text.toString();
  }

  /** Lets all faults end. Then {@code status --wait-ready} must pass, and all callers be served. */
  void recover() throws IOException {
    if (now().equals(wholeAt) && faults.changedAt.compareTo(wholeAt) < 0 && !operator.isBusy()) {
      return;
    }
    work(faults.end().minus(now()));
    note("no more faults");
    Duration end = deadline();
    do {
      await(end, Oracle.RECOVERS, "the operator's command", () -> !operator.isBusy());
    } while (liars.expel());
    // A machine that is stopping would be taken for one that is ready.
    await(
        end,
        Oracle.RECOVERS,
        "the starts",
        () -> group.machines.stream().allMatch(Machine::hasStarted));
    operator.awaitReady();
    new FinalChecks(this).checkLiars();
    await(end, Oracle.RECOVERS, "a whole group", () -> !operator.isBusy());
    for (Caller caller : callers) {
      serve(caller, "in a whole group");
      await(
          end,
          Oracle.RECOVERS,
          "the answers to " + caller,
          () -> caller.runs() && caller.open.isEmpty());
    }
    new FinalChecks(this).checkWhole();
    tokens.check();
    losses.count = 0;
    wholeAt = now();
  }
}
