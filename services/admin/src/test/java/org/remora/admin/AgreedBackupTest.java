package org.remora.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** The backup of a Byzantine group has only bytes that f + 1 replicas have sent. */
class AgreedBackupTest {
  private static final Access KEY = Access.ofKey(new byte[32]);

  @TempDir private Path folder;
  private final byte[] state = new byte[200_000];
  private final List<HttpPort> ports = new ArrayList<>();
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();

  /** The entries that were asked for, and how many requests still get 503. */
  private final Set<String> entries = ConcurrentHashMap.newKeySet();

  private final AtomicInteger busy = new AtomicInteger();

  enum Sender {
    CORRECT,
    CHANGES_A_BYTE,
    ENDS_EARLY,
    NEVER_ENDS,
    STALLS,
    REFUSES,
    HAS_UNKNOWN_HOST
  }

  AgreedBackupTest() {
    new Random(Seeds.SEED).nextBytes(state);
  }

  @AfterEach
  void end() {
    testEnded.complete(null);
    ports.forEach(HttpPort::close);
  }

  private void send(Sender sender, OutputStream out) throws IOException {
    byte[] changed = state.clone();
    changed[150_000] ^= 1;
    switch (sender) {
      case CHANGES_A_BYTE -> out.write(changed);
      case ENDS_EARLY, STALLS -> out.write(Arrays.copyOf(state, 140_000));
      default -> out.write(state);
    }
    while (sender == Sender.NEVER_ENDS && !testEnded.isDone()) {
      out.write(state);
    }
    if (sender == Sender.STALLS) {
      testEnded.join();
    }
  }

  private Path backup(Duration patience, Sender... senders) throws Exception {
    for (Sender sender : senders) {
      // A liar also claims an entry that the others will never reach.
      String status =
          "{\"replica\":%d,\"applied\":%d}"
              .formatted(
                  ports.size() + 1,
                  sender == Sender.CORRECT || sender == Sender.REFUSES ? 7 : 1L << 40);
      Response.Stream stream =
          new Response.Stream() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              send(sender, out);
            }

            @Override
            public void release() {}
          };
      Route.Handler backup =
          request -> {
            String entry = request.parameters().get("entry").asText();
            entries.add(entry);
            if (busy.getAndDecrement() > 0) {
              return completedFuture(Response.text(503, "another backup"));
            }
            return completedFuture(
                sender == Sender.REFUSES || entry.length() > 6
                    ? Response.text(409, "not that entry")
                    : Response.stream(stream));
          };
      ports.add(
          HttpPort.start(
              "a replica",
              List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
              KEY,
              List.of(
                  Route.of("GET", "/status", any -> completedFuture(Response.json(200, status))),
                  Route.of("GET", "/backup", backup))));
    }
    Path file = folder.resolve("backup");
    List<InetSocketAddress> addresses = new ArrayList<>();
    ports.forEach(port -> addresses.add(port.address()));
    if (senders[0] == Sender.HAS_UNKNOWN_HOST) {
      // With the brackets, the look-up fails without asking a name server.
      addresses.set(0, InetSocketAddress.createUnresolved("[no_host]", 1));
    }
    new AdminClient(addresses, 1, patience, KEY, true).backup(file, bytes -> {});
    return file;
  }

  @Integration
  @ParameterizedTest
  @EnumSource
  void oneReplicaCannotSpoilIt(Sender first) throws Exception {
    assertThat(backup(Duration.ofMinutes(1), first, Sender.CORRECT, Sender.CORRECT))
        .hasBinaryContent(state);
  }

  @Test
  void aWaitForAnotherBackupAimsNoFurther() throws Exception {
    busy.set(3);
    assertThat(
            backup(Duration.ofMinutes(1), Sender.HAS_UNKNOWN_HOST, Sender.CORRECT, Sender.CORRECT))
        .hasBinaryContent(state);
    assertThat(entries).containsExactly("7");
  }

  @Test
  void twoOfFiveThatAgreeCannotEither() throws Exception {
    Sender liar = Sender.CHANGES_A_BYTE;
    Sender correct = Sender.CORRECT;
    assertThat(backup(Duration.ofMinutes(1), liar, liar, correct, correct, correct))
        .hasBinaryContent(state);
  }

  @Test
  void theWordOfOneReplicaIsNoBackup() {
    assertThatThrownBy(
            () -> backup(Duration.ofMillis(200), Sender.CORRECT, Sender.REFUSES, Sender.REFUSES))
        .isInstanceOf(AdminException.class)
        .hasMessageContaining("no backup that f + 1 replicas agree on");
  }
}
