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
}
