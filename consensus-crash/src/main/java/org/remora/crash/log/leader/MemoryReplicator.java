package org.remora.crash.log.leader;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Promise;
import org.remora.crash.log.state.LogRegion;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Writes the leader's log entries to one memory, in the order of their indices. Before it writes,
 * the leader must <em>take over</em> the memory: it acquires the write permission, and reads what
 * earlier leaders have written ({@link Takeover}). Used on the event loop only.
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
 *
 * <p>If the connection breaks, an operation ends with {@link Outcome#UNKNOWN} and is submitted
 * again. That outcome guarantees that the first submission has either taken effect already or never
 * will. This process also has no other write in flight to the same place in the memory, so the
 * retry is safe.
 */
public final class MemoryReplicator {
  /** After so many idle checks in a row, the leader reads the memory. */
  private static final int IDLE_LOOKS = 4;

  private final LogContext core;
  private final LogRegion region;
  private final Memory memory;
  private final Layout layout;
  private final LogRules rules;
  private final int self;
  private final int window;

  /** How many operations are in flight. */
  private int inFlight;

  /**
   * How many operations have ended. The other two are from the last call of {@link #isSilent}:
   * whether any operation was in flight, and how many had ended.
   */
  private long answers;

  private boolean inFlightSeen;
  private long answersSeen;

  /** How many calls of {@link #isSilent} in a row have found that nothing was sent or answered. */
  private int idleLooks;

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

  /** Whether entries wait until the promise that announces a gap is acknowledged. */
  private boolean slotBusyForGap;

  /** Whether this memory has the record that the log has left its first region. */
  private boolean saysSo;

  private boolean streaming;

  /** Whether the term counts this memory in its majorities; see {@link JoiningMemories}. */
  private boolean counts;

  /** The value of "from" in this process's slot here. */
  private long from;

  /** All of [from, low) are acknowledged here. */
  private long low;

  /** The next index to write here. */
  private long next;

  /** One for each index of the window. */
  private final Cell[] cells;

  MemoryReplicator(LogContext core, LogRegion region, Memory memory) {
    this.core = core;
    this.region = region;
    this.memory = memory;
    layout = core.layout();
    rules = core.rules();
    self = core.process().self();
    window = rules.windowAt(core.settings().window());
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
          if (counts) {
            current.acked(index);
          }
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
  void begin(LeaderTerm newTerm, boolean isMember) {
    streaming = false;
    counts = isMember;
    Runnable first =
        () -> {
          waiting = null;
          term = newTerm;
          slotBusy = false;
          probeWanted = 0;
          probeBegun = 0;
          probeTold = 0;
          new Takeover(core, region, memory, layout, this, newTerm).begin();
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
  @Nullable LeaderTerm ended() {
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
  public boolean isStreaming() {
    return streaming;
  }

  /**
   * Whether operations were in flight at the last call and are now, and none has ended in between.
   */
  boolean isSilent() {
    boolean silent = inFlightSeen && inFlight > 0 && answers == answersSeen;
    boolean idle = streaming && inFlight == 0 && answers == answersSeen;
    idleLooks = idle ? Math.min(idleLooks + 1, IDLE_LOOKS) : 0;
    inFlightSeen = inFlight > 0;
    answersSeen = answers;
    return silent;
  }

  /**
   * Reads the promises if the leader has sent nothing here for a while. An idle leader would
   * otherwise notice neither a silent memory nor a rival. A rival leads only after a majority has
   * its promise, so one of any majority of these reads finds it. A write would do as well, but a
   * durable memory would force it to its disk.
   */
  void checkIfIdle() {
    LeaderTerm current = term;
    if (idleLooks == IDLE_LOOKS && current != null && current.isLeading()) {
      idleLooks = 0;
      readPromises(current);
    }
  }

  private void readPromises(LeaderTerm current) {
    inFlight++;
    memory.readRange(
        layout.region,
        0,
        layout.slotRegisters(),
        (outcome, slots) -> {
          if (ended() == null) {
            return;
          }
          if (outcome == Outcome.UNKNOWN) {
            readPromises(current);
            return;
          }
          for (Value slot : slots) {
            Promise promise = Promise.decode(slot);
            if (promise != null
                && promise.proposal() > current.proposal
                && current.isOutrunBy(promise.proposal())) {
              return;
            }
          }
          pump(); // a gap is announced only while nothing is in flight
        });
  }

  /** The last entry up to which all are acknowledged here. */
  public long acknowledged() {
    return low - 1;
  }

  /** The start index of the promise that this process writes here. */
  public long startIndex() {
    return from;
  }

  /** The last entry that was submitted or skipped here. */
  public long written() {
    return next - 1;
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

  /**
   * Skips to the first undecided entry, because the leader no longer keeps the next one for this
   * memory, and announces the gap.
   */
  private void leaveOut(LeaderTerm current) {
    from = core.decided() + 1;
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

  // ---- For the takeover.

  /** Forgets the last term's progress: the next entry to write here is {@code first}. */
  void restartAt(long first) {
    from = first;
    low = first;
    next = first;
    slotBusyForGap = false;
    Arrays.fill(foundIndex, 0);
  }

  /** Records that an operation is in flight, until {@link #ended}. */
  void submitted() {
    inFlight++;
  }

  /** The memory has an entry of this index, and its newest content in this register, 0 or 1. */
  void found(long index, int register) {
    foundIndex[layout.position(index)] = index;
    foundRegister[layout.position(index)] = (byte) register;
  }

  boolean hasFound(long index) {
    return foundIndex[layout.position(index)] == index;
  }

  /** The newest promise in this process's slot is in this register, 0 or 1. */
  void foundOwnPromise(int register) {
    slotNext = 1 - register;
  }

  /** Whether the record that the log has left its first region was written to this memory. */
  boolean hasMarker() {
    return saysSo;
  }

  void markerWritten() {
    saysSo = true;
  }

  /** Writes the term's promise, which completes the takeover. */
  void promise(LeaderTerm current) {
    slot(
        current,
        () -> {
          if (counts) {
            current.prepared(this);
          } else {
            startWriting(0); // without probes
            current.mend();
          }
        });
  }

  /** Writes the identity of a log that has no entry yet. */
  void announce(LeaderTerm current, long log) {
    inFlight++;
    memory.write(
        layout.region,
        layout.identityRegister(),
        Value.ofWord(log),
        outcome -> {
          if (ended() != null) {
            switch (outcome) {
              case ACK -> current.identityWritten();
              case NAK -> current.giveUp();
              case UNKNOWN -> announce(current, log);
            }
          }
        });
  }

  /** The memory has no region of this log. */
  void refused(LeaderTerm current) {
    if (counts) {
      current.refused();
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
