package org.remora.checking.program;

import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;

/** A process whose settings list only the first memories. */
public final class ShortList extends ForwardingProcess {
  private final int listed;

  /** The process, with so many memories. */
  public ShortList(ProcessContext process, int listed) {
    super(process);
    this.listed = listed;
  }

  @Override
  public int memories() {
    return listed;
  }
}
