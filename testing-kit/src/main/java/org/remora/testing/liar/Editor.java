package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.edit.Draft;
import org.remora.testing.edit.Part;

/**
 * Chooses the edits of one liar. A receiver ignores the variants of a message that fail its checks,
 * so the liar sends many, and one run tries many lies.
 *
 * <p>A harmless variant that is accepted can hide a harmful one. Each run therefore has its own
 * tactics, which all liars share [Groce et al. 2012, Swarm Testing].
 */
final class Editor {
  private static final int MESSAGES_MAX = 200;

  /**
   * The place of the original among its variants. Receivers keep the first message, or the last.
   */
  private enum Original {
    DROPPED,
    FIRST,
    LAST
  }

  private record Variant(int number, Value bytes, Supplier<String> description) {}

  private final Liar liar;
  private final Forgery forgery;
  private final Network network;
  private final List<Value> inputs;
  private final Map<Value, List<Variant>> variants = new HashMap<>();
  private final Set<Value> heard = new HashSet<>();
  private final Set<Long> adopted = new HashSet<>();

  /** Whether it waits for a decision, and then works for another value. */
  private final boolean overturns;

  /** The rounds in which it edits. */
  private final int firstRound;

  private final int lastRound;

  /** Of four variants, so many get the liars' value. */
  private final int promoting;

  private final int variantsMax;
  private final List<Draft.Edit> edits = new ArrayList<>();
  private final Original original;

  /** Whether it repeats all that correct processes say under its own name, and so votes for all. */
  private final boolean agrees;

  /** Whether it also sends variants of their messages, such as a proposal out of turn. */
  private final boolean editsOthers;

  /** Whether each variant reaches only some of the receivers. */
  private final boolean divides;

  private long budget;
  private @Nullable Value favourite;

  Editor(Liar liar, Forgery forgery, List<Value> values) {
    this.liar = liar;
    this.forgery = forgery;
    network = liar.coalition.network;
    budget = forgery.budget;
    SplittableRandom random = forgery.random(0);
    overturns = forgery.overturns();
    firstRound =
        overturns || random.nextBoolean()
            ? 0
            : random.nextInt(Math.max(2, network.splitCount() / 2));
    lastRound = overturns || random.nextInt(3) > 0 ? Integer.MAX_VALUE : firstRound;
    promoting = overturns && random.nextInt(6) > 0 ? 4 : 2 * random.nextInt(3);
    variantsMax = overturns ? 32 : new int[] {1, 4, 12, 32}[random.nextInt(4)];
    boolean all = random.nextBoolean();
    while (edits.isEmpty()) {
      Stream.of(Draft.Edit.values())
          .filter(edit -> all || random.nextInt(3) == 0)
          .forEach(edits::add);
    }
    original =
        overturns && random.nextInt(3) > 0
            ? Original.DROPPED
            : List.of(Original.values()).get(random.nextInt(3));
    agrees = random.nextInt(100) < 85;
    editsOthers = random.nextInt(3) == 0;
    divides = !overturns && random.nextBoolean();
    inputs = new ArrayList<>(values);
    Collections.rotate(inputs, random.nextInt(inputs.size()));
  }

  private boolean isActive() {
    return budget > 0
        && (overturns
            ? network.hasDecision()
            : network.round() >= firstRound && network.round() <= lastRound);
  }

  /**
   * The value that the liars work for: one that no process has decided, and best one that has had
   * votes.
   */
  private Value favourite() {
    if (favourite == null || network.isDecided(favourite)) {
      List<Value> open = inputs.stream().filter(input -> !network.isDecided(input)).toList();
      favourite =
          Stream.of(
                  open.stream().filter(input -> overturns && forgery.hasSupport(input)),
                  open.stream(),
                  inputs.stream())
              .flatMap(each -> each)
              .findFirst()
              .orElseThrow();
    }
    return favourite;
  }

  /** Whether it works for one value only, and the message already does so. */
  private boolean isFavourable(Value message) {
    return promoting == 4 && forgery.parse(message).states(favourite());
  }

  /**
   * Sends the variants of a copy's message to one correct process, with or without the original.
   */
  void send(Outlet outlet, int to, Value message, Consumer<Value> link) {
    List<Variant> chosen =
        isActive() ? forReceiver(to, variants(outlet, message, false)) : List.of();
    if (original == Original.FIRST || chosen.isEmpty()) {
      link.accept(message);
    }
    chosen.forEach(variant -> emit(variant, link));
    if (!chosen.isEmpty()
        && (original == Original.LAST || (original == Original.DROPPED && isFavourable(message)))) {
      link.accept(message);
    }
  }

  /** The value to write in place of that of a copy: the same at every memory. */
  Value written(Outlet outlet, Region region, Value value) {
    if (variants.containsKey(value) || isActive()) {
      for (Variant variant : variants(outlet, value, false)) {
        if (region.holds(variant.bytes)) {
          forgery.record(variant.number, liar.self(), variant.description);
          return variant.bytes;
        }
      }
    }
    return value;
  }

  /** Reacts to a new message of a correct process. */
  void heard(Outlet outlet, Value message, Links links) {
    if (budget <= 0 || !(agrees || (editsOthers && isActive())) || !heard.add(message)) {
      return;
    }
    Part parsed = forgery.parse(message);
    Draft own = forgery.draft(liar.self(), parsed, forgery.random(0)).adopt();
    if (!adopted.add(own.message().fingerprint())) {
      return;
    }
    List<Variant> others = editsOthers && isActive() ? variants(outlet, message, true) : List.of();
    int number = forgery.number(liar.self(), own.message().fingerprint(), -1);
    boolean opposes =
        promoting == 4
            && isActive()
            && !parsed.states(favourite())
            && inputs.stream().anyMatch(parsed::states);
    Value echo = agrees && !opposes && forgery.allows(number) ? forgery.write(own) : null;
    for (int to : liar.correct()) {
      Consumer<Value> link = bytes -> network.unnoticed(() -> links.send(to, bytes));
      forReceiver(to, others).forEach(variant -> emit(variant, link));
      if (echo != null) {
        emit(new Variant(number, echo, () -> outlet.describe(message, parsed, own)), link);
      }
    }
  }

  private List<Variant> forReceiver(int to, List<Variant> all) {
    return divides
        ? all.stream()
            .filter(each -> forgery.random(each.number * 100L + to).nextBoolean())
            .toList()
        : all;
  }

  private void emit(Variant variant, Consumer<Value> link) {
    // A long message may be a batch, which costs its receiver many events.
    budget -= 1 + variant.bytes.length() / 1024;
    forgery.spend(1);
    forgery.record(variant.number, liar.self(), variant.description);
    link.accept(variant.bytes);
  }

  private List<Variant> variants(Outlet outlet, Value message, boolean ofOther) {
    return variants.size() < MESSAGES_MAX
        ? variants.computeIfAbsent(message, any -> create(outlet, message, ofOther))
        : variants.getOrDefault(message, List.of());
  }

  private List<Variant> create(Outlet outlet, Value message, boolean ofOther) {
    Part parsed = forgery.parse(message);
    Value favourite = favourite();
    List<Variant> created = new ArrayList<>();
    if (isFavourable(message) && !parsed.hasElements()) {
      return created; // a vote for its own value must count
    }
    long subject = parsed.fingerprint();
    Set<Long> tried = new HashSet<>(List.of(subject));
    for (int i = 0; i < variantsMax; i++) {
      int number = forgery.number(liar.self(), subject, i);
      if (!forgery.allows(number)) {
        continue;
      }
      SplittableRandom random = forgery.random(number);
      Draft draft = forgery.draft(liar.self(), parsed, random);
      if (ofOther && random.nextInt(4) > 0) {
        draft.adopt();
      }
      boolean promotes = random.nextInt(4) < promoting;
      if (promotes) {
        draft.favour(favourite);
      }
      int count = promotes && random.nextInt(6) == 0 ? 0 : 1 + random.nextInt(4) / 3;
      for (; count > 0; count--) {
        draft.apply(edits.get(random.nextInt(edits.size())));
      }
      if (promotes) {
        draft.promote(favourite);
      }
      Value bytes = tried.add(draft.message().fingerprint()) ? forgery.write(draft) : null;
      if (bytes != null) {
        created.add(new Variant(number, bytes, () -> outlet.describe(message, parsed, draft)));
      }
    }
    return created;
  }
}
