package org.remora.byzantine.view;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A message between replicas of a {@link ViewProtocol}, such as PBFT. Each protocol defines its
 * kinds; fields that a kind does not use are 0 or empty.
 *
 * @param kind the kind, from 0 to 255
 * @param view the number of the view
 * @param index the number of the batch
 * @param body the content
 * @param signature the sender's signature; empty in most messages, because links authenticate their
 *     senders
 */
public record Packet(int kind, long view, long index, Value body, Value signature) {
  /** A message without a signature. */
  public Packet(int kind, long view, long index, Value body) {
    this(kind, view, index, body, Value.EMPTY);
  }

  /** Encodes the message. */
  public Value encode() {
    return new ValueWriter(
            1 + 2 * Long.BYTES + ValueWriter.sizeOf(body) + ValueWriter.sizeOf(signature))
        .putByte(kind)
        .putLong(view)
        .putLong(index)
        .putValue(body)
        .putValue(signature)
        .toValue();
  }

  /** Decodes a message; null if the bytes encode none. Any input is safe. */
  public static @Nullable Packet decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      Packet packet =
          new Packet(
              reader.takeByte(),
              reader.takeLong(),
              reader.takeLong(),
              reader.takeValue(),
              reader.takeValue());
      reader.end();
      return packet.view < 0
              || packet.index < 0
              || packet.body.isBottom()
              || packet.signature.isBottom()
              || packet.signature.length() > Certificate.SIGNATURE_BYTES_MAX
          ? null
          : packet;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** A short text for traces. */
  public static String notation(Value bytes) {
    Packet packet = decode(bytes);
    return packet == null
        ? "garbage"
        : packet.kind + " " + packet.view + "/" + packet.index + " " + packet.body.length() + " B";
  }
}
