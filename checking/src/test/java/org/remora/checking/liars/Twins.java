package org.remora.checking.liars;

import java.util.List;
import java.util.stream.Stream;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;

/** Makes {@link Twin} available to the tests of other packages. */
public final class Twins {
  private Twins() {}

  /** Returns {@code count} faulty twins of a process. */
  public static List<ProcessContext> of(ProcessContext process, int count) {
    Twin.Shared shared = new Twin.Shared().becomeFaulty(process.coin(), 40 * Clock.DELAY_NANOS);
    return Stream.<ProcessContext>generate(() -> new Twin(process, shared)).limit(count).toList();
  }
}
