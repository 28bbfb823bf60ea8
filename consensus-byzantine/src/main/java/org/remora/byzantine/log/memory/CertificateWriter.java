package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Memories;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.registers.OwnSlot;

/**
 * Writes this process's mark ({@link CertificateRecord}), a small record at every memory. The mark
 * holds the process's highest certificate, and the proof of its newest stable checkpoint.
 *
 * <p>A certificate has f + 1 signatures over a prefix of the log, all from one epoch. A certificate
 * from a later epoch is higher. Within an epoch, the one for the longer prefix is higher.
 *
 * <p>There are two ways to decide. Any process decides a prefix once a quorum of the memories hold
 * certificates, all from the same epoch, for this prefix or a longer one. The leader also decides
 * an entry as soon as a quorum of the memories hold the entry itself. So an entry without a
 * certificate may already be decided.
 *
 * <p>A checkpoint identifies the state after one log entry. It is stable once enough processes have
 * signed it, and their signatures are its proof (see {@link Checkpoints}). Each stable checkpoint
 * sets a limit: a leader may append only a fixed number of entries after it. Before the leader goes
 * beyond that limit, it must write the proof of a newer checkpoint into its mark at a quorum of the
 * memories.
 *
 * <p>When a new epoch begins, the processes read the marks and take the newest checkpoint that they
 * know. They discard all entries that lie beyond that checkpoint's limit and have no certificate.
 * If the previous leader had overwritten its checkpoint with an older one, they might compute too
 * low a limit and discard decided entries. So a process never replaces the checkpoint in its mark
 * by an older one. A restarted process has forgotten its checkpoint, so it reads its mark at a
 * memory before it writes there.
 *
 * <p>At each memory at most one write is in flight, across all epochs. The mark has two registers,
 * which are written in turn: if a write leaves one register partly written, the other register
 * still holds the certificate of the last acknowledged write.
 */
public final class CertificateWriter extends ReplicaPart {
  private final History history;
  private final Decider decider;
  private final Checkpoints checkpoints;
  private final FencedWriter writer;
  private final IntConsumer listener;

  private final int first;

  /** The newest certificate. */
  private @Nullable Certificate newest;

  /** The head that it proves. */
  private LogHead shown;

  /**
   * By memory, the last head that is known to be in the mark there; null until the mark was read.
   */
  private final @Nullable LogHead[] held;

  /** By memory, the index of the stable checkpoint that the mark there proves. */
  private final long[] proven;

  /** Whether an earlier run may have left marks. */
  private final boolean recalls;

  /** By memory, {@link Memories#changes} when the mark there was read. */
  private final long[] recalledAt;

  private final int[] next;
  private final boolean[] busy;

  /**
   * A writer without a certificate.
   *
   * @param listener gets the number of a memory once that holds a new mark of the current epoch
   */
  public CertificateWriter(
      Context context,
      History history,
      Decider decider,
      Checkpoints checkpoints,
      FencedWriter writer,
      IntConsumer listener) {
    super(context);
    this.history = history;
    this.decider = decider;
    this.checkpoints = checkpoints;
    this.writer = writer;
    this.listener = listener;

    first = config.firstRegister(self);
    shown = new LogHead(0, 0, history.identity());
    held = new LogHead[process.memories() + 1];
    proven = new long[held.length];
    next = new int[held.length];
    busy = new boolean[held.length];
    recalledAt = new long[held.length];
    recalls = process.earlierRuns() != EarlierRuns.NONE && rules.holds(Rule.RECALLS_ITS_MARK);
    if (!recalls) {
      Arrays.fill(held, shown);
    }
  }

  /** The highest head that this process has written to its marks, or is about to write. */
  public LogHead shown() {
    return shown;
  }

  /**
   * Writes a certificate of the current epoch to the mark at every memory, if it is higher than the
   * last one.
   */
  public void show(Certificate certificate, LogHead head) {
    if (!head.isAbove(shown)) {
      return;
    }
    memories.certified(certificate, head);
    newest = certificate;
    shown = head;
    status.begun(status.epoch());
    if (!rules.holds(Rule.AWAITS_MARKS)) {
      decide(head);
    }
    write();
  }

  /** The index of the newest stable checkpoint that this process's marks prove at a quorum. */
  public long provenStable() {
    long[] indexes = Arrays.copyOfRange(proven, 1, proven.length);
    Arrays.sort(indexes);
    return indexes[indexes.length - quorum];
  }

  /** Whether a memory has a mark of this process of the current epoch. */
  boolean isAt(int memory) {
    LogHead there = held[memory];
    return there != null && there.epoch() == status.epoch();
  }

  /**
   * The highest index up to which this process's marks of the current epoch cover the history at a
   * quorum of memories; −1 if there is none.
   */
  public long covered() {
    long[] indexes = new long[held.length - 1];
    for (int memory = 1; memory < held.length; memory++) {
      indexes[memory - 1] = isAt(memory) ? coveredAt(memory) : -1;
    }
    Arrays.sort(indexes);
    return indexes[indexes.length - quorum];
  }

  long coveredAt(int memory) {
    LogHead there = held[memory];
    return there == null ? -1 : there.index();
  }

  /** The next mark is timed, so it must not wait for a lying memory. */
  public void hurry() {
    writer.hurry();
  }

  /** Writes the mark wherever it is out of date. */
  public void write() {
    for (int memory = 1; memory < held.length; memory++) {
      write(memory);
    }
  }

  private void write(int memory) {
    Certificate certificate = newest;
    if (certificate == null
        || shown.epoch() != status.epoch()
        || status.isStopped()
        || (busy[memory] && rules.holds(Rule.WRITES_ONE_BY_ONE))) {
      return;
    }
    LogHead known = held[memory];
    // Another roster may name another incarnation, at which the earlier run has written, too.
    if (known == null || (recalls && recalledAt[memory] != memories.changes())) {
      recall(memory);
    } else if (shown.isAbove(known) || (status.leads() && checkpoints.index() > proven[memory])) {
      LogHead writing = shown;
      long stable = checkpoints.index();
      busy[memory] = true;
      writer.write(
          memory,
          writing.epoch(),
          first + (rules.holds(Rule.ALTERNATES_REGISTERS) ? next[memory] : 0),
          new CertificateRecord(certificate, writing, checkpoints.proof()).encode(),
          done -> {
            busy[memory] = false;
            if (done) {
              held[memory] = writing;
              proven[memory] = stable;
              next[memory] = 1 - next[memory];
              marked(memory);
            }
            write(memory);
          });
    }
  }

  /**
   * Reads the mark that an earlier run of this process left at a memory. That mark may be higher
   * than the new run's certificate, and decided. It may also prove a newer checkpoint, which the
   * earlier run has used as a leader. The read also finds out which of the two registers is newer:
   * the other one must be written next.
   */
  private void recall(int memory) {
    busy[memory] = true;
    long epoch = status.epoch();
    long changes = memories.changes();
    memories
        .get(memory)
        .at(epoch)
        .readRange(
            region,
            first,
            OwnSlot.REGISTERS,
            (outcome, values) -> {
              busy[memory] = false;
              if (outcome == Outcome.ACK) {
                recalledAt[memory] = changes;
                recalled(memory, values);
                // The mark there may already be as high as the new certificate.
                marked(memory);
                write(memory);
              } else {
                writer.later(memory, () -> write(memory));
              }
            });
  }

  private void recalled(int memory, List<Value> registers) {
    LogHead highest = new LogHead(0, 0, history.identity());
    long newest = 0;
    List<Value> stables = new ArrayList<>();
    for (int register = 0; register < OwnSlot.REGISTERS; register++) {
      CertificateRecord there =
          CertificateRecord.decode(registers.get(register), config.processes());
      // Its hash may be decided, so a lying memory must not be able to choose it.
      if (there == null
          || (!config.trustsMemories()
              && rules.holds(Rule.VERIFIES_ITS_MARK)
              && proofs.certified(there.certificate()) == null)) {
        continue;
      }
      stables.add(there.stable());
      Checkpoint stable = proofs.stable(there.stable());
      long index = stable == null ? 0 : stable.index();
      boolean newer = there.head().equals(highest) && index > newest;
      if (newer || there.head().isAbove(highest)) {
        highest = there.head();
        newest = index;
        next[memory] = 1 - register;
      }
    }
    held[memory] = highest;
    proven[memory] = newest;
    stables.forEach(checkpoints::found);
  }

  private void marked(int memory) {
    LogHead written = held[memory];
    if (written == null || written.epoch() != status.epoch()) {
      return;
    }
    long covered = covered();
    if (covered >= 0) {
      memories.committed();
      for (LogHead there : held) {
        if (there != null && there.epoch() == written.epoch() && there.index() == covered) {
          decide(there);
          break;
        }
      }
    }
    listener.accept(memory);
  }

  private void decide(LogHead head) {
    Node node = history.find(head.hash());
    if (node != null) {
      decider.decide(node);
    }
  }
}
