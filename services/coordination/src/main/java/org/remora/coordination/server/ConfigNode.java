package org.remora.coordination.server;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.remora.crash.log.Configuration;
import org.remora.memory.Value;

/**
 * Writes and parses the data of the node {@code /zookeeper/config}, from which clients learn the
 * members of the group. The data has a line for each member, and a version.
 */
final class ConfigNode {

  private static final Pattern OBSERVER =
      Pattern.compile("(?m)^server\\.([0-9]{1,9})=.*:observer(;.*)?$");

  private static final Pattern PARTICIPANT =
      Pattern.compile("(?m)^server\\.([0-9]{1,9})=.*:participant(;.*)?$");

  /** Clients require two different ports for the traffic between servers, but never use them. */
  private static final String SERVER_PORTS = ":2888:3888";

  private ConfigNode() {}

  /**
   * Lists the members.
   *
   * @param unknown by number, the lines of observers that are not in the group file
   * @param version the index of the log entry that has set the members, plus the number of later
   *     changes of {@code unknown}. Each such change takes an entry, so later members have a higher
   *     version
   */
  static Value of(
      Configuration members,
      ServerSettings settings,
      List<InetSocketAddress> servers,
      SortedMap<Integer, String> unknown,
      long version) {
    // Curator replaces its own addresses by the client addresses in this node. So they are listed
    // only if all of them work for all clients.
    boolean listsClients =
        settings.tls() == null && servers.stream().allMatch(ConfigNode::isDefinite);
    StringBuilder text = new StringBuilder();
    for (int server = 1; server <= servers.size(); server++) {
      if (members.replicas().contains(server)) {
        InetSocketAddress at = servers.get(server - 1);
        String host = host(at);
        boolean observes = settings.isReconfigurable() && !members.memories().contains(server);
        text.append("server." + server + "=" + host + SERVER_PORTS);
        text.append(observes ? ":observer" : ":participant");
        text.append(listsClients ? ";" + host + ":" + at.getPort() + "\n" : "\n");
      }
    }
    unknown.values().forEach(line -> text.append(line).append('\n'));
    return Value.of(text + "version=" + Long.toHexString(version));
  }

  /** The numbers of the servers in such data that are no observers. */
  static List<Integer> participants(Value data) {
    return PARTICIPANT
        .matcher(data.asText())
        .results()
        .map(line -> Integer.valueOf(line.group(1)))
        .toList();
  }

  /** Whether the line of a server names the role of an observer. */
  static boolean isObserver(String line) {
    return OBSERVER.matcher(line).matches();
  }

  /** By number, the lines of the observers in such data whose number is above {@code servers}. */
  static SortedMap<Integer, String> unknownObservers(Value data, int servers) {
    TreeMap<Integer, String> lines = new TreeMap<>();
    OBSERVER
        .matcher(data.asText())
        .results()
        .forEach(line -> lines.put(Integer.parseInt(line.group(1)), line.group()));
    lines.headMap(servers, true).clear();
    return lines;
  }

  /** The host as it is written before a port. */
  static String host(InetSocketAddress at) {
    String name = at.getHostString();
    return name.contains(":") ? "[" + name + "]" : name;
  }

  /** A loopback address is not: clients may reach it through a tunnel or a proxy. */
  private static boolean isDefinite(InetSocketAddress at) {
    return at.getPort() != 0
        && (at.isUnresolved()
            || !(at.getAddress().isAnyLocalAddress() || at.getAddress().isLoopbackAddress()));
  }
}
