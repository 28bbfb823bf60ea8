package org.remora.apps.plan;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.socket.Endpoint;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;
import org.remora.topology.Plan;
import org.remora.topology.PlanRequest;
import org.remora.topology.QueuePairs;
import org.remora.topology.network.Network;
import org.remora.topology.network.NetworkPlan;
import picocli.CommandLine.Option;
import tools.jackson.core.JsonGenerator;

/**
 * Implements {@code remora plan --network}, which plans which hosts of a physical network share
 * memory. This class holds the options, reads the cabling file and has {@link NetworkPlan} make the
 * plan. The command prints a report on that plan. This class adds the parts about the physical
 * network, such as which host and switch failures the plan survives. It also writes the requested
 * files.
 */
final class PlanNetwork implements PlanText.Extra {
  private static final int MEMORY_PORT = 7101;
  private static final int REPLICA_PORT = 7201;
  private static final int CLIENT_PORT = 7301;

  @Option(
      names = "--network",
      paramLabel = "FILE",
      description =
          "A cabling file with hosts and switches. The command plans which hosts share memory,"
              + " and tests which device failures the plan survives.")
  private @Nullable Path file;

  @Option(
      names = "--hosts",
      paramLabel = "PATTERN",
      description =
          "Says which devices are hosts rather than switches, by name patterns like 'web*,db?'."
              + " By default, this is inferred from each device's role, name or number of"
              + " neighbours.")
  private @Nullable String hosts;

  @Option(
      names = "--connections",
      paramLabel = "FILE.csv",
      description = "Where to write the links of each host, with the ports to use.")
  private @Nullable Path connections;

  @Option(
      names = "--group",
      paramLabel = "FILE.yaml",
      description =
          "Where to write a group file for 'remora memory' and 'remora replica'. Its hosts are"
              + " chosen so that the group survives the loss of any one device (host or switch),"
              + " if the network permits that. For a group of 5 or more hosts, the aim is to"
              + " survive the loss of any two devices.")
  private @Nullable Path group;

  @Option(
      names = "--group-size",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many hosts the group has (default 3).")
  private int groupSize;

  private QueuePairs ports = QueuePairs.ANY;
  private @Nullable NetworkPlan plan;
  private NetworkPlan.@Nullable Group members;

  boolean isGiven() {
    return file != null;
  }

  /** Checks that the options fit together, and that the files can be written. */
  void check() {
    if (file == null && (hosts != null || connections != null || group != null)) {
      throw new BadGraphException("--hosts, --connections and --group need --network");
    }
    var _ = OutputFile.of("--connections", connections);
    var unusedToo = OutputFile.of("--group", group);
  }

  /** Reads the file, and reports what was left out or guessed. */
  Network read(PlanOutput output) {
    Path path = Objects.requireNonNull(file);
    Network network = Network.of(Cabling.read(path), hosts);
    output.note(path, network.notes());
    return network;
  }

  /**
   * Makes the plan, and chooses the members if a group file is requested.
   *
   * @param queuePairs the queue pairs that one port can hold
   */
  Plan plan(Network network, PlanRequest request, QueuePairs queuePairs) {
    ports = queuePairs;
    // The group comes first, so that a wrong size is refused before the long work.
    if (group != null) {
      members = NetworkPlan.group(network, groupSize, request.seed());
    }
    NetworkPlan made = NetworkPlan.of(network, request, queuePairs.degreeMax());
    plan = made;
    return made.plan();
  }

  /** Whether no port has more queue pairs than it can hold. */
  boolean fits() {
    return plan == null || plan.connections().busiestPort() <= ports.degreeMax();
  }

  @Override
  public void print(PrintWriter out) {
    NetworkPlan made = Objects.requireNonNull(plan);
    PlanText.line(out, "network    %s", made.network().summary());
    PlanText.line(out, "devices    %s", made.outages().text());
    Network.Capacity capacity = made.network().capacity();
    if (capacity != null) {
      PlanText.line(
          out,
          "capacity   the highest oversubscription is %.1f to 1, at switch %s; if"
              + " %s fails, some switch keeps only %.0f%% of its uplink capacity",
          capacity.oversubscription(),
          capacity.at(),
          capacity.worst(),
          100 * capacity.left());
    }
    PlanText.line(
        out,
        "ports      the busiest port carries %d of the plan's links; queue pairs needed there,"
            + " with those for the host's own memory: %d%s",
        made.connections().busiestPort(),
        ports.neededFor(made.connections().busiestPort()),
        ports.budget() > 0 ? " of the allowed " + ports.budget() : "");
    if (members != null) {
      PlanText.line(
          out, "group      %s: %s", String.join(", ", members.hosts()), members.outages().text());
    }
  }

  @Override
  public void write(JsonGenerator json) throws IOException {
    NetworkPlan made = Objects.requireNonNull(plan);
    json.writeObjectPropertyStart("network");
    json.writeStringProperty("summary", made.network().summary());
    PlanText.writeOutages(json, "devices", made.outages());
    Network.Capacity capacity = made.network().capacity();
    if (capacity != null) {
      json.writeObjectPropertyStart("capacity");
      json.writeStringProperty("at", capacity.at());
      json.writeNumberProperty("oversubscription", capacity.oversubscription());
      json.writeStringProperty("worstLoss", capacity.worst());
      json.writeNumberProperty("left", capacity.left());
      json.writeEndObject();
    }
    json.writeNumberProperty("linksAtOnePort", made.connections().busiestPort());
    json.writeNumberProperty(
        "queuePairsAtOnePort", ports.neededFor(made.connections().busiestPort()));
    if (members != null) {
      json.writeObjectPropertyStart("group");
      JsonArrays.strings(json, "hosts", members.hosts());
      PlanText.writeOutages(json, "devices", members.outages());
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  /** Writes the requested files. */
  void writeFiles() {
    NetworkPlan made = Objects.requireNonNull(plan);
    if (connections != null) {
      StringWriter text = new StringWriter();
      try {
        made.connections().write(text);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      new OutputFile("--connections", connections).write(text.toString());
    }
    if (group != null && members != null) {
      new OutputFile("--group", group).write(groupFile(members));
    }
  }

  private static String groupFile(NetworkPlan.Group members) {
    StringBuilder text = new StringBuilder();
    text.append("key-file: group.key # openssl rand -hex 32 > group.key\nmemories:\n");
    for (String host : members.hosts()) {
      text.append("  - listen: ").append(at(host, MEMORY_PORT)).append('\n');
    }
    text.append("replicas:\n");
    for (String host : members.hosts()) {
      text.append("  - listen: ").append(at(host, REPLICA_PORT)).append('\n');
      text.append("    clients: ").append(at(host, CLIENT_PORT)).append('\n');
    }
    return text.toString();
  }

  /** Quotes an address for YAML. Inside single quotes, only a single quote must be doubled. */
  private static String at(String host, int port) {
    return "'" + Endpoint.tcp(host, port).toString().replace("'", "''") + "'";
  }
}
