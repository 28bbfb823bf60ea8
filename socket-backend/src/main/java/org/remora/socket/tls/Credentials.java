package org.remora.socket.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** The key, the certificate and the trusted authorities of one end, at one time. Thread-safe. */
final class Credentials {
  private static final Duration WARNING_MAX = Duration.ofDays(30);

  /** The key store exists only in memory, but its interface demands a password. */
  private static final char[] NO_PASSWORD = {};

  /** The file with the certificate, for messages. */
  final Path file;

  /** Whether a key store lists the authorities as trusted entries, as keytool writes them. */
  final boolean listsAuthorities;

  private final PrivateKey key;
  private final List<X509Certificate> chain;
  private final List<X509Certificate> authorities;
  private final KeyManager[] keys;
  private final X509ExtendedTrustManager trust;

  /** By the peer that they accept. Each has its own sessions, so none resumes another's. */
  private final Map<Accepted, SSLContext> contexts = new ConcurrentHashMap<>();

  private record Accepted(String peer, Predicate<String> revoked) {}

  /** A private key with its certificates. */
  record Key(PrivateKey key, List<X509Certificate> chain) {
    Instant expiry() {
      return chain.get(0).getNotAfter().toInstant();
    }
  }

  /**
   * Builds the key and trust managers.
   *
   * @param further keys of other algorithms, which are offered but not checked
   */
  Credentials(
      Path file,
      PrivateKey key,
      List<X509Certificate> chain,
      List<X509Certificate> authorities,
      boolean listsAuthorities,
      List<Key> further)
      throws IOException, GeneralSecurityException {
    this.file = file;
    this.key = key;
    this.chain = chain;
    this.authorities = authorities;
    this.listsAuthorities = listsAuthorities;
    // Not PKCS12, which would spend thousands of hash rounds on the password.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    for (int i = 0; i < authorities.size(); i++) {
      store.setCertificateEntry("authority-" + i, authorities.get(i));
    }
    TrustManagerFactory trusting = TrustManagerFactory.getInstance("PKIX");
    // Before the key is added: the JDK would trust its certificate, too.
    trusting.init(store);
    trust = (X509ExtendedTrustManager) trusting.getTrustManagers()[0];
    store.setKeyEntry("self", key, NO_PASSWORD, array(chain));
    for (Key each : further) {
      store.setKeyEntry(each.key().getAlgorithm(), each.key(), NO_PASSWORD, array(each.chain()));
    }
    KeyManagerFactory keying = KeyManagerFactory.getInstance("SunX509");
    keying.init(store, NO_PASSWORD);
    keys = keying.getKeyManagers();
  }

  /** The context that accepts this peer; see {@link PeerTrust}. */
  SSLContext context(
      String peer,
      Predicate<String> revoked,
      boolean namesAuthorities,
      PeerTrust.Refusals refusals) {
    return contexts.computeIfAbsent(
        new Accepted(peer, revoked),
        _ -> {
          try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                keys,
                new TrustManager[] {
                  new PeerTrust(trust, peer, revoked, namesAuthorities, refusals)
                },
                null);
            return context;
          } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM provides no TLS", e);
          }
        });
  }

  /** The managers of a server that trusts further authorities. */
  CredentialWatch.Managers managers(List<X509Certificate> further, PeerTrust.Refusals refusals)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> all = new ArrayList<>(authorities);
    all.addAll(further);
    Credentials wider = new Credentials(file, key, chain, all, listsAuthorities, List.of());
    return new CredentialWatch.Managers(
        chain.get(0), keys[0], new PeerTrust(wider.trust, "", Certificates.NONE, true, refusals));
  }

  X509Certificate certificate() {
    return chain.get(0);
  }

  /** The member that the certificate names. */
  String owner() throws CertificateException {
    return Certificates.owner(chain.get(0));
  }

  boolean trustsNobody() {
    return authorities.isEmpty();
  }

  Instant expiry() {
    return chain.get(0).getNotAfter().toInstant();
  }

  /**
   * Checks the key, the name and the dates.
   *
   * @param uri the name that the certificate must have; null for any
   */
  void check(@Nullable String uri, Instant now) throws GeneralSecurityException {
    if (!keyMatches()) {
      throw error("the private key does not belong to this certificate");
    }
    List<String> uris = Certificates.uris(chain.get(0));
    boolean isClient =
        Certificates.CLIENT.equals(uri) && uris.stream().anyMatch(Certificates::isClient);
    if (uri != null && !uris.contains(uri) && !isClient) {
      throw error(
          "the certificate must have the URI %s among its subject alternative names, but names %s"
              .formatted(uri, owner()));
    }
    String outOfDate = outOfDate(now);
    if (outOfDate != null) {
      throw error(outOfDate);
    }
  }

  boolean keyMatches() throws GeneralSecurityException {
    if (key instanceof RSAKey own) {
      return chain.get(0).getPublicKey() instanceof RSAKey certified
          && own.getModulus().equals(certified.getModulus());
    }
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC" -> "SHA256withECDSA";
              case "DSA" -> "SHA256withDSA";
              default -> key.getAlgorithm();
            });
    try {
      byte[] message = {1};
      signature.initSign(key);
      signature.update(message);
      byte[] signed = signature.sign();
      signature.initVerify(chain.get(0).getPublicKey());
      signature.update(message);
      return signature.verify(signed);
    } catch (InvalidKeyException | SignatureException ofAnotherKind) {
      return false;
    }
  }

  /** Says which own certificate is not valid at this time; null if all are. */
  @Nullable String outOfDate(Instant now) throws CertificateException {
    return Certificates.outOfDate(chain, now);
  }

  /**
   * Says why an end with the authorities of {@code other} would refuse this certificate; null if it
   * would accept it. Memories are TLS servers, clients are TLS clients, and processes are both.
   */
  @Nullable String refusalBy(Credentials other) throws CertificateException {
    List<String> uris = Certificates.uris(chain.get(0));
    try {
      if (uris.size() != 1 || !Certificates.isClient(uris.get(0))) {
        other.trust.checkServerTrusted(array(chain), PeerTrust.TLS_13);
      }
      if (uris.stream().anyMatch(uri -> !uri.startsWith("remora:memory:"))) {
        other.trust.checkClientTrusted(array(chain), PeerTrust.TLS_13);
      }
      return null;
    } catch (CertificateException e) {
      return PeerTrust.explain(chain, e);
    }
  }

  /**
   * Says which certificate of the chain, or of its authority, expires soon; null if none does.
   * "Soon" is the last fifth of its lifetime, and at most 30 days. Tools such as cert-manager renew
   * earlier, so they cause no warning.
   *
   * @param always30Days whether "soon" is 30 days for a short-lived certificate too
   */
  @Nullable String expiresSoon(Instant now, boolean always30Days) throws CertificateException {
    for (X509Certificate each : withAuthority()) {
      Instant until = each.getNotAfter().toInstant();
      Duration fifth = Duration.between(each.getNotBefore().toInstant(), until).dividedBy(5);
      Duration ahead = always30Days || fifth.compareTo(WARNING_MAX) > 0 ? WARNING_MAX : fifth;
      if (now.isAfter(until.minus(ahead))) {
        return "the certificate of %s %s at %s"
            .formatted(Certificates.owner(each), now.isAfter(until) ? "expired" : "expires", until);
      }
    }
    return null;
  }

  /** The end of the certificate, or of one that it depends on. */
  Instant firstExpiry() {
    return withAuthority().stream()
        .map(each -> each.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  private List<X509Certificate> withAuthority() {
    List<X509Certificate> all = new ArrayList<>(chain);
    X509Certificate last = chain.get(chain.size() - 1);
    // A renewed authority may be listed beside its old certificate.
    authorities.stream()
        .filter(each -> each.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
        .max(Comparator.comparing(each -> each.getNotAfter().toInstant()))
        .ifPresent(all::add);
    return all;
  }

  GeneralSecurityException error(String what) {
    return new CertificateException(file + ": " + what);
  }

  private static X509Certificate[] array(List<X509Certificate> certificates) {
    return certificates.toArray(X509Certificate[]::new);
  }
}
