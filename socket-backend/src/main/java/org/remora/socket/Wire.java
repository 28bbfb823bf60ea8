package org.remora.socket;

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
final class Wire {
  static final int MAGIC = 0x524d5241; // RMRA
  static final int VERSION = 1;

  /** Length, type and sequence number. */
  static final int HEADER_BYTES = 9;

  /** The size of the length field, which that field does not count. */
  static final int LENGTH_BYTES = 4;

  /** How many bytes the length field counts besides the body. */
  static final int COUNTED_BYTES = HEADER_BYTES - LENGTH_BYTES;

  /** The longest frame of a handshake. */
  static final int HANDSHAKE_BYTES_MAX = 512;

  /** The largest size of an operation's frame besides a value. */
  static final int OPERATION_BYTES_MAX = 64;

  // Types of frames.

  static final int HELLO = 1;
  static final int CHALLENGE = 2;
  static final int PROOF = 3;
  static final int READY = 4;
  static final int REFUSED = 5;

  static final int READ = 16;
  static final int READ_RANGE = 17;
  static final int WRITE = 18;
  static final int COMPARE_AND_SWAP = 19;
  static final int CHANGE_PERMISSION = 20;
  static final int DEFINE = 21;
  static final int NOTHING = 22;

  // Only hosts that know fences accept these: see Handshake.Challenge.

  static final int WISH = 23;
  static final int READ_RANGE_AT = 24;
  static final int WRITE_AT = 25;

  /** Only hosts that omit old values accept this: see Handshake.Challenge. */
  static final int READ_RANGE_FROM = 26;

  static final int MESSAGE = 32;
  static final int RECEIVED = 33;

  /** Added to the type of a request, this gives the type of the answer. */
  static final int ANSWER = 0x80;

  // How an operation ended.

  static final int ACK = 0;
  static final int NAK = 1;

  private Wire() {}

  /**
   * The first words of the reason in a refused DEFINE if another region has the id. They are part
   * of the protocol: the answer has no other field, and hosts of all releases send them.
   */
  static String conflict(int region) {
    return "region " + region + " is defined already";
  }

  /** The length of a value in an answer: −1 for ⊥. */
  static int wireLength(Value value) {
    return value.isBottom() ? -1 : value.length();
  }

  // Permissions and regions, in the layout of this protocol.

  static Value encode(Permission permission) {
    return RegionCodec.BITS.encode(permission);
  }

  static Permission decodePermission(Value bytes) {
    return RegionCodec.BITS.decodePermission(bytes, Identity.NUMBER_MAX);
  }

  /**
   * The descriptor of a region.
   *
   * @throws IllegalArgumentException if it has a policy, a process or a name that cannot be encoded
   */
  static Value encode(Region region) {
    return RegionCodec.BITS.encode(region);
  }

  static Region decodeRegion(Value bytes) {
    return RegionCodec.BITS.decodeRegion(bytes, Identity.NUMBER_MAX);
  }

  /** The region in {@code bytes}; null if they are malformed. */
  static @Nullable Region decodeRegionOrNull(Value bytes) {
    try {
      return decodeRegion(bytes);
    } catch (MalformedValueException malformed) {
      return null;
    }
  }

  // Frames.

  /** Puts the header of a frame whose body has {@code bodyBytes} bytes. */
  static void header(ByteBuffer out, int type, int sequence, int bodyBytes) {
    out.putInt(COUNTED_BYTES + bodyBytes).put((byte) type).putInt(sequence);
  }
}
