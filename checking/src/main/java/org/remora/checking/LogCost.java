package org.remora.checking;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.byzantine.hybster.Hybster;
import org.remora.byzantine.hybster.KeyedCounter;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.pbft.Pbft;
import org.remora.checking.program.CountingMachine;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * The cost of one client command in a Byzantine log that tolerates one faulty replica. It is
 * measured without faults, with one command at a time.
 *
 * @param log the name of the log
 * @param replicas the number of replicas
 * @param memories the number of memories
 * @param delays the number of message delays from the request until f + 1 replicas have given the
 *     same answer
 * @param messages the number of messages, both among the replicas and between replicas and the
 *     client
 * @param writes the number of writes to memories
 * @param signatures the number of signatures made, including the client's signature. If the log
 *     uses trusted counters, the certificates that they issue are not counted
 * @param verifications the number of signatures verified
 */
public record LogCost(
    String log,
    int replicas,
    int memories,
    double delays,
    long messages,
    long writes,
    long signatures,
    long verifications) {
  private static final long EVENTS_MAX = 100_000;

  /** Longer than all messages of a command take. */
  private static final long PAUSE_NANOS = 40 * Clock.DELAY_NANOS;

  private static final long PATIENCE_NANOS = 1_000 * Clock.DELAY_NANOS;

  /** Measures all logs in the simulator. */
  public static List<LogCost> all() {
    return List.of(ofByzantineLog(), ofHybster(), ofPbft());
  }

  private static LogCost ofByzantineLog() {
    ByzantineLog log = ByzantineLog.of(0, 3).withPatienceNanos(PATIENCE_NANOS).withClients(1);
    SimWorld world = SimWorld.of(log.processes() + 1, 3).build();
    world.defineEverywhere(log.region());
    serve(world, log, process -> log.join(process, new CountingMachine())::answer);
    ProcessContext client = world.process(log.processes() + 1);
    return measured(
        "Byzantine log",
        world,
        new ByzantineClient(log, 1, client.signer(), 1, client.clock(), new ClientLinks(client)));
  }

  private static LogCost ofHybster() {
    Hybster hybster = new Hybster(Hybster.of(0, 3, 1).log().withPatienceNanos(PATIENCE_NANOS));
    SimWorld world = SimWorld.of(hybster.log().processes() + 1, 0).build();
    serve(
        world,
        hybster.log(),
        process ->
            hybster.join(
                    process,
                    new CountingMachine(),
                    new KeyedCounter(process.self(), Value.of("key")))
                ::answer);
    ProcessContext client = world.process(hybster.log().processes() + 1);
    return measured(
        "Hybster",
        world,
        hybster.client(1, client.signer(), 1, client.clock(), new ClientLinks(client)));
  }

  private static LogCost ofPbft() {
    Pbft pbft = new Pbft(Pbft.of(0, 4, 1).log().withPatienceNanos(PATIENCE_NANOS));
    SimWorld world = SimWorld.of(pbft.log().processes() + 1, 0).build();
    serve(world, pbft.log(), process -> pbft.join(process, new CountingMachine())::answer);
    ProcessContext client = world.process(pbft.log().processes() + 1);
    return measured(
        "PBFT", world, pbft.client(1, client.signer(), 1, client.clock(), new ClientLinks(client)));
  }

  private static void serve(
      SimWorld world,
      ByzantineLog log,
      Function<ProcessContext, Function<Value, CompletableFuture<Value>>> join) {
    for (int p = 1; p <= log.processes(); p++) {
      ProcessContext process = world.process(p);
      ClientLinks.serve(process, join.apply(ClientLinks.member(process, log.processes())));
    }
  }

  private static LogCost measured(String name, SimWorld world, ByzantineClient client) {
    append(world, client); // The first command may also wait for the log to begin.
    append(world, client); // The second one shows the client which replicas answer first.
    Costs before = world.costs();
    double delays = append(world, client);
    Costs after = world.costs();
    return new LogCost(
        name,
        world.processes() - 1,
        world.memories(),
        delays,
        after.messages() - before.messages(),
        after.memoryWrites() - before.memoryWrites(),
        after.signatures() - before.signatures(),
        after.verifications() - before.verifications());
  }

  /** Appends a command, and waits until everything that it causes has happened. */
  private static double append(SimWorld world, ByzantineClient client) {
    double start = world.delays();
    CompletableFuture<Value> answer = client.append(Value.of("command"));
    if (world.run(answer::isDone, EVENTS_MAX) != SimWorld.End.DONE) {
      throw new IllegalStateException("a command got no answer, although the run had no faults");
    }
    double delays = world.delays() - start;
    boolean[] over = {false};
    world.process(world.processes()).clock().after(PAUSE_NANOS, () -> over[0] = true);
    world.run(() -> over[0], EVENTS_MAX);
    return delays;
  }
}
