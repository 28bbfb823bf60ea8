package org.remora.tests.disk;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.ordering.ledger.LedgerDiskScenarios;
import org.remora.socket.Durability.Policy;
import org.remora.socket.journal.UpkeepScenarios;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;
import org.remora.verbs.HostJournalScenario;

/**
 * Runs all code that keeps files on a disk that loses power, fills up, fails and hangs.
 *
 * <p>Background workers overtake slow forces. The requirements:
 *
 * <ul>
 *   <li>A journal shows the last answered state or a later one after a restart. Without {@code
 *       fsync: each} it may be empty, under a new incarnation. No damage is reported.
 *   <li>A replica's store shows no wrong record, and reports no damage. A forced store loses no
 *       kept record. Damaged and uncompared files stay kept.
 *   <li>An orderer's forced blocks survive, and a removed channel stays removed.
 *   <li>A completed write of any small file survives.
 * </ul>
 */
final class DiskFaultsTest {
  /** A scenario, and the number of its seeds. */
  record Case(String name, int seeds, Trial.Scenario scenario) {
    @Override
    public String toString() {
      return name;
    }
  }

  /** The quick ones first. */
  static List<Case> cases() {
    return List.of(
        new Case("identity", 20, SmallFileScenarios::identity),
        new Case("incarnation", 20, SmallFileScenarios::incarnation),
        new Case("start", 20, SmallFileScenarios::start),
        new Case("repaired note", 5, SmallFileScenarios::repairedNote),
        new Case("temporary parts", 5, SmallFileScenarios::temporaryParts),
        new Case("resolution mark", 5, SmallFileScenarios::resolutionMark),
        new Case("deleted large file", 2, SmallFileScenarios::deletedLargeFile),
        new Case("run", 20, SmallFileScenarios::run),
        new Case("machines", 20, SmallFileScenarios::machines),
        new Case("backup", 20, SmallFileScenarios::backup),
        new Case("saved backup", 10, SmallFileScenarios::savedBackup),
        new Case("succession", 20, SmallFileScenarios::succession),
        new Case("copied notes", 5, SmallFileScenarios::copiedNotes),
        new Case("ownership", 20, SmallFileScenarios::ownership),
        new Case("keys", 20, SmallFileScenarios::keys),
        new Case("first start", 5, SmallFileScenarios::firstStart),
        new Case("sparse node", 20, SmallFileScenarios::sparseNode),
        new Case("sparse plan", 20, SmallFileScenarios::sparsePlan),
        new Case("inherited decisions", 20, SmallFileScenarios::inheritedDecisions),
        new Case("revocations", 20, SmallFileScenarios::revocations),
        new Case("decisions", 20, SmallFileScenarios::decisions),
        new Case("damaged decisions", 20, SmallFileScenarios::damagedDecisions),
        new Case("orderer's key", 20, SmallFileScenarios::ordererKey),
        new Case("learner", 20, SmallFileScenarios::learner),
        new Case("state limit", 6, SmallFileScenarios::stateLimit),
        new Case("adoption", 6, SmallFileScenarios::adoption),
        new Case("init", 3, SmallFileScenarios::init),
        new Case("export", 3, SmallFileScenarios::export),
        new Case("barred store", 3, trial -> new StoreScenarios(trial, true).barred()),
        new Case("tied store", 5, trial -> new StoreScenarios(trial, true).tied()),
        new Case("resolved store", 10, trial -> new StoreScenarios(trial, true).resolved()),
        new Case("saved states", 5, trial -> new StoreScenarios(trial, true).divergedTwice()),
        new Case("won dispute", 5, trial -> new StoreScenarios(trial, true).wonDispute()),
        new Case("hanging store", 3, trial -> new StoreScenarios(trial, true).hanging()),
        new Case("large snapshot", 1, trial -> new StoreScenarios(trial, true).largeSnapshot()),
        new Case("reserve", 1, trial -> new StoreScenarios(trial, true).reserve()),
        new Case("deleted store", 5, trial -> new StoreScenarios(trial, true).deleted()),
        new Case("killed snapshot", 10, trial -> new StoreScenarios(trial, true).killedSnapshot()),
        new Case("forgotten store", 10, trial -> new StoreScenarios(trial, true).forgotten()),
        new Case("damaged store", 10, trial -> new StoreScenarios(trial, true).damaged()),
        new Case("uncompared history", 10, trial -> new StoreScenarios(trial, true).uncompared()),
        new Case("forced store", 30, trial -> new StoreScenarios(trial, true).life()),
        new Case("written once", 10, trial -> new StoreScenarios(trial, true).writtenOnce()),
        new Case("deferring store", 30, trial -> new StoreScenarios(trial, true).deferring()),
        new Case("staging store", 30, trial -> new StoreScenarios(trial, true).staging()),
        new Case("unforced store", 30, trial -> new StoreScenarios(trial, false).life()),
        new Case("ledger", 20, trial -> new LedgerDiskScenarios(trial).life()),
        new Case("channel", 2, trial -> new LedgerDiskScenarios(trial).channel()),
        new Case("RDMA host", 2, HostJournalScenario::run),
        new Case(
            "hanging journal", 1, trial -> new JournalScenarios(trial, Policy.INTERVAL).hanging()),
        new Case("journal's note", 5, UpkeepScenarios::note),
        new Case("journal's reserve", 1, UpkeepScenarios::reserve),
        new Case("unforced name of a journal", 5, UpkeepScenarios::unforcedName),
        new Case("new policy in place", 5, UpkeepScenarios::newPolicy),
        new Case("room", 1, trial -> new JournalScenarios(trial, Policy.EACH).room()),
        new Case("unforced journal", 6, trial -> new JournalScenarios(trial, Policy.NONE).life()),
        new Case(
            "interval journal", 3, trial -> new JournalScenarios(trial, Policy.INTERVAL).life()),
        new Case("forced journal", 6, trial -> new JournalScenarios(trial, Policy.EACH).life()),
        new Case("format 5", 3, trial -> new JournalScenarios(trial, Policy.EACH).formatChange()),
        new Case("recycling", 4, trial -> new JournalScenarios(trial, Policy.EACH).recycling()),
        new Case("compaction", 1, trial -> new JournalScenarios(trial, Policy.EACH).compaction()));
  }

  /** A case has few seeds if its runs are long. */
  static List<Case> shortCases() {
    return cases().stream().filter(each -> each.seeds >= 6).toList();
  }

  @ParameterizedTest
  @MethodSource("shortCases")
  void promisesHoldInOneRun(Case each) {
    run(each, 1);
  }

  @Search
  @ParameterizedTest
  @MethodSource("cases")
  @Slow
  void promisesHold(Case each) {
    run(each, each.seeds);
  }

  @Nightly
  @Search
  @ParameterizedTest
  @MethodSource("cases")
  void promisesHoldWithManySeeds(Case each) {
    run(each, 30 * each.seeds);
  }

  private static void run(Case each, int seeds) {
    for (int i = 0; i < seeds; i++) {
      Trial.run(Seeds.SEED * 1_000_000L + i, each.scenario);
    }
  }
}
