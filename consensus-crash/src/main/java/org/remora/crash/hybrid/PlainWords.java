package org.remora.crash.hybrid;

import java.util.function.LongConsumer;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A deliberately broken way to agree on a 64-bit value through shared memory ({@link AgreedWords}),
 * used only to test checkers. A process writes its proposal to an ordinary register, reads the
 * register back, and treats the value read as agreed. A later proposal overwrites the register, so
 * two processes can get different values.
 *
 * @param memory holds the objects
 * @param region has one word for each object
 */
public record PlainWords(Memory memory, Region region) implements AgreedWords {

  @Override
  public void propose(int object, long word, LongConsumer agreed) {
    memory.write(region, object, Value.ofWord(word), outcome -> read(object, word, agreed));
  }

  private void read(int object, long word, LongConsumer agreed) {
    memory.read(
        region,
        object,
        (outcome, value) ->
            agreed.accept(outcome == Outcome.ACK && value.word() != 0 ? value.word() : word));
  }
}
