package org.remora.coordination.tree;

import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Refusal;

/**
 * Checks and splits the paths of nodes in the coordination service's tree. A path begins with
 * {@code /}, and slashes separate its elements.
 */
public final class Paths {
  /** Nodes of the service itself, which must not be deleted. */
  public static final String ZOOKEEPER = "/zookeeper";

  /** The parent of the nodes that hold the limits and the usage of quotas. */
  public static final String QUOTA = "/zookeeper/quota";

  /** The node that lists the members of the group. */
  public static final String CONFIG = "/zookeeper/config";

  private Paths() {}

  /** Whether the node must not be deleted. */
  static boolean isReserved(String path) {
    return path.equals("/") || path.equals(ZOOKEEPER) || path.equals(QUOTA) || path.equals(CONFIG);
  }

  /**
   * The path up to the last slash, {@code ""} for the root.
   *
   * @throws Refusal if there is no slash, or a NUL
   */
  public static String parent(String path) {
    int slash = path.lastIndexOf('/');
    if (slash < 0 || path.indexOf('\0') >= 0) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    return path.substring(0, slash);
  }

  /** The part after the last slash. */
  public static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /**
   * Checks a path.
   *
   * @throws Refusal if it is not valid
   */
  static void check(String path) {
    if (!isValid(path)) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
  }

  private static boolean isValid(String path) {
    if (path.isEmpty() || path.charAt(0) != '/') {
      return false;
    }
    int begin = 1;
    for (int i = 1; i <= path.length() && path.length() > 1; i++) {
      if (i == path.length() || path.charAt(i) == '/') {
        String element = path.substring(begin, i);
        if (element.isEmpty() || element.equals(".") || element.equals("..")) {
          return false;
        }
        begin = i + 1;
      } else if (isForbidden(path.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isForbidden(char c) {
    return c < 0x20 || (c >= 0x7F && c <= 0x9F) || (c >= 0xD800 && c <= 0xF8FF) || c >= 0xFFF0;
  }
}
