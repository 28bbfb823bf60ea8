package org.remora.socket.wire;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.socket.Identity;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/**
 * The handshake of a connection: the contents of its frames, and the proofs of identity that both
 * ends exchange. The callers do the I/O.
 *
 * <pre>
 *   client → server   HELLO       client's identity, expected server identity, client's nonce
 *   server → client   CHALLENGE   server's nonce, server's incarnation number, server's proof
 *   client → server   PROOF       client's proof
 *   server → client   READY       from a memory: the largest frame size that it accepts
 *                                 from a process: the number of the last message that it received
 * </pre>
 *
 * <p>The incarnation number changes when a memory restarts without its contents.
 *
 * <p>A client that checks {@linkplain org.remora.memory.LogIdentity logs} says so in its nonce. A
 * server that checks them too then appends its identity to CHALLENGE, and the client appends its
 * own to PROOF. Earlier releases neither ask for that nor answer it.
 *
 * <p>A proof is an HMAC-SHA256 under the key that the client and the server share. The input of the
 * HMAC is the role of the prover (client or server), the HELLO, and the part of the CHALLENGE
 * before the server's proof. This input contains both nonces, so no proof can be used twice. It
 * also contains the role and both identities, so no proof is valid in the other direction or
 * between other members. Under TLS the certificates prove the identities, and the proofs are empty.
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

  /** The first bytes of the nonce of a memory host that knows fences. */
  private static final long FENCE_MAGIC = 0x524d5241464e4331L; // RMRAFNC1

  /** The next bytes of that nonce, if the host can omit old values from a range. */
  private static final int OMITS_MAGIC = 0x46524f4d; // FROM

  /** The next bytes, if the host is durable. Earlier releases take them for random ones. */
  private static final int DURABLE_MAGIC = 0x4b455054; // KEPT

  /** The next bytes, if the host forces each write before it answers. */
  private static final int FORCED_MAGIC = 0x45414348; // EACH

  /** The bytes after the epoch in the nonce of a client that checks logs. */
  private static final Value LOG_MAGIC = Value.of("LOG1");

  private static final int PROCESS_KIND = 1;
  private static final int MEMORY_KIND = 2;
  private static final byte[] CLIENT = "remora client".getBytes(StandardCharsets.UTF_8);
  private static final byte[] SERVER = "remora server".getBytes(StandardCharsets.UTF_8);

  private Handshake() {}

  /** Why a connection is refused. */
  public enum Refusal {
    /** The other end uses another version of the protocol. */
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
   * @param version the version of the protocol
   * @param service {@link #MEMORY}, {@link #LINK} or {@link #CALLS}
   * @param tls whether certificates prove the identities
   * @param nonce fresh; it also carries the epoch of the client's run, in bytes that a server of an
   *     earlier release takes for random ones
   * @param session generated anew at each start of the client; 0 to a memory in earlier releases
   * @param first for a link, the number of the oldest message that the sender still has; for a
   *     memory, 0 or {@link Wire#WANTS_PROGRESS}; for calls, 0, {@link #AS_CLIENT}, or the negative
   *     number of one client
   */
  public record Hello(
      int version,
      int service,
      boolean tls,
      Identity from,
      Identity to,
      Value nonce,
      long session,
      long first) {
    /** The body of the frame. */
    public Value encode() {
      ValueWriter writer =
          new ValueWriter()
              .putInt(Wire.MAGIC)
              .putByte(version >>> 8)
              .putByte(version)
              .putByte(service)
              .putByte(tls ? 1 : 0);
      put(writer, from);
      put(writer, to);
      return writer.putBytes(nonce).putLong(session).putLong(first).toValue();
    }

    /** The run that the client belongs to. */
    public Run run() {
      return Run.ofGreeting(nonce, session);
    }

    /** Whether the client asks for the server's log, and will name its own. */
    boolean checksLog() {
      return nonce.slice(Run.GREETING_BYTES, LOG_MAGIC.length()).equals(LOG_MAGIC);
    }

    /** The protocol version of a HELLO. This part is the same in every version. */
    static int version(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      if (reader.takeInt() != Wire.MAGIC) {
        throw new MalformedValueException("the peer uses another protocol");
      }
      return reader.takeByte() << 8 | reader.takeByte();
    }

    /** Decodes the body of the frame, or throws {@link MalformedValueException}. */
    public static Hello decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      reader.takeInt();
      int version = reader.takeByte() << 8 | reader.takeByte();
      int service = reader.takeByte();
      int tls = reader.takeByte();
      if (tls > 1) {
        throw new MalformedValueException("the handshake names an unknown security mode: " + tls);
      }
      Identity from = takeIdentity(reader);
      Identity to = takeIdentity(reader);
      Value nonce = takeBytes(reader, NONCE_BYTES);
      Hello hello =
          new Hello(
              version, service, tls == 1, from, to, nonce, reader.takeLong(), reader.takeLong());
      reader.end();
      return hello;
    }
  }

  /**
   * The server's answer to a HELLO.
   *
   * @param incarnation the server's incarnation, which changes when the server has lost its
   *     contents
   * @param proof the server's proof; empty under TLS
   */
  public record Challenge(Value nonce, long incarnation, Value proof) {
    /** Whether the server accepts operations on regions with a fence. */
    boolean knowsFences() {
      return new ValueReader(nonce).takeLong() == FENCE_MAGIC;
    }

    /** Whether the server accepts {@link Wire#READ_RANGE_FROM}. */
    boolean omitsOldValues() {
      ValueReader reader = new ValueReader(nonce);
      return reader.takeLong() == FENCE_MAGIC && reader.takeInt() == OMITS_MAGIC;
    }

    /** What the server keeps of its contents. */
    Persistence persistence() {
      ValueReader reader = new ValueReader(nonce);
      if (reader.takeLong() != FENCE_MAGIC
          || reader.takeInt() != OMITS_MAGIC
          || reader.takeInt() != DURABLE_MAGIC) {
        return Persistence.NONE;
      }
      return reader.takeInt() == FORCED_MAGIC ? Persistence.FORCED : Persistence.DURABLE;
    }

    /** The body of the frame. */
    public Value encode() {
      return new ValueWriter().putBytes(nonce).putLong(incarnation).putBytes(proof).toValue();
    }

    /** Decodes the body of the frame, or throws {@link MalformedValueException}. */
    public static Challenge decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      Value nonce = takeBytes(reader, NONCE_BYTES);
      long incarnation = reader.takeLong();
      int proven = bytes.length() - NONCE_BYTES - 8;
      if (proven != 0 && proven != PROOF_BYTES) {
        throw new MalformedValueException(
            "the proof of identity in the handshake has an invalid length: " + proven);
      }
      return new Challenge(nonce, incarnation, bytes.slice(NONCE_BYTES + 8, proven));
    }
  }

  /** The nonce of a client's HELLO, of which 16 bytes are random. */
  public static Value nonce(Run run) {
    return Authentication.nonce(run.greeting());
  }

  /** The nonce of a client that checks logs, of which 12 bytes are random. */
  static Value nonceForLog(Run run) {
    return Authentication.nonce(run.greeting(), LOG_MAGIC);
  }

  /** The bytes of a frame, or those that a proof covers, followed by the identity of a log. */
  static Value withLog(Value bytes, long log) {
    return new ValueWriter().putBytes(bytes).putLong(log).toValue();
  }

  /** The nonce of a memory host. It names the host's features; at least 12 bytes are random. */
  static Value nonceOfHost(Persistence persistence) {
    ValueWriter features = new ValueWriter().putLong(FENCE_MAGIC).putInt(OMITS_MAGIC);
    if (persistence != Persistence.NONE) {
      features.putInt(DURABLE_MAGIC);
    }
    if (persistence == Persistence.FORCED) {
      features.putInt(FORCED_MAGIC);
    }
    return Authentication.nonce(features.toValue());
  }

  /** The wrong key or certificate of a member that proves nothing, as text for logs. */
  public static String mismatch(Security security) {
    return security instanceof TlsSecurity
        ? "a certificate that belongs to a different group member than expected"
        : "a key that differs from the local key (check key-file)";
  }

  /** The proof in CHALLENGE, over the client's HELLO and the server's nonce and incarnation. */
  public static Value serverProof(byte[] key, Value hello, Value nonce, long incarnation) {
    return proof(SERVER, key, hello, nonce, incarnation);
  }

  /** The body of PROOF, over the client's HELLO and the server's nonce and incarnation. */
  public static Value clientProof(byte[] key, Value hello, Value nonce, long incarnation) {
    return proof(CLIENT, key, hello, nonce, incarnation);
  }

  private static Value proof(byte[] side, byte[] key, Value hello, Value nonce, long incarnation) {
    return Value.of(
        Authentication.hmac(
            key, side, hello.toBytes(), nonce.toBytes(), Value.ofWord(incarnation).toBytes()));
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

  /** The text of a code, for logs. */
  public static String reason(int code) {
    Refusal refusal = refusal(code);
    return refusal == null
        ? "unknown reason code " + code + "; the other end may run a newer release"
        : refusal.reason;
  }

  private static void put(ValueWriter writer, Identity identity) {
    writer
        .putByte(identity.kind() == Identity.Kind.PROCESS ? PROCESS_KIND : MEMORY_KIND)
        .putInt(identity.number());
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

  private static Value takeBytes(ValueReader reader, int count) {
    ValueWriter writer = new ValueWriter(count);
    for (int i = 0; i < count; i++) {
      writer.putByte(reader.takeByte());
    }
    return writer.toValue();
  }
}
