package org.remora.campaign;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.remora.checking.adversary.Liar;
import org.remora.memory.internal.Names;

/** Counts what the runs have reached: situations, and each pair of features. */
final class Coverage {
  // What a run must meet now and then, and cannot draw.
  static final String CRASH_WITHIN_A_WRITE = "CRASH_WITHIN_A_WRITE";
  static final String STOP_FOR_A_BAD_DISK = "STOP_FOR_A_BAD_DISK";
  static final String REFUSED_CHANGE_OF_MACHINES = "REFUSED_CHANGE_OF_MACHINES";
  static final String BARRED_STORE = "BARRED_STORE";
  static final String MIGRATION = "MIGRATION";
  static final String RESET_OF_THE_TIME = "RESET_OF_THE_TIME";
  static final String REFUSED_PROGRAM = "REFUSED_PROGRAM";
  static final String BACKUP = "FINISHED_BACKUP";
  static final String RESCUE = "NEW_GROUP_FROM_THE_STORES";
  static final String RESTORE = "NEW_GROUP_FROM_A_BACKUP";
  static final String FAULT_DURING_A_RESTORE = "FAULT_DURING_A_RESTORE";
  static final String FULL_STATE = "FULL_STATE";
  static final String REVOCATION = "REVOCATION";
  static final String MISSED_REVOCATION = "REVOCATION_THAT_A_REPLICA_MISSED";
  static final String TWO_LASTING_FAULTS = "TWO_LASTING_FAULTS";
  static final String LIAR_BESIDE_AN_OUTAGE = "LIAR_BESIDE_AN_OUTAGE";
  static final String ONE_REPLICA_LEFT = "ONE_REPLICA_LEFT";
  static final String NO_FAULT_AT_ALL = "NO_FAULT_AT_ALL";

  /** Each state between two entries of a change of a crash log's machines. */
  private static final String CHANGES =
      "add,add address,admit,admit replica,admit replica memory,replace,replace address,move,"
          + "move address,remove,remove memory,remove replica memory";

  private static final String PAIR = " with ";

  private final Map<String, Integer> counts = new TreeMap<>();

  Coverage(List<Subject> subjects) {
    Stream.of(
            Stream.of(
                CRASH_WITHIN_A_WRITE,
                STOP_FOR_A_BAD_DISK,
                REFUSED_CHANGE_OF_MACHINES,
                BARRED_STORE,
                MIGRATION,
                RESET_OF_THE_TIME,
                REFUSED_PROGRAM,
                BACKUP,
                RESCUE,
                RESTORE,
                FAULT_DURING_A_RESTORE,
                FULL_STATE,
                REVOCATION,
                MISSED_REVOCATION,
                TWO_LASTING_FAULTS,
                LIAR_BESIDE_AN_OUTAGE,
                ONE_REPLICA_LEFT,
                NO_FAULT_AT_ALL),
            Stream.of("DEGRADED", "BEHIND", "NO_LEADER", "CUT_OFF", "DISK_FAILS"),
            Stream.of(CHANGES.split(",", -1)).map(Coverage::interrupted),
            Names.all(Liar.class).stream().map(Coverage::lie))
        .flatMap(names -> names)
        .forEach(this::expect);
    for (Subject subject : subjects) {
      for (Layout layout : Layout.values()) {
        pairs(
                subject,
                layout,
                Stream.of(Feature.values()).filter(each -> subject.fits(each, layout)).toList())
            .forEach(this::expect);
      }
    }
  }

  static String interrupted(String change) {
    return "crash after " + change;
  }

  static String lie(String behaviour) {
    return "lie " + behaviour;
  }

  void expect(String situation) {
    counts.putIfAbsent(situation, 0);
  }

  private static Stream<String> pairs(
      Subject subject, Layout layout, Collection<Feature> features) {
    Stream<String> ofFeatures =
        features.stream()
            .flatMap(first ->
                Stream.concat(
                        Stream.of(subject.name(), layout),
                        features.stream()
                            .filter(other -> other.compareTo(first) > 0 && other.goesWith(first)))
                    .map(second -> first + PAIR + second));
    return Stream.concat(Stream.of(subject.name() + PAIR + layout), ofFeatures);
  }

  void add(CampaignRun run) {
    Stream.concat(pairs(run.plan.subject(), run.plan.layout(), run.used), run.situations.stream())
        .forEach(name -> counts.merge(name, 1, Integer::sum));
  }

  /** Whether a plan has a pair that no run has reached, or may meet such a situation. */
  boolean mayGrowBy(Plan plan) {
    List<Feature> drawn = Stream.of(Feature.values()).filter(plan::has).toList();
    return Stream.concat(pairs(plan.subject(), plan.layout(), drawn), rareSituations(plan))
        .anyMatch(name -> counts.getOrDefault(name, 0) == 0);
  }

  /** Those of a plan's possible situations that fewer than one run in 200 meets. */
  private static Stream<String> rareSituations(Plan plan) {
    Stream.Builder<String> rare = Stream.builder();
    if (plan.has(Feature.RESTORED_MACHINE)) {
      rare.add(BARRED_STORE);
    }
    if (plan.has(Feature.LOST_MEMORIES)) {
      rare.add(RESCUE);
    }
    if (plan.has(Feature.LASTING_FAULT)
        && plan.has(Feature.KEPT_BY_LEADER)
        && plan.layout().isApart()) {
      rare.add(ONE_REPLICA_LEFT);
    }
    if (plan.has(Feature.RESIZE) && !plan.layout().byzantine) {
      Stream.of(CHANGES.split(",", -1)).map(Coverage::interrupted).forEach(rare);
    }
    return rare.build();
  }

  List<String> unreached() {
    return counts.entrySet().stream()
        .filter(each -> each.getValue() == 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The counts of all but the pairs, and the number of all that were not reached. */
  @Override
  public String toString() {
    Map<String, Integer> single = new TreeMap<>(counts);
    single.keySet().removeIf(name -> name.contains(PAIR));
    return single + "; " + unreached().size() + " of " + counts.size() + " were not reached";
  }
}
