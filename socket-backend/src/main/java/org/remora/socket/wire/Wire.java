package org.remora.socket.wire;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.remote.RegionCodec;

/**
 * The constants of the socket protocol, and the encodings of its structured fields;
 * docs/PROTOCOL.md describes them. Decoding is safe on any input: it throws nothing but {@link
 * MalformedValueException}.
 */
public final class Wire {
  static final int MAGIC = 0x524d5241; // RMRA

  /** Length, type and sequence number. */
  public static final int HEADER_BYTES = 9;

  /** The size of the length field, which that field does not count. */
  static final int LENGTH_BYTES = 4;

  /** How many bytes the length field counts besides the body. */
  public static final int COUNTED_BYTES = HEADER_BYTES - LENGTH_BYTES;

  /** The longest frame of a handshake. */
  public static final int HANDSHAKE_BYTES_MAX = 512;

  /** The largest size of an operation's frame besides a value. */
  public static final int OPERATION_BYTES_MAX = 64;

  /** The most registers that one operation reads. */
  public static final int RANGE_MAX = 1 << 22;

  /** The time between two reports that a long frame is still arriving. */
  public static final long PROGRESS_NANOS = 500_000_000;

  // Types of frames.

  /** The client's first frame: a {@link Handshake.Hello}. */
  public static final int HELLO = 1;

  /** The server's answer to HELLO: a {@link Handshake.Challenge}. */
  public static final int CHALLENGE = 2;

  /** The client's answer to CHALLENGE: a {@link Handshake.Proof}. */
  public static final int PROOF = 3;

  /** The server has admitted the client. */
  public static final int READY = 4;

  /** The server refuses the client, with the code of a {@link Handshake.Refusal}. */
  public static final int REFUSED = 5;

  /** Body: region, register. */
  public static final int READ = 16;

  /** Body: region, first register, count. */
  public static final int READ_RANGE = 17;

  /** Body: region, register, value. */
  public static final int WRITE = 18;

  /** Body: region, register, expected word, desired word. */
  public static final int COMPARE_AND_SWAP = 19;

  /** Body: region, encoded permission. */
  public static final int CHANGE_PERMISSION = 20;

  /** Body: the descriptor of a region. */
  public static final int DEFINE = 21;

  /** Keeps the place of an operation that the host must not execute. */
  public static final int NOTHING = 22;

  /** Body: region, the epoch that the process asks for. */
  public static final int WISH = 23;

  /** Like {@link #READ_RANGE}, with an epoch after the count. */
  public static final int READ_RANGE_AT = 24;

  /** Like {@link #WRITE}, with an epoch before the value. */
  public static final int WRITE_AT = 25;

  /** Like {@link #READ_RANGE}, with the lowest number of a wanted value after the count. */
  public static final int READ_RANGE_FROM = 26;

  /** From a memory host, without a body: more bytes of the next operation have arrived. */
  public static final int PROGRESS = 27;

  /** Body: region, the incarnation that is to end. It is answered only if it is refused. */
  public static final int RETIRE = 28;

  /** On a link. Body: number of the message, channel, payload. */
  public static final int MESSAGE = 32;

  /** On a link. Confirms all messages up to a number. */
  public static final int RECEIVED = 33;

  /** From a guest. The sequence number names the call, and the body is the request. */
  public static final int CALL = 34;

  /** Added to the type of a request, this gives the type of the answer. */
  public static final int ANSWER = 0x80;

  // How an operation ended.

  /** The host has executed the operation. */
  public static final int ACK = 0;

  /** The host has refused the operation. */
  public static final int NAK = 1;

  /** The host has refused a {@link #DEFINE}, because another region has the id. */
  public static final int CONFLICT = 2;

  private Wire() {}

  /** The length of a value in an answer: −1 for ⊥. */
  public static int wireLength(Value value) {
    return value.isBottom() ? -1 : value.length();
  }

  // Permissions and regions, in the layout of this protocol.

  /** Encodes a permission, with its sets of processes as bitmaps. */
  public static Value encode(Permission permission) {
    return RegionCodec.BITS.encode(permission);
  }

  /** Decodes a permission that a process has sent. */
  public static Permission decodePermission(Value bytes) {
    return RegionCodec.BITS.decodePermission(bytes, RegionCodec.PROCESSES_MAX);
  }

  /** Decodes a permission that a host has stored. It may name more processes than a message may. */
  public static Permission decodeStoredPermission(Value bytes) {
    return RegionCodec.BITS.decodePermission(bytes, Integer.MAX_VALUE);
  }

  /**
   * The descriptor of a region.
   *
   * @throws IllegalArgumentException if it has a policy, a process or a name that cannot be encoded
   */
  public static Value encode(Region region) {
    return RegionCodec.BITS.encode(region);
  }

  /** Decodes a descriptor that a process has sent. */
  public static Region decodeRegion(Value bytes) {
    return RegionCodec.BITS.decodeRegion(bytes, RegionCodec.PROCESSES_MAX);
  }

  /** As {@link #decodeStoredPermission}, for a descriptor. */
  public static Region decodeStoredRegion(Value bytes) {
    return RegionCodec.BITS.decodeRegion(bytes, Integer.MAX_VALUE);
  }

  /** The region in {@code bytes}; null if they are malformed. */
  public static @Nullable Region decodeRegionOrNull(Value bytes) {
    try {
      return decodeRegion(bytes);
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  // Frames.

  /** Puts the header of a frame whose body has {@code bodyBytes} bytes. */
  public static void header(ByteBuffer out, int type, int sequence, int bodyBytes) {
    out.putInt(COUNTED_BYTES + bodyBytes).put((byte) type).putInt(sequence);
  }
}
