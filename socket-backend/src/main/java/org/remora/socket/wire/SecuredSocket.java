package org.remora.socket.wire;

import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;
import org.remora.socket.Identity;
import org.remora.socket.Security;
import org.remora.socket.tls.Pipe;

/** The socket of one connection, with the keys or certificates that its handshake uses. */
public interface SecuredSocket {
  /** For selecting and closing only; bytes go through the {@link #pipe}. */
  SocketChannel channel();

  /** Reads and writes the socket, under TLS if the security asks for it. */
  Pipe pipe();

  /** How both ends prove their identities. */
  Security security();

  /** The pre-shared key of two members; null if there is none, as under TLS. */
  byte @Nullable [] key(Identity self, Identity peer);

  /** The identity in the other end's certificate; null without TLS, or if it names none. */
  @Nullable Identity certified();

  /** The key that a member shares with the client of this number; null if there is none. */
  byte @Nullable [] clientKey(Identity self, long client);

  /** Whether the other end's certificate is that of a client of the group. */
  boolean certifiesClient();
}
