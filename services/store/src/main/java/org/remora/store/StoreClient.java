package org.remora.store;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminClient.Answer;
import org.remora.admin.AdminException;
import org.remora.store.machine.KeyListing;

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
 * <p>The methods for operators are those of {@link AdminClient}.
 */
public final class StoreClient implements KeyValueClient {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final byte[] NO_BODY = {};
  private static final int GONE = 410;

  private final AdminClient admin;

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
    this(new AdminClient(replicas, first + 1, patience, security.access(), false));
  }

  /** A client that sends its requests through another, such as one of {@link AdminClient#of}. */
  public StoreClient(AdminClient admin) {
    this.admin = admin;
  }

  /** One HTTP client per replica. With TLS, it accepts the certificate of this replica only. */
  public static List<HttpClient> connections(int replicas, StoreSecurity security) {
    return security.access().connections(replicas);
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

  /**
   * No replica answered in time, or one refused the request. It is unknown whether a pending change
   * took effect.
   */
  public static class NoAnswerException extends Exception {
    private static final long serialVersionUID = 1L;

    /** With the reason why there is no answer. */
    public NoAnswerException(String message) {
      super(message);
    }
  }

  /** The store has refused a change that would exceed its limit. The change has no effect. */
  public static final class FullException extends NoAnswerException {
    private static final long serialVersionUID = 1L;

    /** With the store's message. */
    public FullException(String message) {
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
    String path = "/keys/" + escape(key);
    Answer answer =
        call(() -> admin.send("GET", path, NO_BODY, Map.of(), code -> code == 200 || code == 404));
    return answer.code() == 404 ? Optional.empty() : Optional.of(answer.text());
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

  @Override
  public KeyPage list(String prefix, @Nullable String after, int limit)
      throws NoAnswerException, InterruptedException {
    KeyListing checked = new KeyListing(prefix, after, limit, 0);
    String path =
        "/keys?prefix="
            + escape(prefix)
            + (after == null ? "" : "&after=" + escape(after))
            + "&limit="
            + checked.limit();
    Answer answer = call(() -> admin.send("GET", path, NO_BODY, Map.of(), code -> code == 200));
    try {
      return KeyPage.parse(answer.text());
    } catch (IOException e) {
      throw new NoAnswerException(
          "the answer of replica " + answer.replica() + " is no page of keys: " + e.getMessage());
    }
  }

  /** {@inheritDoc} Each further thread opens a session of its own. */
  @Override
  public long deletePrefix(String prefix) throws NoAnswerException, InterruptedException {
    Iterator<StoreClient> first = List.of(this).iterator();
    return new PrefixDeletion(() -> first.hasNext() ? first.next() : new StoreClient(admin))
        .run(this, prefix);
  }

  private synchronized Changed change(String path, @Nullable String value)
      throws NoAnswerException, InterruptedException {
    if (session == 0) {
      session =
          Long.parseLong(
              call(() -> admin.send("POST", "/sessions", NO_BODY, Map.of(), code -> code == 200))
                  .text());
    }
    sequence++;
    Map<String, String> headers =
        Map.of(
            "Remora-Session", Long.toString(session),
            "Remora-Sequence", Long.toString(sequence),
            // Changes are sent one at a time, so all earlier ones were answered.
            "Remora-Answered-Below", Long.toString(sequence));
    Answer answer =
        call(() ->
            admin.send(
                value == null ? "DELETE" : "PUT",
                path,
                value == null ? NO_BODY : value.getBytes(StandardCharsets.UTF_8),
                headers,
                code -> code == 200 || code == 409 || code == GONE || code == KeyRoutes.FULL));
    if (answer.code() == KeyRoutes.FULL) {
      throw new FullException(answer.text().strip());
    }
    if (answer.code() == GONE) {
      session = 0;
      sequence = 0;
      throw new NoAnswerException(
          "the session has ended, so it is unknown whether the change took effect; the next change"
              + " opens a new session");
    }
    return new Changed(answer.code() == 200, answer.text());
  }

  /** Changes the members, as {@link AdminClient#change} does. */
  public boolean change(String kind, int number) throws NoAnswerException, InterruptedException {
    return call(() -> admin.change(kind, number));
  }

  /** Changes the settings of the running log, as {@link AdminClient#resize} does. */
  public boolean resize(Map<String, Integer> settings)
      throws NoAnswerException, InterruptedException {
    return call(() -> admin.resize(settings));
  }

  /** As {@link AdminClient#status}, but the replicas are numbered from 0. */
  public Optional<String> status(int replica) throws NoAnswerException, InterruptedException {
    return call(() -> admin.status(replica + 1));
  }

  /** Waits until the next member may be restarted, as {@link AdminClient#awaitReady} does. */
  public void awaitReady() throws NoAnswerException, InterruptedException {
    try {
      admin.awaitReady();
    } catch (AdminException e) {
      throw noAnswer(e);
    }
  }

  /** As {@link AdminClient#loss}, but the replicas are numbered from 0. */
  public Optional<String> loss(int replica) throws NoAnswerException, InterruptedException {
    return call(() -> admin.loss(replica + 1));
  }

  /**
   * Lets the log continue after a loss of data, as {@link AdminClient#acceptLoss} does.
   *
   * @return the numbers of the replicas, from 1, that did not answer
   */
  public List<Integer> acceptLoss(long entry) throws InterruptedException {
    return admin.acceptLoss(entry);
  }

  /**
   * Writes a copy of the whole store to a file, as {@link AdminClient#backup} does. {@code
   * StoreBackup} checks it.
   *
   * @throws IOException if the file cannot be written
   */
  public void backup(Path file, LongConsumer progress)
      throws IOException, NoAnswerException, InterruptedException {
    try {
      admin.backup(file, progress);
    } catch (AdminException e) {
      throw noAnswer(e);
    }
  }

  private interface Call<T> {
    T call() throws AdminException, InterruptedException;
  }

  private static <T> T call(Call<T> call) throws NoAnswerException, InterruptedException {
    try {
      return call.call();
    } catch (AdminException e) {
      throw noAnswer(e);
    }
  }

  private static NoAnswerException noAnswer(AdminException why) {
    return new NoAnswerException(String.valueOf(why.getMessage()));
  }

  /** {@code HOST:PORT} as in a URI, where an IPv6 address stands in brackets. */
  public static String authority(InetSocketAddress address) {
    return AdminClient.authority(address);
  }

  private static String escape(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
