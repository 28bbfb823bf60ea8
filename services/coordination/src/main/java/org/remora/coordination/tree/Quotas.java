package org.remora.coordination.tree;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.Value;

/**
 * Implements ZooKeeper's quotas, which limit the number of nodes in a subtree and the total size of
 * their data. Clients write the limits to the node {@code /zookeeper/quota/PATH/zookeeper_limits}.
 * The service keeps the current usage in the sibling node {@code zookeeper_stats}. If a node is in
 * several subtrees with limits, only the limits of the innermost subtree apply. As in ZooKeeper, an
 * update of the usage does not change the versions and times of {@code zookeeper_stats}, and
 * triggers no watch.
 */
public final class Quotas {
  private static final String LIMITS = "zookeeper_limits";
  private static final String STATS = "zookeeper_stats";

  private static final String COUNT = "count";
  private static final String BYTES = "bytes";
  private static final String COUNT_HARD = "countHardLimit";
  private static final String BYTES_HARD = "byteHardLimit";

  private Quotas() {}

  /** The path of the quota that applies to a node; null if there is none. */
  private static @Nullable String find(Node root, String path) {
    Node node = Tree.find(root, Paths.QUOTA);
    if (node == null || node.children().isEmpty()) {
      return null; // the usual case
    }
    String found = null;
    int end = 0;
    while (end < path.length()) {
      int begin = end + 1;
      end = path.indexOf('/', begin);
      end = end < 0 ? path.length() : end;
      node = node.children().get(path.substring(begin, end));
      if (node == null) {
        break;
      }
      if (node.children().get(LIMITS) != null) {
        found = Paths.QUOTA + path.substring(0, end);
      }
    }
    return found;
  }

  /**
   * Checks the hard limits before a change.
   *
   * @param bytes the number of bytes that are added
   * @param count the number of nodes that are added
   * @throws Refusal if one would be exceeded
   */
  static void check(Node root, String path, long bytes, int count) {
    String quota = find(root, path);
    if (quota == null) {
      return;
    }
    Node stats = Tree.find(root, quota + "/" + STATS);
    if (stats == null) {
      return;
    }
    Map<String, Long> limits = parse(Tree.get(root, quota + "/" + LIMITS).data());
    Map<String, Long> used = parse(stats.data());
    if ((count != 0 && isOver(used, COUNT, count, limits, COUNT_HARD))
        || (bytes != 0 && isOver(used, BYTES, bytes, limits, BYTES_HARD))) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }

  private static boolean isOver(
      Map<String, Long> used, String what, long more, Map<String, Long> limits, String limit) {
    long most = limits.getOrDefault(limit, -1L);
    return most > -1 && used.getOrDefault(what, -1L) + more > most;
  }

  /** Counts a change of a node. Returns the new root. */
  static Node count(Node root, String path, long bytes, int count) {
    if (path.startsWith(Paths.QUOTA + "/") && path.endsWith("/" + STATS) && count > 0) {
      // New limits: the existing nodes must be counted.
      return recount(root, path);
    }
    String quota = find(root, path);
    if (quota == null || (bytes == 0 && count == 0)) {
      return root;
    }
    String at = quota + "/" + STATS;
    Node stats = Tree.find(root, at);
    if (stats == null) {
      return root;
    }
    Map<String, Long> used = parse(stats.data());
    used.put(COUNT, used.getOrDefault(COUNT, -1L) + count);
    used.put(BYTES, used.getOrDefault(BYTES, -1L) + bytes);
    return write(root, at, stats, used);
  }

  /** Counts everything from scratch. Returns the new root. */
  public static Node recount(Node root) {
    Node[] counted = {root};
    Tree.walk(
        Paths.QUOTA,
        Tree.get(root, Paths.QUOTA),
        (path, node) -> {
          if (path.endsWith("/" + STATS)) {
            counted[0] = recount(counted[0], path);
          }
        });
    return counted[0];
  }

  private static Node recount(Node root, String at) {
    String path = at.substring(Paths.QUOTA.length(), at.length() - STATS.length() - 1);
    Node top = Tree.find(root, path);
    TreeMap<String, Long> used = new TreeMap<>();
    used.put(COUNT, top == null ? 0L : 1 + top.children().nodes());
    used.put(BYTES, top == null ? 0L : Footprint.ofData(top));
    return write(root, at, Tree.get(root, at), used);
  }

  private static Node write(Node root, String at, Node stats, Map<String, Long> used) {
    Value text = Value.of(format(used));
    return Tree.replace(
        root, at, stats.withData(text, stats.mzxid(), stats.mtime(), stats.version()));
  }

  /** Parses {@code count=5,bytes=-1=;byteHardLimit=-1}. Ignores values that are not numbers. */
  private static Map<String, Long> parse(Value text) {
    TreeMap<String, Long> numbers = new TreeMap<>();
    for (String pair : text.asText().split("[,;]+", -1)) {
      String[] parts = pair.split("=", -1);
      if (parts.length > 1 && parts[1].matches("-?[0-9]{1,18}")) {
        numbers.put(parts[0], Long.parseLong(parts[1]));
      }
    }
    return numbers;
  }

  /**
   * Formats the numbers in the order that the oldest clients expect. The extra {@code =} makes them
   * stop before the values that they do not know.
   */
  private static String format(Map<String, Long> numbers) {
    StringBuilder text = new StringBuilder();
    text.append(COUNT + "=").append(numbers.getOrDefault(COUNT, -1L));
    text.append("," + BYTES + "=").append(numbers.getOrDefault(BYTES, -1L));
    String sign = "=";
    for (var each : numbers.entrySet()) {
      if (!each.getKey().equals(COUNT) && !each.getKey().equals(BYTES)) {
        text.append(sign).append(';').append(each.getKey()).append('=').append(each.getValue());
        sign = "";
      }
    }
    return text.toString();
  }
}
