package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Each change of a program by itself, in each way that it can be declared. */
class ProgramPairsTest {
  /** A Byzantine successor begins with a state that has the deleted field. */
  @Search
  @ParameterizedTest
  @EnumSource(names = {"THREE", "BYZANTINE_FOUR"})
  void aRemovedFieldCanBeDeletedAfterAReplacement(Layout layout) throws IOException {
    var pair = ProgramPair.of(List.of(ProgramChange.FIELD_REMOVED), null, true);
    var subject = new Subject("programs", 1, Set.of(), run -> new ProgramsApplication(run, pair));
    List<Plan.Step> steps =
        Stream.of(Feature.REPLACE, Feature.UPGRADE, Feature.LOST_DISK)
            .map(kind -> new Plan.Step(kind, Seeds.SEED))
            .toList();
    var plan = new Plan(Seeds.SEED, subject, layout, Set.of(Feature.BRISK), steps);
    assertThat(ProductCampaignTest.play(new CampaignRun(plan, file -> file))).isEmpty();
  }

  @Search
  @ParameterizedTest
  @EnumSource
  @Slow
  void anUpgradeWorksOrIsRefusedBeforeItDoesHarm(ProgramChange change) throws IOException {
    List<ProgramPair> pairs = new ArrayList<>();
    for (boolean hasVersion : List.of(true, false)) {
      pairs.add(ProgramPair.of(List.of(change), null, hasVersion));
      if (change.kind == ProgramChange.Kind.RENAME || change.kind == ProgramChange.Kind.REMOVAL) {
        pairs.add(ProgramPair.of(List.of(change), change, hasVersion));
      }
    }
    for (ProgramPair pair : pairs) {
      for (Layout layout : List.of(Layout.THREE, Layout.BYZANTINE_TRIAL)) {
        Subject subject =
            new Subject("programs", 1, Set.of(), run -> new ProgramsApplication(run, pair));
        Set<Feature> features = Set.of(Feature.BRISK, Feature.CLIENTS, Feature.SUBSCRIBERS);
        Plan plan =
            new Plan(
                Seeds.SEED,
                subject,
                layout,
                features,
                List.of(new Plan.Step(Feature.UPGRADE, Seeds.SEED)));
        CampaignRun run = new CampaignRun(plan, file -> file);
        assertThat(ProductCampaignTest.play(run))
            .as("%s on %s", pair.description(), layout)
            .isEmpty();
        assertThat(run.situations)
            .contains(pair.isRight() ? Coverage.MIGRATION : Coverage.REFUSED_PROGRAM);
      }
    }
  }
}
