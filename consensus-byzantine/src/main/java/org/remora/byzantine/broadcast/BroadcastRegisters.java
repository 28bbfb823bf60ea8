package org.remora.byzantine.broadcast;

import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.RegionIds;
import org.remora.byzantine.common.Sizes;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;

/**
 * The layout of the shared registers that the reliable broadcast ({@code Broadcast}) uses. Each of
 * the n processes has a region that only this process writes and all processes read. At most f
 * processes are Byzantine.
 *
 * <p>For the k-th message of each sender q, the region of process p holds three adjacent registers.
 * The first has the number 3·((k−1)·n + q−1). In order, they are:
 *
 * <ol>
 *   <li>Value: p's copy of the message, with q's signature.
 *   <li>L1, the level-1 proof: p's signature. It confirms that p copied the message and saw no
 *       conflicting k-th message from q.
 *   <li>L2, the level-2 proof: the message with the L1 signatures of n − f processes. It proves
 *       that the message may be delivered.
 * </ol>
 */
public final class BroadcastRegisters {
  /** The offset of Value. */
  public static final int VALUE = 0;

  /** The offset of L1. */
  public static final int L1 = 1;

  /** The offset of L2. */
  public static final int L2 = 2;

  /** The number of registers of one broadcast in one region. */
  public static final int PER_BROADCAST = 3;

  private BroadcastRegisters() {}

  /** The region of {@code owner}. */
  public static Region region(ByzantineInstance instance, int owner) {
    int n = instance.processes();
    int bytes = HistoryMessage.bytes(instance);
    return Region.of(
            RegionIds.broadcast(instance, owner),
            "broadcast" + owner,
            Math.multiplyExact(PER_BROADCAST * n, instance.broadcastsMax()),
            Math.max(Sizes.signedBytes(bytes), Sizes.certificateBytes(bytes, n)),
            Permission.soleWriter(owner, n),
            LegalChange.NEVER)
        .withNotation(BroadcastNotation::of);
  }

  /** The Value register of the {@code k}-th broadcast of {@code sender}, k from 1. */
  public static int register(ByzantineInstance instance, int sender, int k) {
    return PER_BROADCAST * ((k - 1) * instance.processes() + sender - 1);
  }
}
