package org.remora.campaign;

import java.util.function.IntFunction;

/** A group that {@code remora init} makes. Its first machines have the replicas. */
enum Layout {
  ONE(false, 1, 1, 2),
  THREE(false, 3, 3, 8),
  FIVE(false, 5, 5, 2),
  MEMORIES_APART(false, 3, 6, 3),
  /** Three whole machines with trusted memories, as {@code init} writes them for one host. */
  BYZANTINE_TRIAL(true, 3, 3, 2),
  BYZANTINE_FOUR(true, 4, 4, 5),
  BYZANTINE_LONE_MEMORY(true, 3, 4, 3),
  BYZANTINE_TRUSTED_MEMORIES(true, 3, 6, 3),
  BYZANTINE_SIX(true, 6, 6, 1),
  BYZANTINE_SEVEN(true, 7, 7, 1),
  BYZANTINE_FIVE_OF_SEVEN(true, 5, 7, 1);

  final boolean byzantine;
  final int replicas;
  final int machines;

  /** How often it is drawn. Large groups take more time. */
  final int weight;

  Layout(boolean byzantine, int replicas, int machines, int weight) {
    this.byzantine = byzantine;
    this.replicas = replicas;
    this.machines = machines;
    this.weight = weight;
  }

  /** Whether no machine has both a replica and a memory. */
  boolean isApart() {
    return machines == 2 * replicas;
  }

  LogKind log() {
    return byzantine ? new ByzantineKind(this) : new CrashKind(this);
  }

  int memories() {
    return isApart() ? replicas : machines;
  }

  /** How many machines may lie, or lose their data. */
  int tolerated() {
    return log().tolerated();
  }

  /**
   * The file of {@code init}, for a service of the application. It has a shared key in place of
   * TLS, whose handshakes do not follow a seed.
   *
   * @param host gives the host of each machine, by its number
   */
  String file(IntFunction<String> host) {
    StringBuilder text = new StringBuilder("memories:\n");
    for (int machine = machines - memories() + 1; machine <= machines; machine++) {
      text.append("  - listen: tcp:%s:7100\n".formatted(host.apply(machine)));
    }
    text.append("replicas:\n");
    for (int machine = 1; machine <= replicas; machine++) {
      text.append(
          "  - listen: tcp:%1$s:7200\n    admin: tcp:%1$s:7400\n".formatted(host.apply(machine)));
    }
    text.append("service: campaign\nkey-file: group.key\n");
    return "directory: data\nstate-limit: auto\n" + log().withSettings(text.toString());
  }
}
