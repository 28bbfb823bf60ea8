package org.remora.migrate;

import java.util.List;
import java.util.function.Consumer;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * Turns the group files of releases up to 0.5 into today's. The file itself stays as it is, because
 * it may be read-only, and all machines have copies of it.
 */
public final class GroupFiles {
  /**
   * A key whose value {@code true} is now the only behaviour.
   *
   * @param section empty for the top level
   * @param instead what a user of the value {@code false} has to know
   */
  private record Retired(String section, String key, String instead) {}

  private static final List<Retired> RETIRED =
      List.of(
          new Retired(
              "", "hide-sessions", "to show sessions, give the servers --four-letter-commands '*'"),
          new Retired(
              "byzantine", "signed-notes", "a note always needs the administrator's signature"));

  private GroupFiles() {}

  /**
   * Removes the keys that today's files lack. The other nodes keep their lines.
   *
   * @param ignored gets a sentence for each removed key that has asked for another behaviour
   */
  public static void upgrade(Node file, Consumer<String> ignored) {
    upgrade(file, "", ignored);
  }

  private static void upgrade(Node node, String section, Consumer<String> ignored) {
    if (!(node instanceof MappingNode map)) {
      return;
    }
    for (NodeTuple entry : List.copyOf(map.getValue())) {
      String key = text(entry.getKeyNode());
      if (section.isEmpty() && key.equals("byzantine")) {
        upgrade(entry.getValueNode(), key, ignored);
      }
      for (Retired retired : RETIRED) {
        if (retired.section.equals(section) && retired.key.equals(key)) {
          map.getValue().remove(entry);
          if (!text(entry.getValueNode()).equals("true")) {
            ignored.accept("'" + key + "' has no effect, so remove it: " + retired.instead);
          }
        }
      }
    }
  }

  private static String text(Node node) {
    return node instanceof ScalarNode scalar ? scalar.getValue() : "";
  }
}
