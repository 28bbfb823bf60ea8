package org.remora.memory;

/**
 * How an operation on a memory ended. An operation on a crashed memory never ends, so it has no
 * outcome.
 */
public enum Outcome {
  /** The operation took effect. */
  ACK,
  /**
   * The permission, or for a change of permission the policy, forbade it; nothing changed. There is
   * one exception: on a memory with torn writes, a write that is refused midway leaves its register
   * torn ({@code FramedMemory}).
   */
  NAK,
  /**
   * The connection to the memory broke while the operation was in flight. The operation has either
   * taken effect already or never will. This is not an answer: an algorithm that waits for a number
   * of answers must not count it.
   */
  UNKNOWN
}
