package org.remora.memory.platform;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Background work on real threads that cannot start, or that throw. */
final class ThreadWorkerTest {
  private static final long LIMIT_NANOS = SECONDS.toNanos(30);

  private final AtomicInteger refusals = new AtomicInteger();
  private final AtomicInteger steps = new AtomicInteger();
  private final List<Throwable> reported = new CopyOnWriteArrayList<>();

  private Thread thread(Runnable task) {
    Thread made =
        new Thread(task) {
          @Override
          public synchronized void start() {
            if (refusals.getAndDecrement() > 0) {
              throw new OutOfMemoryError("unable to create native thread");
            }
            super.start();
          }
        };
    made.setUncaughtExceptionHandler((thread, thrown) -> reported.add(thrown));
    return made;
  }

  private Worker start(Worker.Steps code) {
    return new ThreadWorker("test", true, code, this::thread);
  }

  @Test
  void refusedWorkersAndTasksStartLater() throws Exception {
    refusals.set(3);
    ExecutorService pool = Threads.pool("test", this::thread);
    try {
      Worker worker = start(Worker.once(steps::incrementAndGet));
      Future<String> task = pool.submit(() -> "done");
      worker.wake();

      assertThat(worker.awaitEnd(LIMIT_NANOS)).isTrue();
      assertThat(steps).hasValue(1);
      assertThat(task.get(30, SECONDS)).isEqualTo("done");
    } finally {
      pool.shutdown();
    }
  }

  @Test
  void aStepThatThrowsIsReportedAndFollowedByAnother() {
    Worker worker =
        start(() -> {
          if (steps.incrementAndGet() < 3) {
            throw new OutOfMemoryError("Java heap space");
          }
          return Worker.END;
        });

    assertThat(worker.awaitEnd(LIMIT_NANOS)).isTrue();
    assertThat(steps).hasValue(3);
    assertThat(reported).hasSize(2);
  }

  @Test
  void aSingleJobIsNotRepeated() {
    Runnable job =
        () -> {
          throw new IllegalStateException("attempt " + steps.incrementAndGet());
        };

    assertThat(start(Worker.once(job)).awaitEnd(LIMIT_NANOS)).isTrue();
    assertThat(reported).extracting(Throwable::getMessage).containsExactly("attempt 1");
  }
}
