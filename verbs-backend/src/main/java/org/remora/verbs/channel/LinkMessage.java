package org.remora.verbs.channel;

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
 * The wire messages on a connection between two processes ({@link ChannelLinks}). Each end first
 * names itself with HELLO, then authenticates itself with PROOF, and then sends DATA and ACK. An
 * old instance of a restarted process may still try to connect. If the other end has already
 * admitted the newer instance, it refuses the old one: it sends the message REPLACED instead of
 * PROOF.
 */
sealed interface LinkMessage {
  /** The length of a nonce. */
  int NONCE_BYTES = Authentication.NONCE_BYTES;

  /** The length of DATA without its payload. */
  int DATA_HEADER_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;

  /**
   * Names the sender and the receiver.
   *
   * @param nonce a random number for this connection
   */
  record Hello(Protocol protocol, int from, int to, Run run, boolean checksLog, Value nonce)
      implements LinkMessage {
    /** A HELLO of this release, with a new nonce. */
    static Hello of(int from, int to, Run run, boolean checksLog) {
      return new Hello(Protocol.CURRENT, from, to, run, checksLog, Authentication.nonce());
    }

    Value encode() {
      return protocol
          .encodeTo(new ValueWriter().putByte(7))
          .putInt(from)
          .putInt(to)
          .putBytes(run.encode())
          .putByte(checksLog ? 1 : 0)
          .putValue(nonce)
          .toValue();
    }
  }

  /**
   * Names the sender's protocol, in answer to a HELLO of another one. Such a HELLO decodes to this
   * message too. Both begin alike in every protocol.
   */
  record OtherProtocol(Protocol protocol) implements LinkMessage {
    Value encode() {
      return protocol.encodeTo(new ValueWriter().putByte(8)).toValue();
    }
  }

  /** Names the sender's log. Both ends send it before their proofs, if both check logs. */
  record Log(long identity) implements LinkMessage {
    Value encode() {
      return new ValueWriter().putByte(6).putLong(identity).toValue();
    }
  }

  /**
   * Proves the identity that HELLO claims.
   *
   * @param received how many messages of the peer's incarnation have been received so far
   * @param next the number of the first message that the peer has not acknowledged
   */
  record Proof(Value proof, long received, long next) implements LinkMessage {
    Value encode() {
      return new ValueWriter().putByte(2).putLong(received).putLong(next).putValue(proof).toValue();
    }
  }

  /** A message of the application, with an acknowledgement like {@link Ack}. */
  record Data(long received, long sequence, int channel, Value payload) implements LinkMessage {
    ByteBuffer encode() {
      ByteBuffer out = ByteBuffer.allocate(DATA_HEADER_BYTES + payload.length());
      out.put((byte) 3).putLong(received).putLong(sequence).putInt(channel);
      out.put(payload.asBuffer());
      return out.flip();
    }
  }

  /** Acknowledges the first {@code received} messages. */
  record Ack(long received) implements LinkMessage {
    Value encode() {
      return new ValueWriter().putByte(4).putLong(received).toValue();
    }
  }

  /**
   * Refuses a run of the receiver, because the sender has admitted a newer one.
   *
   * @param proof proves the identity of the sender, over {@link Authentication#refusal}
   * @param epoch that of the newer run
   */
  record Replaced(Value proof, long epoch) implements LinkMessage {
    Value encode() {
      return new ValueWriter().putByte(5).putLong(epoch).putValue(proof).toValue();
    }
  }

  /** Decodes a message; returns null if it is invalid. */
  static @Nullable LinkMessage decode(byte[] bytes) {
    Value whole = Value.of(bytes);
    ValueReader in = new ValueReader(whole);
    try {
      LinkMessage message =
          switch (in.takeByte()) {
            case 1 -> new OtherProtocol(Protocol.FIRST); // its HELLO
            case 2 -> proof(in);
            case 3 -> new Data(in.takeLong(), in.takeLong(), in.takeInt(), payload(whole));
            case 4 -> new Ack(in.takeLong());
            case 5 -> replaced(in);
            case 6 -> new Log(in.takeLong());
            case 7 -> hello(in);
            case 8 -> new OtherProtocol(Protocol.decodeFrom(in));
            default -> null;
          };
      if (!(message instanceof Data || message instanceof OtherProtocol)) {
        in.end();
      }
      return message;
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  private static @Nullable LinkMessage hello(ValueReader in) {
    Protocol protocol = Protocol.decodeFrom(in);
    if (!protocol.isSpoken()) {
      return new OtherProtocol(protocol);
    }
    Hello hello =
        new Hello(
            protocol,
            in.takeInt(),
            in.takeInt(),
            Run.decode(in.takeBytes(Run.BYTES)),
            in.takeByte() != 0,
            in.takeValue());
    return hello.nonce.length() == NONCE_BYTES ? hello : null;
  }

  private static @Nullable LinkMessage proof(ValueReader in) {
    long received = in.takeLong();
    long next = in.takeLong();
    Value proof = in.takeValue();
    return proof.length() <= Authentication.PROOF_BYTES_MAX && !proof.isBottom()
        ? new Proof(proof, received, next)
        : null;
  }

  private static @Nullable LinkMessage replaced(ValueReader in) {
    long epoch = in.takeLong();
    Value proof = in.takeValue();
    return proof.length() <= Authentication.PROOF_BYTES_MAX && !proof.isBottom()
        ? new Replaced(proof, epoch)
        : null;
  }

  private static Value payload(Value whole) {
    return whole.slice(DATA_HEADER_BYTES, whole.length() - DATA_HEADER_BYTES);
  }

  /** The transcript that the connecting or the accepting end proves its identity over. */
  static Value transcript(boolean connected, Hello connecting, Hello accepting) {
    byte[] name = "remora links 1".getBytes(StandardCharsets.US_ASCII);
    Value one = connecting.encode();
    Value other = accepting.encode();
    return new ValueWriter()
        .putValue(Value.of(name))
        .putByte(connected ? 1 : 2)
        .putValue(one)
        .putValue(other)
        .toValue();
  }
}
