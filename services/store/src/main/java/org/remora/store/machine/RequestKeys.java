package org.remora.store.machine;

import org.remora.group.config.SignedRights;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/** Tells the ports of a Byzantine replica which keys a request touches. */
final class RequestKeys implements SignedRights.Store {
  /** It is empty for a summary and for malformed bytes, so that no prefix covers them. */
  @Override
  public String keyOf(Value bytes, boolean isCommand) {
    try {
      if (isCommand) {
        return StoreCommand.decode(bytes).key();
      } else if (bytes.isBottom()) {
        return "";
      }
      return KeyListing.isOne(bytes) ? KeyListing.decode(bytes).prefix() : StoreCommand.text(bytes);
    } catch (MalformedValueException | IllegalArgumentException other) {
      return "";
    }
  }

  @Override
  public boolean restores(Value command) {
    return RestoreCommand.isOne(command);
  }
}
