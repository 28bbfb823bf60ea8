package org.remora.campaign;

import static org.remora.campaign.Feature.BACKUP;
import static org.remora.campaign.Feature.KEPT_BY_LEADER;
import static org.remora.campaign.Feature.NO_FIRST_FEATURES;
import static org.remora.campaign.Feature.SHORT_OF_DISK;
import static org.remora.campaign.Feature.SLOW_SNAPSHOT;
import static org.remora.campaign.Feature.STATE_LIMIT;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The services of Remora's own campaign. */
final class Subjects {
  static final Subject LEDGER =
      new Subject(
          "ledger",
          6,
          ofLedger(BACKUP, Feature.EARLY_LIAR, Feature.LEARNER, KEPT_BY_LEADER, NO_FIRST_FEATURES),
          LedgerApplication::onHeap);
  static final Subject DATABASE =
      new Subject("database", 3, ofLedger(), LedgerApplication::inDatabase);

  static final Subject STORE =
      new Subject(
          "store",
          5,
          Set.of(
              BACKUP, KEPT_BY_LEADER, NO_FIRST_FEATURES, SLOW_SNAPSHOT, STATE_LIMIT, SHORT_OF_DISK),
          run -> new WorkloadApplication(run, new StoreWorkload(run.plan.has(STATE_LIMIT))));

  /** Ordering is rare, because it checks signatures. */
  static final List<Subject> ALL =
      List.of(
          LEDGER,
          DATABASE,
          new Subject(
              "programs",
              3,
              Set.of(Feature.CLIENTS, Feature.SUBSCRIBERS, Feature.UPGRADE, Feature.HELD_UPGRADES),
              ProgramsApplication::new),
          STORE,
          new Subject(
              "coordination",
              3,
              Set.of(BACKUP, NO_FIRST_FEATURES, SLOW_SNAPSHOT),
              run ->
                  new WorkloadApplication(
                      run,
                      new CoordinationWorkload(
                          run.plan.layout().replicas, run.plan.layout().byzantine))),
          new Subject(
              "ordering",
              1,
              Set.of(BACKUP, NO_FIRST_FEATURES, SLOW_SNAPSHOT, Feature.LOST_MEMORIES),
              OrderingApplication::new),
          Campaign.of(Jobs.SERVICE, Jobs::command).withInvariant(Jobs::addsUp).subject());

  private Subjects() {}

  private static Set<Feature> ofLedger(Feature... further) {
    Set<Feature> all = EnumSet.range(Feature.SUBSCRIBERS, Feature.EVENT_BURSTS);
    Collections.addAll(
        all,
        STATE_LIMIT,
        Feature.CLIENTS,
        Feature.CLOCK_SLIP,
        Feature.UPGRADE,
        Feature.GO_BACK,
        Feature.RESTORE,
        Feature.FLOOD,
        Feature.DIVERGENCE,
        Feature.SLOW_LEADER);
    Collections.addAll(all, further);
    return all;
  }

  /** The plan of a seed. */
  static Plan plan(long seed) {
    return Plan.draw(seed, ALL, List.of(Layout.values()));
  }

  /** A plan without steps. */
  static Plan fixed(long seed, Subject subject, Layout layout, Feature... features) {
    return new Plan(seed, subject, layout, Set.of(features), List.of());
  }
}
