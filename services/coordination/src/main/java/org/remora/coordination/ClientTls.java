package org.remora.coordination;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * The address and the keys with which a coordination server accepts TLS clients. Clients can still
 * connect without TLS at the server's main address. But if the TLS address equals the main address,
 * all clients must use TLS. In access lists, a client that has a certificate is written as {@code
 * x509:} followed by the certificate's subject.
 *
 * @param address the TLS address; with port 0 the system chooses a free port, which always differs
 *     from the main port
 * @param context the server's key, and the trusted certificates that client certificates are
 *     checked against
 * @param needsCertificates whether clients without a certificate are rejected
 * @param protocols the versions of TLS that are accepted; empty for the JVM's default
 * @param cipherSuites the cipher suites that are accepted; empty for the JVM's default
 */
public record ClientTls(
    InetSocketAddress address,
    SSLContext context,
    boolean needsCertificates,
    List<String> protocols,
    List<String> cipherSuites) {
  /**
   * Checks that nothing is missing.
   *
   * @throws IllegalArgumentException if the JVM lacks one of the protocols or cipher suites
   */
  public ClientTls {
    Objects.requireNonNull(address);
    protocols = List.copyOf(protocols);
    cipherSuites = List.copyOf(cipherSuites);
    SSLParameters known = context.getSupportedSSLParameters();
    requireKnown(protocols, known.getProtocols());
    requireKnown(cipherSuites, known.getCipherSuites());
  }

  private static void requireKnown(List<String> names, String[] known) {
    for (String name : names) {
      if (!List.of(known).contains(name)) {
        throw new IllegalArgumentException("this JVM's TLS does not support " + name);
      }
    }
  }

  SSLEngine engine() {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    if (!protocols.isEmpty()) {
      engine.setEnabledProtocols(protocols.toArray(String[]::new));
    }
    if (!cipherSuites.isEmpty()) {
      engine.setEnabledCipherSuites(cipherSuites.toArray(String[]::new));
    }
    if (needsCertificates) {
      engine.setNeedClientAuth(true);
    } else {
      engine.setWantClientAuth(true);
    }
    return engine;
  }
}
