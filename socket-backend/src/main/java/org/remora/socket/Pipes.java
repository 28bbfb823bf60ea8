package org.remora.socket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;
import org.remora.socket.tls.Certificates;
import org.remora.socket.tls.Pipe;
import org.remora.socket.tls.TlsPipe;
import org.remora.socket.wire.SecuredSocket;

/**
 * Wraps a socket in a {@link Pipe}: with TLS if the {@link Security} setting asks for it, otherwise
 * without encryption.
 */
final class Pipes {
  private Pipes() {}

  static SecuredSocket accepted(SocketChannel channel, ByteBuffer scratch, Security security)
      throws IOException {
    return make(channel, scratch, security, false);
  }

  static SecuredSocket connecting(SocketChannel channel, ByteBuffer scratch, Security security)
      throws IOException {
    return make(channel, scratch, security, true);
  }

  private static SecuredSocket make(
      SocketChannel channel, ByteBuffer scratch, Security security, boolean client)
      throws IOException {
    Pipe pipe =
        security instanceof TlsSecurity tls
            ? new TlsPipe(channel, scratch, tls.engine(client), tls.revoked)
            : new Pipe(channel, scratch);
    return new Secured(channel, pipe, security);
  }

  private record Secured(SocketChannel channel, Pipe pipe, Security security)
      implements SecuredSocket {
    @Override
    public byte @Nullable [] key(Identity self, Identity peer) {
      return security instanceof PreSharedKeys keys ? keys.key(self, peer) : null;
    }

    @Override
    public @Nullable Identity certified() {
      return pipe.peer();
    }

    @Override
    public byte @Nullable [] clientKey(Identity self, long client) {
      return security instanceof PreSharedKeys keys ? keys.clientKey(self, client) : null;
    }

    @Override
    public boolean certifiesClient() {
      return pipe instanceof TlsPipe tls && Certificates.isClient(tls.peerName());
    }
  }
}
