package org.remora.memory;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The regions of one memory with their permissions and registers. All memories that are implemented
 * in software use this class for their permission check. A backend passes each operation here, with
 * the authenticated number of the requesting process, and returns the result.
 *
 * <p>Thread-safe. Each operation locks only its own region, so that operations on different regions
 * do not wait for each other. Input may come from a Byzantine process: an operation on a region or
 * register that does not exist, or with a value that the register cannot hold, is refused like a
 * forbidden operation. Regions are looked up by id; a process's own description of a region is
 * never trusted.
 */
public final class RegionTable {
  private static final Value[] NO_VALUES = {};

  /** The tag of an operation that has none; no region is ever in such an epoch. */
  public static final long UNTAGGED = -1;

  /** Whether permissions have an effect. */
  public enum Enforcement {
    /** Permissions are checked. */
    ENFORCED,
    /**
     * Every access is allowed and every change of permission acknowledged, as in plain shared
     * memory. Algorithms that decide in two delays are unsafe on it. It serves only to test that
     * checkers notice that.
     */
    IGNORED
  }

  private final Enforcement enforcement;

  /** In the order of their ids, which may be far apart. Replaced under this object's lock. */
  private volatile State[] regions = {};

  /** An empty table that enforces permissions. */
  public RegionTable() {
    this(Enforcement.ENFORCED);
  }

  /** An empty table. */
  public RegionTable(Enforcement enforcement) {
    this.enforcement = Objects.requireNonNull(enforcement);
  }

  /**
   * Adds a region in its initial state.
   *
   * @throws RegionConflictException if there is one of the same id
   */
  public synchronized void define(Region region) {
    State[] old = regions;
    int place = placeOf(old, region.id());
    if (place < old.length && old[place].region.id() == region.id()) {
      throw new RegionConflictException(
          "region "
              + region.id()
              + " is defined already, under the name "
              + old[place].region.name());
    }
    State[] grown = Arrays.copyOf(old, old.length + 1);
    System.arraycopy(old, place, grown, place + 1, old.length - place);
    grown[place] = new State(region);
    regions = grown;
  }

  /** The number of regions with a lower id. */
  private static int placeOf(State[] all, int id) {
    int low = 0;
    for (int high = all.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (all[middle].region.id() < id) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Reads a register for {@code process}; null is a nak. */
  public @Nullable Value read(int process, int region, int register) {
    return read(process, UNTAGGED, region, register);
  }

  /** As {@link #read(int, int, int)}, tagged with {@code epoch}. */
  public @Nullable Value read(int process, long epoch, int region, int register) {
    State state = find(region, register, 1);
    if (state == null) {
      return null;
    }
    synchronized (state) {
      return mayRead(state, process, epoch) ? state.registers.get(register) : null;
    }
  }

  /** Reads {@code count} registers from {@code first} on for {@code process}; null is a nak. */
  public @Nullable List<Value> readRange(int process, int region, int first, int count) {
    return readRange(process, UNTAGGED, region, first, count);
  }

  /** As {@link #readRange(int, int, int, int)}, tagged with {@code epoch}. */
  public @Nullable List<Value> readRange(
      int process, long epoch, int region, int first, int count) {
    State state = find(region, first, count);
    if (state == null) {
      return null;
    }
    Value[] values = new Value[count];
    synchronized (state) {
      if (!mayRead(state, process, epoch)) {
        return null;
      }
      for (int i = 0; i < count; i++) {
        values[i] = state.registers.get(first + i);
      }
    }
    return Collections.unmodifiableList(Arrays.asList(values));
  }

  /**
   * As {@link #readRange(int, long, int, int, int)}, for a host that only sends the values. Their
   * storage stays reusable for later writes.
   */
  public @Nullable Loan borrowRange(int process, long epoch, int region, int first, int count) {
    State state = find(region, first, count);
    if (state == null) {
      return null;
    }
    Value[] values = new Value[count];
    synchronized (state) {
      if (!mayRead(state, process, epoch)) {
        return null;
      }
      state.registers.lend(first, values);
    }
    return new Loan(state, values);
  }

  /**
   * The values of a range, borrowed from the table. They are valid only until {@link #close}: after
   * that, writes may change their bytes. Used by one thread at a time.
   */
  public static final class Loan implements AutoCloseable {
    private final State state;
    private Value[] values;

    private Loan(State state, Value[] values) {
      this.state = state;
      this.values = values;
    }

    /** The number of values; 0 once the loan is closed. */
    public int size() {
      return values.length;
    }

    /** The value at {@code index}, from 0. */
    public Value get(int index) {
      return values[index];
    }

    /** Replaces old values by ⊥, as {@link Memory#readRangeFrom} allows. */
    public void omitBelow(long least) {
      for (int i = 0; i < values.length; i++) {
        Value value = values[i];
        if (value.length() >= Long.BYTES && Long.compareUnsigned(value.longAt(0), least) < 0) {
          values[i] = Value.BOTTOM;
        }
      }
    }

    /** Gives the values back. Without effect the second time. */
    @Override
    public void close() {
      if (values.length > 0) {
        values = NO_VALUES;
        synchronized (state) {
          state.registers.giveBack();
        }
      }
    }
  }

  /** Writes a register for {@code process}. */
  public Outcome write(int process, int region, int register, Value value) {
    return write(process, UNTAGGED, region, register, value);
  }

  /** As {@link #write(int, int, int, Value)}, tagged with {@code epoch}. */
  public Outcome write(int process, long epoch, int region, int register, Value value) {
    State state = find(region, register, 1);
    if (state == null || !state.holds(value)) {
      return Outcome.NAK;
    }
    // One lock covers the check and the access, so that no write takes effect after a revocation: a
    // write that passed the check earlier has landed by the time the revocation gets the lock.
    synchronized (state) {
      if (!mayWrite(state, process, epoch, register)) {
        return Outcome.NAK;
      }
      state.registers.set(register, value);
      return Outcome.ACK;
    }
  }

  /**
   * As {@link #write(int, long, int, int, Value)}, with a copy of the {@code length} bytes of
   * {@code source} from index {@code from} on. The copy reuses the register's storage where
   * possible.
   *
   * @throws IndexOutOfBoundsException if the bytes are not all there
   */
  public Outcome write(
      int process, long epoch, int region, int register, ByteBuffer source, int from, int length) {
    Objects.checkFromIndexSize(from, length, source.limit());
    State state = find(region, register, 1);
    if (state == null || !state.holds(length)) {
      return Outcome.NAK;
    }
    synchronized (state) { // one lock for the check and the access, as above
      if (!mayWrite(state, process, epoch, register)) {
        return Outcome.NAK;
      }
      state.registers.copyIn(register, source, from, length);
      return Outcome.ACK;
    }
  }

  /** Compares and swaps a word for {@code process} and returns the word before; empty is a nak. */
  public OptionalLong compareAndSwap(
      int process, int region, int register, long expected, long desired) {
    State state = find(region, register, 1);
    if (state == null || !state.region.words()) {
      return OptionalLong.empty();
    }
    synchronized (state) {
      if (!mayRead(state, process, UNTAGGED) || !mayWrite(state, process, UNTAGGED, register)) {
        return OptionalLong.empty();
      }
      long before = state.registers.get(register).word();
      if (before == expected) {
        state.registers.set(register, Value.ofWord(desired));
      }
      return OptionalLong.of(before);
    }
  }

  /** Changes a permission for {@code process}, if the region's policy lets it. */
  public Outcome changePermission(int process, int region, Permission permission) {
    State state = find(region, 0, 1);
    if (state == null) {
      return Outcome.NAK;
    }
    synchronized (state) {
      if (enforcement == Enforcement.ENFORCED
          && !state.region.legalChange().isLegal(process, state.permission, permission)) {
        return Outcome.NAK;
      }
      state.permission = permission;
      return Outcome.ACK;
    }
  }

  /**
   * Records that {@code process} wishes for {@code epoch}, and returns the region's current epoch.
   * Empty is a nak: the region has no fence, or the process is not one of the fence's.
   */
  public OptionalLong wish(int process, int region, long epoch) {
    State state = find(region, 0, 1);
    if (state == null) {
      return OptionalLong.empty();
    }
    synchronized (state) {
      return state.fence == null ? OptionalLong.empty() : state.fence.wish(process, epoch);
    }
  }

  /**
   * Records that a process misses earlier contents of a region with a fence ({@link
   * Memory#retire}). Returns whether more processes have done so than may lie; the count then
   * begins again. Fewer must not suffice, or a liar could retire every memory.
   */
  public boolean confirmsRollback(int process, int region) {
    State state = find(region, 0, 1);
    if (state == null) {
      return false;
    }
    synchronized (state) {
      return state.fence != null && state.fence.confirmsRollback(process);
    }
  }

  /** The highest epoch that a process has wished for; 0 if the region has no fence for it. */
  public long wished(int process, int region) {
    State state = find(region, 0, 1);
    if (state == null || state.fence == null) {
      return 0;
    }
    synchronized (state) {
      return state.fence.wished(process);
    }
  }

  /**
   * The epoch that a region is in now, for checkers.
   *
   * @throws IllegalArgumentException if there is no such region, or it has no fence
   */
  public long epoch(int region) {
    State state = find(region, 0, 1);
    if (state == null || state.fence == null) {
      throw new IllegalArgumentException(
          "region " + region + " does not exist or does not have the policy LegalChange.Fenced");
    }
    synchronized (state) {
      return state.fence.epoch;
    }
  }

  /** Whether there is such a register. */
  public boolean has(int region, int register) {
    return find(region, register, 1) != null;
  }

  /**
   * The permission of a region now, for checkers and traces.
   *
   * @throws IllegalArgumentException if there is no such region
   */
  public Permission permission(int region) {
    State state = stateOf(region);
    synchronized (state) {
      return state.permission;
    }
  }

  /**
   * The current content of a register, regardless of permissions, for checkers and for hosts.
   *
   * @throws IllegalArgumentException if there is no such register
   */
  public Value peek(int region, int register) {
    State state = stateOf(region, register);
    synchronized (state) {
      return state.registers.get(register);
    }
  }

  /** The length of what {@link #peek} returns. A later write can still reuse its storage. */
  public int length(int region, int register) {
    State state = stateOf(region, register);
    synchronized (state) {
      return state.registers.length(register);
    }
  }

  private State stateOf(int region) {
    State state = find(region, 0, 1);
    if (state == null) {
      throw new IllegalArgumentException("this memory has no region " + region);
    }
    return state;
  }

  private State stateOf(int region, int register) {
    State state = find(region, register, 1);
    if (state == null) {
      throw new IllegalArgumentException(
          "this memory has no register " + register + " of region " + region);
    }
    return state;
  }

  /**
   * Restores the content of a register, regardless of permissions: for hosts that recover their
   * state.
   *
   * @throws IllegalArgumentException if there is no such register, or it cannot hold that
   */
  public void restore(int region, int register, Value value) {
    State state = stateOf(region, register);
    if (!state.holds(value)) {
      throw new IllegalArgumentException(
          "register " + register + " of region " + region + " cannot hold the value " + value);
    }
    synchronized (state) {
      state.registers.set(register, value);
    }
  }

  /**
   * Sets a register to ⊥, regardless of permissions: for the copy of a register that is torn.
   *
   * @throws IllegalArgumentException if there is no such register, or it is a word
   */
  public void erase(int region, int register) {
    State state = find(region, register, 1);
    if (state == null || state.region.words()) {
      throw new IllegalArgumentException(
          "register " + register + " of region " + region + " cannot be erased");
    }
    synchronized (state) {
      state.registers.set(register, Value.BOTTOM);
    }
  }

  /**
   * Restores the permission of a region, regardless of its policy: for hosts that recover their
   * state.
   *
   * @throws IllegalArgumentException if there is no such region
   */
  public void restore(int region, Permission permission) {
    State state = stateOf(region);
    Objects.requireNonNull(permission);
    synchronized (state) {
      state.permission = permission;
    }
  }

  private @Nullable State find(int region, int first, int count) {
    State[] current = regions;
    int place = placeOf(current, region);
    if (place == current.length) {
      return null;
    }
    State state = current[place];
    if (state.region.id() != region
        || first < 0
        || count < 1
        || count > state.region.registers()
        || first > state.region.registers() - count) {
      return null;
    }
    return state;
  }

  private boolean mayRead(State state, int process, long epoch) {
    return enforcement == Enforcement.IGNORED
        || (state.permission.mayRead(process) && state.isIn(epoch));
  }

  private boolean mayWrite(State state, int process, long epoch, int register) {
    return enforcement == Enforcement.IGNORED
        || (state.permission.mayWrite(process)
            && state.isIn(epoch)
            && (state.fence == null
                || state.fence.policy.owns(process, register, state.region.registers())));
  }

  /** The epoch of a region, and the wishes that determine it. Guarded by its region's lock. */
  private static final class Fence {
    final LegalChange.Fenced policy;

    /** By process, from 1, the highest epoch that it has wished for. */
    private final long[] wishes;

    long epoch;

    /** The processes that have reported a rollback. */
    private ProcessSet witnesses = ProcessSet.none();

    Fence(LegalChange.Fenced policy) {
      this.policy = policy;
      wishes = new long[policy.processes() + 1];
    }

    boolean confirmsRollback(int process) {
      if (process < 1 || process > policy.processes()) {
        return false;
      }
      ProcessSet all = witnesses.union(ProcessSet.of(process));
      boolean confirmed = all.size() > policy.faults();
      witnesses = confirmed ? ProcessSet.none() : all;
      return confirmed;
    }

    long wished(int process) {
      return process >= 1 && process < wishes.length ? wishes[process] : 0;
    }

    OptionalLong wish(int process, long wished) {
      if (process < 1 || process > policy.processes()) {
        return OptionalLong.empty();
      }
      if (wished > wishes[process]) {
        wishes[process] = wished;
        long[] ascending = wishes.clone();
        Arrays.sort(ascending);
        // The (f+1)-th largest wish: f Byzantine processes alone cannot change the epoch. It never
        // falls, because no wish does.
        epoch = ascending[ascending.length - 1 - policy.faults()];
      }
      return OptionalLong.of(epoch);
    }
  }

  /** A region's permission and registers, guarded by this object's lock. */
  private static final class State {
    final Region region;
    final Registers registers;
    final @Nullable Fence fence;
    Permission permission;

    State(Region region) {
      this.region = region;
      registers = new Registers(region);
      permission = region.initial();
      fence = region.legalChange() instanceof LegalChange.Fenced policy ? new Fence(policy) : null;
    }

    /** Whether an operation with that tag may be done now. */
    boolean isIn(long epoch) {
      return epoch == (fence == null ? UNTAGGED : fence.epoch);
    }

    boolean holds(Value value) {
      return !value.isBottom() && holds(value.length());
    }

    boolean holds(int length) {
      return region.words() ? length == Long.BYTES : length <= region.registerBytes();
    }
  }
}
