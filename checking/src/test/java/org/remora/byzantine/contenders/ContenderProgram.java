package org.remora.byzantine.contenders;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.checking.liars.Twins;
import org.remora.memory.Coin;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.testing.Plan;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * PBFT or Hybster with two clients, as a program of the testing kit. One replica lies, crashes or
 * restarts. A liar runs the protocol twice with one key, and repeats old answers to clients.
 */
public final class ContenderProgram extends ServiceProgram {
  private static final int CLIENTS = 2;
  private static final int COMMANDS = 12;
  private static final int RESTLESS_EVENTS = 20_000;

  /** Timeouts have doubled many times when the random ones stop. Few runs need so many events. */
  private static final int CALM_EVENTS_MAX = 4_000_000;

  /** Creates a protocol with the size and the settings of a plan. */
  private final Function<Plan, Contender> protocol;

  private final Map<Integer, ViewReplica> replicas = new TreeMap<>();
  private final List<Journal> journals = new ArrayList<>();
  private Plan plan;
  private Contender contender;

  private ContenderProgram(Function<Plan, Contender> protocol) {
    super(new Workload(true), RESTLESS_EVENTS);
    this.protocol = protocol;
  }

  /** The worlds with this number of replicas. */
  public static Worlds worlds(int replicas) {
    return LogWorlds.of(replicas, 0, 1, List.of(LIES))
        .crashes(n -> 1)
        .clients(CLIENTS)
        .setting("calmness", 0, 5);
  }

  /**
   * The trial of a protocol.
   *
   * @param defaults returns the default settings for a number of replicas
   * @param protocol creates the protocol with given settings
   */
  public static Trial trial(
      Worlds worlds,
      Function<Integer, ByzantineLog> defaults,
      Function<ByzantineLog, Contender> protocol,
      Requirement... more) {
    Function<Plan, ByzantineLog> settings =
        plan ->
            LogWorlds.configured(
                defaults.apply(plan.processes() - CLIENTS).withClients(CLIENTS), plan);
    return trial(() -> new ContenderProgram(settings.andThen(protocol)), more)
        .worlds(worlds)
        .eventsMax(RESTLESS_EVENTS + CALM_EVENTS_MAX);
  }

  /** Counts views and installed snapshots over many runs, to show that the runs reach both. */
  public static final class Coverage implements Requirement {
    private int runs;
    private long views;
    private int restored;

    @Override
    public String name() {
      return "coverage";
    }

    @Override
    public @Nullable String broken(Run run) {
      ContenderProgram program = (ContenderProgram) run.program();
      runs++;
      views +=
          program.replicas.values().stream().mapToLong(r -> r.protocol().view()).max().orElse(0);
      restored += program.journals.stream().mapToInt(journal -> journal.restored).sum();
      return null;
    }

    /** Fails unless the runs changed views and installed snapshots. A single replay need not. */
    public void verify() {
      if (runs != 1) {
        assertThat(views).isGreaterThan(runs);
        assertThat(restored).isPositive();
      }
    }
  }

  @Override
  public void define(Plan plan, Machine machine) {
    this.plan = plan;
    contender = protocol.apply(plan);
  }

  @Override
  protected ByzantineLog log() {
    return contender.log();
  }

  @Override
  protected void startReplica(ProcessContext process) {
    ViewReplica replica = join(ClientLinks.member(process, log().processes()));
    ClientLinks.serve(process, replica::answer);
  }

  @Override
  protected void startLiar(ProcessContext process) {
    List<ProcessContext> twins = Twins.of(ClientLinks.member(process, log().processes()), 2);
    ViewReplica one = join(twins.get(0));
    ViewReplica other = contender.join(twins.get(1), new Journal(), true);
    List<Value> answers = new ArrayList<>();
    Coin coin = process.coin();
    ClientLinks.serve(
        process,
        request -> {
          var _ = other.answer(request);
          return one.answer(request)
              .thenApply(answer -> {
                answers.add(answer);
                return coin.flip() ? answer : answers.get((int) coin.below(answers.size()));
              });
        });
  }

  private ViewReplica join(ProcessContext member) {
    int self = member.self();
    Journal journal = new Journal();
    ViewReplica replica = contender.join(member, journal, plan.isByzantine(self));
    journals.add(journal);
    replicas.put(self, replica);
    if (!plan.isFaulty(self)) {
      check(self, journal.applied);
    }
    timeOutAtRandom(
        member,
        100_000L << plan.number("calmness"),
        () -> replica.protocol().changeView(replica.protocol().view() + 1));
    return replica;
  }

  @Override
  protected void startClient(int number, ProcessContext process) {
    workload.start(
        number, contender.client(number, process, new ClientLinks(process)), process, COMMANDS);
  }

  @Override
  protected @Nullable Object failure(int replica) {
    return replicas.get(replica).failure().orElse(null);
  }

  @Override
  protected String progress() {
    return replicas.values().stream()
        .map(r ->
            r.process() + ": view " + r.protocol().view() + ", applied " + r.protocol().applied())
        .toList()
        .toString();
  }
}
