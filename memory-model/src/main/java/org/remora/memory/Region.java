package org.remora.memory;

import java.util.Objects;
import java.util.function.Function;

/**
 * Describes a region: a named set of registers in one memory that share one permission. The
 * memory's host defines the region from this descriptor. A process passes the same descriptor to
 * the operations of {@link Memory} to address the region. When the host executes an operation, it
 * looks the region up by {@link #id} and uses its own stored definition. It does not trust the
 * other fields of the process's descriptor.
 *
 * @param id the number of the region, unique in its memory, at least 0, and small: hosts keep an
 *     array of regions
 * @param name the region's name in traces
 * @param registers the number of registers, numbered from 0
 * @param registerBytes the largest content of one register, in bytes
 * @param words true if every register is a 64-bit number that starts at 0 and supports
 *     compare-and-swap
 * @param initial the permission at the start
 * @param legalChange the policy that says which changes of the permission are allowed
 * @param notation the text form of a register's content, for traces
 */
public record Region(
    int id,
    String name,
    int registers,
    int registerBytes,
    boolean words,
    Permission initial,
    LegalChange legalChange,
    Function<Value, String> notation) {
  /** The largest {@link #id}. */
  public static final int ID_MAX = (1 << 20) - 1;

  /**
   * Checks the numbers.
   *
   * @throws IllegalArgumentException if one is out of its range
   */
  public Region {
    Objects.requireNonNull(name);
    Objects.requireNonNull(initial);
    Objects.requireNonNull(legalChange);
    Objects.requireNonNull(notation);
    if (id < 0 || id > ID_MAX) {
      throw new IllegalArgumentException("region id " + id + " is not in 0.." + ID_MAX);
    }
    if (registers < 1 || registerBytes < 1) {
      throw new IllegalArgumentException(
          "a region needs at least one register of at least one byte, not "
              + registers
              + " registers of size "
              + registerBytes);
    }
    if (words && registerBytes != Long.BYTES) {
      throw new IllegalArgumentException(
          "a region for atomic 64-bit words needs 8-byte registers, not " + registerBytes);
    }
    if (legalChange instanceof LegalChange.Fenced fence && registers % fence.processes() != 0) {
      throw new IllegalArgumentException(
          registers
              + " registers cannot be divided into "
              + fence.processes()
              + " equal shares; the policy LegalChange.Fenced needs one share for each process");
    }
  }

  /**
   * Whether this is one of the failure detector's two regions: words with the id 0 and the name
   * "heartbeats", or with {@link #ID_MAX} and "heartbeats of everybody". A durable memory does not
   * write them to its disk, since a missing heartbeat only delays a suspicion. Writing them would
   * keep the disks of an idle group busy, and delay appends.
   */
  public boolean holdsHeartbeats() {
    return words
        && (id == 0
            ? name.equals("heartbeats")
            : id == ID_MAX && name.equals("heartbeats of everybody"));
  }

  /** A region of registers of up to {@code registerBytes} bytes, initially ⊥. */
  public static Region of(
      int id,
      String name,
      int registers,
      int registerBytes,
      Permission initial,
      LegalChange legalChange) {
    return new Region(
        id, name, registers, registerBytes, false, initial, legalChange, Value::toString);
  }

  /** A region of words, initially 0. */
  public static Region ofWords(
      int id, String name, int registers, Permission initial, LegalChange legalChange) {
    return new Region(
        id,
        name,
        registers,
        Long.BYTES,
        true,
        initial,
        legalChange,
        value -> Long.toString(value.word()));
  }

  /**
   * A region with a {@linkplain LegalChange.Fenced fence}, which all processes read. Each process
   * writes {@code registersEach} registers, initially ⊥: process p those from (p − 1) ·
   * registersEach on.
   *
   * @param faults how many of the processes may be Byzantine
   */
  public static Region fenced(
      int id, String name, int processes, int faults, int registersEach, int registerBytes) {
    return of(
        id,
        name,
        Math.multiplyExact(processes, registersEach),
        registerBytes,
        Permission.open(processes),
        new LegalChange.Fenced(processes, faults));
  }

  /** This region with another notation for traces. */
  public Region withNotation(Function<Value, String> other) {
    return new Region(id, name, registers, registerBytes, words, initial, legalChange, other);
  }

  /**
   * Checks that this region has a fence.
   *
   * @throws IllegalArgumentException if it has none
   */
  public void checkFenced() {
    if (!(legalChange instanceof LegalChange.Fenced)) {
      throw new IllegalArgumentException(
          "this operation needs a region with the permission policy LegalChange.Fenced, but region "
              + name
              + " has another policy");
    }
  }

  /**
   * Checks that the registers are 8-byte words, as compare-and-swap requires.
   *
   * @throws IllegalArgumentException if they are not
   */
  public void checkWords() {
    if (!words) {
      throw new IllegalArgumentException(
          name + " does not support compare-and-swap: its registers are not 8-byte words");
    }
  }

  /**
   * Checks that {@code count} registers from {@code first} on exist.
   *
   * @throws IndexOutOfBoundsException if they do not
   */
  public void checkRegisters(int first, int count) {
    Objects.checkFromIndexSize(first, count, registers);
    if (count < 1) {
      throw new IndexOutOfBoundsException("a range of registers must not be empty");
    }
  }

  /**
   * Whether {@code value} may be written to a register: it is not ⊥, not too large, and a word
   * where one is needed.
   */
  public boolean holds(Value value) {
    return !value.isBottom()
        && value.length() <= registerBytes
        && (!words || value.length() == Long.BYTES);
  }

  /**
   * Checks that {@code value} may be written to a register, so that a caller gets a clear error
   * before anything is sent.
   *
   * @throws IllegalArgumentException if it is ⊥, too large, or not a word where one is needed
   */
  public void checkValue(Value value) {
    if (value.isBottom()) {
      throw new IllegalArgumentException(
          "⊥ cannot be written: that value marks a register that was never written");
    }
    if (!holds(value)) {
      throw new IllegalArgumentException(
          "a value of %s bytes does not fit; a register of region %s holds %s%s"
              .formatted(value.length(), name, words ? "exactly " : "at most ", registerBytes));
    }
  }
}
