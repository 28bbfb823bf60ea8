package org.remora.checking.program;

import org.remora.byzantine.hybster.TrustedCounter;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/** Hybster's counter on that of the testing kit, so that liars can certify edited messages. */
record KitCounter(org.remora.testing.TrustedCounter counter) implements TrustedCounter {
  KitCounter(ProcessContext process) {
    this(org.remora.testing.TrustedCounter.of(process));
  }

  /** −1 for a position beyond the counter's range. */
  private static long number(Position position) {
    return (position.view() | position.step()) >>> 31 == 0
        ? position.view() << 32 | position.step()
        : -1;
  }

  @Override
  public Position position() {
    return new Position(counter.last() >>> 32, (int) counter.last());
  }

  @Override
  public Certified certify(Position next, Value message) {
    return new Certified(position(), next, counter.certify(number(next), message));
  }

  @Override
  public boolean verify(int process, Certified certified, Value message) {
    return counter.verify(
        process,
        number(certified.previous()),
        number(certified.position()),
        message,
        certified.code());
  }
}
