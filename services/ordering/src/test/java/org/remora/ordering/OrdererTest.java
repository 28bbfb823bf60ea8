package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.Group;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Whole groups of orderers, over gRPC with TLS. */
@Slow
class OrdererTest {
  @TempDir private Path directory;

  @Test
  void envelopesComeInSignedBlocks() throws Exception {
    try (Orderers orderers = new Orderers(directory, 1, false).startAll(false)) {
      Block genesis = orderers.join("c");
      Client client = orderers.client(1);
      List<ByteString> sent = client.order(client.messages("c", 25, 100));
      assertThat(Client.take(client.follow("c", 1), 25)).isEqualTo(sent);
      BlockSignatures.verify(ChannelConfig.ofBlock(genesis), client.newest("c").blocks().get(0));
    }
  }

  @Integration
  @ParameterizedTest(name = "on the Byzantine log: {0}")
  @ValueSource(booleans = {false, true})
  void allHaveTheSameBlocksAfterACrashOfAll(boolean byzantine) throws Exception {
    try (Orderers orderers = new Orderers(directory, 3, byzantine).startAll(true)) {
      ChannelConfig config = ChannelConfig.ofBlock(orderers.join("c"));
      List<ByteString> sent = new ArrayList<>();
      for (int number = 1; number <= 3; number++) {
        Client client = orderers.client(number);
        sent.addAll(client.order(client.messages("c", 14, number == 2 ? 70_000 : 100)));
      }
      for (int number = 1; number <= 3; number++) {
        orderers.get(number).abort();
      }
      orderers.startAll(true).awaitChannel("c");
      Client first = orderers.client(1);
      sent.addAll(first.order(first.messages("c", 1, 100)));
      for (int number = 1; number <= 3; number++) {
        Client client = orderers.client(number);
        assertThat(Client.take(client.follow("c", 1), sent.size()).equals(sent)).isTrue();
        for (Block block : client.deliver("c", Client.seek(Client.at(1), Client.NEWEST)).blocks()) {
          BlockSignatures.verify(config, block);
        }
      }
    }
  }

  @Integration
  @Test
  void anOrdererWithoutAMajoritySendsItsClientsElsewhere() throws Exception {
    try (Orderers orderers = new Orderers(directory, 3, false).startAll(false)) {
      orderers.join("c");
      Client client = orderers.client(1);
      var peer = client.follow("c", 1);
      orderers.get(2).abort();
      orderers.get(3).abort();

      var answer = client.send("c");
      assertThat(answer.getStatus()).isEqualTo(Status.SERVICE_UNAVAILABLE);
      assertThat(answer.getInfo()).contains("cannot order now: its log");
      Client.Delivery ended = Client.rest(peer);
      assertThat(ended.status()).isEqualTo(Status.SERVICE_UNAVAILABLE);
      assertThat(ended.cause()).contains("cannot order now");
      SeekInfo.Builder anyway =
          Client.seek(Client.NEWEST, Client.NEWEST)
              .setErrorResponse(SeekInfo.SeekErrorResponse.BEST_EFFORT);
      assertThat(client.deliver("c", anyway).blocks()).hasSize(1);

      orderers.start(2, orderers.settings(2, false));
      await("an accepted envelope")
          .until(() -> client.send("c").getStatus(), Status.SUCCESS::equals);
    }
  }

  @Integration
  @Test
  void aByzantineGroupRefusesTheBlocksOfAnother() throws Exception {
    try (Orderers old = new Orderers(directory.resolve("old"), 3, true);
        Orderers next = new Orderers(directory.resolve("next"), 3, true)) {
      OrdererSettings settings = old.settings(1, false);
      old.start(1, settings).abort();
      assertThatThrownBy(() -> next.start(1, settings))
          .hasMessageContaining("blocks-1 belongs to log byzantine-log-");
    }
  }

  @Integration
  @Test
  void aFailedStartNamesTheCauseAndLeavesNothingRunning() throws Exception {
    try (Orderers orderers = new Orderers(directory, 1, false)) {
      OrdererSettings good = orderers.settings(1, false);
      assertThatThrownBy(() -> orderers.start(1, good.withOperations(good.clients())))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + good.clients().listen().getPort());
      Group forgetful =
          Group.builder()
              .key(new byte[32])
              .set("directory", "none")
              .member(orderers.group.replicas().get(0), orderers.group.memories().get(0))
              .build();
      assertThatThrownBy(() -> Orderer.start(forgetful.member(1), good))
          .hasMessageContaining("an orderer needs a store");
      OrdererSettings.Tls tls = orderers.tls(1, false);
      Path otherKey = orderers.network.user().tls(directory).resolve("client.key");
      OrdererSettings mixed =
          good.withFetching(new OrdererSettings.Tls(tls.certificate(), otherKey, List.of(), false));
      assertThatThrownBy(() -> orderers.start(1, mixed))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("server.crt: the private key does not belong to this certificate");

      Block genesis = orderers.startAll(false).join("c");
      orderers.get(1).join(genesis.toByteArray());
      assertThatThrownBy(() -> orderers.get(1).join(orderers.genesis("c").toByteArray()))
          .isInstanceOf(IOException.class);
    }
  }
}
