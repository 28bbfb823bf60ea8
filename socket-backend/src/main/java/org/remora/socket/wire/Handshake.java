package org.remora.socket.wire;

import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.socket.Identity;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/**
 * The handshake of a connection: the contents of its frames, and the proofs of identity that both
 * ends exchange. The callers do the I/O.
 *
 * <pre>
 *   client → server   HELLO       client's protocol, identity, run and nonce; expected server
 *   server → client   CHALLENGE   server's nonce, incarnation number, storage, log and proof
 *   client → server   PROOF       client's log and proof
 *   server → client   READY       from a memory: the largest frame size that it accepts
 *                                 from a process: the number of the last message that it received
 * </pre>
 *
 * <p>The incarnation number changes when a memory restarts without its contents.
 *
 * <p>A server refuses a HELLO of another {@link Protocol}, and names its own in the refusal.
 *
 * <p>A server that checks {@linkplain org.remora.memory.internal.LogIdentity logs} names its log. A
 * client that checks them too then names its own.
 *
 * <p>A proof is an HMAC-SHA256 under the key that the client and the server share. The input of the
 * HMAC is the role of the prover (client or server), the HELLO, the part of the CHALLENGE before
 * the server's proof, and for the client its log. This input contains both nonces, so no proof can
 * be used twice. It also contains the role and both identities, so no proof is valid in the other
 * direction or between other members. Under TLS the certificates prove the identities, and the
 * proofs are empty.
 */
public final class Handshake {
  static final int NONCE_BYTES = Authentication.NONCE_BYTES;
  static final int PROOF_BYTES = 32;

  /** The service of a memory host: operations on regions. */
  public static final int MEMORY = 1;

  /** The service of a process: it receives messages. */
  public static final int LINK = 2;

  /** The service of a process for guests: it answers calls. */
  public static final int CALLS = 3;

  /** The identity that every guest claims. It selects the key, and is in no certificate. */
  public static final Identity GUEST = Identity.process(4_095);

  /** The {@link Hello#first} of a guest that proves the clients' secret, and not the group's. */
  public static final long AS_CLIENT = 1;

  private static final int PROCESS_KIND = 1;
  private static final int MEMORY_KIND = 2;
  private static final byte[] CLIENT = "remora client".getBytes(StandardCharsets.UTF_8);
  private static final byte[] SERVER = "remora server".getBytes(StandardCharsets.UTF_8);

  private Handshake() {}

  /** Why a connection is refused. */
  public enum Refusal {
    /** The client speaks another {@link Protocol}. The server's follows the code. */
    VERSION(1, "the protocol versions differ"),
    /** The client wants another member, or a service that is not offered here. */
    WRONG_PLACE(2, "the address leads to a different member or service than the client expected"),
    /** The proof is wrong, or there is no key for this identity. */
    NOT_PROVEN(3, "the keys differ"),
    /** There are too many connections, or there is no room to remember the run of this one. */
    BUSY(4, "the server has no room for another connection"),
    /** A newer run of the process was admitted before. Its epoch follows the code. */
    REPLACED(5, "a newer instance of the connecting process has already connected"),
    /** The two ends do not belong to the same log. */
    OTHER_LOG(6, "the two ends belong to different logs"),
    /** A guest has reached the right process, but that one answers no calls, or not yet. */
    NO_GUESTS(
        7, "the process is still starting, or serves no guests such as learners or typed clients");

    /** The number on the wire. */
    public final int code;

    /** The text for logs. */
    public final String reason;

    Refusal(int code, String reason) {
      this.code = code;
      this.reason = reason;
    }
  }

  /**
   * The first frame of a client.
   *
   * @param service {@link #MEMORY}, {@link #LINK} or {@link #CALLS}
   * @param tls whether certificates prove the identities
   * @param first for a link, the number of the oldest message that the sender still has; for a
   *     memory, 0; for calls, 0, {@link #AS_CLIENT}, or the negative number of one client
   */
  public record Hello(
      Protocol protocol,
      int service,
      boolean tls,
      Identity from,
      Identity to,
      Run run,
      long first,
      Value nonce) {
    /** The body of the frame. */
    public Value encode() {
      ValueWriter writer =
          protocol
              .encodeTo(new ValueWriter().putInt(Wire.MAGIC))
              .putByte(service)
              .putByte(tls ? 1 : 0);
      put(writer, from);
      put(writer, to);
      return writer.putBytes(run.encode()).putLong(first).putBytes(nonce).toValue();
    }

    /** Reads the beginning of a HELLO, which is the same in every protocol. */
    static Protocol takeProtocol(ValueReader reader) {
      if (reader.takeInt() != Wire.MAGIC) {
        throw new MalformedValueException("the peer uses another protocol");
      }
      return Protocol.decodeFrom(reader);
    }

    /** Decodes the body of the frame, or throws {@link MalformedValueException}. */
    public static Hello decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      Hello hello =
          new Hello(
              takeProtocol(reader),
              reader.takeByte(),
              takeFlag(reader),
              takeIdentity(reader),
              takeIdentity(reader),
              Run.decode(reader.takeBytes(Run.BYTES)),
              reader.takeLong(),
              reader.takeBytes(NONCE_BYTES));
      reader.end();
      return hello;
    }
  }

  /**
   * The server's answer to a HELLO.
   *
   * @param incarnation the server's incarnation, which changes when the server has lost its
   *     contents
   * @param persistence what a memory host keeps of its contents
   * @param log the identity of the server's log; empty if it checks none
   * @param proof the server's proof; empty under TLS
   */
  public record Challenge(
      Value nonce, long incarnation, Persistence persistence, OptionalLong log, Value proof) {
    /** The same challenge with the server's proof for a HELLO. */
    public Challenge proven(byte @Nullable [] key, Value hello) {
      return new Challenge(
          nonce, incarnation, persistence, log, hmac(key, SERVER, hello, covered()));
    }

    /** The client's answer. {@code ofClient} is its log. */
    public Proof answer(byte @Nullable [] key, Value hello, OptionalLong ofClient) {
      return new Proof(ofClient, hmac(key, CLIENT, hello, put(covered(), ofClient)));
    }

    private ValueWriter covered() {
      return put(
          new ValueWriter().putBytes(nonce).putLong(incarnation).putByte(persistence.code), log);
    }

    /** The body of the frame. */
    public Value encode() {
      return covered().putValue(proof).toValue();
    }

    /** Decodes the body of the frame, or throws {@link MalformedValueException}. */
    public static Challenge decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      return new Challenge(
          reader.takeBytes(NONCE_BYTES),
          reader.takeLong(),
          Persistence.of(reader.takeByte()),
          takeLog(reader),
          takeProof(reader));
    }
  }

  /**
   * The client's answer to a CHALLENGE.
   *
   * @param log the identity of the client's log; empty if one of the two ends checks none
   * @param proof the client's proof; empty under TLS
   */
  public record Proof(OptionalLong log, Value proof) {
    /** The body of the frame. */
    public Value encode() {
      return put(new ValueWriter(), log).putValue(proof).toValue();
    }

    /** Decodes the body of the frame, or throws {@link MalformedValueException}. */
    public static Proof decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      return new Proof(takeLog(reader), takeProof(reader));
    }
  }

  /** The wrong key or certificate of a member that proves nothing, as text for logs. */
  public static String mismatch(Security security) {
    return security instanceof TlsSecurity
        ? "a certificate that belongs to a different group member than expected"
        : "a key that differs from the local key (check key-file)";
  }

  /** A proof; empty without a key, as under TLS. */
  private static Value hmac(byte @Nullable [] key, byte[] side, Value hello, ValueWriter rest) {
    return key == null
        ? Value.EMPTY
        : Value.of(Authentication.hmac(key, side, hello.toBytes(), rest.toValue().toBytes()));
  }

  /** The refusal with that code; null if there is none. */
  public static @Nullable Refusal refusal(int code) {
    for (Refusal refusal : Refusal.values()) {
      if (refusal.code == code) {
        return refusal;
      }
    }
    return null;
  }

  /** The protocol that a server names in the body of a REFUSED; null if it has another reason. */
  public static @Nullable Protocol otherProtocol(Value refused) {
    ValueReader reader = new ValueReader(refused);
    try {
      if (reader.takeByte() != Refusal.VERSION.code) {
        return null;
      }
      return refused.length() == 1 ? Protocol.FIRST : Protocol.decodeFrom(reader);
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  /** The reason in the body of a REFUSED, which is not empty, for logs. */
  public static String reason(Value refused) {
    Protocol other = otherProtocol(refused);
    if (other != null) {
      return other.mismatch();
    }
    int code = refused.byteAt(0);
    Refusal refusal = refusal(code);
    return refusal == null
        ? "unknown reason code " + code + "; the other end may run a newer release"
        : refusal.reason;
  }

  private static ValueWriter put(ValueWriter writer, OptionalLong log) {
    return log.isEmpty() ? writer.putByte(0) : writer.putByte(1).putLong(log.getAsLong());
  }

  private static void put(ValueWriter writer, Identity identity) {
    writer
        .putByte(identity.kind() == Identity.Kind.PROCESS ? PROCESS_KIND : MEMORY_KIND)
        .putInt(identity.number());
  }

  private static boolean takeFlag(ValueReader reader) {
    int flag = reader.takeByte();
    if (flag > 1) {
      throw new MalformedValueException("a flag in the handshake is neither 0 nor 1: " + flag);
    }
    return flag == 1;
  }

  private static OptionalLong takeLog(ValueReader reader) {
    return takeFlag(reader) ? OptionalLong.of(reader.takeLong()) : OptionalLong.empty();
  }

  /** Reads the last field of a frame. */
  private static Value takeProof(ValueReader reader) {
    Value proof = reader.takeValue();
    reader.end();
    if (proof.isBottom() || (proof.length() != 0 && proof.length() != PROOF_BYTES)) {
      throw new MalformedValueException(
          "the proof of identity in the handshake has an invalid length: " + proof.length());
    }
    return proof;
  }

  private static Identity takeIdentity(ValueReader reader) {
    int kind = reader.takeByte();
    int number = reader.takeInt();
    if ((kind != PROCESS_KIND && kind != MEMORY_KIND)
        || number < 1
        || number > Identity.NUMBER_MAX) {
      throw new MalformedValueException(
          "the handshake names no valid process or memory: kind " + kind + ", number " + number);
    }
    return kind == PROCESS_KIND ? Identity.process(number) : Identity.memory(number);
  }
}
