package org.remora.group.codec;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.databind.util.ClassUtil;
import tools.jackson.dataformat.cbor.CBORFactory;
import tools.jackson.dataformat.cbor.CBORReadFeature;

/**
 * Gives Jackson's recursion the stack that a value needs. A message that nests too deep is refused,
 * because a stack overflow would not hit all replicas alike. A state cannot be refused: any sender
 * can make it deep. It is coded again on a thread with a larger stack. Thread-safe.
 */
final class Nesting {
  private static final int MESSAGE_DEPTH_MAX = 64;

  /** The depth up to which a state is coded on the caller's stack. */
  private static final int STATE_DEPTH = 256;

  private static final long STACK_BYTES_PER_LEVEL = 2048;
  private static final int GROWTH = 4;

  /** An encoding or decoding that can be repeated. */
  interface Job<T extends @Nullable Object> {
    T run(TokenStreamFactory factory);
  }

  private final boolean state;
  private final CBORFactory shallow;

  Nesting(boolean state) {
    this.state = state;
    shallow = factory(state ? STATE_DEPTH : MESSAGE_DEPTH_MAX);
  }

  static CBORFactory factory(int depth) {
    return CBORFactory.builder()
        // With the shared table of names, an earlier input could make a later one fail.
        .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
        .disable(StreamWriteFeature.AUTO_CLOSE_CONTENT) // The bytes of a failure are not used.
        // These would change the meaning of rare spellings, which stored commands may have.
        .disable(
            CBORReadFeature.READ_UNDEFINED_AS_EMBEDDED_OBJECT,
            CBORReadFeature.READ_SIMPLE_VALUE_AS_EMBEDDED_OBJECT,
            CBORReadFeature.DECODE_USING_STANDARD_NEGATIVE_BIGINT_ENCODING)
        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(depth)
                .maxStringLength(Integer.MAX_VALUE)
                .build())
        .streamWriteConstraints(StreamWriteConstraints.builder().maxNestingDepth(depth).build())
        .build();
  }

  <T extends @Nullable Object> T run(Job<T> job) {
    for (int depth = STATE_DEPTH; ; depth = Math.multiplyExact(GROWTH, depth)) {
      try {
        return depth == STATE_DEPTH ? job.run(shallow) : runDeep(job, depth);
      } catch (RuntimeException e) {
        if (!state || !isTooDeep(e)) {
          throw e;
        }
      }
    }
  }

  private static boolean isTooDeep(@Nullable Throwable e) {
    return e instanceof StreamConstraintsException
        ? String.valueOf(e.getMessage()).contains("nesting depth")
        : e != null && isTooDeep(e.getCause());
  }

  private static <T extends @Nullable Object> T runDeep(Job<T> job, int depth) {
    Executor large =
        task -> new Thread(null, task, "remora-deep-state", depth * STACK_BYTES_PER_LEVEL).start();
    try {
      return CompletableFuture.supplyAsync(() -> job.run(factory(depth)), large).join();
    } catch (CompletionException e) {
      ClassUtil.throwIfError(e.getCause());
      ClassUtil.throwIfRTE(e.getCause());
      throw e;
    }
  }
}
