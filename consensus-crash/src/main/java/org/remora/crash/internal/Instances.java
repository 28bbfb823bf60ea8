package org.remora.crash.internal;

import org.remora.crash.Instance;
import org.remora.memory.Value;

/** The ids that belong to an {@link Instance}, and its limit on proposals. */
public final class Instances {
  private Instances() {}

  /**
   * Checks a proposal.
   *
   * @throws IllegalArgumentException if it is ⊥ or too large
   */
  public static void check(Instance instance, Value proposed) {
    if (proposed.isBottom()) {
      throw new IllegalArgumentException("⊥ cannot be proposed");
    }
    if (proposed.length() > instance.valueBytes()) {
      throw new IllegalArgumentException(
          "a value of "
              + proposed.length()
              + " bytes is proposed; the instance allows at most "
              + instance.valueBytes());
    }
  }

  /** The failure of the futures of a part that was closed without a decision. */
  public static IllegalStateException closed(int instance) {
    return new IllegalStateException("instance " + instance + " was closed before it decided");
  }

  /** The failure of the futures of a part whose region too many memories have refused. */
  public static IllegalStateException refused(int instance, String refusal) {
    return new IllegalStateException("instance " + instance + " cannot decide: " + refusal);
  }

  /** The id of the instance's region. */
  public static int region(Instance instance) {
    return 2 * instance.number();
  }

  /** The id of its second region, if it has one. */
  public static int secondRegion(Instance instance) {
    return 2 * instance.number() + 1;
  }

  /** The channel for decisions and for questions about them. */
  public static int learning(Instance instance) {
    return 2 * instance.number();
  }

  /** The channel between proposers and acceptors. */
  public static int accepting(Instance instance) {
    return 2 * instance.number() + 1;
  }
}
