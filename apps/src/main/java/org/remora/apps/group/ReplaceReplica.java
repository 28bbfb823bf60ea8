package org.remora.apps.group;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.socket.Endpoint;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The action {@code remora client replace-replica}. */
@Command(
    name = "replace-replica",
    description =
        "Gives a replica of a running Byzantine group a new key and certificate, and new addresses if it moves. The"
            + " other members and the clients follow by themselves, within seconds; no group file changes."
            + " Then start the new replica with the old number. Needs the key of the administrator."
            + " If it fails, run it again.",
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  remora client --group demo/group.yaml replace-replica 3",
      "  remora client --group demo/group.yaml replace-replica 3 \\",
      "    --listen tcp:d:7101 --clients tcp:d:7201"
    })
final class ReplaceReplica extends Replace {
  @Parameters(paramLabel = "REPLICA", description = "The number of the replica.")
  private int replaced;

  @Option(
      names = "--key",
      paramLabel = "PUBLIC.pem",
      description =
          "The public key of the new replica. Without it, a key is generated in the group's directory of keys.")
  private @Nullable Path key;

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description =
          "Its new address for members. Its ports for clients and administration move to that host too.")
  private @Nullable String listen;

  @Option(names = "--clients", paramLabel = "ADDRESS", description = "Its new address for clients.")
  private @Nullable String clients;

  @Option(names = "--admin", paramLabel = "ADDRESS", description = "Its new admin port.")
  private @Nullable String admin;

  @Option(
      names = "--learners",
      paramLabel = "ADDRESS",
      description = "Its new address for learners, in a group over RDMA.")
  private @Nullable String learners;

  @Option(
      names = "--memory",
      paramLabel = "ADDRESS",
      description =
          "The new address of the memory with its number, which is then replaced too. Where memories may"
              + " lie, a memory on the replica's host is always replaced, and by default keeps its port on the host of --listen.")
  private @Nullable String memory;

  @Override
  String member() {
    return "process-" + replaced;
  }

  @Override
  int number() {
    return replaced;
  }

  @Override
  @Nullable Path givenKey() {
    return key;
  }

  @Override
  Replacement describe(Group file, Function<String, PublicKey> keys, Set<String> revoked) {
    file.number("REPLICA", replaced, file.replicas().size());
    Map<String, String> addresses = new TreeMap<>();
    Optional.ofNullable(listen).ifPresent(address -> addresses.put("listen", address));
    Optional.ofNullable(clients).ifPresent(address -> addresses.put("clients", address));
    Optional.ofNullable(admin).ifPresent(address -> addresses.put("admin", address));
    Optional.ofNullable(learners).ifPresent(address -> addresses.put("learners", address));

    Replacement alone =
        new Replacement(
            replaced, key == null ? keys.apply(member()) : ClientKeys.load(key), addresses);
    boolean isBeside =
        ByzantineGroup.of(file).log().lyingMemories() > 0 && file.member(replaced).hostsMemory();
    Endpoint from = file.replicas().get(replaced - 1);
    Group next = Successions.after(file, alone);
    Endpoint to = next.replicas().get(replaced - 1);
    file.clients(replaced)
        .flatMap(at -> along(Endpoint.tcp(at.getHostString(), at.getPort()), from, to))
        .ifPresent(at -> addresses.putIfAbsent("clients", at));
    file.admin(replaced)
        .filter(at -> !file.clients(replaced).equals(Optional.of(at)))
        .flatMap(at -> along(Endpoint.tcp(at.getHostString(), at.getPort()), from, to))
        .ifPresent(at -> addresses.putIfAbsent("admin", at));
    String moved =
        memory == null && isBeside
            ? along(file.memories().get(replaced - 1), from, to).orElse(null)
            : memory;
    return new Replacement(
        replaced,
        alone.key(),
        addresses,
        isBeside || moved != null ? newMemory(file, keys, moved) : null,
        revoked);
  }

  /**
   * The same port on the replica's new host; empty unless the address is on a host that it leaves.
   */
  private static Optional<String> along(Endpoint address, Endpoint from, Endpoint to) {
    String old = from.host();
    String host = to.host();
    return old == null
            || host == null
            || old.equalsIgnoreCase(host)
            || !old.equalsIgnoreCase(address.host())
        ? Optional.empty()
        : Optional.of(Endpoint.tcp(host, address.port()).toString());
  }
}
