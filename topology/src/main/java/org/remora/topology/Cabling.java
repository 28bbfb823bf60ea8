package org.remora.topology;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.EdgeList;
import org.remora.topology.io.DoubtfulDevices;
import org.remora.topology.io.Names;
import org.remora.topology.io.Ports;

/**
 * The devices and cables that a graph file lists. Unlike a plain graph, this record keeps ports,
 * device roles, racks and parallel cables, if the file has them. {@link #read} returns these
 * details in the same form for every file format, so callers need not know the format.
 *
 * <p>{@link #read} also accepts a plan, which is a graph that Remora's topology planner has
 * generated and saved as JSON. From a plan it takes only the nodes, the links and each node's zone
 * (failure domain). {@link Node#zone} returns a node's zone, or its rack if it has no zone.
 *
 * <p>A cable joins two different devices and has no direction. Its two ends are stored in the order
 * in which the file names them. This record is immutable; its memory use grows with the size of the
 * file.
 *
 * @param nodes the devices, in the order of their first appearance in the file
 * @param cables the cables, in the file's order; several may join the same two nodes
 * @param notes what the parser merged, dropped or guessed, one phrase each; empty for most files
 */
public record Cabling(List<Node> nodes, List<Cable> cables, List<String> notes) {
  /** Copies the lists. */
  public Cabling {
    nodes = List.copyOf(nodes);
    cables = List.copyOf(cables);
    notes = List.copyOf(notes);
  }

  /**
   * A host, a switch or any other device.
   *
   * @param name the name, different for each node
   * @param attributes the file's other values for the node by name; the names are in lower case
   */
  public record Node(String name, Map<String, String> attributes) {
    /** Copies the map. */
    public Node {
      attributes = Map.copyOf(attributes);
    }

    /** The zone, or else the rack, or null if the file gives neither. */
    public @Nullable String zone() {
      return first("zone", "rack");
    }

    /**
     * The kind of device as written in the file, like {@code leaf} or {@code server}: its role,
     * kind, function, device_role or type, in this order; null if the file gives none.
     */
    public @Nullable String role() {
      return first("role", "kind", "function", "device_role", "type");
    }

    private @Nullable String first(String... names) {
      for (String each : names) {
        String value = attributes.get(each);
        if (value != null && !Names.isNoZone(value)) {
          return value;
        }
      }
      return null;
    }
  }

  /**
   * One cable, or a bundle of parallel ones that the file lists as one.
   *
   * @param a one end, an index into {@link Cabling#nodes()}
   * @param b the other end, another index
   * @param portA the port at {@code a}, null if the file gives none
   * @param portB the port at {@code b}, null if the file gives none
   * @param count how many cables this is, at least 1
   * @param attributes the file's other values for the cable by name; the names are in lower case
   */
  public record Cable(
      int a,
      int b,
      @Nullable String portA,
      @Nullable String portB,
      int count,
      Map<String, String> attributes) {
    private static final Pattern SPEED =
        Pattern.compile(
            "(\\d+(?:\\.\\d+)?)\\s*([MGT])(?:b|bit|bps|bit/s|b/s|be|base.*|e)?",
            Pattern.CASE_INSENSITIVE);

    /** Copies the map. */
    public Cable {
      attributes = Map.copyOf(attributes);
    }

    /**
     * The speed of one cable in Gbit/s, from {@code speed} or {@code bandwidth}: {@code 100G},
     * {@code 25 Gbit/s}, {@code 40000M}. Empty if the file gives none, or a number without a unit.
     */
    public OptionalDouble gigabits() {
      for (String name : List.of("speed", "bandwidth")) {
        Matcher speed = SPEED.matcher(attributes.getOrDefault(name, "").strip());
        if (speed.matches()) {
          double number = Double.parseDouble(speed.group(1));
          return OptionalDouble.of(
              switch (speed.group(2).toUpperCase(Locale.ROOT)) {
                case "M" -> number / 1000;
                case "G" -> number;
                default -> number * 1000;
              });
        }
      }
      return OptionalDouble.empty();
    }
  }

  /**
   * Reads a CSV, DOT, GraphML, GML or node-link JSON file, recognised by the ending of its name. A
   * file with any other name may be the output of {@code ibnetdiscover}, or Slurm's {@code
   * topology.conf}. The nodes of a JSON plan have the attribute {@code zone} if the plan has zones.
   *
   * <p>Several spellings of one thing count once, in every format and in files of zones:
   *
   * <ul>
   *   <li>{@code spine1}, {@code Spine1.example.org.} and {@code spine1(FOX1234ABCD)} are one
   *       device, under its shortest name. A file of zones may list it only once.
   *   <li>{@code gpu[01-40]}, {@code gpu[01:40]}, <code>gpu{01..40}</code> and {@code gpu1,gpu2}
   *       are one device for each name, with a cable each. The port {@code swp[1-40]} is one port
   *       for each cable, in order. Ranges may have letters or a stride: {@code db-[a:f]}, {@code
   *       gpu[01:40:2]}.
   *   <li>{@code <none>}, {@code (null)} and {@code N/A} are no device. In tables, neither are
   *       signs alone except {@code _}, or words such as {@code none}, {@code TBD} and {@code
   *       unused}. As a port, role, rack or zone, a placeholder is no value. A plan needs a zone
   *       for every node or for none.
   *   <li>The same port and neighbour again, from either end, is one cable; {@code Eth1/1} is
   *       {@code Ethernet1/1}. So are a cable and its reverse, if no ports tell them apart.
   * </ul>
   *
   * <p>Refused are lists of devices at both ends of a cable, lists of different lengths, a list as
   * a zone, and two spellings of a host in different zones. These cases get a warning:
   *
   * <ul>
   *   <li>Two neighbours on one port, except a bond or a breakout cable in one row. A host's port
   *       counts once.
   *   <li>{@code spine1.dc1.org} beside {@code spine1.dc2.org}, and IP or MAC addresses beside
   *       names. They are different devices.
   *   <li>{@code gpu01-gpu40} and {@code gpu*}; outside tables also {@code none} and {@code -}.
   *       Each is one device.
   *   <li>{@code NA} or {@code NC} as a zone, outside tables of cables. It is a zone, since regions
   *       have these names.
   * </ul>
   *
   * <p>Rows of a table that are no working data network are left out. They are recognised by words
   * such as these:
   *
   * <ul>
   *   <li>Power: the type or role {@code power}, {@code dcim.powerport} or {@code UPS}; the port
   *       {@code PSU1} or {@code Outlet 3}; {@code pdu} in a name.
   *   <li>Console: the type {@code console}, {@code serial} or {@code usb}; the port {@code
   *       Console} or {@code ttyS0}.
   *   <li>Management: the type or port {@code mgmt0}, {@code OOB}, {@code IPMI}, {@code iDRAC} or
   *       {@code iLO}.
   *   <li>Not in service: the status {@code planned}, {@code decommissioning} or {@code down}.
   *   <li>No device: {@code null}, {@code spare}, {@code not connected}, and the placeholders
   *       above.
   * </ul>
   *
   * @throws BadGraphException with a one-line message, which includes the line number if a line is
   *     wrong
   * @throws java.io.UncheckedIOException if reading fails
   */
  public static Cabling read(Path file) {
    return GraphFiles.cabling(file);
  }

  /**
   * The graph of all nodes, in which cables between the same two nodes are one link. Zones are the
   * nodes' attribute {@code zone}.
   *
   * @throws BadGraphException if there are no nodes, or only some of them have a zone
   */
  public GraphFiles.GraphFile toGraph() {
    if (nodes.isEmpty()) {
      throw new BadGraphException("the graph has no nodes");
    }
    EdgeList edges = new EdgeList(cables.size());
    long count = 0;
    for (Cable cable : cables) {
      edges.add(cable.a(), cable.b());
      count += cable.count();
    }
    CompactGraph graph = CompactGraph.of(nodes.size(), edges);
    List<String> all = new ArrayList<>(notes);
    long merged = count - graph.edges();
    if (merged > 0) {
      all.add(
          "cables between the same two nodes count as one link (duplicate cables: " + merged + ")");
    }
    all.addAll(DoubtfulDevices.inGraph(this, graph.adjacency()));
    all.addAll(Ports.warnings(this));
    requireAllOrNoZones(node -> node.attributes().containsKey("zone"));
    List<String> labels = new ArrayList<>(nodes.size());
    List<String> zones = new ArrayList<>();
    for (Node node : nodes) {
      labels.add(node.name());
      String zone = node.attributes().get("zone");
      if (zone != null) {
        zones.add(zone);
      }
    }
    return new GraphFiles.GraphFile(
        labels, graph, zones.isEmpty() ? null : Zones.of(zones), null, all);
  }

  /** Throws {@link BadGraphException} if only some of the nodes have a zone. */
  public void requireAllOrNoZones(Predicate<Node> hasZone) {
    Node without = nodes.stream().filter(hasZone.negate()).findFirst().orElse(null);
    if (without != null && nodes.stream().anyMatch(hasZone)) {
      String name = without.name();
      throw new BadGraphException(
          "node " + name + " has no zone, but others do: give a zone to every node or to none");
    }
  }
}
