package org.remora.verbs.nic;

/**
 * Thrown when an RDMA card or one of its completion queues fails while in use; the message gives
 * the reason.
 */
public final class CardFailedException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /** Creates the exception with the reason. */
  public CardFailedException(String why) {
    super("the RDMA card has failed: " + why + " (the kernel's log may say more: dmesg)");
  }
}
