package org.remora.crash.hybrid;

import java.util.function.LongConsumer;
import org.remora.memory.Memory;
import org.remora.memory.Region;

/**
 * Implements an array of one-shot consensus objects ({@link AgreedWords}) with compare-and-swap.
 * Each object is one 64-bit word in a memory, and is 0 at first. A process proposes by
 * compare-and-swap from 0 to its value, so the first proposal wins for good.
 *
 * @param memory holds the objects
 * @param region has one word for each object
 * @param refused called if this process lacks the permission
 * @param unsupported called if the memory has no compare-and-swap
 */
public record SwappedWords(Memory memory, Region region, Runnable refused, Runnable unsupported)
    implements AgreedWords {

  @Override
  public void propose(int object, long word, LongConsumer agreed) {
    if (!memory.supportsCompareAndSwap()) {
      unsupported.run();
      return;
    }
    memory.compareAndSwap(
        region,
        object,
        0,
        word,
        (outcome, before) -> {
          switch (outcome) {
            case ACK -> agreed.accept(before == 0 ? word : before);
            // A process may learn only from the answer that the memory has no compare-and-swap.
            case NAK -> (memory.supportsCompareAndSwap() ? refused : unsupported).run();
            // Repeat it: if it took effect, the repetition finds the word, which is then the agreed
            // one.
            case UNKNOWN -> propose(object, word, agreed);
          }
        });
  }
}
