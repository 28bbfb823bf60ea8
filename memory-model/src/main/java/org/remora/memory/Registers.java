package org.remora.memory;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The registers of one region in a {@link RegionTable}. Not thread-safe: the table locks the
 * region.
 *
 * <p>A write can reuse the storage of the value that it replaces. Without that, every entry of a
 * log's ring buffer would be a new array that lives long, and the garbage collector would stop the
 * host to copy the whole ring again and again.
 *
 * <p>A value must never change while a caller holds it. Callers obtain values in two ways: {@link
 * #get} returns a value that the caller may keep for ever, and {@link #lend} returns values that
 * the caller must give back. So the storage of a value is reused only if three conditions hold:
 * this class has allocated the storage, {@code get} has never returned that value, and all lent
 * values have been given back.
 */
final class Registers {
  private static final int PAGE_SHIFT = 5;
  private static final int PAGE = 1 << PAGE_SHIFT;

  /**
   * Storage is reused only while all storage is at most this many times as large as the contents.
   * Otherwise rare large values would leave large storage in every register.
   */
  private static final int STORAGE_FACTOR_MAX = 3;

  private static final Value ZERO_WORD = Value.ofWord(0);

  private final int count;
  private final Value initial;

  /**
   * The registers in pages, up to the highest page written so far; a null page or register has the
   * initial content. So a large region with few used registers takes little space.
   */
  private @Nullable Value[] @Nullable [] pages = new Value[0][];

  /** One bit for each register, and so one number for each page: its storage may be reused. */
  private int[] reusable = new int[0];

  /** How many loans are open. */
  private int loans;

  /** The bytes of all values, and of their storage. */
  private long contentBytes;

  private long storageBytes;

  Registers(Region region) {
    count = region.registers();
    initial = region.words() ? ZERO_WORD : Value.BOTTOM;
  }

  /** The content of a register, which the caller may keep. */
  Value get(int register) {
    share(register);
    return peek(register);
  }

  int length(int register) {
    return peek(register).length();
  }

  /**
   * Fills an array with the contents from a register on. They are valid until {@link #giveBack}.
   */
  void lend(int first, Value[] values) {
    for (int i = 0; i < values.length; i++) {
      values[i] = peek(first + i);
    }
    loans++;
  }

  /** Ends one loan. */
  void giveBack() {
    loans--;
  }

  /** Sets a register to a value that others may hold. */
  void set(int register, Value value) {
    put(register, value);
    share(register);
  }

  /** Sets a register to a copy of bytes from a buffer. */
  void copyIn(int register, ByteBuffer source, int from, int length) {
    Value before = peek(register);
    int page = register >> PAGE_SHIFT;
    boolean reuses =
        loans == 0
            && page < reusable.length
            && (reusable[page] & bit(register)) != 0
            && length <= before.capacity()
            && storageBytes <= STORAGE_FACTOR_MAX * (contentBytes - before.length() + length);
    put(
        register,
        reuses ? before.overwrite(source, from, length) : Value.copyOf(source, from, length));
    if (page >= reusable.length) {
      reusable = Arrays.copyOf(reusable, pages.length);
    }
    reusable[page] |= bit(register);
  }

  private void share(int register) {
    int page = register >> PAGE_SHIFT;
    if (page < reusable.length) {
      reusable[page] &= ~bit(register);
    }
  }

  private void put(int register, Value value) {
    @Nullable Value[] page = page(register);
    Value before = page[register & (PAGE - 1)];
    page[register & (PAGE - 1)] = value;
    contentBytes += value.length() - (before == null ? 0 : before.length());
    storageBytes += value.capacity() - (before == null ? 0 : before.capacity());
  }

  private static int bit(int register) {
    return 1 << (register & (PAGE - 1));
  }

  private Value peek(int register) {
    int page = register >> PAGE_SHIFT;
    @Nullable Value[] found = page < pages.length ? pages[page] : null;
    Value value = found == null ? null : found[register & (PAGE - 1)];
    return value != null ? value : initial;
  }

  /** The page of a register; allocates it if necessary. */
  private @Nullable Value[] page(int register) {
    int page = register >> PAGE_SHIFT;
    if (page >= pages.length) {
      int most = ((count - 1) >> PAGE_SHIFT) + 1;
      pages = Arrays.copyOf(pages, (int) Math.min(most, Math.max(page + 1L, 2L * page)));
    }
    @Nullable Value[] found = pages[page];
    if (found == null) {
      found = new Value[Math.min(PAGE, count - (page << PAGE_SHIFT))];
      pages[page] = found;
    }
    return found;
  }
}
