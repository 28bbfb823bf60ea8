package org.remora.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.remora.memory.platform.Platform;

/**
 * Deletes a prefix for a client: it lists a page, deletes each key of it, and lists the next page.
 *
 * <p>Each key is an ordinary change in a session. So a request that is repeated, or that a slow
 * replica passes on late, cannot delete a key that was written after the call had returned.
 */
final class PrefixDeletion {
  static final String NEEDS_PREFIX = "the prefix is empty, which would delete all keys";

  /** A full page has 16 changes under way, so that they share entries of the log. */
  private static final int KEYS_PER_THREAD = 64;

  private final Platform platform = Platform.current();
  private final Supplier<KeyValueClient> newWriter;

  /** One for each thread. They last for all pages, because each may open a session. */
  private final List<KeyValueClient> writers = new ArrayList<>();

  /** {@code newWriter} gives a client whose changes do not wait for those of the others. */
  PrefixDeletion(Supplier<KeyValueClient> newWriter) {
    this.newWriter = newWriter;
  }

  /** As {@link KeyValueClient#deletePrefix}. */
  long run(KeyValueClient reader, String prefix)
      throws StoreClient.NoAnswerException, InterruptedException {
    if (prefix.isEmpty()) {
      throw new IllegalArgumentException(NEEDS_PREFIX);
    }
    long deleted = 0;
    for (String after = null; ; ) {
      KeyPage page = reader.list(prefix, after, KeyPage.KEYS_MAX);
      delete(page.keys());
      deleted += page.keys().size();
      if (!page.more()) {
        return deleted;
      }
      after = page.keys().get(page.keys().size() - 1);
    }
  }

  private void delete(List<String> keys)
      throws StoreClient.NoAnswerException, InterruptedException {
    Queue<String> left = new ConcurrentLinkedQueue<>(keys);
    List<FutureTask<Boolean>> threads = new ArrayList<>();
    try {
      while (threads.size() * KEYS_PER_THREAD < keys.size()) {
        if (writers.size() == threads.size()) {
          writers.add(newWriter.get());
        }
        KeyValueClient writer = writers.get(threads.size());
        FutureTask<Boolean> thread = new FutureTask<>(() -> drain(left, writer));
        threads.add(thread);
        platform.startThread("remora-delete", true, thread);
      }
      for (FutureTask<Boolean> thread : threads) {
        platform.get(thread);
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StoreClient.NoAnswerException cause) {
        throw cause;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } finally {
      left.clear(); // After a failure, the other threads end with their present keys.
    }
  }

  private static boolean drain(Queue<String> left, KeyValueClient writer)
      throws StoreClient.NoAnswerException, InterruptedException {
    try {
      for (String key = left.poll(); key != null; key = left.poll()) {
        writer.set(key, null);
      }
      return true;
    } finally {
      left.clear();
    }
  }
}
