package org.remora.ordering.chain;

/** A join has failed because a channel of its name exists. Fabric has no status for that. */
public final class ChannelExistsException extends Exception {
  private static final long serialVersionUID = 1;

  private final boolean isSameBlock;

  ChannelExistsException(String message, boolean isSameBlock) {
    super(message);
    this.isSameBlock = isSameBlock;
  }

  /** Whether this orderer had already joined the very channel to which the block belongs. */
  public boolean isSameBlock() {
    return isSameBlock;
  }
}
