package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Stops all members of a group over RDMA at once, under full load, on both logs. The card is a
 * {@link PlayedCard}.
 */
@Integration
class AllKilledTest {
  @TempDir private static Path libraries;
  private static PlayedCard card;

  @TempDir private Path directory;
  private final SplittableRandom random = new SplittableRandom(Seeds.SEED);
  private final long[] acknowledged = new long[LoadedGroup.WRITERS];

  @BeforeAll
  static void compile() throws Exception {
    assumeThat(PlayedCard.isPossible()).isTrue();
    card = PlayedCard.in(libraries);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void aKillLosesNothing(boolean byzantine) throws Exception {
    kill(byzantine, 2);
  }

  @Nightly
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void twentyKillsLoseNothing(boolean byzantine) throws Exception {
    kill(byzantine, 20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOrderlyStopLosesNothingThatWasAnsweredFromRam(boolean byzantine) throws Exception {
    Path file = LoadedGroup.init(directory, byzantine, "ram");
    assertThat(run(file, false)).contains("memories reach the disk only at an orderly stop");
    run(file, true);
  }

  private void kill(boolean byzantine, int times) throws Exception {
    Path file = LoadedGroup.init(directory, byzantine, "disk");
    for (int start = 0; start <= times; start++) {
      run(file, true);
    }
  }

  /** Starts the group, checks its state, and ends it amid appends. Returns its messages. */
  private String run(Path file, boolean kills) throws Exception {
    Process group =
        card.start("keys=1 reads=1", List.of(LoadedGroup.class.getName(), file.toString()));
    StringBuilder said = new StringBuilder();
    int left = random.nextInt(500, 5_000);
    try (BufferedReader lines = group.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ", -1);
        if (words[0].equals("has")) {
          int writer = Integer.parseInt(words[1]);
          long count = Long.parseLong(words[2]);
          // The command that was under way may have taken effect.
          assertThat(count)
              .as("%s", said)
              .isBetween(acknowledged[writer], acknowledged[writer] + 1);
          acknowledged[writer] = count;
        } else if (words[0].equals("acknowledged")) {
          int writer = Integer.parseInt(words[1]);
          long count = Long.parseLong(words[2]);
          assertThat(count).as("%s", said).isGreaterThan(acknowledged[writer]);
          acknowledged[writer] = count;
          if (--left == 0 && kills) {
            group.toHandle().destroyForcibly(); // leaves the stream open
          } else if (left == 0) {
            group.getOutputStream().close();
          }
        } else {
          said.append(line).append('\n');
        }
      }
    } finally {
      group.destroyForcibly().waitFor();
    }
    assertThat(left).as("%s", said).isNotPositive();
    assertThat(said).doesNotContain("starts empty", "went back");
    return said.toString();
  }
}
