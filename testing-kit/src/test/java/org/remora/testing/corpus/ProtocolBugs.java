package org.remora.testing.corpus;

import java.util.List;
import java.util.stream.Stream;

/** The bugs planted in five whole protocols, each with a wire format of its own. */
final class ProtocolBugs {
  private ProtocolBugs() {}

  static List<PlantedBug> all() {
    return Stream.of(
            PlantedBug.allOf(Rounds.Flaw.NONE, Rounds::trial),
            PlantedBug.allOf(FastPath.Flaw.NONE, FastPath::trial),
            PlantedBug.allOf(Chain.Flaw.NONE, Chain::trial),
            PlantedBug.allOf(CountedViews.Flaw.NONE, CountedViews::trial),
            PlantedBug.allOf(TailBroadcast.Flaw.NONE, TailBroadcast::trial))
        .flatMap(bugs -> bugs)
        .toList();
  }
}
