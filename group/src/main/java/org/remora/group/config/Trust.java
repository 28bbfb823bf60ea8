package org.remora.group.config;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.remora.group.Group;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;

/**
 * Says whom a group trusts. Members with the same host in their addresses share a machine.
 *
 * @param byzantine whether replicas may lie
 * @param faults how many may
 * @param lyingMemories how many memories may lie
 */
public record Trust(
    boolean byzantine,
    List<Endpoint> replicas,
    List<Endpoint> memories,
    int faults,
    int lyingMemories) {
  /** The trust of a group. */
  public static Trust of(Group group) {
    return new Trust(
        group.toleratesLies(),
        present(group.replicas(), group.removed()),
        present(group.memories(), group.removedMemories()),
        group.toleratesLies() ? ByzantineGroup.of(group).log().faults() : 0,
        group.lyingMemories());
  }

  private static List<Endpoint> present(List<Endpoint> members, ProcessSet removed) {
    return IntStream.range(0, members.size())
        .filter(at -> !removed.contains(at + 1))
        .mapToObj(members::get)
        .toList();
  }

  /** See {@link Group#trusts}. */
  public String line() {
    if (!byzantine) {
      return "every machine: members may crash, but none may lie";
    }
    String liars = faults + " of " + replicas.size() + " replicas";
    if (lyingMemories == 0) {
      return "the host of every memory: " + liars + " may lie, but no memory";
    }
    String bounds =
        liars + " and " + lyingMemories + " of " + memories.size() + " memories may lie";
    Set<String> crowded = crowdedHosts();
    return crowded.isEmpty()
        ? "no single machine: " + bounds
        : "no single member: "
            + bounds
            + "; but it trusts "
            + String.join(" and ", crowded)
            + ", where more of them run";
  }

  /** The hosts with more replicas or memories than may lie. Each of them can fork the log. */
  public Set<String> crowdedHosts() {
    Set<String> hosts = new TreeSet<>(withMoreThan(faults, replicas));
    hosts.addAll(withMoreThan(lyingMemories, memories));
    return hosts;
  }

  private static List<String> withMoreThan(int most, List<Endpoint> members) {
    List<String> hosts =
        members.stream()
            .map(at -> Objects.requireNonNullElse(at.host(), "localhost").toLowerCase(Locale.ROOT))
            .toList();
    return hosts.stream().filter(host -> Collections.frequency(hosts, host) > most).toList();
  }
}
