package org.remora.ordering.server;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;
import org.remora.socket.tls.CredentialWatch;

/**
 * The TLS of the gRPC port, in native code where that supports all keys. A new connection gets the
 * current certificate, and the authorities of the current channels. Each change makes a whole new
 * context, because a resumed session would skip a replaced key or trust manager. Thread-safe.
 */
final class RenewingTls extends SslContext {
  private final CredentialWatch watch;
  private final boolean mutual;
  private final Supplier<List<X509Certificate>> ofChannels;

  private List<Object> madeFrom = List.of();
  private @Nullable SslContext made;

  RenewingTls(CredentialWatch watch, boolean mutual, Supplier<List<X509Certificate>> ofChannels) {
    this.watch = watch;
    this.mutual = mutual;
    this.ofChannels = ofChannels;
  }

  private synchronized SslContext current() {
    List<X509Certificate> further = mutual ? ofChannels.get() : List.of();
    List<Object> sources = List.of(watch.version(), further);
    if (made == null || !sources.equals(madeFrom)) {
      try {
        CredentialWatch.Managers managers = watch.managers(further);
        SslContextBuilder builder = SslContextBuilder.forServer(managers.keys());
        // The native library neither makes nor verifies Ed25519 signatures, and any client may have
        // such a key.
        boolean isNative =
            !mutual && managers.certificate().getPublicKey().getAlgorithm().matches("EC|RSA");
        made =
            (isNative
                    ? GrpcSslContexts.configure(builder)
                    : GrpcSslContexts.configure(builder, SslProvider.JDK))
                .trustManager(managers.trust())
                .clientAuth(mutual ? ClientAuth.REQUIRE : ClientAuth.NONE)
                .build();
      } catch (IOException | GeneralSecurityException e) {
        throw new IllegalStateException("cannot set up TLS: " + e.getMessage(), e);
      }
      madeFrom = sources;
    }
    return made;
  }

  @Override
  public boolean isClient() {
    return false;
  }

  @Override
  public List<String> cipherSuites() {
    return current().cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // the method is abstract, and gRPC calls it
  public io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNegotiator
      applicationProtocolNegotiator() {
    return current().applicationProtocolNegotiator();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return current().newEngine(allocator, host, port);
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current().sessionContext();
  }
}
