package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.checking.Excuses.Kind;
import org.remora.checking.crash.Journal;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.plan.LogPlan;
import org.remora.checking.program.AgreementProgram;
import org.remora.checking.program.Answers;
import org.remora.checking.program.DiskFaults;
import org.remora.checking.program.FencingCheck;
import org.remora.checking.program.Handshakes;
import org.remora.checking.program.LogEvents;
import org.remora.checking.program.ShortList;
import org.remora.crash.Omega;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Archive;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.sim.SimulationException;
import org.remora.sim.SlowArchive;
import org.remora.testing.Input;
import org.remora.testing.LeaderChange;
import org.remora.testing.Participant;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;

/**
 * Runs the replicated log in the testing kit, in simulated runs without Byzantine processes. Each
 * process runs a replica and some clients, which send random commands and reads to that replica.
 * The {@link Plan} that describes the run can also script further requests for a process.
 *
 * <p>The kit expects a consensus algorithm, in which each process has an input value and decides.
 * Here a process "decides" when all of its requests are answered. The input value serves only as a
 * switch, and its content is ignored: a process without an input value sends no random requests,
 * only the scripted ones.
 *
 * <p>{@link #safety} requires that all replicas apply prefixes of one sequence. That sequence
 * contains every acknowledged command, no command twice, and no command that was not sent. Commands
 * and reads together are linearizable. After each event, no replica {@linkplain
 * Replica#violatedInvariant violates an invariant}. {@link #progress} requires that every request
 * is answered in the end.
 *
 * <p>All that also holds if disks lie, unless the faults exceed what the log can notice ({@link
 * DiskFaults}). From then on the requirements are only that no process throws, and that in the end
 * no two replicas take part whose commands contradict each other.
 */
public final class LogProgram implements Program {
  /** How long replicas may take to catch up, in events; a mutant may never do. */
  static final long EVENTS_MAX = 400_000;

  static final long EVENTS_MAX_IF_STOPPED = 100_000;
  static final long EVENTS_MAX_OF_MUTANTS = 30_000;

  private final @Nullable LogMutation mutation;

  /** How many events a run may have until all replicas have caught up; 0 for the default. */
  private final long eventsMax;

  private final List<String> violations = new ArrayList<>();
  private final FencingCheck fencing = new FencingCheck();
  private @Nullable Plan plan;
  private @Nullable LogPlan log;
  private @Nullable Journal journal;
  private @Nullable SimWorld world;
  private @Nullable DiskFaults disks;
  private @Nullable Handshakes handshakes;

  /** The newest run of each process. */
  private final NavigableMap<Integer, Part> parts = new TreeMap<>();

  private final List<Client> clients = new ArrayList<>();
  private final Answers answers = new Answers();
  private long time;
  private final LogEvents events = new LogEvents();
  private boolean judged;
  private String stall = "";

  /** The log as it is. */
  public LogProgram() {
    this(null);
  }

  /** The log with a safety rule broken; null for none. */
  public LogProgram(@Nullable LogMutation mutation) {
    this(mutation, 0);
  }

  /** The same, with a limit on the events of a run; 0 for the default. */
  LogProgram(@Nullable LogMutation mutation, long eventsMax) {
    this.mutation = mutation;
    this.eventsMax = eventsMax;
  }

  /**
   * Whether every request must be answered in the end, although a rule is broken. Some rules are
   * there for progress alone.
   */
  static boolean mustAnswer(@Nullable LogMutation mutation) {
    return mutation == null
        || mutation == LogMutation.REUSE_UNKEPT
        || mutation == LogMutation.CHANGE_UNGUARDED
        || mutation == LogMutation.JOIN_UNFILLED;
  }

  /** The names of the settings of this program, for {@link org.remora.testing.Trial#settings}. */
  public static String[] settings() {
    return LogPlan.names();
  }

  @Override
  public void define(Plan newPlan, Machine machine) {
    plan = newPlan;
    LogPlan described = LogPlan.of(newPlan);
    log = described;
    Journal checked = new Journal(this::fail);
    if (described.refusing()) {
      checked.refuse();
    }
    checked.failAlone(described.sick(), described.sickAt());
    journal = checked;
    world = (SimWorld) machine;
    disks = new DiskFaults(newPlan, described, world);
    handshakes = described.identified() ? new Handshakes(world) : null;
    int processes = newPlan.processes();
    machine.defineEverywhere(ReplicatedLog.region(described.settings(), processes));
    LogSettings next = described.settings();
    for (int i = 1; i <= LogPlan.REGIONS && described.isResized(); i++) {
      next = described.after(next, newPlan.seed());
      machine.defineEverywhere(ReplicatedLog.regionAfter(next, processes, i));
    }
    LogSettings grown = described.settings().withProcesses(processes);
    for (int i = 1; i <= LogPlan.REGIONS && described.isGrown(); i++) {
      machine.defineEverywhere(ReplicatedLog.regionAfter(grown, processes, i));
    }
  }

  @Override
  public List<Region> regions(int processes, int memories) {
    return List.of(ReplicatedLog.region(log().settings(), processes));
  }

  @Override
  public void start(Participant participant) {
    Part earlier = parts.get(participant.process().self());
    Part part = new Part(participant, earlier);
    parts.put(participant.process().self(), part);
    long nanos = participant.input().nanos();
    if (nanos == 0 || earlier != null) {
      part.join();
    } else {
      participant.process().clock().after(nanos, part::join);
    }
  }

  /** Starts a process for which process 1 always leads. */
  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    start(new Participant(process, Input.of(input), List.of(), decide, () -> {}));
  }

  /** Checks the invariants of the replicas, and ends the run once all processes are done. */
  @Override
  public boolean isOver(Run run) {
    checkInvariants();
    return run.isSettled();
  }

  /** A broken rule is exempt: it must be found by a violation that a client could see. */
  private void checkInvariants() {
    if (handshakes != null) {
      handshakes.greet();
    }
    disks().look(process -> Objects.requireNonNull(parts.get(process)).gone);
    if (mutation != null || !violations.isEmpty() || disks().areUnnoticeable()) {
      return;
    }
    Optional.ofNullable(fencing.violation()).ifPresent(this::fail);
    for (Part part : parts.values()) {
      Optional<String> violated =
          part.replica == null ? Optional.empty() : part.replica.violatedInvariant();
      if (violated.isPresent()) {
        fail("replica " + part.process.self() + " violates an invariant: " + violated.get());
      }
    }
  }

  private Plan plan() {
    return Objects.requireNonNull(plan);
  }

  private LogPlan log() {
    return Objects.requireNonNull(log);
  }

  private Journal journal() {
    return Objects.requireNonNull(journal);
  }

  private SimWorld world() {
    return Objects.requireNonNull(world);
  }

  private DiskFaults disks() {
    return Objects.requireNonNull(disks);
  }

  /** Records a violation, after which the run may end. */
  private void fail(String violation) {
    if (disks().areUnnoticeable()) {
      events.misled = true;
      return;
    }
    violations.add(violation);
    parts.values().forEach(part -> part.participant.abort().run());
  }

  /** The events of the run, to check the coverage of the random executions. */
  LogEvents events() {
    return events;
  }

  /** One run of a process: its replica, and its clients. */
  private final class Part {
    private final Participant participant;
    private final ProcessContext process;
    private final Journal.Recorder machine;
    private final List<Client> own = new ArrayList<>();
    private final @Nullable SlowArchive disk;

    /** Its disk has another group's files, so it must stop without an answer. */
    private final boolean foreign;

    private @Nullable Replica replica;
    private boolean decided;

    /** The replica has stopped by itself, or was closed after its removal. */
    private boolean gone;

    private boolean dismissed;
    private boolean disputed;

    /** As in {@link Disputes.Side}. A simulated disk does not keep it for the next run. */
    private boolean copy;

    /** The last membership that it learned of; null if none. */
    private @Nullable Configuration members;

    /** When it last began to fetch entries that it misses; -1 if it never did. */
    private long behindAt = -1;

    Part(Participant participant, @Nullable Part earlier) {
      this.participant = participant;
      process = participant.process();
      machine = journal().new Recorder(process.self());
      if (earlier == null) {
        int count = participant.input().value().isBottom() ? 0 : log().clients();
        for (int i = 0; i < count; i++) {
          own.add(new Client(this, log().requests(), null));
        }
        for (LogPlan.Call call : log().calls()) {
          if (call.process() == process.self()) {
            own.add(new Client(this, 1, call));
          }
        }
      } else {
        // The clients of the earlier run are gone. Others send the rest of their requests.
        for (Client client : earlier.own) {
          client.over = true;
          own.add(new Client(this, client.left, client.call));
        }
      }
      clients.addAll(own);
      disk = log().hasDisks(plan()) ? world().disks().open(process) : null;
      foreign = disk != null && disks().isForeign(disk);
      if (foreign) {
        machine.exempt();
      }
    }

    void join() {
      ProcessContext seen =
          process.self() == 1 || log().listed() == process.memories()
              ? process
              : new ShortList(process, log().listed());
      Omega omega = AgreementProgram.omega(process, participant.leaders());
      LogSettings settings = log().settings();
      Configuration begin = log().begin();
      Watch watch = new Watch(this);
      Archive archive = disk == null ? Archive.NONE : disk;
      Replica joined;
      if (handshakes != null && disk != null) {
        ReplicaStarter starter =
            handshakes.starter(seen, machine, settings, begin, disk).omega(omega).listener(watch);
        joined = mutation == null ? starter.start() : mutation.start(starter);
      } else {
        joined =
            mutation == null
                ? ReplicatedLog.join(seen, omega, machine, settings, begin, watch, archive)
                : mutation.join(seen, omega, machine, settings, begin, watch, archive);
      }
      replica = joined;
      if (mutation == null) {
        joined.watchLeadership(fencing.listener(machine::size));
      }
      if (log().isGrown() && participant.input().nanos() == 0) {
        joined.acceptLoss(0); // the log is yet to begin
      }
      for (LogPlan.Change change : log().changes()) {
        if (change.process() == process.self()) {
          process.clock().after(change.nanos(), () -> request(joined, change));
        }
      }
      own.forEach(Client::start);
      decideIfDone();
    }

    /** Requests a change, again if its session ends. */
    private void request(Replica joined, LogPlan.Change change) {
      CompletableFuture<Boolean> done =
          change.member().isEmpty()
              ? joined.resize(before -> log().after(before, plan().seed()))
              : joined.change(change.member().get(0));
      var _ =
          done.whenComplete((changed, failed) -> {
            if (failed != null && !gone) {
              process.execute(() -> request(joined, change));
            }
          });
    }

    void decideIfDone() {
      if (!decided && own.stream().allMatch(Client::isDone)) {
        decided = true;
        participant.decide().accept(Value.of("that all its clients have answers"));
      }
    }
  }

  /** Closes a replica that was removed, as its operator does. It gets no further notices. */
  private void dismiss(int process) {
    Part part = parts.get(process);
    if (part != null && part.replica != null && !part.gone) {
      part.gone = true;
      part.dismissed = true;
      var _ = part.replica.close(0);
    }
  }

  private final class Watch implements ReplicaListener {
    private final Part part;
    private List<Long> memories = List.of();

    Watch(Part part) {
      this.part = part;
    }

    @Override
    public void behind(long applied) {
      events.behind++;
      part.behindAt = part.process.clock().now();
    }

    @Override
    public void configurationChanged(Configuration configuration) {
      events.changed++;
      if (!memories.isEmpty() && !memories.equals(configuration.incarnations())) {
        events.healed++;
      }
      memories = configuration.incarnations();
      ProcessSet before = (part.members == null ? log().begin() : part.members).replicas();
      before.without(configuration.replicas()).stream().forEach(LogProgram.this::dismiss);
      part.members = configuration;
    }

    @Override
    public void resized(LogSettings settings) {
      events.resized++;
    }

    @Override
    public void restored(long index) {
      events.restored++;
      part.copy = log().sick() != 0 && part.machine.size() > log().sickAt();
    }

    @Override
    public void leftBehind(int replica, long applied) {
      events.leftBehind++;
    }

    @Override
    public void disputed(String why) {
      part.disputed = !why.isEmpty();
    }

    @Override
    public void ended(String why) {
      part.gone = true;
    }
  }

  /** Sends a given number of reads and commands, one after the other. */
  private final class Client {
    private final Part part;
    private final LogPlan.@Nullable Call call;
    private int left;
    private boolean busy;

    /** Its process has restarted. Answers still count, but it sends no further request. */
    private boolean over;

    private long input;
    private long called;

    /** A client of random requests, or one that sends the given one; that is null for none. */
    Client(Part part, int requests, LogPlan.@Nullable Call call) {
      this.part = part;
      this.call = call;
      left = requests;
    }

    void start() {
      if (call == null) {
        part.process.execute(this::next);
      } else {
        part.process.clock().after(call.nanos(), this::next);
      }
    }

    boolean isDone() {
      return over || (left == 0 && !busy);
    }

    void next() {
      if (left == 0 || over) {
        part.decideIfDone();
        return;
      }
      left--;
      busy = true;
      called = ++time;
      Replica replica = Objects.requireNonNull(part.replica);
      boolean reads = call == null ? part.process.coin().below(4) == 0 : call.reads();
      input = reads ? Answers.READ : called;
      Value command = Value.ofWord(called);
      CompletableFuture<Value> answer;
      if (input == Answers.READ) {
        answer = replica.read(Value.EMPTY);
      } else {
        journal().append(command);
        answer = replica.append(command);
      }
      var _ = answer.whenComplete(this::answered);
    }

    private void answered(@Nullable Value value, @Nullable Throwable failed) {
      busy = false;
      boolean isSick = part.machine.isSick();
      Value command = Value.ofWord(input);
      if (part.foreign && value != null) {
        fail("replica " + part.process.self() + " answered from another group's store");
      } else if (!isSick && failed instanceof CommandFailedException) {
        answers.refused(command);
      } else if (value != null && !isSick) {
        if (input != Answers.READ && !journal().contains(command)) {
          fail("a command was acknowledged, but not applied: " + input);
        }
        answers.answered(part.process.self(), input, value.word(), called, ++time);
      } else {
        events.unanswered++;
        answers.unanswered(part.process.self(), input, called);
      }
      part.process.execute(this::next);
    }
  }

  /** The last membership that a process learned of, in its newest run; null if none. */
  @Nullable Configuration members(int process) {
    Part part = parts.get(process);
    return part == null ? null : part.members;
  }

  private boolean isAlive(Run run, int process) {
    return parts.containsKey(process) && !run.world().process(process).crashed();
  }

  private Disputes disputes(Run run) {
    return new Disputes(
        parts.values().stream()
            .filter(part -> isAlive(run, part.process.self()) && part.replica != null)
            .map(p ->
                new Disputes.Side(p.machine.isSick(), p.gone, p.disputed, isBehind(run, p), p.copy))
            .toList(),
        run.world().processes());
  }

  /** Whether two replicas take part although neither has a prefix of the other's commands. */
  private boolean servingReplicasDiffer(Run run) {
    List<Journal.Recorder> serving =
        parts.values().stream()
            .filter(part -> !isLost(run, part) && !part.foreign && !part.disputed)
            .map(part -> part.machine)
            .toList();
    return serving.stream().anyMatch(one -> !serving.stream().allMatch(one::agreesWith));
  }

  private boolean haveCaughtUp(Run run) {
    if (disks().areUnnoticeable()) {
      return !servingReplicasDiffer(run);
    }
    return !disputes(run).sickOneStays()
        && parts.values().stream()
            .allMatch(part ->
                !isAlive(run, part.process.self())
                    || part.machine.isSick()
                    || part.dismissed
                    || (part.foreign && part.gone)
                    || part.machine.size() == journal().size());
  }

  /** No replica and no answer contradicts another. */
  public static Requirement safety() {
    return Requirement.of(
        "safety",
        run -> {
          LogProgram program = judged(run);
          return program.violations.isEmpty() ? null : program.violations.get(0);
        });
  }

  /**
   * In the end every request is answered, and every replica catches up. Excepted are runs in which
   * the entries that one of them misses were lost with the processes or memories that had them.
   */
  public static Requirement progress() {
    return Requirement.of(
        "progress",
        run -> {
          LogProgram program = judged(run);
          return program.stall.isEmpty() ? null : program.stall;
        });
  }

  /** The program of a run. Lets the world go on until all replicas have caught up. */
  static LogProgram judged(Run run) {
    LogProgram program = (LogProgram) run.program();
    if (!program.judged) {
      program.judged = true;
      program.judge(run, program.finish(run));
    }
    return program;
  }

  private SimWorld.End finish(Run run) {
    if (run.end() != SimWorld.End.DONE || !violations.isEmpty()) {
      return run.end();
    }
    long left =
        eventsMax > 0
            ? Math.max(0, eventsMax - run.world().events())
            : !mustAnswer(mutation)
                ? EVENTS_MAX_OF_MUTANTS
                : mayStop() ? EVENTS_MAX_IF_STOPPED : EVENTS_MAX;
    try {
      return run.world()
          .run(
              () -> {
                checkInvariants();
                return !violations.isEmpty() || haveCaughtUp(run);
              },
              left);
    } catch (SimulationException e) {
      violations.add("a process failed: " + (e.getCause() == null ? e : e.getCause()));
      return SimWorld.End.DONE;
    }
  }

  private boolean mayStop() {
    return log().mayStop(plan(), journal().size() > 0);
  }

  private void judge(Run run, SimWorld.End end) {
    events.finished = end == SimWorld.End.DONE && violations.isEmpty();
    events.wrapped = journal().highestIndex() > 4L * log().settings().ring();
    events.wentBack = run.world().disks().rollbacks().size();
    events.unnoticeable = disks().areUnnoticeable();
    if (events.unnoticeable) {
      events.excuse = events.misled ? Kind.UNNOTICEABLE_VIOLATED : Kind.UNNOTICEABLE_UNCHECKED;
      if (violations.isEmpty() && servingReplicasDiffer(run)) {
        violations.add("replicas with different histories go on serving");
      }
      return;
    }
    for (Client client : clients) {
      if (client.busy) {
        answers.unanswered(client.part.process.self(), client.input, client.called);
      }
    }
    boolean stopped = end == SimWorld.End.LIMIT && violations.isEmpty();
    events.excuse = stopped ? excuseForStall(run) : null;
    events.stuck = events.excuse != null;
    if (end == SimWorld.End.QUIESCENT) {
      events.excuse = Kind.STALL_NO_EVENTS;
    } else if (stopped && !events.stuck) {
      stall =
          "no progress: the log has stalled; number of applied commands per replica: "
              + parts.values().stream().map(part -> part.machine.size()).toList()
              + "; live processes: "
              + run.world().alive()
              + "; number of unsent requests per process: "
              + parts.values().stream()
                  .map(part -> part.own.stream().mapToInt(client -> client.left).sum())
                  .toList();
    }
    if (disputes(run).sickOneStays()) {
      violations.add("a replica failed to stop after its state diverged from the other replicas");
    }
    violations.addAll(answers.violations(journal()));
  }

  /**
   * Why the log may have stopped; null if it must not. All replicas that knew what the ring no
   * longer holds may have crashed: then no live one finds what it misses, and the leader had
   * stopped waiting for some. A replica that does not know that it misses anything has no more than
   * the leader, which does.
   */
  private @Nullable Kind excuseForStall(Run run) {
    if (mayStop()) {
      return Kind.STALL_MEMORIES_LOST;
    } else if (disputes(run).lackMajority()) {
      return Kind.STALL_NO_MAJORITY;
    }
    Part leader = parts.get(lastLeader());
    if (leader == null) {
      return null;
    }
    if (leader.gone) {
      // Its state came from a replica that failed alone, and nobody else is to lead.
      return Kind.STALL_LEADER_STOPPED;
    }
    boolean lied = plan().faults().stream().anyMatch(Fault.LyingDisk.class::isInstance);
    boolean areLost =
        (lied
                || (events.leftBehind > 0
                    && parts.values().stream().anyMatch(part -> isLost(run, part))))
            && parts.values().stream()
                .allMatch(part ->
                    isLost(run, part)
                        || isBehind(run, part)
                        || (isBehind(run, leader) && part.machine.size() <= leader.machine.size()));
    return areLost ? Kind.STALL_ENTRIES_LOST : null;
  }

  private boolean isLost(Run run, Part part) {
    return part.gone || !isAlive(run, part.process.self());
  }

  private int lastLeader() {
    return plan().leaders().stream()
        .filter(changes -> !changes.isEmpty())
        .map(changes -> changes.get(changes.size() - 1))
        .mapToInt(LeaderChange::leader)
        .findFirst()
        .orElse(1);
  }

  /** Whether a replica was still looking for what it misses in the last eighth of the run. */
  private static boolean isBehind(Run run, Part part) {
    long now = run.world().now();
    return part.behindAt > now - now / 8;
  }
}
