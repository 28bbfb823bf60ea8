package org.remora.verbs;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.remote.Operation;
import org.remora.memory.remote.RegionCodec;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.verbs.access.LocalRegions;
import org.remora.verbs.access.OperationBuffers;

/**
 * The messages between a process and a memory's host. Messages are needed only to connect, to
 * manage permissions and to define regions. Reads and writes are one-sided RDMA operations. A host
 * that answers from its disk learns of them by notices ({@link NoticeServer}).
 *
 * <p>The table shows each request and its answer, with their fields. A ticket is a number that
 * matches an answer to its request. A {@link Geometry} describes a region, which is an array of
 * registers. It holds the region's address and size, its RDMA keys, and the process's rights to it.
 *
 * <pre>
 *   process to host                       host to process
 *   PROVE   see Handshake                 PROVEN
 *   OPEN    queue pair, sequence          OPENED  queue pair, sequence, echoed sequence,
 *                                                 the host card's limit on reads in flight,
 *                                                 its storage and start, the token of LocalRegions,
 *                                                 how many notices may be unanswered
 *   ASK     ticket, region                TELL    ticket, geometry
 *   KEYS    ticket, region, epoch         TELL
 *   WISH    ticket, region, epoch         CHANGED
 *   CHANGE  ticket, region, permission    CHANGED ticket, whether granted, geometry
 *   DEFINE  region, descriptor            DEFINED region, result
 *   LOG     identity                      LOG     identity
 *   RETIRE  region, incarnation           the end of all connections, or nothing
 * </pre>
 *
 * <p>PROVE and PROVEN authenticate the two ends to each other.
 *
 * <p>OPEN connects the queue pairs that carry reads and writes. Each end sends the first packet
 * sequence number of its queue pair ("sequence" in the table). The host also echoes the sequence
 * number from OPEN, so that the process can ignore the answer to an earlier OPEN.
 *
 * <p>ASK requests a region's geometry, and TELL delivers it. When a geometry is new or has changed,
 * the host also sends TELL unasked, with ticket 0.
 *
 * <p>CHANGE asks the host to change a region's permission, which says who may read and write the
 * region. DEFINE asks the host to create a region.
 *
 * <p>KEYS and WISH are for regions that fence off outdated operations. Such a region has a current
 * epoch number, and accepts only operations that are tagged with that number. KEYS asks for the
 * RDMA keys of an epoch, and WISH asks the region to move to an epoch.
 *
 * <p>LOG names the sender's log, first as a part of the {@link Handshake}. A process sends it again
 * when it has learned its log, so that the memory joins that log without a new connection.
 *
 * <p>RETIRE is {@link org.remora.memory.Memory#retire}.
 *
 * <p>The host checks every message. A malformed message ends the connection of its sender.
 */
final class HostMessages {
  static final int BYTES_MAX = 4096;
  static final byte OPEN = 1;
  static final byte ASK = 2;
  static final byte CHANGE = 3;
  static final byte OPENED = 4;
  static final byte TELL = 5;
  static final byte CHANGED = 6;
  static final byte DEFINE = 9;
  static final byte DEFINED = 10;
  static final byte WISH = 12;
  static final byte KEYS = 13;
  static final byte LOG = 14;
  static final byte RETIRE = 17;

  // Results of a definition.

  static final byte DONE = 0;
  static final byte DIFFERS = 1;
  static final byte MAY_NOT = 2;
  static final byte TOO_MUCH = 3;
  static final byte TOO_LARGE = 4;

  /** The region is for more processes than the host was started for. */
  static final byte TOO_FEW = 5;

  /** The reason why a definition was refused. */
  static String refusal(byte how) {
    return switch (how) {
      case DIFFERS -> "a different region with the same id is defined already";
      case MAY_NOT -> "the process may not define regions on this memory";
      case TOO_MUCH ->
          "the memory's limit on the number or total size of regions would be exceeded. Raise the"
              + " host's regionsMax ('regions-max', 1,024 by default) or bytesMax ('bytes-max'), or"
              + " use Group.decisions, which needs no region for a decision";
      case TOO_LARGE ->
          "the region is too large: the limits are about 4 MiB per register and 2 GiB in total";
      case TOO_FEW ->
          "the region is defined for more processes than the host serves. Start the host with a"
              + " larger --processes, or with the group file that the processes use";
      default -> "unknown reason code " + how + " (the host may run a newer release)";
    };
  }

  private HostMessages() {}

  /**
   * The last fields of OPENED.
   *
   * @param start identifies this start of the host
   * @param shown null unless the host is in this JVM, and lets the process poll without the card
   * @param notices how many notices may be unanswered; 0 if the host takes none
   */
  record Storage(Persistence persistence, long start, @Nullable LocalRegions shown, int notices) {
    static final Storage NONE = new Storage(Persistence.NONE, 0, null, 0);

    /** Whether the host stores each result before the process reports it. */
    boolean isEach() {
      return notices > 0;
    }
  }

  /**
   * Reads the last fields of OPENED.
   *
   * @throws BufferUnderflowException if the message is too short
   * @throws IllegalArgumentException if they are invalid
   */
  static Storage takeStorage(ByteBuffer in) {
    return new Storage(
        decoded(() -> Persistence.of(in.get())),
        in.getLong(),
        LocalRegions.find(in.getLong()),
        Math.max(0, in.getInt()));
  }

  /**
   * Writes the request for a change, or else the question for the region of an operation.
   *
   * @param keyless the region, if its keys are to be asked for
   */
  static ByteBuffer putRequest(
      ByteBuffer out, int ticket, Operation operation, @Nullable Geometry keyless) {
    int region = Objects.requireNonNull(operation.region).id();
    if (operation.kind == Operation.Kind.CHANGE_PERMISSION) {
      Value permission = Objects.requireNonNull(operation.value);
      return out.put(CHANGE).putInt(ticket).putInt(region).put(permission.asBuffer());
    } else if (operation.kind == Operation.Kind.WISH) {
      return out.put(WISH).putInt(ticket).putInt(region).putLong(operation.epoch);
    }
    return keyless == null
        ? out.put(ASK).putInt(ticket).putInt(region)
        : out.put(KEYS).putInt(ticket).putInt(region).putLong(keyless.epoch());
  }

  static void putGeometry(ByteBuffer out, Geometry geometry) {
    out.putInt(geometry.region())
        .putInt(geometry.registers())
        .putInt(geometry.registerBytes())
        .put((byte) (geometry.words() ? 1 : 0))
        .putLong(geometry.address())
        .putInt(geometry.key())
        .put((byte) geometry.rights())
        .putInt(geometry.registration());
    if (geometry.allows(Geometry.NOTICES)) {
      out.putInt(geometry.base());
    }
    Geometry.Fence fence = geometry.fence();
    out.put((byte) (fence == null ? 0 : 1));
    if (fence != null) {
      out.putLong(fence.epoch())
          .putInt(fence.first())
          .putInt(fence.count())
          .putInt(fence.shareKey());
    }
  }

  /**
   * Reads a geometry.
   *
   * @throws BufferUnderflowException if the message is too short
   * @throws IllegalArgumentException if the geometry is invalid
   */
  static Geometry takeGeometry(ByteBuffer in) {
    int region = in.getInt();
    int registers = in.getInt();
    int registerBytes = in.getInt();
    boolean words = in.get() != 0;
    long address = in.getLong();
    int key = in.getInt();
    int rights = in.get();
    int registration = in.getInt();
    int base = (rights & Geometry.NOTICES) != 0 ? in.getInt() : 0;
    Geometry.Fence fence =
        in.get() != 0
            ? new Geometry.Fence(in.getLong(), in.getInt(), in.getInt(), in.getInt())
            : null;
    Geometry taken =
        new Geometry(
            region,
            registers,
            registerBytes,
            words,
            address,
            key,
            registration,
            rights,
            base,
            fence);
    if (taken.registers() < 0
        || taken.registerBytes() < 0
        || registerBytes > OperationBuffers.LARGEST
        || (words && registerBytes != Long.BYTES)
        || (taken.registers() > 0 && taken.registerBytes() == 0)) {
      throw new IllegalArgumentException(taken.toString());
    }
    return taken;
  }

  /**
   * Writes a permission.
   *
   * @throws IllegalArgumentException if it names more processes than fit into a message
   */
  static void putPermission(ByteBuffer out, Permission permission) {
    out.put(encode(permission).asBuffer());
  }

  /**
   * A permission as messages hold it.
   *
   * @throws IllegalArgumentException if it names more processes than fit into a message
   */
  static Value encode(Permission permission) {
    return checked(RegionCodec.LISTS.encode(permission));
  }

  /**
   * Reads the permission that the rest of a message holds.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  static Permission takePermission(ByteBuffer in, int processes) {
    return decoded(() -> RegionCodec.LISTS.decodePermission(rest(in), processes));
  }

  /**
   * The descriptor of a region. Two regions are the same if their descriptors are equal; notations
   * are left out.
   *
   * @throws IllegalArgumentException if the policy, name or permission does not fit into a message
   */
  static Value encode(Region region) {
    return checked(RegionCodec.LISTS.encode(region));
  }

  private static Value checked(Value encoded) {
    if (encoded.length() > BYTES_MAX - 64) {
      throw new IllegalArgumentException(
          "the region's permission lists too many processes to fit in one control message");
    }
    return encoded;
  }

  /**
   * Reads the region whose descriptor the rest of a message holds.
   *
   * @throws IllegalArgumentException if the descriptor is invalid
   */
  static Region takeRegion(ByteBuffer in, int processes) {
    return decoded(() -> RegionCodec.LISTS.decodeRegion(rest(in), processes));
  }

  private static Value rest(ByteBuffer in) {
    Value rest = Value.copyOf(in, in.position(), in.remaining());
    in.position(in.limit());
    return rest;
  }

  /** Reports malformed bytes as every other malformed message is reported. */
  private static <T> T decoded(Supplier<T> decoding) {
    try {
      return decoding.get();
    } catch (MalformedValueException malformed) {
      throw new IllegalArgumentException(malformed);
    }
  }
}
