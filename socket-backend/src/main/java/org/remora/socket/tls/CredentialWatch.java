package org.remora.socket.tls;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.remote.LogThrottle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps the credentials of one end current: takes renewed files, refuses wrong ones, and warns
 * before the certificate expires. Thread-safe.
 *
 * <p>One daemon thread reads the files of all watches, so a slow disk never blocks a handshake. It
 * holds a watch weakly, so {@link #stop} is optional.
 */
public final class CredentialWatch {
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.socket.TlsSecurity");
  private static final long PERIOD_MILLIS = 1_000;
  private static final Duration REMINDER = Duration.ofHours(1);
  private static final String NO_TRUST =
      "its trust store marks no certificate as trusted; use a PEM file, or keytool -importcert";
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  private final CredentialFiles files;
  private final @Nullable String uri;
  private final BiConsumer<Level, String> log;
  private volatile String owner;
  private final LogThrottle throttle = new LogThrottle();
  private volatile Credentials current;
  private volatile boolean stopped;
  private volatile String warning = "";

  /** The contents from which {@link #current} was made. */
  private List<Value> taken;

  /** Why the files were refused in the previous check; empty if they were not. */
  private String refusal = "";

  private final Reminder ofRefusal = new Reminder();
  private final Reminder ofExpiry = new Reminder();

  /** The contents that were refused last, and when. Decoding a key store takes long. */
  private List<Value> refused = List.of();

  private Instant refusedAt = Instant.MIN;

  /** {@code pause} gives a tool that is between two files the time to write the second. */
  CredentialWatch(
      CredentialFiles files,
      @Nullable String uri,
      Instant now,
      BiConsumer<Level, String> log,
      Runnable pause)
      throws IOException, GeneralSecurityException {
    this.files = files;
    this.uri = uri;
    this.log = log;
    taken = files.read();
    Credentials first = files.parse(taken, uri);
    if (!first.keyMatches()) {
      pause.run();
      taken = files.read();
      first = files.parse(taken, uri);
    }
    first.check(uri, now);
    if (first.trustsNobody() && !files.isOfPemServer()) {
      // Clients without a certificate may still be accepted.
      log.accept(Level.WARN, first.file + ": " + NO_TRUST);
    }
    // Outside clients have their own authorities, which this end does not know.
    String untrusted = files.isOfMember() ? first.refusalBy(first) : null;
    if (untrusted != null) {
      // Such a key store may list only the authorities of the other members, and work.
      if (!first.listsAuthorities) {
        throw first.error(untrusted);
      }
      log.accept(Level.WARN, first.file + ": " + untrusted + "; other members may refuse it");
    }
    current = first;
    owner = first.owner();
    checkExpiry(now);
  }

  /**
   * Reads and checks the files, and watches them from now on.
   *
   * @param uri the name that the certificate must have; null for any
   */
  public static CredentialWatch start(CredentialFiles files, @Nullable String uri)
      throws IOException, GeneralSecurityException {
    CredentialWatch watch =
        new CredentialWatch(
            files,
            uri,
            Instant.now(),
            (level, text) -> LOG.atLevel(level).log(text),
            CredentialWatch::pause);
    schedule(new WeakReference<>(watch));
    return watch;
  }

  private static void pause() {
    try {
      Thread.sleep(PERIOD_MILLIS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * A context that always uses the current credentials.
   *
   * @param peer the URI of the other end, or its beginning up to a colon. Empty if the caller
   *     checks the name
   */
  public SSLContext context(String peer) {
    return context(peer, Certificates.NONE);
  }

  /** As {@link #context(String)}, but it refuses certificates by the hashes of their keys. */
  public SSLContext context(String peer, Predicate<String> revoked) {
    return new RenewingContext(
        () -> current.context(peer, revoked, !files.isOfMember(), this::peerRefused));
  }

  /** A certificate, and the managers for a TLS library that takes no {@link SSLContext}. */
  public record Managers(X509Certificate certificate, KeyManager keys, TrustManager trust) {}

  /**
   * The managers of the current credentials. They do not follow a renewal: see {@link #version}.
   *
   * @param further authorities to trust beside those of the files
   */
  public Managers managers(List<X509Certificate> further)
      throws IOException, GeneralSecurityException {
    return current.managers(further, this::peerRefused);
  }

  /** An object that equals the previous result unless the credentials were renewed in between. */
  public Object version() {
    return current;
  }

  /** The current certificate. */
  public X509Certificate certificate() {
    return current.certificate();
  }

  /** When the current certificate ends, or one that it depends on. */
  public Instant expiry() {
    return current.firstExpiry();
  }

  /** Names the file and the certificate that expires soon or has expired, as the log does. */
  public Optional<String> warning() {
    return Optional.of(warning).filter(text -> !text.isEmpty());
  }

  /** Stops reading the files. The current credentials stay in use. */
  public void stop() {
    stopped = true;
  }

  private void peerRefused(String why) {
    if (throttle.isDue(why)) {
      log.accept(Level.WARN, owner + " refuses a connection: " + why);
    }
  }

  /** Takes the files if they have changed, and logs what is due. */
  synchronized void check(Instant now) throws GeneralSecurityException {
    String before = refusal;
    try {
      renew(now);
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      // The JDK's decoders also throw unchecked exceptions for damaged input.
      refusal = e instanceof RuntimeException ? e.toString() : String.valueOf(e.getMessage());
    }
    // A tool may be between two files. So only a refusal that lasts for two checks is logged.
    if (!refusal.isEmpty() && refusal.equals(before)) {
      ofRefusal.log(Level.WARN, owner + " keeps its previous certificate: " + refusal, now);
    }
    checkExpiry(now);
  }

  private void renew(Instant now) throws IOException, GeneralSecurityException {
    List<Value> contents = files.read();
    if (contents.equals(taken)) {
      refusal = "";
      return;
    }
    // The same contents are tried again later: a certificate may not have been valid yet.
    if (!refusal.isEmpty() && contents.equals(refused) && now.isBefore(refusedAt.plusSeconds(10))) {
      return;
    }
    refused = contents;
    refusedAt = now;
    Credentials next = files.parse(contents, uri);
    next.check(uri, now);
    if (files.isOfMember()) {
      checkSuccessor(next, now);
    } else if (next.trustsNobody() && !current.trustsNobody()) {
      throw next.error(NO_TRUST);
    }
    current = next;
    owner = next.owner();
    taken = contents;
    refusal = "";
    ofRefusal.forget();
    log.accept(
        Level.INFO,
        "%s uses the renewed %s, valid until %s".formatted(owner, next.file, next.expiry()));
  }

  /** Checks that the other members will still accept this one. */
  private void checkSuccessor(Credentials next, Instant now) throws GeneralSecurityException {
    if (!next.owner().equals(owner)) {
      throw next.error("the certificate names " + next.owner());
    }
    String untrusted = next.refusalBy(next);
    if (untrusted != null) {
      throw next.error(untrusted);
    }
    // Each step of a change of the authority keeps one of these links. Without both, the files
    // would cut this end off from the members that still run with the previous ones.
    if (next.refusalBy(current) != null
        && current.refusalBy(next) != null
        && current.outOfDate(now) == null) {
      throw next.error(
          "the certificate and the trusted authorities are both unrelated to the previous ones; if"
              + " that is intended, restart");
    }
  }

  private void checkExpiry(Instant now) throws GeneralSecurityException {
    String expired = current.outOfDate(now);
    String text = expired != null ? expired : current.expiresSoon(now, files.isOfPemServer());
    warning = text == null ? "" : current.file + ": " + text;
    if (text != null) {
      ofExpiry.log(
          expired != null ? Level.ERROR : Level.WARN,
          current.file
              + ": "
              + text
              + (expired != null ? ", so new connections are refused" : "")
              + "; replace it, which needs no restart",
          now);
    }
  }

  /** Logs a text when it is new, and again after each hour. */
  private final class Reminder {
    private String last = "";
    private Instant at = Instant.MIN;

    void log(Level level, String text, Instant now) {
      if (!text.equals(last) || !now.isBefore(at.plus(REMINDER))) {
        last = text;
        at = now;
        log.accept(level, text);
      }
    }

    void forget() {
      last = "";
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the task reports its own failure
  private static void schedule(WeakReference<CredentialWatch> reference) {
    TIMER.schedule(
        () -> {
          CredentialWatch watch = reference.get();
          if (watch != null && !watch.stopped) {
            schedule(reference);
            try {
              watch.check(Instant.now());
            } catch (GeneralSecurityException | RuntimeException e) {
              LOG.error("cannot check {}", watch.files.certificate(), e);
            }
          }
        },
        PERIOD_MILLIS,
        TimeUnit.MILLISECONDS);
  }

  private static ScheduledThreadPoolExecutor timer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "remora-certificates");
              thread.setDaemon(true);
              return thread;
            });
    timer.setKeepAliveTime(5 * PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }
}
