package org.remora.topology.io;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;
import org.remora.topology.GraphFiles;
import org.remora.topology.Zones;

/**
 * A table file that lists the nodes of a cluster, one or a host list per row, as input for planning
 * the links between them. A row gives the node's zone (such as its rack), its degree (how many
 * links it may have), or both. The header is {@code "node,zone"}, {@code "node,degree"} or {@code
 * "node,zone,degree"}; the columns may be in any order. The file may use any separator and encoding
 * that {@link GraphFiles} accepts. Slurm's {@code topology.conf} or {@code topology.yaml} with
 * blocks is read too; each block is a zone. Instances are immutable.
 */
public final class ZoneFile {
  private static final List<String> NODE =
      List.of("node", "name", "host", "hostname", "device", "server", "machine", "id");
  private static final List<String> ZONE = List.of("zone", "rack", "cabinet");
  private static final List<String> DEGREE = List.of("degree", "links");

  private record Columns(int node, int zone, int degree, List<String> unused)
      implements Table.Header {
    @Override
    public int needed() {
      return Math.max(node, Math.max(zone, degree)) + 1;
    }

    @Override
    public boolean beginsWithNode() {
      return node == 0;
    }
  }

  private final List<String> labels;
  private final Map<String, String> zones = new HashMap<>();
  private final Map<String, Integer> degrees = new LinkedHashMap<>();
  private final List<String> notes;
  private final List<Integer> withoutNode = new ArrayList<>();
  private boolean anyZone;

  private ZoneFile(String text) {
    Cabling read = SlurmGraph.isOne(text) ? SlurmGraph.readBlocks(text) : table(text);
    if (read.nodes().isEmpty()) {
      throw new BadGraphException("the file names no nodes");
    }
    labels = read.nodes().stream().map(Cabling.Node::name).toList();
    notes = read.notes();
    read.requireAllOrNoZones(node -> node.zone() != null);
    for (Cabling.Node node : read.nodes()) {
      String zone = node.zone();
      if (zone != null) {
        zones.put(node.name(), zone);
      }
    }
  }

  private Cabling table(String text) {
    Table<Columns> table =
        Table.open(text, ZoneFile::columns, "the header must be node,zone[,degree] or node,degree");
    Columns columns = table.columns();
    CablingBuilder nodes = new CablingBuilder(true);
    Map<String, Integer> lines = new LinkedHashMap<>();
    for (List<String> row = table.next(); row != null; row = table.next()) {
      if (Table.isTotal(row)) {
        nodes.note("line " + table.line() + " is a row of totals, and is not counted as a node");
      } else {
        add(table.line(), row, columns, nodes, lines);
      }
    }
    table.notes().forEach(nodes::note);
    Names.noteAny(nodes::note, "rows without a node are left out: line ", withoutNode);
    if (!columns.unused().isEmpty()) {
      nodes.note("columns not used: " + String.join(", ", columns.unused()));
    }
    if (columns.zone() >= 0 && !anyZone) {
      nodes.note("the column for zones is empty");
    }
    refuseSecondSpelling(lines);
    return nodes.build();
  }

  private void add(
      int line,
      List<String> row,
      Columns columns,
      CablingBuilder nodes,
      Map<String, Integer> lines) {
    String cell = row.get(columns.node());
    Table.requireName(line, cell);
    if (!cell.isEmpty() && Names.isPlaceholder(cell)) {
      withoutNode.add(line);
      return;
    }
    List<String> names = HostList.namesIn(cell, line);
    HostList.requireRoom((double) lines.size() + names.size(), line);
    for (String name : names) {
      int node = nodes.node(name, line);
      if (lines.put(nodes.name(node), line) != null) {
        throw CablingBuilder.error(line, "node " + name + " is listed twice");
      }
      if (columns.zone() >= 0) {
        nodes.zone(node, name, row.get(columns.zone()), line);
        anyZone |= !Names.isNoZone(row.get(columns.zone()));
      }
      if (columns.degree() >= 0) {
        degrees.put(nodes.name(node), Table.whole(line, "a degree", row.get(columns.degree()), 0));
      }
    }
  }

  /** Refuses a host that has a row under its short name, and one under its full name. */
  private static void refuseSecondSpelling(Map<String, Integer> lines) {
    if (lines.keySet().stream().noneMatch(HostNames::mayBeFull)) {
      return;
    }
    HostNames known = new HostNames(lines.keySet());
    lines.forEach((name, line) -> {
      String first = known.spellingsOf(name).get(0);
      if (!first.equals(name)) {
        throw CablingBuilder.error(line, "node " + name + " is listed twice, also as " + first);
      }
    });
  }

  private static @Nullable Columns columns(List<String> row) {
    List<String> names =
        row.stream().map(name -> Names.clean(name).toLowerCase(Locale.ROOT)).toList();
    int node = find(names, NODE);
    int zone = find(names, ZONE);
    int degree = find(names, DEGREE);
    if (node < 0 || Math.max(zone, degree) < 0) {
      return null;
    }
    Predicate<String> used =
        List.of(
                names.get(node),
                zone < 0 ? "" : names.get(zone),
                degree < 0 ? "" : names.get(degree))
            ::contains;
    return new Columns(
        node,
        zone,
        degree,
        names.stream().filter(used.negate()).filter(n -> !n.isEmpty()).toList());
  }

  /** The column with the first of these names that occurs exactly once, or -1. */
  private static int find(List<String> columns, List<String> names) {
    for (String name : names) {
      int column = columns.indexOf(name);
      if (column >= 0 && column == columns.lastIndexOf(name)) {
        return column;
      }
    }
    return -1;
  }

  /**
   * Reads a file.
   *
   * @throws BadGraphException with a one-line message, which includes the line number if a line is
   *     wrong
   * @throws java.io.UncheckedIOException if reading fails
   */
  public static ZoneFile read(Path file) {
    return TextFile.read(file, text -> new ZoneFile(text));
  }

  /** The nodes' names in the file's order. */
  public List<String> labels() {
    return labels;
  }

  /** Notes on what was merged, dropped or guessed, one phrase each. */
  public List<String> notes() {
    return notes;
  }

  /** Whether the file has zones; then each node has one. */
  public boolean hasZones() {
    return !zones.isEmpty();
  }

  /**
   * The zones of the given nodes.
   *
   * @throws BadGraphException if the file does not name one of them
   */
  public Zones zonesFor(List<String> nodes) {
    List<String> each = new ArrayList<>();
    HostNames known = new HostNames(zones.keySet().containsAll(nodes) ? List.of() : labels);
    for (String node : nodes) {
      String zone = zones.get(node);
      zone = zone == null ? zones.get(known.resolve(Names.clean(node))) : zone;
      if (zone == null) {
        throw new BadGraphException(
            "node " + node + " is missing from the zones file" + alike(node));
      }
      each.add(zone);
    }
    return Zones.of(each);
  }

  private String alike(String node) {
    String folded = Names.folded(node);
    for (String label : labels) {
      if (Names.folded(label).equals(folded)) {
        return "; did you mean " + label + "?";
      }
    }
    return "";
  }

  /** How many links each node may have; {@code otherwise} where the file has no such column. */
  public List<Integer> budgets(int otherwise) {
    List<Integer> budgets = new ArrayList<>();
    for (String label : labels) {
      budgets.add(Math.min(degrees.getOrDefault(label, otherwise), otherwise));
    }
    return budgets;
  }

  /** The largest degree in the file, 0 if it has none. */
  public int largestBudget() {
    return degrees.values().stream().reduce(0, Math::max);
  }
}
