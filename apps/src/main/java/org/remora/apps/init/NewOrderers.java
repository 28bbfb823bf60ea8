package org.remora.apps.init;

import static org.remora.apps.common.CommandLineText.quoted;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.remora.admin.spi.OrderingModule;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.group.OrdererFiles;
import org.remora.apps.init.NewGroup.Port;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import tools.jackson.core.JsonGenerator;

/** The files that a new ordering service has besides its group: a Fabric network with a channel. */
record NewOrderers(NewGroup group) {
  static final String CHANNEL = "demo";
  static final String BLOCK = OrdererFiles.BLOCK;
  private static final String CRYPTO = "crypto";

  /**
   * The texts about one type of channel.
   *
   * @param ofPeer follows "A peer", if not every peer can join
   */
  record ChannelText(String type, String ofPeer, List<String> notes) {}

  /** The names in the directory that these files use. */
  List<String> names() {
    List<String> names = new ArrayList<>(List.of(CRYPTO, BLOCK));
    for (int n = 1; n <= group.hosts().size(); n++) {
      names.add(OrderingModule.configName(n));
    }
    return names;
  }

  /** The files and folders that the machine of an orderer needs. */
  List<String> needs(int number) {
    return List.of(OrderingModule.configName(number), BLOCK, folder(number));
  }

  /** The quorum of Fabric's own BFT orderers, which its gateway also demands of these. */
  static int fabricQuorum(int orderers) {
    return (orderers + (orderers - 1) / 3) / 2 + 1;
  }

  /** The line that says how many orderers of a BFT channel must run for applications. */
  static String gateway(int orderers) {
    int quorum = fabricQuorum(orderers);
    return "Fabric's gateway needs answers from %d of the %d orderers, so its applications go on while %s down."
        .formatted(
            quorum,
            orderers,
            quorum == orderers - 1
                ? "one is"
                : quorum == orderers ? "none is" : (orderers - quorum) + " are");
  }

  private String domain(int number) {
    return OrdererFiles.domain(number, group.isConsortium());
  }

  private String folder(int number) {
    return OrdererFiles.folder(domain(number), number);
  }

  void write(NewFiles files) throws IOException {
    List<InetSocketAddress> endpoints =
        group.addresses(Port.CLIENTS).stream()
            .map(at -> InetSocketAddress.createUnresolved(String.valueOf(at.host()), at.port()))
            .toList();
    // With trusted memories, f of 2f + 1 orderers may be down, which leaves no such quorum.
    int signatures = group.lyingMemories() > 0 ? fabricQuorum(endpoints.size()) : 0;
    Map<String, Value> network =
        group.isConsortium()
            ? OrderingLoader.keys().consortium(endpoints, CHANNEL, signatures)
            : OrderingLoader.load().network(endpoints, CHANNEL, group.isByzantine(), signatures);
    for (Map.Entry<String, Value> file : network.entrySet()) {
      if (file.getKey().matches(".*(_sk|\\.key)")) {
        files.writeSecret(file.getKey(), file.getValue().asText());
      } else {
        files.write(file.getKey(), file.getValue().toBytes());
      }
    }
    for (int n = 1; n <= endpoints.size(); n++) {
      files.write(
          OrderingModule.configName(n),
          OrdererFiles.yaml(
              n, group.isConsortium(), address(Port.PARTICIPATION, n), operations(n)));
    }
  }

  private String address(Port port, int number) {
    return group.address(port, number).toString().substring("tcp:".length());
  }

  private String operations(int number) {
    Endpoint at = group.address(Port.OPERATIONS, number);
    return OrdererFiles.operations(String.valueOf(at.host()), at.port());
  }

  /** Says how Fabric's programs use the new service. */
  void report(PrintWriter out, Path directory) {
    ChannelText channel = group.log().channel(group);
    String admin = OrdererFiles.organisation(domain(1)) + "/users/Admin@" + domain(1) + "/tls";
    String tls = quoted(directory.resolve(admin).toString());
    out.printf(
        """

        The channel %s has the type %s. Ask for its height, or manage channels with osnadmin:
          tls=%s
          curl --cacert "$tls/ca.crt" --cert "$tls/client.crt" --key "$tls/client.key" \\
            %s

        A peer%s, its administrator and a user of OrgMSP have their files in
          %s
        Start that peer, and let its administrator run:
          %s

        All of Fabric's keys were made here, so this network is for development.
        """,
        CHANNEL,
        channel.type(),
        tls,
        quoted(
            "https://" + address(Port.PARTICIPATION, 1) + "/participation/v1/channels/" + CHANNEL),
        channel.ofPeer(),
        directory.resolve(CRYPTO + "/peerOrganizations/org.test"),
        joinPeer(directory));
    if (group.isConsortium()) {
      out.println(
          "Each orderer has an organisation of its own. ordering/consortium.md says how each makes its own keys.");
    }
    channel.notes().forEach(out::println);
  }

  /** The command of Fabric that joins a peer to the channel. */
  static String joinPeer(Path directory) {
    return "peer channel join -b " + quoted(directory.resolve(BLOCK).toString());
  }

  void json(JsonGenerator object) throws IOException {
    object.writeStringProperty("channel", CHANNEL);
    object.writeArrayPropertyStart("orderers");
    for (int n = 1; n <= group.hosts().size(); n++) {
      object.writeStartObject();
      object.writeStringProperty("clients", address(Port.CLIENTS, n));
      object.writeStringProperty("participation", address(Port.PARTICIPATION, n));
      object.writeStringProperty("operations", operations(n));
      object.writeStringProperty("config", OrderingModule.configName(n));
      object.writeEndObject();
    }
    object.writeEndArray();
  }
}
