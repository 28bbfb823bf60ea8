package org.remora.byzantine.common;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.hash.Sha256;

/**
 * The message that a signature covers. Besides the content's hash, it includes the context: the
 * protocol, the consensus instance, a process and a round. So a signature cannot be replayed in
 * another context. The diagram shows the encoding, with byte offsets on top. The first field is the
 * fixed text "Remora".
 *
 * <pre>
 *   0       6      7          11        15      23                55       87
 *   +-------+------+----------+---------+-------+-----------------+--------+
 *   | Remora| kind | instance | subject | round | SHA-256(content)| domain |
 *   +-------+------+----------+---------+-------+-----------------+--------+
 * </pre>
 *
 * <p>The domain is a hash of three things: the keys of the group of processes, the name of the
 * algorithm, and the name of the run ({@link ByzantineAlgorithm#domain}). A group begins a new run
 * when it starts again on emptied memories, and the application may give each run a name. The
 * domain is omitted if the run has no name and the signature implementation provides no digest of
 * the group's keys. That is the case in simulations, where signatures are valid in one simulation
 * only.
 *
 * @param kind the purpose of the signature: which protocol and which kind of register it is for
 * @param instance the number of the consensus instance
 * @param subject the process whose broadcast, proposal or request the statement is about; 0 if none
 * @param round the number of the broadcast, epoch, request or log entry; 0 if none
 * @param content the content
 */
public record Statement(Kind kind, int instance, int subject, long round, Value content) {
  private static final Value NAME = Value.of("Remora");

  /** Copied for each digest, because to find the implementation takes longer. Never updated. */
  private static final MessageDigest SHA = Sha256.create();

  /** The size of a digest, in bytes. */
  public static final int DIGEST_BYTES = 32;

  /** The protocol and the register of a statement. */
  public enum Kind {
    /** Broadcast: {@code content} is the {@code round}-th message of {@code subject}. */
    VALUE(1),
    /** Broadcast: the signer copied that message of {@code subject} and saw no other one. */
    L1(2),
    /** Cheap Quorum: the leader proposes {@code content}. */
    LEADER_VALUE(3),
    /** Cheap Quorum: the signer has seen the leader propose {@code content}. */
    COPY(4),
    /**
     * Log: in epoch {@code round} the signer holds the history that {@code content} names, and will
     * only sign extensions of it.
     */
    ENTRY(5),
    /**
     * Log: the certificate and the last entry that the signer found when epoch {@code round} began.
     */
    INPUT(6),
    /** Log: {@code content} is the {@code round}-th command that {@code subject} requests. */
    REQUEST(7),
    /** Log: the signer has the state after entry {@code round} that {@code content} names. */
    CHECKPOINT(8),
    /**
     * Message passing: the signer takes no more part in views below {@code round}, and {@code
     * content} is what it has prepared.
     */
    VIEW_CHANGE(9),
    /**
     * Message passing: as its leader, the signer begins view {@code round} with {@code content}.
     */
    NEW_VIEW(10),
    /** No longer signed. It stood for the root of a tree of requests of {@code subject}. */
    REQUESTS(11),
    /** Log: the signer wishes for epoch {@code round}. */
    WISH(20),
    /**
     * Log: all replicas have told the signer that they support the feature {@code content}. With
     * {@code round} 1, it is a base feature, and the signer has not asked them.
     */
    FEATURE(21),
    /** Log: in epoch {@code round} the signer has waited in vain for replica {@code subject}. */
    COMPLAINT(22);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }
  }

  /** The bytes to sign, without a domain. */
  public Value encode() {
    return encode(Value.EMPTY);
  }

  /**
   * The bytes to sign.
   *
   * @param domain as of {@link ByzantineAlgorithm#domain}
   */
  public Value encode(Value domain) {
    return new ValueWriter(NAME.length() + 1 + 4 + 4 + 8 + DIGEST_BYTES + domain.length())
        .putBytes(NAME)
        .putByte(kind.code)
        .putInt(instance)
        .putInt(subject)
        .putLong(round)
        .putBytes(digest(content))
        .putBytes(domain)
        .toValue();
  }

  /** The SHA-256 digest of {@code content}. */
  public static Value digest(Value content) {
    try {
      MessageDigest sha = (MessageDigest) SHA.clone();
      // Faster than from a read-only buffer, which is copied piece by piece.
      sha.update(content.toBytes());
      return Value.of(sha.digest());
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("this Java runtime cannot clone a SHA-256 MessageDigest", e);
    }
  }

  /**
   * The domain that is signed with each statement: a digest of the group, the run and the
   * algorithm. Empty if neither the group nor the run has a name.
   *
   * @param run the name of the instance's run
   * @param group as of {@link org.remora.memory.Signer#group}
   */
  public static Value domain(Value run, String algorithm, Value group) {
    if (group.length() == 0 && run.length() == 0) {
      return Value.EMPTY;
    }
    Value name = Value.of(algorithm.getBytes(StandardCharsets.US_ASCII));
    return digest(new ValueWriter().putValue(group).putValue(run).putValue(name).toValue());
  }
}
