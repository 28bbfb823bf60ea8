package org.remora.store;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A client that reads and changes the entries of Remora's replicated key-value store. */
public interface KeyValueClient {
  /** The value of a key. */
  Optional<String> get(String key) throws StoreClient.NoAnswerException, InterruptedException;

  /** Sets the value of a key, whatever it was before; null deletes the key. */
  StoreClient.Changed set(String key, @Nullable String value)
      throws StoreClient.NoAnswerException, InterruptedException;

  /** Sets the value of a key if the current one is {@code expected}. Null stands for no value. */
  StoreClient.Changed setIf(String key, @Nullable String expected, @Nullable String value)
      throws StoreClient.NoAnswerException, InterruptedException;

  /**
   * Reads one page of the keys that begin with a prefix. It can have fewer keys than the limit
   * although {@linkplain KeyPage#more more} follow.
   *
   * @param prefix empty for all keys
   * @param after the last key of the previous page; null for the first page
   * @param limit the most keys, from 1 to {@link KeyPage#KEYS_MAX}
   * @throws IllegalArgumentException if the limit is out of range, or {@code after} lacks the
   *     prefix
   * @throws UnsupportedOperationException if this is none of Remora's clients, and cannot list
   */
  default KeyPage list(String prefix, @Nullable String after, int limit)
      throws StoreClient.NoAnswerException, InterruptedException {
    throw new UnsupportedOperationException(getClass().getName() + " cannot list keys");
  }

  /**
   * Deletes all keys that begin with a prefix, page by page and on up to 16 threads. That is not
   * atomic: a key that is written meanwhile may stay. After a failure some keys are deleted; call
   * it again for the others. The time-out applies to each page and each key.
   *
   * @return the number of keys that it has found and deleted
   * @throws IllegalArgumentException if the prefix is empty
   */
  default long deletePrefix(String prefix)
      throws StoreClient.NoAnswerException, InterruptedException {
    return new PrefixDeletion(() -> this).run(this, prefix);
  }
}
