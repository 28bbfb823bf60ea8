package org.remora.byzantine.pbft;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.remora.byzantine.common.GroupChecks;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.byzantine.view.ViewProtocol;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A log replicated by PBFT. It uses message passing only, and tolerates f Byzantine replicas out of
 * n ≥ 3f + 1. It is a baseline for comparison with {@link ByzantineLog}: state machines, clients
 * and settings are the same. Use {@code ByzantineLog} where memories with permissions are
 * available. That log needs fewer replicas for the same f, and decides in fewer message delays.
 *
 * <p>A replica that restarts without its state fetches the state from the others. But the replica
 * may contradict what it sent before. So it counts as one of the f faulty replicas until a stable
 * checkpoint covers every batch of requests that the replica had voted for. A stable checkpoint is
 * a state that a quorum of replicas has signed.
 *
 * @param log the settings, equal at all replicas and clients. PBFT has no ring buffer, and uses the
 *     setting {@link ByzantineLog#ring} as the limit on the batches in flight. At that limit,
 *     further requests wait and are combined into a later batch
 */
public record Pbft(ByzantineLog log) {
  private static final Value NAME = Value.of("PBFT ".getBytes(StandardCharsets.US_ASCII));
  private static final int PIPELINE_DEFAULT = 8;

  /**
   * Checks the settings.
   *
   * @throws IllegalArgumentException unless n ≥ 3f + 1, or if links could refuse the message with
   *     which a view begins, because there are too many batches after a checkpoint
   */
  public Pbft {
    if (log.processes() < 3 * log.faults() + 1) {
      throw new IllegalArgumentException(
          "without shared memory, tolerating f = "
              + log.faults()
              + " Byzantine processes needs at least "
              + (3 * log.faults() + 1)
              + " processes (3f + 1), but there are only "
              + log.processes());
    }
    ViewProtocol.checkNewView(
        log.processes(), PbftAgreement.changeBytesMax(log), "Reduce entriesMax");
  }

  /**
   * A log of n replicas, of which ⌊(n−1)/3⌋ may be Byzantine, with the defaults of {@link
   * ByzantineLog#of} and up to 8 batches at the same time.
   *
   * @param number the number of the log; signatures of one log are invalid in all others
   * @param clients how many clients there are
   */
  public static Pbft of(int number, int processes, int clients) {
    return new Pbft(
        ByzantineLog.of(number, processes)
            .withFaults((processes - 1) / 3)
            .withRing(PIPELINE_DEFAULT)
            .withClients(clients));
  }

  /**
   * Starts the replica of one process. Every process must join with equal settings.
   *
   * @throws IllegalArgumentException if the machine has another number of processes
   * @throws IllegalStateException if the process has no signer
   */
  public ViewReplica join(ProcessContext process, StateMachine machine) {
    return join(process, machine, PbftRules.KEPT);
  }

  ViewReplica join(ProcessContext process, StateMachine machine, PbftRules rules) {
    GroupChecks.requireReplicas(log.processes(), process);
    return new ViewReplica(process, new PbftAgreement(named(), process, machine, rules));
  }

  /**
   * Creates a client, which believes what f + 1 replicas answer. Its {@linkplain
   * ByzantineClient#read reads} are ordered like commands.
   *
   * @param number the number of the client, from 1
   * @param signer signs as process n + {@code number}
   * @param session a number that is higher than those of this client's earlier sessions
   * @param connections pass requests to {@link ViewReplica#answer}
   * @throws IllegalArgumentException if there is no such client
   */
  public ByzantineClient client(
      int number,
      Signer signer,
      long session,
      Clock clock,
      ByzantineClient.Connections connections) {
    return new ByzantineClient(named(), number, signer, session, clock, connections);
  }

  /** The settings with a name that no {@link ByzantineLog} has, so that no signature fits both. */
  private ByzantineLog named() {
    Value run = Objects.requireNonNull(log.run());
    return log.withRun(new ValueWriter().putBytes(NAME).putBytes(run).toValue());
  }
}
