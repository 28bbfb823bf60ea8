package org.remora.topology.network;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.topology.CompactGraph;
import org.remora.topology.LossReport;
import org.remora.topology.Zones;

/**
 * The result of a search for device failures that stop consensus. The devices are the switches,
 * hosts and racks of the network. The search tries each single failure, and then each pair of
 * failures. It never tries three at once, so a network that survives all pairs may survive more.
 *
 * @param devices the number of devices
 * @param survived how many devices may fail, no matter which, without stopping consensus; at most
 *     2, and proved by trying every combination
 * @param isExact false if the work budget ran out before the search had tried all combinations of
 *     {@code survived + 1} devices; none of those that it tried stopped consensus. True otherwise,
 *     also if the network survives all pairs
 * @param tried how many combinations the search tried in its last stage: single failures in the
 *     first stage, pairs of failures in the second
 * @param fatal the names of devices whose combined loss stops consensus, empty if none are known
 */
public record OutageReport(
    int devices, int survived, boolean isExact, long tried, List<String> fatal) {
  /** Copies the list. */
  public OutageReport {
    fatal = List.copyOf(fatal);
  }

  /**
   * The losses of up to two whole zones, with processes and memories, that Hybrid Ben-Or survives.
   * More than half of the machines must remain, so only the two largest zones are tried. {@link
   * LossReport#zonesSurvived} has no limit of two.
   */
  public static OutageReport ofZones(CompactGraph plan, Zones zones) {
    int[] sizes = zones.sizes();
    List<Integer> largest =
        IntStream.range(0, sizes.length)
            .boxed()
            .sorted(Comparator.comparingInt(z -> -sizes[z]))
            .limit(2)
            .toList();
    return Outages.tryAll(
        sizes.length,
        largest.stream().map(zones.names()::get).toList(),
        1,
        gone -> {
          int left = plan.nodes() - IntStream.of(gone).map(i -> sizes[largest.get(i)]).sum();
          return left > plan.nodes() / 2 ? left : -1;
        });
  }

  /** The result in one line, for a report on devices. */
  public String text() {
    return text("device");
  }

  /**
   * The result in one line.
   *
   * @param unit the name of what fails, in the singular, such as "zone"
   */
  public String text(String unit) {
    String units = unit + "s";
    if (!isExact) {
      return (survived == 0 ? "" : "survives the loss of any 1 of " + devices + " " + units + "; ")
          + (survived == 0
              ? "the loss of a single "
                  + unit
                  + " was checked for only "
                  + tried
                  + " of the "
                  + units
              : "the loss of two "
                  + units
                  + " at once was checked for only "
                  + tried
                  + " of the pairs")
          + "; the service survives each loss that was checked";
    }
    if (survived == 0) {
      return "the loss of " + fatal.get(0) + " alone stops the service";
    }
    return "survives the loss of any "
        + survived
        + " of "
        + devices
        + " "
        + units
        + (fatal.isEmpty() ? "" : ", but not of " + String.join(" and ", fatal))
        + ": all cases were checked";
  }
}
