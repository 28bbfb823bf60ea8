package org.remora.group;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The place of a new machine.
 *
 * @param host its name or address
 * @param card the address of its RDMA card; without one, the host again
 * @param firstPort the first of five consecutive ports: memory, replica, clients, admin, learners.
 *     With 0 it has the ports of the machine that it replaces, or else of the first one
 */
public record Location(String host, String card, int firstPort) {
  private static final Pattern HOST =
      Pattern.compile("(?![0-9]+$)\\w[\\w.-]{0,252}|[\\p{XDigit}.]*(:[\\p{XDigit}.]*){2,8}");

  /** Throws {@link IllegalArgumentException} for a host or a port that nobody could call. */
  public Location {
    for (String name : List.of(host, card)) {
      if (!HOST.matcher(name).matches() || name.matches("[0.:]+") || !isValid(name)) {
        throw new IllegalArgumentException("'" + name + "' is not the name or address of a host");
      }
    }
    if (firstPort < 0 || firstPort > 65_531) {
      throw new IllegalArgumentException("the first port must be at most 65531, not " + firstPort);
    }
  }

  /** Clients put the host into a URL. They look up a name with an underscore first. */
  private static boolean isValid(String name) {
    try {
      return new URI("http", name.replace('_', 'x'), "/", null).getHost() != null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** A host with the usual ports. */
  public static Location of(String host) {
    return new Location(host, host, 0);
  }
}
