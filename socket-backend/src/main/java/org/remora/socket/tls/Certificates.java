package org.remora.socket.tls;

import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.hash.Sha256;
import org.remora.memory.remote.Authentication;

/** Facts about certificates, and their text for messages. */
public final class Certificates {
  private static final int CHARS_MAX = 100;

  static final String CLIENT = "remora:client";

  /** As an expected peer, this stands for the shared certificate and for those with a role. */
  static final String ALL_CLIENTS = "remora:clients";

  /** Revokes no certificate. */
  public static final Predicate<String> NONE = hash -> false;

  private Certificates() {}

  /** Whether a URI names the shared certificate of the clients, or one client. */
  public static boolean isClient(String uri) {
    return uri.equals(CLIENT) || uri.startsWith(CLIENT + ":");
  }

  /** The {@code remora:} URIs among the subject alternative names. */
  public static List<String> uris(X509Certificate certificate) throws CertificateParsingException {
    List<String> uris = Authentication.uris(certificate);
    uris.removeIf(uri -> !uri.startsWith("remora:"));
    return uris;
  }

  static boolean isSelfIssued(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  /** The member that a certificate names, or else its subject. */
  static String owner(X509Certificate certificate) throws CertificateParsingException {
    List<String> uris = uris(certificate);
    return printable(
        uris.isEmpty() ? certificate.getSubjectX500Principal().getName() : String.join(", ", uris));
  }

  static String issuer(X509Certificate certificate) {
    return printable(certificate.getIssuerX500Principal().getName());
  }

  /** Says which certificate of a chain is not valid at this time; null if all are. */
  static @Nullable String outOfDate(List<X509Certificate> chain, Instant now)
      throws CertificateParsingException {
    for (int i = 0; i < chain.size(); i++) {
      X509Certificate each = chain.get(i);
      // The JDK ignores the dates of a root.
      if (i > 0 && isSelfIssued(each)) {
        break;
      }
      Instant from = each.getNotBefore().toInstant();
      Instant until = each.getNotAfter().toInstant();
      if (now.isAfter(until)) {
        return "the certificate of " + owner(each) + " expired at " + until;
      } else if (now.isBefore(from)) {
        return "the certificate of %s is not valid before %s (check the clocks)"
            .formatted(owner(each), from);
      }
    }
    return null;
  }

  /** Anybody can send a certificate, so its names must not break or flood a log. */
  private static String printable(String text) {
    String line = text.replaceAll("[\\p{C}\\u2028\\u2029]", "?");
    return line.length() <= CHARS_MAX ? line : line.substring(0, CHARS_MAX) + "...";
  }

  /** The SHA-256 hash of a certificate's public key, in hexadecimal. A renewal keeps it. */
  public static String keyHash(Certificate certificate) {
    byte[] key = certificate.getPublicKey().getEncoded();
    return HexFormat.of().formatHex(Sha256.create().digest(key));
  }
}
