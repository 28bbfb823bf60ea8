package org.remora.checking.byzantine;

import org.jspecify.annotations.Nullable;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Makes a process Byzantine for tests, by tampering with its writes and signatures. The program
 * that runs on it is correct, but the other processes see the tampered results. Used on the event
 * loop only.
 */
public final class TamperedProcess extends ForwardingProcess {
  private final Tampering tampering;

  /** A process that behaves like {@code process}, except for the tampering. */
  public TamperedProcess(ProcessContext process, Tampering tampering) {
    super(process);
    this.tampering = tampering;
  }

  /** Changes the operations of the process. */
  public interface Tampering {
    /**
     * Returns the value to write in place of {@code value}; null drops the write. The program gets
     * an acknowledgement for a dropped write, too.
     */
    default @Nullable Value write(int memory, Region region, int register, Value value) {
      return value;
    }

    /** Returns the signer to use in place of {@code honest}. */
    default Signer signer(Signer honest) {
      return honest;
    }
  }

  @Override
  public Memory memory(int number) {
    return new TamperedMemory(process.memory(number));
  }

  @Override
  public Memory memory(int number, long incarnation) {
    return new TamperedMemory(process.memory(number, incarnation));
  }

  @Override
  public Signer signer() {
    return tampering.signer(process.signer());
  }

  private final class TamperedMemory extends ForwardingMemory {
    TamperedMemory(Memory memory) {
      super(memory);
    }

    @Override
    public Memory at(long epoch) {
      return new TamperedMemory(super.at(epoch));
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new TamperedMemory(next);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      Value tampered = tampering.write(number(), region, register, value);
      if (tampered == null || !region.holds(tampered)) {
        process.execute(() -> completion.completed(Outcome.ACK));
      } else {
        super.write(region, register, tampered, completion);
      }
    }
  }

  /** The phases of a liar would only confuse the reader of a trace. */
  @Override
  public void mark(String text) {}
}
