package org.remora.crash;

import org.remora.crash.hybrid.RegisterWords;

/**
 * The implementations of the consensus objects that {@code HybridBenOr} uses. A consensus object
 * lets the processes that share a memory agree on one number. Every memory holds two such objects
 * per round.
 */
public enum ConsensusObjects {
  /** One word each, set by compare-and-swap: one operation per proposal. */
  COMPARE_AND_SWAP {
    @Override
    long registers(int members) {
      return 1;
    }
  },

  /** Read/write registers and the coin: about ten operations per proposal. */
  REGISTERS {
    @Override
    long registers(int members) {
      return RegisterWords.registers(members);
    }
  };

  /** The words per object in the memory of a neighbourhood with {@code members} members. */
  abstract long registers(int members);
}
