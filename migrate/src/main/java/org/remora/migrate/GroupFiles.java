package org.remora.migrate;

import java.util.Optional;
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
  private GroupFiles() {}

  /**
   * Removes the keys that today's files lack. The other nodes keep their lines.
   *
   * @param ignored gets a sentence for each removed key that has asked for another behaviour
   * @return the removed keys that still count
   */
  public static Founding upgrade(Node file, Consumer<String> ignored) {
    Optional<Node> byzantine = entry(file, "byzantine").map(NodeTuple::getValueNode);
    retire(
        file,
        "hide-sessions",
        "to show sessions, give the servers --four-letter-commands '*'",
        ignored);
    byzantine.ifPresent(section ->
        retire(
            section, "signed-notes", "a note always needs the administrator's signature", ignored));
    return new Founding(
        byzantine.flatMap(section -> remove(section, "features")),
        byzantine.flatMap(section -> remove(section, "limit-servers")));
  }

  /** Removes a key whose value {@code true} is now the only behaviour. */
  private static void retire(Node section, String key, String instead, Consumer<String> ignored) {
    remove(section, key)
        .filter(value -> !value.equals("true"))
        .ifPresent(_ -> ignored.accept("'" + key + "' has no effect, so remove it: " + instead));
  }

  private static Optional<String> remove(Node section, String key) {
    Optional<NodeTuple> found = entry(section, key);
    found.ifPresent(entry -> ((MappingNode) section).getValue().remove(entry));
    return found.map(entry -> text(entry.getValueNode()));
  }

  private static Optional<NodeTuple> entry(Node section, String key) {
    return section instanceof MappingNode map
        ? map.getValue().stream().filter(each -> text(each.getKeyNode()).equals(key)).findFirst()
        : Optional.empty();
  }

  private static String text(Node node) {
    return node instanceof ScalarNode scalar ? scalar.getValue() : "";
  }
}
