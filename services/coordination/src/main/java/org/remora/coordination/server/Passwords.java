package org.remora.coordination.server;

import java.util.Random;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Rule;
import org.remora.coordination.state.Session;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/** Generates the passwords of sessions, and their hashes for the log. Used on the event loop. */
final class Passwords {
  static final int BYTES = 16;

  private final ReplicatedState state;
  private final Random random = Platform.current().random();

  Passwords(ReplicatedState state) {
    this.state = state;
  }

  Value generate() {
    byte[] password = new byte[BYTES];
    random.nextBytes(password);
    return Value.of(password);
  }

  /** The {@link Session#verifier} for a new session. */
  Value verifier(Value password) {
    return state.trust().keeps(Rule.HASHED_PASSWORDS) ? Session.hash(password) : password;
  }

  /**
   * A temporary session id for a read-only client. It is negative, which the ids of this service's
   * own sessions never are.
   */
  long temporaryId() {
    return random.nextLong() | Long.MIN_VALUE;
  }
}
