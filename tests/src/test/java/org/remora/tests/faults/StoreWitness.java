package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.remora.store.StoreClient;

/**
 * Asks each replica alone, all the time and also during faults. A replica may refuse to answer. If
 * it answers, it must have every key that was acknowledged before, and the same digest as any other
 * replica has had after as many commands.
 */
final class StoreWitness implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final long PAUSE_MILLIS = 200;

  private final StoreCluster cluster;
  private final StoreLoad load;
  private final StoreClient writer;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final Map<Long, String> digests = new ConcurrentHashMap<>();
  private final AtomicLong answers = new AtomicLong();

  /** The keys 1 to this one are acknowledged. Each has its number as its value. */
  private volatile int written;

  /** Writes the first key, and begins to ask. */
  StoreWitness(StoreCluster cluster, StoreLoad load, int replicas, long seed) throws Exception {
    this.cluster = cluster;
    this.load = load;
    writer = cluster.client(0, PATIENCE);
    write();
    for (int p = 1; p <= replicas; p++) {
      int replica = p;
      Thread thread = new Thread(() -> watch(replica, new SplittableRandom(seed + replica)));
      thread.setDaemon(true);
      threads.add(thread);
      thread.start();
    }
  }

  /** Writes one more key, and waits for the acknowledgement. */
  void write() throws Exception {
    int next = written + 1;
    writer.set("witness-" + next, Integer.toString(next));
    load.countChange();
    written = next;
  }

  private void watch(int replica, SplittableRandom random) {
    StoreClient client = cluster.clientOf(replica, SHORT);
    try {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        if (cluster.runs(replica)) {
          try {
            ask(client, replica, random.nextBoolean() ? written : 1 + random.nextInt(written));
          } catch (StoreClient.NoAnswerException notServing) {
            // A replica that is unsure must not answer.
          }
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | AssertionError failure) {
      failures.add(failure);
    }
  }

  private void ask(StoreClient client, int replica, int key)
      throws StoreClient.NoAnswerException, InterruptedException {
    assertThat(client.get("witness-" + key))
        .as("the acknowledged key witness-%d at replica %d", key, replica)
        .contains(Integer.toString(key));
    answers.incrementAndGet();
    Optional<StoreCluster.Status> status = client.status(0).map(StoreCluster.Status::new);
    if (status.isPresent() && status.get().health().matches("UP|DEGRADED")) {
      String digest = status.get().digest();
      assertThat(digests.computeIfAbsent(status.get().commands(), first -> digest))
          .as("an earlier digest, compared with %s", status.get())
          .isEqualTo(digest);
    }
  }

  /** Fails if a replica has given a wrong answer so far. These replicas must answer now. */
  void check(int... replicas) throws Exception {
    for (int replica : replicas) {
      ask(cluster.clientOf(replica, PATIENCE), replica, written);
    }
    assertThat(failures).isEmpty();
  }

  /** How many answers were checked. */
  long answers() {
    return answers.get();
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    assertThat(failures).isEmpty();
  }
}
