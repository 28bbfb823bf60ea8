package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.AtomicBroadcastGrpc;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.Replica;
import org.remora.ordering.config.ChannelConfig;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/**
 * On the crash log, an orderer counts as a store only when it has the blocks that a snapshot has
 * skipped. Orderer 2 returns from far behind. The channel lacks the endpoint of orderer 1, as after
 * a move of that machine, so only orderer 3 can send the blocks.
 */
@Integration
@Slow
class SkippedBlocksTest {
  private static final int RING = 16;

  /** A memory has room for twice the ring, and an entry for 64 KiB. */
  private static final int OVER_THE_RING = 3 * RING * (64 << 10);

  @TempDir private Path directory;
  private final Semaphore resumed = new Semaphore(0);
  private Orderers group;
  private Client user;
  private ChannelConfig config;

  @BeforeEach
  void leaveOrderer2Behind() throws Exception {
    group =
        new Orderers(
            directory, 3, false, Map.of("log.ring", RING, "log.window", 4, "kept-by", "majority"));
    config = ChannelConfig.ofBlock(group.startAll(false).join("c"));
    user = group.client(1);
    listEndpoints(2, 3);
    config = ChannelConfig.ofBlock(user.follow("c", 1).expect().getBlock());
    group.get(2).abort();
    // Blocks 2 to 4. A replica keeps 16 MiB of entries for the others.
    for (int i = 0; i < 3; i++) {
      user.order(user.messages("c", 1, 6 << 20));
    }
    assertThat(group.client(3).follow("c", 4).expect().hasBlock()).isTrue();
  }

  @AfterEach
  void close() {
    resumed.release();
    group.close();
  }

  /** After its restart, only a takeover shows orderer 3 that the last entry is decided. */
  @ParameterizedTest(name = "the ring fills: {0}, orderer 3 restarts: {1}")
  @CsvSource({"true, false", "true, true", "false, true"})
  void anAnsweredBlockOutlivesTheOnlyOrdererThatHasCutIt(boolean fillsRing, boolean restarts)
      throws Exception {
    awaitStore(3);
    Semaphore paused = new Semaphore(0);
    var third = group.get(3).member().node();
    third.execute(() -> {
      paused.release();
      resumed.acquireUninterruptibly();
      if (restarts) {
        throw new IllegalStateException("injected fault: a crash before the next entry");
      }
    });
    await("the pause").until(paused::tryAcquire);
    List<ByteString> answered = user.order(user.messages("c", 1, 100));
    assertThat(Client.take(user.follow("c", 5), 1)).isEqualTo(answered);
    startFetching();
    if (fillsRing) {
      long goal = applied(1) + 3 * RING;
      var call = user.call(AtomicBroadcastGrpc.getBroadcastMethod());
      call.send(user.messages("c", 1, OVER_THE_RING).get(0));
      await("a full or overwritten ring").until(() -> waitsForStores() || applied(1) >= goal);
    }
    group.get(1).abort();
    await("the lead of orderer 2").until(() -> log(2).summary().get().leads());

    resumed.release();
    if (restarts) {
      group.get(3).abort();
      group.start(3, group.settings(3, false));
    }

    for (int number : List.of(3, 2)) {
      Client client = group.client(number);
      await("block 5 at orderer " + number)
          .until(() -> deliver(client, 5).envelopes(), answered::equals);
    }
    overwriteTheRing(2);
  }

  @Test
  void theMissingOrdererEndsTheWait() throws Exception {
    stall();
    group.start(3, group.settings(3, false));
    overwriteTheRing(2);
  }

  @Test
  void anotherSourceEndsTheWaitButACrashDoesNot() throws Exception {
    stall();
    group.get(2).abort();
    startFetching();
    awaitCause(2, "--fetch-from");
    assertThat(stored(2)).isLessThan(applied(1) - 2 * RING);
    await("the same wait").until(this::waitsForStores);

    group.get(2).close();
    group.start(2, group.settings(2, false).withSources(List.of(endpoint(1))));
    overwriteTheRing(2);
  }

  @Test
  void keptByLeaderEndsTheWaitAndAnOwnSnapshotBeginsNone() throws Exception {
    stall();
    restartKeptBy("leader");
    overwriteTheRing(1);
    awaitStore(2);

    restartKeptBy("majority");
    awaitCause(2, "fetching blocks");
    overwriteTheRing(1);
    listEndpoints(1, 2, 3);
    overwriteTheRing(2);
  }

  @Test
  void twoOrderersGoOnWhileTheThirdStoresNothingAndDoesNotLead() throws Exception {
    listEndpoints(2);
    config = ChannelConfig.ofBlock(user.follow("c", 5).expect().getBlock());
    startFetching();
    long bytes = storeBytes(2);
    assertThat(log(2).takeLead().handle((led, why) -> String.valueOf(why)).get())
        .contains("it is behind");

    // Orderer 2 is next in line when the leader restarts.
    group.get(1).abort();
    group.start(1, group.settings(1, false));
    overwriteTheRing(1);
    long last = applied(1);
    await("the entries").until(() -> applied(2) >= last);
    assertThat(storeBytes(2)).isLessThan(bytes + (64 << 10));

    listEndpoints(1, 2, 3);
    awaitStore(2);
  }

  @Test
  void aLoneOrdererGetsASecondOne() throws Exception {
    listEndpoints(1);
    assertThat(log(1).change(new Change(Change.Kind.REMOVE_REPLICA, 2)).get()).isTrue();
    assertThat(log(1).change(new Change(Change.Kind.REMOVE_REPLICA, 3)).get()).isTrue();
    group.start(2, group.settings(2, false));
    await("the admission")
        .until(() ->
            log(1)
                .change(new Change(Change.Kind.ADD_REPLICA, 2))
                .exceptionally(silent -> false)
                .get());
    overwriteTheRing(2);
  }

  /** Leaves the log waiting: orderer 3 is down, and orderer 2 cannot fetch. */
  private void stall() throws Exception {
    group.get(3).abort();
    startFetching();
    user.call(AtomicBroadcastGrpc.getBroadcastMethod())
        .send(user.messages("c", 1, OVER_THE_RING).get(0));
    await("the wait for a second store").until(this::waitsForStores);
    awaitCause(2, "--fetch-from");
  }

  private void startFetching() throws Exception {
    group.start(2, group.settings(2, false));
    awaitCause(2, "fetching blocks");
  }

  private void restartKeptBy(String keptBy) throws Exception {
    group.get(2).close();
    group.get(1).close();
    group.set("kept-by", keptBy);
    group.start(1, group.settings(1, false));
    group.start(2, group.settings(2, false));
  }

  private Replica log(int number) {
    return (Replica) group.get(number).member().log();
  }

  private boolean waitsForStores() throws Exception {
    return log(1).summary().get().detail().contains("can store entry");
  }

  private long applied(int number) throws Exception {
    return log(number).summary().get().applied();
  }

  private long stored(int number) throws Exception {
    return log(number).stored().get();
  }

  private void awaitStore(int number) throws Exception {
    long last = applied(1);
    await("the store of orderer " + number).until(() -> stored(number) >= last);
  }

  private long storeBytes(int number) {
    File store = directory.resolve("data/member-" + number + "/replica").toFile();
    return Stream.of(store.listFiles((any, name) -> !name.startsWith(".")))
        .mapToLong(File::length)
        .sum();
  }

  private String endpoint(int number) {
    return "127.0.0.1:" + group.network.endpoints().get(number - 1).getPort();
  }

  private void listEndpoints(int... numbers) throws Exception {
    List<String> all = IntStream.of(numbers).mapToObj(this::endpoint).toList();
    String name = group.network.ordererOrganization().name();
    Client owner = group.client(1, group.network.ordererAdmin());
    owner.order(
        List.of(
            Updates.of(
                config, orderer -> Updates.endpoints(orderer, name, all), List.of(owner.signer))));
  }

  private void overwriteTheRing(int number) throws Exception {
    Client client = group.client(number);
    await("an accepted envelope")
        .until(() -> client.send("c"), answer -> answer.getStatus() == Status.SUCCESS);
    client.order(client.messages("c", 1, OVER_THE_RING));
  }

  /** Asks for a block beyond the end, because that refusal names the state of the ledger. */
  private void awaitCause(int number, String cause) throws Exception {
    Client client = group.client(number);
    await(cause).until(() -> deliver(client, 1000).cause(), text -> text.contains(cause));
  }

  /** Gets an answer at once, also while the log waits. */
  private static Client.Delivery deliver(Client client, long block) throws Exception {
    return client.deliver(
        "c",
        Client.seek(Client.at(block), Client.at(block))
            .setBehavior(SeekInfo.SeekBehavior.FAIL_IF_NOT_READY)
            .setErrorResponse(SeekInfo.SeekErrorResponse.BEST_EFFORT));
  }
}
