package org.remora.crash.hybrid;

import java.util.function.LongConsumer;

/**
 * A handle through which one process uses the consensus objects stored in one memory. The objects
 * are numbered from 0. A consensus object lets the processes that share the memory agree on a
 * 64-bit word. All processes that propose to an object learn the same word, and one of these
 * processes has proposed that word.
 */
public interface AgreedWords {
  /** Proposes a word, not 0, to an object; at most once per process. */
  void propose(int object, long word, LongConsumer agreed);
}
