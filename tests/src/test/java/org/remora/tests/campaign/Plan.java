package org.remora.tests.campaign;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * All that a seed draws before its run. Each step has its own seed, so that the others keep their
 * choices when one is left out.
 */
record Plan(long seed, Layout layout, Set<Feature> features, List<Step> steps) {
  record Step(Feature kind, long seed) {}

  static Plan draw(long seed) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Layout layout = List.of(Layout.values()).get(random.nextInt(Layout.values().length));
    Set<Feature> on = EnumSet.noneOf(Feature.class);
    for (Feature feature : Feature.values()) {
      if (random.nextInt(isRare(feature) ? 12 : 2) == 0 && fits(feature, layout)) {
        on.add(feature);
      }
    }
    List<Feature> kinds = on.stream().filter(feature -> feature.isStep).toList();
    List<Step> steps = new ArrayList<>();
    for (int left = kinds.isEmpty() ? 0 : random.nextInt(12); left > 0; left--) {
      steps.add(new Step(kinds.get(random.nextInt(kinds.size())), random.nextLong()));
    }
    on.removeIf(feature -> feature.isStep);
    return new Plan(seed, layout, on, steps);
  }

  /** These end most of their runs with a {@link KnownFault}, which would hide all others. */
  private static boolean isRare(Feature feature) {
    return feature == Feature.EARLY_LIAR
        || feature == Feature.CLOCK_SLIP
        || feature == Feature.SLOW_LEADER;
  }

  static boolean fits(Feature feature, Layout layout) {
    return switch (feature) {
      case EARLY_LIAR, LEARNER -> layout.byzantine;
      case SLOW_LEADER -> layout == Layout.BYZANTINE_FOUR;
      case RESIZE -> layout.replicas > 1;
      case LASTING_FAULT, LOST_DISK, LEAD, REPLACE -> layout.tolerated() > 0;
      default -> true;
    };
  }

  boolean has(Feature feature) {
    return features.contains(feature) || steps.stream().anyMatch(step -> step.kind == feature);
  }

  /** The names of the features, and the numbers of the steps. */
  List<String> parts() {
    return Stream.concat(
            features.stream().map(Feature::name),
            IntStream.range(0, steps.size()).mapToObj(Integer::toString))
        .toList();
  }

  /** This plan with only some of its {@link #parts}. */
  Plan only(List<String> parts) {
    Set<Feature> kept = EnumSet.noneOf(Feature.class);
    features.stream().filter(feature -> parts.contains(feature.name())).forEach(kept::add);
    return new Plan(
        seed,
        layout,
        kept,
        IntStream.range(0, steps.size())
            .filter(number -> parts.contains("" + number))
            .mapToObj(steps::get)
            .toList());
  }

  /** A time of any magnitude, from a thousandth of the longest. */
  static Duration upTo(long millis, Random random) {
    return Duration.ofNanos((long) (millis * 1000 * StrictMath.pow(1000, random.nextDouble())));
  }
}
