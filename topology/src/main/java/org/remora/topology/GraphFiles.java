package org.remora.topology;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.EdgeList;
import org.remora.topology.io.CsvGraph;
import org.remora.topology.io.DotGraph;
import org.remora.topology.io.GmlGraph;
import org.remora.topology.io.GraphMlGraph;
import org.remora.topology.io.InfinibandGraph;
import org.remora.topology.io.JsonTree;
import org.remora.topology.io.NodeLinkGraph;
import org.remora.topology.io.SlurmGraph;
import org.remora.topology.io.Table;
import org.remora.topology.io.TextFile;

/**
 * Reads and writes graph files. The file extension selects the format. The planner's own JSON files
 * ({@link Plan}), CSV edge lists, DOT and GraphML can be read and written. GML, node-link JSON and
 * tab-separated tables can only be read. So can the output of {@code ibnetdiscover} and Slurm's
 * {@code topology.conf} and {@code topology.yaml}, under any other name.
 *
 * <p>A CSV file has a header that names the two ends of a link, like {@code node_a,node_b}, and a
 * row for each link; a row without the second name is a node without links. DOT and GraphML store a
 * node's zone (such as its rack) in the node attribute {@code zone}. Files are written as UTF-8.
 * Input may also be in the other encodings that spreadsheets save. docs/topology/graph-files.md
 * lists how irregular input, such as duplicate links, is handled: whether it is accepted, reported
 * to the user, or rejected.
 */
public final class GraphFiles {
  private static final Set<String> WRITTEN = Set.of("csv", "dot", "graphml", "json");

  private GraphFiles() {}

  /**
   * The contents of a file.
   *
   * @param labels the nodes' names
   * @param graph the links
   * @param zones the zone of each node, null if the file has none
   * @param plan the whole plan, null unless the file is a JSON plan
   * @param notes what was merged, dropped or guessed in reading, one phrase each
   */
  public record GraphFile(
      List<String> labels,
      CompactGraph graph,
      @Nullable Zones zones,
      @Nullable Plan plan,
      List<String> notes) {
    /** Copies the lists. */
    public GraphFile {
      labels = List.copyOf(labels);
      notes = List.copyOf(notes);
    }

    /** The contents of a file without notes. */
    public GraphFile(
        List<String> labels, CompactGraph graph, @Nullable Zones zones, @Nullable Plan plan) {
      this(labels, graph, zones, plan, List.of());
    }
  }

  /**
   * Reads a file.
   *
   * @throws BadGraphException with a one-line message, which includes the line number if a line is
   *     wrong
   * @throws UncheckedIOException if reading fails
   */
  public static GraphFile read(Path file) {
    String kind = kind(file);
    return TextFile.read(
        file,
        text -> {
          if (kind.equals("json")) {
            JsonTree tree = PlanJson.tree(new StringReader(text));
            if (!NodeLinkGraph.isOne(tree)) {
              Plan plan = plan(tree);
              return new GraphFile(plan.labels(), plan.graph(), plan.zones(), plan);
            }
            return NodeLinkGraph.read(tree).toGraph();
          }
          return cabling(kind, text).toGraph();
        });
  }

  /** Implements {@link Cabling#read}. */
  static Cabling cabling(Path file) {
    String kind = kind(file);
    return TextFile.read(file, text -> cabling(kind, text));
  }

  private static Cabling cabling(String kind, String text) {
    return switch (kind) {
      case "json" -> {
        JsonTree tree = PlanJson.tree(new StringReader(text));
        yield NodeLinkGraph.isOne(tree) ? NodeLinkGraph.read(tree) : cabling(plan(tree));
      }
      case "csv", "tsv" -> CsvGraph.read(text);
      case "dot" -> DotGraph.read(text);
      case "gml" -> GmlGraph.read(text);
      case "graphml" -> GraphMlGraph.read(text);
      default -> byContent(text);
    };
  }

  private static Plan plan(JsonTree tree) {
    if (!tree.has("schema")) {
      throw new BadGraphException(
          "expected a plan (schema "
              + PlanJson.SCHEMA
              + ") or node-link data (lists 'nodes' and 'links' or 'edges')");
    }
    return PlanJson.plan(tree);
  }

  private static Cabling cabling(Plan plan) {
    List<Cabling.Node> nodes = new ArrayList<>();
    Zones zones = plan.zones();
    for (String label : plan.labels()) {
      nodes.add(
          new Cabling.Node(
              label, zones == null ? Map.of() : Map.of("zone", zones.name(nodes.size()))));
    }
    List<Cabling.Cable> cables = new ArrayList<>();
    EdgeList edges = plan.graph().edgeList();
    edges.forEach((a, b) -> cables.add(new Cabling.Cable(a, b, null, null, 1, Map.of())));
    return new Cabling(nodes, cables, List.of());
  }

  /** Receives the rows of a CSV file. */
  @FunctionalInterface
  public interface RowReader {
    /**
     * Takes a row.
     *
     * @param line the row's number in the file, from 1
     * @param header the first row
     * @param row as many values as the header has
     */
    void row(int line, List<String> header, List<String> row);
  }

  /** Any header: all columns are needed. */
  private record AnyHeader(List<String> names) implements Table.Header {
    @Override
    public int needed() {
      return names.size();
    }
  }

  private record Row(int line, List<String> values) {}

  /**
   * Reads any table that has a header in its first row, with commas, semicolons or tabs.
   *
   * @throws BadGraphException with a one-line message that includes the line number
   * @throws UncheckedIOException if reading fails
   */
  public static void readCsv(Path file, RowReader reader) {
    // The reader is called after the file was read, so that its exceptions pass unchanged.
    List<Row> rows = TextFile.read(file, GraphFiles::rows);
    for (Row row : rows.subList(1, rows.size())) {
      reader.row(row.line(), rows.get(0).values(), row.values());
    }
  }

  private static List<Row> rows(String text) {
    if (text.isBlank()) {
      throw new BadGraphException("the file is empty");
    }
    Table<AnyHeader> table = Table.openAny(text, AnyHeader::new);
    List<Row> rows = new ArrayList<>();
    rows.add(new Row(table.line(), table.columns().names()));
    for (List<String> row = table.next(); row != null; row = table.next()) {
      rows.add(new Row(table.line(), row));
    }
    return rows;
  }

  /**
   * Writes a plan in the format that the ending of the file's name selects; only JSON keeps the
   * certificates.
   *
   * @throws BadGraphException if the name's ending is unknown
   * @throws UncheckedIOException if writing fails
   */
  public static void write(Plan plan, Path file) {
    checkName(file);
    try (Writer out = Files.newBufferedWriter(file, StandardCharsets.UTF_8)) {
      switch (kind(file)) {
        case "json" -> PlanJson.write(plan, out);
        case "csv" -> CsvGraph.write(plan, plan.graph().edgeList(), out);
        case "dot" -> DotGraph.write(plan, plan.graph().edgeList(), out);
        default -> GraphMlGraph.write(plan, out);
      }
    } catch (NoSuchFileException e) {
      throw new BadGraphException(file + ": there is no such folder", e);
    } catch (IOException e) {
      throw new UncheckedIOException(file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Checks that the name of a file to be written has the ending of a known format.
   *
   * @throws BadGraphException if the name's ending is unknown
   */
  public static void checkName(Path file) {
    if (!WRITTEN.contains(kind(file))) {
      throw new BadGraphException(
          "a graph file's name must end in .csv, .dot, .graphml or .json, not '"
              + file.getFileName()
              + "'");
    }
  }

  /** Reads a format whose files have no usual ending, and are recognised by their lines. */
  private static Cabling byContent(String text) {
    if (SlurmGraph.isOne(text)) {
      return SlurmGraph.read(text);
    }
    if (InfinibandGraph.isOne(text)) {
      return InfinibandGraph.read(text);
    }
    throw new BadGraphException(
        "a graph file's name must end in .csv, .dot, .graphml or .json (or, for reading only, .tsv"
            + " or .gml), unless it is the output of ibnetdiscover or Slurm's topology.conf"
            + " or .yaml. If"
            + " the file is a text table, save it as .csv");
  }

  /** The format by the name's ending, or an empty text. */
  private static String kind(Path file) {
    String lower = String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
    String ending = lower.substring(lower.lastIndexOf('.') + 1);
    return switch (ending) {
      case "json", "csv", "tsv", "dot", "gml", "graphml" -> ending;
      case "gv" -> "dot";
      case "xml" -> "graphml";
      default -> "";
    };
  }
}
