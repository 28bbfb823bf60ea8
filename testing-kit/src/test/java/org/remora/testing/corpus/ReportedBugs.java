package org.remora.testing.corpus;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/** Bugs from public reports on other systems, planted in {@link Slots} and {@link TwoChain}. */
final class ReportedBugs {
  private ReportedBugs() {}

  static List<PlantedBug> all() {
    return Stream.concat(ofSlots().stream(), ofTwoChain().stream()).toList();
  }

  static List<PlantedBug> ofSlots() {
    return PlantedBug.allOf(Slots.Flaw.NONE, flaw -> trial(() -> new Slots(flaw))).toList();
  }

  static List<PlantedBug> ofTwoChain() {
    return PlantedBug.allOf(
            TwoChain.Flaw.NONE,
            flaw ->
                trial(() -> new TwoChain(flaw)).codec(TwoChainWire::decode, TwoChainWire::encode))
        .toList();
  }

  static Trial trial(Supplier<Program> programs) {
    return Trial.of(programs)
        .worlds(Worlds.of(4, 0).byzantine(n -> (n - 1) / 3, Behaviours.all()).adversarial(60))
        .require(Requirement.agreement(), Requirement.termination())
        .eventsMax(50_000);
  }
}
