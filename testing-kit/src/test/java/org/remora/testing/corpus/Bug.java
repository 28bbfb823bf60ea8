package org.remora.testing.corpus;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The planted bugs. Each algorithm takes one of them, or {@link #NONE} for its correct twin. */
enum Bug {
  SMALL_QUORUM,
  COUNTED_TWICE,
  ANY_SENDER,
  CLAIMED_SENDER,
  EARLY_READY,
  NO_AMPLIFICATION,
  SIGNER_TWICE,
  OTHER_CONTEXT,
  OTHER_VALUE,
  ANY_ROUND,
  LOCK_FORGOTTEN,
  TOO_FEW_ROUNDS,
  SHORT_CHAIN,
  VOTE_FORGOTTEN,
  HALF_THE_MEMORIES,
  LOOK_BEFORE_COPY,
  SECOND_READ,
  UNVERIFIED_COPY,
  ZYZZYVA_CERTIFICATE,
  FAB_STUCK,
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
