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
 * The first steps of a process in a new epoch of the Byzantine log. An epoch is a period with one
 * leader. The process reads what earlier epochs left in the memories, and reports it to the new
 * leader.
 *
 * <p>It first reads certificates. A certificate is a set of signatures over a prefix of the log,
 * all from one epoch. Each process publishes its latest certificate in its {@link Mark}, a small
 * record at every memory. The process picks the highest certificate, comparing first by epoch and
 * then by the length of the prefix. It then reads the entries after that prefix from the ring
 * buffer of the leader of that certificate's epoch.
 *
 * <p>The process reads a majority of the memories. A memory answers these reads only after it has
 * begun to refuse all operations of earlier epochs. Every earlier decision was written to a
 * majority too. Any two majorities share a memory, so the process misses no decision.
 */
final class Arrival {
  private final Core core;
  private final Epoch epoch;

  private final Marks marks;
  private final MajorityReader ring;
  private boolean reading;

  Arrival(Core core, Epoch epoch) {
    this.core = core;
    this.epoch = epoch;
    marks = new Marks(core, epoch.number);
    ring = Marks.reader(core, epoch.number);
  }

  void begin() {
    readMarks(marks -> found(marks.certificate(), marks.point()));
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
            if (marks.point().epoch() == epoch.number
                && marks.point().index() > core.decided.index) {
              follow(marks.certificate(), marks.point());
            }
          });
    }
  }

  private void readMarks(Consumer<Marks.Found> completion) {
    reading = true;
    marks.read(
        found -> {
          reading = false;
          found.marks().forEach(mark -> core.checkpoints.found(mark.stable()));
          if (found.point().epoch() == epoch.number) {
            epoch.begun();
          }
          completion.accept(found);
        });
  }

  private void found(Certificate certificate, Point point) {
    if (point.epoch() > epoch.number) {
      // That epoch has begun, so a majority of the memories has reached it.
      core.wishes.want(point.epoch());
      return;
    }
    epoch.arrived();
    if (point.epoch() == epoch.number) {
      follow(certificate, point);
      return;
    }
    if (point.epoch() == 0) {
      tell(certificate, point, Value.EMPTY);
      return;
    }
    core.fetcher.hold(
        point,
        core.sets.actives(point.epoch()),
        node -> {
          if (node != null) {
            readRing(certificate, point, node);
          }
        });
  }

  private void follow(Certificate certificate, Point point) {
    core.fetcher.hold(
        point,
        epoch.actives,
        node -> {
          if (node != null) {
            core.mark.show(certificate, point);
            epoch.proposals.retry();
          }
        });
  }

  private void readRing(Certificate certificate, Point certified, Node node) {
    int leader = core.sets.leader(certified.epoch());
    ring.read(
        core.log.ringRegister(leader, 0),
        core.log.ring(),
        positions -> {
          Node longest = node;
          Point last = certified;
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
                new Point(last.epoch(), last.index() + 1, History.hash(last.hash(), next.entry()));
            proof = next.signature();
          }
          tell(certificate, last, proof);
        });
  }

  /**
   * The next entry after a history, if the leader signed it in the same epoch and every request in
   * it is proven; else null.
   */
  private @Nullable RingEntry next(List<Value> position, Point last, int leader) {
    for (Value register : position) {
      RingEntry entry = RingEntry.decode(register);
      if (entry != null
          && entry.epoch() == last.epoch()
          && entry.index() == last.index() + 1
          && core.proofs.isSigned(
              leader,
              new Point(last.epoch(), entry.index(), History.hash(last.hash(), entry.entry())),
              entry.signature())
          && core.proofs.isProven(entry.entry(), leader)) {
        return entry;
      }
    }
    return null;
  }

  private void tell(Certificate certificate, Point last, Value proof) {
    Input input =
        core.proofs.input(
            core.self, epoch.number, certificate, last, proof, core.checkpoints.proof());
    Message message = Message.of(Kind.INPUT, epoch.number, Input.encode(List.of(input)));
    if (epoch.leading == null) {
      core.send(epoch.leader, message);
    } else if (core.end() == null) {
      epoch.leading.input(core.self, message); // A message to itself would take a delay.
    }
  }
}
