package org.remora.testing.liar;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.remora.memory.Value;
import org.remora.testing.edit.Draft;
import org.remora.testing.edit.Part;

/**
 * The endless liar that takes part in every round, and spoils each in the same way. It sends every
 * message twice, or with the same kind of edit.
 */
final class RepeatingLiar {
  private static final int ATTEMPTS_MAX = 4;
  private static final List<Draft.Edit> EDITS = List.of(Draft.Edit.values());

  private final int self;
  private final Forgery forgery;
  private final int number;
  final boolean repeats;

  /** Whether it edits only messages with a certificate, so that its votes still count. */
  private final boolean choosy;

  private Value last = Value.BOTTOM;
  private Value lastEdited = Value.BOTTOM;

  RepeatingLiar(int self, Forgery forgery) {
    this.self = self;
    this.forgery = forgery;
    number = forgery.number(self, 0, -3);
    SplittableRandom random = forgery.random(2);
    repeats = random.nextInt(3) == 0;
    choosy = random.nextInt(3) > 0;
  }

  void send(Outlet outlet, Value message, Consumer<Value> link) {
    if (repeats && forgery.allows(number)) {
      forgery.record(number, self, () -> "began to send every message twice");
      forgery.spend(1);
      link.accept(message);
    }
    link.accept(edited(outlet, message));
  }

  /** The value in place of a message or write: the same for all receivers and memories. */
  Value edited(Outlet outlet, Value message) {
    if (repeats || !forgery.allows(number)) {
      return message;
    }
    if (!message.equals(last)) {
      last = message;
      lastEdited = edit(outlet, message);
    }
    return lastEdited;
  }

  private Value edit(Outlet outlet, Value message) {
    Part parsed = forgery.parse(message);
    SplittableRandom random = forgery.random(number);
    for (int i = 0; i < ATTEMPTS_MAX && (!choosy || parsed.hasElements()); i++) {
      Draft draft = forgery.draft(self, parsed, random);
      if (choosy) {
        draft.spoilProof();
      } else {
        draft.apply(EDITS.get(random.nextInt(EDITS.size())));
      }
      Value bytes =
          draft.message().fingerprint() == parsed.fingerprint() ? null : forgery.write(draft);
      if (bytes != null) {
        forgery.record(
            number,
            self,
            () -> outlet.describe(message, parsed, draft + ", and edited all later ones alike"));
        return bytes;
      }
    }
    return message;
  }
}
