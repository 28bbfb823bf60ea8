package org.remora.memory.remote;

import org.remora.memory.MalformedValueException;

/**
 * The transport-specific part of a {@link RemoteMemory}: one connection to the memory's host. This
 * object exists from the start of the attempt to connect. It sends operations to the host. It
 * notifies the {@code RemoteMemory} when the connection is established ({@link
 * RemoteMemory#opened}), when an operation has ended ({@link RemoteMemory#ended}), when more
 * operations can be sent ({@link RemoteMemory#send}), and when the connection is closed ({@link
 * RemoteMemory#closed}). Used on the event loop.
 */
public interface RemoteConnection {
  /** Whether the host has admitted this run of the process, and the connection still stands. */
  boolean isOpen();

  /** What a host keeps of its contents. */
  enum Persistence {
    /** Nothing. */
    NONE(0),
    /** They survive a restart, but a power failure may lose changes. */
    DURABLE(1),
    /** Each change is on the disk before it counts as done. */
    FORCED(2);

    /** The byte that stands for it in a message. */
    public final byte code;

    Persistence(int code) {
      this.code = (byte) code;
    }

    /**
     * The persistence of a {@link #code}.
     *
     * @throws MalformedValueException if none has it
     */
    public static Persistence of(int code) {
      for (Persistence each : values()) {
        if (each.code == code) {
          return each;
        }
      }
      throw new MalformedValueException("the host names an unknown kind of storage: " + code);
    }
  }

  /** What the host has reported. */
  default Persistence persistence() {
    return Persistence.NONE;
  }

  /** Whether the host has reported that it keeps its contents across restarts. */
  default boolean isDurable() {
    return persistence() != Persistence.NONE;
  }

  /** See {@link org.remora.memory.Memory#isLocal}. */
  default boolean isLocal() {
    return false;
  }

  /** A number that differs for each start of the host; 0 if it is unknown. */
  default long hostStart() {
    return 0;
  }

  /** Whether {@link #post} may be called. */
  boolean canPost();

  /**
   * Posts an operation, which the host executes at once or later. No operation is posted on a
   * region while that is being defined. The end is reported later, never inside this call.
   */
  void post(Operation operation);

  /**
   * Ends the connection. Whether the operations in flight take effect stays open until the next
   * connection is established.
   */
  void close(String why);
}
