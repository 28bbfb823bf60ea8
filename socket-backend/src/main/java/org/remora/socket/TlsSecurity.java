package org.remora.socket;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.remora.socket.tls.Certificates;
import org.remora.socket.tls.CredentialFiles;
import org.remora.socket.tls.CredentialWatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS 1.3, as the JDK implements it. Each end presents a certificate that the other's
 * authorities accept. The certificate's subject alternative names must contain exactly one {@code
 * remora:} URI: the {@link Identity#uri} of the certificate's owner. Everything on the connection
 * is encrypted and authenticated. Thread-safe; there is nothing to close.
 *
 * <p>The methods that read files check that the key belongs to the certificate, that the
 * certificate is valid now, and that its chain leads to a trusted authority. Their exceptions name
 * the file. Afterwards a daemon thread reads the files every second:
 *
 * <ul>
 *   <li>New connections use changed files if those pass the same checks and name the same owner.
 *       Otherwise the previous contents stay in use, with a warning. Open connections continue.
 *   <li>In the last fifth of a certificate's lifetime, and at most 30 days before its end, a
 *       warning is logged every hour.
 * </ul>
 */
public final class TlsSecurity implements Security {
  private static final Logger LOG = LoggerFactory.getLogger(TlsSecurity.class);

  private final SSLContext context;
  private final @Nullable CredentialWatch watch;
  final Predicate<String> revoked;

  // Records, so that equal refusals share one context.
  private record Among(Set<String> hashes) implements Predicate<String> {
    @Override
    public boolean test(String hash) {
      return hashes.contains(hash);
    }
  }

  private record Either(Predicate<String> one, Predicate<String> other)
      implements Predicate<String> {
    @Override
    public boolean test(String hash) {
      return one.test(hash) || other.test(hash);
    }
  }

  private TlsSecurity(
      SSLContext context, @Nullable CredentialWatch watch, Predicate<String> revoked) {
    this.revoked = revoked;
    this.context = context;
    this.watch = watch;
  }

  /** Uses a context that holds this end's key and the certificates to trust. Checks nothing. */
  public static TlsSecurity of(SSLContext context) {
    return new TlsSecurity(Objects.requireNonNull(context), null, Certificates.NONE);
  }

  /**
   * Reads a PKCS #12 file with this end's private key, its certificate, and the certificates to
   * trust. If the file marks none as trusted, as with {@code openssl pkcs12 -certfile}, the last
   * certificate of the key's chain is the authority. If it marks some, they need not include this
   * end's own authority: that causes only a warning.
   *
   * @throws IOException if the file cannot be read, or the password is wrong
   * @throws GeneralSecurityException if the file lacks something that is needed, or fails a check
   */
  public static TlsSecurity ofKeyStore(Path file, char[] password)
      throws IOException, GeneralSecurityException {
    return watching(CredentialFiles.keyStore(file, password), null);
  }

  /**
   * Reads PEM files. One file may serve for several arguments.
   *
   * @param certificate this end's certificate, followed by those of intermediate authorities
   * @param key its private key: PKCS #8, which may be encrypted, PKCS #1 (RSA) or SEC 1 (EC)
   * @param authorities the certificates to trust
   * @param password of an encrypted key; otherwise ignored
   * @throws IOException if a file cannot be read
   * @throws GeneralSecurityException if a file lacks something that is needed, or fails a check
   */
  public static TlsSecurity ofPem(Path certificate, Path key, Path authorities, char[] password)
      throws IOException, GeneralSecurityException {
    return watching(CredentialFiles.pem(certificate, key, authorities, password), null);
  }

  /**
   * Reads {@code NAME.p12} in a directory as {@link #ofKeyStore} does, or else {@code NAME.crt},
   * {@code NAME.key} and {@code ca.crt} as {@link #ofPem} does. Also checks the certificate's URI.
   *
   * @param name such as {@code process-1}, {@code memory-2} or {@code client}, for the URIs {@code
   *     remora:process:1}, {@code remora:memory:2} and {@code remora:client}
   * @param password empty for none
   * @throws IOException if a file cannot be read, or the password is wrong
   * @throws GeneralSecurityException if a file lacks something that is needed, or fails a check
   */
  public static TlsSecurity ofDirectory(Path directory, String name, char[] password)
      throws IOException, GeneralSecurityException {
    Path store = directory.resolve(name + ".p12");
    Path certificate = directory.resolve(name + ".crt");
    if (Files.notExists(store) && Files.notExists(certificate)) {
      throw new NoSuchFileException(
          certificate.toString(),
          null,
          "no such file, and no %s.p12. This machine lacks the certificate of %s: %s"
              .formatted(
                  name,
                  name,
                  name.equals("client")
                      ? "copy the files of a client, from 'remora init' or 'remora issue'"
                      : "check the member's number, or copy that member's files"));
    } else if (Files.exists(store) && Files.exists(certificate)) {
      LOG.warn("{} is ignored, because {} exists", certificate, store.getFileName());
    }
    return watching(
        Files.exists(store)
            ? CredentialFiles.keyStore(store, password)
            : CredentialFiles.pem(
                certificate,
                directory.resolve(name + ".key"),
                directory.resolve("ca.crt"),
                password),
        uri(name));
  }

  /**
   * A context for a server whose clients are not members. The files are checked and renewed like a
   * member's, but the certificate may have any name, and come from an authority that this server
   * does not trust. Each file is PKCS #12, JKS or PEM, and both may be the same.
   *
   * @param store the key and its certificates. Of several keys, the one that expires last is
   *     checked
   * @param trusted the certificates to trust. If a PKCS #12 file marks none as trusted, the last
   *     certificate of its key's chain is the authority
   * @throws IOException if a file cannot be read, or a password is wrong
   * @throws GeneralSecurityException if a file lacks something that is needed, or fails a check
   */
  public static SSLContext serverContext(
      Path store, char[] password, Path trusted, char[] trustPassword)
      throws IOException, GeneralSecurityException {
    return watching(CredentialFiles.ofServer(store, password, trusted, trustPassword), null)
        .context;
  }

  private static TlsSecurity watching(CredentialFiles files, @Nullable String uri)
      throws IOException, GeneralSecurityException {
    CredentialWatch watch = CredentialWatch.start(files, uri);
    // The handshake of members checks the name of the other end itself.
    return new TlsSecurity(watch.context(""), watch, Certificates.NONE);
  }

  /** The SHA-256 hash of a certificate's public key, in lower-case hexadecimal. */
  public static String keyHash(Certificate certificate) {
    return Certificates.keyHash(certificate);
  }

  /**
   * A security with the same files that also refuses some peers. It resumes no session of this one.
   *
   * @param keyHashes the {@link #keyHash} of each revoked certificate, which covers its renewals
   * @throws IllegalStateException if this was made by {@link #of}
   */
  public TlsSecurity refusing(Set<String> keyHashes) {
    return refusingWhen(new Among(Set.copyOf(keyHashes)));
  }

  /**
   * As {@link #refusing}, for revocations that may come later. An open connection of a member or a
   * guest then ends at its next read or write.
   *
   * @param isRevoked gets a {@link #keyHash} on any thread, and must not block
   */
  public TlsSecurity refusingWhen(Predicate<String> isRevoked) {
    Predicate<String> all = new Either(revoked, isRevoked);
    return new TlsSecurity(watch().context("", all), watch, all);
  }

  /**
   * This end's present certificate, and its end.
   *
   * @param until the end of the certificate, or an earlier one of its authority
   * @param warning names the file if that end is near or past; otherwise empty
   */
  public record Validity(X509Certificate certificate, Instant until, String warning) {}

  /**
   * The state of this end's certificate, at most a second ago.
   *
   * @throws IllegalStateException if this was made by {@link #of}
   */
  public Validity validity() {
    return new Validity(watch().certificate(), watch().expiry(), watch().warning().orElse(""));
  }

  /**
   * A context for other protocols, such as HTTPS, with the same files. It checks the URI of the
   * other end in place of a host name. Each engine has the files as they were at its creation. A
   * server must still demand a client certificate.
   *
   * @param peer the only accepted peer, named as in {@link #ofDirectory}. Without a number, {@code
   *     process} accepts every process. {@code clients} accepts {@code client} and each {@link
   *     ClientIdentity}, whose role the caller must then check
   * @throws IllegalStateException if this was made by {@link #of}
   */
  public SSLContext context(String peer) {
    return watch().context(uri(peer) + (peer.equals("process") ? ":" : ""), revoked);
  }

  private CredentialWatch watch() {
    if (watch == null) {
      throw new IllegalStateException("this security was made from a context, not from files");
    }
    return watch;
  }

  /** As {@link #context(String)}, but it accepts every peer with a trusted certificate. */
  public SSLContext context() {
    return context;
  }

  private static String uri(String name) {
    return "remora:" + name.replace('-', ':');
  }

  SSLEngine engine(boolean client) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(client);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    if (!client) {
      parameters.setNeedClientAuth(true);
    }
    engine.setSSLParameters(parameters);
    return engine;
  }
}
