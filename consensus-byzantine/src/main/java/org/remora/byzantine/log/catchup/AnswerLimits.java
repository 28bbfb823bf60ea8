package org.remora.byzantine.log.catchup;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.IntSupplier;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;

/**
 * Limits the work that one process can cause by asking for entries and chunks. Such a request is
 * short, and its answer is long. Each process gets {@link #BYTES} of answers per period. Further
 * requests wait, and the oldest one is dropped if too many do: a correct process asks again.
 */
public final class AnswerLimits extends ReplicaPart {
  /** The bytes of answers per process and period. The last answer may exceed them, as a debt. */
  public static final int BYTES = 256 * 1024;

  /** A short answer counts as this many bytes, so that the number of answers is limited, too. */
  public static final int ANSWER_BYTES_MIN = 8 * 1024;

  /** Stands for all learners, which share one quota. */
  public static final int LEARNERS = 0;

  private static final long PERIOD_NANOS_MAX = 4_000_000;

  private final long period;
  private final int waitingMax;
  private final List<Quota> byProcess = new ArrayList<>();

  /** Limits of which nothing is used. */
  public AnswerLimits(Context context) {
    super(context);
    period = Math.min(PERIOD_NANOS_MAX, config.pauseNanos());
    // A correct process fetches at most n + 2 histories and one state at a time.
    waitingMax = 2 * config.processes() + 2;
    for (int p = 0; p <= config.processes(); p++) {
      byProcess.add(new Quota());
    }
  }

  /**
   * Serves a request now, later or never. {@code answer} sends the answer and returns its bytes.
   */
  public void serve(int from, IntSupplier answer) {
    Quota quota = byProcess.get(from);
    if (quota.waiting.size() == waitingMax) {
      quota.waiting.remove();
    }
    quota.waiting.add(answer);
    quota.serve();
  }

  private final class Quota {
    final Queue<IntSupplier> waiting = new ArrayDeque<>();
    private long used;
    private long since;
    private boolean timed;

    void serve() {
      long periods = (clock.now() - since) / period;
      since += periods * period;
      used = periods > used / BYTES ? 0 : used - periods * BYTES;
      while (used < BYTES && !waiting.isEmpty() && !status.isStopped()) {
        used += Math.max(ANSWER_BYTES_MIN, waiting.remove().getAsInt());
      }
      if (!waiting.isEmpty() && !timed && !status.isStopped()) {
        timed = true;
        clock.after(
            Math.max(1, since + period - clock.now()),
            () -> {
              timed = false;
              serve();
            });
      }
    }
  }
}
