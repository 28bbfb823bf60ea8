package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Promise;
import org.remora.crash.log.state.LogRegion;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.Value;
import org.remora.memory.registers.OwnSlot;

/**
 * A new leader's takeover of one memory: all steps before its first entry there. {@link
 * MemoryReplicator} describes the ring of S positions, the window of W entries, and the start index
 * of a promise. The example throughout this comment has S = 8 and W = 2. There, entry 9 overwrites
 * entry 1, and is submitted only after entry 7 was acknowledged.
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
 */
final class Takeover {
  private static final int CHUNK = 128;

  private final LogContext core;
  private final LogRegion region;
  private final Memory memory;
  private final Layout layout;
  private final MemoryReplicator replicator;
  private final LogRules rules;
  private final int self;
  private final int window;
  private final int holes;
  private final LeaderTerm current;
  private final long first;
  private long at;
  private long countFrom;
  private int empty;
  private boolean readsAll;
  private long newestProposal;
  private boolean wasRefused;

  Takeover(
      LogContext core,
      LogRegion region,
      Memory memory,
      Layout layout,
      MemoryReplicator replicator,
      LeaderTerm current) {
    this.core = core;
    this.region = region;
    this.memory = memory;
    this.layout = layout;
    this.replicator = replicator;
    rules = core.rules();
    window = rules.windowAt(core.settings().window());
    holes = rules.holes(core.settings().window());
    self = core.process().self();
    this.current = current;
    first = core.decided() + 1;
    at = first;
  }

  void begin() {
    if (current.isOver()) {
      return;
    }
    replicator.restartAt(first);
    if (rules.takesPermissionBeforeReading()) {
      takePermission(layout, this::read);
    } else {
      read();
    }
  }

  private void takePermission(Layout in, Runnable then) {
    replicator.submitted();
    memory.changePermission(
        in.region,
        Permission.soleWriter(self, in.processes),
        outcome -> {
          if (replicator.ended() != null) {
            switch (outcome) {
              case ACK -> {
                if (wasRefused) {
                  current.giveUp(); // This term has counted the memory as one without the region.
                } else {
                  then.run();
                }
              }
              // Every process may acquire the permission, so there is no such region. The memory
              // has one with other settings in its place, and the log goes on with the other
              // memories.
              case NAK -> refused(in, then);
              case UNKNOWN -> takePermission(in, then);
            }
          }
        });
  }

  /** Asks again later, because a host that had no room for the region may restart with more. */
  private void refused(Layout in, Runnable then) {
    if (!wasRefused) {
      wasRefused = true;
      replicator.refused(current);
    }
    var _ =
        core.after(
            core.settings().timing().silenceNanos(),
            () -> {
              if (!current.isOver()) {
                takePermission(in, then);
              }
            });
  }

  /** Reads in one round trip what every takeover needs. */
  private void read() {
    List<Read> reads = new ArrayList<>();
    reads.add(new Read(0, layout.slotRegisters(), this::takeSlots));
    long ahead = first - 1 + layout.reach;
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

  /** Processes the results in this order once all have arrived, and then reads more of the ring. */
  private void read(List<Read> reads) {
    List<List<Value>> found = new ArrayList<>(Collections.nCopies(reads.size(), List.of()));
    int[] left = {reads.size()};
    for (int i = 0; i < reads.size(); i++) {
      int number = i;
      read(
          layout,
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
        replicator.foundOwnPromise(own);
      }
    }
    Promise a = Promise.decode(registers.get(layout.slotOf(self)));
    Promise b = Promise.decode(registers.get(layout.slotOf(self) + 1));
    if (a != null && b != null && a.proposal() == b.proposal()) {
      replicator.foundOwnPromise(a.from() >= b.from() ? 0 : 1);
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
      if (entry != null && entry.index() > first - 1 + layout.reach) {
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
      if (replicator.hasFound(at)) {
        empty = 0;
      } else if (at >= countFrom && ++empty >= holes && !readsAll) {
        ringRead();
        return false;
      }
      at++;
    }
    return true;
  }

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
        replicator.found(index, register);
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
    Layout left = region.left();
    if (left != null && !replicator.hasMarker() && rules.tellsOfNewRegion()) {
      takePermission(left, () -> read(left, left.slotOf(self), OwnSlot.REGISTERS, this::tell));
    } else {
      replicator.promise(current);
    }
  }

  /**
   * Records in the log's first region, in this process's slot there, after which entry the log has
   * left it.
   */
  private void tell(List<Value> slot) {
    Promise a = Promise.decode(slot.get(0));
    Promise b = Promise.decode(slot.get(1));
    boolean isFirstNewest = a != null && (b == null || a.proposal() > b.proposal());
    tell(
        Objects.requireNonNull(region.left()),
        isFirstNewest ? 1 : 0,
        new Promise(current.proposal, region.shape().firstEnd() + 1).encode());
  }

  private void tell(Layout left, int register, Value promise) {
    replicator.submitted();
    memory.write(
        left.region,
        left.slotOf(self) + register,
        promise,
        outcome -> {
          if (replicator.ended() != null) {
            switch (outcome) {
              case ACK -> {
                replicator.markerWritten();
                promise();
              }
              case NAK -> current.giveUp();
              case UNKNOWN -> tell(left, register, promise);
            }
          }
        });
  }

  private void read(Layout in, int register, int count, Consumer<List<Value>> then) {
    replicator.submitted();
    memory.readRange(
        in.region,
        register,
        count,
        (outcome, registers) -> {
          if (replicator.ended() != null) {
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
