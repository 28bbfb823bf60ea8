package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A simulated Byzantine log. Processes 1 to n are replicas, and the others are clients. */
final class ClientScene {
  /** Changes the answers that a replica gives to clients. */
  interface Mouth {
    Value answer(int replica, Value answer);
  }

  static final Mouth HONEST = (replica, answer) -> answer;

  /** Changes what a replica does to the memories and to other replicas. */
  interface Guise {
    ProcessContext of(ProcessContext process);
  }

  final ByzantineLog log;
  final SimWorld world;
  final List<Journal> journals = new ArrayList<>();
  final List<ByzantineReplica> replicas = new ArrayList<>();
  private final InvariantChecker invariants = new InvariantChecker();
  private final ByzantineLogRules rules;
  private final Mouth mouth;
  private final Guise guise;
  private final @Nullable FinalState beginning;

  ClientScene(ByzantineLog log, SimWorld.Settings settings, ByzantineLogRules rules, Mouth mouth) {
    this(log, settings, rules, mouth, process -> process, null);
  }

  /**
   * A scene.
   *
   * @param beginning the final state of the log's predecessor; null if it has none
   */
  ClientScene(
      ByzantineLog log,
      SimWorld.Settings settings,
      ByzantineLogRules rules,
      Mouth mouth,
      Guise guise,
      @Nullable FinalState beginning) {
    this.beginning = beginning;
    this.log = log;
    this.guise = guise;
    this.rules = rules;
    this.mouth = mouth;
    world = settings.build();
    world.defineEverywhere(log.region());
    for (int p = 1; p <= log.processes(); p++) {
      journals.add(new Journal());
      replicas.add(join(world.process(p), journals.get(p - 1)));
    }
    world.onRestart(again -> {
      int place = again.self() - 1;
      journals.set(place, new Journal());
      replicas.set(place, join(again, journals.get(place)));
    });
  }

  /** Three replicas, of which none lies to the others, and two clients. */
  static ClientScene of(ByzantineLogRules rules, Mouth mouth) {
    ByzantineLog log = Scene.LOG.withClients(2);
    return new ClientScene(log, SimWorld.of(5, 3), rules, mouth);
  }

  private ByzantineReplica join(ProcessContext process, Journal journal) {
    ProcessContext member = guise.of(ClientLinks.member(process, log.processes()));
    ByzantineReplica replica =
        invariants.watch(log.join(member, journal, rules, beginning, Archive.NONE));
    ClientLinks.serve(
        process,
        request ->
            replica.answer(request).thenApply(answer -> mouth.answer(process.self(), answer)));
    return replica;
  }

  ByzantineClient client(int number, long session) {
    ProcessContext process = world.process(log.processes() + number);
    return new ByzantineClient(
        log, number, process.signer(), session, process.clock(), new ClientLinks(process), rules);
  }

  /** What a client signs with. */
  Proofs proofs(int client) {
    int self = log.processes() + client;
    Signer signer = world.process(self).signer();
    return new Proofs(log.config(), self, signer, log.identity(signer.group()), rules);
  }

  Request request(int client, long session, long number, String command) {
    return request(
        client, session, number, new Operation(Operation.Kind.COMMAND, Value.of(command)));
  }

  private Request request(int client, long session, long number, Operation operation) {
    return new Request(
        log.processes() + client, session, number, 0, operation.encode(), Value.EMPTY);
  }

  /** What is sent to a replica by a client that does not keep to the protocol. */
  Value signed(int client, long session, long number, String command) {
    return proofs(client).sign(request(client, session, number, command)).encode();
  }

  /** As {@link #signed(int, long, long, String)}, for any operation. */
  Value signed(int client, long session, long number, Operation operation) {
    return proofs(client).sign(request(client, session, number, operation)).encode();
  }

  CompletableFuture<Value> ask(int replica, Value request) {
    return replicas.get(replica - 1).answer(request);
  }

  Value await(CompletableFuture<Value> answer) {
    run(answer::isDone, 200_000);
    return answer.getNow(Value.of("no answer"));
  }

  /** Runs until {@code done}, and checks the invariants after every event. */
  SimWorld.End run(BooleanSupplier done, long eventsMax) {
    return invariants.run(world, done, eventsMax);
  }

  void pass(int delays) {
    boolean[] over = {false};
    world
        .process(log.processes() + 1)
        .clock()
        .after(delays * Clock.DELAY_NANOS, () -> over[0] = true);
    run(() -> over[0], 200_000);
  }
}
