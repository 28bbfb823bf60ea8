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
import org.remora.checking.program.ByzantineLogProgram.Protocol;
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
    return List.of(
        measured("Byzantine log", Protocol.BYZANTINE_LOG, 3, 3),
        measured("Hybster", Protocol.HYBSTER, 3, 0),
        measured("PBFT", Protocol.PBFT, 4, 0));
  }

  /** Starts a replica, and returns the function that answers its clients. */
  private static Function<Value, CompletableFuture<Value>> join(
      Protocol protocol, ByzantineLog log, ProcessContext process) {
    ProcessContext member = ClientLinks.member(process, log.processes());
    CountingMachine machine = new CountingMachine();
    return switch (protocol) {
      case BYZANTINE_LOG -> log.join(member, machine)::answer;
      case PBFT -> new Pbft(log).join(member, machine)::answer;
      case HYBSTER -> {
        KeyedCounter counter = new KeyedCounter(member.self(), Value.of("key"));
        yield new Hybster(log).join(member, machine, counter)::answer;
      }
    };
  }

  private static LogCost measured(String name, Protocol protocol, int replicas, int memories) {
    ByzantineLog log = protocol.defaults(replicas, 1).withPatienceNanos(PATIENCE_NANOS);
    SimWorld world = SimWorld.of(replicas + 1, memories).build();
    if (memories > 0) {
      world.defineEverywhere(log.region());
    }
    for (int p = 1; p <= replicas; p++) {
      ClientLinks.serve(world.process(p), join(protocol, log, world.process(p)));
    }
    ByzantineClient client = protocol.client(log, world.process(replicas + 1));
    append(world, client); // The first command may also wait for the log to begin.
    append(world, client); // The second one shows the client which replicas answer first.
    Costs before = world.costs();
    double delays = append(world, client);
    Costs after = world.costs();
    return new LogCost(
        name,
        replicas,
        memories,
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
