package org.remora.ordering.generated;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** The deviations of one case from an ordinary channel: some wanted ones, and some by chance. */
final class Choices {
  final Random random;

  /** All deviations that the case could have had. */
  final Set<String> offered = new TreeSet<>();

  final List<String> taken = new ArrayList<>();

  private final Set<String> wanted;
  private final double chance;

  Choices(Random random, Set<String> wanted, double chance) {
    this.random = random;
    this.wanted = wanted;
    this.chance = chance;
  }

  /** One of the options, or the empty text for the ordinary form. */
  String of(String subject, String... options) {
    String choice = random.nextDouble() < chance ? any(options) : "";
    for (String option : options) {
      offered.add(subject + "=" + option);
      choice = wanted.contains(subject + "=" + option) ? option : choice;
    }
    if (!choice.isEmpty()) {
      taken.add(subject + "=" + choice);
    }
    return choice;
  }

  boolean has(String deviation) {
    return !of(deviation, "yes").isEmpty();
  }

  String any(String... options) {
    return options[random.nextInt(options.length)];
  }

  /** Choices without any deviation. */
  Choices ordinary() {
    return new Choices(random, Set.of(), 0);
  }
}
