package org.remora.coordination.state;

import java.util.TreeSet;
import org.remora.memory.Value;

/** The replicated state of a client's session. */
public final class Session {

  /** The id that the client sees; positive for the sessions that this service opens. */
  public final long id;

  /** The client must present it to resume the session. */
  public final Value password;

  /** How long the client may be silent before its session ends. */
  public int timeoutMillis;

  /**
   * Incremented when another connection takes over the session. Requests from earlier connections
   * carry a lower number and are refused.
   */
  long connection;

  /** The {@linkplain ReplicatedState#step step} of the client's last sign of life. */
  public long heard;

  /** The paths of its ephemeral nodes, in the same order on all replicas. */
  public final TreeSet<String> ephemerals = new TreeSet<>();

  /** Creates a session that has no ephemeral nodes yet. */
  public Session(long id, Value password, int timeoutMillis, long connection, long heard) {
    this.id = id;
    this.password = password;
    this.timeoutMillis = timeoutMillis;
    this.connection = connection;
    this.heard = heard;
  }
}
