package org.remora.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.remora.admin.http.BoundedBody;
import org.remora.admin.http.Upload;
import org.remora.tests.support.Integration;

/** An exchange lasts as long as it makes progress, and no longer. */
class SlowExchangesTest {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private final HttpClient http = Access.none().connections(1, Duration.ofMinutes(1)).get(0);

  private static HttpRequest get(int port) {
    return HttpRequest.newBuilder(
            URI.create("http://" + AdminClient.authority(new InetSocketAddress(HERE, port))))
        .build();
  }

  /** Feeds a body in 20 parts, over two periods. */
  private static CompletionStage<byte[]> drip(int partBytes) {
    BoundedBody body = new BoundedBody(1 << 20, PERIOD);
    SubmissionPublisher<List<ByteBuffer>> link = new SubmissionPublisher<>(Runnable::run, 32);
    link.subscribe(body);
    for (int part = 0; part <= 20; part++) {
      CompletableFuture.delayedExecutor(100L * part, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(
              part == 20
                  ? link::close
                  : () -> link.submit(List.of(ByteBuffer.allocate(partBytes))));
    }
    return body.getBody();
  }

  @Integration
  @Test
  void aSlowBodyArrivesButADrippedOneEnds() {
    var slow = drip(2_000);
    assertThat(drip(1))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withCauseInstanceOf(HttpTimeoutException.class);
    assertThat(slow.toCompletableFuture().join()).hasSize(40_000);
  }

  @Integration
  @Test
  void aLongRequestIsSentOnceHoweverLateItsAnswerIs() throws Exception {
    AtomicInteger copies = new AtomicInteger();
    Route late =
        Route.of(
                "PUT",
                "/late",
                request -> {
                  copies.incrementAndGet();
                  return new CompletableFuture<Response>()
                      .completeOnTimeout(Response.text(200, "done"), 4_500, TimeUnit.MILLISECONDS);
                })
            .body("a value", () -> Upload.BYTES_MIN)
            .timeout(Duration.ofMinutes(1));
    Access key = Access.ofKey(new byte[32]);
    try (HttpPort port =
        HttpPort.start("a replica", List.of(new InetSocketAddress(HERE, 0)), key, List.of(late))) {
      new AdminClient(List.of(port.address()), 1, Duration.ofMinutes(1), key, false)
          .send("PUT", "/late", new byte[Upload.BYTES_MIN], Map.of(), code -> code == 200);
      assertThat(copies).hasValue(1);
    }
  }

  @Integration
  @Test
  void aStatusThatIsAlwaysLateArrivesAtTheSecondAttempt() throws Exception {
    Route late =
        Route.of(
                "GET",
                "/status",
                request ->
                    new CompletableFuture<Response>()
                        .completeOnTimeout(Response.text(200, "{}"), 4_500, TimeUnit.MILLISECONDS))
            .timeout(Duration.ofMinutes(1));
    Access key = Access.ofKey(new byte[32]);
    try (HttpPort port =
        HttpPort.start("a replica", List.of(new InetSocketAddress(HERE, 0)), key, List.of(late))) {
      var client = new AdminClient(List.of(port.address()), 1, Duration.ofMinutes(1), key, false);

      assertThat(client.status(1)).isEmpty();
      assertThat(client.status(1)).hasValue("{}");
    }
  }

  @Test
  void aLongRequestToASilentReplicaEnds() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 4, HERE)) {
      CompletableFuture<String> answer = new CompletableFuture<>();
      assertThatThrownBy(
              () -> Upload.await(answer, http, get(silent.getLocalPort()), Duration.ofMillis(100)))
          .isInstanceOf(HttpTimeoutException.class);
      assertThat(answer).isCancelled();
    }
  }
}
