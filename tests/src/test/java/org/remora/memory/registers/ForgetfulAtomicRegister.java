package org.remora.memory.registers;

import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/** A mutation of {@link AtomicRegister} whose reads do not write the value back. */
public final class ForgetfulAtomicRegister extends AtomicRegister {
  /** As {@link AtomicRegister#AtomicRegister}. */
  public ForgetfulAtomicRegister(ProcessContext process, Region region) {
    super(process, region);
  }

  @Override
  boolean skipsWriteBack() {
    return true;
  }
}
