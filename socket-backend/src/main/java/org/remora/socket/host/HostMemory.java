package org.remora.socket.host;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.RegionTable;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.journal.FullException;
import org.remora.socket.journal.Journal;
import org.remora.socket.journal.JournalFile;
import org.remora.socket.wire.Wire;

/**
 * The contents of a memory host: a region table with limits on the number of regions and on their
 * total size in bytes.
 *
 * <p>If all registers of a region fit into the free space, their space is reserved when the region
 * is defined. A larger region is accepted too, as a sparse region, on the assumption that few of
 * its registers will be used. Nothing is reserved for a sparse region: it takes space only as its
 * registers are written. A write that exceeds the free space is neither executed nor answered, so
 * the memory appears crashed to the writing process.
 *
 * <p>Thread-safe.
 */
public final class HostMemory {
  /** The approximate size of a written register besides its bytes. */
  private static final long REGISTER_BYTES = 48;

  /**
   * How many registers a {@link RegionTable} allocates at once. They take about {@link
   * #PAGE_BYTES}.
   */
  private static final int PAGE = 32;

  private static final long PAGE_BYTES = 144;

  /**
   * The register in the record that defines a sparse region. Recovery may meet the regions in
   * another order, and must not reserve for this one the space that another has filled.
   */
  private static final int SPARSE = 1;

  /** The most bytes of a promise or a counter, as opposed to an entry of a log. */
  private static final int SMALL_BYTES = 32;

  /**
   * The most registers in a region of a durable memory, which also records which of them were
   * written.
   */
  private static final int DURABLE_REGISTERS_MAX = 1 << 26;

  /**
   * A region whose size is counted at each write. Its lock makes the count and the write one step.
   */
  private static final class Counted {
    /**
     * The pages that are allocated. They count as well, since a process may write one register of
     * each.
     */
    final BitSet pages = new BitSet();
  }

  /** The regions. A change that bypasses this class is neither counted nor kept in the journal. */
  public final RegionTable table = new RegionTable();

  private final Map<Integer, Value> descriptors = new HashMap<>();
  private final int regionsMax;
  private final long bytesMax;
  private final int frameBytesMax;

  /** The bytes of all regions, reserved or counted. Guarded by this object's lock. */
  private long bytes;

  /**
   * By region id; null for regions with reserved bytes. Replaced by a larger array when necessary.
   */
  private volatile @Nullable Counted[] counted = new Counted[0];

  /** The journal that keeps all changes; null if there is none. Its lock orders the changes. */
  public @Nullable Journal journal;

  /** The registers that were written, by region id. Guarded by the journal's lock. */
  private final Map<Integer, BitSet> written = new TreeMap<>();

  /** The ids of the regions that {@linkplain Region#holdsHeartbeats hold heartbeats}. */
  private final Set<Integer> heartbeats = ConcurrentHashMap.newKeySet();

  /** Those that a new journal file or a checkpoint still lacks. Guarded by the journal's lock. */
  private final TreeMap<Integer, BitSet> uncopied = new TreeMap<>();

  /** The place of the last write that was not small. Guarded by the journal's lock. */
  private int newestRegion;

  private int newestRegister;

  /** The largest admitted run of each process, by its number. */
  private final Map<Integer, Run> runs = new ConcurrentHashMap<>();

  /** Whether the journal may lack acknowledged writes. Guarded by the journal's lock. */
  private boolean incomplete;

  /** The values for a new journal file, by region and register. Guarded by the journal's lock. */
  private BiFunction<Integer, Integer, Value> source = table::peek;

  /** Creates an empty memory, whose registers must each fit into a frame. */
  public HostMemory(int regionsMax, long bytesMax, int frameBytesMax) {
    this.regionsMax = regionsMax;
    this.bytesMax = bytesMax;
    this.frameBytesMax = frameBytesMax;
  }

  /**
   * Loads the contents of a journal, and keeps all later changes there. Called before anything
   * else.
   *
   * @throws IOException if the journal cannot be read, or exceeds a limit of this memory
   */
  public void recover(Durability durability, int number) throws IOException {
    journal = Journal.open(durability, number, this::recovered, new Copy());
  }

  private void recovered(int type, int region, int register, Value value) throws IOException {
    try {
      switch (type) {
        case Journal.DEFINE, Journal.DEFINE_FENCED -> {
          defineInMemory(Wire.decodeStoredRegion(value), register == SPARSE);
          written.putIfAbsent(region, new BitSet()); // Each checkpoint repeats the definition.
        }
        case Journal.WRITE -> {
          if (heartbeats.contains(region)) {
            return; // Only journals of earlier releases hold heartbeats, which may be of any age.
          }
          take(growth(region, register, value));
          table.restore(region, register, value);
          wrote(counted(region), register);
          written.computeIfAbsent(region, r -> new BitSet()).set(register);
        }
        case Journal.ERASE -> erase(region, register);
        case Journal.INCOMPLETE, Journal.COMPLETE -> incomplete = type == Journal.INCOMPLETE;
        case Journal.RUN -> runs.put(region, Run.decode(value));
        case Journal.WISH -> table.wish(register, region, value.word());
        case Journal.PERMISSION -> table.restore(region, Wire.decodeStoredPermission(value));
        default -> throw new IOException("the journal has a record of unknown type " + type);
      }
    } catch (MalformedValueException | IllegalArgumentException | FullException e) {
      throw new IOException(
          "this memory cannot hold the contents of the journal: " + e.getMessage(), e);
    }
  }

  /**
   * Records a change that the card or its host has checked, and applies it as recovery does.
   *
   * @param type a type of record, but no definition
   */
  void record(int type, int region, int register, Value value) throws IOException, FullException {
    Journal kept = Objects.requireNonNull(journal);
    synchronized (kept) {
      kept.reserve(value.length());
      recovered(type, region, register, value);
      if (type == Journal.WRITE) {
        keep(kept, region, register, value);
      } else {
        kept.put(type, region, register, value);
      }
    }
  }

  private void erase(int region, int register) {
    table.erase(region, register);
    written.getOrDefault(region, new BitSet()).clear(register);
    uncopied.getOrDefault(region, new BitSet()).clear(register);
  }

  boolean isIncomplete() {
    return incomplete;
  }

  synchronized List<Region> regions() {
    return descriptors.values().stream().map(Wire::decodeStoredRegion).toList();
  }

  /**
   * Makes all that an answer depends on as durable as configured. Called before the answer is sent.
   */
  public void settle() throws IOException {
    Journal kept = journal;
    if (kept != null) {
      kept.settle();
    }
  }

  /** Ends this memory. Its contents can be recovered if it has a journal. */
  public void close() {
    Journal kept = journal;
    if (kept != null) {
      kept.close();
    }
  }

  /** Ends this memory with a complete journal, which has these values in place of the table's. */
  void closeWith(BiFunction<Integer, Integer, Value> contents) throws IOException {
    Journal kept = Objects.requireNonNull(journal);
    try {
      synchronized (kept) {
        for (Region region : regions()) {
          Objects.requireNonNull(written.get(region.id()))
              .set(0, region.holdsHeartbeats() ? 0 : region.registers());
        }
        source = contents;
        incomplete = false;
        kept.replace();
      }
    } finally {
      kept.close();
    }
  }

  /**
   * Copies the contents into a new journal file: the registers in steps, all else at once.
   *
   * <p>The copy goes backwards from the newest write. Meanwhile a log overwrites its ring forwards,
   * and those writes reach the new file too. So no entry is copied that is about to be overwritten.
   */
  private final class Copy implements Journal.Snapshot, Journal.Rest {
    /** The register to go back from, in the first region of {@link #uncopied}. */
    private int next;

    private int startRegion;
    private int startRegister;

    @Override
    public void writeTo(JournalFile copy) throws IOException {
      snapshot(copy);
    }

    @Override
    public long bytes() {
      return bytesOf(written, Long.MAX_VALUE);
    }

    @Override
    public long bytes(long most) {
      return bytesOf(uncopied, most);
    }

    private long bytesOf(Map<Integer, BitSet> registers, long most) {
      long sum = 0;
      for (Map.Entry<Integer, BitSet> region : registers.entrySet()) {
        BitSet set = region.getValue();
        for (int at = set.nextSetBit(0); at >= 0 && sum <= most; at = set.nextSetBit(at + 1)) {
          sum += JournalFile.RECORD_BYTES + table.length(region.getKey(), at);
        }
      }
      return sum;
    }

    @Override
    public Journal.Rest rest() {
      uncopied.clear();
      written.forEach((id, registers) -> uncopied.put(id, (BitSet) registers.clone()));
      startRegion = newestRegion;
      startRegister = newestRegister;
      next = -1;
      return this;
    }

    @Override
    public boolean writeNext(JournalFile copy) throws IOException {
      for (var region = uncopied.firstEntry(); region != null; region = uncopied.firstEntry()) {
        BitSet left = region.getValue();
        next = next < 0 && region.getKey() == startRegion ? startRegister : next;
        int register = left.previousSetBit(next);
        register = register < 0 ? left.length() - 1 : register;
        next = register;
        if (register >= 0) {
          left.clear(register);
          Value value = source.apply(region.getKey(), register);
          if (!value.isBottom()) {
            copy.append(Journal.WRITE, region.getKey(), register, value);
          }
          return true;
        }
        uncopied.pollFirstEntry();
      }
      return false;
    }
  }

  private void snapshot(JournalFile copy) throws IOException {
    if (incomplete) {
      copy.append(Journal.INCOMPLETE, 0, 0, Value.EMPTY);
    }
    for (Map.Entry<Integer, Run> run : runs.entrySet()) {
      copy.append(Journal.RUN, run.getKey(), 0, run.getValue().encode());
    }
    for (Map.Entry<Integer, BitSet> region : written.entrySet()) {
      int id = region.getKey();
      Value descriptor = Objects.requireNonNull(descriptors.get(id));
      LegalChange policy = Wire.decodeStoredRegion(descriptor).legalChange();
      copy.append(definition(policy), id, sparseMark(id), descriptor);
      if (policy instanceof LegalChange.Fenced fence) {
        for (int process = 1; process <= fence.processes(); process++) {
          copy.append(Journal.WISH, id, process, Value.ofWord(table.wished(process, id)));
        }
      }
      copy.append(Journal.PERMISSION, id, 0, Wire.encode(table.permission(id)));
    }
  }

  private int sparseMark(int region) {
    return counted(region) == null ? 0 : SPARSE;
  }

  /** The type of the record that defines a region with this policy. */
  private static int definition(LegalChange policy) {
    return policy instanceof LegalChange.Fenced ? Journal.DEFINE_FENCED : Journal.DEFINE;
  }

  /** Checks the journal, if there is one. Called regularly. */
  public void inspect() {
    Journal kept = journal;
    if (kept != null) {
      kept.inspect();
    }
  }

  /** Whether the policy of a region lets this process become its sole writer. */
  synchronized boolean mayAcquire(int process, int region) {
    Value descriptor = descriptors.get(region);
    return descriptor != null
        && Wire.decodeStoredRegion(descriptor).legalChange()
            instanceof LegalChange.SoleWriterForOneself policy
        && process <= policy.processes();
  }

  /**
   * The identity of the log that this memory belongs to; 0 for none. It is kept as the run of
   * process 0, which does not exist.
   */
  public long log() {
    return run(0).session();
  }

  /** Remembers the log for as long as the contents. */
  void join(long log) throws FullException {
    admit(0, new Run(1, log));
  }

  /** The largest admitted run of a process. */
  Run run(int process) {
    return runs.getOrDefault(process, Run.NONE);
  }

  /** Remembers a run for as long as the contents. Called before anything is done for that run. */
  void admit(int process, Run run) throws FullException {
    Journal kept = journal;
    if (kept == null) {
      runs.put(process, run);
      return;
    }
    synchronized (kept) {
      Value encoded = run.encode();
      kept.reserve(encoded.length());
      runs.put(process, run);
      kept.put(Journal.RUN, process, 0, encoded);
    }
  }

  /**
   * Defines a region, unless an identical one is defined already.
   *
   * @return whether it is new
   * @throws IllegalArgumentException if it cannot be defined; the message says why
   * @throws FullException if the journal has no room for it now
   */
  public boolean define(Region region) throws FullException {
    Journal kept = journal;
    if (kept == null) {
      return defineInMemory(region, false);
    }
    synchronized (kept) {
      if (region.registers() > DURABLE_REGISTERS_MAX) {
        throw new IllegalArgumentException(
            region.registers()
                + " registers are too many; a durable memory has at most "
                + DURABLE_REGISTERS_MAX
                + " in a region");
      }
      Value descriptor = Wire.encode(region);
      if (isDefined(region.id(), descriptor)) {
        return false; // needs no room
      }
      kept.reserve(descriptor.length());
      synchronized (kept.showing) {
        if (!defineInMemory(region, false)) {
          return false;
        }
        kept.put(
            definition(region.legalChange()), region.id(), sparseMark(region.id()), descriptor);
      }
      written.put(region.id(), new BitSet());
      return true;
    }
  }

  private synchronized boolean isDefined(int id, Value descriptor) {
    return Objects.equals(descriptor, descriptors.get(id));
  }

  private synchronized boolean defineInMemory(Region region, boolean wasSparse) {
    Value descriptor = Wire.encode(region);
    Value known = descriptors.get(region.id());
    if (known != null) {
      if (known.equals(descriptor)) {
        return false;
      }
      Region other = Wire.decodeRegionOrNull(known);
      throw new RegionConflictException(
          "region "
              + region.id()
              + " is defined already, and the new definition has other settings; the region was first defined as "
              + (other == null
                  ? "another region"
                  : other.name()
                      + " of "
                      + other.registers()
                      + " registers of "
                      + other.registerBytes()
                      + " bytes"));
    }
    if (region.registerBytes() > frameBytesMax - Wire.OPERATION_BYTES_MAX) {
      throw new IllegalArgumentException(
          "registers of "
              + region.registerBytes()
              + " bytes are too large; this host's setting frameBytesMax limits a register to "
              + (frameBytesMax - Wire.OPERATION_BYTES_MAX)
              + " bytes");
    }
    if (descriptors.size() >= regionsMax) {
      throw new IllegalArgumentException(
          "this memory holds at most "
              + regionsMax
              + " regions, and never frees one. Raise the host's regionsMax ('regions-max'), or use"
              + " Group.decisions, which needs no region for a decision");
    }
    long whole = region.registers() * (region.registerBytes() + REGISTER_BYTES);
    boolean reserved = !wasSparse && whole <= bytesMax - bytes;
    // The size of the table for a region in which only the last register was written.
    long now = reserved ? whole : region.registers() / 4L;
    if (now > bytesMax - bytes || (!reserved && region.words())) {
      throw new IllegalArgumentException(
          "a region of "
              + region.registers()
              + " registers is too large; this memory holds at most "
              + bytesMax
              + " bytes, and "
              + bytes
              + " of them are already taken");
    }
    if (!reserved) {
      @Nullable Counted[] grown = Arrays.copyOf(counted, Math.max(counted.length, region.id() + 1));
      grown[region.id()] = new Counted();
      counted = grown;
    }
    if (region.holdsHeartbeats()) {
      heartbeats.add(region.id());
    }
    table.define(region);
    descriptors.put(region.id(), descriptor);
    bytes += now;
    return true;
  }

  /** As {@link RegionTable#write(int, long, int, int, ByteBuffer, int, int)}. */
  public Outcome write(
      int process, long epoch, int region, int register, ByteBuffer source, int from, int length)
      throws FullException {
    Journal kept = journal;
    if (kept == null) {
      return writeInMemory(process, epoch, region, register, source, from, length);
    }
    Value value = Value.copyOf(source, from, length);
    // The journal has the same order as the memory. Its room is reserved before the memory changes,
    // because a value that others may have read must not be lost.
    synchronized (kept) {
      kept.reserve(value.length());
      // A write that changes nothing needs no record: a leader confirms each read by one. Its
      // answer still waits until the earlier record of this value is forced, as every answer does.
      boolean changes = !holds(region, register, value);
      synchronized (kept.showing) {
        Outcome outcome = writeInMemory(process, epoch, region, register, source, from, length);
        if (outcome == Outcome.ACK && changes) {
          keep(kept, region, register, value);
        }
        return outcome;
      }
    }
  }

  /** Whether a register has this small value. Looking at a large one would cost its storage. */
  private boolean holds(int region, int register, Value value) {
    return value.length() <= SMALL_BYTES
        && table.has(region, register)
        && table.peek(region, register).equals(value);
  }

  /** As {@link RegionTable#compareAndSwap}. */
  OptionalLong compareAndSwap(int process, int region, int register, long expected, long desired)
      throws FullException {
    Journal kept = journal;
    if (kept == null) {
      return table.compareAndSwap(process, region, register, expected, desired);
    }
    synchronized (kept) {
      kept.reserve(Long.BYTES);
      synchronized (kept.showing) {
        OptionalLong before = table.compareAndSwap(process, region, register, expected, desired);
        if (before.isPresent() && before.getAsLong() == expected) {
          keep(kept, region, register, Value.ofWord(desired));
        }
        return before;
      }
    }
  }

  /** As {@link RegionTable#changePermission}. */
  Outcome changePermission(int process, int region, Permission permission) throws FullException {
    Journal kept = journal;
    if (kept == null) {
      return table.changePermission(process, region, permission);
    }
    synchronized (kept) {
      Value encoded = Wire.encode(permission);
      kept.reserve(encoded.length());
      synchronized (kept.showing) {
        Outcome outcome = table.changePermission(process, region, permission);
        if (outcome == Outcome.ACK) {
          kept.put(Journal.PERMISSION, region, 0, encoded);
        }
        return outcome;
      }
    }
  }

  /** As {@link RegionTable#wish}. */
  OptionalLong wish(int process, int region, long epoch) throws FullException {
    Journal kept = journal;
    if (kept == null) {
      return table.wish(process, region, epoch);
    }
    synchronized (kept) {
      kept.reserve(Long.BYTES);
      synchronized (kept.showing) {
        long before = table.wished(process, region);
        OptionalLong now = table.wish(process, region, epoch);
        if (table.wished(process, region) > before) {
          kept.put(Journal.WISH, region, process, Value.ofWord(epoch));
        }
        return now;
      }
    }
  }

  private void keep(Journal kept, int region, int register, Value value) {
    if (heartbeats.contains(region)) {
      return; // They are of no use after a restart, and an idle group must not write to its disks.
    }
    kept.put(Journal.WRITE, region, register, value);
    if (value.length() > SMALL_BYTES) {
      newestRegion = region;
      newestRegister = register;
    }
    BitSet lacking = uncopied.get(region);
    if (lacking != null) {
      lacking.clear(register); // the new file has got this write too
    }
    written.computeIfAbsent(region, r -> new BitSet()).set(register);
  }

  private Outcome writeInMemory(
      int process, long epoch, int region, int register, ByteBuffer source, int from, int length)
      throws FullException {
    Counted found = counted(region);
    if (found == null || !table.has(region, register)) {
      return table.write(process, epoch, region, register, source, from, length);
    }
    // A counted region gets a value of its exact size, because reused storage may be larger.
    Value value = Value.copyOf(source, from, length);
    synchronized (found) {
      long more = growth(region, register, value);
      take(more);
      Outcome outcome = table.write(process, epoch, region, register, value);
      if (outcome == Outcome.ACK) {
        wrote(found, register);
      } else {
        take(-more);
      }
      return outcome;
    }
  }

  private @Nullable Counted counted(int region) {
    @Nullable Counted[] regions = counted;
    return region >= 0 && region < regions.length ? regions[region] : null;
  }

  /** By how much a counted region grows when that register gets that value. */
  private long growth(int region, int register, Value value) {
    Counted found = counted(region);
    if (found == null || !table.has(region, register)) {
      return 0;
    }
    Value before = table.peek(region, register);
    return value.length()
        - before.length()
        + (before.isBottom() ? REGISTER_BYTES : 0)
        + (found.pages.get(register / PAGE) ? 0 : PAGE_BYTES);
  }

  private static void wrote(@Nullable Counted region, int register) {
    if (region != null) {
      region.pages.set(register / PAGE);
    }
  }

  private synchronized void take(long more) throws FullException {
    if (more > bytesMax - bytes) {
      throw new FullException(
          "the memory is full: it holds " + bytes + " bytes, and its limit is " + bytesMax);
    }
    bytes += more;
  }
}
