package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.StoreReport;
import org.remora.tests.disk.Damage;
import org.remora.tests.members.DamageRun.End;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Each file of a member with each damage, on both logs; see {@link DamageRun}. */
final class DamagedFilesTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOlderJournalWithItsNoteIsNoticedBesideANewerStore(boolean byzantine) throws Exception {
    DamageRun run = new DamageRun(Seeds.SEED, byzantine, End.POWER_CUT);
    assertThat(StoreReport.of(run.path("memory")).state()).isEqualTo(StoreReport.State.INTACT);
    run.inflict(Damage.OLDER, "memory");
    run.inflict(Damage.OLDER, "memory.forced");
    assertThat(StoreReport.of(run.path("memory")).problems())
        .singleElement()
        .asString()
        .contains("is an older copy", "replica/.memory");
    run.finish();
    assertThat(run.path("memory.damaged-1")).exists();
  }

  @Search
  @ParameterizedTest
  @EnumSource(names = {"CUT", "EMPTIED", "END_ZEROED", "DELETED"})
  void recordsThatAKilledReplicaHadStoredAreMissed(Damage damage) throws Exception {
    DamageRun run = new DamageRun(Seeds.SEED, true, End.KILL);
    for (String file : run.files()) {
      if (file.startsWith("replica/records-")) {
        run.inflict(damage, file);
      }
    }
    assertThat(StoreReport.of(run.path("replica")).state()).isEqualTo(StoreReport.State.DAMAGED);
    run.finish();
    assertThat(run.path("replica/damaged-1.txt")).exists();
  }

  @Search
  @ParameterizedTest
  @CsvSource({
    "false,STOP",
    "false,KILL",
    "false,POWER_CUT",
    "true,STOP",
    "true,KILL",
    "true,POWER_CUT"
  })
  void noDamageToOneFileChangesTheHistory(boolean byzantine, End end) throws Exception {
    List<String> failures = new ArrayList<>();
    long seed = 1_000 * Seeds.SEED;
    for (int round = 0; round < Integer.getInteger("remora.test.runs", 1); round++, seed++) {
      for (String file : new DamageRun(seed, byzantine, end).files()) {
        for (Damage damage : Damage.values()) {
          DamageRun run = new DamageRun(seed, byzantine, end);
          run.inflict(damage, file);
          try {
            run.finish();
          } catch (AssertionError e) {
            failures.add(e.getMessage());
          }
        }
      }
    }
    assertThat(failures).isEmpty();
  }
}
