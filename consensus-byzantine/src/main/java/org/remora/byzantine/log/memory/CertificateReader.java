package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.MajorityReader;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.LogHead;
import org.remora.memory.Memory;
import org.remora.memory.Value;
import org.remora.memory.registers.OwnSlot;

/**
 * Finds the highest valid certificate that any process has published in the memories. A certificate
 * consists of f + 1 signatures over a prefix of the log, all from one epoch. Certificates are
 * ordered by epoch, then by the length of the prefix. Each process publishes its highest one in its
 * mark ({@link CertificateRecord}). A process reads the marks to learn how far the log may have
 * been decided.
 *
 * <p>An object of this class reads in one given epoch, and needs answers from a quorum of the
 * memories. A memory that is in another epoch refuses the read, and is asked again later.
 */
public final class CertificateReader extends ReplicaPart {

  /** One reader for each process's mark. */
  private final List<MajorityReader> readers = new ArrayList<>();

  /** The last certificate that was found. Its signatures need not be checked again. */
  private @Nullable Certificate valid;

  /** A reader of the marks in one epoch. */
  public CertificateReader(Context context, long epoch) {
    super(context);
    for (int p = 1; p <= config.processes(); p++) {
      readers.add(reader(context, epoch));
    }
  }

  /**
   * A reader whose reads are tagged with an epoch: a memory answers none of them before it has left
   * all lower epochs.
   */
  public static MajorityReader reader(Context context, long epoch) {
    List<Memory> memories = new ArrayList<>();
    for (int memory = 1; memory <= context.process().memories() && epoch > 0; memory++) {
      memories.add(context.rules().forReads(context.memories().get(memory), epoch));
    }
    return new MajorityReader(
        memories,
        context.clock(),
        context.region(),
        context.config().pauseNanos(),
        context.rules().answers(context.quorum()));
  }

  /** Cancels all reads: they never complete. */
  public void cancel() {
    readers.forEach(MajorityReader::cancel);
  }

  /**
   * The result of a read.
   *
   * @param certificate the highest valid certificate
   * @param head the head that it proves
   * @param marks all marks, unchecked
   */
  public record Found(Certificate certificate, LogHead head, List<CertificateRecord> marks) {}

  /** Starts a new read. */
  public void read(Consumer<Found> completion) {
    List<Value> found = new ArrayList<>();
    int[] left = {readers.size()};
    long changes = memories.changes();
    for (int p = 1; p <= readers.size(); p++) {
      readers
          .get(p - 1)
          .read(
              config.firstRegister(p),
              OwnSlot.REGISTERS,
              registers -> {
                registers.forEach(found::addAll);
                if (memories.changes() != changes) {
                  read(completion); // Some answers were counted by an outdated roster.
                } else if (--left[0] == 0) {
                  completion.accept(highest(found));
                }
              });
    }
  }

  /** Skips certificates whose signatures do not prove their head. */
  private Found highest(List<Value> registers) {
    List<CertificateRecord> marks = new ArrayList<>();
    for (Value register : registers) {
      CertificateRecord mark = CertificateRecord.decode(register, config.processes());
      if (mark != null) {
        marks.add(mark);
      }
    }
    marks.sort((one, other) ->
        one.head().isAbove(other.head()) ? -1 : other.head().isAbove(one.head()) ? 1 : 0);
    for (CertificateRecord mark : marks) {
      Certificate certificate = mark.certificate();
      if (certificate.equals(valid) || proofs.certified(certificate) != null) {
        valid = certificate;
        return new Found(certificate, mark.head(), marks);
      }
    }
    return new Found(proofs.none(), new LogHead(0, 0, proofs.identity()), marks);
  }
}
