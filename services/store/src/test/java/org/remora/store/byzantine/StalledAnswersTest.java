package org.remora.store.byzantine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.admin.SignedClient;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.memory.Signer;
import org.remora.socket.LocalMachine;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.tests.support.Integration;

/** A replica that never finishes its answers costs a client a bounded number of connections. */
@Integration
class StalledAnswersTest {
  private static final StoreSecurity KEY = StoreSecurity.ofGroup(new byte[16]);
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final String HEAD = "HTTP/1.1 200 OK\r\n";

  /** How far the liar gets: nowhere, into the head, into the body, and into a chunked body. */
  private static final List<String> BEGINNINGS =
      List.of(
          "",
          HEAD,
          HEAD + "Content-Length: 10\r\n\r\nx",
          HEAD + "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n");

  private final List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(4).toList();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger accepted = new AtomicInteger();
  private final AtomicInteger closed = new AtomicInteger();

  private Signer signer(int process) {
    Membership all = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    return new Ed25519Signer(Ed25519.bouncyCastle(), process, keys.get(process - 1), all);
  }

  private Void accept(ServerSocket liar) throws IOException {
    while (true) {
      Socket connection = liar.accept();
      String beginning = BEGINNINGS.get(accepted.getAndIncrement() % BEGINNINGS.size());
      threads.submit(() -> stall(connection, beginning));
    }
  }

  private Void stall(Socket connection, String beginning) throws IOException {
    try (connection) {
      connection.getInputStream().read();
      connection.getOutputStream().write(beginning.getBytes(US_ASCII));
      connection.getInputStream().transferTo(OutputStream.nullOutputStream());
      return null;
    } finally {
      closed.incrementAndGet();
    }
  }

  @Test
  @Timeout(300)
  void theClientGoesOnAndEndsTheStalledConnections() throws Exception {
    ByzantineLog log = ByzantineLog.of(0, 3).withClients(1);
    InetSocketAddress any = new InetSocketAddress(HERE, 0);
    try (LocalMachine machine = LocalMachine.of(3, 3).signers(this::signer).build();
        ServerSocket liar = new ServerSocket(0, 1024, HERE)) {
      List<ByzantineReplica> replicas =
          log.install(machine, Stream.generate(KeyValueStore::forClientsOnly).limit(3).toList());
      threads.submit(() -> accept(liar)); // in place of replica 2, which a client asks first
      try (ByzantineStoreServer one = new ByzantineStoreServer(replicas.get(0), any, KEY, 4096);
          ByzantineStoreServer three = new ByzantineStoreServer(replicas.get(2), any, KEY, 4096);
          ByzantineStoreClient client =
              new ByzantineStoreClient(
                  log,
                  1,
                  signer(4),
                  List.of(
                      one.address(),
                      (InetSocketAddress) liar.getLocalSocketAddress(),
                      three.address()),
                  Duration.ofMinutes(2),
                  KEY)) {
        long start = System.nanoTime();
        int puts = 2 * SignedClient.EXCHANGES_MAX;
        for (int i = 0; i < puts; i++) {
          assertThat(client.set("key", "value " + i).done()).isTrue();
        }
        assertThat(client.get("key")).contains("value " + (puts - 1));
        // Two connections at first, and then one at a time: a slow replica could not take more.
        long periods = 1 + (System.nanoTime() - start) / SignedClient.ANSWER_MAX.toNanos();
        assertThat((long) accepted.get()).isBetween(1L, periods + 1);
        await("the end of all exchanges").until(() -> closed.get() >= accepted.get());
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
