package org.remora.topology;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.topology.io.Names;

/**
 * The losses of whole machines that Hybrid Ben-Or survives. A lost machine takes its process and
 * its memory with it. A crash, as in {@link Tolerance}, ends only the process. Immutable.
 *
 * @param machines how many machines may be lost, no matter which; one more stops consensus
 * @param zones how many zones may be lost with all their machines, no matter which; one more can
 *     stop consensus. 0 if the plan has no zones
 * @param rows for some numbers of lost machines or zones, how many more processes may crash
 */
public record LossReport(int machines, int zones, List<Row> rows) {
  /** Copies the list. */
  public LossReport {
    rows = List.copyOf(rows);
  }

  /**
   * A loss, and the crashes that are survived in addition to it.
   *
   * @param zones how many zones are lost, no matter which; 0 if the row is about any machines
   * @param machines how many machines are lost; for zones, the size of the largest ones together
   * @param crashes the proof that the processes of this many other machines may crash as well, no
   *     matter which. The number is a lower bound
   */
  public record Row(int zones, int machines, Certificate crashes) {
    /** The row in one line, without the method of its proof. */
    public String text() {
      int more = crashes.tolerance();
      String lost = Names.count(machines, "machine", "machines");
      return (zones == 0 ? lost : Names.count(zones, "zone", "zones") + " (up to " + lost + ")")
          + " lost: "
          + (more == 0
              ? "no further crash is proved to be survived"
              : "any " + Names.count(more, "more process", "more processes") + " may crash");
    }
  }

  /**
   * Whether Hybrid Ben-Or terminates: more than half of all nodes must have a live memory, and a
   * live process among themselves and their neighbours. Takes time in proportion to the size of the
   * graph.
   *
   * @param lostMachines the nodes, from 0, that have lost both process and memory
   * @param crashedProcesses the nodes that have lost their process; may include lost machines
   */
  public static boolean decides(CompactGraph graph, BitSet lostMachines, BitSet crashedProcesses) {
    int[] live =
        IntStream.range(0, graph.nodes())
            .filter(v -> !lostMachines.get(v) && !crashedProcesses.get(v))
            .toArray();
    boolean[] reached = graph.adjacency().closedNeighbourhood(live);
    int votes = 0;
    for (int v = 0; v < reached.length; v++) {
      votes += reached[v] && !lostMachines.get(v) ? 1 : 0;
    }
    return votes > graph.nodes() / 2;
  }

  /** How many of so many machines may be lost, with any graph: fewer than half. */
  public static int machinesSurvived(int nodes) {
    return (nodes - 1) / 2;
  }

  /** How many zones may be lost with all their machines, with any graph; 0 without zones. */
  public static int zonesSurvived(@Nullable Zones zones) {
    if (zones == null) {
      return 0;
    }
    int[] lost = machinesIn(zones);
    int count = 0;
    while (lost[count + 1] <= machinesSurvived(zones.nodes())) {
      count++;
    }
    return count;
  }

  /** At index k, how many machines the k largest zones have. */
  static int[] machinesIn(@Nullable Zones zones) {
    int[] sizes = zones == null ? new int[0] : zones.sizes();
    Arrays.sort(sizes);
    int[] sums = new int[sizes.length + 1];
    for (int k = 1; k < sums.length; k++) {
      sums[k] = sums[k - 1] + sizes[sizes.length - k];
    }
    return sums;
  }

  /**
   * Checks that a cluster can survive the given losses at all. This needs no plan.
   *
   * @param nodes the size of the cluster
   * @param zones its zones, or null
   * @param lostMachines numbers of lost machines
   * @param lostZones numbers of lost zones
   * @throws BadGraphException with a one-line message if a number is negative or too large
   */
  public static void requireSurvivable(
      int nodes, @Nullable Zones zones, List<Integer> lostMachines, List<Integer> lostZones) {
    for (int lost : lostMachines) {
      require(lost, machinesSurvived(nodes), nodes, "machines");
    }
    for (int lost : lostZones) {
      if (zones == null) {
        throw new BadGraphException("lost zones cannot be counted: the nodes have no zones");
      }
      require(lost, zonesSurvived(zones), zones.names().size(), "zones");
    }
  }

  private static void require(int lost, int most, int all, String what) {
    if (lost < 0) {
      throw new BadGraphException("the number of lost " + what + " must not be negative: " + lost);
    }
    if (lost > most) {
      throw new BadGraphException(
          "no plan survives the loss of any "
              + lost
              + " of "
              + all
              + " "
              + what
              + ": more than half of the machines must remain, so the limit is "
              + most);
    }
  }

  /**
   * The report with rows for a few typical losses: one machine, 1%, 10% and 25% of them, one and
   * two zones, and the largest losses that are survived. See {@link #of(Plan, List, List)}.
   */
  public static LossReport of(Plan plan) {
    int n = plan.graph().nodes();
    int machines = machinesSurvived(n);
    int zones = zonesSurvived(plan.zones());
    return of(
        plan, within(machines, 1, n / 100, n / 10, n / 4, machines), within(zones, 1, 2, zones));
  }

  private static List<Integer> within(int most, int... numbers) {
    return IntStream.of(numbers).filter(number -> number > 0 && number <= most).boxed().toList();
  }

  /**
   * The report with a row for each given number of lost machines, and then of lost zones, in
   * ascending order.
   *
   * <p>The rows follow from the plan's certificates (docs/THEOREMS.md, theorem 11), so they hold if
   * those do; {@link PlanVerifier} checks both. The result depends on the arguments alone. The time
   * is near-linear in the size of the graph. A plan with the certificate {@code exact} takes a
   * bounded search for each row.
   *
   * @throws BadGraphException as {@link #requireSurvivable} does
   */
  public static LossReport of(Plan plan, List<Integer> lostMachines, List<Integer> lostZones) {
    int n = plan.graph().nodes();
    Zones zones = plan.zones();
    requireSurvivable(n, zones, lostMachines, lostZones);
    LossBounds bounds = new LossBounds(plan);
    List<Row> rows = new ArrayList<>();
    for (int lost : new TreeSet<>(lostMachines)) {
      rows.add(new Row(0, lost, bounds.crashesBeside(lost)));
    }
    if (zones != null) {
      int[] machines = machinesIn(zones);
      for (int lost : new TreeSet<>(lostZones)) {
        rows.add(new Row(lost, machines[lost], bounds.crashesBeside(machines[lost])));
      }
    }
    return new LossReport(
        machinesSurvived(n), zonesSurvived(zones), rows.stream().distinct().toList());
  }
}
