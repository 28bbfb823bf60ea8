package org.remora.socket.tls;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.remora.socket.ClientIdentity;
import org.remora.socket.Identity;
import org.remora.socket.TlsSecurity;

/**
 * A {@link Pipe} that is encrypted with TLS. Both {@link #read} and {@link #write} advance the TLS
 * handshake. The delegated tasks of the {@code SSLEngine} run on the calling thread. Every buffer
 * has a fixed size, derived from the size of a TLS record.
 */
public final class TlsPipe extends Pipe {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /** A limit for the steps of one call, far above what any handshake takes. */
  private static final int STEPS_MAX = 1_000;

  /**
   * The most records without data that are taken while an answer waits. The engine keeps an answer
   * to each key update on the heap, for as long as the peer does not read.
   */
  private static final int UNANSWERED_MAX = 64;

  private final SSLEngine engine;
  private final Predicate<String> revoked;

  /** The hash of the peer's key; null before the handshake has ended. */
  private @Nullable String peerKey;

  /** Encrypted bytes received, from 0 to the position. */
  private final ByteBuffer received;

  /** Encrypted bytes to send, from 0 to the position. */
  private final ByteBuffer toSend;

  /** Decrypted bytes that have not been read yet, from 0 to the position. */
  private final ByteBuffer plain;

  private boolean hasBegun;
  private boolean established;
  private boolean needsMore;
  private int unanswered;

  /** As {@link Pipe#underTls}, with a test of whether the hash of the peer's key is revoked. */
  public TlsPipe(
      SocketChannel channel, ByteBuffer scratch, SSLEngine engine, Predicate<String> revoked) {
    super(channel, scratch);
    this.revoked = revoked;
    this.engine = engine;
    received = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    toSend = ByteBuffer.allocate(2 * engine.getSession().getPacketBufferSize());
    plain = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize());
  }

  /** Not before the socket is connected: this makes keys, and many connections are refused. */
  private void begin() throws SSLException {
    if (!hasBegun) {
      hasBegun = true;
      engine.beginHandshake();
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    try {
      int bytes = decrypt(target);
      checkPeer();
      return bytes;
    } catch (SSLException e) {
      sendAlert(e);
      throw e;
    }
  }

  /** A resumed session skips the check of the handshake, and a revocation may come after it. */
  private void checkPeer() throws IOException {
    if (peerKey == null && established) {
      peerKey = peerCertificate().map(TlsSecurity::keyHash).orElse("");
    }
    if (peerKey != null && revoked.test(peerKey)) {
      throw new IOException("the certificate of " + peerName() + " is revoked");
    }
  }

  /** The other end as a guest; null if its name is malformed. Only a client can administer. */
  public @Nullable ClientIdentity guest() {
    ClientIdentity client = peerCertificate().flatMap(ClientIdentity::of).orElse(null);
    return client == null
            || !client.name().equals(ClientIdentity.SHARED)
            || Certificates.isClient(peerName())
        ? client
        : new ClientIdentity(ClientIdentity.SHARED, ClientIdentity.Role.WRITER, "", client.id());
  }

  /** The other end's certificate; empty before the handshake has ended. */
  private Optional<X509Certificate> peerCertificate() {
    try {
      return engine.getSession().getPeerCertificates()[0] instanceof X509Certificate own
          ? Optional.of(own)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException unproven) {
      return Optional.empty();
    }
  }

  /** Tells the other end why the connection ends. Otherwise it could not tell that from a crash. */
  private void sendAlert(SSLException failure) {
    try {
      engine.wrap(NOTHING.duplicate(), toSend);
      flush();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  private int decrypt(ByteBuffer target) throws IOException {
    begin();
    int before = target.position();
    for (int step = 0; step < STEPS_MAX; step++) {
      take(target);
      if (!target.hasRemaining() || plain.position() > 0) {
        break;
      }
      if (needsMore || received.position() == 0) {
        if (target.position() > before) {
          break; // a blocking channel would wait for more, although there is something to return
        }
        int count = readChannel(received);
        if (count < 0) {
          return -1;
        }
        if (count == 0) {
          break;
        }
        needsMore = false;
      }
      received.flip();
      SSLEngineResult result = engine.unwrap(received, plain);
      received.compact();
      switch (result.getStatus()) {
        case BUFFER_UNDERFLOW -> needsMore = true;
        case CLOSED -> {
          return -1;
        }
        case BUFFER_OVERFLOW -> throw new IOException("a received TLS record is too large");
        case OK -> {}
      }
      shakeHands();
      if (engine.getHandshakeStatus() != HandshakeStatus.NEED_WRAP) {
        unanswered = 0;
      } else if (result.bytesConsumed() > 0
          && result.bytesProduced() == 0
          && ++unanswered > UNANSWERED_MAX) {
        throw new IOException("the peer asks for TLS key updates, and reads no answer");
      }
      if (result.getStatus() == SSLEngineResult.Status.OK
          && result.bytesConsumed() == 0
          && engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
        break; // the handshake has to send before it can receive more
      }
    }
    return target.position() - before;
  }

  @Override
  public void write(ByteBuffer source) throws IOException {
    begin();
    for (int step = 0; step < STEPS_MAX; step++) {
      shakeHands();
      if (!flush() || !established || !source.hasRemaining()) {
        return;
      }
      checkPeer();
      wrap(source);
    }
  }

  @Override
  public boolean hasUnsent() {
    return toSend.position() > 0;
  }

  @Override
  public boolean hasUnread() {
    return plain.position() > 0 || (received.position() > 0 && !needsMore);
  }

  @Override
  public @Nullable Identity peer() {
    return Identity.ofUri(peerName());
  }

  /** The {@code remora:} URI in the other end's certificate; empty unless it has exactly one. */
  public String peerName() {
    Optional<X509Certificate> certificate = peerCertificate();
    try {
      List<String> names = certificate.isEmpty() ? List.of() : Certificates.uris(certificate.get());
      return names.size() == 1 ? names.get(0) : "";
    } catch (CertificateParsingException unproven) {
      return "";
    }
  }

  @Override
  public boolean isEstablished() {
    return established;
  }

  /** Does what the handshake requires of this end. */
  private void shakeHands() throws IOException {
    for (int step = 0; step < STEPS_MAX; step++) {
      switch (engine.getHandshakeStatus()) {
        case NEED_TASK -> {
          for (Runnable task = engine.getDelegatedTask();
              task != null;
              task = engine.getDelegatedTask()) {
            task.run();
          }
        }
        case NEED_WRAP -> {
          if (!flush() || !wrap(NOTHING.duplicate())) {
            return;
          }
        }
        case FINISHED, NOT_HANDSHAKING -> {
          established = true;
          flush();
          return;
        }
        default -> {
          flush();
          return;
        }
      }
    }
    throw new IOException("the TLS handshake takes too many steps");
  }

  /** Encrypts bytes of {@code source}, or a handshake message; false if that produced nothing. */
  private boolean wrap(ByteBuffer source) throws IOException {
    SSLEngineResult result = engine.wrap(source, toSend);
    if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
      flush();
      throw new EOFException("the TLS session was closed");
    }
    return result.bytesProduced() > 0;
  }

  /** Sends the encrypted bytes; false if some are left. */
  private boolean flush() throws IOException {
    toSend.flip();
    writeChannel(toSend);
    toSend.compact();
    return toSend.position() == 0;
  }

  private void take(ByteBuffer target) {
    plain.flip();
    int count = Math.min(plain.remaining(), target.remaining());
    target.put(target.position(), plain, plain.position(), count);
    target.position(target.position() + count);
    plain.position(plain.position() + count);
    plain.compact();
  }
}
