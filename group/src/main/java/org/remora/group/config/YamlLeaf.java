package org.remora.group.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.remora.group.GroupException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * A value in the YAML file of another product, whose keys are not all known.
 *
 * @param name its key, after those of the maps around it and with dots between them
 * @param texts the value, or the elements of a list; at least one
 * @param place the file and the line, for messages
 */
public record YamlLeaf(String name, List<String> texts, String place) {
  /**
   * Reads the values of a file, in its order. Keys without a value, and empty lists, are left out.
   * Keys that differ only in letter case are the same key.
   *
   * @throws GroupException that names the line of the mistake
   */
  public static List<YamlLeaf> read(Path file) {
    Reader reader = new Reader(file);
    Node root = YamlMap.compose(file);
    if (!(root instanceof MappingNode map)) {
      throw reader.mistake(root, "expected a map, with lines of the form key: value");
    }
    reader.add("", map, 0);
    return reader.leaves;
  }

  private static final class Reader {
    /** Aliases can make a small file endless or huge. */
    private static final int DEPTH_MAX = 20;

    private static final int KEYS_MAX = 10_000;

    private final Path file;
    private final List<YamlLeaf> leaves = new ArrayList<>();
    private int keys;

    Reader(Path file) {
      this.file = file;
    }

    void add(String prefix, MappingNode map, int depth) {
      for (NodeTuple entry : entries(map, depth).values()) {
        String name = prefix + text(entry.getKeyNode());
        if (entry.getValueNode() instanceof MappingNode inner) {
          add(name + ".", inner, depth + 1);
          continue;
        }
        List<String> texts =
            elements(entry.getValueNode()).stream()
                .filter(each -> !isNull(each))
                .map(this::text)
                .toList();
        if (!texts.isEmpty()) {
          leaves.add(new YamlLeaf(name, texts, place(entry.getKeyNode())));
        }
      }
    }

    /** A map's own entries take precedence over those that {@code <<} merges into it. */
    private Map<String, NodeTuple> entries(MappingNode map, int depth) {
      keys += map.getValue().size();
      if (depth > DEPTH_MAX || keys > KEYS_MAX) {
        throw mistake(map, "the YAML is nested too deep, or has more than " + KEYS_MAX + " keys");
      }
      Map<String, NodeTuple> entries = new LinkedHashMap<>();
      Set<String> own = new HashSet<>();
      for (NodeTuple entry : map.getValue()) {
        String key = text(entry.getKeyNode()).toLowerCase(Locale.ROOT);
        if (!own.add(key)) {
          throw mistake(entry.getKeyNode(), text(entry.getKeyNode()) + " is given twice");
        } else if (!key.equals("<<")) {
          entries.put(key, entry);
          continue;
        }
        for (Node merged : elements(entry.getValueNode())) {
          if (!(merged instanceof MappingNode other)) {
            throw mistake(merged, "<< needs a map");
          }
          entries(other, depth + 1).forEach(entries::putIfAbsent);
        }
      }
      return entries;
    }

    private static List<Node> elements(Node node) {
      return node instanceof SequenceNode list ? list.getValue() : List.of(node);
    }

    private static boolean isNull(Node node) {
      return node instanceof ScalarNode scalar
          && scalar.getValue().matches(scalar.isPlain() ? "|~|null|Null|NULL" : "");
    }

    private String text(Node node) {
      if (node instanceof ScalarNode scalar) {
        return scalar.getValue();
      }
      throw mistake(node, "expected a single value");
    }

    private String place(Node node) {
      return YamlMap.place(file, node.getStartMark());
    }

    GroupException mistake(Node at, String what) {
      return new GroupException(place(at) + ": " + what);
    }
  }
}
