package org.remora.checking;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a long series of random executions, one per seed. It runs many configurations in turn, on
 * all cores, and saves its progress. For each configuration, one worker at a time runs the seeds in
 * order. So the results of a configuration depend only on its seeds, not on other configurations or
 * interruptions.
 */
public final class Campaign {
  private static final long SAVE_NANOS = 1_000_000_000L;

  private final Map<String, Hunt> hunts;
  private final CampaignState state;
  private final Store store;
  private final long seed;
  private final long runsMax;
  private final long endNanos;
  private final Consumer<CampaignState> progress;
  private final Deque<String> waiting = new ArrayDeque<>();
  private long saved = System.nanoTime();
  private boolean changed;

  /** Saves the progress of a campaign. */
  public interface Store {
    /** Saves the progress. Called by one thread at a time. */
    void save(CampaignState state) throws IOException;
  }

  /**
   * Prepares a campaign.
   *
   * @param hunts the configurations to run, by their options
   * @param state the progress so far; is updated
   * @param store saves the progress from time to time and at the end
   * @param seed the first seed of each configuration that is new
   * @param runsMax the number of seeds for each configuration, including those of earlier campaigns
   * @param endNanos when to stop, as {@link System#nanoTime}
   * @param progress receives the progress from time to time
   */
  public Campaign(
      Map<String, Hunt> hunts,
      CampaignState state,
      Store store,
      long seed,
      long runsMax,
      long endNanos,
      Consumer<CampaignState> progress) {
    this.hunts = new LinkedHashMap<>(hunts);
    this.state = state;
    this.store = store;
    this.seed = seed;
    this.runsMax = runsMax;
    this.endNanos = endNanos;
    this.progress = progress;
  }

  /** Runs until every configuration is done or the time is up, and saves the progress. */
  public void run(int workers) throws IOException, InterruptedException {
    waiting.addAll(hunts.keySet());
    ExecutorService threads = Executors.newFixedThreadPool(workers);
    try {
      Callable<Void> work = this::work;
      for (Future<Void> worker :
          threads.invokeAll(Stream.generate(() -> work).limit(workers).toList())) {
        worker.get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failed) {
        throw failed;
      }
      throw new IllegalStateException(e.getCause());
    } finally {
      threads.shutdownNow();
    }
    save();
  }

  private @Nullable Void work() throws IOException {
    String options = next();
    while (options != null) {
      Hunt hunt = Objects.requireNonNull(hunts.get(options));
      CampaignState.Progress now = progressOf(options);
      int batch = CampaignConfigurations.batch(hunt.algorithm());
      for (int i = 0; i < batch && now.sum().runs() < runsMax && isTime(); i++) {
        now = after(hunt, now);
      }
      note(options, now);
      options = next();
    }
    return null;
  }

  /** Runs one more seed. Returns the new progress. */
  private static CampaignState.Progress after(Hunt hunt, CampaignState.Progress now) {
    Hunt.Sample one = hunt.one(now.next());
    if (one.failure().isEmpty()) {
      return now.plus(one);
    }
    String schedule = now.keepsFailures() ? hunt.shrink(hunt.plan(now.next())).toString() : "";
    return now.plus(
        new CampaignState.Failure(now.next(), one.failure().get().property(), schedule));
  }

  private boolean isTime() {
    return System.nanoTime() - endNanos < 0;
  }

  /**
   * The next configuration that is neither done nor running; null if there is none or the time is
   * up.
   */
  private synchronized @Nullable String next() {
    while (isTime() && !waiting.isEmpty()) {
      String options = waiting.remove();
      if (progressOf(options).sum().runs() < runsMax) {
        return options;
      }
    }
    return null;
  }

  private synchronized CampaignState.Progress progressOf(String options) {
    CampaignState.Progress known = state.configurations().get(options);
    return known == null ? CampaignState.Progress.from(seed) : known;
  }

  private synchronized void note(String options, CampaignState.Progress now) throws IOException {
    state.put(options, now);
    changed = true;
    waiting.add(options);
    progress.accept(state);
    if (System.nanoTime() - saved > SAVE_NANOS) {
      save();
    }
  }

  private synchronized void save() throws IOException {
    saved = System.nanoTime();
    if (changed) {
      store.save(state);
      changed = false;
    }
  }
}
