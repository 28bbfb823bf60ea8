package org.remora.admin;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminCalls.Asked;
import org.remora.admin.http.BoundedBody;
import org.remora.admin.http.FailureText;
import org.remora.admin.machines.Ports;
import org.remora.group.Group;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Revocations;
import org.remora.memory.ProcessSet;
import org.remora.memory.platform.Platform;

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
  private static final byte[] NO_BODY = {};

  final Duration patience;
  final AdminCalls calls;
  private final Trust trust;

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
    Ports ports = new Ports(GroupFile.of(group).machineList().version(), replicas, group.removed());
    return new AdminClient(
        ports, ports.after(first - 1), patience, Access.ofClient(group), group.toleratesLies());
  }

  private AdminClient(Ports ports, int first, Duration patience, Access access, boolean mayLie) {
    this.patience = patience;
    trust = mayLie ? Trust.QUORUM : Trust.ANY_REPLICA;
    calls = new AdminCalls(ports, first, patience, access, trust);
  }

  Ports ports() {
    return calls.ports();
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
    return status(calls.ask(replica, "GET", "/status"));
  }

  private Optional<String> status(Asked asked) throws AdminException, InterruptedException {
    Optional<String> status = asked.await();
    Optional<String> checked = status.flatMap(text -> trust.checked(asked.replica, text));
    if (status.isPresent() && checked.isEmpty()) {
      calls.silences.put(asked.replica, "its answer is not a status of this replica");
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
    int version = ports().version();
    List<Asked> asked = new ArrayList<>();
    for (int replica = 1; replica <= calls.count(); replica++) {
      asked.add(calls.ask(replica, "GET", "/status"));
    }
    List<Optional<String>> statuses = new ArrayList<>();
    AdminException refusal = null;
    for (Asked each : asked) {
      try {
        statuses.add(status(each));
      } catch (AdminException e) {
        refusal = e;
        statuses.add(Optional.empty());
      }
    }
    if (refusal != null && statuses.stream().allMatch(Optional::isEmpty)) {
      throw refusal;
    }
    return ports().version() == version ? statuses : statuses();
  }

  /** Why the last request for a status or a report got none from this replica; else empty. */
  public Optional<String> silence(int replica) {
    return Optional.ofNullable(calls.silences.get(replica));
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
    long end = Platform.current().nanoTime() + patience.toNanos();
    Function<List<Optional<String>>, @Nullable String> check = trust.readiness(this);
    while (true) {
      String missing = check.apply(statuses());
      if (missing == null) {
        return;
      }
      AdminCalls.pause(end, "not ready in " + patience.toSeconds() + " s: " + missing);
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
    trust.requireSingleReplica();
    return calls
        .ask(replica, "POST", "/lead", Map.of(), patience.plus(AdminCalls.ANSWER_MAX))
        .await()
        .orElseThrow(() ->
            new AdminException(
                "replica " + replica + " does not answer: " + calls.silences.get(replica)))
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
   * @return a JSON object with the fields of a {@link org.remora.crash.log.LossReport}
   * @throws AdminException if it refuses the request
   */
  public Optional<String> loss(int replica) throws AdminException, InterruptedException {
    trust.requireSingleReplica();
    return calls.ask(replica, "GET", "/accept-loss").await();
  }

  /**
   * Lets the log continue after a majority of the memories has lost its contents. Commands that
   * were acknowledged may be missing afterwards; see {@link
   * org.remora.crash.log.internal.LossRecovery#acceptLoss}.
   *
   * @param entry only changes after this entry may be missing
   * @return the numbers of the replicas that did not answer, or refused: see {@link #silence}
   */
  public List<Integer> acceptLoss(long entry) throws InterruptedException {
    trust.requireSingleReplica();
    List<Integer> silent = new ArrayList<>();
    for (int replica = 1; replica <= calls.count(); replica++) {
      try {
        if (!ports().removed().contains(replica)
            && calls.ask(replica, "POST", "/accept-loss?entry=" + entry).await().isEmpty()) {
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
   * any client before this call. A file with contents is replaced only by a whole copy, so its
   * directory must have room for both. The checksum at its end is not verified here; {@link
   * org.remora.memory.disk.StateFile#check} does that.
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
    BackupFile.write(file, out -> trust.backup(this, out, progress));
  }

  /**
   * As {@link #backup}, for a crash log without a majority: copies the state of the replica that
   * has applied most. Later commands may have been acknowledged.
   */
  public void backupOfSurvivor(Path file, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    trust.requireSingleReplica();
    calls.at = Readiness.furthest(statuses());
    BackupFile.write(file, out -> calls.download("/backup?stale", out, progress));
  }

  /**
   * Tells every replica of a revocation, as {@code remora revoke} does. The replicas pass it on.
   *
   * @param line a line of the file {@code group.revoked}
   * @return by replica, why it has not stored the revocation; empty if all have
   * @throws IllegalArgumentException if the line has another form
   */
  public SortedMap<Integer, String> revoke(String line) throws InterruptedException {
    Revocations.Entry entry = Revocations.Entry.parse(line);
    String path = RevocationRoute.PATH + entry.name() + "/" + entry.id();
    Map<String, String> headers = Map.of(RestoreRoute.SIGNATURE, entry.signature());
    List<AdminCalls.Asked> all = new ArrayList<>();
    for (int replica : ports().replicas().stream().toArray()) {
      all.add(calls.ask(replica, "POST", path, headers, patience));
    }
    SortedMap<Integer, String> failures = new TreeMap<>();
    for (AdminCalls.Asked asked : all) {
      try {
        if (asked.await().isEmpty()) {
          failures.put(asked.replica, calls.silences.getOrDefault(asked.replica, ""));
        }
      } catch (AdminException refused) {
        failures.put(asked.replica, String.valueOf(refused.getMessage()));
      }
    }
    return failures;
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
    return calls.send(method, path, body, headers, expected);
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
    var _ =
        Platform.current()
            .orTimeout(sent.copy(), timeout.toNanos())
            .handle((whole, why) ->
                why == null
                    ? answer.complete(whole)
                    : answer.completeExceptionally(
                        why instanceof TimeoutException
                            ? new HttpTimeoutException("no answer in " + timeout.toSeconds() + " s")
                            : why));
    var unusedToo =
        answer.whenComplete((whole, why) -> {
          if (why != null) {
            sent.cancel(true); // closes the connection
          }
        });
    return answer;
  }

  /** Why a connection failed, in one line. With TLS that is the problem of the certificate. */
  public static String reason(Throwable failure) {
    return FailureText.reason(failure);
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
