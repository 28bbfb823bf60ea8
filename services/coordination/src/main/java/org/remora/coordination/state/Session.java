package org.remora.coordination.state;

import java.security.MessageDigest;
import java.util.TreeSet;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.hash.Sha256;

/** The replicated state of a client's session. */
public final class Session {
  /** The size of a {@link #hash}. Passwords have 16 bytes. */
  static final int HASH_BYTES = 32;

  /** The id that the client sees; positive for the sessions that this service opens. */
  public final long id;

  /**
   * The {@link #hash} of the password with which the client resumes the session. It is the password
   * itself in sessions that releases up to 0.5 have opened without hashing. A migration cannot hash
   * those, because stored commands that resume the session carry the same bytes.
   */
  public final Value verifier;

  /** The only server that may act for it. On the crash log, all servers are one sender. */
  public final Origin owner;

  /** How long the client may be silent before its session ends. */
  public int timeoutMillis;

  /**
   * Incremented when another connection takes over the session. Requests from earlier connections
   * carry a lower number and are refused.
   */
  public long connection;

  /** The {@linkplain ReplicatedState#step step} of the client's last sign of life. */
  public long heard;

  /** The paths of its ephemeral nodes, in the same order on all replicas. */
  public final TreeSet<String> ephemerals = new TreeSet<>();

  /** Creates a session that has no ephemeral nodes yet. */
  public Session(
      long id, Value verifier, int timeoutMillis, long connection, long heard, Origin owner) {
    this.id = id;
    this.verifier = verifier;
    this.timeoutMillis = timeoutMillis;
    this.connection = connection;
    this.heard = heard;
    this.owner = owner;
  }

  /** This session as another service takes it over, without its ephemeral nodes. */
  Session imported() {
    Value hashed = verifier.length() == HASH_BYTES ? verifier : hash(verifier);
    return new Session(id, hashed, timeoutMillis, 1, 0, Origin.TRUSTED);
  }

  /** This session with another owner, without its ephemeral nodes. */
  Session ownedBy(Origin server) {
    return new Session(id, verifier, timeoutMillis, connection, heard, server);
  }

  /** Writes all but the owner and the ephemeral nodes. */
  RecordWriter encode(RecordWriter head) {
    return head.putLong(id)
        .putValue(verifier)
        .putInt(timeoutMillis)
        .putLong(connection)
        .putLong(heard);
  }

  static Session decode(ValueReader head) {
    return new Session(
        head.takeLong(),
        Records.takeCopy(head),
        head.takeInt(),
        head.takeLong(),
        head.takeLong(),
        Origin.TRUSTED);
  }

  /** Whether this is the password of the session. */
  public boolean accepts(Value password) {
    Value presented = verifier.length() == HASH_BYTES ? hash(password) : password;
    return MessageDigest.isEqual(presented.toBytes(), verifier.toBytes());
  }

  /** The SHA-256 hash of a password. It needs no salt, because passwords are random. */
  public static Value hash(Value password) {
    return Sha256.of(password);
  }
}
