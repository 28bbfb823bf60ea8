package org.remora.byzantine.log.epoch;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.MajorityReader;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.catchup.HistoryFetcher;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.memory.CertificateReader;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Value;

/**
 * The first steps of a process in a new epoch of the Byzantine log. The process reads what earlier
 * epochs left in the memories, and reports it to the new leader.
 *
 * <p>It first reads certificates. A certificate is a set of signatures over a prefix of the log,
 * all from one epoch. Each process publishes its latest certificate in its mark ({@link
 * CertificateRecord}), a small record at every memory. The process picks the highest certificate,
 * comparing first by epoch and then by the length of the prefix. It then reads the entries after
 * that prefix from the ring buffer of the leader of that certificate's epoch.
 *
 * <p>The process reads a quorum of the memories. A memory answers these reads only after it has
 * begun to refuse all operations of earlier epochs. Every earlier decision was written to a quorum
 * too. Any two quorums share a correct memory, so the process misses no decision.
 */
final class EpochChange extends ReplicaPart {
  /** Gets what the reads have found. */
  interface Listener {
    /** A later epoch has begun already. */
    void overtaken(long later);

    /** The marks were read at a quorum of memories, all of them in this epoch. */
    void arrived();

    /** A certified history of this epoch is now held. */
    void followed();

    /** The report for the leader is ready. */
    void report(Message message);
  }

  private final EpochState epoch;
  private final History history;
  private final HistoryFetcher fetcher;
  private final Checkpoints checkpoints;
  private final CertificateWriter mark;
  private final Listener listener;

  private final CertificateReader marks;
  private final MajorityReader ring;
  private boolean reading;

  EpochChange(Context context, EpochState epoch, Epoch.Parts parts, Listener listener) {
    super(context);
    this.epoch = epoch;
    history = parts.history();
    fetcher = parts.fetcher();
    checkpoints = parts.checkpoints();
    mark = parts.mark();
    this.listener = listener;
    marks = new CertificateReader(context, epoch.number);
    ring = CertificateReader.reader(context, epoch.number);
  }

  void begin() {
    readMarks(marks -> found(marks.certificate(), marks.head()));
  }

  boolean isReading() {
    return reading;
  }

  /** Cancels all reads. */
  void cancel() {
    marks.cancel();
    ring.cancel();
  }

  /**
   * Reads the marks again, and adopts the highest certificate in them: all actives have signed it.
   */
  void catchUp() {
    // A newer certificate would only wait. On a thin link the reads would slow the entries.
    if (!reading && epoch.number > 0 && !fetcher.isBusyFollowing()) {
      readMarks(marks -> {
        if (marks.head().epoch() == epoch.number
            && (marks.head().index() > history.decided().index
                || !memories.isCommitted()
                || !status.hasRejoined())) {
          follow(marks.certificate(), marks.head());
        }
      });
    }
  }

  private void readMarks(Consumer<CertificateReader.Found> completion) {
    reading = true;
    marks.read(found -> {
      reading = false;
      status.found(found.head().index());
      found.marks().forEach(mark -> checkpoints.found(mark.stable()));
      if (found.head().epoch() == epoch.number) {
        status.begun(epoch.number);
      }
      completion.accept(found);
    });
  }

  private void found(Certificate certificate, LogHead head) {
    if (head.epoch() > epoch.number) {
      // That epoch has begun, so a quorum of the memories has reached it.
      listener.overtaken(head.epoch());
      return;
    }
    listener.arrived();
    if (head.epoch() == epoch.number) {
      follow(certificate, head);
      return;
    }
    if (head.epoch() == 0) {
      tell(certificate, head, Value.EMPTY);
      return;
    }
    fetcher.hold(
        head,
        sets.actives(head.epoch()),
        node -> {
          if (node != null) {
            new Tail(certificate, head, node).read();
          }
        });
  }

  private void follow(Certificate certificate, LogHead head) {
    fetcher.follow(
        head,
        epoch.actives,
        node -> {
          if (node != null) {
            mark.show(certificate, head);
            listener.followed();
          }
        });
  }

  /**
   * Reads the entries after a certificate. They are usually few, so a large ring is read in growing
   * pieces. The pieces may come from different quorums: each decided entry is at a quorum, and
   * stays there until this epoch or a later one has begun.
   */
  private final class Tail {
    private final Certificate certificate;
    private final LogHead certified;
    private final int leader;
    private Node longest;
    private LogHead last;
    private Value proof = Value.EMPTY;

    Tail(Certificate certificate, LogHead certified, Node node) {
      this.certificate = certificate;
      this.certified = certified;
      leader = sets.leader(certified.epoch());
      longest = node;
      last = certified;
    }

    void read() {
      int first = config.hasLargeRing() ? position() : 0;
      long wanted = config.hasLargeRing() ? 1 + last.index() - certified.index() : config.ring();
      int count = (int) Math.min(wanted, config.ring() - first);
      ring.read(config.ringRegister(leader, first), count, positions -> extend(first, positions));
    }

    private int position() {
      return (int) ((last.index() + 1) % config.ring());
    }

    private void extend(int first, List<List<Value>> positions) {
      // The leader has decided nothing alone beyond this limit, because its marks prove the
      // checkpoint that allowed its entries, and the marks were read before. Without the limit,
      // each Byzantine leader could make the history longer that the next one begins with.
      long most =
          rules.holds(Rule.CUTS_THE_TAIL)
              ? Math.min(certified.index() + config.ring(), checkpoints.limit())
              : certified.index() + config.ring();
      while (last.index() < most) {
        int place = position() - first;
        if (place < 0 || place >= positions.size()) {
          read();
          return;
        }
        RingEntry next = next(positions.get(place), last, leader);
        if (next == null) {
          break;
        }
        // If the certified entries were discarded here, the run leads through entries that are
        // held.
        if (longest.hash.equals(last.hash())) {
          longest = history.extend(longest, next.entry());
        }
        last = new LogHead(last.epoch(), last.index() + 1, History.hash(last.hash(), next.entry()));
        proof = next.signature();
      }
      tell(certificate, last, proof);
    }
  }

  /**
   * The next entry after a history, if the leader signed it in the same epoch and every request in
   * it is proven; else null.
   */
  private @Nullable RingEntry next(List<Value> position, LogHead last, int leader) {
    for (Value register : position) {
      RingEntry entry = RingEntry.decode(register);
      if (entry != null
          && entry.epoch() == last.epoch()
          && entry.index() == last.index() + 1
          && proofs.isSigned(
              leader,
              new LogHead(last.epoch(), entry.index(), History.hash(last.hash(), entry.entry())),
              entry.signature())
          && proofs.isProven(entry.entry(), leader)) {
        return entry;
      }
    }
    return null;
  }

  private void tell(Certificate certificate, LogHead last, Value proof) {
    EpochReport report =
        proofs.report(self, epoch.number, certificate, last, proof, checkpoints.proof());
    listener.report(Message.of(Kind.INPUT, epoch.number, EpochReport.encode(List.of(report))));
  }
}
