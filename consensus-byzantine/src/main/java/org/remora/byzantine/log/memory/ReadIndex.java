package org.remora.byzantine.log.memory;

import java.util.List;
import java.util.function.LongConsumer;
import org.remora.byzantine.MajorityReader;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * Finds the highest log index that may have been decided so far, by reading a majority of the
 * memories. Linearizable reads need this index. One such search is called a look.
 *
 * <p>A look runs in one epoch, but it misses no earlier decision, whichever epoch made it. There
 * are three cases:
 *
 * <ul>
 *   <li>If the look succeeds, there is no decision of a later epoch to find. Each memory stores its
 *       current epoch number, and answers a look only while that number is the look's epoch. A
 *       later epoch can decide only after a majority of the memories has switched to it. So if a
 *       majority answers the look, no later epoch had decided before the look began.
 *   <li>A decision of this epoch is stored at a majority of the memories, in one of two forms. It
 *       is either an entry in the leader's ring buffer, or a certificate: f + 1 signatures over a
 *       prefix of the log. Each process stores its latest certificate in its mark ({@link
 *       CertificateRecord}). A look reads both the ring buffer and the marks at a majority.
 *   <li>Decisions of earlier epochs are in the prefix of the log with which this epoch began. The
 *       epoch's first certificate proves that prefix. Without a certificate of this epoch the
 *       length of that prefix is unknown, so the look ends without a result.
 * </ul>
 *
 * <p>Successive looks reuse one {@code ReadIndex} object and its two readers: one for the marks and
 * one for the ring buffer. A reader sends no new read to a memory until that memory has answered
 * the previous read. So reads do not pile up at a memory that does not answer.
 */
public final class ReadIndex {
  /** The result if no certificate of the epoch was found. */
  public static final long NOTHING = -1;

  private final Config config;
  private final ByzantineLogRules rules;
  private final History history;
  private final long epoch;
  private final int leader;
  private final CertificateReader marks;
  private final MajorityReader ring;

  /** The number of the two reads that are still in flight. */
  private int left;

  /** The highest index in the marks. */
  private long marked;

  /** The highest index in the part of the ring that was read. */
  private long written;

  /** For looks in the current epoch, which must not be 0. */
  public ReadIndex(Context context, History history) {
    config = context.config();
    rules = context.rules();
    this.history = history;
    epoch = context.status().epoch();
    leader = context.status().leader();
    marks = new CertificateReader(context, epoch);
    ring = CertificateReader.reader(context, epoch);
  }

  /** Starts a new look; {@code found} gets the index, or {@link #NOTHING}. */
  public void begin(LongConsumer found) {
    long decided = history.decided().index;
    left = 2;
    marks.read(
        marks -> {
          LogHead head = marks.head();
          marked = head.epoch() == epoch ? head.index() : NOTHING;
          looked(decided, found);
        });
    // The leader decides in order. If the next entry was not decided, none after it was.
    ring.read(
        config.ringRegister(leader, decided + 1),
        1,
        registers -> {
          written = highest(registers);
          looked(decided, found);
        });
  }

  /** Cancels the look: its callback never runs. */
  public void cancel() {
    marks.cancel();
    ring.cancel();
  }

  private void looked(long decided, LongConsumer found) {
    if (--left > 0) {
      return;
    }
    if (marked == NOTHING || !rules.looksAtTheRing()) {
      found.accept(marked);
    } else if (Math.max(marked, written) <= decided) {
      found.accept(decided);
    } else {
      ring.read(
          config.ringRegister(leader, 0),
          config.ring(),
          registers -> found.accept(Math.max(marked, highest(registers))));
    }
  }

  /**
   * The highest index of this epoch's entries. Signatures are not checked: a forged entry can delay
   * the answer but not make it wrong.
   */
  private long highest(List<List<Value>> registers) {
    long highest = 0;
    for (List<Value> register : registers) {
      for (Value value : register) {
        RingEntry entry = RingEntry.decode(value);
        if (entry != null && entry.epoch() == epoch) {
          highest = Math.max(highest, entry.index());
        }
      }
    }
    return highest;
  }
}
