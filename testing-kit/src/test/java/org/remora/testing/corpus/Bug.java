package org.remora.testing.corpus;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The planted bugs. Each algorithm takes one of them, or {@link #NONE} for its correct twin. */
enum Bug {
  /** f + 1 equal echoes of 2f + 1 decide. */
  SMALL_QUORUM,
  /** Echoes are counted, not their senders. */
  COUNTED_TWICE,
  /** Any process may act as the sender. */
  ANY_SENDER,
  /** The sender named in a message is believed. */
  CLAIMED_SENDER,
  /** Bracha's broadcast joins f ready processes. */
  EARLY_READY,
  /** Bracha's broadcast never joins ready processes. */
  NO_AMPLIFICATION,
  /** A certificate has one signer twice. */
  SIGNER_TWICE,
  /** A signature is valid in another round. */
  OTHER_CONTEXT,
  /** A certificate's votes are for another value. */
  OTHER_VALUE,
  /** The round of an echo is not checked. */
  ANY_ROUND,
  /** A new view clears the lock. */
  LOCK_FORGOTTEN,
  /** Dolev–Strong ends after f rounds. */
  TOO_FEW_ROUNDS,
  /** Dolev–Strong accepts one signature in any round. */
  SHORT_CHAIN,
  /** A restarted process votes again. */
  VOTE_FORGOTTEN,
  /** Half of the memories count as a majority. */
  HALF_THE_MEMORIES,
  /** A process looks at the other copies before it writes its own. */
  LOOK_BEFORE_COPY,
  /** A register is checked, and read again for use. */
  SECOND_READ,
  /** An unsigned copy stops a decision. */
  UNVERIFIED_COPY,
  /** Zyzzyva prefers a certificate to f + 1 later votes. */
  ZYZZYVA_CERTIFICATE,
  /** FaB's new leader may propose nothing. It is found when a correct leader cannot propose. */
  FAB_STUCK,
  /** Zyzzyva prefers the longest certificate. */
  ZYZZYVA_LONGEST,
  NONE;

  static List<Bug> all() {
    return Stream.of(values()).filter(bug -> bug != NONE).toList();
  }

  /** Whether it is a flaw of a published protocol, and not a textbook mistake. */
  boolean isPublished() {
    return compareTo(ZYZZYVA_CERTIFICATE) >= 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
