package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Each rule that the proof needs is one whose absence {@link ModelCheck} notices before a fork. */
class ModelCheckTest {
  private static final Path MODEL = Path.of("../proofs/byzantine_log.py");

  /**
   * Random runs rarely depend on these. {@link OldHistoriesTest}, {@link LostDecisionsTest} and
   * {@link RingGapTest} check that the model rejects them.
   */
  private static final Set<BrokenRule> SCRIPTED =
      Set.of(
          BrokenRule.PREFER_THE_LONGEST, BrokenRule.CERTIFY_PREFIXES, BrokenRule.DECIDE_PAST_A_GAP);

  static Stream<BrokenRule> modelled() throws IOException {
    return Pattern.compile("\"([A-Z_]{8,})\"")
        .matcher(Files.readString(MODEL))
        .results()
        .map(name -> BrokenRule.valueOf(name.group(1)))
        .distinct()
        .filter(rule -> !SCRIPTED.contains(rule));
  }

  @Search
  @ParameterizedTest
  @MethodSource("modelled")
  @Slow
  void aBrokenRuleIsRejectedInARunWithoutAFork(BrokenRule rule) throws IOException {
    String rejected =
        new Executions(3, rule.rules()).rejectedStep(Seeds.enoughFor(30), 8_000).orElseThrow();
    assertThat(Files.readString(MODEL)).contains('"' + rejected.split(":", -1)[0] + "\": (");
  }
}
