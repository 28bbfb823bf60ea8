package org.remora.tests.campaign;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;

/**
 * One life of a group from {@code init}, with callers, an operator and faults. It follows a {@link
 * Plan}, and checks each {@link Oracle}. The bounds are simulated times.
 */
final class CampaignRun {
  /** For a request beside a tolerated fault, and at a member that is UP. */
  private static final Duration SERVED = Duration.ofSeconds(30);

  /** From the end of the last fault to a whole group. */
  private static final Duration WHOLE = Duration.ofMinutes(3);

  /** A command takes about 2 ms without a liar. */
  private static final Duration FAST = Duration.ofMillis(20);

  /** How long the health may take to notice a change. */
  private static final Duration NOTICED = Duration.ofSeconds(15);

  final Plan plan;

  /** The features, with the steps that were taken. */
  final Set<Feature> used = EnumSet.noneOf(Feature.class);

  final Set<Coverage.Situation> situations;
  final List<String> story = new ArrayList<>();
  final Set<KnownFault> known = EnumSet.noneOf(KnownFault.class);

  /** The first violation that ends the run; null for none. */
  private Oracle.Violation violation;

  private final Random random;
  private final Deployment group;
  private final Faults faults;
  private final Callers callers;
  private long paceMillis;

  /** The operator's command, which is repeated until it succeeds; null if there is none. */
  private Job job;

  /** Whether a machine has lost its data since the group was last whole. */
  private boolean hasLoss = true;

  private static final class Job {
    final String name;
    final Supplier<CompletableFuture<?>> attempt;
    final Consumer<Object> afterwards;
    CompletableFuture<?> running;
    String refusal = "";

    Job(String name, Supplier<CompletableFuture<?>> attempt, Consumer<Object> afterwards) {
      this.name = name;
      this.attempt = attempt;
      this.afterwards = afterwards;
      running = attempt.get();
    }
  }

  private static final class Violated extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  CampaignRun(Plan plan, UnaryOperator<String> edit) throws IOException {
    this.plan = plan;
    random = new Random(plan.seed());
    paceMillis = 100L << random.nextInt(5);
    int ring = 2 + random.nextInt(15);
    String sizes =
        plan.layout().byzantine
            ? "byzantine:\n  ring: " + ring + "\n  checkpoint-entries: 8\n"
            : "log:\n  ring: " + ring + "\n  window: " + (1 + random.nextInt(ring)) + "\n";
    UnaryOperator<String> small =
        file -> plan.layout().byzantine ? file.replace("byzantine:\n", sizes) : file + sizes;
    group =
        new Deployment(
            plan.seed(),
            plan.layout(),
            file -> edit.apply(plan.has(Feature.SMALL_RING) ? small.apply(file) : file));
    faults = new Faults(group, this::note);
    situations = faults.situations;
    used.addAll(plan.features());
    callers = new Callers(group, plan, this::report);
    note(plan.layout() + " with " + plan.features());
  }

  /** Returns the first violation, unless that is a known fault. */
  @SuppressWarnings("try") // The log only has to be open.
  Optional<Oracle.Violation> play() throws IOException {
    try (MemberLog log = new MemberLog(this::logged);
        group) {
      begin();
      for (Plan.Step step : plan.steps()) {
        Random own = new Random(step.seed());
        used.add(step.kind());
        take(step.kind(), own);
        work(Plan.upTo(10_000, own));
      }
      recover();
      checkState();
    } catch (Violated ended) {
      note(violation.toString());
    } catch (RuntimeException | AssertionError thrown) {
      StringWriter trace = new StringWriter();
      thrown.printStackTrace(new PrintWriter(trace));
      report(new Oracle.Violation(Oracle.NO_STOP, "a thread has failed: " + trace));
    }
    Stream.of(Coverage.Situation.values())
        .filter(
            each -> callers.healths.stream().anyMatch(health -> health.name().equals(each.name())))
        .forEach(situations::add);
    return Optional.ofNullable(violation).filter(found -> KnownFault.of(plan, found).isEmpty());
  }

  private void logged(String line) {
    note("    " + line);
    // An exception that the service has not declared is a fault of the application.
    boolean isWarning = !line.startsWith("INFO") && !line.contains("the state machine threw");
    if (isWarning && plan.steps().isEmpty() && !plan.has(Feature.EARLY_LIAR)) {
      report(new Oracle.Violation(Oracle.QUIET, line));
    }
  }

  private void note(String what) {
    story.add(group.cluster.elapsed().toMillis() + " ms: " + what);
  }

  private void report(Oracle.Violation found) {
    Optional<KnownFault> fault = KnownFault.of(plan, found);
    if (fault.isPresent() && known.add(fault.get())) {
      note(fault.get() + ": " + found.what());
    }
    if (violation == null && fault.map(each -> each.endsRun).orElse(true)) {
      violation = found;
    }
  }

  private void fail(Oracle oracle, String what) {
    report(new Oracle.Violation(oracle, what));
    throw new Violated();
  }

  private Duration now() {
    return group.cluster.elapsed();
  }

  // ---- The steps.

  private void begin() throws IOException {
    faults.supervise(this::report);
    if (plan.has(Feature.EARLY_LIAR)) {
      Deployment.Machine liar = group.machines.get(0);
      group.cluster.runUntil(liar::hasStarted, SERVED);
      Value command = Ledger.program(1).encode(new Ledger.Plain());
      group.cluster.runUntil(liar.member().orElseThrow().log().append(command)::isDone, SERVED);
      faults.inject(Feature.KILL, liar, Duration.ofMinutes(1), random);
      serveBeside(liar, Duration.ofMinutes(1));
    }
    if (!plan.has(Feature.EARLY_START)) {
      recover();
    }
    callers.startClients();
    work(Plan.upTo(10_000, random));
  }

  private void take(Feature kind, Random own) throws IOException {
    if (kind == Feature.LASTING_FAULT || kind == Feature.SLOW_LEADER) {
      recover();
    } else if (kind == Feature.LOST_DISK || kind == Feature.REPLACE || kind == Feature.RESIZE) {
      awaitToleranceOfLoss();
    }
    List<Deployment.Machine> machines = group.machines;
    Deployment.Machine any = machines.get(own.nextInt(machines.size()));
    Deployment.Machine replica = group.replicas().get(own.nextInt(group.replicas().size()));
    switch (kind) {
      case CLOCK_SLIP -> machines.forEach(each -> inject(kind, each, Duration.ofSeconds(10), own));
      case LASTING_FAULT -> {
        Duration time = Duration.ofSeconds(own.nextInt(10) == 0 ? 600 : 40);
        Deployment.Machine faulty = own.nextBoolean() ? leader().orElse(any) : any;
        inject(
            List.copyOf(Feature.FAULTS).get(own.nextInt(Feature.FAULTS.size())), faulty, time, own);
        serveBeside(faulty, time);
      }
      case LOST_DISK -> {
        inject(Feature.POWER_CUT, any, Plan.upTo(60_000, own), own);
        note("the disk of " + any + " is lost");
        any.wipe(".*");
      }
      case UPGRADE -> {
        for (Deployment.Machine each : group.replicas()) {
          if (each.version == 1 && own.nextInt(4) > 0) {
            each.version = 2;
            inject(Feature.STOP, each, Plan.upTo(5_000, own), own);
            work(Plan.upTo(20_000, own));
          }
        }
      }
      case LEAD -> {
        note("lead " + replica);
        // The others may choose another leader, so only the effect on the callers counts.
        var unused = group.operate((client, admin) -> client.lead(replica.number));
      }
      case REPLACE -> replace(any, own.nextBoolean());
      case RESIZE -> {
        // The group keeps at least its first numbers of replicas and memories.
        List<Deployment.Machine> surplus = machines.stream().filter(group::isSurplus).toList();
        if (surplus.isEmpty()
            || (machines.size() < plan.layout().machines + 2 && own.nextInt(3) == 0)) {
          add(plan.layout().replicas < plan.layout().machines && own.nextBoolean());
        } else {
          remove(surplus.get(own.nextInt(surplus.size())), own.nextBoolean());
        }
      }
      case SLOW_LEADER -> leadSlowly(any, Duration.ofMillis(8 + own.nextInt(12)));
      default -> {
        boolean hitsMany = own.nextInt(3) == 0;
        Duration time = Plan.upTo(60_000, own);
        Deployment.Machine first = own.nextInt(3) == 0 ? leader().orElse(any) : any;
        for (Deployment.Machine each : machines) {
          if (each.equals(first) || (hitsMany && own.nextInt(4) > 0)) {
            inject(kind, each, time, own);
          }
        }
      }
    }
  }

  private void inject(Feature kind, Deployment.Machine machine, Duration time, Random own) {
    callers.trustsClocks &= kind != Feature.WRONG_CLOCK && kind != Feature.CLOCK_SLIP;
    faults.inject(kind, machine, time, own);
  }

  private Optional<Deployment.Machine> leader() {
    return group.machines.stream()
        .filter(machine -> status(machine).filter(LogStatus::leads).isPresent())
        .findFirst();
  }

  private Optional<LogStatus> status(Deployment.Machine machine) {
    return machine
        .member()
        .map(member -> member.log().summary())
        .filter(status -> group.cluster.runUntil(status::isDone, Duration.ofSeconds(3)))
        .map(CompletableFuture::join);
  }

  /** The group tolerates the loss of one more machine's data only once it has been whole. */
  private void awaitToleranceOfLoss() {
    if (hasLoss) {
      recover();
    }
    hasLoss = true;
  }

  private void replace(Deployment.Machine machine, boolean switchesOff) throws IOException {
    SimMachine spare = group.spare();
    faults.leaving = machine;
    note("replace " + machine);
    job =
        new Job(
            "replace " + machine,
            () -> group.replace(machine, spare),
            done -> {
              if (switchesOff) {
                machine.host.powerCut();
              }
              machine.host = spare;
              faults.leaving = null;
            });
  }

  private void add(boolean isMemory) throws IOException {
    SimMachine spare = group.spare();
    note(isMemory ? "add a memory" : "add a machine");
    job =
        new Job(
            "add",
            () -> group.add(spare, isMemory),
            result -> {
              Deployment.Machine added = (Deployment.Machine) result;
              added.version =
                  group.machines.stream().mapToInt(each -> each.version).max().orElseThrow();
              group.machines.add(added);
              if (added.hasReplica) {
                callers.add(added);
              }
              job = new Job("admit " + added, () -> group.admit(added), done -> {});
            });
  }

  private void remove(Deployment.Machine machine, boolean switchesOff) {
    faults.leaving = machine;
    note("remove " + machine);
    job =
        new Job(
            "remove " + machine,
            () -> group.remove(machine),
            done -> {
              if (switchesOff) {
                machine.host.powerCut();
              }
              group.machines.remove(machine);
              callers.all.removeIf(caller -> machine.equals(caller.machine));
              faults.leaving = null;
            });
  }

  /** The liar looks at who leads before each request, up to 40 times a second. */
  private void leadSlowly(Deployment.Machine liar, Duration delay) throws IOException {
    note(liar + " lies, and delays its packets by " + delay.toMillis() + " ms while it leads");
    Deployment.Machine witness = group.machines.get(liar.equals(group.machines.get(0)) ? 1 : 0);
    liar.ownsMemory = true;
    faults.inject(Feature.KILL, liar, Duration.ZERO, random);
    recover();
    hasLoss = true;
    long usualPace = paceMillis;
    paceMillis = 50;
    long emptiedIn = 0;
    int lastPart = 0;
    for (int round = 0; round < 2_500; round++) {
      Optional<LogStatus> seen = witness.member().map(member -> member.log().summary().join());
      int leader = seen.map(LogStatus::leader).orElse(0);
      long epoch = seen.map(LogStatus::term).orElse(0L);
      boolean leads = leader == liar.number;
      liar.host.links(125_000_000, leads ? delay : Duration.ofNanos(100_000));
      // One epoch announces the new memory, and the next admits it. So its own needs no change.
      int turns = Math.floorMod(liar.number - leader, group.machines.size());
      if (!leads && ((turns >= 2 && emptiedIn != epoch) || round % 64 == 0)) {
        emptiedIn = epoch;
        liar.emptyMemory();
      }
      lastPart = round == 2_000 ? callers.latencies.size() : lastPart;
      serveBeside(liar, Duration.ofNanos(1));
    }
    paceMillis = usualPace;
    liar.host.links(125_000_000, Duration.ofNanos(100_000));
    liar.ownsMemory = false;
    faults.inject(Feature.KILL, liar, Duration.ZERO, random);
    List<Duration> times = callers.latencies.stream().skip(lastPart).sorted().toList();
    Duration median = times.get(times.size() / 2);
    if (median.compareTo(FAST) > 0) {
      report(
          new Oracle.Violation(
              Oracle.SPEED, "the median command takes " + median.toMillis() + " ms"));
    }
  }

  // ---- Time passes.

  private void work(Duration time) {
    for (Duration end = now().plus(time); now().compareTo(end) < 0; ) {
      callers.callAny();
      tick();
    }
  }

  private void tick() {
    group.cluster.runFor(Duration.ofNanos(1 + random.nextLong(paceMillis * 1_000_000)));
    if (job != null && job.running.isDone()) {
      Throwable why = job.running.handle((result, thrown) -> thrown).join();
      faults.changedAt = now();
      if (why == null) {
        note(job.name + " is done");
        Job done = job;
        job = null;
        done.afterwards.accept(done.running.join());
      } else {
        if (!job.refusal.equals(why.toString())) {
          if (!job.name.startsWith("status")) {
            situations.add(Coverage.Situation.REFUSED_CHANGE_OF_MACHINES);
          }
          job.refusal = why.toString();
          note(job.name + " is repeated after " + why);
        }
        job.running = job.attempt.get();
      }
    }
    faults.supervise(this::report);
    checkHealth();
    if (violation != null) {
      throw new Violated();
    }
  }

  private void checkHealth() {
    for (Callers.Caller caller : callers.all) {
      for (Callers.Call call :
          caller.runs() && job == null ? caller.open : List.<Callers.Call>of()) {
        LogStatus status = call.health().getNow(null);
        if (status != null
            && status.health() == LogStatus.Health.UP
            && call.at().minus(faults.changedAt).compareTo(NOTICED) > 0
            && isLate(call)) {
          fail(
              Oracle.HEALTH,
              caller + " was UP at " + call.at().toMillis() + " ms, and did not answer");
        }
      }
    }
  }

  private boolean isLate(Callers.Call call) {
    return now().minus(call.at()).compareTo(SERVED) > 0;
  }

  private void serveBeside(Deployment.Machine faulty, Duration time) {
    for (Duration end = now().plus(time); now().compareTo(end) < 0; ) {
      callers.callAny();
      tick();
      for (Callers.Caller caller : callers.all) {
        if (!faulty.equals(caller.machine)
            && caller.runs()
            && caller.open.stream().anyMatch(this::isLate)) {
          fail(Oracle.SERVES, caller + " is not served beside " + faulty + describe());
        }
      }
    }
  }

  private void await(Duration end, Oracle oracle, String what, BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (now().compareTo(end) > 0) {
        fail(oracle, "waited in vain for " + what + describe());
      }
      tick();
    }
  }

  private <T> T await(Duration end, Oracle oracle, String what, CompletableFuture<T> future) {
    await(end, oracle, what, future::isDone);
    if (future.isCompletedExceptionally()) {
      fail(oracle, what + ": " + future.handle((result, why) -> why).join() + describe());
    }
    return future.join();
  }

  private String describe() {
    return group.machines.stream()
        .filter(machine -> machine.hasReplica)
        .map(
            machine ->
                "\n    "
                    + machine
                    + ": "
                    + status(machine)
                        .map(now -> now.health() + " " + now.detail())
                        .orElse("no status"))
        .collect(Collectors.joining());
  }

  /** Lets all faults end. Then {@code status --wait-ready} must pass, and all callers be served. */
  private void recover() {
    work(faults.end().minus(now()));
    note("no more faults");
    Duration end = now().plus(WHOLE);
    await(end, Oracle.RECOVERS, "the operator's command", () -> job == null);
    // A machine that is stopping would be taken for one that is ready.
    await(
        end,
        Oracle.RECOVERS,
        "the starts",
        () -> group.machines.stream().allMatch(Deployment.Machine::hasStarted));
    job = new Job("status --wait-ready", group::awaitReady, done -> {});
    await(end, Oracle.RECOVERS, "a whole group", () -> job == null);
    for (Callers.Caller caller : callers.all) {
      await(end, Oracle.RECOVERS, "the start of " + caller, caller::runs);
      await(end, Oracle.RECOVERS, "a command at " + caller, caller.note());
      await(
          end,
          Oracle.RECOVERS,
          "the answers to " + caller,
          () -> caller.runs() && caller.open.isEmpty());
    }
    hasLoss = false;
  }

  private void checkState() {
    Duration end = now().plus(SERVED.multipliedBy(2));
    Callers.Caller first = callers.all.get(0);
    while (true) {
      List<Long> timers =
          callers.waitingTimers(
              await(end.plus(SERVED), Oracle.RECOVERS, "a read", first.contents()));
      if (timers.isEmpty()) {
        break;
      } else if (now().compareTo(end) > 0) {
        fail(Oracle.TIMERS, "the timers of the commands " + timers + " have not fired");
      }
      group.cluster.runFor(Duration.ofSeconds(2));
    }
    Duration last = now().plus(SERVED);
    long events = await(last, Oracle.RECOVERS, "the last event", first.lastEvent());
    for (Callers.Caller caller : callers.all) {
      await(last, Oracle.EVENTS, "the events at " + caller, () -> caller.hasHeard(events));
      Ledger.Contents contents =
          await(last, Oracle.RECOVERS, "a read at " + caller, caller.contents());
      callers.check(contents);
      if (contents.migrations() > 0) {
        situations.add(Coverage.Situation.MIGRATION);
      }
    }
    if (plan.steps().isEmpty()) {
      situations.add(Coverage.Situation.NO_FAULT_AT_ALL);
    }
    tick();
  }
}
