package org.remora.apps.init;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import org.remora.socket.Endpoint;

/**
 * The holder of a certificate.
 *
 * @param name such as {@code process-1}, {@code memory-2} or {@code client}
 * @param hosts the names of its machine; empty for clients and Unix-domain sockets
 */
record Holder(String name, List<String> hosts) {
  /**
   * All members of a group, and its clients.
   *
   * @param forClients the hosts at which clients reach a replica, by its number
   * @param aliases further names of every replica
   */
  static List<Holder> all(
      List<Endpoint> replicas,
      List<Endpoint> memories,
      IntFunction<List<String>> forClients,
      List<String> aliases) {
    List<Holder> all = new ArrayList<>();
    for (int i = 0; i < replicas.size(); i++) {
      List<String> others = new ArrayList<>(forClients.apply(i + 1));
      others.addAll(aliases);
      all.add(new Holder("process-" + (i + 1), hosts(replicas.get(i), others)));
    }
    for (int i = 0; i < memories.size(); i++) {
      all.add(new Holder("memory-" + (i + 1), hosts(memories.get(i), List.of())));
    }
    all.add(new Holder("client", List.of()));
    return all;
  }

  private static List<String> hosts(Endpoint listen, List<String> others) {
    Set<String> hosts = new LinkedHashSet<>();
    if (listen.host() != null) {
      hosts.add(listen.host());
    }
    hosts.addAll(others);
    if (hosts.contains(NewGroup.LOOPBACK) || hosts.contains("localhost")) {
      hosts.addAll(List.of(NewGroup.LOOPBACK, "localhost"));
    }
    return List.copyOf(hosts);
  }

  String certificateFile() {
    return NewGroup.CERTIFICATES + "/" + name + ".crt";
  }

  String keyFile() {
    return NewGroup.CERTIFICATES + "/" + name + ".key";
  }
}
