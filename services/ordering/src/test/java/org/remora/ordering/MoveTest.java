package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.network.Enrollment;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

@Integration
@Slow
class MoveTest {
  @TempDir Path directory;

  @ParameterizedTest(name = "on the Byzantine log: {0}")
  @ValueSource(booleans = {false, true})
  void anotherGroupFetchesTheHistoryOverMutualTlsAndContinuesIt(boolean byzantine)
      throws Exception {
    try (Orderers old = new Orderers(directory.resolve("old"), 3, byzantine).startAll(true);
        Orderers next = new Orderers(directory.resolve("next"), 3, byzantine)) {
      Block genesis = old.join("c");
      Client user = old.client(1);
      user.order(user.messages("c", 25, 100));
      Client owner = old.client(1, old.network.ordererAdmin());
      ByteString timeout = BatchTimeout.newBuilder().setTimeout("30ms").build().toByteString();
      owner.order(List.of(owner.update(genesis, List.of("Orderer"), "BatchTimeout", v -> timeout)));
      // Block 0 is a configuration too, and stays the newest until block 1 is signed and on disk.
      Block last =
          await("the configuration block")
              .until(
                  () -> user.newest("c").blocks().get(0),
                  block -> block.getHeader().getNumber() > 0 && Blocks.isConfig(block));
      List<Block> chain = new ArrayList<>(all(user));

      // The channel's endpoints are the old orderers', so the new ones are told of each other.
      List<String> addresses =
          next.network.endpoints().stream().map(at -> "127.0.0.1:" + at.getPort()).toList();
      for (int number = 1; number <= 3; number++) {
        Enrollment own = old.network.orderer(number);
        var port =
            new OrdererSettings.Port(
                next.network.endpoints().get(number - 1), old.tls(number, true));
        Path blocks = next.directory.resolve("blocks-" + number);
        next.start(
            number,
            OrdererSettings.of(blocks, own.mspId(), own.msp(old.directory), port)
                .withReserveBytes(1 << 20)
                .withSources(addresses));
      }
      for (int number = 1; number <= 3; number++) {
        next.get(number).member().awaitReady(Duration.ofMinutes(2));
        next.get(number).join(last.toByteArray());
      }
      String authority = old.network.ordererOrganization().tlsAuthority();
      try (Client moved =
          new Client(next.network.endpoints().get(2), authority, old.network.user())) {
        List<Block> fetched =
            await("the whole chain")
                .until(() -> all(moved), blocks -> blocks.size() == chain.size());
        assertThat(fetched.stream().map(Block::getData))
            .isEqualTo(chain.stream().map(Block::getData).toList());
        for (int number = 1; number <= 3; number++) {
          old.get(number).abort();
        }
        await("an accepted envelope")
            .until(() -> moved.send("c").getStatus(), Status.SUCCESS::equals);
        List<Block> longer =
            await("a new block").until(() -> all(moved), blocks -> blocks.size() > chain.size());
        for (int number = 1; number < longer.size(); number++) {
          Block config = number < chain.size() ? genesis : last;
          BlockSignatures.verify(ChannelConfig.ofBlock(config), longer.get(number));
        }
      }
    }
  }

  @Test
  void aSeekForTheNewestBlockWaitsForTheHistory() throws Exception {
    try (Orderers old = new Orderers(directory.resolve("old"), 1, false).startAll(false);
        Orderers next = new Orderers(directory.resolve("next"), 1, false)) {
      Block genesis = old.join("c");
      Client owner = old.client(1, old.network.ordererAdmin());
      ByteString timeout = BatchTimeout.newBuilder().setTimeout("30ms").build().toByteString();
      owner.order(List.of(owner.update(genesis, List.of("Orderer"), "BatchTimeout", v -> timeout)));
      Block last = owner.follow("c", 1).expect().getBlock();
      old.get(1).abort();

      Enrollment own = old.network.orderer(1);
      var port = new OrdererSettings.Port(next.network.endpoints().get(0), old.tls(1, false));
      Path blocks = next.directory.resolve("blocks-1");
      next.start(
          1,
          OrdererSettings.of(blocks, own.mspId(), own.msp(old.directory), port)
              .withReserveBytes(1 << 20));
      next.get(1).member().awaitReady(Duration.ofMinutes(2));
      next.get(1).join(last.toByteArray());
      String authority = old.network.ordererOrganization().tlsAuthority();
      try (Client moved = new Client(port.listen(), authority, old.network.user())) {
        SeekInfo.Builder newest = Client.seek(Client.NEWEST, Client.NEWEST);
        var early = moved.open(moved.request("c", newest));
        newest.setBehavior(SeekInfo.SeekBehavior.FAIL_IF_NOT_READY);
        assertThat(moved.deliver("c", newest).status()).isEqualTo(Status.SERVICE_UNAVAILABLE);

        old.start(1, old.settings(1, false));
        Client.Delivery answer = Client.rest(early);
        if (answer.status() == Status.SERVICE_UNAVAILABLE) {
          // On a loaded machine the fetch can take longer than a seek waits.
          answer =
              await("the channel")
                  .until(() -> moved.newest("c"), again -> again.status() == Status.SUCCESS);
        }
        assertThat(answer.blocks()).map(Block::getHeader).containsExactly(last.getHeader());
      }
    }
  }

  private static List<Block> all(Client client) throws Exception {
    return client.deliver("c", Client.seek(Client.at(0), Client.NEWEST)).blocks();
  }
}
