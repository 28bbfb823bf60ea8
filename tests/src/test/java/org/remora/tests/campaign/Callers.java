package org.remora.tests.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.Client;
import org.remora.group.Group;
import org.remora.group.Replicated;
import org.remora.group.ServiceAccess;
import org.remora.group.Subscription;
import org.remora.log.LogStatus;
import org.remora.sim.cluster.SimMachine;

/**
 * The application: requests at members and clients, subscribers, and the checks of their answers.
 */
final class Callers {
  private static final int OPEN_MAX = 8;
  private static final int FIRST_CLIENT = 101;
  private static final long TIMER_MILLIS_MAX = 20_000;

  /** The manual's 2 s, and one period of the clocks' reports. */
  private static final long TIME_LAG_MILLIS = 3_000;

  final List<Caller> all = new ArrayList<>();

  /** False from the first wrong clock on. */
  boolean trustsClocks = true;

  private final Deployment group;
  private final Plan plan;
  private final Random random;
  private final Consumer<Oracle.Violation> report;

  /** By id, the answered commands; and the delays of those that set a timer. */
  private final Map<Long, Ledger.Receipt> receipts = new TreeMap<>();

  private final Map<Long, Long> delays = new TreeMap<>();
  private final Map<Long, Ledger.Noted> events = new HashMap<>();
  private long lastId;

  /** The healths that the members have reported. */
  final Set<LogStatus.Health> healths = EnumSet.noneOf(LogStatus.Health.class);

  /** The time that each answered command took, in the order of the answers. */
  final List<Duration> latencies = new ArrayList<>();

  /** The highest position in any answer. */
  private long answered;

  /** A request, and the member's health just before it. */
  record Call(Duration at, CompletableFuture<?> answer, CompletableFuture<LogStatus> health) {}

  /** A client, or the program in which a member runs. */
  final class Caller {
    /** Null for a client. */
    final Deployment.Machine machine;

    final List<Call> open = new ArrayList<>();
    private final String name;
    private ServiceAccess<Ledger> service;
    private Replicated<?> member;
    private int version = 1;
    private long heard;

    private Caller(Deployment.Machine machine, String name) {
      this.machine = machine;
      this.name = name;
    }

    /** Follows the restarts of a member. Returns whether the caller runs. */
    boolean runs() {
      Replicated<?> now = machine == null ? null : machine.member().orElse(null);
      if (machine != null && now != member) {
        member = now;
        open.clear();
        version = machine.runningVersion;
        use(now == null ? null : Replicated.of(now, Ledger.program(version)));
      }
      open.removeIf(call -> call.answer.isDone());
      return service != null;
    }

    private void use(ServiceAccess<Ledger> next) {
      service = next;
      if (next != null && plan.has(Feature.SUBSCRIBERS)) {
        var unused =
            next.subscribe(Ledger.Noted.class, heard, new Subscriber(this, next))
                .ended()
                .whenComplete((none, why) -> check(why, "a subscription"));
      }
    }

    private <T> CompletableFuture<T> watch(CompletableFuture<T> answer, String what) {
      var health = member == null ? new CompletableFuture<LogStatus>() : member.log().summary();
      var unused =
          health.thenAccept(
              status -> {
                healths.add(status.health());
                require(
                    status.health() == LogStatus.Health.UP || !status.detail().isEmpty(),
                    Oracle.HEALTH,
                    name + " is " + status.health() + " without a cause");
              });
      open.add(new Call(group.cluster.elapsed(), answer, health));
      return answer.whenComplete((result, why) -> check(why, what));
    }

    private void check(Throwable thrown, String what) {
      Throwable why = thrown instanceof CompletionException ? thrown.getCause() : thrown;
      require(
          why == null || (machine != null && why instanceof ClosedReplicaException),
          Oracle.ANSWERS,
          what + " at " + name + " has failed: " + why);
    }

    CompletableFuture<?> note() {
      long id = ++lastId;
      long delay =
          plan.has(Feature.TIMERS) && random.nextInt(3) == 0
              ? Plan.upTo(TIMER_MILLIS_MAX, random).toMillis()
              : -1;
      boolean isLarge = plan.has(Feature.LARGE_COMMANDS) && random.nextInt(10) == 0;
      int burst = plan.has(Feature.EVENT_BURSTS) && random.nextInt(100) == 0 ? 3_000 : 0;
      String filler = "x".repeat(burst > 0 ? 1_000 : isLarge ? random.nextInt(30_000) : 0);
      long before = answered;
      long calledAt = trueMillis();
      if (delay >= 0) {
        delays.put(id, delay);
      }
      return watch(
          service
              .submit(new Ledger.Note(id, delay, burst, filler))
              .thenAccept(
                  receipt -> {
                    receipts.put(id, receipt);
                    latencies.add(Duration.ofMillis(trueMillis() - calledAt));
                    saw(receipt.position(), before + 1);
                    long lag = calledAt - receipt.millis();
                    require(
                        !trustsClocks || lag <= TIME_LAG_MILLIS,
                        Oracle.TIME,
                        "a command at " + name + " saw a time " + lag + " ms before its call");
                    require(
                        !trustsClocks || receipt.millis() <= trueMillis() + TIME_LAG_MILLIS,
                        Oracle.TIME,
                        "a command at " + name + " saw a time after its answer");
                  }),
          "a command");
    }

    private void saw(long position, long least) {
      require(
          position >= least,
          Oracle.ONE_HISTORY,
          name + " got position " + position + ", but expected at least " + least);
      answered = Math.max(answered, position);
    }

    private CompletableFuture<?> count() {
      long before = answered;
      return watch(
          service.read(new Ledger.Count()).thenAccept(count -> saw(count, before)), "a read");
    }

    private CompletableFuture<?> refuse() {
      return watch(
          service
              .submit(version == 1 ? new Ledger.Refuse() : new Ledger.RefuseTyped())
              .handle(
                  (none, thrown) -> {
                    Throwable why =
                        thrown instanceof CompletionException ? thrown.getCause() : thrown;
                    if (!(why instanceof CommandFailedException || why instanceof Ledger.Refusal)) {
                      throw new CompletionException(
                          why == null ? new AssertionError("no refusal") : why);
                    }
                    return true;
                  }),
          "a refused command");
    }

    CompletableFuture<Ledger.Contents> contents() {
      return watch(service.read(new Ledger.Notes()), "the last read");
    }

    CompletableFuture<Long> lastEvent() {
      return watch(service.lastEvent(), "a read of the last event");
    }

    boolean hasHeard(long position) {
      return !plan.has(Feature.SUBSCRIBERS) || heard >= position;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private final class Subscriber implements Subscription.Listener<Ledger.Noted> {
    private final Caller caller;
    private final ServiceAccess<Ledger> source;

    Subscriber(Caller caller, ServiceAccess<Ledger> source) {
      this.caller = caller;
      this.source = source;
    }

    @Override
    public void onEvent(long position, Ledger.Noted event) {
      if (caller.service == source) { // A member that is stopping has a successor in this caller.
        require(
            position == caller.heard + 1,
            Oracle.EVENTS,
            caller + " got event " + position + " after " + caller.heard);
        caller.heard = position;
      }
      Ledger.Noted first = event.id() == 0 ? null : events.putIfAbsent(position, event);
      require(first == null || first.equals(event), Oracle.EVENTS, "two events at " + position);
    }

    @Override
    public void onGap(long first, long last) {
      if (caller.service == source) {
        require(false, Oracle.EVENTS, caller + " has a gap from " + first + " to " + last);
        caller.heard = last;
      }
    }
  }

  Callers(Deployment group, Plan plan, Consumer<Oracle.Violation> report) {
    this.group = group;
    this.plan = plan;
    this.report = report;
    random = new Random(plan.seed());
    group.replicas().forEach(this::add);
  }

  void add(Deployment.Machine machine) {
    all.add(new Caller(machine, "member " + machine));
  }

  void startClients() throws IOException {
    for (int key = 2; key <= 3 && plan.has(Feature.CLIENTS); key++) {
      int number = key;
      SimMachine host = group.install(FIRST_CLIENT + key);
      Group known = Deployment.groupAt(host);
      Caller caller = new Caller(null, "client " + key);
      Client<Ledger> client = host.run(() -> known.client(Ledger.program(1), number));
      caller.use(client.withTimeout(Duration.ofHours(1)));
      all.add(caller);
    }
    // Only a host lets a learner follow a change of machines, and that has no typed form.
    if (plan.has(Feature.LEARNER) && !plan.has(Feature.REPLACE) && !plan.has(Feature.RESIZE)) {
      SimMachine host = group.install(FIRST_CLIENT + 4);
      Group known = Deployment.groupAt(host);
      Caller caller = new Caller(null, "the learner");
      caller.version = plan.has(Feature.UPGRADE) ? 2 : 1;
      caller.use(host.run(() -> known.learner(4).start(Ledger.program(caller.version))));
      all.add(caller);
    }
  }

  private long trueMillis() {
    return group.cluster.machine(FIRST_CLIENT).wallClock().toEpochMilli();
  }

  private void require(boolean holds, Oracle oracle, String otherwise) {
    if (!holds) {
      report.accept(new Oracle.Violation(oracle, otherwise));
    }
  }

  /** Sends one request of any kind, unless its caller is down or has many open ones. */
  void callAny() {
    Caller caller = all.get(random.nextInt(all.size()));
    int kind = random.nextInt(10);
    if (caller.runs() && caller.open.size() < OPEN_MAX) {
      var unused =
          kind == 0 && plan.has(Feature.REFUSALS)
              ? caller.refuse()
              : kind < 3 ? caller.count() : caller.note();
    }
  }

  /** The applied commands whose timers have not fired. */
  List<Long> waitingTimers(Ledger.Contents contents) {
    Set<Long> noted = Set.copyOf(contents.notes());
    return delays.keySet().stream()
        .filter(id -> noted.contains(id) && !noted.contains(-id))
        .toList();
  }

  /** Compares a member's state with all answers and events. */
  void check(Ledger.Contents contents) {
    List<Long> notes = contents.notes();
    require(Set.copyOf(notes).size() == notes.size(), Oracle.ONE_HISTORY, "a command ran twice");
    require(contents.migrations() <= 1, Oracle.ONE_HISTORY, "the migration ran twice");
    receipts.forEach(
        (id, receipt) ->
            require(
                receipt.position() <= notes.size()
                    && notes.get((int) receipt.position() - 1).equals(id),
                Oracle.ONE_HISTORY,
                "the answered command " + id + " is not at position " + receipt.position()));
    for (Ledger.Noted event : events.values()) {
      Ledger.Receipt set = receipts.get(-event.id());
      require(
          set == null || event.millis() >= set.millis() + delays.get(-event.id()),
          Oracle.TIMERS,
          "the timer of command " + -event.id() + " has fired early");
    }
  }
}
