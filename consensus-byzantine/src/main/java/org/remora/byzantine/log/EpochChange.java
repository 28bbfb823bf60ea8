package org.remora.byzantine.log;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Certificate;
import org.remora.byzantine.MajorityReader;
import org.remora.byzantine.log.History.Node;
import org.remora.byzantine.log.Message.Kind;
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
 * <p>The process reads a majority of the memories. A memory answers these reads only after it has
 * begun to refuse all operations of earlier epochs. Every earlier decision was written to a
 * majority too. Any two majorities share a memory, so the process misses no decision.
 */
final class EpochChange {
  private final Core core;
  private final Epoch epoch;

  private final CertificateReader marks;
  private final MajorityReader ring;
  private boolean reading;

  EpochChange(Core core, Epoch epoch) {
    this.core = core;
    this.epoch = epoch;
    marks = new CertificateReader(core, epoch.number);
    ring = CertificateReader.reader(core, epoch.number);
  }

  void begin() {
    readMarks(marks -> found(marks.certificate(), marks.head()));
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
    if (!reading && epoch.number > 0) {
      readMarks(
          marks -> {
            if (marks.head().epoch() == epoch.number && marks.head().index() > core.decided.index) {
              follow(marks.certificate(), marks.head());
            }
          });
    }
  }

  private void readMarks(Consumer<CertificateReader.Found> completion) {
    reading = true;
    marks.read(
        found -> {
          reading = false;
          found.marks().forEach(mark -> core.checkpoints.found(mark.stable()));
          if (found.head().epoch() == epoch.number) {
            epoch.begun();
          }
          completion.accept(found);
        });
  }

  private void found(Certificate certificate, LogHead head) {
    if (head.epoch() > epoch.number) {
      // That epoch has begun, so a majority of the memories has reached it.
      core.votes.want(head.epoch());
      return;
    }
    epoch.arrived();
    if (head.epoch() == epoch.number) {
      follow(certificate, head);
      return;
    }
    if (head.epoch() == 0) {
      tell(certificate, head, Value.EMPTY);
      return;
    }
    core.fetcher.hold(
        head,
        core.sets.actives(head.epoch()),
        node -> {
          if (node != null) {
            readRing(certificate, head, node);
          }
        });
  }

  private void follow(Certificate certificate, LogHead head) {
    core.fetcher.hold(
        head,
        epoch.actives,
        node -> {
          if (node != null) {
            core.mark.show(certificate, head);
            epoch.proposals.retry();
          }
        });
  }

  private void readRing(Certificate certificate, LogHead certified, Node node) {
    int leader = core.sets.leader(certified.epoch());
    ring.read(
        core.log.ringRegister(leader, 0),
        core.log.ring(),
        positions -> {
          Node longest = node;
          LogHead last = certified;
          Value proof = Value.EMPTY;
          // The leader has decided nothing alone beyond this limit, because its marks prove the
          // checkpoint that allowed its entries, and the marks were read before. Without the limit,
          // each Byzantine leader could make the history longer that the next one begins with.
          long most =
              core.rules.cutsTheTail()
                  ? Math.min(certified.index() + core.log.ring(), core.checkpoints.limit())
                  : certified.index() + core.log.ring();
          while (last.index() < most) {
            int position = (int) ((last.index() + 1) % core.log.ring());
            RingEntry next = next(positions.get(position), last, leader);
            if (next == null) {
              break;
            }
            // If the certified entries were discarded here, the run leads through entries that are
            // held.
            if (longest.hash.equals(last.hash())) {
              longest = core.history.extend(longest, next.entry());
            }
            last =
                new LogHead(
                    last.epoch(), last.index() + 1, History.hash(last.hash(), next.entry()));
            proof = next.signature();
          }
          tell(certificate, last, proof);
        });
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
          && core.proofs.isSigned(
              leader,
              new LogHead(last.epoch(), entry.index(), History.hash(last.hash(), entry.entry())),
              entry.signature())
          && core.proofs.isProven(entry.entry(), leader)) {
        return entry;
      }
    }
    return null;
  }

  private void tell(Certificate certificate, LogHead last, Value proof) {
    EpochReport report =
        core.proofs.report(
            core.self, epoch.number, certificate, last, proof, core.checkpoints.proof());
    Message message = Message.of(Kind.INPUT, epoch.number, EpochReport.encode(List.of(report)));
    if (epoch.leading == null) {
      core.send(epoch.leader, message);
    } else if (core.end() == null) {
      epoch.leading.report(core.self, message); // A message to itself would take a delay.
    }
  }
}
