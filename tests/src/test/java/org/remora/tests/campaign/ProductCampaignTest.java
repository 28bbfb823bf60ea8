package org.remora.tests.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Random lives of whole groups. A failure is shrunk, and prints the line that repeats it. */
class ProductCampaignTest {
  private static final String PARTS = "remora.campaign.parts";

  /** So many runs must reach everything that {@link Coverage} counts. */
  private static final int RUNS_FOR_COVERAGE = 50_000;

  private static Optional<Oracle.Violation> play(Plan plan) throws IOException {
    return new CampaignRun(plan, file -> file).play();
  }

  /** Leaves out each part without which the same oracle still fails. */
  private static List<String> shrink(Plan plan, Oracle oracle) throws IOException {
    List<String> parts = plan.parts();
    for (String part : plan.parts()) {
      List<String> fewer = parts.stream().filter(other -> !other.equals(part)).toList();
      if (play(plan.only(fewer)).filter(found -> found.oracle() == oracle).isPresent()) {
        parts = fewer;
      }
    }
    return parts;
  }

  private static String report(Plan plan, List<String> parts) throws IOException {
    CampaignRun run = new CampaignRun(plan.only(parts), file -> file);
    return run.play()
        .map(
            found ->
                "-Dtest=ProductCampaignTest#oneSeed -D%s=%d -D%s=%s%n%s%n  %s"
                    .formatted(
                        Seeds.PROPERTY,
                        plan.seed(),
                        PARTS,
                        String.join(",", parts),
                        found,
                        String.join("\n  ", run.story)))
        .orElse("");
  }

  @Test
  void oneSeed() throws IOException {
    Plan plan = Plan.draw(Seeds.SEED);
    String parts = System.getProperty(PARTS);
    assertThat(report(plan, parts == null ? plan.parts() : List.of(parts.split(",", -1))))
        .isEmpty();
  }

  /** This test fails when a fault is mended: then remove that fault. */
  @Search
  @ParameterizedTest
  @EnumSource
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void eachKnownFaultIsFound(KnownFault fault) throws IOException {
    boolean isFound = false;
    for (long seed = Seeds.SEED; !isFound && seed < Seeds.SEED + 20_000; seed++) {
      Plan plan = Plan.draw(seed);
      if (fault.mayOccurIn(plan)) {
        CampaignRun run = new CampaignRun(plan, file -> file);
        var unused = run.play();
        isFound = run.known.contains(fault);
      }
    }
    assertThat(isFound).isTrue();
  }

  @Search
  @Test
  @Timeout(value = 2, unit = TimeUnit.DAYS)
  void manySeeds() throws IOException {
    int runs = Integer.getInteger("remora.campaign.runs", 20);
    Coverage coverage = new Coverage();
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      Plan plan = Plan.draw(seed);
      CampaignRun run = new CampaignRun(plan, file -> file);
      Optional<Oracle.Violation> found = run.play();
      coverage.add(run);
      if (found.isPresent()) {
        throw new AssertionError(report(plan, shrink(plan, found.get().oracle())));
      }
    }
    System.out.println(runs + " runs: " + coverage);
    if (runs >= RUNS_FOR_COVERAGE) {
      assertThat(coverage.unreached()).isEmpty();
    }
  }
}
