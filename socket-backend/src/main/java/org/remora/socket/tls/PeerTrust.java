package org.remora.socket.tls;

import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Accepts a certificate if an authority issued it and it names the expected peer. This replaces the
 * check of the host name, because members are identified by their numbers, on whatever host they
 * run. A refusal names the certificate and the cause.
 */
final class PeerTrust extends X509ExtendedTrustManager {
  /** The authentication type that the JDK passes for TLS 1.3. */
  static final String TLS_13 = "UNKNOWN";

  /** Is notified of each refused certificate. */
  interface Refusals {
    void refused(String why);
  }

  private interface Check {
    void run() throws CertificateException;
  }

  private final X509ExtendedTrustManager authorities;
  private final String peer;
  private final Predicate<String> revoked;
  private final boolean namesAuthorities;
  private final Refusals refusals;

  /**
   * Creates the trust in one peer, or in a kind of peers.
   *
   * @param peer a URI, or its beginning up to a colon. Empty if the caller checks the name
   * @param revoked tests the {@link Certificates#keyHash} of a certificate
   * @param namesAuthorities see {@link #getAcceptedIssuers}
   */
  PeerTrust(
      X509ExtendedTrustManager authorities,
      String peer,
      Predicate<String> revoked,
      boolean namesAuthorities,
      Refusals refusals) {
    this.authorities = authorities;
    this.peer = peer;
    this.revoked = revoked;
    this.namesAuthorities = namesAuthorities;
    this.refusals = refusals;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, () -> authorities.checkClientTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, () -> authorities.checkServerTrusted(chain, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    if (checksHostName(engine)) {
      checkClientTrusted(chain, type);
    } else {
      check(chain, () -> authorities.checkClientTrusted(chain, type, engine));
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    if (checksHostName(engine)) {
      checkServerTrusted(chain, type);
    } else {
      check(chain, () -> authorities.checkServerTrusted(chain, type, engine));
    }
  }

  /**
   * None for members. A peer would hide a certificate whose authority is not in this list, and then
   * the refusal could not name it. Outside clients need the list to choose among their
   * certificates.
   */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return namesAuthorities ? authorities.getAcceptedIssuers() : new X509Certificate[0];
  }

  private static boolean checksHostName(SSLEngine engine) {
    return engine.getSSLParameters().getEndpointIdentificationAlgorithm() != null;
  }

  private void check(X509Certificate[] chain, Check ofAuthorities) throws CertificateException {
    try {
      ofAuthorities.run();
    } catch (CertificateException e) {
      String why = explain(List.of(chain), e);
      refusals.refused(why);
      // The JDK chooses the alert for the other end by this cause.
      throw new CertificateException(why, e.getCause());
    }
    if (revoked.test(Certificates.keyHash(chain[0]))) {
      String why =
          "the certificate of "
              + Certificates.owner(chain[0])
              + " is revoked; its successor needs one with a new key";
      refusals.refused(why);
      throw new CertificateException(why);
    }
    if (!peer.isEmpty() && Certificates.uris(chain[0]).stream().noneMatch(this::isExpected)) {
      String why =
          "the certificate does not name %s, but %s"
              .formatted(
                  peer.endsWith(":")
                      ? peer + "N"
                      : peer.equals(Certificates.ALL_CLIENTS) ? Certificates.CLIENT : peer,
                  Certificates.owner(chain[0]));
      refusals.refused(why);
      throw new CertificateException(why);
    }
  }

  private boolean isExpected(String uri) {
    if (peer.equals(Certificates.ALL_CLIENTS)) {
      return Certificates.isClient(uri);
    }
    return peer.endsWith(":") ? uri.startsWith(peer) : uri.equals(peer);
  }

  /** Why the JDK refused a chain, in words for operators. */
  static String explain(List<X509Certificate> chain, CertificateException refusal)
      throws CertificateException {
    String outOfDate = Certificates.outOfDate(chain, Instant.now());
    if (outOfDate != null) {
      return outOfDate;
    }
    String certificate = "the certificate of " + Certificates.owner(chain.get(0));
    Throwable cause = refusal.getCause();
    if (cause instanceof CertPathBuilderException
        || (cause instanceof CertPathValidatorException invalid
            && (invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR
                || invalid.getReason()
                    == CertPathValidatorException.BasicReason.INVALID_SIGNATURE))) {
      return "%s is from %s, which is not a trusted authority"
          .formatted(certificate, Certificates.issuer(chain.get(chain.size() - 1)));
    }
    return certificate + " is not acceptable: " + refusal.getMessage();
  }
}
