package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.sim.SimWorld;
import org.remora.testing.Assault;
import org.remora.testing.Behaviour;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;

/**
 * The replicas of the Byzantine log, as a program of the testing kit. Each replica appends and
 * reads. In the first part of a run, correct replicas time out at random, so an epoch may end at
 * any step. After that, every request must be answered. {@link #OPTIONS} add to a plan.
 */
final class ReplicasProgram implements Program {
  private static final int RESTLESS_EVENTS = 8_000;

  /**
   * The events within which all must be done. They count from the last fault: beside f liars, each
   * emptied memory takes two cycles of epochs, so a rolling restart as a whole may take longer.
   */
  private static final int CALM_EVENTS_MAX = 600_000;

  /** Crashes and faults of links are over by then. */
  private static final long FAULTS_NANOS = 400 * Clock.DELAY_NANOS;

  private static final int LARGE_BYTES = 1_000;

  /** With this setting, the log has removed one of the lying machines. */
  static final String REMOVED = "removed";

  /**
   * The settings that a plan may have or lack. With {@code clients}, the last processes are {@link
   * ChangingClients}. With {@code large}, bytes limit the log, and not only numbers of entries.
   * With {@code lost-checkpoints}, messages about checkpoints are lost in the first part of a run.
   * With {@code disks}, the replicas have {@link RandomDisks}. With {@code rolling}, there is a
   * {@link RollingRestart}. With {@code learners}, the last processes are {@link Learners}.
   */
  static final List<String> OPTIONS =
      List.of(
          "clients",
          "learners",
          "large",
          "lost-checkpoints",
          REMOVED,
          LyingMemories.SETTING,
          LyingMemories.APART,
          RandomDisks.SETTING,
          RollingRestart.OPTION);

  static final Requirement SAFETY =
      Requirement.of(
          "safety", run -> ((ReplicasProgram) run.program()).violation(run.world()).orElse(null));
  static final Requirement MODEL =
      Requirement.of("the model", run -> ((ReplicasProgram) run.program()).model.rejected);
  private static final Requirement LIVENESS =
      Requirement.of("liveness", run -> ((ReplicasProgram) run.program()).stall());

  private final InvariantChecker invariants = new InvariantChecker();
  private final ByzantineLogRules rules;
  private ByzantineLog log;
  private Set<Integer> liars;
  private final List<ByzantineReplica> correct = new ArrayList<>();
  private final List<Journal> journals = new ArrayList<>();

  /** The requests of correct replicas are named {@code process.start.count}. */
  private final Ledger ledger = new Ledger();

  private @Nullable ChangingClients clients;
  private @Nullable Learners learners;
  private int starts;

  /** The state after an entry, as the first correct replica had it. */
  private final Map<Long, Checkpoint> states = new HashMap<>();

  /** What was found wrong after some event; empty if nothing. */
  private String broken = "";

  /** The highest stable checkpoint that a correct replica knows. */
  private long stable;

  /** What was last seen of each replica in {@link #correct}. */
  private final List<Seen> seen = new ArrayList<>();

  private static final class Seen {
    final Core core;
    long decided = -1;

    /** The epoch of the last decision. */
    long epoch;

    /** The last state that was compared with those of the others. */
    @Nullable Snapshot compared;

    Seen(Core core) {
      this.core = core;
    }
  }

  /** How long messages about checkpoints may take longer than others. */
  private long slowCheckpoints;

  private RollingRestart rolling;
  private boolean rolled;
  private boolean calm;

  /** The epoch in which the last work was done; negative while there is work. */
  private long idleSince = -1;

  private boolean large;
  private boolean losesCheckpoints;
  private RandomDisks disks;
  private LyingMemories memories;
  private OutputMonitor monitor;
  private ModelCheck model;

  /** The earlier runs of correct replicas. */
  private final List<ByzantineReplica> ended = new ArrayList<>();

  private ReplicasProgram(ByzantineLogRules rules) {
    this.rules = rules;
  }

  /** The trial in which each Byzantine replica behaves as one of {@code kinds}. */
  static Trial trial(int processes, ByzantineLogRules rules, List<Liar> kinds) {
    List<Behaviour> behaviours = kinds.stream().<Behaviour>map(Lying::new).toList();
    return Trial.of(() -> new ReplicasProgram(rules))
        .settings(OPTIONS.toArray(String[]::new))
        .worlds(
            LogWorlds.of(processes, 3, (processes - 1) / 2, behaviours)
                .setting("slow-checkpoints", 0, 1)
                .setting("checkpoint-delays", 1, 200))
        .require(SAFETY, MODEL, LIVENESS)
        .eventsMax(RESTLESS_EVENTS + (1L + RollingRestart.MEMORIES_MAX) * CALM_EVENTS_MAX)
        .shrinkEventsMax(5_000_000);
  }

  private record Lying(Liar liar) implements Behaviour {
    @Override
    public String name() {
      return Names.of(liar);
    }

    @Override
    public void start(Assault assault) {
      ((ReplicasProgram) assault.program()).lie(assault.process(), liar);
    }
  }

  @Override
  public void define(Plan plan, Machine machine) {
    large = plan.settings().containsKey("large");
    boolean hasClients = plan.settings().containsKey("clients");
    log =
        hasClients
            ? ByzantineLog.of(0, plan.processes() - ChangingClients.PROCESSES)
                .withClients(ChangingClients.FOUNDERS)
                .withAdministrator(1)
            : ByzantineLog.of(0, plan.processes());
    boolean hasLearners = plan.settings().containsKey("learners");
    if (hasLearners) {
      log =
          ByzantineLog.of(0, plan.processes() - Learners.PROCESSES).withClients(Learners.PROCESSES);
    }
    Set<Integer> lying = LyingMemories.of(plan);
    log = LogWorlds.configured(log, plan).withLyingMemories(lying.size());
    if (plan.settings().containsKey(REMOVED)) {
      List<Integer> machines = lying.stream().filter(plan.byzantine().keySet()::contains).toList();
      int removed = machines.get(Math.floorMod(plan.seed(), machines.size()));
      log = log.withRemoved(ProcessSet.of(removed)).withLyingMemories(lying.size() - 1);
    }
    if (large) {
      int every = 4 * log.checkpointEvery();
      log =
          log.withCheckpoints(every, 4 * every)
              .withEntryBytes(LARGE_BYTES + 256)
              .withCheckpointBytes(LARGE_BYTES)
              .withChunkBytes(8 * log.chunkBytes());
    }
    clients = hasClients ? new ChangingClients(log, rules, ledger) : null;
    losesCheckpoints = plan.settings().containsKey("lost-checkpoints");
    disks = new RandomDisks(plan, (SimWorld) machine);
    memories = new LyingMemories(log, lying, plan.seed());
    monitor = new OutputMonitor(log.config(), memories::lies, ledger::fail);
    rolling = new RollingRestart(plan);
    liars = plan.byzantine().keySet();
    model = new ModelCheck(log.config(), plan.memories(), liars::contains, memories::lies);
    if (hasLearners) {
      learners =
          new Learners(log, rules, ledger, liars, journal -> compare(0, journal), this::padded);
    }
    slowCheckpoints =
        plan.number("slow-checkpoints") == 0
            ? 0
            : plan.number("checkpoint-delays") * Clock.DELAY_NANOS;
    machine.defineEverywhere(log.region());
  }

  @Override
  public List<Region> regions(int processes, int memories) {
    return List.of(log.region());
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    if (process.self() > log.processes()) {
      if (learners == null) {
        clients.start(process);
      } else {
        learners.start(process);
      }
      return;
    }
    end(process.self());
    Journal journal = new Journal();
    Clock clock = process.clock();
    Coin coin = process.coin();
    MessageInterceptor.Script script =
        (from, to, message, send) -> {
          boolean about = message.kind() == Kind.CHECKPOINT || message.kind() == Kind.STABLE;
          if (about && losesCheckpoints && !calm && coin.below(4) > 0) {
            return null;
          }
          boolean late = about && slowCheckpoints > 0;
          if (late) {
            clock.after(1 + coin.below(slowCheckpoints), send);
          }
          return late ? null : message;
        };
    Archive archive = disks.open(process, () -> calm);
    ByzantineReplica replica =
        monitor.watch(
            new MessageInterceptor(memories.deceive(member(process)), script),
            archive,
            watched ->
                model.watch(
                    watched,
                    held -> log.replica(held, journal).archive(archive).rules(rules).start()));
    journals.add(journal);
    correct.add(invariants.watch(replica));
    seen.add(new Seen(replica.core));
    if (log.clients() > 0) {
      ClientLinks.serve(process, replica::answer);
    }
    live(replica, clock, coin);
    if (replica.core.disk.exists()) {
      process.execute(() -> {
        if (disks.hasRefused(replica)) {
          end(process.self());
        }
      });
    }
  }

  /** Stops watching the last run of a replica, if there is one. */
  private void end(int process) {
    int earlier = correct.stream().map(ByzantineReplica::process).toList().indexOf(process);
    if (earlier >= 0) {
      ended.add(correct.remove(earlier));
      compare(process, journals.remove(earlier));
      seen.remove(earlier);
      ledger.abandon(process + ".");
    }
  }

  private ProcessContext member(ProcessContext process) {
    return log.clients() == 0 ? process : ClientLinks.member(process, log.processes());
  }

  private void compare(int replica, Journal journal) {
    ledger.compare(
        replica,
        journal.applied,
        command -> liars.stream().anyMatch(liar -> command.startsWith(liar + ".")));
  }

  private Value padded(String command, Coin coin) {
    return Value.of(large ? command + " ".repeat((int) coin.below(LARGE_BYTES)) : command);
  }

  /** Schedules the commands, reads and random timeouts of a replica. */
  private void live(ByzantineReplica replica, Clock clock, Coin coin) {
    long pace = 5_000L + coin.below(100_000);
    long most = 2 + coin.below(12);
    int self = replica.process();
    int start = ++starts;
    String work = self + "." + start + ".more commands";
    ledger.open(work);
    clock.after(
        coin.below(pace),
        new Runnable() {
          private int count;

          @Override
          public void run() {
            if (count++ < most && correct.contains(replica)) {
              String command = self + "." + start + "." + count;
              ledger.append(command, replica.append(padded(command, coin)), why -> false);
              ledger.read(command, model.read(replica), why -> false);
              clock.after(coin.below(pace), this);
            } else {
              ledger.close(work);
            }
          }
        });
    long patience = 20_000L + coin.below(300_000);
    clock.after(
        coin.below(patience),
        new Runnable() {
          @Override
          public void run() {
            if (!calm) {
              replica.core.votes.leave();
              clock.after(coin.below(patience), this);
            }
          }
        });
  }

  /** The liar's own rules: some liars append entries without a limit. */
  private ByzantineLogRules lawless(Coin coin) {
    return rules.equals(ByzantineLogRules.KEPT) && coin.flip()
        ? BrokenRule.SIGN_WITHOUT_LIMIT.rules()
        : rules;
  }

  private void lie(ProcessContext process, Liar liar) {
    Coin coin = process.coin();
    int face = 0;
    List<ByzantineReplica> faces =
        liar.replicas(
            log,
            memories.assist(member(process)),
            Journal::new,
            () -> log.removed().contains(process.self()) ? Mutants.COUNTS_REMOVED : lawless(coin));
    if (log.clients() > 0) {
      var answers = liar.answers(process, faces);
      LyingMouth mouth = new LyingMouth(coin);
      ClientLinks.serve(
          process,
          liar == Liar.TWINS && learners == null // The mouth would hide most false reports.
              ? answers.andThen(answer -> answer.thenApply(mouth::answer))
              : answers);
    }
    for (ByzantineReplica replica : faces) {
      face++;
      for (int i = 1; i <= 6; i++) {
        String command = process.self() + "." + face + "." + i;
        ledger.ask(command);
        process
            .clock()
            .after(
                coin.below(200_000),
                () -> {
                  var _ = replica.append(padded(command, coin));
                });
      }
    }
  }

  @Override
  public boolean isOver(Run run) {
    int active = run.world().lastActive();
    if (!calm && (run.world().events() >= RESTLESS_EVENTS || (active > 0 && hasIdled(run)))) {
      calm = true;
      broken = violation(run.world()).orElse("");
    }
    rolled = rolling.isDone(run.world(), correct);
    long lastFault = Math.max(RESTLESS_EVENTS, rolling.emptiedAt());
    return isBroken(active)
        || (calm && isDone() && !run.startsDue())
        || run.world().events() >= lastFault + CALM_EVENTS_MAX;
  }

  /**
   * Whether all work is done, the plan's faults have happened, and each replica has had an epoch
   * since. Further random timeouts would only repeat those epochs.
   */
  private boolean hasIdled(Run run) {
    if (!ledger.unanswered().isEmpty() || run.world().now() < FAULTS_NANOS || run.startsDue()) {
      idleSince = -1;
      return false;
    }
    long epoch = 0;
    for (ByzantineReplica replica : correct) {
      epoch = Math.max(epoch, replica.core.status.epoch());
    }
    idleSince = idleSince < 0 ? epoch : idleSince;
    return epoch > idleSince + log.processes();
  }

  private @Nullable String stall() {
    if (isDone()) {
      return null;
    }
    List<String> undone = new ArrayList<>();
    if (!ledger.unanswered().isEmpty()) {
      undone.add(ledger.unanswered() + " are not answered");
    }
    if (!areApplied()) {
      undone.add("a request waits, or some of " + ledger.length() + " commands are not applied");
    }
    if (!rolled) {
      undone.add("a memory is not taken up");
    }
    return String.join("; ", undone)
        + ": "
        + progress(correct)
        + (learners == null ? "" : learners);
  }

  /**
   * Checks the invariants, the bounds on memory use, and that equal histories gave equal states.
   */
  private boolean isBroken(int active) {
    String violation = invariants.violation(active);
    if (violation != null) {
      broken = violation;
    }
    for (int i = 0; i < seen.size(); i++) {
      Seen replica = seen.get(i);
      Core core = replica.core;
      if (core.context.self() != active) {
        continue;
      }
      String much = tooMuch(replica);
      if (!much.isEmpty()) {
        broken = "replica " + core.context.self() + much;
      }
      Snapshot newest = core.checkpoints.newest();
      if (newest != null && newest != replica.compared) {
        replica.compared = newest;
        Checkpoint other = states.putIfAbsent(newest.checkpoint.index(), newest.checkpoint);
        if (other != null && !other.equals(newest.checkpoint)) {
          broken = "replica " + core.context.self() + " has another state: " + newest.checkpoint;
        }
      }
    }
    return !broken.isEmpty() || ledger.wrong() != null;
  }

  /** Which bound on what a replica keeps does not hold; empty if all do. */
  private String tooMuch(Seen useful) {
    Core core = useful.core;
    Checkpoint last = core.checkpoints.stable();
    stable = Math.max(stable, last == null ? 0 : last.index());
    long decided = core.history.decided().index;
    long settled = core.epoch().settled();
    if (Math.max(decided, settled) > stable + log.entriesMax()) {
      return " has settled " + settled + " entries after checkpoint " + stable;
    }
    long first = core.history.root().index;

    if (useful.decided < decided) {
      useful.decided = decided;
      useful.epoch = core.status.epoch();
    }
    long rivals = core.history.size() - (decided - first) - 1;
    long epochs = core.status.epoch() - useful.epoch + 2;
    if (rivals > epochs * (3 + log.processes()) * log.ring()) {
      return " keeps " + rivals + " undecided entries after " + epochs + " epochs";
    }
    return "";
  }

  private boolean isDone() {
    return rolled && ledger.unanswered().isEmpty() && areApplied();
  }

  private boolean areApplied() {
    return correct.stream().allMatch(replica -> replica.core.requests.since() == Long.MAX_VALUE)
        && journals.get(0).applied.size() >= ledger.length()
        && (learners == null || learners.have(journals.get(0).applied.size()))
        && journals.stream().mapToInt(j -> j.applied.size()).distinct().count() == 1;
  }

  static String progress(List<ByzantineReplica> replicas) {
    return replicas.stream()
        .map(r ->
            r.process()
                + ": epoch "
                + r.core.status.epoch()
                + ", decided "
                + r.core.history.decided().index)
        .toList()
        .toString();
  }

  private Optional<String> violation(SimWorld world) {
    for (int i = 0; i < correct.size(); i++) {
      compare(correct.get(i).process(), journals.get(i));
    }
    if (learners != null) {
      learners.check();
    }
    if (ledger.wrong() != null) {
      return Optional.of(ledger.wrong());
    }
    if (!broken.isEmpty()) {
      return Optional.of(broken);
    }
    for (ByzantineReplica replica : Stream.concat(ended.stream(), correct.stream()).toList()) {
      if (replica.core.status.failure() != null && !disks.hasRefused(replica)) {
        return Optional.of(
            "replica " + replica.process() + " has stopped: " + replica.core.status.failure());
      }
      if (replica.core.peers.findings().stream()
          .anyMatch(finding -> !liars.contains(finding.process()))) {
        return Optional.of("a correct process is accused: " + replica.core.peers.findings());
      }
      for (ByzantineReplica other : correct) {
        Node one = replica.core.history.decided();
        Node node = other.core.history.decided();
        while (node.parent() != null && node.index > one.index) {
          node = node.parent();
        }
        if (node.index == one.index && !node.hash.equals(one.hash)) {
          return Optional.of(
              replica.process() + " and " + other.process() + " differ at " + one.index);
        }
      }
    }
    for (int memory = 1; memory <= world.memories(); memory++) {
      long epoch = world.epoch(memory, log.region());
      if (Stream.concat(ended.stream(), correct.stream())
          .noneMatch(r -> r.core.votes.own() >= epoch)) {
        return Optional.of("no correct process wished for epoch " + epoch);
      }
    }
    return Optional.empty();
  }
}
