package org.remora.memory.registers;

/**
 * Computes the sizes of quorums, such as a majority. All algorithms use this class, because the
 * formulas are easy to get wrong.
 */
public final class Quorum {
  private Quorum() {}

  /** The size of a majority of {@code members}: any two majorities share a member. */
  public static int majority(int members) {
    return members / 2 + 1;
  }
}
