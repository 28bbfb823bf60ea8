package org.remora.verbs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.registers.Frame;
import org.remora.memory.registers.FramedMemory;
import org.remora.memory.remote.RegionCodec;
import org.remora.verbs.access.OperationBuffers;
import org.remora.verbs.access.RangeRead;
import org.remora.verbs.access.Stamps;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.RegisteredMemory;

/**
 * Holds the regions of one memory, with their contents and permissions. It also limits the number
 * and total size of the regions that processes may define. Only the event loop of the memory's host
 * changes them. The {@link HostJournal} may look them up on any thread.
 */
final class HostedRegions {
  private static final int BYTES_MAX = Integer.MAX_VALUE - 64;

  private final boolean atomics;
  private final ProcessSet definers;
  private final long bytesMax;
  private final int regionsMax;
  private final Map<Integer, Hosted> byNumber = new ConcurrentSkipListMap<>();

  /** Whether the host takes notices. */
  private final boolean noticed;

  /** If so, the regions by the number of their first register, and the next free number. */
  private final NavigableMap<Integer, Hosted> byBase = new ConcurrentSkipListMap<>();

  private int nextBase;
  private long definedBytes;

  /** The wishes and epochs of the regions with a fence. Its registers are not used. */
  final RegionTable fences = new RegionTable();

  /**
   * Creates an empty set of regions.
   *
   * @param atomics whether the card supports compare-and-swap
   * @param definers the processes that may define regions
   * @param bytesMax the most bytes of all regions defined by processes
   * @param regionsMax processes may define regions only while the memory has fewer than this
   * @param noticed whether the host takes notices
   */
  HostedRegions(
      boolean atomics, ProcessSet definers, long bytesMax, int regionsMax, boolean noticed) {
    this.noticed = noticed;
    this.atomics = atomics;
    this.definers = definers;
    this.bytesMax = bytesMax;
    this.regionsMax = regionsMax;
  }

  /** A region in its current state. */
  final class Hosted {
    private final Region asGiven;

    /** The region with room for the frames of {@link FramedMemory}. */
    final Region region;

    /** The registers, and then their stamps if the region has any. */
    final ByteBuffer bytes;

    /** The number by which a notice names the first register. */
    final int base = nextBase;

    Permission permission;

    /** Whether it came from the store, and the host has not defined it since. */
    private boolean restored;

    private Hosted(Region asGiven, Region framed) throws IOException {
      this.asGiven = asGiven;
      region = framed;
      permission = framed.initial();
      if (noticed && framed.registers() > Integer.MAX_VALUE - base) {
        throw new IllegalArgumentException("a memory with a store has at most 2^31 registers");
      }
      long size = Geometry.bytes(framed);
      long stamped = size + (long) framed.registers() * Stamps.BYTES;
      if (noticed && !framed.words() && !framed.holdsHeartbeats() && stamped <= BYTES_MAX) {
        size = stamped;
      }
      bytes = RegisteredMemory.allocate((int) size).order(ByteOrder.nativeOrder());
    }

    boolean hasStamps() {
      return bytes.capacity() > Geometry.bytes(region);
    }

    /** Sets the stamp of a register. Without effect if the region has none. */
    void stamp(int register, long stamp) {
      if (hasStamps()) {
        bytes.putLong((int) Geometry.bytes(region) + register * Stamps.BYTES, stamp);
      }
    }

    /** The flags of the region's {@link Geometry} for a process that sends notices. */
    int noticeFlags(int process) {
      // Under this policy another process gets the right to write only when this one loses it.
      boolean sole =
          region.legalChange() instanceof LegalChange.SoleWriterForOneself policy
              && permission.equals(Permission.soleWriter(process, policy.processes()));
      return Geometry.NOTICES | (hasStamps() ? Geometry.STAMPS : 0) | (sole ? Geometry.SOLE : 0);
    }

    /** The present content of a register; ⊥ if it is torn. */
    Value value(int register) {
      int at = register * RangeRead.stride(region.registerBytes());
      return region.words()
          ? Value.ofWord(bytes.getLong(at))
          : Objects.requireNonNullElse(
              Frame.decode(bytes, at, region.registerBytes()), Value.BOTTOM);
    }

    private boolean is(Region other) {
      // Not as a message: a region of the host's own may name more processes than one can hold.
      return RegionCodec.LISTS.encode(asGiven).equals(RegionCodec.LISTS.encode(other));
    }

    boolean isFenced() {
      return region.legalChange() instanceof LegalChange.Fenced;
    }

    /** The epoch of a region with a fence. */
    long epoch() {
      return fences.epoch(region.id());
    }

    /** How many registers a process may write in a region with a fence; 0 in other regions. */
    int share(int process) {
      return region.legalChange() instanceof LegalChange.Fenced fence
              && process <= fence.processes()
              && permission.mayWrite(process)
          ? region.registers() / fence.processes()
          : 0;
    }

    /** The bytes of those registers. */
    ByteBuffer bytesOfShare(int process) {
      int length = share(process) * RangeRead.stride(region.registerBytes());
      return bytes.slice((process - 1) * length, length);
    }

    /** The current rights of a process to the region. */
    int rights(int process) {
      return HostedRegions.rights(permission, process);
    }

    /** The flags to register the bytes with for a process with these rights, and no more. */
    int access(int rights) {
      int access = 0;
      if ((rights & Geometry.READ) != 0) {
        access |= Access.REMOTE_READ;
      }
      if ((rights & Geometry.WRITE) != 0) {
        access |= Access.LOCAL_WRITE | Access.REMOTE_WRITE;
      }
      if (atomics && region.words() && rights == (Geometry.READ | Geometry.WRITE)) {
        access |= Access.REMOTE_ATOMIC;
      }
      return access;
    }
  }

  /** The rights that a permission gives to a process. */
  static int rights(Permission permission, int process) {
    return (permission.mayRead(process) ? Geometry.READ : 0)
        | (permission.mayWrite(process) ? Geometry.WRITE : 0);
  }

  /** Whether the card supports compare-and-swap. */
  boolean atomics() {
    return atomics;
  }

  /**
   * The bytes to lock when {@code connected} of the processes are connected: a region counts once
   * for each of them that has rights in it.
   */
  long lockedBytes(int processes, int connected) {
    long sum = 0;
    for (Hosted hosted : byNumber.values()) {
      sum +=
          IntStream.rangeClosed(1, processes)
              .filter(process -> hosted.rights(process) != 0)
              .limit(connected)
              .mapToLong(process ->
                  (long) hosted.bytes.capacity() + hosted.bytesOfShare(process).capacity())
              .sum();
    }
    return sum;
  }

  /** The region of that number, or null. */
  @Nullable Hosted get(int number) {
    return byNumber.get(number);
  }

  /** The region with the register that a notice names, or null. */
  @Nullable Hosted withRegister(int number) {
    Map.Entry<Integer, Hosted> floor = byBase.floorEntry(number);
    return floor != null && number - floor.getKey() < floor.getValue().region.registers()
        ? floor.getValue()
        : null;
  }

  /** Names a refused region and the one with its id, for a message; empty if there is none. */
  String difference(Region refused) {
    Hosted known = byNumber.get(refused.id());
    return known == null
        ? ""
        : " (it has " + known.asGiven.name() + ", not " + refused.name() + ")";
  }

  /** The numbers of all regions. */
  Collection<Integer> numbers() {
    return byNumber.keySet();
  }

  /** Whether a region is for more than {@code processes} processes. */
  static boolean isForMore(Region region, int processes) {
    LegalChange policy = region.legalChange();
    return isForMore(region.initial(), processes)
        || (policy instanceof LegalChange.SoleWriterForOneself sole && sole.processes() > processes)
        || (policy instanceof LegalChange.Fenced fence && fence.processes() > processes)
        || (policy instanceof LegalChange.RevokeOnly revoke && revoke.processes() > processes);
  }

  private static boolean isForMore(Permission permission, int processes) {
    return Stream.of(permission.read(), permission.write(), permission.readWrite())
        .flatMapToInt(ProcessSet::stream)
        .anyMatch(process -> process > processes);
  }

  static boolean isTooLarge(Region framed) {
    return framed.registerBytes() > OperationBuffers.LARGEST || Geometry.bytes(framed) > BYTES_MAX;
  }

  /**
   * Adds a region that the memory's owner defines. The same region from the store keeps its
   * contents.
   *
   * @throws RegionConflictException if the id is taken
   */
  void define(Region region, HostJournal journal) throws IOException {
    Hosted known = byNumber.get(region.id());
    if (known == null) {
      add(region, journal);
    } else if (known.restored && known.is(region)) {
      known.restored = false;
      definedBytes -= Geometry.bytes(known.region);
    } else {
      throw new RegionConflictException(
          "region "
              + region.id()
              + " is defined already"
              + (known.restored ? difference(region) : ""));
    }
  }

  private void add(Region region, HostJournal journal) throws IOException {
    // Allocated first: the store must not have a region that this JVM cannot hold.
    Hosted hosted = new Hosted(region, FramedMemory.framed(region));
    journal.record(store -> store.define(region));
    add(hosted);
  }

  private void add(Hosted hosted) {
    byNumber.put(hosted.region.id(), hosted);
    if (noticed) {
      byBase.put(hosted.base, hosted);
      nextBase += hosted.region.registers();
    }
    if (hosted.isFenced()) {
      fences.define(hosted.asGiven);
    }
  }

  /**
   * Adds a region with its state from a store.
   *
   * @throws IllegalArgumentException if it is too large, as that of a host behind sockets can be
   */
  void restore(Region region, MemoryStore store) throws IOException {
    int id = region.id();
    Hosted hosted = new Hosted(region, MemoryHost.framed(region));
    hosted.restored = true;
    hosted.permission = store.permission(id);
    add(hosted);
    definedBytes += Geometry.bytes(hosted.region);
    if (region.legalChange() instanceof LegalChange.Fenced fence) {
      for (int process = 1; process <= fence.processes(); process++) {
        fences.wish(process, id, store.wished(process, id));
      }
    }
    ByteBuffer frames = hosted.bytes.duplicate();
    for (int register = 0; register < region.registers(); register++) {
      int at = register * RangeRead.stride(hosted.region.registerBytes());
      Value value = store.value(id, register);
      if (region.words()) {
        hosted.bytes.putLong(at, value.word());
      } else if (!value.isBottom()) {
        Frame.encode(value, frames.position(at));
      }
    }
  }

  /**
   * Whether a process is trusted to report that the memory went back: it may define regions, or may
   * acquire this region and could destroy its contents anyway.
   */
  boolean mayRetire(int process, int region) {
    Hosted hosted = byNumber.get(region);
    return definers.contains(process)
        || (hosted != null
            && hosted.region.legalChange() instanceof LegalChange.SoleWriterForOneself policy
            && process <= policy.processes());
  }

  /**
   * Defines a region for a process. All processes of a group may define the same region.
   *
   * @return the result, one of the codes in {@link HostMessages}
   */
  byte defineFor(int process, Region region, HostJournal journal) throws IOException {
    Hosted known = byNumber.get(region.id());
    if (known != null) {
      return known.is(region) ? HostMessages.DONE : HostMessages.DIFFERS;
    }
    if (!definers.contains(process)) {
      return HostMessages.MAY_NOT;
    }
    if (region.registerBytes() > OperationBuffers.LARGEST) {
      return HostMessages.TOO_LARGE;
    }
    Region framed = FramedMemory.framed(region);
    if (isTooLarge(framed)) {
      return HostMessages.TOO_LARGE;
    }
    long bytes = Geometry.bytes(framed);
    if (byNumber.size() >= regionsMax || bytes > bytesMax - definedBytes) {
      return HostMessages.TOO_MUCH;
    }
    try {
      add(region, journal);
    } catch (IllegalArgumentException tooLargeForTheStore) {
      return HostMessages.TOO_LARGE;
    } catch (OutOfMemoryError e) {
      // The JVM's limit on direct memory may be lower than ours. The host goes on for the others.
      return HostMessages.TOO_MUCH;
    }
    definedBytes += bytes;
    return HostMessages.DONE;
  }
}
