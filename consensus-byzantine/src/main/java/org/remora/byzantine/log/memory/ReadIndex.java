package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.remora.byzantine.common.MajorityReader;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * Finds the highest log index that may have been decided so far, by reading a quorum of the
 * memories. Linearizable reads need this index. One such search is called a look.
 *
 * <p>A look runs in one epoch, but it misses no earlier decision, whichever epoch made it. There
 * are three cases:
 *
 * <ul>
 *   <li>If the look succeeds, there is no decision of a later epoch to find. Each memory stores its
 *       current epoch number, and answers a look only while that number is the look's epoch. A
 *       later epoch can decide only after a quorum of the memories has switched to it. So if a
 *       quorum answers the look, no later epoch had decided before the look began.
 *   <li>A decision of this epoch is stored at a quorum of the memories, in one of two forms. It is
 *       either an entry in the leader's ring buffer, or a certificate: f + 1 signatures over a
 *       prefix of the log. Each process stores its latest certificate in its mark ({@link
 *       CertificateRecord}). A look reads both the ring buffer and the marks at a quorum.
 *   <li>Decisions of earlier epochs are in the prefix of the log with which this epoch began. The
 *       epoch's first certificate proves that prefix. Without a certificate of this epoch the
 *       length of that prefix is unknown, so the look ends without a result.
 * </ul>
 *
 * <p>Every certificate has the signatures of all actives. So an active needs no marks: its own last
 * signature is at least as high, and its look takes one read at each memory.
 *
 * <p>The marks or that signature are consulted after the ring. The leader may overwrite an entry
 * once a certificate covers it, and a torn register then shows neither the old entry nor the new
 * one. Marks that were read earlier could lack that certificate.
 *
 * <p>Successive looks reuse one {@code ReadIndex} object and its two readers: one for the marks and
 * one for the ring buffer. A reader sends no new read to a memory until that memory has answered
 * the previous read. So reads do not pile up at a memory that does not answer.
 */
public final class ReadIndex extends ReplicaPart {
  /** The result if no certificate of the epoch was found, or the links are too slow for a look. */
  public static final long NOTHING = -1;

  /** Each piece of a large ring is so many times as long as the previous one. */
  private static final int GROWTH = 4;

  /** The most signatures that are checked for one piece. A liar can fill it with forgeries. */
  private static final int CHECKS_MAX = 6;

  private final History history;
  private final Consumer<RingEntry> listener;
  private final long epoch;
  private final int leader;
  private final CertificateReader marks;
  private final MajorityReader ring;

  /** The highest index for which the leader's signature was found in its ring. */
  private long verified;

  /**
   * For looks in the current epoch, which must not be 0. The listener gets the new entries that
   * they read, unchecked and in order.
   */
  public ReadIndex(Context context, History history, Consumer<RingEntry> listener) {
    super(context);
    this.listener = listener;
    this.history = history;
    epoch = status.epoch();
    leader = status.leader();
    marks = new CertificateReader(context, epoch);
    ring = CertificateReader.reader(context, epoch);
  }

  /** Starts a new look; {@code found} gets the index, or {@link #NOTHING}. */
  public void begin(LongConsumer found) {
    // The quorums of this epoch are known only with one of its certificates.
    long signed = status.hasBegun() ? proofs.signedIn(epoch) : NOTHING;
    if (signed >= 0 && status.leads()) {
      // Nothing is decided that the leader has not signed. Any register shows that the epoch lasts.
      ring.read(config.firstRegister(leader), 1, registers -> found.accept(signed));
    } else {
      new Look(signed, found).begin();
    }
  }

  /** One look of a process that does not lead. */
  private final class Look {
    private final LongConsumer found;
    private final boolean active;
    private final long changes = memories.changes();
    private final long began = clock.now();

    /** The look must find out whether entries after this one are decided. */
    private final long known;

    Look(long signed, LongConsumer found) {
      this.found = found;
      active = signed >= 0;
      known =
          rules.holds(Rule.LOOKS_AT_ITS_SIGNATURES)
              ? Math.max(signed, history.decided().index)
              : history.decided().index;
    }

    void begin() {
      if (rules.holds(Rule.LOOKS_AT_THE_RING_FIRST)) {
        readRing(known, 1, this::certified);
      } else {
        certified(early -> readRing(known, 1, then -> then.accept(early)));
      }
    }

    /**
     * Reads up to {@code wanted} entries after an index, and then asks {@code certificates}. The
     * leader decides in order. So if the last of them is neither written nor certified, the rest
     * need not be read.
     */
    private void readRing(long after, int wanted, Consumer<LongConsumer> certificates) {
      boolean whole = wanted > 1 && wanted >= config.ring();
      int first = whole ? 0 : (int) ((after + 1) % config.ring());
      int count = Math.min(wanted, config.ring() - first);
      ring.read(
          config.ringRegister(leader, first),
          count,
          registers -> {
            long written =
                rules.holds(Rule.LOOKS_AT_THE_RING) ? highest(registers, first, after) : 0;
            if (written == NOTHING) {
              found.accept(NOTHING);
              return;
            }
            if (!whole && written - after >= count) {
              readMore(written, wanted, certificates);
              return;
            }
            certificates.accept(certified -> {
              if (memories.changes() != changes) {
                ReadIndex.this.begin(found); // The ring was read by an outdated roster.
              } else if (certified == NOTHING) {
                found.accept(NOTHING);
              } else if (!whole && certified - after >= count) {
                readMore(certified, wanted, certificates);
              } else {
                found.accept(Math.max(after, Math.max(written, certified)));
              }
            });
          });
    }

    private void readMore(long after, int before, Consumer<LongConsumer> certificates) {
      if (!config.hasLargeRing()) {
        readRing(known, Integer.MAX_VALUE, certificates);
      } else if (clock.now() - began > config.patienceNanos() / 2 || after == Long.MAX_VALUE) {
        found.accept(NOTHING); // The read is ordered in the log, and more bytes would delay that.
      } else {
        readRing(after, GROWTH * before, certificates);
      }
    }

    /** Finds an index that no certificate of this epoch at a quorum of the memories exceeds. */
    private void certified(LongConsumer index) {
      if (active) {
        index.accept(rules.holds(Rule.LOOKS_AT_ITS_SIGNATURES) ? proofs.signedIn(epoch) : known);
      } else {
        marks.read(
            read -> index.accept(read.head().epoch() == epoch ? read.head().index() : NOTHING));
      }
    }
  }

  /** Cancels the look: its callback never runs. */
  public void cancel() {
    marks.cancel();
    ring.cancel();
  }

  /**
   * The highest index of this epoch's entries, at least {@code known}; {@link #NOTHING} among too
   * many forgeries.
   */
  private long highest(List<List<Value>> registers, int first, long known) {
    // A correct leader is at most one ring ahead of each active's signature, and only a correct
    // leader's decisions count without a certificate. The signature must be taken after the read.
    long signed = proofs.signedIn(epoch);
    long limit = signed < 0 ? Long.MAX_VALUE : signed + config.ring();
    List<RingEntry> later = new ArrayList<>();
    List<RingEntry> inPlace = new ArrayList<>();
    for (int i = 0; i < registers.size(); i++) {
      for (Value value : registers.get(i)) {
        RingEntry entry = RingEntry.decode(value);
        if (entry != null
            && entry.epoch() == epoch
            && entry.index() > known
            && entry.index() <= limit) {
          later.add(entry);
          // Otherwise a lying memory could cause a check of the next index with each register.
          if (entry.index() % config.ring() == first + i) {
            inPlace.add(entry);
          }
        }
      }
    }
    inPlace.sort(Comparator.comparingLong(RingEntry::index));
    inPlace.forEach(listener);
    later.sort(Comparator.comparingLong(RingEntry::index).reversed());
    for (RingEntry entry : later.subList(0, Math.min(later.size(), CHECKS_MAX))) {
      if (isOfTheLeader(entry)) {
        return entry.index();
      }
    }
    return later.size() > CHECKS_MAX ? NOTHING : known;
  }

  /**
   * A forged entry cannot make an answer wrong, but delays it. The replicas can replace a leader
   * that does so, but no memory.
   */
  private boolean isOfTheLeader(RingEntry entry) {
    if (config.trustsMemories()
        || !rules.holds(Rule.VERIFIES_RING_ENTRIES)
        || entry.index() <= verified) {
      return true;
    }
    boolean valid =
        entry.hash().length() == Statement.DIGEST_BYTES
            && proofs.isSigned(
                leader, new LogHead(epoch, entry.index(), entry.hash()), entry.signature());
    if (valid) {
      verified = entry.index();
    }
    return valid;
  }
}
