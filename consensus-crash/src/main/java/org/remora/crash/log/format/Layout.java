package org.remora.crash.log.format;

import org.remora.crash.log.LogSettings;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.registers.OwnSlot;

/**
 * The registers of the log's region, the same at every memory. All processes may read. Only one
 * process may write at a time, and any process can acquire that permission. The region has a slot
 * for the {@link Promise} of each of the n processes, followed by a ring buffer with S positions
 * for entries. The diagram shows register numbers.
 *
 * <pre>
 *   0        2                2n      2n + 2              2n + 2S
 *   +--------+--------+-------+--------+--------+---------+
 *   | p1's   | p2's   |  ...  | A    B | A    B |  ...    |
 *   | slot   | slot   |       | pos. 0 | pos. 1 |         |
 *   +--------+--------+-------+--------+--------+---------+
 * </pre>
 *
 * <p>A slot has two registers, which its owner writes alternately. A position of the ring has two
 * registers as well, A and B. So an entry can be written again, under a higher proposal number,
 * without overwriting its present copy. This matters at a memory whose writes are not atomic:
 * there, an interrupted write leaves its register half-written for good. Index i is stored at
 * position i mod S.
 */
public final class Layout {
  /**
   * The distance between the region ids of two generations of a log. The ids between them belong to
   * other logs.
   */
  public static final int GENERATION_IDS = 4096;

  /** The highest generation that a log can reach. */
  public static final int GENERATION_MAX = Region.ID_MAX / GENERATION_IDS - 1;

  /** The definition that every memory must hold. */
  public final Region region;

  /** How many processes have a slot. */
  public final int processes;

  /** S: the number of positions in the ring. */
  public final int positions;

  /**
   * D, at least R: how far the newest entry at a memory can be ahead of a replica while nothing
   * that the replica misses is overwritten there. If an entry is further ahead, missing ones may be
   * overwritten.
   */
  public final int reach;

  private final int slots;

  /** The layout of the log's first region. */
  public Layout(LogSettings settings, int machine) {
    this(settings, machine, 0);
  }

  /**
   * The layout of the region of any generation.
   *
   * @param machine how many processes the machine has; the settings may give slots to fewer
   */
  public Layout(LogSettings settings, int machine, int generation) {
    processes = processesOf(settings, machine);
    positions = 2 * settings.ring();
    reach = positions - settings.window();
    slots = OwnSlot.REGISTERS * processes;
    region =
        Region.of(
                id(settings) + generation * GENERATION_IDS,
                "log",
                slots + 2 * positions,
                Math.max(Promise.BYTES, Entry.HEADER_BYTES + settings.entryBytes()),
                Permission.soleWriter(1, processes),
                new LegalChange.SoleWriterForOneself(processes))
            .withNotation(value -> {
              Promise promise = Promise.decode(value);
              Entry entry = Entry.decode(value);
              return String.valueOf(promise != null ? promise : entry);
            });
  }

  /** The id of a log's first region, and of its channel. */
  public static int id(LogSettings settings) {
    return 2 * settings.number();
  }

  /** How many processes of a machine with so many have a slot in the log. */
  public static int processesOf(LogSettings settings, int machine) {
    return settings.processes() == 0 ? machine : settings.processes();
  }

  /** How many registers come before the ring. */
  public int slotRegisters() {
    return slots;
  }

  /** The first of the two registers of a process's slot. */
  public int slotOf(int process) {
    return OwnSlot.REGISTERS * (process - 1);
  }

  /** The position of an index in the ring, from 0. */
  public int position(long index) {
    return (int) (index % positions);
  }

  /** Register A of an index; B is the next. */
  public int registerOf(long index) {
    return slots + 2 * position(index);
  }

  /**
   * The register in which the first leader announces the log's identity, as one word. It is the
   * last one that entries overwrite. Readers of the ring take so short a value for an empty
   * register.
   */
  public int identityRegister() {
    return registerOf(positions) + 1;
  }

  /** How many entries from {@code index} on are adjacent in the region, at most {@code max}. */
  public int inARow(long index, int max) {
    return Math.min(max, positions - position(index));
  }
}
