package org.remora.group.service;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * The bytes of a {@link LargeBackup} that have arrived. While the frame is {@linkplain
 * Frame#partial partial}, snapshots have them in place of the application's state. Only the thread
 * that has that state from the {@link StateHolder} may use them.
 */
final class CollectedBytes {
  private final Supplier<Spool> spools;
  private @Nullable Spool spool;

  CollectedBytes(Supplier<Spool> spools) {
    this.spools = spools;
  }

  /** Begins again with these bytes. */
  void begin(Iterator<Value> parts) {
    clear();
    spool = spools.get();
    parts.forEachRemaining(this::add);
  }

  long bytes() {
    return spool().bytes();
  }

  void add(Value part) {
    // Safety: the other replicas take this part, so a failure must not count as its outcome.
    if (!spool().append(part)) {
      throw new LinkageError(
          "the disk is full or has failed, so this member cannot take the backup");
    }
  }

  InputStream open() {
    return spool().openAfter(Value.EMPTY);
  }

  /** Also closes the stream. */
  void writeTo(OutputStream out) {
    try (out) {
      open().transferTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Spool spool() {
    return Objects.requireNonNull(spool);
  }

  /** Frees the file, if there is one. */
  void clear() {
    if (spool != null) {
      spool.clear();
      spool = null;
    }
  }
}
