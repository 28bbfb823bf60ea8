package org.remora.crash.log;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.OwnSlot;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Writes the leader's log entries to one memory, in the order of their indices. Before it writes,
 * the leader must <em>take over</em> the memory: it acquires the write permission, and reads what
 * earlier leaders have written. Used on the event loop only.
 *
 * <p>The memory holds a ring buffer with S <em>positions</em> for entries. Entry i is stored at
 * position i mod S, so entry i + S overwrites it ({@link Layout}). Apart from the ring, the memory
 * holds the latest {@link Promise} of each process. A promise consists of a proposal number and a
 * <em>start index</em>, {@link Promise#from}. The leader writes to this memory from the start index
 * on; all earlier entries are decided. If the leader skips entries at a slow memory, it first
 * writes a new promise with a higher start index.
 *
 * <p>At most W entries (the window) are in flight: a leader submits entry i only when the memory
 * has acknowledged all entries from the start index to i − W. The ring has at least 2W positions.
 * The example throughout this comment has S = 8 and W = 2. There, entry 9 overwrites entry 1, and
 * is submitted only after entry 7 was acknowledged.
 *
 * <p>Let c be the last entry that a new leader knows to be decided. The new leader needs the
 * entries from c + 1 on. An earlier leader overwrites entry c + 1 when it writes entry c + 1 + S.
 * Let k = c + 1 + S − W, which is W entries before that one. In the example, c = 0 and k = 7.
 * Because of the window, the memory must acknowledge entry k before the overwriting begins. The
 * only exception is an earlier leader whose start index is above k. Entry k is thus a warning sign:
 * if the memory has reached it, entries that the new leader needs may be overwritten. The new
 * leader is then <em>behind</em>, and must give up.
 *
 * <p>A new leader takes over as follows:
 *
 * <pre>
 * 1. wait until this process's operations from when it last led have all ended at this memory
 * 2. change the permission, so that this process is the sole writer
 * 3. read the following; the reads may run in parallel, but are evaluated in this order:
 *    a. the promises of all processes
 *         give up if one has the new leader's proposal number or a higher one
 *         give up as behind if one has a start index above k
 *    b. the W + 1 positions of the entries k − 1 to k + W − 1 (in the example: 6, 7 and 8)
 *         give up as behind if one holds entry k or a later entry
 *    c. the ring from index c + 1 on, until W entries in a row are missing
 *         count a missing entry only at or after the highest start index found in step 3a
 *         give up if an entry has the new leader's proposal number or a higher one
 * 4. write its own promise, with the start index c + 1; give up if the memory refuses the write
 * </pre>
 *
 * <p>The promise is written last, for two reasons. First, its acknowledgement shows that nobody
 * else had the permission meanwhile. So the content did not change while it was read, and no
 * half-done write can have hidden an entry that this memory had acknowledged to an earlier leader.
 * Second, the write settles the order of rivals. If a rival with a lower proposal number acquires
 * the permission later, it finds this promise. If a rival with a higher number completed its
 * takeover earlier, either step 3a reads the rival's promise, or the memory refuses step 4.
 *
 * <p><b>Claim 1:</b> the takeover finds every entry that is not overwritten. Suppose that an
 * earlier leader wrote entries to this memory. It had at most W entries in flight. So between its
 * start index and its highest entry, no W entries in a row are missing. Step 3c therefore does not
 * stop before that highest entry.
 *
 * <p><b>Claim 2:</b> if an earlier leader has overwritten an entry after c, the new leader sees
 * that it is behind. If the earlier leader's start index is above k, step 3a shows this. Otherwise
 * the memory acknowledged entry k before the overwriting began. It remains to show that step 3b
 * finds entry k or a later entry.
 *
 * <p>The difficulty is that an interrupted write can leave a position half-written, or
 * <em>torn</em>, so that it holds no readable entry. At most W positions in a row are torn,
 * starting at the lowest unacknowledged index. There are three cases:
 *
 * <ul>
 *   <li>The position of entry k is not torn. Then it holds entry k or a later entry. In the
 *       example, it holds entry 7, or 15, or 23, and so on.
 *   <li>The position of entry k is torn, but one of the next W − 1 positions is not. Entry k itself
 *       was acknowledged, so the interrupted write was that of entry k + S or a later entry. Before
 *       that write began, the memory had acknowledged all entries from k to k + S − W. These
 *       include the W − 1 entries after k, because S is at least 2W. So the position that is not
 *       torn holds an entry later than k. In the example, the write of entry 15 has torn the
 *       position of entry 7. Entries 7 to 13 were acknowledged before that, so step 3b finds entry
 *       8 or a later one.
 *   <li>The position of entry k and the next W − 1 positions are all torn. The torn positions start
 *       at the lowest unacknowledged index. So the position before them, that of entry k − 1, holds
 *       the last entry below that index, which was acknowledged. As in the second case, the first
 *       interrupted write was that of entry k + S or a later entry. So the position of entry k − 1
 *       holds entry k + S − 1 or a later one. In the example, the writes of entries 15 and 16 have
 *       torn the positions of entries 7 and 8. Step 3b finds entry 14 at the position of entry 6,
 *       as the diagram shows.
 * </ul>
 *
 * <pre>
 * position          0     1   2   3   4   5   6   7
 * entry held        torn  9   10  11  12  13  14  torn
 * read in step 3b   x                         x   x
 * </pre>
 *
 * <p>In each case step 3b finds entry k or a later entry. So the new leader sees that it is behind.
 *
 * <p>If the connection breaks, an operation ends with {@link Outcome#UNKNOWN} and is submitted
 * again. That outcome guarantees that the first submission has either taken effect already or never
 * will. This process also has no other write in flight to the same place in the memory, so the
 * retry is safe.
 */
final class MemoryReplicator {
  /** The replica, as far as this part needs it. */
  interface Owner extends LogContext {
    /** The log's first region, if the log has left it; see {@link Resizing#left}. */
    @Nullable Layout regionLeft();

    /** The present sizes of the log. */
    Shape shape();
  }

  private static final int CHUNK = 128;

  private final Owner core;
  private final Memory memory;
  private final Layout layout;
  private final LogRules rules;
  private final int self;
  private final int window;
  private final int holes;
  private final int reach;

  /** How many operations are in flight. */
  private int inFlight;

  /**
   * How many operations have ended. The other two are from the last call of {@link #isSilent}:
   * whether any operation was in flight, and how many had ended.
   */
  private long answers;

  private boolean inFlightSeen;
  private long answersSeen;

  /** The first step of the next term, which waits for the last operation of the previous one. */
  private @Nullable Runnable waiting;

  /** The term that uses this replicator, or used it last. */
  private @Nullable LeaderTerm term;

  /**
   * The result of the takeover, by ring position: the index found there, and the register that has
   * its newest content.
   */
  private final long[] foundIndex;

  private final byte[] foundRegister;

  /** The register of this process's slot to write next: never the one with the newest promise. */
  private int slotNext;

  private boolean slotBusy;

  /** The number of the last probe asked for, and of the last begun. */
  private long probeWanted;

  private long probeBegun;

  /** The number of the last probe that was reported to the term as acknowledged. */
  private long probeTold;

  private boolean streaming;

  /** The value of "from" in this process's slot here. */
  private long from;

  /** All of [from, low) are acknowledged here. */
  private long low;

  /** The next index to write here. */
  private long next;

  /** One for each index of the window. */
  private final Cell[] cells;

  MemoryReplicator(Owner core, Memory memory) {
    this.core = core;
    this.memory = memory;
    layout = core.layout();
    rules = core.rules();
    self = core.process().self();
    window = rules.windowAt(core.settings().window());
    holes = rules.holes(core.settings().window());
    reach = core.settings().reach();
    foundIndex = new long[layout.positions];
    foundRegister = new byte[layout.positions];
    cells = new Cell[Integer.highestOneBit(2 * window - 1)];
    for (int i = 0; i < cells.length; i++) {
      cells[i] = new Cell();
    }
  }

  /** A write of an entry in flight; reused for later entries. */
  private final class Cell implements Memory.Completion {
    private long index;
    private boolean acked;
    private int register;
    private Value value = Value.EMPTY;

    void submit() {
      inFlight++;
      memory.write(layout.region, register, value, this);
    }

    @Override
    public void completed(Outcome outcome) {
      LeaderTerm current = ended();
      if (current == null) {
        return;
      }
      switch (outcome) {
        case ACK -> {
          acked = true;
          value = Value.EMPTY;
          while (low < next && cell(low).acked && cell(low).index == low) {
            low++;
          }
          current.acked(index);
          pump();
        }
        case NAK -> current.giveUp();
        case UNKNOWN -> submit();
      }
    }
  }

  private Cell cell(long index) {
    return cells[(int) index & cells.length - 1];
  }

  /** Takes the memory over for a term, as soon as no operation of an earlier one is in flight. */
  void begin(LeaderTerm newTerm) {
    streaming = false;
    Runnable first =
        () -> {
          waiting = null;
          term = newTerm;
          slotBusy = false;
          probeWanted = 0;
          probeBegun = 0;
          probeTold = 0;
          new Takeover(newTerm).begin();
        };
    if (inFlight == 0) {
      first.run();
    } else {
      waiting = first;
    }
  }

  /**
   * Records that an operation has ended. Returns the term that it belongs to; null if that is over.
   */
  private @Nullable LeaderTerm ended() {
    inFlight--;
    answers++;
    LeaderTerm current = term;
    if (current != null && !current.isOver() && waiting == null) {
      return current;
    }
    Runnable first = waiting;
    if (first != null && inFlight == 0) {
      first.run();
    }
    return null;
  }

  /** Whether entries may be written here. */
  boolean isStreaming() {
    return streaming;
  }

  /**
   * Whether operations were in flight at the last call and are now, and none has ended in between.
   */
  boolean isSilent() {
    boolean silent = inFlightSeen && inFlight > 0 && answers == answersSeen;
    inFlightSeen = inFlight > 0;
    answersSeen = answers;
    return silent;
  }

  /** The last entry up to which all are acknowledged here. */
  long acknowledged() {
    return low - 1;
  }

  /** Begins to write entries, from the promised one on. */
  void startWriting(long probe) {
    streaming = true;
    pump();
    probe(probe);
  }

  /** Writes the next entries, as far as the window allows. */
  void pump() {
    LeaderTerm current = term;
    if (!streaming || current == null || slotBusyForGap) {
      return;
    }
    while (next < current.next() && next < low + window && !current.isOver()) {
      if (next < current.firstKept()) {
        if (inFlight == 0) {
          leaveOut(current);
        }
        return;
      }
      Cell cell = cell(next);
      cell.index = next;
      cell.acked = false;
      cell.register = layout.registerOf(next) + register(next);
      cell.value = current.entry(next);
      next++;
      cell.submit();
    }
  }

  private int register(long index) {
    int position = layout.position(index);
    return foundIndex[position] == index ? rules.registerBeside(foundRegister[position]) : 0;
  }

  private boolean slotBusyForGap;

  /** Whether this memory has the record that the log has left its first region. */
  private boolean saysSo;

  /**
   * Skips to the first undecided entry, because the leader no longer keeps the next one for this
   * memory, and announces the gap.
   */
  private void leaveOut(LeaderTerm current) {
    from = current.decided() + 1;
    low = from;
    next = from;
    if (!rules.announcesGaps()) {
      pump();
      return;
    }
    // Entries are written only after the slot is acknowledged: so a takeover reads on up to "from",
    // and finds the entries after the gap.
    slotBusyForGap = true;
    writeSlot(current);
  }

  /**
   * Writes this process's slot once more. An acknowledgement shows that the permission was held
   * until now.
   */
  void probe(long number) {
    probeWanted = number;
    LeaderTerm current = term;
    if (streaming && !slotBusy && current != null && probeBegun < number) {
      writeSlot(current);
    }
  }

  private void writeSlot(LeaderTerm current) {
    if (slotBusy) {
      return;
    }
    slotBusy = true;
    probeBegun = probeWanted;
    long announced = from;
    slot(
        current,
        () -> {
          slotBusy = false;
          if (from != announced) {
            writeSlot(current);
            return;
          }
          slotBusyForGap = false;
          long answered = probeBegun;
          if (next < current.firstKept()) {
            // This comes before the next probe, because a gap can be announced only while nothing
            // is in flight. As long as reads arrive, one probe follows the other, and there would
            // be no such moment.
            pump();
          }
          // Each probe is reported once, because the term counts memories. A second write of the
          // slot, for a gap, must not count again.
          if (probeTold < answered) {
            probeTold = answered;
            current.probed(answered);
          }
          if (!current.isOver()) {
            probe(probeWanted);
            pump();
          }
        });
  }

  private void slot(LeaderTerm current, Runnable written) {
    inFlight++;
    memory.write(
        layout.region,
        layout.slotOf(self) + slotNext,
        new Promise(current.proposal, from).encode(),
        outcome -> {
          if (ended() == null) {
            return;
          }
          switch (outcome) {
            case ACK -> {
              slotNext = 1 - slotNext;
              written.run();
            }
            case NAK -> current.giveUp();
            case UNKNOWN -> slot(current, written);
          }
        });
  }

  /** The takeover: all steps before the first entry. */
  private final class Takeover {
    private final LeaderTerm current;
    private final long first;
    private long at;
    private long countFrom;
    private int empty;
    private boolean readsAll;

    Takeover(LeaderTerm current) {
      this.current = current;
      first = current.decided() + 1;
      at = first;
    }

    void begin() {
      if (current.isOver()) {
        return;
      }
      from = first;
      low = first;
      next = first;
      slotBusyForGap = false;
      Arrays.fill(foundIndex, 0);
      if (rules.takesPermissionBeforeReading()) {
        takePermission(layout, this::read);
      } else {
        read();
      }
    }

    private void takePermission(Layout in, Runnable then) {
      inFlight++;
      memory.changePermission(
          in.region,
          Permission.soleWriter(self, in.processes),
          outcome -> {
            if (ended() != null) {
              switch (outcome) {
                case ACK -> then.run();
                // Every process may acquire the permission, so there is no such region. The memory
                // has one with other settings in its place, and the log goes on with the other
                // memories.
                case NAK -> current.refused();
                case UNKNOWN -> takePermission(in, then);
              }
            }
          });
    }

    /** Reads in one round trip what every takeover needs. */
    private void read() {
      List<Read> reads = new ArrayList<>();
      reads.add(new Read(0, layout.slotRegisters(), this::takeSlots));
      long ahead = first - 1 + reach;
      for (int left = window + 1; left > 0; ) {
        int count = layout.inARow(ahead, Math.min(left, CHUNK));
        reads.add(new Read(layout.registerOf(ahead), 2 * count, this::takeAhead));
        ahead += count;
        left -= count;
      }
      reads.add(ringFrom(first));
      read(reads);
    }

    /**
     * A range of registers to read.
     *
     * @param take processes the content; false to read no further
     */
    private record Read(int register, int count, Predicate<List<Value>> take) {}

    /**
     * Processes the results in this order once all have arrived, and then reads more of the ring.
     */
    private void read(List<Read> reads) {
      List<List<Value>> found = new ArrayList<>(Collections.nCopies(reads.size(), List.of()));
      int[] left = {reads.size()};
      for (int i = 0; i < reads.size(); i++) {
        int number = i;
        read(
            reads.get(i).register,
            reads.get(i).count,
            registers -> {
              found.set(number, registers);
              if (--left[0] > 0) {
                return;
              }
              for (int j = 0; j < found.size(); j++) {
                if (!reads.get(j).take.test(found.get(j))) {
                  return;
                }
              }
              if (at >= first + layout.positions) {
                ringRead();
              } else {
                read(List.of(ringFrom(at)));
              }
            });
      }
    }

    private boolean takeSlots(List<Value> registers) {
      long highestFrom = 0;
      long newestOwn = 0;
      for (int i = 0; i < registers.size(); i++) {
        Promise promise = Promise.decode(registers.get(i));
        if (promise == null) {
          continue;
        }
        if (current.isOutrunBy(promise.proposal())) {
          return false;
        }
        highestFrom = Math.max(highestFrom, promise.from());
        int own = i - layout.slotOf(self);
        if (own >= 0 && own < OwnSlot.REGISTERS && promise.proposal() > newestOwn) {
          // If both registers have promises of one term, the newer has the higher "from". That case
          // is handled below.
          newestOwn = promise.proposal();
          slotNext = 1 - own;
        }
      }
      Promise a = Promise.decode(registers.get(layout.slotOf(self)));
      Promise b = Promise.decode(registers.get(layout.slotOf(self) + 1));
      if (a != null && b != null && a.proposal() == b.proposal()) {
        slotNext = a.from() >= b.from() ? 1 : 0;
      }
      if (current.isBehind(highestFrom - 1)) {
        return false;
      }
      countFrom = rules.countHolesFrom(first, highestFrom);
      current.foundDecided(highestFrom - 1);
      return true;
    }

    private boolean takeAhead(List<Value> registers) {
      for (Value register : registers) {
        Entry entry = Entry.decode(register);
        if (entry != null && entry.index() > first - 1 + reach) {
          if (current.isBehind(entry.index())) {
            return false;
          }
          // This process leads already, so it has learned what was decided here. But it must find
          // everything that is here, so as not to write over it, and there may be wide gaps.
          readsAll = true;
        }
      }
      return true;
    }

    private Read ringFrom(long index) {
      int count = layout.inARow(index, (int) Math.min(first + layout.positions - index, CHUNK));
      return new Read(layout.registerOf(index), 2 * count, this::takeRing);
    }

    private boolean takeRing(List<Value> registers) {
      for (int i = 0; i < registers.size(); i += 2) {
        if (!take(at, Entry.decode(registers.get(i)), 0)
            || !take(at, Entry.decode(registers.get(i + 1)), 1)) {
          return false;
        }
        if (foundIndex[layout.position(at)] == at) {
          empty = 0;
        } else if (at >= countFrom && ++empty >= holes && !readsAll) {
          ringRead();
          return false;
        }
        at++;
      }
      return true;
    }

    private long newestProposal;

    /** Processes the content of a register at the position of {@code index}; false to give up. */
    private boolean take(long index, @Nullable Entry entry, int register) {
      if (register == 0) {
        newestProposal = 0;
      }
      if (entry == null) {
        return true;
      }
      if (current.isOutrunBy(entry.proposal()) || current.isBehind(entry.index())) {
        return false;
      }
      if (entry.index() == index) {
        if (entry.proposal() > newestProposal) {
          newestProposal = entry.proposal();
          foundIndex[layout.position(index)] = index;
          foundRegister[layout.position(index)] = (byte) register;
        }
        current.found(entry);
      }
      return true;
    }

    private void ringRead() {
      if (rules.takesPermissionBeforeReading()) {
        promise();
      } else {
        takePermission(layout, this::promise);
      }
    }

    private void promise() {
      Layout left = core.regionLeft();
      if (left != null && !saysSo && rules.tellsOfNewRegion()) {
        takePermission(left, () -> read(left, left.slotOf(self), OwnSlot.REGISTERS, this::tell));
      } else {
        slot(current, () -> current.prepared(MemoryReplicator.this));
      }
    }

    /**
     * Records in the log's first region, in this process's slot there, after which entry the log
     * has left it.
     */
    private void tell(List<Value> slot) {
      Promise a = Promise.decode(slot.get(0));
      Promise b = Promise.decode(slot.get(1));
      boolean isFirstNewest = a != null && (b == null || a.proposal() > b.proposal());
      tell(
          Objects.requireNonNull(core.regionLeft()),
          isFirstNewest ? 1 : 0,
          new Promise(current.proposal, core.shape().firstEnd() + 1).encode());
    }

    private void tell(Layout left, int register, Value promise) {
      inFlight++;
      memory.write(
          left.region,
          left.slotOf(self) + register,
          promise,
          outcome -> {
            if (ended() != null) {
              switch (outcome) {
                case ACK -> {
                  saysSo = true;
                  promise();
                }
                case NAK -> current.giveUp();
                case UNKNOWN -> tell(left, register, promise);
              }
            }
          });
    }

    private void read(int register, int count, Consumer<List<Value>> then) {
      read(layout, register, count, then);
    }

    private void read(Layout in, int register, int count, Consumer<List<Value>> then) {
      inFlight++;
      memory.readRange(
          in.region,
          register,
          count,
          (outcome, registers) -> {
            if (ended() != null) {
              switch (outcome) {
                case ACK -> {
                  if (core.knows(memory.number(), registers)) {
                    then.accept(registers);
                  }
                }
                // Every process may read, so there is no such region. Registers that were not read
                // must never count as empty.
                case NAK -> current.giveUp();
                case UNKNOWN -> read(in, register, count, then);
              }
            }
          });
    }
  }

  /** The number of the memory. */
  int number() {
    return memory.number();
  }

  /** The incarnation of the memory. */
  long incarnation() {
    return memory.incarnation();
  }

  /** Whether the memory has crashed for good, and another incarnation answers in its place. */
  boolean isLost() {
    return memory.successor() != null;
  }

  Region region() {
    return layout.region;
  }
}
