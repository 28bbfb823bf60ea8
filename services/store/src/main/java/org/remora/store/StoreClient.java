package org.remora.store;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client of the replicated key-value store, whose servers are started with the command {@code
 * remora replica}. It sends a request to one replica, and to the next replica if the first does not
 * answer, until the request times out.
 *
 * <pre>{@code
 * StoreClient store = StoreClient.withToken(List.of(new InetSocketAddress("10.0.0.1", 7301)), token);
 * store.set("colour", "red");
 * }</pre>
 *
 * <p>A change takes effect at most once, however often it is sent, because the replicas detect
 * duplicates within a session. The client opens its session with its first change. Reads are
 * linearizable. Thread-safe; changes of one client are made one after the other. There is nothing
 * to close.
 *
 * <p>This client depends on only a few of Remora's classes. Besides the JDK, it needs {@link
 * KeyValueClient}, {@code Download} and {@link StoreSecurity}, which uses one class of the module
 * {@code remora-memory-model}. The method {@link #awaitReady} also needs {@code Readiness} and its
 * JSON parser.
 */
public final class StoreClient implements KeyValueClient {
  private static final long PAUSE_MILLIS = 50;
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /**
   * The time-out for one replica. A working replica answers within 2 seconds, so after this time
   * another one is asked.
   */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(4);

  private static final int UNAUTHORIZED = 401;
  private static final int GONE = 410;

  private final List<InetSocketAddress> replicas;
  private final Duration patience;
  private final StoreSecurity security;

  /** One HTTP client per replica. With TLS, it accepts the certificate of this replica only. */
  private final List<HttpClient> http;

  /** The replica that is asked first, from 0: the last one that answered. */
  private volatile int at;

  /**
   * The number of the session; 0 before the first change. Used by {@link #change(String, String)}
   * alone.
   */
  private long session;

  private long sequence;

  /**
   * Creates a client of these replicas.
   *
   * @param first which of them to ask first, from 0
   * @param patience the time-out of a request, including all attempts
   * @param security how the client and the replicas authenticate each other
   */
  public StoreClient(
      List<InetSocketAddress> replicas, int first, Duration patience, StoreSecurity security) {
    this.replicas = List.copyOf(replicas);
    this.patience = patience;
    this.security = security;
    at = first;
    http = connections(replicas.size(), security);
  }

  /** One HTTP client per replica. With TLS, it accepts the certificate of this replica only. */
  public static List<HttpClient> connections(int replicas, StoreSecurity security) {
    List<HttpClient> http = new ArrayList<>();
    HttpClient plain = null;
    for (int replica = 1; replica <= replicas; replica++) {
      SSLContext context = security.contextFor(replica);
      if (context != null) {
        http.add(client().sslContext(context).build());
      } else {
        plain = plain == null ? client().build() : plain;
        http.add(plain);
      }
    }
    return http;
  }

  /**
   * A client of a group with a shared key. Requests time out after 10 seconds.
   *
   * @param replicas where the replicas listen for clients, in their order
   * @param token what {@code remora client token} prints
   */
  public static StoreClient withToken(List<InetSocketAddress> replicas, String token) {
    return new StoreClient(replicas, 0, PATIENCE, StoreSecurity.ofToken(token));
  }

  /**
   * A client of a group with certificates. Requests time out after 10 seconds.
   *
   * @param replicas where the replicas listen for clients, in their order
   * @param store a PKCS #12 file with the certificate of {@code remora:client} and its key, and the
   *     authority to trust
   * @throws IOException if the file cannot be read, or not with this password
   * @throws GeneralSecurityException if it does not hold what is needed
   */
  public static StoreClient withCertificate(
      List<InetSocketAddress> replicas, Path store, char[] password)
      throws IOException, GeneralSecurityException {
    return new StoreClient(replicas, 0, PATIENCE, StoreSecurity.ofKeyStore(store, password));
  }

  private static HttpClient.Builder client() {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .connectTimeout(Duration.ofSeconds(1));
  }

  /**
   * No replica answered in time, or one refused the request. It is unknown whether a pending change
   * took effect.
   */
  public static final class NoAnswerException extends Exception {
    private static final long serialVersionUID = 1L;

    /** With the reason why there is no answer. */
    public NoAnswerException(String message) {
      super(message);
    }
  }

  /**
   * The result of a change.
   *
   * @param done whether the key has the new value now
   * @param before the value that it had; empty also if it had none
   */
  public record Changed(boolean done, String before) {}

  /** The value of a key. */
  @Override
  public Optional<String> get(String key) throws NoAnswerException, InterruptedException {
    Answer answer = send("GET", "/keys/" + escape(key), new byte[0], false);
    return answer.code == 404 ? Optional.empty() : Optional.of(answer.text);
  }

  /** Sets the value of a key, whatever it was before; null deletes the key. */
  @Override
  public Changed set(String key, @Nullable String value)
      throws NoAnswerException, InterruptedException {
    return change("/keys/" + escape(key), value);
  }

  /** Sets the value of a key if the current one is {@code expected}. Null stands for no value. */
  @Override
  public Changed setIf(String key, @Nullable String expected, @Nullable String value)
      throws NoAnswerException, InterruptedException {
    return change(
        "/keys/" + escape(key) + (expected == null ? "?absent" : "?expected=" + escape(expected)),
        value);
  }

  private synchronized Changed change(String path, @Nullable String value)
      throws NoAnswerException, InterruptedException {
    if (session == 0) {
      session = Long.parseLong(send("POST", "/sessions", new byte[0], false).text);
    }
    sequence++;
    Answer answer =
        send(
            value == null ? "DELETE" : "PUT",
            path,
            value == null ? new byte[0] : value.getBytes(StandardCharsets.UTF_8),
            true);
    if (answer.code == GONE) {
      session = 0;
      sequence = 0;
      throw new NoAnswerException(
          "the session has ended, so it is unknown whether the change took effect; the next change"
              + " opens a new session");
    }
    return new Changed(answer.code == 200, answer.text);
  }

  /**
   * Changes the members: add-replica, remove-replica, add-memory or remove-memory. Returns false if
   * the change was already made, or no member would be left. It was also already made if the first
   * answer got lost and this client asked again; {@link #status} has the members.
   */
  public boolean change(String kind, int number) throws NoAnswerException, InterruptedException {
    return send("POST", "/members/" + kind + "/" + number, new byte[0], false)
        .text
        .equals("changed");
  }

  /**
   * Changes the settings of the running log.
   *
   * @param settings by their names in the group file: ring, window, entry-bytes
   * @return false if it had them already
   * @throws NoAnswerException also if the log refuses them; the message gives the reason
   */
  public boolean resize(Map<String, Integer> settings)
      throws NoAnswerException, InterruptedException {
    String query =
        settings.entrySet().stream()
            .map(each -> each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("&"));
    return send("POST", "/log?" + query, new byte[0], false).text.equals("changed");
  }

  /**
   * The status of one replica, from 0, as JSON; empty if it does not answer.
   *
   * @throws NoAnswerException if it refuses the request
   */
  public Optional<String> status(int replica) throws NoAnswerException, InterruptedException {
    return ask(replica, "/status");
  }

  private Optional<String> ask(int replica, String path)
      throws NoAnswerException, InterruptedException {
    try {
      HttpResponse<byte[]> answer =
          http.get(replica)
              .send(
                  request(replica, "GET", path, new byte[0], ANSWER_MAX).build(),
                  BodyHandlers.ofByteArray());
      if (answer.statusCode() == 200) {
        return Optional.of(text(answer));
      } else if (answer.statusCode() == 503) {
        return Optional.empty();
      }
      throw refused(replica, answer);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Waits until every member replica and memory runs, and has everything that was written before
   * this call. Then the next member may be restarted. Writes one entry to the log.
   *
   * @throws NoAnswerException if this takes too long; the message says what is missing
   */
  public void awaitReady() throws NoAnswerException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    Readiness readiness = new Readiness(send("POST", "/sessions", new byte[0], false).replica);
    while (true) {
      List<Optional<String>> statuses = new ArrayList<>();
      for (int replica = 0; replica < replicas.size(); replica++) {
        statuses.add(status(replica));
      }
      String missing = readiness.missing(statuses);
      if (missing == null) {
        return;
      }
      if (System.nanoTime() - end > 0) {
        throw new NoAnswerException("not ready in " + patience.toSeconds() + " s: " + missing);
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /**
   * What the members still have of the log, according to one replica, from 0; empty if it does not
   * answer. Changes nothing.
   *
   * @return a JSON object that {@code LossJson} reads
   * @throws NoAnswerException if it refuses the request
   */
  public Optional<String> loss(int replica) throws NoAnswerException, InterruptedException {
    return ask(replica, "/accept-loss");
  }

  /**
   * Lets the log continue after a majority of the memories has lost its contents. Commands that
   * were acknowledged may be missing afterwards; see {@link
   * org.remora.crash.log.Replica#acceptLoss}.
   *
   * @param entry only changes after this entry may be missing
   * @return the numbers of the replicas, from 1, that did not answer
   */
  public List<Integer> acceptLoss(long entry) throws InterruptedException {
    List<Integer> silent = new ArrayList<>();
    for (int replica = 0; replica < replicas.size(); replica++) {
      try {
        HttpRequest request =
            request(replica, "POST", "/accept-loss?entry=" + entry, new byte[0], ANSWER_MAX)
                .build();
        if (http.get(replica).send(request, BodyHandlers.ofByteArray()).statusCode() != 200) {
          silent.add(replica + 1);
        }
      } catch (IOException e) {
        silent.add(replica + 1);
      }
    }
    return silent;
  }

  /**
   * Writes a consistent copy of the whole store to a file, with everything that was acknowledged to
   * any client before this call. Creates or overwrites the file. The checksum at its end is not
   * verified here; {@code StoreBackup} does that.
   *
   * <p>The time-out applies only while a replica sends nothing. As long as bytes arrive, the
   * download continues.
   *
   * @param progress receives the number of bytes so far
   * @throws IOException if the file cannot be written
   */
  public void backup(Path file, LongConsumer progress)
      throws IOException, NoAnswerException, InterruptedException {
    try (FileChannel out =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      long end = System.nanoTime() + patience.toNanos();
      long most = 0;
      int replica = at;
      String why;
      do {
        out.truncate(0);
        Download download = new Download(out, progress);
        try {
          HttpResponse<byte[]> answer =
              download.run(
                  http.get(replica),
                  request(replica, "GET", "/backup", BodyPublishers.noBody()).build(),
                  patience);
          if (answer.statusCode() == 200) {
            at = replica;
            return;
          } else if (answer.statusCode() != 503) {
            throw refused(replica, answer);
          }
          why = text(answer);
        } catch (IOException e) {
          IOException ofFile = download.failure();
          if (ofFile != null) {
            throw ofFile;
          }
          why = noAnswer(replica, e);
        }
        if (download.bytes() > most) {
          // This attempt got further than all before, so another one may succeed.
          most = download.bytes();
          end = System.nanoTime() + patience.toNanos();
        }
        replica = (replica + 1) % replicas.size();
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      } while (end - System.nanoTime() > 0);
      throw new NoAnswerException(
          "no answer in " + patience.toSeconds() + " s; last error: " + why);
    }
  }

  private String noAnswer(int replica, IOException why) {
    boolean reached =
        why instanceof HttpTimeoutException && !(why instanceof HttpConnectTimeoutException);
    return "replica "
        + (replica + 1)
        + " at "
        + replicas.get(replica)
        + ": "
        + (reached ? StoreServer.NO_ANSWER_YET : why);
  }

  /** The answer of a replica, which is numbered from 0. */
  private record Answer(int replica, int code, String text) {}

  private Answer send(String method, String path, byte[] body, boolean inSession)
      throws NoAnswerException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    long left = patience.toNanos();
    int replica = at;
    String why;
    do {
      Duration most = Duration.ofNanos(Math.min(left, ANSWER_MAX.toNanos()));
      HttpRequest.Builder request = request(replica, method, path, body, most);
      if (inSession) {
        request
            .header("Remora-Session", Long.toString(session))
            .header("Remora-Sequence", Long.toString(sequence))
            // Changes are sent one at a time, so all earlier ones were answered.
            .header("Remora-Answered-Below", Long.toString(sequence));
      }
      try {
        HttpResponse<byte[]> answer =
            http.get(replica).send(request.build(), BodyHandlers.ofByteArray());
        int code = answer.statusCode();
        if (code == 200 || code == 404 || code == 409 || (code == GONE && inSession)) {
          at = replica;
          return new Answer(replica, code, text(answer));
        }
        why = text(answer);
        if (code != 503) {
          throw refused(replica, answer);
        }
      } catch (IOException e) {
        why = noAnswer(replica, e);
      }
      replica = (replica + 1) % replicas.size();
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      left = end - System.nanoTime();
    } while (left > 0);
    throw new NoAnswerException("no answer in " + patience.toSeconds() + " s; last error: " + why);
  }

  private static NoAnswerException refused(int replica, HttpResponse<byte[]> answer) {
    return new NoAnswerException(
        "replica "
            + (replica + 1)
            + " refuses: "
            + text(answer)
            + (answer.statusCode() == UNAUTHORIZED
                ? "; client and replica must use the same key-file"
                : ""));
  }

  private HttpRequest.Builder request(
      int replica, String method, String path, byte[] body, Duration most) {
    BodyPublisher publisher =
        body.length == 0 && !method.equals("PUT")
            ? BodyPublishers.noBody()
            : BodyPublishers.ofByteArray(body);
    return request(replica, method, path, publisher).timeout(most);
  }

  private HttpRequest.Builder request(int replica, String method, String path, BodyPublisher body) {
    String authority = authority(replicas.get(replica));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(security.scheme() + "://" + authority + path))
            .method(method, body);
    String authorization = security.authorization();
    return authorization == null ? request : request.header("Authorization", authorization);
  }

  /** {@code HOST:PORT} as in a URI, where an IPv6 address stands in brackets. */
  public static String authority(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
  }

  private static String text(HttpResponse<byte[]> answer) {
    return new String(answer.body(), StandardCharsets.UTF_8);
  }

  private static String escape(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
