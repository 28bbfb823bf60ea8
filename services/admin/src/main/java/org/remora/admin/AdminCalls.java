package org.remora.admin;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient.Answer;
import org.remora.admin.http.BoundedBody;
import org.remora.admin.http.FailureText;
import org.remora.admin.http.Upload;
import org.remora.admin.machines.Ports;
import org.remora.memory.platform.Platform;

/**
 * The requests of an {@link AdminClient}: its connections, time-outs and repeats, and the ports
 * that it follows. Thread-safe.
 */
final class AdminCalls {
  private static final int REPORT_BYTES_MAX = 1 << 20;
  private static final byte[] NO_BODY = {};

  /**
   * The time-out for one replica. A working replica answers within about 2 seconds, so after this
   * time another one is asked. It doubles for a request whenever all replicas have failed, and one
   * has timed out.
   */
  static final Duration ANSWER_MAX = Duration.ofSeconds(4);

  private static final int SLOW_FACTOR = 3;
  private static final String TIMEOUT = "no answer in ";

  private volatile Ports ports;
  private final Duration patience;
  private final Access access;
  private final Trust trust;
  private volatile List<HttpClient> http;

  /** Connections without a short time-out; null until a request has needed them. */
  private @Nullable List<HttpClient> distant;

  /** The replica that is asked first: the last one that answered. */
  volatile int at;

  /** The replicas whose next status or report gets {@link #SLOW_FACTOR} times as long. */
  private final Set<Integer> slow = ConcurrentHashMap.newKeySet();

  /** By replica, why it last gave no status or report. */
  final Map<Integer, String> silences = new ConcurrentHashMap<>();

  AdminCalls(Ports ports, int first, Duration patience, Access access, Trust trust) {
    this.ports = ports;
    this.patience = patience;
    this.access = access;
    this.trust = trust;
    at = first;
    http = access.connections(count());
  }

  Ports ports() {
    return ports;
  }

  int count() {
    return ports.addresses().size();
  }

  private Answer received(int replica, HttpResponse<byte[]> answer) {
    trust.machinesIn(answer).ifPresent(header -> follow(replica, header));
    return new Answer(
        replica, answer.statusCode(), new String(answer.body(), StandardCharsets.UTF_8));
  }

  private synchronized void follow(int replica, String header) {
    Ports next = ports.following(replica, header);
    if (next.addresses().size() > count()) {
      // The open connections stay, because a new handshake would delay the next request.
      http = access.extended(http, next.addresses().size());
      distant = null;
    }
    ports = next;
  }

  /** Copies an answer to a file, from one replica after another. */
  void download(String path, FileChannel out, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    Attempts attempts = new Attempts(code -> code == 200);
    for (long most = 0; ; attempts.next()) {
      out.truncate(0);
      Download download = new Download(out, progress);
      int replica = attempts.replica;
      try {
        HttpRequest request = get(replica, path);
        if (attempts.accepts(
            received(replica, download.run(attempts.connection(), request, patience)))) {
          return;
        }
      } catch (IOException e) {
        IOException ofFile = download.failure();
        if (ofFile != null) {
          throw ofFile;
        }
        attempts.failed(e);
      }
      if (download.bytes() > most) {
        // This attempt got further than all before, so another one may succeed.
        most = download.bytes();
        attempts.end = Platform.current().nanoTime() + patience.toNanos();
      }
    }
  }

  CompletableFuture<HttpResponse<InputStream>> stream(int replica, String path) {
    try {
      return http.get(replica - 1).sendAsync(get(replica, path), BodyHandlers.ofInputStream());
    } catch (UnknownHostException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** As {@link AdminClient#send}. */
  Answer send(
      String method, String path, byte[] body, Map<String, String> headers, IntPredicate expected)
      throws AdminException, InterruptedException {
    for (Attempts attempts = new Attempts(expected); ; attempts.next()) {
      int replica = attempts.replica;
      try {
        HttpRequest.Builder request = request(replica, method, path, body, headers);
        Answer answer = received(replica, attempts.send(request, body.length));
        if (attempts.accepts(answer)) {
          return answer;
        }
      } catch (IOException e) {
        attempts.failed(e);
      }
    }
  }

  /** Sends a request to one replica, and repeats it until that answers with anything but 503. */
  Answer sendTo(int replica, String method, String path, byte[] body, Map<String, String> headers)
      throws AdminException, InterruptedException {
    for (long end = Platform.current().nanoTime() + patience.toNanos(); ; ) {
      String why;
      try {
        HttpRequest.Builder request = request(replica, method, path, body, headers);
        Duration timeout = patience.plusMillis(body.length / 8); // for links of 64 kbit/s
        Answer answer =
            received(
                replica,
                AdminClient.exchange(
                        distant().get(replica - 1), request.build(), REPORT_BYTES_MAX, timeout)
                    .get());
        if (answer.code() != 503) {
          return answer;
        }
        why = FailureText.line(answer.text());
      } catch (UnknownHostException | ExecutionException e) {
        why = FailureText.reason(e);
      }
      pause(end, "replica " + replica + " does not serve: " + why);
    }
  }

  /**
   * Waits before the next attempt, or fails with this message if the time {@code end} has passed.
   */
  static void pause(long end, String failure) throws AdminException, InterruptedException {
    if (Platform.current().nanoTime() - end > 0) {
      throw new AdminException(failure);
    }
    Platform.current().sleep(TimeUnit.MILLISECONDS.toNanos(AdminClient.PAUSE_MILLIS));
  }

  private synchronized List<HttpClient> distant() {
    if (distant == null) {
      distant = access.connections(count(), patience);
    }
    return distant;
  }

  /** Whether a request has failed without a refusal, so that a replica may have got it. */
  static boolean isTimeout(AdminException failure) {
    return String.valueOf(failure.getMessage()).startsWith(TIMEOUT);
  }

  /** The attempts of one request, at one replica after another. */
  private final class Attempts {
    private final IntPredicate expected;
    private final BitSet unauthorized = new BitSet();
    private int replica = ports.removed().contains(at) ? ports.after(at) : at;
    private long end = Platform.current().nanoTime() + patience.toNanos();
    private String why = "";
    private Duration limit = ANSWER_MAX;
    private int tried;
    private int failures;
    private boolean hasTimedOut;

    /** Whether {@link #why} is about credentials. A replica that is down must not hide that. */
    private boolean isAboutCredentials;

    Attempts(IntPredicate expected) {
      trust.requireSingleReplica();
      this.expected = expected;
    }

    HttpClient connection() {
      return (limit.equals(ANSWER_MAX) ? http : distant()).get(replica - 1);
    }

    HttpResponse<byte[]> send(HttpRequest.Builder request, int bytes)
        throws IOException, InterruptedException {
      Duration left = Duration.ofNanos(Math.max(1, end - Platform.current().nanoTime()));
      BodyHandler<byte[]> body = head -> new BoundedBody(Integer.MAX_VALUE, limit);
      HttpClient client = connection();
      if (bytes < Upload.BYTES_MIN) {
        return client.send(request.timeout(left.compareTo(limit) < 0 ? left : limit).build(), body);
      }
      HttpRequest probe = get(replica, "/");
      return Upload.await(
          client.sendAsync(request.timeout(left).build(), body), client, probe, limit);
    }

    boolean accepts(Answer answer) throws AdminException {
      if (expected.test(answer.code())) {
        at = replica;
        return true;
      }
      failures = 0; // The link is fast enough.
      isAboutCredentials = answer.code() == 401;
      unauthorized.set(replica, isAboutCredentials);
      if (isAboutCredentials
          ? unauthorized.cardinality() >= ports.present()
          : answer.code() != 503) {
        throw new AdminException(refusal(answer));
      }
      why = isAboutCredentials ? refusal(answer) : FailureText.line(answer.text());
      return false;
    }

    void failed(IOException failure) {
      hasTimedOut |= failure instanceof HttpTimeoutException;
      if (++failures >= ports.present() && hasTimedOut) {
        limit = limit.multipliedBy(limit.compareTo(patience) < 0 ? 2 : 1);
        failures = 0;
        hasTimedOut = false;
      }
      boolean tls = FailureText.cause(failure, SSLException.class) != null;
      if (tls || !isAboutCredentials) {
        isAboutCredentials = tls;
        why = noAnswer(replica, failure);
      }
    }

    void next() throws AdminException, InterruptedException {
      replica = ports.after(replica);
      // One stopped replica says nothing of the others, so the first round has no pauses.
      Platform.current()
          .sleep(
              TimeUnit.MILLISECONDS.toNanos(
                  ++tried < ports.present() ? 0 : AdminClient.PAUSE_MILLIS));
      if (end - Platform.current().nanoTime() <= 0) {
        throw new AdminException(TIMEOUT + patience.toSeconds() + " s; last error: " + why);
      }
    }
  }

  Asked ask(int replica, String method, String path) {
    return ask(replica, method, path, Map.of(), ANSWER_MAX);
  }

  Asked ask(
      int replica, String method, String path, Map<String, String> headers, Duration timeout) {
    if (ports.removed().contains(replica)) {
      return new Asked(replica, CompletableFuture.failedFuture(new IOException("it was removed")));
    }
    try {
      HttpRequest.Builder request = request(replica, method, path, NO_BODY, headers);
      // A busy host or a slow link may need longer for a handshake each time.
      HttpClient client = (slow.contains(replica) ? distant() : http).get(replica - 1);
      Duration limit = slow.contains(replica) ? timeout.multipliedBy(SLOW_FACTOR) : timeout;
      return new Asked(
          replica, AdminClient.exchange(client, request.build(), REPORT_BYTES_MAX, limit));
    } catch (UnknownHostException e) {
      return new Asked(replica, CompletableFuture.failedFuture(e));
    }
  }

  /** One attempt at one replica. */
  final class Asked {
    final int replica;
    private final CompletableFuture<HttpResponse<byte[]>> future;

    Asked(int replica, CompletableFuture<HttpResponse<byte[]>> future) {
      this.replica = replica;
      this.future = future;
    }

    Optional<String> await() throws AdminException, InterruptedException {
      try {
        Answer answer = received(replica, Platform.current().get(future));
        if (answer.code() == 200) {
          silences.remove(replica);
          return Optional.of(answer.text());
        }
        silences.put(replica, FailureText.line(answer.text()));
        if (answer.code() != 503) {
          trust.refused(refusal(answer));
        }
      } catch (ExecutionException e) {
        silences.put(replica, FailureText.reason(e));
        // Only every other attempt is patient, so that a dead machine does not delay all of them.
        if (!slow.remove(replica) && FailureText.cause(e, HttpTimeoutException.class) != null) {
          slow.add(replica);
        }
      } finally {
        future.cancel(true);
      }
      return Optional.empty();
    }
  }

  private static String refusal(Answer answer) {
    return "replica "
        + answer.replica()
        + " refuses: "
        + FailureText.line(answer.text())
        + (answer.code() == 401 ? "; client and replica must use the same key-file" : "");
  }

  private String noAnswer(int replica, IOException why) {
    boolean reached =
        why instanceof HttpTimeoutException && !(why instanceof HttpConnectTimeoutException);
    return "replica "
        + replica
        + " at "
        + AdminClient.authority(ports.addresses().get(replica - 1))
        + ": "
        + (reached ? HttpPort.NO_ANSWER_YET : FailureText.reason(why));
  }

  private HttpRequest get(int replica, String path) throws UnknownHostException {
    return request(replica, "GET", path, NO_BODY, Map.of()).build();
  }

  private HttpRequest.Builder request(
      int replica, String method, String path, byte[] body, Map<String, String> headers)
      throws UnknownHostException {
    URI uri = access.uri(ports.addresses().get(replica - 1), path);
    boolean hasBody = body.length > 0 || method.equals("PUT");
    HttpRequest.Builder request = access.authorize(HttpRequest.newBuilder(uri));
    request.method(method, hasBody ? BodyPublishers.ofByteArray(body) : BodyPublishers.noBody());
    headers.forEach(request::header);
    return request;
  }
}
