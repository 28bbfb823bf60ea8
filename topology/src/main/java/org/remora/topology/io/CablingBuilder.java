package org.remora.topology.io;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;
import org.remora.topology.PlanRequest;

/**
 * Builds a {@link Cabling} from the nodes and cables that a parser finds in a network file, such as
 * a CSV table or a DOT graph. Irregular input is either rejected or reported in {@link
 * Cabling#notes}. For example, a cable from a node to itself is rejected in a table, where it is
 * probably a typing error. In the other formats it is dropped with a note, unless the file has no
 * other cables. Error messages begin with the line number, if it is known.
 */
public final class CablingBuilder {
  /** The largest number of cables in one file. */
  private static final int CABLES_MAX = PlanRequest.LINKS_MAX;

  /** The attributes for the ports of an edge in DOT, GraphML, GML and JSON. */
  private static final List<String> PORT_A =
      List.of("sourceport", "source_port", "src_port", "tailport", "taillabel", "port_a", "a_port");

  private static final List<String> PORT_B =
      List.of("targetport", "target_port", "dst_port", "headport", "headlabel", "port_b", "b_port");

  /** The first spelling of a name, and its line. */
  private record Seen(String name, int line) {}

  private final boolean typed;
  private final Map<String, Integer> index = new HashMap<>();
  private final List<String> labels = new ArrayList<>();
  private final Map<String, Seen> names = new HashMap<>();
  private final Map<String, Seen> zones = new HashMap<>();
  private final List<Map<String, String>> attributes = new ArrayList<>();
  private final List<Cabling.Cable> cables = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final Set<String> noZones = new LinkedHashSet<>();
  private final Map<String, String> zoneSkeletons = new HashMap<>();
  private final Set<String> similarZones = new LinkedHashSet<>();
  private int cleaned;
  private int alike;
  private int loops;
  private @Nullable BadGraphException loop;
  private @Nullable String alikeExample;

  /**
   * Begins a file.
   *
   * @param typed whether people type the names, as in tables. Then white space and invisible
   *     characters do not count, and names that differ only in case are refused. In the other
   *     formats a name is an identifier: case matters, and names that differ only in case are
   *     noted.
   */
  public CablingBuilder(boolean typed) {
    this.typed = typed;
  }

  /** Adds a remark for the user to {@link Cabling#notes}. */
  public void note(String note) {
    notes.add(note);
  }

  boolean hasNode(String name) {
    return index.containsKey(name);
  }

  /** The node's index; a new name is a new node. */
  public int node(String written, int line) {
    Integer known = index.get(written);
    if (known != null) {
      return known;
    }
    String name = typed ? cleaned(written) : written;
    if (name.isBlank()) {
      throw error(line, "a node has no name");
    }
    known = index.get(name);
    if (known != null) {
      return known;
    }
    distinct("node", names, Names.folded(name), name, line);
    index.put(name, labels.size());
    labels.add(name);
    attributes.add(Map.of());
    return labels.size() - 1;
  }

  private String cleaned(String written) {
    String name = Names.clean(written);
    cleaned += name.equals(written) ? 0 : 1;
    return name;
  }

  /** Refuses a name that a reader could mistake for an earlier one, or counts it. */
  private void distinct(String what, Map<String, Seen> seen, String folded, String name, int line) {
    Seen before = seen.putIfAbsent(folded, new Seen(name, line));
    if (before == null || before.name().equals(name)) {
      return;
    }
    boolean sameToTheEye = Names.clean(before.name()).equals(Names.clean(name));
    if (typed || sameToTheEye) {
      throw error(
          line,
          what
              + " '"
              + name
              + "' and "
              + what
              + " '"
              + before.name()
              + "'"
              + (before.line() > 0 ? " of line " + before.line() : "")
              + " differ only in "
              + (sameToTheEye ? "spaces or invisible characters" : difference(before.name(), name))
              + ": use the same spelling, or clearly different names");
    }
    alike++;
    alikeExample = alikeExample == null ? before.name() + " and " + name : alikeExample;
  }

  private static String difference(String a, String b) {
    if (!Names.folded(a).equals(Names.folded(b))) {
      return "punctuation at the end";
    }
    return Normalizer.isNormalized(a + b, Normalizer.Form.NFKC)
        ? "letter case or dashes"
        : "letter case or dashes, or the width of characters";
  }

  /** Refuses or records a zone that may be another spelling of an earlier one. */
  private void distinctZone(String what, String name, int line) {
    String folded = typed ? Names.foldedZone(name) : Names.folded(name);
    if (!zones.containsKey(folded)) {
      String similar = zoneSkeletons.putIfAbsent(what + ' ' + Names.skeleton(name), name);
      if (similar != null) {
        similarZones.add("'" + similar + "' and '" + name + "'");
      }
    }
    distinct(what, zones, folded, name, line);
  }

  /** Sets a value of a node; the last one counts. */
  void attribute(int node, String name, String value, int line) {
    String key = name.toLowerCase(Locale.ROOT);
    String kept = value;
    if (key.equals("zone") || key.equals("rack")) {
      if (Names.isNoZone(value)) {
        if (!value.isBlank()) {
          noZones.add("'" + value + "'");
        }
        // In DOT, an empty value takes a default back.
        if (attributes.get(node).containsKey(key)) {
          attributes.get(node).remove(key);
        }
        return;
      }
      if (HostList.isOne(value)) {
        throw error(line, name(node) + " can be in only one " + key + ", but is given " + value);
      }
      kept = cleaned(value);
      distinctZone(key, kept, line);
    }
    if (attributes.get(node).isEmpty()) {
      attributes.set(node, new HashMap<>(4));
    }
    attributes.get(node).put(key, kept);
  }

  /** Sets the zone of a node that may be named in several places, which must agree. */
  public void zone(int node, String name, String value, int line) {
    String before = attributes.get(node).get("zone");
    if (value.equals(before)) {
      return;
    }
    attribute(node, "zone", value, line);
    String now = attributes.get(node).get("zone");
    if (before != null && !before.equals(now)) {
      throw error(
          line,
          "node " + name + " can be in only one zone, but is given " + before + " and " + now);
    }
  }

  /** Sets a value of a node that has several spellings. They must agree on its zone and rack. */
  void agree(int node, String key, String value) {
    String before = attributes.get(node).get(key);
    if (before == null) {
      attribute(node, key, value, 0);
    } else if ((key.equals("zone") || key.equals("rack")) && !before.equals(value)) {
      throw error(
          0,
          "node "
              + name(node)
              + " can be in only one "
              + key
              + ", but is given "
              + before
              + " and "
              + value
              + " under different spellings");
    }
  }

  void cable(int line, int a, int b, Map<String, String> attributes) {
    cable(line, a, b, null, null, 1, attributes);
  }

  void cable(
      int line,
      int a,
      int b,
      @Nullable String portA,
      @Nullable String portB,
      int count,
      Map<String, String> attributes) {
    if (a == b) {
      loops++;
      loop = loop == null ? error(line, "node " + name(a) + " is linked to itself") : loop;
      if (typed) {
        throw loop; // More likely a slip than a cable.
      }
      return;
    }
    if (cables.size() == CABLES_MAX) {
      throw error(line, "more than " + CABLES_MAX + " cables");
    }
    cables.add(
        new Cabling.Cable(
            a,
            b,
            portA == null || Names.isPlaceholder(portA) ? first(attributes, PORT_A) : portA,
            portB == null || Names.isPlaceholder(portB) ? first(attributes, PORT_B) : portB,
            count,
            attributes));
  }

  private static @Nullable String first(Map<String, String> attributes, List<String> names) {
    if (attributes.isEmpty()) {
      return null;
    }
    for (String name : names) {
      String value = attributes.get(name);
      if (value != null && !Names.isPlaceholder(value)) {
        return value;
      }
    }
    return null;
  }

  List<Cabling.Cable> cables() {
    return cables;
  }

  /** The name of the node that {@link #node} gave this index. */
  public String name(int node) {
    return labels.get(node);
  }

  /**
   * The devices and cables so far, with {@link Spellings} resolved.
   *
   * @throws BadGraphException if all cables join a node to itself, or the spellings contradict
   */
  public Cabling build() {
    return Spellings.resolve(asWritten(), new CablingBuilder(typed));
  }

  /** The devices and cables so far, with a node for each spelling. */
  Cabling asWritten() {
    if (loop != null && cables.isEmpty()) {
      throw loop;
    }
    if (loops > 0) {
      String ignored = Names.count(loops, "cable that connects", "cables that connect");
      notes.add("ignored " + ignored + " a node to itself");
    }
    Names.noteAny(notes::add, "these values are read as 'no zone': ", noZones);
    for (Seen zone : zones.values()) {
      if (Names.isPlaceholder(zone.name())) {
        notes.add("warning: " + zone.name() + " counts as a zone, but may mean 'no zone'");
      }
    }
    Names.noteAny(
        notes::add,
        "warning: zones with similar names count as different zones, and the result is too good"
            + " if they are one: ",
        similarZones);
    if (cleaned > 0) {
      notes.add(
          "cleaned up irregular spaces or invisible characters in "
              + Names.count(cleaned, "name", "names"));
    }
    if (alike > 0) {
      notes.add(
          "names that differ only in letter case or dashes are treated as different names (found "
              + alike
              + ", such as "
              + alikeExample
              + ")");
    }
    List<Cabling.Node> nodes = new ArrayList<>(labels.size());
    for (String name : labels) {
      nodes.add(new Cabling.Node(name, attributes.get(nodes.size())));
    }
    return new Cabling(nodes, cables, notes);
  }

  /** An error that names the line, unless that is unknown (0). */
  public static BadGraphException error(int line, String what) {
    return new BadGraphException(line > 0 ? "line " + line + ": " + what : what);
  }
}
