package org.remora.topology.io;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;

/**
 * Reads a graph in node-link JSON, as networkx and D3 write it: nodes, and links or edges between
 * them.
 */
public final class NodeLinkGraph {
  private static final List<String> IDS = List.of("id", "name", "key", "label");

  private NodeLinkGraph() {}

  /** Whether the object has a list {@code nodes}, and a list {@code links} or {@code edges}. */
  public static boolean isOne(JsonTree tree) {
    return tree.isList("nodes") && (tree.isList("links") || tree.isList("edges"));
  }

  /** Converts such an object; throws {@link BadGraphException} if it is invalid. */
  public static Cabling read(JsonTree tree) {
    CablingBuilder cabling = new CablingBuilder(false);
    List<JsonTree> nodes = tree.objects("nodes");
    List<JsonTree> links = tree.objects(tree.isList("links") ? "links" : "edges");
    String idName = idName(nodes);
    List<String> names = new ArrayList<>();
    for (JsonTree node : nodes) {
      String name = idName == null ? Integer.toString(names.size()) : node.scalar(idName);
      if (name == null) {
        throw new BadGraphException("node " + (names.size() + 1) + " of the list has no " + idName);
      }
      if (cabling.node(name, 0) != names.size()) {
        throw new BadGraphException("node " + name + " is listed twice");
      }
      int index = names.size();
      names.add(name);
      node.scalars().forEach((key, value) -> cabling.attribute(index, key, value, 0));
    }
    Map<String, Integer> index = new HashMap<>();
    if (idName == null || countsFromZero(links, names, cabling)) {
      for (int i = 0; i < names.size(); i++) {
        index.put(Integer.toString(i), i);
      }
    } else {
      names.forEach(name -> index.put(name, index.size()));
    }
    int number = 0;
    for (JsonTree link : links) {
      number++;
      int a = end(link, "source", index, number);
      int b = end(link, "target", index, number);
      cabling.cable(0, a, b, link.scalars());
    }
    return cabling.build();
  }

  /** The field that names the nodes: the first of {@link #IDS} that any of them has, or null. */
  private static @Nullable String idName(List<JsonTree> nodes) {
    for (String name : IDS) {
      if (nodes.stream().anyMatch(node -> node.scalar(name) != null)) {
        return name;
      }
    }
    return null;
  }

  /**
   * Whether links name nodes by their place in the list, as D3 once did: no end is a node's name,
   * and all are places.
   */
  private static boolean countsFromZero(
      List<JsonTree> links, List<String> names, CablingBuilder cabling) {
    boolean anyName = false;
    boolean allPlaces = !links.isEmpty();
    for (JsonTree link : links) {
      for (String end : List.of("source", "target")) {
        String value = String.valueOf(link.scalar(end));
        anyName |= cabling.hasNode(value);
        allPlaces &= value.matches("[0-9]{1,9}") && Integer.parseInt(value) < names.size();
      }
    }
    if (!anyName && allPlaces) {
      cabling.note(
          "the source and target of each link are read as indexes into the list of "
              + "nodes, starting at 0");
      return true;
    }
    return false;
  }

  private static int end(JsonTree link, String which, Map<String, Integer> index, int number) {
    String name = link.scalar(which);
    Integer node = name == null ? null : index.get(name);
    if (node == null) {
      throw new BadGraphException(
          "the " + which + " of link " + number + " is not in the list of nodes: " + name);
    }
    return node;
  }
}
