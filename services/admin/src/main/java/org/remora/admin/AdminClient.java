package org.remora.admin;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.BoundedBody;
import org.remora.admin.http.FailureText;
import org.remora.admin.http.Upload;
import org.remora.admin.machines.Ports;
import org.remora.group.Group;
import org.remora.group.config.GroupFile;
import org.remora.memory.ProcessSet;

/**
 * A client of the admin ports of a group, for any service. It sends a request to one replica, and
 * to the next replica if the first does not answer, until the request times out. Replicas are
 * numbered from 1. It follows the changes of a crash group's machines. Thread-safe; there is
 * nothing to close.
 *
 * <p>If replicas may lie, it offers only the statuses, {@link #awaitReady} and {@link #backup}. Its
 * other methods would believe a single replica, so they throw {@link
 * UnsupportedOperationException}.
 */
public final class AdminClient {
  static final long PAUSE_MILLIS = 50;
  private static final int REPORT_BYTES_MAX = 1 << 20;
  private static final byte[] NO_BODY = {};

  /**
   * The time-out for one replica. A working replica answers within about 2 seconds, so after this
   * time another one is asked. It doubles for a request whenever all replicas have failed, and one
   * has timed out.
   */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(4);

  private static final int SLOW_FACTOR = 3;

  private volatile Ports ports;
  final Duration patience;
  private final Access access;
  private final boolean mayLie;
  private volatile List<HttpClient> http;

  /** Connections without a short time-out; null until a request has needed them. */
  private @Nullable List<HttpClient> distant;

  /** The replica that is asked first: the last one that answered. */
  private volatile int at;

  /** The replicas whose next status or report gets {@link #SLOW_FACTOR} times as long. */
  private final Set<Integer> slow = ConcurrentHashMap.newKeySet();

  /** By replica, why it last gave no status or report. */
  private final Map<Integer, String> silences = new ConcurrentHashMap<>();

  /**
   * Creates a client.
   *
   * @param replicas the admin ports of all replicas, in their order
   * @param first the replica to ask first
   * @param patience the time-out of a request, including all attempts
   * @param mayLie whether the group runs the Byzantine log
   */
  public AdminClient(
      List<InetSocketAddress> replicas,
      int first,
      Duration patience,
      Access access,
      boolean mayLie) {
    this(new Ports(0, replicas, ProcessSet.none()), first, patience, access, mayLie);
  }

  /**
   * A client with a group's credentials, which leaves out its removed machines.
   *
   * @param replicas {@link Group#admins}, or for the store {@link Group#clients()}
   */
  public static AdminClient of(
      Group group, List<InetSocketAddress> replicas, int first, Duration patience) {
    Ports ports = new Ports(GroupFile.of(group).roster().version(), replicas, group.removed());
    return new AdminClient(
        ports, ports.after(first - 1), patience, Access.ofClient(group), group.toleratesLies());
  }

  private AdminClient(Ports ports, int first, Duration patience, Access access, boolean mayLie) {
    this.ports = ports;
    this.patience = patience;
    this.access = access;
    this.mayLie = mayLie;
    at = first;
    http = access.connections(count());
  }

  Ports ports() {
    return ports;
  }

  private int count() {
    return ports.addresses().size();
  }

  private Answer received(int replica, HttpResponse<byte[]> answer) {
    if (!mayLie) {
      answer.headers().firstValue(Ports.HEADER).ifPresent(header -> follow(replica, header));
    }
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

  /**
   * The answer of a replica.
   *
   * @param replica its number
   * @param code the HTTP status
   * @param text the body, read as UTF-8
   */
  public record Answer(int replica, int code, String text) {}

  /**
   * What f + 1 of 2f + 1 replicas say about their group, so that at least one of them is correct.
   *
   * @param leader the leader that they name; 0 if they do not agree on one
   * @param term that leader's term; 0 without a leader
   * @param applied the last entry that all of them have applied
   */
  public record Confirmed(int leader, long term, long applied) {
    /**
     * Evaluates a result of {@link #statuses}; empty if fewer than f + 1 replicas have answered.
     */
    public static Optional<Confirmed> by(List<Optional<String>> statuses) {
      return by(statuses, ProcessSet.none());
    }

    /** As above, for a group with {@linkplain Group#removed removed} machines. */
    public static Optional<Confirmed> by(List<Optional<String>> statuses, ProcessSet removed) {
      return new ByzantineStatus(removed).confirmed(statuses);
    }

    /** The replicas that f + 1 of these statuses name as proven Byzantine, in ascending order. */
    public static List<Integer> liars(List<Optional<String>> statuses) {
      return liars(statuses, ProcessSet.none());
    }

    /** As above, for a group with removed machines. */
    public static List<Integer> liars(List<Optional<String>> statuses, ProcessSet removed) {
      return new ByzantineStatus(removed).liars(statuses);
    }
  }

  /**
   * The status of one replica, as JSON; empty if it does not answer.
   *
   * @throws AdminException if it refuses the request, unless replicas may lie
   */
  public Optional<String> status(int replica) throws AdminException, InterruptedException {
    return status(replica, ask(replica, "GET", "/status"));
  }

  private Optional<String> status(int replica, Asked asked)
      throws AdminException, InterruptedException {
    Optional<String> status = asked.await().map(EarlierReleases::withRelease);
    if (!mayLie || status.isEmpty()) {
      return status;
    }
    Optional<String> checked = ByzantineStatus.checked(replica, status.get());
    if (checked.isEmpty()) {
      silences.put(replica, "its answer is not a status of this replica");
    }
    return checked;
  }

  /**
   * The statuses of all replicas, which are asked at the same time. A status is empty if its
   * replica does not answer, or refuses: see {@link #silence}.
   *
   * @throws AdminException if no replica gives a status, and one refuses the request
   */
  public List<Optional<String>> statuses() throws AdminException, InterruptedException {
    int version = ports.version();
    List<Asked> asked = new ArrayList<>();
    for (int replica = 1; replica <= count(); replica++) {
      asked.add(ask(replica, "GET", "/status"));
    }
    List<Optional<String>> statuses = new ArrayList<>();
    AdminException refusal = null;
    for (Asked each : asked) {
      try {
        statuses.add(status(each.replica, each));
      } catch (AdminException e) {
        refusal = e;
        statuses.add(Optional.empty());
      }
    }
    if (refusal != null && statuses.stream().allMatch(Optional::isEmpty)) {
      throw refusal;
    }
    return ports.version() == version ? statuses : statuses();
  }

  /** Why the last request for a status or a report got none from this replica; else empty. */
  public Optional<String> silence(int replica) {
    return Optional.ofNullable(silences.get(replica));
  }

  /**
   * Waits until every member runs, and has everything that was written before this call. Then the
   * next member may be restarted.
   *
   * <p>On the log for crash faults this writes one entry, and checks that it reaches all replicas
   * and memories. On the Byzantine log every replica must be UP, and have the last entry that any
   * replica reports.
   *
   * @throws AdminException if this takes too long; the message says what is missing
   */
  public void awaitReady() throws AdminException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    Function<List<Optional<String>>, @Nullable String> check =
        mayLie
            ? new ByzantineStatus(ports.removed())::missing
            : new Readiness(post("/sessions").replica - 1)::missing;
    while (true) {
      String missing = check.apply(statuses());
      if (missing == null) {
        return;
      }
      if (System.nanoTime() - end > 0) {
        throw new AdminException("not ready in " + patience.toSeconds() + " s: " + missing);
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /**
   * Changes the members: add-replica, remove-replica, add-memory or remove-memory. Returns false if
   * the change was already made, or no member would be left. It was also already made if the first
   * answer got lost and this client asked again; {@link #status} has the members.
   *
   * @throws AdminException also if too few members would answer after the change; the message names
   *     the silent ones
   */
  public boolean change(String kind, int number) throws AdminException, InterruptedException {
    return post("/members/" + kind + "/" + number).text.equals("changed");
  }

  /**
   * Makes a replica the leader; false if it led already.
   *
   * @throws AdminException if it does not answer, or cannot lead
   */
  public boolean lead(int replica) throws AdminException, InterruptedException {
    requireTrust();
    return ask(replica, "POST", "/lead", patience.plus(ANSWER_MAX))
        .await()
        .orElseThrow(
            () ->
                new AdminException(
                    "replica " + replica + " does not answer: " + silences.get(replica)))
        .equals("changed");
  }

  /**
   * Changes the settings of the running log.
   *
   * @param settings by their names in the group file: ring, window, entry-bytes
   * @return false if it had them already
   * @throws AdminException also if the log refuses them; the message gives the reason
   */
  public boolean resize(Map<String, Integer> settings) throws AdminException, InterruptedException {
    String query =
        settings.entrySet().stream()
            .map(each -> each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("&"));
    return post("/log?" + query).text.equals("changed");
  }

  /**
   * What the members still have of the log, according to one replica; empty if it does not answer.
   * Changes nothing.
   *
   * @return a JSON object that {@link LossJson} reads
   * @throws AdminException if it refuses the request
   */
  public Optional<String> loss(int replica) throws AdminException, InterruptedException {
    requireTrust();
    return ask(replica, "GET", "/accept-loss").await();
  }

  /**
   * Lets the log continue after a majority of the memories has lost its contents. Commands that
   * were acknowledged may be missing afterwards; see {@link
   * org.remora.crash.log.LossRecovery#acceptLoss}.
   *
   * @param entry only changes after this entry may be missing
   * @return the numbers of the replicas that did not answer, or refused: see {@link #silence}
   */
  public List<Integer> acceptLoss(long entry) throws InterruptedException {
    requireTrust();
    List<Integer> silent = new ArrayList<>();
    for (int replica = 1; replica <= count(); replica++) {
      try {
        if (!ports.removed().contains(replica)
            && ask(replica, "POST", "/accept-loss?entry=" + entry).await().isEmpty()) {
          silent.add(replica);
        }
      } catch (AdminException refused) {
        silent.add(replica);
      }
    }
    return silent;
  }

  /**
   * Writes a consistent copy of the whole state to a file, with everything that was acknowledged to
   * any client before this call. Creates or overwrites the file. The checksum at its end is not
   * verified here; {@link org.remora.memory.disk.StateFile#check} does that.
   *
   * <p>The time-out applies only while a replica sends nothing. As long as bytes arrive, the
   * download continues.
   *
   * <p>If replicas may lie, all of them send the state after the same entry, and the file gets only
   * bytes that f + 1 of them have sent.
   *
   * @param progress receives the number of bytes so far
   * @throws IOException if the file cannot be written
   */
  public void backup(Path file, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    download("/backup", file, progress);
  }

  /**
   * As {@link #backup}, for a crash log without a majority: copies the state of the replica that
   * has applied most. Later commands may have been acknowledged.
   */
  public void backupOfSurvivor(Path file, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    requireTrust();
    at = Readiness.furthest(statuses());
    download("/backup?stale", file, progress);
  }

  private void download(String path, Path file, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    try (FileChannel out =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      if (mayLie) {
        AgreedDownload.backup(this, patience, out, progress);
        return;
      }
      Attempts attempts = new Attempts(code -> code == 200);
      for (long most = 0; ; attempts.next()) {
        out.truncate(0);
        Download download = new Download(out, progress);
        int replica = attempts.replica;
        try {
          HttpRequest request = request(replica, "GET", path, NO_BODY).build();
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
          attempts.end = System.nanoTime() + patience.toNanos();
        }
      }
    }
  }

  CompletableFuture<HttpResponse<InputStream>> stream(int replica, String path)
      throws UnknownHostException {
    return http.get(replica - 1)
        .sendAsync(request(replica, "GET", path, NO_BODY).build(), BodyHandlers.ofInputStream());
  }

  Answer post(String path) throws AdminException, InterruptedException {
    return send("POST", path, NO_BODY, Map.of(), code -> code == 200);
  }

  /**
   * Sends a request to one replica after another, until one gives an expected answer. A service's
   * client uses it for the service's routes. The request must be safe to repeat.
   *
   * @param path with its query, and with percent escapes
   * @param expected the HTTP statuses to return. After 503 the next replica is asked, and after 401
   *     too, since the replicas differ while their key is changed. Any other status is a refusal
   */
  public Answer send(
      String method, String path, byte[] body, Map<String, String> headers, IntPredicate expected)
      throws AdminException, InterruptedException {
    for (Attempts attempts = new Attempts(expected); ; attempts.next()) {
      int replica = attempts.replica;
      try {
        HttpRequest.Builder request = request(replica, method, path, body);
        headers.forEach(request::header);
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
    for (long end = System.nanoTime() + patience.toNanos(); ; ) {
      String why;
      try {
        HttpRequest.Builder request = request(replica, method, path, body);
        headers.forEach(request::header);
        Duration timeout = patience.plusMillis(body.length / 8); // for links of 64 kbit/s
        Answer answer =
            received(
                replica,
                exchange(distant().get(replica - 1), request.build(), REPORT_BYTES_MAX, timeout)
                    .get());
        if (answer.code != 503) {
          return answer;
        }
        why = FailureText.line(answer.text);
      } catch (UnknownHostException | ExecutionException e) {
        why = reason(e);
      }
      if (System.nanoTime() - end > 0) {
        throw new AdminException("replica " + replica + " does not serve: " + why);
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  private synchronized List<HttpClient> distant() {
    if (distant == null) {
      distant = access.connections(count(), patience);
    }
    return distant;
  }

  private void requireTrust() {
    if (mayLie) {
      throw new UnsupportedOperationException(
          "this request would believe a single replica of a Byzantine group");
    }
  }

  /** The attempts of one request, at one replica after another. */
  private final class Attempts {
    private final IntPredicate expected;
    private final BitSet unauthorized = new BitSet();
    private int replica = ports.removed().contains(at) ? ports.after(at) : at;
    private long end = System.nanoTime() + patience.toNanos();
    private String why = "";
    private Duration limit = ANSWER_MAX;
    private int tried;
    private int failures;
    private boolean hasTimedOut;

    /** Whether {@link #why} is about credentials. A replica that is down must not hide that. */
    private boolean isAboutCredentials;

    Attempts(IntPredicate expected) {
      requireTrust();
      this.expected = expected;
    }

    HttpClient connection() {
      return (limit.equals(ANSWER_MAX) ? http : distant()).get(replica - 1);
    }

    HttpResponse<byte[]> send(HttpRequest.Builder request, int bytes)
        throws IOException, InterruptedException {
      Duration left = Duration.ofNanos(Math.max(1, end - System.nanoTime()));
      BodyHandler<byte[]> body = head -> new BoundedBody(Integer.MAX_VALUE, limit);
      HttpClient client = connection();
      if (bytes < Upload.BYTES_MIN) {
        return client.send(request.timeout(left.compareTo(limit) < 0 ? left : limit).build(), body);
      }
      HttpRequest probe = request(replica, "GET", "/", NO_BODY).build();
      return Upload.await(
          client.sendAsync(request.timeout(left).build(), body), client, probe, limit);
    }

    boolean accepts(Answer answer) throws AdminException {
      if (expected.test(answer.code)) {
        at = replica;
        return true;
      }
      failures = 0; // The link is fast enough.
      isAboutCredentials = answer.code == 401;
      unauthorized.set(replica, isAboutCredentials);
      if (isAboutCredentials ? unauthorized.cardinality() >= ports.present() : answer.code != 503) {
        throw new AdminException(refusal(answer));
      }
      why = isAboutCredentials ? refusal(answer) : FailureText.line(answer.text);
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
      TimeUnit.MILLISECONDS.sleep(++tried < ports.present() ? 0 : PAUSE_MILLIS);
      if (end - System.nanoTime() <= 0) {
        throw new AdminException("no answer in " + patience.toSeconds() + " s; last error: " + why);
      }
    }
  }

  private Asked ask(int replica, String method, String path) {
    return ask(replica, method, path, ANSWER_MAX);
  }

  private Asked ask(int replica, String method, String path, Duration timeout) {
    if (ports.removed().contains(replica)) {
      return new Asked(replica, CompletableFuture.failedFuture(new IOException("it was removed")));
    }
    try {
      HttpRequest request = request(replica, method, path, NO_BODY).build();
      // A busy host or a slow link may need longer for a handshake each time.
      HttpClient client = (slow.contains(replica) ? distant() : http).get(replica - 1);
      Duration limit = slow.contains(replica) ? timeout.multipliedBy(SLOW_FACTOR) : timeout;
      return new Asked(replica, exchange(client, request, REPORT_BYTES_MAX, limit));
    } catch (UnknownHostException e) {
      return new Asked(replica, CompletableFuture.failedFuture(e));
    }
  }

  /**
   * Sends a request to a replica that may lie. The exchange holds no thread, and at most one
   * connection for a bounded time, however the replica answers.
   *
   * @param bytesMax the longest body; after more the future fails with an {@link IOException}
   * @param timeout for the whole answer with its body; then the future fails with an {@link
   *     HttpTimeoutException}
   * @return the answer. Cancelling the future ends the exchange
   */
  public static CompletableFuture<HttpResponse<byte[]>> exchange(
      HttpClient http, HttpRequest request, int bytesMax, Duration timeout) {
    CompletableFuture<HttpResponse<byte[]>> sent =
        http.sendAsync(request, head -> new BoundedBody(bytesMax, timeout));
    CompletableFuture<HttpResponse<byte[]>> answer = new CompletableFuture<>();
    // The time-out of a request would cover only the head of the answer.
    var unused =
        sent.copy()
            .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
            .handle(
                (whole, why) ->
                    why == null
                        ? answer.complete(whole)
                        : answer.completeExceptionally(
                            why instanceof TimeoutException
                                ? new HttpTimeoutException(
                                    "no answer in " + timeout.toSeconds() + " s")
                                : why));
    var unusedToo =
        answer.whenComplete(
            (whole, why) -> {
              if (why != null) {
                sent.cancel(true); // closes the connection
              }
            });
    return answer;
  }

  /** One attempt at one replica. */
  private final class Asked {
    private final int replica;
    private final CompletableFuture<HttpResponse<byte[]>> future;

    Asked(int replica, CompletableFuture<HttpResponse<byte[]>> future) {
      this.replica = replica;
      this.future = future;
    }

    Optional<String> await() throws AdminException, InterruptedException {
      try {
        Answer answer = received(replica, future.get());
        if (answer.code == 200) {
          silences.remove(replica);
          return Optional.of(answer.text);
        }
        silences.put(replica, FailureText.line(answer.text));
        if (answer.code != 503 && !mayLie) {
          throw new AdminException(refusal(answer));
        }
      } catch (ExecutionException e) {
        silences.put(replica, reason(e));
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
        + answer.replica
        + " refuses: "
        + FailureText.line(answer.text)
        + (answer.code == 401 ? "; client and replica must use the same key-file" : "");
  }

  private String noAnswer(int replica, IOException why) {
    boolean reached =
        why instanceof HttpTimeoutException && !(why instanceof HttpConnectTimeoutException);
    return "replica "
        + replica
        + " at "
        + authority(ports.addresses().get(replica - 1))
        + ": "
        + (reached ? HttpPort.NO_ANSWER_YET : reason(why));
  }

  /** Why a connection failed, in one line. With TLS that is the problem of the certificate. */
  public static String reason(Throwable failure) {
    return FailureText.reason(failure);
  }

  private HttpRequest.Builder request(int replica, String method, String path, byte[] body)
      throws UnknownHostException {
    URI uri =
        URI.create(access.scheme() + "://" + forUri(ports.addresses().get(replica - 1)) + path);
    return access.authorize(
        HttpRequest.newBuilder(uri)
            .method(
                method,
                body.length == 0 && !method.equals("PUT")
                    ? BodyPublishers.noBody()
                    : BodyPublishers.ofByteArray(body)));
  }

  /**
   * As {@link #authority}, but with the IP address in place of a name that has an underscore.
   * Compose permits such names, and {@link URI} does not.
   *
   * @throws UnknownHostException if such a name is unresolved, and looking it up fails
   */
  public static String forUri(InetSocketAddress address) throws UnknownHostException {
    String host = address.getHostString();
    if (host.indexOf('_') < 0) {
      return authority(address);
    }
    InetAddress found = address.isUnresolved() ? InetAddress.getByName(host) : address.getAddress();
    return authority(InetSocketAddress.createUnresolved(found.getHostAddress(), address.getPort()));
  }

  /** {@code HOST:PORT} as in a URI, where an IPv6 address stands in brackets. */
  public static String authority(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
  }
}
