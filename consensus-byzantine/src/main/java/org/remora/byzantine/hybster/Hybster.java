package org.remora.byzantine.hybster;

import java.nio.charset.StandardCharsets;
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
 * A log replicated by the Hybster protocol. It uses message passing only. Each replica has a {@link
 * TrustedCounter}, which certifies the replica's messages and never uses a counter value twice. As
 * long as no attacker controls a counter, the log tolerates f Byzantine replicas out of n ≥ 2f + 1.
 * This log is a baseline for comparison with {@link ByzantineLog}: both use the same state
 * machines, clients and settings.
 *
 * <p>A replica that restarts without its state fetches the state from the others. Its counter must
 * keep its value across the restart. Before the restart, the counter certified messages about
 * batches of requests. The replica counts as one of the f faulty replicas until a stable checkpoint
 * covers all of those batches. A stable checkpoint is a state that a quorum of replicas has signed.
 *
 * @param log the settings, equal at all replicas and clients. Here the setting {@link
 *     ByzantineLog#ring} limits how many batches the leader has in progress at the same time.
 *     Requests that arrive at that limit wait, and then go into one batch
 */
public record Hybster(ByzantineLog log) {
  private static final Value NAME = Value.of("Hybster ".getBytes(StandardCharsets.US_ASCII));
  private static final int PIPELINE_DEFAULT = 8;

  /**
   * How many batches there are from checkpoint to checkpoint, times the quorum. The message with
   * which a view begins carries the batches since the last checkpoint once for each of a quorum.
   */
  private static final int BATCHES_DEFAULT = 200;

  /**
   * Checks the settings.
   *
   * @throws IllegalArgumentException if links could refuse the message with which a view begins,
   *     because there are too many batches after a checkpoint, or too large ones
   */
  public Hybster {
    ViewProtocol.checkNewView(
        HybsterAgreement.quorum(log), ViewChanges.bytesMax(log), "Reduce entryBytes or entriesMax");
  }

  /**
   * A log of n replicas, of which ⌊(n−1)/2⌋ may be Byzantine, with the defaults of {@link
   * ByzantineLog#of}, up to 8 batches at the same time, and a checkpoint every 100 batches for n =
   * 3, more often for more replicas.
   *
   * @param number the number of the log; signatures of one log are invalid in all others
   * @param clients how many clients there are
   */
  public static Hybster of(int number, int processes, int clients) {
    ByzantineLog defaults = ByzantineLog.of(number, processes);
    int every = BATCHES_DEFAULT / HybsterAgreement.quorum(defaults);
    return new Hybster(
        defaults.withRing(PIPELINE_DEFAULT).withCheckpoints(every, 2 * every).withClients(clients));
  }

  /**
   * Starts the replica of one process. Every process must join with equal settings.
   *
   * @param counter the counter of this process for this log only. Another log, or one that starts
   *     anew, needs new counters with another key
   * @throws IllegalArgumentException if the machine has another number of processes
   * @throws IllegalStateException if the process has no signer
   */
  public ViewReplica join(ProcessContext process, StateMachine machine, TrustedCounter counter) {
    return join(process, machine, counter, HybsterRules.KEPT);
  }

  ViewReplica join(
      ProcessContext process, StateMachine machine, TrustedCounter counter, HybsterRules rules) {
    GroupChecks.requireReplicas(log.processes(), process);
    return new ViewReplica(
        process, new HybsterAgreement(named(), process, machine, counter, rules));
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
    return log.withRun(new ValueWriter().putBytes(NAME).putBytes(log.run()).toValue());
  }
}
