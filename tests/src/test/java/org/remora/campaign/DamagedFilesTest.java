package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.campaign.internal.Damage;
import org.remora.group.config.StoreReport;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Each file of a member with each damage, on both logs, at the worst time: {@link Losses#damage}.
 */
final class DamagedFilesTest {
  private interface Scene {
    void damage(Machine victim, BiConsumer<Damage, String> inflict) throws IOException;
  }

  /** Afterwards the group must survive the loss of another machine. Returns the victim's files. */
  private static List<String> play(long seed, boolean byzantine, Feature end, Scene scene)
      throws IOException {
    Layout layout = byzantine ? Layout.BYZANTINE_TRIAL : Layout.THREE;
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Plan plan =
        random.nextInt(3) == 0
            ? Subjects.fixed(seed, Subjects.STORE, layout, Feature.BRISK)
            : Subjects.fixed(
                seed, Subjects.STORE, layout, Feature.BRISK, Feature.FREQUENT_SNAPSHOTS);
    CampaignRun run = new CampaignRun(plan, file -> file);
    List<Machine> victims = new ArrayList<>();
    Optional<Oracle.Violation> found =
        run.play(() -> {
          run.losses.damage(
              end,
              random,
              (victim, older) -> {
                victims.add(victim);
                scene.damage(
                    victim,
                    (damage, name) ->
                        assertThatCode(
                                () -> run.losses.inflict(victim, name, damage, older, random))
                            .doesNotThrowAnyException());
              });
          Machine other = run.group.machines.get((victims.get(0).number + random.nextInt(2)) % 3);
          run.faults.hold(Feature.KILL, other);
          run.serve(run.callerAmong(victims), "without " + other);
          run.faults.held.clear();
        });
    assertThat(found).as("seed %d%n%s", seed, String.join("\n", run.story)).isEmpty();
    return victims.get(0).files();
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOlderJournalWithItsNoteIsNoticedBesideANewerStore(boolean byzantine) throws Exception {
    Scene scene =
        (victim, inflict) -> {
          Path journal = victim.data().resolve("memory");
          assertThat(StoreReport.of(journal).state()).isEqualTo(StoreReport.State.INTACT);
          inflict.accept(Damage.OLDER, "memory");
          inflict.accept(Damage.OLDER, "memory.forced");
          assertThat(StoreReport.of(journal).problems())
              .singleElement()
              .asString()
              .contains("is an older copy", "replica/.memory");
        };
    assertThat(play(Seeds.SEED, byzantine, Feature.POWER_CUT, scene)).contains("memory.damaged-1");
  }

  /** Only a revocation and a change of machines make these files. */
  @Search
  @ParameterizedTest
  @ValueSource(strings = {"replica.revoked", "replica/.machines"})
  @Slow
  void aDamagedListIsRepairedOrItsMessageGivesTheRemedy(String file) throws Exception {
    Plan plan = Subjects.fixed(Seeds.SEED, Subjects.STORE, Layout.THREE, Feature.BRISK);
    CampaignRun run = new CampaignRun(plan, text -> text);
    Deployment.Edit steps =
        () -> {
          new Steps(run).take(Feature.REPLACE, run.random);
          run.recover();
          run.tokens.revoke(run.random);
          run.work(Duration.ofSeconds(1));
          for (Damage damage : Damage.values()) {
            run.losses.damage(
                Feature.KILL,
                run.random,
                (victim, older) -> run.losses.inflict(victim, file, damage, older, run.random));
          }
        };
    assertThat(run.play(steps)).isEmpty();
  }

  @Search
  @ParameterizedTest
  @EnumSource(names = {"CUT", "EMPTIED", "END_ZEROED", "DELETED"})
  void recordsThatAKilledReplicaHadStoredAreMissed(Damage damage) throws Exception {
    Scene scene =
        (victim, inflict) -> {
          victim.files().stream()
              .filter(file -> file.startsWith("replica/records-"))
              .forEach(file -> inflict.accept(damage, file));
          assertThat(StoreReport.of(victim.data().resolve("replica")).state())
              .isEqualTo(StoreReport.State.DAMAGED);
        };
    assertThat(play(Seeds.SEED, true, Feature.KILL, scene)).contains("replica/damaged-1.txt");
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
  @Slow
  void noDamageToOneFileChangesTheHistory(boolean byzantine, Feature end) throws Exception {
    long seed = 1_000 * Seeds.SEED;
    for (int round = 0; round < Integer.getInteger("remora.test.runs", 1); round++, seed++) {
      List<String> files = new ArrayList<>();
      var unused = play(seed, byzantine, end, (victim, inflict) -> files.addAll(victim.files()));
      assertThat(files).contains("memory");
      for (String file : files) {
        for (Damage damage : Damage.values()) {
          unused = play(seed, byzantine, end, (victim, inflict) -> inflict.accept(damage, file));
        }
      }
    }
  }
}
