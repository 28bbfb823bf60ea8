package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.Access;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.store.machine.KeyValueStore.Summary;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * Replicas of the Byzantine log are killed, paused and restarted under load, one lies, and a memory
 * is lost. Nothing that was acknowledged is lost, clients read nothing old, and the correct
 * replicas have equal digests after each fault.
 */
@Integration
@Nightly
@Slow
class ByzantineFaultsTest {
  private static final int KEYS = 3;
  private static final int PAUSE_SECONDS = 3;

  /** The longest value for a key of four bytes. */
  private static final int VALUE_BYTES_MAX = 65_390;

  @TempDir private Path directory;
  private final List<Counter> counters = new ArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private volatile boolean ending;

  /** Writers share this lock. A comparison of digests holds it alone. */
  private final ReadWriteLock writing = new ReentrantReadWriteLock(true);

  /**
   * A key to which one client writes 1, 2, 3 and so on, while another one reads it. A read is right
   * if it returns no less than what was acknowledged or read before it began, and no more than what
   * was written before it ended.
   */
  private static final class Counter {
    final String key;
    final AtomicLong written = new AtomicLong();
    final AtomicLong known = new AtomicLong();

    /** The size of each value: the number, and spaces after it. */
    final int bytes;

    Counter(String key, int bytes) {
      this.key = key;
      this.bytes = bytes;
    }

    void write(ByzantineStoreClient client) throws Exception {
      long next = written.incrementAndGet();
      client.set(key, String.format(Locale.ROOT, "%-" + bytes + "d", next));
      known.accumulateAndGet(next, Math::max);
    }

    void read(ByzantineStoreClient client) throws Exception {
      long before = known.get();
      long found = client.get(key).map(String::strip).map(Long::parseLong).orElse(0L);
      assertThat(found).as(key).isBetween(before, written.get());
      known.accumulateAndGet(found, Math::max);
    }
  }

  private interface Step {
    void run(ByzantineStoreClient client) throws Exception;
  }

  private Thread repeat(ByzantineStoreClient client, Step step) {
    Thread thread =
        new Thread(() -> {
          try {
            while (!ending) {
              step.run(client);
            }
          } catch (Throwable failure) {
            failures.add(failure);
          }
        });
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /** Starts a writer for each key, and a reader unless that client is null. */
  private List<Thread> load(
      ByzantineStoreClient writer, @Nullable ByzantineStoreClient reader, int keys, int bytes) {
    List<Thread> threads = new ArrayList<>();
    for (int k = 1; k <= keys; k++) {
      Counter counter = new Counter("key" + k, bytes);
      counters.add(counter);
      threads.add(repeat(writer, client -> write(counter, client)));
      if (reader != null) {
        threads.add(repeat(reader, counter::read));
      }
    }
    return threads;
  }

  private void write(Counter counter, ByzantineStoreClient client) throws Exception {
    writing.readLock().lock();
    try {
      counter.write(client);
    } finally {
      writing.readLock().unlock();
    }
  }

  private long writes() {
    return counters.stream().mapToLong(counter -> counter.written.get()).sum();
  }

  private void end(List<Thread> threads) throws InterruptedException {
    ending = true;
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(failures).isEmpty();
  }

  /**
   * Holds the writers, and checks that these replicas apply each write once, with equal digests.
   */
  private void compareDigests(ByzantineStoreClient client, int... replicas) throws Exception {
    writing.writeLock().lock();
    try {
      assertThat(failures).isEmpty();
      long writes = writes();
      Set<Long> digests = new TreeSet<>();
      for (int p : replicas) {
        // A replica that has just started may need longer for a handshake than one attempt waits.
        Summary summary =
            await(writes + " commands at replica " + p)
                .ignoring(StoreClient.NoAnswerException.class)
                .until(() -> client.summary(p), seen -> seen.commands() >= writes);
        assertThat(summary.commands()).as("commands of replica " + p).isEqualTo(writes);
        digests.add(summary.digest());
      }
      assertThat(digests).hasSize(1);
    } finally {
      writing.writeLock().unlock();
    }
  }

  private void awaitWrites(long more) throws InterruptedException {
    for (Counter counter : counters) {
      long target = counter.known.get() + more;
      await(target + " writes")
          .until(counter.known::get, known -> known >= target || !failures.isEmpty());
      assertThat(failures).isEmpty();
    }
  }

  private static ByzantineStoreClient client(ByzantineStoreGroup group) {
    GroupFile file = GroupFile.read(group.file());
    ByzantineGroup byzantine = file.byzantine();
    assertThat(byzantine).isNotNull();
    return new ByzantineStoreClient(
        byzantine.log(),
        1,
        byzantine.ofClient(1),
        file.clients(),
        Duration.ofSeconds(100),
        StoreSecurity.of(Access.ofClient(file)));
  }

  /** More bytes than a heap holds are written while messages pile up for a killed replica. */
  @ParameterizedTest
  @ValueSource(strings = {"directory: none\n", "directory: data\n"})
  void theLargestValuesFitInASmallHeap(String stores) throws Exception {
    int keys = 4;
    try (ByzantineStoreGroup group = new ByzantineStoreGroup(directory, stores);
        ByzantineStoreClient writer = client(group)) {
      group.startOptimised();
      List<Thread> threads = load(writer, null, keys, VALUE_BYTES_MAX);
      awaitWrites(5);
      group.replica(3).destroyForcibly().waitFor();
      while (writes() * VALUE_BYTES_MAX < 70 << 20) {
        awaitWrites(5);
      }
      group.restart(3);
      awaitWrites(5);
      compareDigests(writer, 1, 2, 3);
      end(threads);
    }
  }

  @Test
  void moreThreadsThanTheClientHasRoomForWait() throws Exception {
    try (ByzantineStoreGroup group = new ByzantineStoreGroup(directory);
        ByzantineStoreClient writer = client(group)) {
      List<Thread> threads = load(writer, null, 100, 1);
      awaitWrites(1);
      end(threads);
    }
  }

  @Test
  void nothingIsLost() throws Exception {
    try (ByzantineStoreGroup group = new ByzantineStoreGroup(directory);
        ByzantineStoreClient writer = client(group);
        ByzantineStoreClient reader = client(group)) {
      List<Thread> threads = load(writer, reader, KEYS, 1);
      awaitWrites(20);
      for (int p = 1; p <= ByzantineStoreGroup.MEMBERS; p++) {
        group.replica(p).destroyForcibly().waitFor();
        awaitWrites(20);
        compareDigests(reader, 1 + p % 3, 1 + (p + 1) % 3);
        group.restart(p);
        awaitWrites(20);
        compareDigests(reader, 1, 2, 3);
      }
      for (int p = 1; p <= ByzantineStoreGroup.MEMBERS; p++) {
        Processes.pause(group.replica(p));
        TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
        awaitWrites(20);
        Processes.resume(group.replica(p));
        awaitWrites(20);
        compareDigests(reader, 1, 2, 3);
      }
      for (String liar : List.of("twins", "equivocates", "floods", "slow", "lies-to-clients", "")) {
        group.replica(1).destroyForcibly().waitFor();
        group.restart(1, liar.isEmpty() ? new String[0] : new String[] {"--liar", liar});
        // Without replica 3 the epochs change, so that the liar gets its turn.
        Processes.pause(group.replica(3));
        TimeUnit.SECONDS.sleep(1);
        Processes.resume(group.replica(3));
        awaitWrites(20);
        compareDigests(reader, 2, 3);
      }
      group.memory(2).destroyForcibly().waitFor();
      awaitWrites(300);
      compareDigests(reader, 1, 2, 3);
      end(threads);

      // Any two replicas give equal answers.
      for (int p = 1; p <= ByzantineStoreGroup.MEMBERS; p++) {
        Processes.pause(group.replica(p));
        for (Counter counter : counters) {
          assertThat(reader.get(counter.key)).contains(Long.toString(counter.written.get()));
        }
        Processes.resume(group.replica(p));
      }
    }
  }
}
