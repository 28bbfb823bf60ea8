package org.remora.verbs.access;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.Authentication;

/**
 * The regions that a host shows to one connection of a process in its own JVM, which then polls
 * them without the card. The process finds them by a random token that the host sends. Thread-safe.
 *
 * <p>Only polls may use this. A card acknowledges a write before the processor can see it, so a
 * direct read can miss an acknowledged write for a moment. A read through the card cannot.
 */
public final class LocalRegions implements AutoCloseable {
  private static final Map<Long, LocalRegions> BY_TOKEN = new ConcurrentHashMap<>();

  private record Shown(ByteBuffer bytes, int registration) {}

  private final long token = Authentication.unique();
  private final Map<Integer, Shown> shown = new ConcurrentHashMap<>();

  private LocalRegions() {}

  /** Creates an empty set, which {@link #find} returns until it is closed. */
  public static LocalRegions open() {
    LocalRegions made = new LocalRegions();
    BY_TOKEN.put(made.token, made);
    return made;
  }

  /** The regions with a token; null if their host is in another JVM. */
  public static @Nullable LocalRegions find(long token) {
    return BY_TOKEN.get(token);
  }

  /** The token; never 0. */
  public long token() {
    return token;
  }

  /** Shows a region for as long as the registration with this number lasts. */
  public void show(int region, ByteBuffer bytes, int registration) {
    shown.put(region, new Shown(bytes, registration));
  }

  /** Revokes a region. No read that succeeds has seen a later write. */
  public void hide(int region) {
    shown.remove(region);
  }

  /**
   * Completes a read of frames; false if the region is not shown under that registration.
   *
   * @param stampsAt the offset of the first register's stamp; negative if the region has no stamps
   */
  public boolean read(
      RangeRead read, int region, int registration, int first, int registerBytes, int stampsAt) {
    Shown before = shown.get(region);
    if (before == null || before.registration != registration) {
      return false;
    }
    read.takeDirectly(before.bytes, first, registerBytes);
    if (stampsAt >= 0) {
      read.takeStamps(before.bytes, stampsAt);
    }
    // Safety: checked after the read. The permission may have been revoked meanwhile.
    VarHandle.acquireFence();
    Shown after = shown.get(region);
    return after != null && after.registration == registration;
  }

  @Override
  public void close() {
    BY_TOKEN.remove(token);
    shown.clear();
  }
}
