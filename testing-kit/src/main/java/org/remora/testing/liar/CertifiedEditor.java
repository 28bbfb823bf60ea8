package org.remora.testing.liar;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.remora.memory.Value;
import org.remora.testing.edit.Draft;
import org.remora.testing.edit.Part;

/**
 * Edits the messages that a liar's trusted counter certifies. The {@link Editor}'s many variants
 * are of no use there: the first one takes the number, and a bad one blocks all later messages. So
 * this editor changes few messages, each once and for all receivers, and keeps to that when it
 * quotes them.
 */
final class CertifiedEditor {
  private static final int MESSAGES_MAX = 64;

  private final Liar liar;
  private final Forgery forgery;
  private final List<Value> inputs;
  private final Set<Value> edits = new HashSet<>();
  private final Map<Value, Value> replacements = new HashMap<>();

  /** By original certificate, the messages as they were sent, in their order. */
  private final Map<Value, Part> history = new LinkedHashMap<>();

  /** The place in the history of the one message that it edits. */
  private final int edited;

  /** Whether it also edits each message that would repeat a decision. */
  private final boolean overturns;

  CertifiedEditor(Liar liar, Forgery forgery, List<Value> values) {
    this.liar = liar;
    this.forgery = forgery;
    inputs = forgery.addInputs(values);
    SplittableRandom random = forgery.random(-103);
    int dice = random.nextInt(forgery.tactic == Tactic.CHANGE_SIDES ? 2 : 8);
    edited = dice == 0 ? random.nextInt(5) : -1;
    overturns = dice == 1;
  }

  void learn(Value message) {
    forgery.see(message, 0);
  }

  /** The value to send or write in place of that of a copy. */
  Value edit(Value message, Function<Value, String> notation) {
    if (!forgery.counters.areUsed()) {
      return message;
    }
    learn(message);
    return history.size() < MESSAGES_MAX
        ? replacements.computeIfAbsent(message, any -> replace(message, notation))
        : replacements.getOrDefault(message, message);
  }

  /**
   * Whether the counter of a liar has certified a message, or the original of which it is an edit.
   */
  boolean isCertified(Value message) {
    return forgery.counters.areUsed()
        && (edits.contains(message)
            || forgery.counters.isCertificate(forgery.parse(message).signature()));
  }

  private Value replace(Value message, Function<Value, String> notation) {
    Part parsed = forgery.parse(message);
    Value certificate = parsed.signature();
    if (!forgery.counters.isCertificate(certificate) || history.containsKey(certificate)) {
      return message;
    }
    int number = forgery.number(liar.self(), parsed.fingerprint(), -60);
    SplittableRandom random = forgery.random(number);
    Draft draft = forgery.draft(liar.self(), parsed, random);
    if (forgery.allows(number)) {
      draft.quote(history, forgery.counters.areShared);
      change(draft, random);
    }
    Value bytes =
        draft.message().fingerprint() == parsed.fingerprint() ? null : forgery.write(draft);
    history.put(certificate, bytes == null ? parsed : draft.message());
    if (bytes == null) {
      return message;
    }
    edits.add(bytes);
    forgery.record(
        number,
        liar.self(),
        () -> "certified " + Outlet.quote(notation, bytes) + " after the edit " + draft);
    return bytes;
  }

  private void change(Draft draft, SplittableRandom random) {
    Network network = liar.coalition.network;
    Value rival =
        inputs.stream()
            .filter(input -> !network.isDecided(input) && !draft.message().states(input))
            .findFirst()
            .orElse(inputs.get(0));
    boolean repeatsDecision =
        overturns
            && inputs.stream()
                .anyMatch(input -> network.isDecided(input) && draft.message().states(input));
    if (repeatsDecision || history.size() == edited) {
      boolean promotes = repeatsDecision || random.nextInt(3) == 0;
      draft.favour(rival);
      if (!promotes || random.nextInt(3) == 0) {
        List<Draft.Edit> kinds = List.of(Draft.Edit.values());
        draft.apply(kinds.get(random.nextInt(kinds.size())));
      }
      if (promotes) {
        draft.promote(rival);
      }
    }
  }
}
