package org.remora.testing.search;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.remora.testing.Plan;

/**
 * Searches for the sides of splits, as a coverage-guided fuzzer does. It remembers the first plan
 * that showed each {@linkplain Coverage feature}, and prefers to vary the plans of rare features.
 */
final class SideSearch {
  /** Limit on the remembered features, and so on the memory that a search needs. */
  private static final int FEATURES_MAX = 50_000;

  /** The features that compete for one variation. */
  private static final int TOURNAMENT = 8;

  /** After this many runs, about half of the runs are variations. Simple bugs need fresh plans. */
  private static final int WARM_UP_RUNS = 200;

  private static final class Feature {
    final Plan plan;

    /** The index of the split in which the plan showed it. */
    final int split;

    long uses;

    Feature(Plan plan, int split) {
      this.split = split;
      this.plan = plan;
    }
  }

  private final SplittableRandom random;
  private final Splits splits;
  private final LongFunction<Plan> plans;
  private final Map<Long, Feature> byHash = new HashMap<>();
  private final List<Feature> features = new ArrayList<>();
  private long runs;

  /** A search that begins with the plans that {@code plans} generates from seeds. */
  SideSearch(SplittableRandom random, Splits splits, LongFunction<Plan> plans) {
    this.random = random;
    this.splits = splits;
    this.plans = plans;
  }

  /** The next plan to run. */
  Plan next() {
    if (features.isEmpty()
        || random.nextLong(++runs + WARM_UP_RUNS) < WARM_UP_RUNS
        || random.nextInt(8) == 0) {
      return splits.draw(plans.apply(random.nextLong()));
    }
    Feature rarest = features.get(random.nextInt(features.size()));
    for (int i = 1; i < TOURNAMENT; i++) {
      Feature other = features.get(random.nextInt(features.size()));
      rarest = other.uses < rarest.uses ? other : rarest;
    }
    rarest.uses++;
    return splits.vary(rarest.plan, rarest.split);
  }

  /** Records the features of a run. */
  void learn(Plan plan, Coverage coverage) {
    for (Map.Entry<Long, Integer> shown : coverage.features().entrySet()) {
      long hash = shown.getKey();
      Feature feature = byHash.get(hash);
      if (feature != null) {
        feature.uses++;
      } else if (features.size() < FEATURES_MAX) {
        feature = new Feature(plan, shown.getValue());
        byHash.put(hash, feature);
        features.add(feature);
      }
    }
  }
}
