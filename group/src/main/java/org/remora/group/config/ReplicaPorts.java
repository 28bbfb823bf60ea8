package org.remora.group.config;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings {@code clients} and {@code admin} of the replicas, which are numbered from 1. For
 * the store, the client port is also the default admin port.
 */
final class ReplicaPorts {
  private final @Nullable String service;
  private final List<YamlMap> replicas = new ArrayList<>();
  private final Map<Integer, InetSocketAddress> clients = new HashMap<>();
  private final Map<Integer, InetSocketAddress> admins = new HashMap<>();

  ReplicaPorts(@Nullable String service) {
    this.service = service;
  }

  /** Reads the entry of the next replica. */
  void add(YamlMap replica) {
    replicas.add(replica);
    if (replica.has("clients")) {
      clients.put(replicas.size(), replica.value("clients", ListenAddress::forClients));
    }
    if (replica.has("admin")) {
      admins.put(replicas.size(), replica.value("admin", ListenAddress::forClients));
    }
  }

  List<InetSocketAddress> clients() {
    return ofEachReplica(this::clients, "clients is missing");
  }

  List<InetSocketAddress> admins() {
    String missing =
        service == null || service.equals(GroupFile.DEFAULT_SERVICE)
            ? "clients is missing; a service other than the store needs 'admin: PORT' instead"
            : "admin is missing: add 'admin: PORT' to each replica, and restart it; or correct"
                + " 'service: "
                + service
                + "' if that is mistyped";
    return ofEachReplica(this::admin, missing);
  }

  boolean hasAllAdmins() {
    return IntStream.rangeClosed(1, replicas.size()).allMatch(each -> admin(each).isPresent());
  }

  private List<InetSocketAddress> ofEachReplica(
      IntFunction<Optional<InetSocketAddress>> address, String missing) {
    List<InetSocketAddress> all = new ArrayList<>();
    for (int replica = 1; replica <= replicas.size(); replica++) {
      YamlMap entry = replicas.get(replica - 1);
      all.add(address.apply(replica).orElseThrow(() -> entry.mistake(missing)));
    }
    return all;
  }

  Optional<InetSocketAddress> clients(int replica) {
    return Optional.ofNullable(clients.get(replica));
  }

  Optional<InetSocketAddress> admin(int replica) {
    Optional<InetSocketAddress> ofStore =
        clients(replica)
            .filter(address -> service == null || service.equals(GroupFile.DEFAULT_SERVICE));
    return Optional.ofNullable(admins.get(replica)).or(() -> ofStore);
  }

  Optional<InetSocketAddress> boundClients(int replica, Bindings bindings) {
    return clients(replica).map(at -> bindings.of(replicas.get(replica - 1), "clients", at));
  }

  Optional<InetSocketAddress> boundAdmin(int replica, Bindings bindings) {
    Optional<InetSocketAddress> admin = admin(replica);
    YamlMap entry = replicas.get(replica - 1);
    return admin.equals(clients(replica)) && !entry.has("bind-admin")
        ? boundClients(replica, bindings)
        : admin.map(at -> bindings.of(entry, "admin", at));
  }
}
