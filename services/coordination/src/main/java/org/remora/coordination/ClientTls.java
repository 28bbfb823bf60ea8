package org.remora.coordination;

import java.net.InetSocketAddress;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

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
 */
public record ClientTls(InetSocketAddress address, SSLContext context, boolean needsCertificates) {
  /** Checks that nothing is missing. */
  public ClientTls {
    Objects.requireNonNull(address);
    Objects.requireNonNull(context);
  }

  SSLEngine engine() {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    if (needsCertificates) {
      engine.setNeedClientAuth(true);
    } else {
      engine.setWantClientAuth(true);
    }
    return engine;
  }
}
