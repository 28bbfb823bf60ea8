package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;
import org.remora.topology.bounds.SeedCertificate;

/** Tests plans so large that the planner may skip the bounds on eigenvalues. */
@Search
@Slow
class LargePlanTest {
  private static final Effort QUICK = Effort.standard().attack(1_000);

  @Test
  void aLargePlanIsCertifiedByItsSeedAndVerified() {
    PlanRequest request =
        PlanRequest.of(Assessment.SPECTRUM_NODES + 1, 3).withSeed(Graphs.seed(3)).withEffort(QUICK);
    Plan plan = Planner.plan(request);
    assertThat(plan.tolerance().certifiedBy()).isEqualTo(Certificate.Kind.SEED);
    assertThat(plan.assessment().spectrum().method()).isEqualTo("degree");
    assertThat(plan.assessment().certificates()).noneMatch(c -> c.kind().isSpectral());
    assertThat(plan.notes()).anyMatch(note -> note.startsWith("eigenvalues were not computed"));

    StringWriter text = new StringWriter();
    PlanJson.write(plan, text);
    Plan read = PlanJson.read(new StringReader(text.toString()));
    assertThat(read.graph()).isEqualTo(plan.graph());
    List<PlanVerifier.Check> checks = PlanVerifier.verify(read, Graphs.seed(4), QUICK);
    assertThat(checks).allMatch(PlanVerifier.Check::confirmed);
  }

  /** The values of the table in docs/topology/tolerance.md, which older plans claim. */
  @Test
  void largeSeedCertificatesStayWhatTheyAre() {
    assertThat(new SeedCertificate(100_000, 0, 16).tolerance(0, 0)).isEqualTo(91_724);
    assertThat(new SeedCertificate(100_000, 0, 3).tolerance(0, 0)).isEqualTo(56_954);
    assertThat(new SeedCertificate(10_000, 0, 16).tolerance(0, 0)).isEqualTo(9_169);
    assertThat(new SeedCertificate(1_000_000, 8, 0).tolerance(0, 0)).isEqualTo(917_272);
  }
}
