package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.network.Enrollment;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** A join never forks a channel that another group continues. */
@Integration
@Slow
class ForkTest {
  @TempDir Path directory;

  /** Puts the channel into a state, and returns the block with that update. */
  private static Block enter(Orderers old, Block config, long number, ConsensusType.State state)
      throws Exception {
    Client owner = old.client(1, old.network.ordererAdmin());
    ChannelConfig current = ChannelConfig.ofBlock(config);
    var values = current.proto().getChannelGroup().getGroupsOrThrow("Orderer");
    var type = ConsensusType.parseFrom(values.getValuesOrThrow("ConsensusType").getValue());
    var value =
        values.getValuesOrThrow("ConsensusType").toBuilder()
            .setVersion(current.sequence() + 1)
            .setValue(type.toBuilder().setState(state).build().toByteString());
    var written = org.hyperledger.fabric.protos.common.ConfigGroup.newBuilder();
    written.putValues("ConsensusType", value.build());
    owner.order(List.of(owner.update(current, List.of("Orderer"), written.build())));
    return owner.follow("c", number).expect().getBlock();
  }

  @Test
  void anotherGroupJoinsOnlyWithTheLastBlockInMaintenanceMode() throws Exception {
    try (Orderers old = new Orderers(directory.resolve("old"), 1, false).startAll(false);
        Orderers next = new Orderers(directory.resolve("next"), 1, false)) {
      Enrollment own = old.network.orderer(1);
      var port = new OrdererSettings.Port(next.network.endpoints().get(0), old.tls(1, false));
      OrdererSettings settings =
          OrdererSettings.of(directory.resolve("blocks"), own.mspId(), own.msp(old.directory), port)
              .withReserveBytes(1 << 20)
              .withAssumesStopped(false);
      Orderer moved = next.start(1, settings);
      moved.member().awaitReady(Duration.ofMinutes(2));
      Block genesis = old.join("c");
      assertRefused(moved, genesis, "is not in maintenance mode");
      Block early = enter(old, genesis, 1, ConsensusType.State.STATE_MAINTENANCE);
      Block normal = enter(old, early, 2, ConsensusType.State.STATE_NORMAL);
      assertRefused(moved, genesis, "has a signed block after block 0");
      assertRefused(moved, early, "has a signed block after block 1");
      assertRefused(moved, normal, "is not in maintenance mode");

      Block last = enter(old, normal, 3, ConsensusType.State.STATE_MAINTENANCE);
      old.get(1).abort();
      assertThatThrownBy(() -> moved.join(last.toByteArray()))
          .isInstanceOf(TimeoutException.class)
          .hasMessageContaining("no orderer confirms that block 3");
      old.startAll(false).awaitChannel("c");
      moved.join(last.toByteArray());

      // A restart repeats the join, when the old orderer is gone.
      old.get(1).abort();
      moved.close();
      Orderer again = next.start(1, settings);
      again.member().awaitReady(Duration.ofMinutes(2));
      again.join(last.toByteArray());
    }
  }

  private static void assertRefused(Orderer orderer, Block block, String cause) {
    assertThatThrownBy(() -> orderer.join(block.toByteArray()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(cause);
  }

  @ParameterizedTest(name = "on the Byzantine log: {0}")
  @ValueSource(booleans = {false, true})
  void theGroupsOwnLaterBlocksKeepNoOrdererOut(boolean byzantine) throws Exception {
    try (Orderers group = new Orderers(directory, 3, byzantine)) {
      for (int number = 1; number <= 3; number++) {
        group.start(number, group.settings(number, false).withAssumesStopped(false));
      }
      byte[] genesis = group.genesis("c").toByteArray();
      for (int number = 1; number <= 2; number++) {
        group.get(number).member().awaitReady(Duration.ofMinutes(2));
        group.get(number).join(genesis);
      }
      Client user = group.client(2);
      user.order(user.messages("c", 1, 10));
      Block first = user.follow("c", 1).expect().getBlock();

      group.get(3).join(genesis);
      group.get(2).join(genesis);
      Client late = group.client(3);
      assertThat(late.follow("c", 1).expect().getBlock().getHeader()).isEqualTo(first.getHeader());
      await("an accepted envelope").until(() -> late.send("c").getStatus(), Status.SUCCESS::equals);
    }
  }
}
