package org.remora.checking.adversary;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.ReplicaBuilder;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.FalseReports;
import org.remora.checking.liars.Forgeries;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.checking.liars.RequestAttacks;
import org.remora.checking.liars.SkippedWrites;
import org.remora.checking.liars.Starver;
import org.remora.checking.liars.Twin;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;

/**
 * Behaviours of a Byzantine replica, for tests and benchmarks. Each behaviour runs the code of an
 * honest replica, and alters that replica's actions or adds further actions. A behaviour runs on
 * any backend, and takes all random choices from the process's source of randomness.
 *
 * <p>{@link #TWINS}, {@link #EQUIVOCATES} and {@link #LIES_TO_CLIENTS} also lie to learners. They
 * report undecided and invented entries, hide and replace decided ones, and offer false states.
 *
 * <p>To use a behaviour with Remora's testing kit, call {@link #start} in the function that you
 * pass to {@code org.remora.testing.Behaviour.of}.
 */
public enum Liar {
  /**
   * Runs two replicas with one key, whose writes and messages are lost, late, old or damaged at
   * random. They hide what they have read, and forge checkpoints.
   */
  TWINS,
  /**
   * Runs two replicas with one key. Each talks to half of the processes, so as leader it signs two
   * entries for one index.
   */
  EQUIVOCATES,
  /** Writes and sends nothing, and answers no client. */
  SILENT,
  /** Writes to memory 1 only, and leaves gaps there. */
  SKIPS_WRITES,
  /** Sends its signatures to one other process only, and writes nothing. */
  WITHHOLDS_SIGNATURES,
  /** Never begins an epoch that it leads, and sends other leaders no report. */
  NEVER_BEGINS,
  /** Orders no requests of other replicas or of clients. */
  CENSORS,
  /** Orders requests that their senders have not signed. */
  FORGES_REQUESTS,
  /**
   * Orders commands and changes of clients that it has signed with its own key, in the names of
   * clients.
   */
  POSES_AS_CLIENTS,
  /** Signs and offers false states, and claims that the others are far behind. */
  FORGES_CHECKPOINTS,
  /**
   * Keeps its state to itself, like a replica that lies about its disk. It sends no checkpoint, no
   * chunk and no old entry, and proposes new entries to one other process only.
   */
  WITHHOLDS_STATE,
  /** Asks for entries and chunks in bursts, without waiting for the answers. */
  DEMANDS_STATE,
  /** Wishes for epoch 2⁶⁰. */
  WISHES_FAR,
  /** Adds forged requests and proposals of later epochs to each of its decisions. */
  FLOODS,
  /** Answers every request of a client at once, with a false result. */
  LIES_TO_CLIENTS,
  /**
   * Delays its proposals by a quarter of the timeout. No timeout expires, so the followers must
   * notice that it is slow.
   */
  SLOW,
  /**
   * Delays its signatures by a quarter of the timeout, reports no decision, and answers no client.
   * The leader decides without it, so only the other replicas are late.
   */
  SIGNS_SLOWLY,
  /** As leader, ignores one request, which has reached only one other replica. */
  CENSORS_ONE_REQUEST,
  /** Sends bursts of validly signed requests, far beyond its quota. They change no state. */
  FLOODS_REQUESTS,
  /**
   * Treats each replica, memory, client and kind of message in its own way, chosen at random and
   * for good: correctly, not at all, late, or with damaged or false contents. It may also write
   * entries that it proposes to nobody, and wish at single memories.
   */
  STARVES;

  private static final long FAR_EPOCH = 1L << 60;

  /**
   * Starts this behaviour in place of {@link ByzantineLog#join}; from any thread. The process
   * counts as one of the f.
   *
   * @param machines makes a state machine for each replica that the behaviour runs
   * @return takes the place of {@link ByzantineReplica#answer}; its futures may never complete
   * @throws IllegalArgumentException as {@link ByzantineLog#join}
   */
  public Function<Value, CompletableFuture<Value>> start(
      ByzantineLog log, ProcessContext process, Supplier<? extends StateMachine> machines) {
    return run(log, process, machines).answers();
  }

  /**
   * A behaviour that runs.
   *
   * @param answers as the result of {@link Liar#start}
   * @param replicas up to two, in the order in which their state machines were made. A service can
   *     append forged commands through one
   */
  public record Running(
      Function<Value, CompletableFuture<Value>> answers, List<ByzantineReplica> replicas) {}

  /** As {@link #start}, and also returns the replicas that the behaviour runs. */
  public Running run(
      ByzantineLog log, ProcessContext process, Supplier<? extends StateMachine> machines) {
    List<ByzantineReplica> replicas =
        List.copyOf(replicas(log, process, machines, () -> ByzantineLogRules.KEPT));
    return new Running(answers(process, replicas), replicas);
  }

  /**
   * As {@link #run}, with all that {@link ReplicaBuilder} takes. The first replica has the machine
   * and the archive, and its {@link ByzantineReplica#asLog log} gives clients the liar's answers.
   *
   * @param twin makes the state machine of a second replica
   */
  public Running join(
      ByzantineLog log,
      ProcessContext process,
      StateMachine machine,
      Supplier<? extends StateMachine> twin,
      @Nullable FinalState beginning,
      Archive archive) {
    ProcessContext mute =
        MessageInterceptor.only(new SkippedWrites(process, memory -> true), (to, kind) -> false);
    List<ByzantineReplica> replicas = new ArrayList<>();
    for (ProcessContext altered : this == SILENT ? List.of(mute) : altered(log, process)) {
      ReplicaBuilder builder =
          replicas.isEmpty()
              ? log.replica(altered, machine).archive(archive)
              : log.replica(altered, twin.get());
      ByzantineReplica replica = (beginning == null ? builder : builder.from(beginning)).start();
      process.execute(() -> attack(replica.core()));
      replicas.add(replica);
    }
    Running running = new Running(answers(process, replicas), List.copyOf(replicas));
    replicas.get(0).answerClientsWith(running.answers());
    return running;
  }

  /** The answers of this behaviour to clients, from its {@link #replicas}. */
  public Function<Value, CompletableFuture<Value>> answers(
      ProcessContext process, List<ByzantineReplica> replicas) {
    Calls calls = new Calls(process, why -> {}, Status::stopped);
    Function<Value, CompletableFuture<Value>> toClients = toClients(process, replicas, calls);
    if (this != TWINS && this != EQUIVOCATES && this != LIES_TO_CLIENTS) {
      return toClients;
    }
    return request ->
        Poll.isPoll(request)
            ? calls.ask(answer -> FalseReports.answer(any(process, replicas), request, answer))
            : toClients.apply(request);
  }

  private static Core any(ProcessContext process, List<ByzantineReplica> replicas) {
    return replicas.get((int) process.coin().below(replicas.size())).core();
  }

  private Function<Value, CompletableFuture<Value>> toClients(
      ProcessContext process, List<ByzantineReplica> replicas, Calls calls) {
    return switch (this) {
      case SILENT, CENSORS, SIGNS_SLOWLY -> request -> new CompletableFuture<>();
      case STARVES -> {
        Core core = replicas.get(0).core();
        yield request -> calls.ask(answer -> Starver.of(core).answer(core, request, answer));
      }
      case LIES_TO_CLIENTS ->
          request -> {
            var _ = replicas.get(0).answer(request);
            return CompletableFuture.completedFuture(
                new Reply(Reply.Kind.RESULT, Value.of("a lie")).encode());
          };
      default ->
          request -> calls.ask(answer -> any(process, replicas).clients.received(request, answer));
    };
  }

  /** For Remora's own tests: starts the one or two replicas of this behaviour under any rules. */
  @SuppressWarnings("exports") // for Remora's own tests alone
  public List<ByzantineReplica> replicas(
      ByzantineLog log,
      ProcessContext process,
      Supplier<? extends StateMachine> machines,
      Supplier<ByzantineLogRules> rules) {
    List<ByzantineReplica> replicas = new ArrayList<>();
    for (ProcessContext altered : altered(log, process)) {
      ByzantineReplica replica = log.replica(altered, machines.get()).rules(rules.get()).start();
      process.execute(() -> attack(replica.core()));
      replicas.add(replica);
    }
    return replicas;
  }

  /** The processes that the correct program runs on. */
  private List<ProcessContext> altered(ByzantineLog log, ProcessContext process) {
    int next = 1 + process.self() % log.processes();
    return switch (this) {
      case TWINS -> {
        Twin.Shared shared = new Twin.Shared();
        process.execute(() -> shared.becomeFaulty(process.coin(), log.patienceNanos() / 3));
        yield List.of(new Twin(process, shared), new Twin(process, shared));
      }
      case EQUIVOCATES -> {
        Twin.Shared shared = new Twin.Shared();
        yield List.of(
            MessageInterceptor.only(
                new Twin(process, shared), (to, kind) -> kind != Kind.PROPOSE || to % 2 == 0),
            MessageInterceptor.only(
                new Twin(process, shared), (to, kind) -> kind != Kind.PROPOSE || to % 2 == 1));
      }
      case SILENT -> List.of();
      case SKIPS_WRITES ->
          List.of(new SkippedWrites(process, memory -> memory != 1 || process.coin().flip()));
      case WITHHOLDS_SIGNATURES ->
          List.of(
              MessageInterceptor.only(
                  new SkippedWrites(process, memory -> true),
                  (to, kind) -> (kind != Kind.SIGNED && kind != Kind.PROPOSE) || to == next));
      case WITHHOLDS_STATE ->
          List.of(
              MessageInterceptor.only(
                  process,
                  (to, kind) ->
                      switch (kind) {
                        case CHECKPOINT, STABLE, CHUNK, HISTORY -> false;
                        case PROPOSE -> to == next;
                        default -> true;
                      }));
      case DEMANDS_STATE -> List.of(process);
      case STARVES -> List.of(new Starver(log.config(), process));
      case NEVER_BEGINS ->
          List.of(
              MessageInterceptor.only(
                  process, (to, kind) -> kind != Kind.START && kind != Kind.INPUT));
      case SLOW ->
          List.of(
              new MessageInterceptor(
                  process,
                  (from, to, message, send) -> {
                    if (message.kind() != Kind.PROPOSE) {
                      return message;
                    }
                    process.clock().after(log.patienceNanos() / 4, send);
                    return null;
                  }));
      case SIGNS_SLOWLY -> List.of(RequestAttacks.signingSlowly(log.config(), process));
      case CENSORS_ONE_REQUEST, FLOODS_REQUESTS -> List.of(process);
      case FLOODS ->
          List.of(
              new MessageInterceptor(
                  process,
                  (from, to, message, send) -> {
                    if (message.kind() == Kind.DECIDED) {
                      Forgeries.flood(log.config(), process, to, message);
                    }
                    return message;
                  }));
      case CENSORS,
          FORGES_REQUESTS,
          POSES_AS_CLIENTS,
          FORGES_CHECKPOINTS,
          WISHES_FAR,
          LIES_TO_CLIENTS ->
          List.of(process);
    };
  }

  /** Begins what the behaviour does besides the correct program. */
  private void attack(Core core) {
    switch (this) {
      case TWINS, FORGES_CHECKPOINTS -> repeat(core, () -> Forgeries.showFalseState(core));
      case FORGES_REQUESTS -> repeat(core, () -> Forgeries.orderFalseRequest(core));
      case POSES_AS_CLIENTS -> repeat(core, () -> Forgeries.orderAsClient(core));
      case CENSORS_ONE_REQUEST -> repeat(core, RequestAttacks.censorOne(core));
      case FLOODS_REQUESTS -> repeat(core, RequestAttacks.flood(core));
      case DEMANDS_STATE -> repeat(core, () -> Forgeries.demandState(core));
      case STARVES -> repeat(core, Starver.of(core).begin(core));
      case WISHES_FAR -> core.votes.want(FAR_EPOCH);
      case CENSORS -> {
        for (int p = 1; p <= core.context.config().processes(); p++) {
          core.requests.ignore(p);
        }
      }
      default -> {
        // The altered process does it all.
      }
    }
  }

  private static void repeat(Core core, Runnable step) {
    core.context
        .process()
        .clock()
        .after(
            1 + core.context.process().coin().below(core.context.config().patienceNanos()),
            () -> {
              step.run();
              repeat(core, step);
            });
  }
}
