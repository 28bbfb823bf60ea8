package org.remora.byzantine.log;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.contenders.LogWorlds;
import org.remora.byzantine.contenders.ServiceProgram;
import org.remora.byzantine.contenders.Workload;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.Twins;
import org.remora.memory.Archive;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Worlds;

/**
 * The Byzantine log with clients, as a program of the testing kit. A liar alters its writes, its
 * messages and its answers to clients. Subclasses say what the clients do.
 */
abstract class ClientsProgram extends ServiceProgram {
  private static final int RESTLESS_EVENTS = 10_000;
  static final int EVENTS_MAX = RESTLESS_EVENTS + 600_000;

  final ByzantineLogRules rules;
  private final @Nullable FinalState beginning;
  private final Map<Integer, ByzantineReplica> replicas = new TreeMap<>();
  private final InvariantChecker invariants = new InvariantChecker();
  private ByzantineLog log;

  /** The state machine of each correct replica's newest run. */
  final Map<Integer, Journal> journals = new TreeMap<>();

  /** {@code beginning} is the final state of the log's predecessor; null if it has none. */
  ClientsProgram(Workload workload, ByzantineLogRules rules, @Nullable FinalState beginning) {
    super(workload, RESTLESS_EVENTS);
    this.rules = rules;
    this.beginning = beginning;
  }

  /** The worlds in which one replica lies or restarts. */
  static Worlds worlds(int replicas, int clients) {
    return LogWorlds.of(replicas, 3, 1, List.of(LIES))
        .clients(clients)
        .setting("checkpoints-ahead", 2, 2);
  }

  /** Reads the plan before the run, and returns the settings of the log. */
  abstract ByzantineLog configure(Plan plan);

  @Override
  public void define(Plan plan, Machine machine) {
    log = configure(plan);
    machine.defineEverywhere(log.region());
  }

  @Override
  protected ByzantineLog log() {
    return log;
  }

  @Override
  protected void startReplica(ProcessContext process) {
    Journal journal = new Journal();
    ByzantineReplica replica = join(ClientLinks.member(process, log.processes()), journal);
    invariants.watch(replica);
    journals.put(process.self(), journal);
    check(process.self(), journal.applied);
    ClientLinks.serve(process, replica::answer);
  }

  @Override
  protected void startLiar(ProcessContext process) {
    ProcessContext twin = Twins.of(ClientLinks.member(process, log.processes()), 1).get(0);
    ByzantineReplica replica = join(twin, new Journal());
    LyingMouth mouth = new LyingMouth(process.coin());
    ClientLinks.serve(process, request -> replica.answer(request).thenApply(mouth::answer));
  }

  private ByzantineReplica join(ProcessContext member, Journal journal) {
    ByzantineReplica replica = log.join(member, journal, rules, beginning, Archive.NONE);
    replicas.put(member.self(), replica);
    timeOutAtRandom(member, 300_000, () -> replica.core.votes.leave());
    return replica;
  }

  ByzantineClient client(int number, ProcessContext process) {
    return new ByzantineClient(
        log, number, process.signer(), 1, process.clock(), new ClientLinks(process), rules);
  }

  @Override
  public boolean isOver(Run run) {
    return invariants.violation() != null || super.isOver(run);
  }

  @Override
  protected boolean lingers() {
    return true;
  }

  @Override
  protected @Nullable Object failure(int replica) {
    Throwable failure = replicas.get(replica).core.status.failure();
    return failure == null ? invariants.violation() : failure;
  }

  @Override
  protected String progress() {
    return ReplicasProgram.progress(List.copyOf(replicas.values()));
  }
}
