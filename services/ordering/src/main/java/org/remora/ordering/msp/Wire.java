package org.remora.ordering.msp;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import java.nio.ByteBuffer;

/**
 * Parses protobuf messages from untrusted bytes, and accepts only encodings that peers read in the
 * same way. Java's parser alone drops the upper bits of a tag or length that is too large, while
 * Go's parser fails on it. Such an envelope in a block would stop every peer.
 *
 * <p>A message may have 64 levels and 262,144 fields. The result shares its bytes with the input.
 */
public final class Wire {
  private static final int DEPTH_MAX = 64;
  private static final int FIELDS_MAX = 1 << 18;

  private final ByteBuffer in;
  private final boolean knownOnly;
  private int fields;

  /** Whether the scan has ended at something that Go's parser reads. */
  private boolean isOnlyUnsupported;

  private Wire(ByteString bytes, boolean knownOnly) {
    this.in = bytes.asReadOnlyByteBuffer();
    this.knownOnly = knownOnly;
  }

  /**
   * Parses a message of the same type as {@code type}, and drops its unknown fields.
   *
   * @throws MspException if the bytes are no such message
   */
  public static <M extends Message> M parse(M type, ByteString bytes) throws MspException {
    return parse(type, bytes, false);
  }

  /**
   * Parses a message of the same type as {@code type}, which must have no unknown fields.
   *
   * @throws MspException if the bytes are no such message
   */
  public static <M extends Message> M parseKnown(M type, ByteString bytes) throws MspException {
    return parse(type, bytes, true);
  }

  /**
   * Whether peers certainly fail to parse the bytes. They read some that {@link #parse} refuses.
   */
  public static boolean isUnreadable(Message type, ByteString bytes) {
    Wire wire = new Wire(bytes, false);
    try {
      wire.scan(type.getDescriptorForType(), 1);
      return false;
    } catch (InvalidProtocolBufferException e) {
      return !wire.isOnlyUnsupported;
    }
  }

  @SuppressWarnings("unchecked") // The parser of a message returns messages of its class.
  private static <M extends Message> M parse(M type, ByteString bytes, boolean knownOnly)
      throws MspException {
    Descriptor descriptor = type.getDescriptorForType();
    try {
      new Wire(bytes, knownOnly).scan(descriptor, 1);
      CodedInputStream stream = bytes.newCodedInput();
      stream.enableAliasing(true);
      return (M) DiscardUnknownFieldsParser.wrap(type.getParserForType()).parseFrom(stream);
    } catch (InvalidProtocolBufferException e) {
      throw new MspException("the " + descriptor.getName() + " is malformed: " + e.getMessage());
    }
  }

  private void scan(Descriptor type, int depth) throws InvalidProtocolBufferException {
    requireSupported(depth <= DEPTH_MAX, "it has more than " + DEPTH_MAX + " levels");
    while (in.hasRemaining()) {
      requireSupported(++fields <= FIELDS_MAX, "it has more than " + FIELDS_MAX + " fields");
      long tag = varint();
      require(tag >>> 32 == 0 && tag >>> 3 != 0, "a field number is out of range");
      int wireType = (int) (tag & 7);
      requireSupported(wireType != WireFormat.WIRETYPE_START_GROUP, "a field has wire type 3");
      FieldDescriptor field = type.findFieldByNumber((int) (tag >>> 3));
      if (knownOnly && (field == null || field.getLiteType().getWireType() != wireType)) {
        throw new InvalidProtocolBufferException(
            type.getName() + " has the unknown field " + (tag >>> 3));
      }
      switch (wireType) {
        case WireFormat.WIRETYPE_VARINT -> varint();
        case WireFormat.WIRETYPE_FIXED64 -> in.position(after(8));
        case WireFormat.WIRETYPE_FIXED32 -> in.position(after(4));
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
          int end = after(varint());
          if (field != null && field.getType() == FieldDescriptor.Type.MESSAGE) {
            int limit = in.limit();
            in.limit(end);
            scan(field.getMessageType(), depth + 1);
            in.limit(limit);
          }
          in.position(end);
        }
        default -> throw new InvalidProtocolBufferException("a field has wire type " + wireType);
      }
    }
  }

  private int after(long length) throws InvalidProtocolBufferException {
    require(length >= 0 && length <= in.remaining(), "it ends within a field");
    return in.position() + (int) length;
  }

  private long varint() throws InvalidProtocolBufferException {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      require(in.hasRemaining(), "it ends within a number");
      int next = in.get() & 0xff;
      require(shift < 63 || next <= 1, "a number has more than 64 bits");
      value |= (long) (next & 0x7f) << shift;
      if (next < 0x80) {
        return value;
      }
    }
  }

  private void requireSupported(boolean holds, String otherwise)
      throws InvalidProtocolBufferException {
    isOnlyUnsupported = !holds;
    require(holds, otherwise);
  }

  private static void require(boolean holds, String otherwise)
      throws InvalidProtocolBufferException {
    if (!holds) {
      throw new InvalidProtocolBufferException(otherwise);
    }
  }
}
