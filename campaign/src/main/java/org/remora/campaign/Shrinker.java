package org.remora.campaign;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Plays plans, and shrinks and describes one that fails. */
final class Shrinker {
  private final Player player;

  interface Player {
    /** The first violation of a run that has not begun. */
    Optional<Oracle.Violation> play(CampaignRun run);
  }

  Shrinker(Player player) {
    this.player = player;
  }

  /**
   * Plays a plan.
   *
   * @param repeat gives the words that repeat a failure, for the parts that it needs
   * @throws AssertionError with those words and the story, if an oracle is violated
   */
  CampaignRun check(Plan plan, List<String> parts, Function<String, String> repeat) {
    CampaignRun run = begin(plan.only(parts));
    Oracle.Violation found = player.play(run).orElse(null);
    if (found == null) {
      return run;
    }
    // Leaves out each part without which the same oracle still fails.
    List<String> needed = parts;
    for (String part : parts) {
      List<String> fewer = needed.stream().filter(other -> !other.equals(part)).toList();
      CampaignRun smaller = begin(plan.only(fewer));
      Oracle.Violation again = player.play(smaller).orElse(null);
      if (again != null && again.oracle() == found.oracle()) {
        needed = fewer;
        run = smaller;
        found = again;
      }
    }
    throw new AssertionError(
        "%s%nrepeat with %s%n  %s"
            .formatted(
                found, repeat.apply(String.join(",", needed)), String.join("\n  ", run.story)));
  }

  private static CampaignRun begin(Plan plan) {
    try {
      return new CampaignRun(plan, file -> file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
