package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.StateMachine;
import org.remora.group.Client;
import org.remora.group.Command;
import org.remora.group.DatabaseMember;
import org.remora.group.Divergence;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;
import org.remora.group.StateLimit;
import org.remora.group.Subscription;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;

/**
 * The {@link Ledger}, started as README's program is: its callers, and the checks of their answers.
 */
final class LedgerApplication extends Application {
  private static final long TIMER_MILLIS_MAX = 20_000;

  /** A state with so many elements is large, however few bytes it has. */
  private static final int LARGE_ITEMS = 33_000;

  /** So many events of a command nearly fill the kept ones, or overflow them. */
  private static final int OVERFLOW = 2_100;

  private static final List<Integer> BURSTS = List.of(600, 1_900, 1_900, OVERFLOW);

  /** In the message of a replica that waits because a copy has left no majority. */
  private static final String COPY = "have fetched another replica's state";

  /** The manual's bound. */
  private static final long TIME_LAG_MILLIS = 3_000;

  /** By host, the commits of its database; null for a state on the heap. */
  private final Map<SimMachine, Deque<StoredLedger.Commit>> databases;

  /** By id, the answered commands; and the delays of those that set a timer. */
  private final Map<Long, Ledger.Receipt> receipts = new TreeMap<>();

  private final Map<Long, Long> delays = new TreeMap<>();
  private final Set<Long> refused = new HashSet<>();
  private final Map<Long, Ledger.Noted> events = new HashMap<>();

  /** By caller, the position of its last event. It outlives a restart. */
  final Map<Caller, Long> heard = new HashMap<>();

  private long lastId;

  /** Makes all commands large. */
  private boolean floods;

  /** The last command that a state with a {@link Ledger.Bug} may answer. */
  private long lastNoisyId;

  private LedgerApplication(
      CampaignRun run, Map<SimMachine, Deque<StoredLedger.Commit>> databases) {
    super(run);
    this.databases = databases;
  }

  static LedgerApplication onHeap(CampaignRun run) {
    return new LedgerApplication(run, null);
  }

  static LedgerApplication inDatabase(CampaignRun run) {
    return new LedgerApplication(run, new HashMap<>());
  }

  /** Whether the state is tested after each command. A full or large one would make that slow. */
  private boolean testsState() {
    return plan.has(Feature.UNDO) && !plan.has(Feature.STATE_LIMIT) && plan.seed() % 2 != 0;
  }

  /** In half of the runs with large commands, one of them makes members pause for snapshots. */
  private int ballast(long id, String filler) {
    boolean grows = plan.has(Feature.LARGE_COMMANDS) && plan.seed() % 2 == 0 && databases == null;
    return grows && id == 10 && filler.isEmpty() ? LARGE_ITEMS : 0;
  }

  private Service<Ledger> program(int version) {
    return Ledger.program(version, testsState());
  }

  @Override
  AutoCloseable start(Machine machine, MemberStarter starter) throws IOException {
    if (databases == null) {
      return starter.start(program(machine.version));
    }
    // The database is on the member's disk, and is lost with it.
    if (machine.files().isEmpty()) {
      databases.remove(machine.host);
    }
    var commits = databases.computeIfAbsent(machine.host, host -> new ArrayDeque<>());
    return starter.start(
        StoredLedger.inDatabase(machine.version), new StoredLedger(commits, random.nextInt(4)));
  }

  @Override
  StateMachine twin() {
    return program(1).machine();
  }

  @Override
  boolean hasClock() {
    return true;
  }

  @Override
  long positionOf(Iterator<Value> parts) {
    StateMachine machine = program(2).machine();
    machine.restore(parts);
    Ledger.Count count = new Ledger.Count();
    return program(2).result(count, machine.query(program(2).encode(count)));
  }

  @Override
  Requests at(Caller caller, Member member) {
    return caller.machine == null
        ? new Session(caller, Replicated.of(member, program(newest())), newest())
        : new Session(caller, ofLedger(member), caller.machine.runningVersion);
  }

  /** A learner must be upgraded before the replicas. */
  private int newest() {
    return plan.has(Feature.UPGRADE) || plan.has(Feature.GO_BACK) ? 2 : 1;
  }

  @Override
  StateMachine ofLearner() {
    return program(newest()).machine();
  }

  @Override
  Requests client(Caller caller, Group group, int key) throws IOException {
    Client<?> client =
        databases == null
            ? group.client(program(1), key)
            : group.client(StoredLedger.inDatabase(1), key);
    return new Session(caller, ofLedger(client.withTimeout(Duration.ofHours(1))), 1);
  }

  @SuppressWarnings("unchecked") // The requests are for the ledger, also if that is a database.
  private static ServiceAccess<Ledger> ofLedger(Object access) {
    return (ServiceAccess<Ledger>) access;
  }

  private final class Session implements Requests, Subscription.Listener<Ledger.Noted> {
    private final Caller caller;
    private final ServiceAccess<Ledger> service;
    private final int version;

    /** When this subscriber began, or got its last event. */
    private Duration heardAt;

    Session(Caller caller, ServiceAccess<Ledger> service, int version) {
      this.caller = caller;
      this.service = service;
      this.version = version;
      long last = heard.getOrDefault(caller, 0L);
      // One that begins behind the others was absent until its member had started.
      heardAt =
          heard.values().stream().anyMatch(other -> other > last)
              ? run.faults.changedAt
              : run.now();
      if (plan.has(Feature.SUBSCRIBERS)) {
        var _ =
            service
                .subscribe(Ledger.Noted.class, last, this)
                .ended()
                .whenComplete((none, why) -> caller.check(why, "a subscription"));
      }
    }

    @Override
    public CompletableFuture<?> command() {
      if (floods) {
        return send(new Ledger.Note(++lastId, -1, 0, "x".repeat(Flood.COMMAND_BYTES), 0));
      }
      if (plan.has(Feature.UNDO) && random.nextInt(7) == 0) {
        refused.add(++lastId);
        return refuse(
            new Ledger.Slip(lastId, databases != null || !testsState() || random.nextBoolean()));
      }
      return plan.has(Feature.REFUSALS) && random.nextInt(7) == 0
          ? refuse(version == 1 ? new Ledger.Refuse() : new Ledger.RefuseTyped())
          : note();
    }

    private CompletableFuture<?> note() {
      long id = ++lastId;
      long delay =
          plan.has(Feature.TIMERS) && random.nextInt(3) == 0
              ? plan.upTo(TIMER_MILLIS_MAX, random).toMillis()
              : -1;
      boolean fills = plan.has(Feature.STATE_LIMIT);
      boolean isLarge = fills || (plan.has(Feature.LARGE_COMMANDS) && random.nextInt(10) == 0);
      int burst =
          plan.has(Feature.EVENT_BURSTS) && random.nextInt(40) == 0 ? Plan.any(BURSTS, random) : 0;
      String filler = "x".repeat(burst > 0 ? 1_000 : isLarge ? random.nextInt(15_000) : 0);
      if (delay >= 0) {
        delays.put(id, delay);
      }
      return send(new Ledger.Note(id, delay, burst, filler, fills ? 1 : ballast(id, filler)));
    }

    private CompletableFuture<?> send(Ledger.Note note) {
      long id = note.id();
      long before = answered;
      long calledAt = run.trueTime().toEpochMilli();
      return service
          .submit(note)
          .thenAccept(receipt -> {
            receipts.put(id, receipt);
            run.require(
                receipt.noise() == 0 || id <= lastNoisyId,
                Oracle.ONE_HISTORY,
                () -> "the wrong state has won at " + caller);
            saw(caller, receipt.position(), before + 1);
            checkTime(calledAt, receipt.millis());
          })
          .exceptionally(thrown -> {
            Throwable why = Caller.cause(thrown);
            if (!(plan.has(Feature.STATE_LIMIT) && isFull(why))
                && !(note.events() == OVERFLOW && why instanceof CommandFailedException)) {
              throw new CompletionException(why);
            }
            refused.add(id);
            return null;
          });
    }

    private boolean isFull(Throwable why) {
      return why instanceof CommandFailedException
          && why.getMessage().startsWith(StateLimit.FullException.class.getName());
    }

    private void checkTime(long calledAt, long seen) {
      boolean mayDiffer = !run.faults.areClocksRight;
      run.require(
          mayDiffer || calledAt - seen <= TIME_LAG_MILLIS,
          Oracle.TIME,
          () ->
              "a command at "
                  + caller
                  + " saw a time "
                  + (calledAt - seen)
                  + " ms before its call");
      run.require(
          mayDiffer || seen <= run.trueTime().toEpochMilli() + TIME_LAG_MILLIS,
          Oracle.TIME,
          () -> "a command at " + caller + " saw a time after its answer");
    }

    private CompletableFuture<?> refuse(Command<Ledger, ?> command) {
      return service
          .submit(command)
          .handle((none, thrown) -> {
            Throwable why = Caller.cause(thrown);
            if (!(why instanceof CommandFailedException || why instanceof Ledger.Refusal)) {
              throw new CompletionException(why == null ? new AssertionError("no refusal") : why);
            }
            return true;
          });
    }

    @Override
    public CompletableFuture<?> read() {
      long before = answered;
      return service.read(new Ledger.Count()).thenAccept(count -> saw(caller, count, before));
    }

    /** A member that is stopping has a successor in this caller. */
    private boolean isCurrent() {
      return caller.uses(this);
    }

    @Override
    public void onEvent(long position, Ledger.Noted event) {
      if (isCurrent()) {
        long last = heard.getOrDefault(caller, 0L);
        run.require(
            position == last + 1,
            Oracle.EVENTS,
            () -> caller + " got event " + position + " after " + last);
        heard.put(caller, position);
        heardAt = run.now();
        Ledger.Noted first = event.id() == 0 ? null : events.putIfAbsent(position, event);
        run.require(
            first == null || first.equals(event), Oracle.EVENTS, () -> "two events at " + position);
      }
    }

    @Override
    public void onGap(long first, long last) {
      if (isCurrent()) {
        // A subscriber is connected only while it reaches the members, and they run.
        Duration before = heardAt.minusSeconds(2);
        boolean mayBeAbsent =
            before.compareTo(run.faults.changedAt) <= 0
                // A disk can answer again before the run notes the end of its fault.
                || before.compareTo(run.faults.end()) <= 0
                || run.operator.isBusy()
                || !run.liars.numbers.isEmpty();
        run.require(
            plan.has(Feature.EVENT_BURSTS) && mayBeAbsent,
            Oracle.EVENTS,
            () -> caller + " has a gap from " + first + " to " + last);
        heard.put(caller, last);
      }
    }
  }

  @Override
  void take(Feature kind, Random own) throws IOException {
    Machine any = Plan.any(run.group.replicas(), own);
    switch (kind) {
      case EARLY_LIAR -> {
        run.group.cluster.runUntil(any::hasStarted, CampaignRun.SERVED);
        Value command = program(1).encode(new Ledger.Plain());
        run.group.cluster.runUntil(
            any.member().orElseThrow().log().append(command)::isDone, CampaignRun.SERVED);
        run.faults.inject(Feature.KILL, any, Duration.ofMinutes(1), own);
        run.serveBeside(List.of(any), Duration.ofMinutes(1), CampaignRun.SERVED);
      }
      case UPGRADE -> {
        prepareUpgrade();
        for (Machine each : run.group.replicas()) {
          if (each.version == 1 && own.nextInt(4) > 0) {
            restart(each, 2, own);
          }
        }
      }
      case GO_BACK -> {
        prepareUpgrade();
        // Only a member that goes back too late may stop.
        run.faults.expectStop(any, "upgrade this member", () -> any.version = 2);
        restart(any, 1, own);
        restart(any, 2, own);
      }
      case RESTORE -> restore(own);
      case FLOOD -> new Flood(run).run(own, isOn -> floods = isOn);
      default -> {
        // A full state has no results that could differ, and a usual checkpoint takes 1,024
        // entries.
        if (!plan.has(Feature.STATE_LIMIT)
            && (!plan.layout().byzantine || plan.has(Feature.SMALL_RING))) {
          diverge(own);
        }
      }
    }
  }

  private void restore(Random own) throws IOException {
    run.recover();
    if (run.operator.hasChanged) {
      return;
    }
    ServiceAccess<Ledger> service = serviceOf(run.callers.get(0));
    if (own.nextInt(12) == 0 && !plan.has(Feature.STATE_LIMIT) && !testsState()) {
      run.note("the state grows beyond 8 MiB, so that its backup travels in parts");
      var large = new Ledger.Note(++lastId, -1, 0, "x".repeat(10_000), 850);
      run.await(run.deadline(), Oracle.ANSWERS, "a large state", service.submit(large));
    }
    long kept = run.await(run.deadline(), Oracle.ANSWERS, "the last event", service.lastEvent());
    new Restore(run).run(own);
    // Timers may have fired after the backup. They fire again in the new group.
    events.keySet().removeIf(position -> position > kept);
    heard.replaceAll((caller, position) -> Math.min(position, kept));
  }

  private void restart(Machine machine, int version, Random own) throws IOException {
    machine.version = version;
    Machine joining = run.operator.joining;
    if (joining != null && joining.version < version) {
      // Votes that are cast before its admission do not wait for it.
      run.faults.expectStop(
          joining,
          "upgrade this member",
          () -> {
            joining.version = 2;
            run.faults.expectNoStop(joining);
          });
    }
    Duration down = plan.upTo(5_000, own);
    // After a kill, one program replays the commands of the other.
    boolean kills = plan.has(Feature.KILL) && down.toMillis() % 2 == 1;
    run.faults.inject(kills ? Feature.KILL : Feature.STOP, machine, down, own);
    run.work(plan.upTo(20_000, own));
  }

  /**
   * The replica's results differ from now on. It must stop, and no other one. All may wait for the
   * operator instead, but only if a fetched state leaves no majority.
   */
  private void diverge(Random own) throws IOException {
    run.losses.allowAll();
    Machine wrong = Plan.any(run.group.replicas(), own);
    Machine other = Plan.any(run.group.replicas(), own);
    // With a small ring, the absent one would need a snapshot, and so could not vote.
    if (!other.equals(wrong) && !plan.has(Feature.SMALL_RING) && !plan.layout().byzantine) {
      run.faults.inject(Feature.KILL, other, plan.upTo(60_000, own), own);
    }
    Map<Machine, Integer> fetched = new HashMap<>();
    run.group.replicas().forEach(each -> fetched.put(each, each.fetchedStates));
    run.note("a bug changes the state at " + wrong);
    lastNoisyId = Long.MAX_VALUE;
    askAt(wrong, new Ledger.Bug());
    wrong.isFaulty = true;
    run.faults.badDisks.add(wrong.host);
    run.liars.numbers.add(wrong.number);
    List<Machine> all = run.group.replicas();
    run.faults.expectStop(wrong, "", () -> run.faults.held.add(wrong));
    awaitVerdict(wrong);
    run.faults.expectNoStop(wrong);
    if (!isSettled(wrong)) {
      run.fail(Oracle.STOPS, whyAllGoOn(wrong, fetched));
    }
    lastNoisyId = lastId;
    if (!run.faults.held.contains(wrong)) {
      run.require(
          all.stream().filter(each -> !each.equals(wrong) && each.fetchedStates == 0).count() < 2,
          Oracle.STOPS,
          () -> "all replicas wait, although two right ones have never fetched a state");
      all.forEach(each -> run.faults.hold(Feature.STOP, each));
      await(() -> all.stream().noneMatch(each -> each.host.isRunning()), "a member does not stop");
      takeEverywhere(
          all.stream()
              .filter(each -> !each.equals(wrong) && each.fetchedStates == fetched.get(each))
              .findFirst()
              .orElseThrow());
    } else if (plan.layout().byzantine) { // The others call it a liar until its next checkpoint.
      run.operator.replace(wrong, false);
    } else {
      wrong.wipe(".*");
      wrong.isFaulty = false;
      run.faults.held.remove(wrong);
    }
  }

  @SuppressWarnings("unchecked") // Each kind of member of this service has that type.
  private int askAt(Machine machine, Query<Ledger, Integer> query) throws IOException {
    Member member = machine.member().orElseThrow();
    return run.await(
        run.deadline(),
        Oracle.ANSWERS,
        query + " at " + machine,
        member instanceof Replicated<?> typed
            ? ((Replicated<Ledger>) typed).readStale(query)
            : ((DatabaseMember<StoredLedger>) member)
                .readStale((Query<StoredLedger, Integer>) (Query<?, ?>) query));
  }

  /** Whether the wrong replica has stopped, or all name a copy. */
  private boolean isSettled(Machine wrong) {
    return run.faults.held.contains(wrong)
        || run.group.replicas().stream().allMatch(each -> each.dispute.contains(COPY));
  }

  private void awaitVerdict(Machine wrong) throws IOException {
    Duration end = run.deadline();
    while (!isSettled(wrong) && run.now().compareTo(end) <= 0) {
      run.work(Duration.ofMillis(100));
    }
    if (isSettled(wrong) && !run.faults.held.contains(wrong)) {
      run.work(Duration.ofSeconds(3)); // A comparison of states may still decide.
      await(() -> isSettled(wrong), wrong + " differs, and goes on");
    }
  }

  /** Tells a missed difference from a wrong state that all other replicas have fetched. */
  private String whyAllGoOn(Machine wrong, Map<Machine, Integer> fetched) throws IOException {
    int noise = askAt(wrong, new Ledger.Noise());
    for (Machine each : run.group.replicas()) {
      if (!each.equals(wrong)
          && (each.fetchedStates == fetched.get(each)
              || askAt(each, new Ledger.Noise()) != noise)) {
        return wrong + " differs, and goes on";
      }
    }
    return "all replicas have fetched the wrong state of " + wrong;
  }

  private void await(BooleanSupplier condition, String otherwise) throws IOException {
    Duration end = run.deadline();
    while (!condition.getAsBoolean()) {
      if (run.now().compareTo(end) > 0) {
        run.fail(Oracle.STOPS, otherwise);
      }
      run.work(Duration.ofMillis(100));
    }
  }

  /** The manual's steps if no majority agreed. */
  private void takeEverywhere(Machine chosen) throws IOException {
    run.note("resolve --take with the state of " + chosen);
    Path saved = Divergence.savedState(chosen.data().resolve("replica"));
    for (Machine each : run.group.replicas()) {
      Path file = each.host.disk().path("/chosen");
      run.group.byHand(each.host, () -> Deployment.copy(saved, file));
      run.group.byHand(each.host, () -> Divergence.take(each.data().resolve("replica"), file));
      each.isFaulty = false;
      run.faults.badDisks.add(each.host);
      run.faults.held.remove(each);
    }
  }

  private static ServiceAccess<Ledger> serviceOf(Caller caller) {
    return ((Session) caller.requests()).service;
  }

  private Ledger.Contents contents(Caller caller, Duration end) throws IOException {
    return run.await(
        end,
        Oracle.RECOVERS,
        "a read at " + caller,
        caller.watch(serviceOf(caller).read(new Ledger.Notes()), "the last read"));
  }

  @Override
  void checkState() throws IOException {
    Duration end = run.now().plus(CampaignRun.SERVED.multipliedBy(2));
    Caller first = run.callers.get(0);
    while (true) {
      Set<Long> noted = new HashSet<>(contents(first, end.plus(CampaignRun.SERVED)).notes());
      List<Long> timers =
          delays.keySet().stream()
              .filter(id -> noted.contains(id) && !noted.contains(-id))
              .toList();
      if (timers.isEmpty()) {
        break;
      } else if (run.now().compareTo(end) > 0) {
        run.fail(Oracle.TIMERS, "the timers of the commands " + timers + " have not fired");
      }
      run.pause(Duration.ofSeconds(1));
    }
    Duration last = run.now().plus(CampaignRun.SERVED);
    long newest = run.await(last, Oracle.RECOVERS, "the last event", serviceOf(first).lastEvent());
    for (Caller caller : run.callers) {
      run.await(
          last,
          Oracle.EVENTS,
          "the events at " + caller,
          () -> !plan.has(Feature.SUBSCRIBERS) || heard.getOrDefault(caller, 0L) >= newest);
      check(contents(caller, last));
    }
  }

  /** Compares a member's state with all answers and events. */
  private void check(Ledger.Contents contents) {
    List<Long> notes = contents.notes();
    run.require(
        new HashSet<>(notes).size() == notes.size(),
        Oracle.ONE_HISTORY,
        () -> "a command ran twice");
    run.require(
        notes.stream().map(Math::abs).noneMatch(refused::contains),
        Oracle.ONE_HISTORY,
        () -> "a refused command has run");
    run.require(contents.migrations() <= 1, Oracle.ONE_HISTORY, () -> "the migration ran twice");
    if (contents.migrations() > 0) {
      run.situations.add(Coverage.MIGRATION);
    }
    receipts.forEach((id, receipt) ->
        run.require(
            receipt.position() <= notes.size()
                && notes.get((int) receipt.position() - 1).equals(id),
            Oracle.ONE_HISTORY,
            () -> "the answered command " + id + " is not at position " + receipt.position()));
    for (Ledger.Noted event : events.values()) {
      run.require(
          !refused.contains(event.id()), Oracle.EVENTS, () -> "a refused command has an event");
      Ledger.Receipt set = receipts.get(-event.id());
      run.require(
          set == null
              || run.situations.contains(Coverage.RESET_OF_THE_TIME)
              || event.millis() >= set.millis() + delays.get(-event.id()),
          Oracle.TIMERS,
          () -> "the timer of command " + -event.id() + " has fired early");
      // A timer waits for the log, so its bound holds only after the last fault.
      long due = set == null ? 0 : set.millis() + delays.get(-event.id());
      run.require(
          !run.faults.areClocksRight
              || due < run.calmSince.toEpochMilli()
              || event.millis() - due <= TIME_LAG_MILLIS,
          Oracle.TIMERS,
          () ->
              "the timer of command " + -event.id() + " is " + (event.millis() - due) + " ms late");
    }
  }

  /** Does what the manual demands before the second program. */
  private void prepareUpgrade() throws IOException {
    // A group that is not founded yet takes the program of any member, and has none to upgrade.
    if (run.latencies.isEmpty()) {
      run.recover();
    }
  }
}
