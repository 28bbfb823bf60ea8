package org.remora.group;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.remora.group.config.ByzantineGroup;
import org.remora.socket.Endpoint;

/** Describes whom a group trusts. Members with the same host in their addresses share a machine. */
final class Trust {
  private Trust() {}

  /** See {@link Group#trusts}. */
  static String of(Group group) {
    if (!group.toleratesLies()) {
      return "every machine: members may crash, but none may lie";
    }
    String replicas = faults(group) + " of " + group.replicas().size() + " replicas";
    if (group.lyingMemories() == 0) {
      return "the host of every memory: " + replicas + " may lie, but no memory";
    }
    String bounds =
        "%s and %d of %d memories may lie"
            .formatted(replicas, group.lyingMemories(), group.memories().size());
    Set<String> crowded = crowdedHosts(group);
    return crowded.isEmpty()
        ? "no single machine: " + bounds
        : "no single member: "
            + bounds
            + "; but more than that run on "
            + String.join(" and ", crowded);
  }

  /** The hosts with more replicas or memories than may lie. Each of them can fork the log. */
  static Set<String> crowdedHosts(Group group) {
    Set<String> hosts = new TreeSet<>(withMoreThan(faults(group), group.replicas()));
    hosts.addAll(withMoreThan(group.lyingMemories(), group.memories()));
    return hosts;
  }

  private static int faults(Group group) {
    return ByzantineGroup.of(group).log().faults();
  }

  private static List<String> withMoreThan(int most, List<Endpoint> members) {
    List<String> hosts =
        members.stream()
            .map(at -> Objects.requireNonNullElse(at.host(), "localhost").toLowerCase(Locale.ROOT))
            .toList();
    return hosts.stream().filter(host -> Collections.frequency(hosts, host) > most).toList();
  }
}
