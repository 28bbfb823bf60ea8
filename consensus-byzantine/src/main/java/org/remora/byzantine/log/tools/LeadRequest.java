package org.remora.byzantine.log.tools;

import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.ProcessSet;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** Makes the request by which the administrator of a {@link ByzantineLog} chooses the leader. */
public final class LeadRequest {
  private LeadRequest() {}

  /**
   * Signs a request for {@link ByzantineReplica#answer}. Once f + 1 replicas have got it, the log
   * moves to the next epoch that this replica leads. The answers do not show that; the replicas'
   * statuses do. The new leader is replaced like any other if it is slow.
   *
   * @param administrator signs as the log's administrator
   * @param epoch the present epoch. If it is outdated, the request may have no effect
   * @param answering the replicas that may be actives of that epoch
   * @throws IllegalArgumentException unless the leader and f others are among those
   */
  public static Value sign(
      ByzantineLog log, Signer administrator, long epoch, int leader, ProcessSet answering) {
    ActiveSets sets = new ActiveSets(log.replicas(), log.faults());
    for (long next = epoch + 1; next <= epoch + sets.cycle(); next++) {
      if (sets.leader(next) == leader && sets.actives(next).without(answering).isEmpty()) {
        int client = log.administrator();
        Value command = new Operation(Operation.Kind.LEAD, Value.ofWord(next)).encode();
        return ByzantineClient.proofs(log, client, administrator, ByzantineLogRules.KEPT)
            .sign(new Request(log.processes() + client, 0, 0, 0, command, Value.EMPTY))
            .encode();
      }
    }
    throw new IllegalArgumentException(
        "replica " + leader + " leads no epoch whose other actives are among " + answering);
  }
}
