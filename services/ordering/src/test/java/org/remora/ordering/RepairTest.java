package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BroadcastResponse;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.hyperledger.fabric.protos.orderer.etcdraft.ConfigMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.ordering.OrdererSettings.Port;
import org.remora.ordering.OrdererSettings.Tls;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.Enrollment;
import org.remora.ordering.network.Organization;
import org.remora.ordering.network.Organization.Role;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** An orderer that cannot serve a channel refuses its transactions, and takes the repair. */
@Integration
@Slow
class RepairTest {
  @TempDir Path directory;

  private static String awaitRefusal(Client client, String cause) {
    BroadcastResponse answer =
        await("the refusal").until(() -> client.send("c"), last -> last.getInfo().contains(cause));
    assertThat(answer.getStatus()).isEqualTo(Status.SERVICE_UNAVAILABLE);
    return answer.getInfo();
  }

  private static void awaitService(Client client) {
    await("an accepted envelope").until(() -> client.send("c").getStatus(), Status.SUCCESS::equals);
  }

  @Test
  void whileSignaturesAreMissingOnlyUpdatesAreTaken() throws Exception {
    try (Orderers group = new Orderers(directory, 3, true).startAll(false)) {
      ChannelConfig config = ChannelConfig.ofBlock(group.join("c"));
      Client owner = group.client(1, group.network.ordererAdmin());
      List<Integer> closed = List.of(Ports.reserve(), Ports.reserve(), Ports.reserve());
      owner.order(List.of(endpoints(group, owner, config, closed)));
      ChannelConfig wrong = ChannelConfig.ofBlock(owner.follow("c", 1).expect().getBlock());
      // The restart ends the requests to the former endpoints.
      for (int number = 1; number <= 3; number++) {
        group.get(number).close();
      }
      group.startAll(false);
      Client user = group.client(1);
      assertThat(awaitRefusal(user, "has too few signatures")).contains(":" + closed.get(0));

      owner = group.client(1, group.network.ordererAdmin());
      List<Integer> open = group.network.endpoints().stream().map(at -> at.getPort()).toList();
      owner.order(List.of(endpoints(group, owner, wrong, open)));
      await("the block that waited").until(() -> user.follow("c", 2).expect().hasBlock());
      awaitService(user);
    }
  }

  @Test
  void aChannelWhoseSignersAreGoneRefusesBeforeAnyBlockWaits() throws Exception {
    try (Orderers group = new Orderers(directory, 2, false).startAll(false)) {
      Block genesis = group.network.genesis(ChannelProfile.bft("c").withSignatures(2));
      group.get(1).join(genesis.toByteArray());
      Path second = group.settings(2, false).msp();
      Path kept = Files.move(second, directory.resolve("kept"));
      Files.createSymbolicLink(second, group.settings(1, false).msp());
      group.get(2).close();
      group.start(2, group.settings(2, false));
      // A message of an unknown signer is never ordered, so no block waits.
      Client stranger =
          group.client(
              1, Organization.create("X", "x.test", false).enroll("x", Role.CLIENT, List.of()));
      awaitRefusal(stranger, "cannot satisfy its policy BlockValidation");

      group.get(2).close();
      Files.delete(second);
      Files.move(kept, second);
      group.start(2, group.settings(2, false));
      awaitService(group.client(1));
    }
  }

  private static Envelope endpoints(
      Orderers group, Client owner, ChannelConfig config, List<Integer> ports) {
    List<String> all = ports.stream().map(port -> "127.0.0.1:" + port).toList();
    String name = group.network.ordererOrganization().name();
    return Updates.of(
        config, orderer -> Updates.endpoints(orderer, name, all), List.of(owner.signer));
  }

  @Test
  void aFollowerTakesTheUpdateThatListsIt() throws Exception {
    try (Orderers group = new Orderers(directory, 1, false).startAll(false)) {
      Block genesis = group.join("c");
      Enrollment renamed = restartWithAnotherName(group, null);
      Client user = group.client(1);
      awaitRefusal(user, "not a consenter");

      ByteString listed = ByteString.copyFromUtf8(renamed.tlsCertificate());
      var values =
          ChannelConfig.ofBlock(genesis).proto().getChannelGroup().getGroupsOrThrow("Orderer");
      var type = ConsensusType.parseFrom(values.getValuesOrThrow("ConsensusType").getValue());
      var raft = ConfigMetadata.parseFrom(type.getMetadata()).toBuilder();
      raft.getConsentersBuilder(0).setServerTlsCert(listed).setClientTlsCert(listed);
      ByteString next =
          type.toBuilder().setMetadata(raft.build().toByteString()).build().toByteString();
      Client owner = group.client(1, group.network.ordererAdmin());
      var repair = List.of(owner.update(genesis, List.of("Orderer"), "ConsensusType", old -> next));
      await("the repair")
          .until(() -> owner.broadcast(repair).get(0), a -> a.getStatusValue() == 200);
      awaitService(user);
    }
  }

  @Test
  void aChannelMayListTheClusterCertificate() throws Exception {
    try (Orderers group = new Orderers(directory, 1, false).startAll(false)) {
      group.join("c");
      Path cluster = Files.writeString(directory.resolve("cluster.crt"), "no certificate");
      restartWithAnotherName(group, cluster);
      Client user = group.client(1);
      awaitRefusal(user, "not a consenter");
      Files.writeString(cluster, group.network.orderer(1).tlsCertificate());
      awaitService(user);
    }
  }

  private Enrollment restartWithAnotherName(Orderers group, Path cluster) throws Exception {
    Enrollment other =
        group.network.ordererOrganization().enroll("public", Role.ORDERER, List.of("127.0.0.1"));
    Tls tls =
        new Tls(
            Files.writeString(directory.resolve("public.crt"), other.tlsCertificate()),
            Files.writeString(directory.resolve("public.key"), other.tlsKey()),
            List.of(),
            false);
    OrdererSettings old = group.settings(1, false);
    OrdererSettings settings =
        OrdererSettings.of(
                old.directory(), old.mspId(), old.msp(), new Port(old.clients().listen(), tls))
            .withReserveBytes(1 << 20);
    group.get(1).close();
    group.start(1, cluster == null ? settings : settings.withClusterCertificate(cluster));
    group.awaitChannel("c");
    return other;
  }
}
