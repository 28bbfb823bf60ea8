package org.remora.byzantine;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;

/**
 * A leader detector (Ω) that uses only a clock: processes 1, 2, … lead in turn. Whenever all
 * processes have had a turn, the length of a turn doubles, up to a maximum. A Byzantine process can
 * neither extend its turn nor take another's.
 *
 * <p>If processes start within a time d of each other, they agree on the leader for most of every
 * turn that is much longer than d. The consensus algorithm that uses this detector terminates as
 * soon as a correct process gets a turn that is long enough for a decision. Used on the event loop
 * only.
 */
public final class RotatingOmega implements Omega {
  private static final int DOUBLINGS_MAX = 20;

  private final ProcessContext process;
  private final long turnNanos;
  private final List<Runnable> listeners = new ArrayList<>();
  private int turns;
  private boolean stopped;

  private RotatingOmega(ProcessContext process, long turnNanos) {
    this.process = process;
    this.turnNanos = turnNanos;
  }

  /**
   * Starts Ω at {@code process}. Each turn of the first round takes {@code turnNanos}.
   *
   * @throws IllegalArgumentException if {@code turnNanos} is not positive
   */
  public static RotatingOmega start(ProcessContext process, long turnNanos) {
    if (turnNanos < 1) {
      throw new IllegalArgumentException("the length of a leader's turn must be positive");
    }
    RotatingOmega omega = new RotatingOmega(process, turnNanos);
    process.execute(omega::await);
    return omega;
  }

  /** Stops the rotation: the current leader remains. Callable from any thread. */
  public void stop() {
    process.execute(() -> stopped = true);
  }

  @Override
  public int leader() {
    return turns % process.processes() + 1;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  private void await() {
    int doublings = Math.min(turns / process.processes(), DOUBLINGS_MAX);
    process
        .clock()
        .after(
            turnNanos << doublings,
            () -> {
              if (!stopped) {
                turns++;
                List.copyOf(listeners).forEach(Runnable::run); // One may add another.
                await();
              }
            });
  }
}
