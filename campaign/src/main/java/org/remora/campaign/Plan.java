package org.remora.campaign;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * All that a seed draws before its run. Each step has its own seed, so that the others keep their
 * choices when one is left out.
 */
record Plan(long seed, Subject subject, Layout layout, Set<Feature> features, List<Step> steps) {
  /** These have their own random numbers, so seeds without them keep the plans that tests name. */
  private static final Set<Feature> OF_SECOND_SOURCE =
      Set.of(Feature.KEPT_BY_LEADER, Feature.RESTORE, Feature.FLOOD);

  record Step(Feature kind, long seed) {}

  static Plan draw(long seed, List<Subject> subjects, List<Layout> layouts) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Subject subject = any(subjects, Subject::weight, random);
    Layout layout = any(layouts, each -> each.weight, random);
    Set<Feature> on = EnumSet.noneOf(Feature.class);
    SplittableRandom second = new SplittableRandom(~seed);
    for (Feature feature : Feature.values()) {
      int drawn = OF_SECOND_SOURCE.contains(feature) ? second.nextInt(24) : random.nextInt(24);
      if (drawn < feature.share() && subject.fits(feature, layout)) {
        on.add(feature);
      }
    }
    if (on.contains(Feature.KEPT_BY_LEADER)) {
      on.removeIf(each -> !each.goesWith(Feature.KEPT_BY_LEADER));
    }
    List<Feature> kinds = on.stream().filter(Feature::isStep).toList();
    List<Step> steps = new ArrayList<>();
    for (int left = kinds.isEmpty() ? 0 : random.nextInt(12); left > 0; left--) {
      steps.add(new Step(kinds.get(random.nextInt(kinds.size())), random.nextLong()));
    }
    on.removeIf(Feature::isStep);
    return new Plan(seed, subject, layout, on, steps);
  }

  private static <T> T any(List<T> all, ToIntFunction<T> weight, Random random) {
    return any(
        all.stream()
            .flatMap(each -> Collections.nCopies(weight.applyAsInt(each), each).stream())
            .toList(),
        random);
  }

  static <T> T any(List<T> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }

  boolean has(Feature feature) {
    return features.contains(feature) || steps.stream().anyMatch(step -> step.kind == feature);
  }

  /** The faults that its group can have. One without host names cannot follow a new address. */
  List<Feature> faults() {
    return Feature.FAULTS.stream()
        .filter(each -> subject.fits(each, layout))
        .filter(each -> each != Feature.NEW_ADDRESS || has(each))
        .toList();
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
        subject,
        layout,
        kept,
        IntStream.range(0, steps.size())
            .filter(number -> parts.contains("" + number))
            .mapToObj(steps::get)
            .toList());
  }

  /** A time of any magnitude, from a thousandth of the longest. A brisk run has a tenth of it. */
  Duration upTo(long millis, Random random) {
    long shortest = millis * (has(Feature.BRISK) ? 100 : 1000);
    return Duration.ofNanos((long) (shortest * StrictMath.pow(1000, random.nextDouble())));
  }
}
