package org.remora.verbs.access;

import java.io.IOException;

/**
 * Revokes a process's RDMA key. Once the revocation is acknowledged, no access with that key can
 * take effect.
 */
public final class Revocation {
  /** A step that the card or the kernel may refuse. */
  @FunctionalInterface
  public interface Step {

    /** Takes the step. */
    void run() throws IOException;
  }

  private Revocation() {}

  /**
   * Releases a key. The kernel refuses that while something still uses the key. Then the queue pair
   * that may use it is reset first, which ends everything in flight, and the key is released after
   * that.
   *
   * <p>Safety: once this returns, {@code giveBack} has succeeded after the last access under the
   * key had ended. Returning after a refusal alone would acknowledge a revocation whose key still
   * opens the region.
   *
   * @throws IOException if the key cannot be released even then: the caller must acknowledge
   *     nothing before it has ended all queue pairs that the key works on
   */
  public static void of(Step giveBack, Step reset) throws IOException {
    try {
      giveBack.run();
    } catch (IOException held) {
      reset.run();
      giveBack.run();
    }
  }
}
