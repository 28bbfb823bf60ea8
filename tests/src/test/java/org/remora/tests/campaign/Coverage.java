package org.remora.tests.campaign;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Counts what the runs have reached: situations, and each pair of features. */
final class Coverage {
  /** What a run must meet now and then, and cannot draw. */
  enum Situation {
    POWER_CUT_WITHIN_A_WRITE,
    STOP_FOR_A_BAD_DISK,
    REFUSED_CHANGE_OF_MACHINES,
    MIGRATION,
    NO_FAULT_AT_ALL,
    // The healths that a member has reported.
    DEGRADED,
    BEHIND,
    NO_LEADER,
    CUT_OFF,
    DISK_FAILS
  }

  private final Map<String, Integer> counts = new TreeMap<>();

  Coverage() {
    Stream.of(Situation.values()).forEach(situation -> counts.put(situation.name(), 0));
    Stream.of(KnownFault.values()).forEach(fault -> counts.put(fault.name(), 0));
    // The known fault of the early liar ends its runs before their first step.
    for (Layout layout : Layout.values()) {
      pairs(
              layout,
              Stream.of(Feature.values())
                  .filter(each -> each != Feature.EARLY_LIAR && Plan.fits(each, layout))
                  .toList())
          .forEach(pair -> counts.put(pair, 0));
    }
  }

  private static Stream<String> pairs(Layout layout, Collection<Feature> features) {
    return features.stream()
        .flatMap(
            first ->
                Stream.concat(
                        Stream.of(layout),
                        features.stream().filter(other -> other.compareTo(first) > 0))
                    .map(second -> first + " with " + second));
  }

  void add(CampaignRun run) {
    Stream.of(
            pairs(run.plan.layout(), run.used),
            run.situations.stream().map(Situation::name),
            run.known.stream().map(KnownFault::name))
        .flatMap(names -> names)
        .forEach(name -> counts.merge(name, 1, Integer::sum));
  }

  List<String> unreached() {
    return counts.keySet().stream().filter(name -> counts.get(name) == 0).toList();
  }

  /** The counts of all but the pairs, and the number of pairs that were not reached. */
  @Override
  public String toString() {
    Map<String, Integer> single = new TreeMap<>(counts);
    single.keySet().removeIf(name -> name.contains(" "));
    return single + "; " + unreached().size() + " of " + counts.size() + " were not reached";
  }
}
