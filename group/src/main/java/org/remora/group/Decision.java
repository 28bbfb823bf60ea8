package org.remora.group;

import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * The value that a group has decided under a name; see {@link Decisions}.
 *
 * @param id tells this decision from all others of its group, also from those of the same name. A
 *     later decision has a higher id
 * @param sender the {@link #proposer} as a number: that of a replica, or the negated one of a
 *     client; 0 on the crash log, and for a decision from before a succession or a restore
 */
public record Decision(String name, Value value, long id, int sender) {
  /**
   * The signer of the winning proposal on this Byzantine log; otherwise {@link Origin#TRUSTED}. For
   * a decision of an earlier Byzantine log that means "unknown": a liar may have proposed it.
   */
  public Origin proposer() {
    return sender == 0
        ? Origin.TRUSTED
        : sender > 0 ? Origin.replica(sender) : Origin.client(-sender);
  }

  /** The value as UTF-8 text. */
  public String text() {
    return value.asText();
  }
}
