package org.remora.verbs;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Protocol;

/**
 * Authenticates a process and a memory's host to each other, before the process gets access to
 * anything.
 *
 * <pre>
 *   process          host
 *     HELLO      →                 in the connection request
 *                ←   CHALLENGE     in the acceptance; the process is not authenticated yet
 *                ←   or REFUSED    in the rejection; the handshake ends here
 *     PROVE      →                 the process's proof of identity, which the host verifies
 *                ←   PROVEN        the host's proof of identity
 *                ←   or REPLACED   if the host has admitted a newer run of the process
 * </pre>
 *
 * <p>HELLO, CHALLENGE and REFUSED travel as the payload of the RDMA connection manager's own
 * messages (its "private data"). The others are messages on the new connection.
 *
 * <p>A {@link Run} lasts from one start of a process to its end; a newer run has a larger epoch
 * number. After PROVEN, the process sends {@link HostMessages#OPEN}, and only then gets the remote
 * access keys (rkeys) that it needs to read and write the memory. The layouts follow, with the size
 * of each field in bytes in parentheses:
 *
 * <pre>
 *   HELLO      | magic (4) | protocol | process (4) | memory (4) | run (16) | nonce (12) |
 *   REFUSED    | magic (4) | protocol | the host's memory (4) | how many processes it serves (4) |
 *   CHALLENGE  | magic (4) | incarnation: identifies this start of the memory (8) | nonce (32) |
 *   PROVE      | tag = 7 (1) | length (4) | proof |
 *   PROVEN     | tag = 8 (1) | length (4) | proof |
 *   REPLACED   | tag = 11 (1) | epoch of the newer run (8) | a PROVEN message |
 * </pre>
 *
 * <p>HELLO and REFUSED begin alike in every {@link Protocol}, so that both ends can name the
 * release of the other. A connection request has room for 56 bytes, which limits the nonce.
 *
 * <p>A process that has a {@link org.remora.memory.internal.LogIdentity} puts {@link
 * HostMessages#LOG} before PROVE, in the same message. The host does the same before its answer.
 * The process's proof covers its identity, and the host's proof covers both. If the host's identity
 * does not admit that of the process, PROVEN is a refusal, and no run was replaced.
 *
 * <p>A proof is computed over the {@link #transcript}. The transcript holds the protocol's name,
 * which end sends the proof, the HELLO and the CHALLENGE. It also holds the numbers of both queue
 * pairs, as the sender's card reports them. The proof in REPLACED additionally covers the epoch in
 * that message. The transcript prevents these attacks:
 *
 * <ul>
 *   <li>the nonces are fresh, so a recorded proof is worthless on another connection;
 *   <li>the sending end is named, so a proof cannot be reflected to its sender;
 *   <li>the queue pairs belong to this connection only, so a man in the middle who relays messages
 *       between two connections cannot use the proof either.
 * </ul>
 */
final class Handshake {
  static final byte PROVE = 7;
  static final byte PROVEN = 8;
  static final byte REPLACED = 11;

  /** Limit on the length of a proof. */
  static final int PROOF_BYTES_MAX = Authentication.PROOF_BYTES_MAX;

  static final int NONCE_BYTES = Authentication.NONCE_BYTES;
  private static final int HELLO_NONCE_BYTES = 12;

  private static final int HELLO_MAGIC = 0x524d5250; // RMRP
  private static final int CHALLENGE_MAGIC = 0x524d4332; // RMC2
  private static final int REFUSED_MAGIC = 0x524d4650; // RMFP

  // HELLO and REFUSED of Protocol.FIRST have no number, and begin with these.
  private static final int FIRST_HELLO_MAGIC = 0x524d5232; // RMR2
  private static final int FIRST_REFUSED_MAGIC = 0x524d4632; // RMF2

  private static final int CHALLENGE_BYTES = Integer.BYTES + Long.BYTES + NONCE_BYTES;
  private static final Value NAME =
      Value.of("remora memories 1".getBytes(StandardCharsets.US_ASCII));

  /** The greeting: the process that connects, and the memory that it connects to. */
  record Hello(Protocol protocol, int process, int memory, Run run, Value nonce) {
    /** A greeting of this release, with a new nonce. */
    static Hello of(int process, int memory, Run run) {
      Value nonce = Authentication.nonce().slice(0, HELLO_NONCE_BYTES);
      return new Hello(Protocol.CURRENT, process, memory, run, nonce);
    }

    byte[] encode() {
      return protocol
          .encodeTo(new ValueWriter().putInt(HELLO_MAGIC))
          .putInt(process)
          .putInt(memory)
          .putBytes(run.encode())
          .putBytes(nonce)
          .toValue()
          .toBytes();
    }
  }

  private Handshake() {}

  /**
   * The protocol in the private data of a connection request or of its rejection; null if it is
   * that of this release, or if the data names none.
   */
  static @Nullable Protocol otherProtocol(Value data) {
    ValueReader in = new ValueReader(data);
    try {
      Protocol named =
          switch (in.takeInt()) {
            case HELLO_MAGIC, REFUSED_MAGIC -> Protocol.decodeFrom(in);
            case FIRST_HELLO_MAGIC, FIRST_REFUSED_MAGIC -> Protocol.FIRST;
            default -> null;
          };
      return named == null || named.isSpoken() ? null : named;
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  /**
   * Reads the greeting from a connection request's private data, which may be padded with zeros;
   * null if there is none of this protocol.
   */
  static @Nullable Hello hello(Value data) {
    ValueReader in = new ValueReader(data);
    try {
      if (in.takeInt() != HELLO_MAGIC) {
        return null;
      }
      Protocol protocol = Protocol.decodeFrom(in);
      return protocol.isSpoken()
          ? new Hello(
              protocol,
              in.takeInt(),
              in.takeInt(),
              Run.decode(in.takeBytes(Run.BYTES)),
              in.takeBytes(HELLO_NONCE_BYTES))
          : null;
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  /**
   * The host's answer to a greeting.
   *
   * @param incarnation identifies this run of the memory, whose registers began empty; never 0
   */
  record Challenge(long incarnation, Value nonce) {
    byte[] encode() {
      return ByteBuffer.allocate(CHALLENGE_BYTES)
          .putInt(CHALLENGE_MAGIC)
          .putLong(incarnation)
          .put(nonce.asBuffer())
          .array();
    }
  }

  /**
   * Reads the host's answer from an acceptance's private data, which may be padded with zeros; null
   * if there is none.
   */
  static @Nullable Challenge challenge(Value data) {
    ByteBuffer in = data.asBuffer();
    if (in.remaining() < CHALLENGE_BYTES || in.getInt() != CHALLENGE_MAGIC) {
      return null;
    }
    return new Challenge(in.getLong(), data.slice(CHALLENGE_BYTES - NONCE_BYTES, NONCE_BYTES));
  }

  /** Writes the identity of a log; nothing for null. */
  static ByteBuffer putLog(ByteBuffer out, @Nullable Long log) {
    return log == null ? out : out.put(HostMessages.LOG).putLong(log);
  }

  /** Reads the identity of a log; null, and without effect, if the message begins otherwise. */
  static @Nullable Long takeLog(ByteBuffer in) {
    if (!in.hasRemaining() || in.get(in.position()) != HostMessages.LOG) {
      return null;
    }
    return in.position(in.position() + 1).getLong();
  }

  /** A transcript that also covers the identity of a log; unchanged for null. */
  static Value withLog(Value transcript, @Nullable Long log) {
    return log == null
        ? transcript
        : new ValueWriter().putBytes(transcript).putByte(HostMessages.LOG).putLong(log).toValue();
  }

  /** The private data of a rejection: the memory that the host serves, and for how many. */
  static byte[] refused(int memory, int processes) {
    return Protocol.CURRENT
        .encodeTo(new ValueWriter().putInt(REFUSED_MAGIC))
        .putInt(memory)
        .putInt(processes)
        .toValue()
        .toBytes();
  }

  /**
   * Why a host has rejected a greeting, from the private data of the rejection. It is not
   * authenticated, so it only serves to tell people. Null if the data gives no reason.
   */
  static @Nullable String refusal(Value data, Hello hello) {
    Protocol other = otherProtocol(data);
    if (other != null) {
      return other.mismatch();
    }
    ValueReader in = new ValueReader(data);
    int memory;
    int processes;
    try {
      if (in.takeInt() != REFUSED_MAGIC) {
        return null;
      }
      var _ = Protocol.decodeFrom(in);
      memory = in.takeInt();
      processes = in.takeInt();
    } catch (MalformedValueException malformed) {
      return null;
    }
    if (memory != hello.memory()) {
      return "wrong address: memory " + memory + " listens there, not memory " + hello.memory();
    }
    return hello.process() <= processes
        ? null
        : "the memory's host serves only processes 1 to "
            + processes
            + ". Start the host with a larger --processes, or with the group file"
            + " that the processes use";
  }

  /**
   * The transcript that one end proves its identity over.
   *
   * @param ofProcess whether this is the process's proof, not the host's
   * @param processPair the number of the process's queue pair for messages, as the card of the
   *     proving or verifying end has it
   * @param hostPair the number of the host's queue pair for messages, likewise
   */
  static Value transcript(
      boolean ofProcess, Hello hello, Challenge challenge, int processPair, int hostPair) {
    return new ValueWriter()
        .putValue(NAME)
        .putByte(ofProcess ? 1 : 2)
        .putBytes(Value.of(hello.encode()))
        .putBytes(Value.of(challenge.encode()))
        .putInt(processPair)
        .putInt(hostPair)
        .toValue();
  }

  /**
   * Writes a message with a proof.
   *
   * @throws IllegalArgumentException if the proof is too long
   */
  static void put(ByteBuffer out, byte kind, Value proof) {
    if (proof.length() > PROOF_BYTES_MAX) {
      throw new IllegalArgumentException(
          "the proof of identity for the handshake has "
              + proof.length()
              + " bytes; the limit is "
              + PROOF_BYTES_MAX);
    }
    out.put(kind).putInt(proof.length()).put(proof.asBuffer());
  }

  /**
   * Reads the proof from a message.
   *
   * @throws java.nio.BufferUnderflowException if the message is too short
   * @throws IllegalArgumentException if it is not exactly a message of that kind
   */
  static Value take(ByteBuffer in, byte kind) {
    if (in.get() != kind) {
      throw new IllegalArgumentException("unexpected message during the handshake");
    }
    int length = in.getInt();
    if (length < 0 || length > PROOF_BYTES_MAX || length != in.remaining()) {
      throw new IllegalArgumentException(
          "the proof of identity in the handshake has an invalid length: " + length);
    }
    byte[] proof = new byte[length];
    in.get(proof);
    return Value.of(proof);
  }
}
