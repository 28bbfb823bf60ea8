package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.remora.sim.history.Linearizability;
import org.remora.sim.history.Operation;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.tests.faults.StoreSpecification.Answer;
import org.remora.tests.faults.StoreSpecification.Cas;
import org.remora.tests.faults.StoreSpecification.Get;
import org.remora.tests.faults.StoreSpecification.Input;
import org.remora.tests.faults.StoreSpecification.Put;

/**
 * Clients that constantly get, put, and compare-and-swap a few keys, and record the answers. Every
 * value is written only once, so that a read shows which write it saw. Each round uses other keys,
 * so that the check of each key stays short.
 */
final class StoreLoad implements AutoCloseable {
  private static final int KEYS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The group that gets the load. */
  interface Store {
    /** A client that asks this replica first, counted from 0. */
    KeyValueClient client(int first, Duration patience);

    /** Waits until these replicas have the same state, and returns the status of one. */
    StoreCluster.Status awaitSame(int... replicas) throws InterruptedException;

    /** Waits for a condition, and fails if that takes too long. */
    default void waitFor(String what, Callable<Boolean> condition) {
      await(what).until(condition);
    }
  }

  private final Store cluster;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Operation<Input, Answer>> history =
      Collections.synchronizedList(new ArrayList<>());
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();
  private final AtomicLong changes = new AtomicLong();
  private final AtomicInteger round = new AtomicInteger();

  /** Each request holds the one lock, a check between two of them the other. */
  private final ReadWriteLock asking = new ReentrantReadWriteLock(true);

  /** The values of the keys that no client uses any more. */
  private final Map<String, String> settled = new TreeMap<>();

  private volatile boolean ending;

  /** The pause of each client between two requests, unless {@link #awaitAnswers} waits. */
  private volatile long pauseMillis;

  private volatile boolean awaited;
  private long lastAnswer = System.nanoTime();
  private long longestGapNanos;

  StoreLoad(Store cluster, int clients, int replicas, long seed) {
    this.cluster = cluster;
    for (int c = 1; c <= clients; c++) {
      int client = c;
      SplittableRandom random = new SplittableRandom(seed + c);
      Thread thread =
          new Thread(
              () -> {
                try {
                  run(client, replicas, random);
                } catch (Throwable failure) {
                  failures.add(failure);
                }
              },
              "client-" + c);
      thread.setDaemon(true);
      threads.add(thread);
      thread.start();
    }
  }

  private void run(int number, int replicas, SplittableRandom random) throws Exception {
    KeyValueClient client = cluster.client((number - 1) % replicas, PATIENCE);
    String[] known = new String[KEYS];
    int knownRound = -1;
    for (long i = 0; !ending; i++) {
      if (!awaited) {
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
      }
      asking.readLock().lock();
      try {
        int now = round.get();
        if (now != knownRound) {
          knownRound = now;
          known = new String[] {"", "", ""};
        }
        if (!askSomething(client, number, now, number + "." + i, known, random)) {
          client = cluster.client(random.nextInt(replicas), PATIENCE);
        }
      } finally {
        asking.readLock().unlock();
      }
    }
  }

  /** Asks one thing, and writes down what happened; false if there was no answer. */
  private boolean askSomething(
      KeyValueClient client,
      int number,
      int now,
      String value,
      String[] known,
      SplittableRandom random)
      throws Exception {
    int k = random.nextInt(KEYS);
    String key = "r" + now + "-" + k;
    Input input =
        switch (random.nextInt(3)) {
          case 0 -> new Get();
          case 1 -> new Put(value);
          default -> new Cas(known[k], value);
        };
    long called = System.nanoTime();
    try {
      Answer answer = ask(client, key, input);
      long returned = System.nanoTime();
      history.add(new Operation<>(number, key, input, answer, called, returned));
      known[k] = input instanceof Get || !answer.done() ? answer.before() : value;
      answered(returned);
      changes.addAndGet(input instanceof Get ? 0 : 1);
      return true;
    } catch (StoreClient.NoAnswerException e) {
      history.add(
          new Operation<>(number, key, input, new Answer(false, ""), called, Operation.NEVER));
      unknown.addAndGet(input instanceof Get ? 0 : 1);
      return false;
    }
  }

  private void answered(long now) {
    acknowledged.incrementAndGet();
    synchronized (this) {
      longestGapNanos = Math.max(longestGapNanos, now - lastAnswer);
      lastAnswer = Math.max(lastAnswer, now);
    }
  }

  private static Answer ask(KeyValueClient client, String key, Input input) throws Exception {
    if (input instanceof Get) {
      Optional<String> found = client.get(key);
      return new Answer(true, found.orElse(""));
    }
    StoreClient.Changed changed;
    if (input instanceof Cas cas) {
      changed = client.setIf(key, cas.expected().isEmpty() ? null : cas.expected(), cas.value());
    } else {
      changed = client.set(key, ((Put) input).value());
    }
    return new Answer(changed.done(), changed.before());
  }

  /** Lets the clients pause between their requests while nobody waits for answers. */
  void saveProcessorTime() {
    pauseMillis = 100;
  }

  /** Other keys from now on. */
  void nextRound() {
    round.incrementAndGet();
  }

  /** Somebody else has changed something, and got the answer. */
  void countChange() {
    changes.incrementAndGet();
  }

  long acknowledged() {
    return acknowledged.get();
  }

  /** The longest time without an answer to anybody since the last call, in nanoseconds. */
  synchronized long takeLongestGapNanos() {
    long longest = Math.max(longestGapNanos, System.nanoTime() - lastAnswer);
    longestGapNanos = 0;
    return longest;
  }

  /** Waits until so many more were answered. */
  void awaitAnswers(long more) throws InterruptedException {
    long target = acknowledged() + more;
    awaited = true;
    cluster.waitFor(
        more + " answers",
        () -> {
          assertThat(failures).isEmpty();
          return acknowledged() >= target;
        });
    awaited = false;
  }

  /**
   * Ends the clients, and checks what they saw: the history is linearizable, and the store has
   * applied each change once: all that were answered, and at most those that were not.
   */
  void endAndCheck(int... replicas) throws Exception {
    ending = true;
    for (Thread thread : threads) {
      thread.join(2 * PATIENCE.toMillis());
      assertThat(thread.isAlive()).isFalse();
    }
    checkAnswers(replicas);
  }

  /**
   * Checks the same while the clients wait, and that all keys of earlier checks have the values
   * that they had then. The clients go on with other keys.
   */
  void check(int... replicas) throws Exception {
    asking.writeLock().lock();
    try {
      KeyValueClient reader = cluster.client(replicas[0] - 1, PATIENCE);
      Set<String> unsettled = new HashSet<>();
      Set<String> keys = new TreeSet<>();
      for (Operation<Input, Answer> operation : history) {
        keys.add(operation.object());
        if (operation.returned() == Operation.NEVER && !(operation.input() instanceof Get)) {
          unsettled.add(operation.object()); // it may take effect later
        }
      }
      for (String key : keys) {
        long called = System.nanoTime();
        String value = reader.get(key).orElse("");
        history.add(
            new Operation<>(0, key, new Get(), new Answer(true, value), called, System.nanoTime()));
        if (!unsettled.contains(key)) {
          settled.put(key, value);
        }
      }
      checkAnswers(replicas);
      history.clear();
      for (Map.Entry<String, String> known : settled.entrySet()) {
        assertThat(reader.get(known.getKey()).orElse(""))
            .as(known.getKey())
            .isEqualTo(known.getValue());
      }
      nextRound();
    } finally {
      asking.writeLock().unlock();
    }
  }

  private void checkAnswers(int... replicas) throws Exception {
    assertThat(failures).isEmpty();
    StoreCluster.Status status = cluster.awaitSame(replicas);
    assertThat(status.commands())
        .as("changes applied; %d were answered, %d not", changes.get(), unknown.get())
        .isBetween(changes.get(), changes.get() + unknown.get());
    long begun = System.nanoTime();
    assertThat(Linearizability.check(new StoreSpecification(), history)).isEmpty();
    System.out.printf(
        "  %,d operations answered, %,d changes, %d unknown; applied %,d; linearizable"
            + " (%d ms to check)%n",
        acknowledged(),
        changes.get(),
        unknown.get(),
        status.commands(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
  }

  @Override
  public void close() {
    ending = true;
    threads.forEach(Thread::interrupt);
  }
}
