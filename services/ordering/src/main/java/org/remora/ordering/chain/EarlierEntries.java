package org.remora.ordering.chain;

import java.util.Collection;
import java.util.Map;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;

/**
 * Replays a log that release 0.3 has begun, up to its first accepted {@link Introduction}. Those
 * entries were applied without {@link Rule#CHECK_FOR_PEERS} and {@link Rule#MEMBERS_CAN_SIGN}, and
 * other results would give other blocks than the ledgers have. A migration cannot rewrite the
 * entries, because they and the blocks are signed. Used on the event loop.
 *
 * <p>Every orderer introduces itself at its start, before it joins a channel. So none of this
 * applies to new entries.
 */
final class EarlierEntries {
  /** The upper half of each run of a sender of release 0.4 or 0.5. */
  static final long MARK = 0x52656d32;

  /** Whether an introduction has been accepted. */
  boolean haveEnded;

  /**
   * Whether releases 0.4 and 0.5 have refused an introduction that lists members. In a group that
   * had channels, they accepted the first one only when the runs of all members had the mark.
   */
  boolean refuseIntroduction(Collection<Integer> members, Map<Integer, Lane> lanes) {
    return !haveEnded
        && !members.stream()
            .map(lanes::get)
            .allMatch(lane -> lane != null && lane.run() >>> Integer.SIZE == MARK);
  }

  /** Refuses an update with a certificate that release 0.3 could not read. */
  void checkUpdate(ChannelConfig next) throws Refusal {
    Refusal.require(haveEnded || !next.hasRareForms(), "a certificate has an unknown form");
  }
}
