package org.remora.store.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.crash.log.CheckedMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.socket.LocalMachine;
import org.remora.store.KeyPage;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.tests.support.Integration;

/** Prefixes on the Byzantine log, while the replicas' answers differ. */
@Integration
class ByzantineListingTest {
  private static final StoreSecurity KEY = StoreSecurity.ofGroup(new byte[16]);
  private static final ByzantineLog LOG = ByzantineLog.of(0, 3).withClients(1).withEntryBytes(2048);

  private final List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(4).toList();
  private final LocalMachine machine = LocalMachine.of(3, 3).signers(this::signer).build();
  private final List<Store> stores = Stream.generate(Store::new).limit(3).toList();
  private final List<ByzantineStoreServer> servers = new ArrayList<>();

  /** A store that answers no listing, until so many queries were ordered in the log. */
  private static final class Store implements CheckedMachine {
    final KeyValueStore store = KeyValueStore.forClientsOnly();
    final AtomicInteger oldAnswers = new AtomicInteger();
    final AtomicBoolean wasAskedInLog = new AtomicBoolean();

    @Override
    public boolean hasStableReplay() {
      return true;
    }

    @Override
    public Value apply(long index, Value command) {
      return store.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      return oldAnswers.get() > 0 ? store.queryInLog(question) : store.query(question);
    }

    @Override
    public Value queryInLog(Value question) {
      wasAskedInLog.set(true);
      oldAnswers.decrementAndGet();
      return store.queryInLog(question);
    }

    @Override
    public Value snapshot() {
      return store.snapshot();
    }

    @Override
    public void restore(Value snapshot) {
      store.restore(snapshot);
    }
  }

  private Signer signer(int process) {
    Membership all = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    return new Ed25519Signer(Ed25519.bouncyCastle(), process, keys.get(process - 1), all);
  }

  @BeforeEach
  void start() throws IOException {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    for (ByzantineReplica replica : LOG.install(machine, stores)) {
      servers.add(new ByzantineStoreServer(replica, any, KEY, 4096));
    }
  }

  @AfterEach
  void end() {
    servers.forEach(ByzantineStoreServer::close);
    machine.close();
  }

  private ByzantineStoreClient client(int seconds) {
    List<InetSocketAddress> ports = servers.stream().map(ByzantineStoreServer::address).toList();
    return new ByzantineStoreClient(LOG, 1, signer(4), ports, Duration.ofSeconds(seconds), KEY);
  }

  @Test
  void pagesFitSmallEntriesAndOneOldReplicaHindersNothing() throws Exception {
    stores.get(0).oldAnswers.set(Integer.MAX_VALUE);
    try (ByzantineStoreClient client = client(60)) {
      for (int key = 0; key < 12; key++) {
        client.set("a".repeat(400) + key, "v");
      }
      client.set("b", "v");
      KeyPage page = client.list("a", null, KeyPage.KEYS_MAX);
      assertThat(page.more()).isTrue();
      assertThat(page.keys()).hasSizeBetween(1, 5);

      assertThat(client.deletePrefix("a")).isEqualTo(12);
      assertThat(client.list("", null, 9)).isEqualTo(new KeyPage(List.of("b"), false));
    }
  }

  @Test
  void aListingThatEndedInTheLogIsRepeated() throws Exception {
    try (ByzantineStoreClient client = client(60)) {
      client.set("a", "v");
      stores.forEach(store -> store.oldAnswers.set(2));

      assertThat(client.list("", null, 9).keys()).containsExactly("a");
      assertThat(stores).anyMatch(store -> store.wasAskedInLog.get());
    }
  }

  @Test
  void aGroupOfOldReplicasIsNamedAsTheCause() throws Exception {
    try (ByzantineStoreClient client = client(60)) {
      client.set("a", "v"); // The start of the log must not use up the short time-out below.
    }
    stores.forEach(store -> store.oldAnswers.set(Integer.MAX_VALUE));
    try (ByzantineStoreClient client = client(5)) {
      assertThatThrownBy(() -> client.list("", null, 9))
          .isInstanceOf(StoreClient.NoAnswerException.class)
          .hasMessageContaining("these keys come and go");
    }
  }

  @Test
  void keysAreListedWhileOthersAreWrittenBeforeThem() throws Exception {
    AtomicBoolean writes = new AtomicBoolean(true);
    try (ByzantineStoreClient client = client(60)) {
      client.set("k999999", "v");
      FutureTask<Integer> writer =
          new FutureTask<>(() -> {
            int key = 999_999;
            while (writes.get()) {
              client.set("k" + --key, "v");
            }
            return key;
          });
      new Thread(writer).start();
      try {
        for (int round = 0; round < 50; round++) {
          assertThat(client.list("k", null, 100).keys()).isNotEmpty().isSorted();
        }
      } finally {
        writes.set(false);
      }
      int lowest = writer.get();
      assertThat(client.list("k", null, 1).keys()).containsExactly("k" + lowest);
    }
  }

  @Test
  void unsignedRequestsAreRefused() throws Exception {
    String port = StoreClient.authority(servers.get(0).address());
    for (String method : List.of("GET", "DELETE")) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + port + "/keys?prefix=a"))
              .header("Authorization", "Bearer " + KEY.token())
              .method(method, HttpRequest.BodyPublishers.noBody())
              .build();
      assertThat(HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body())
          .contains("takes only signed requests");
    }
  }
}
