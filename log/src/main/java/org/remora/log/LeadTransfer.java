package org.remora.log;

import java.util.concurrent.CompletableFuture;

/** The {@linkplain Log#feature feature} of choosing the leader. The crash log has it. */
public interface LeadTransfer {
  /**
   * Makes this replica the leader. It first catches up, while the present leader goes on. It then
   * stays the leader like any other.
   *
   * @return false if it led already. Fails with an {@link IllegalArgumentException} if it does not
   *     lead within ten seconds, and with a {@code ClosedReplicaException} if it stops
   */
  CompletableFuture<Boolean> takeLead();
}
