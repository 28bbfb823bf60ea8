package org.remora.bench;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The replicated logs of other projects that the benchmark compares Remora with. Each is built as a
 * separate module.
 */
public enum Peer {
  /** MicroRaft. */
  MICRORAFT(
      "MicroRaft",
      "MicroRaft",
      "replicas exchange messages within one JVM; latency measured at the leader",
      ""),
  /** JGroups-raft. */
  JGROUPS_RAFT(
      "JGroups-raft",
      "JGroupsRaft",
      "TCP, in-memory log; latency measured at the leader",
      "TCP, file log with fsync; latency measured at the leader"),
  /** Aeron Cluster. */
  AERON_CLUSTER(
      "Aeron Cluster",
      "AeronCluster",
      "replicas and client communicate over UDP; idle threads yield the CPU",
      "UDP, archive with fileSyncLevel 1; idle threads yield the CPU"),
  /** SOFAJRaft. */
  SOFAJRAFT(
      "SOFAJRaft",
      "SofaJRaft",
      "TCP, RocksDB without fsync; latency measured at the leader",
      "TCP, RocksDB with fsync; latency measured at the leader"),
  /** Apache Ratis. */
  RATIS(
      "Apache Ratis",
      "Ratis",
      "TCP (Netty), in-memory log; latency measured at the leader",
      "TCP (Netty), segmented log with fsync; latency measured at the leader");

  /** JDK packages that some of the peers access by reflection. */
  private static final List<String> OPENS =
      List.of(
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.util.zip=ALL-UNNAMED");

  private final String title;
  private final String type;
  private final String path;

  /** As {@link #path}, with a disk; empty if the peer brings no durable log. */
  private final String durablePath;

  Peer(String title, String type, String path, String durablePath) {
    this.title = title;
    this.type = type;
    this.path = path;
    this.durablePath = durablePath;
  }

  /** The name that the command uses, which is its module's: {@code jgroups-raft}. */
  public String commandName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Whether its module has been built under {@code peers}, the directory of all. */
  public boolean isBuilt(Path peers) {
    return Files.exists(target(peers).resolve("peer.jar"));
  }

  /** Whether it can force its log to a disk. */
  public boolean hasDurableLog() {
    return !durablePath.isEmpty();
  }

  /** The peer as it was built under {@code peers}, the directory of all. */
  public Contender contender(Path peers, boolean durable) {
    Path target = target(peers);
    return new Contender(
        title,
        durable ? durablePath : path,
        "org.remora.bench." + type,
        List.of(target.resolve("peer.jar"), target.resolve("lib").resolve("*")),
        OPENS,
        Map.of());
  }

  private Path target(Path peers) {
    return peers.resolve(commandName()).resolve("target");
  }

  static List<Path> entries(String classPath) {
    return Arrays.stream(classPath.split(File.pathSeparator, -1)).map(Path::of).toList();
  }
}
