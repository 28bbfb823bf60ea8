package org.remora.socket.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.socket.Identity;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/** The server's side of the handshake of one connection. */
public final class ServerHandshake {
  /** The result of a frame. */
  public enum Step {
    /** The handshake goes on. */
    GOES_ON,
    /** The client has proven its identity. */
    PROVEN,
    /**
     * The client is refused. The reason waits to be sent; after that the connection is to be
     * closed.
     */
    REFUSED,
    /** No correct client sends this. */
    MALFORMED
  }

  private final Frames connection;
  private final Security security;
  private final Identity self;
  private final int service;
  private final long incarnation;
  private Persistence persistence = Persistence.NONE;
  private boolean admitsGuests;
  private boolean demandsClient;
  private boolean isGuest;
  private Handshake.@Nullable Hello hello;

  /** The identity that the client claims, proven or not. */
  private String claimed = "somebody";

  private String refusal = "";

  /** The key of the pair; null under TLS. */
  private byte @Nullable [] key;

  /** The body of the HELLO, and the answer to it. */
  private Value greeting = Value.EMPTY;

  private Handshake.@Nullable Challenge challenge;

  /** The identity of this server's log; null if it checks none. */
  private @Nullable LongSupplier log;

  private OptionalLong clientLog = OptionalLong.empty();

  /** Creates the handshake of a server that offers {@code service} and no other. */
  public ServerHandshake(Frames connection, Identity self, int service, long incarnation) {
    this.connection = connection;
    security = connection.socket.security();
    this.self = self;
    this.service = service;
    this.incarnation = incarnation;
  }

  /** Tells the client that this server is a memory host that keeps its contents on disk. */
  public void announceDurability(boolean forcesEachWrite) {
    persistence = forcesEachWrite ? Persistence.FORCED : Persistence.DURABLE;
  }

  /**
   * Also offers the service {@link Handshake#CALLS}. {@link #hello} names the chosen one.
   *
   * @param onlyClients whether a guest under TLS needs the clients' certificate
   */
  public void admitGuests(boolean onlyClients) {
    demandsClient = onlyClients;
    admitsGuests = true;
  }

  /** Makes the handshake name this server's log, and take the client's if that has one. */
  public void checkLog(LongSupplier own) {
    log = own;
  }

  /** The identity that the proven client has named; empty if one end does not check logs. */
  public OptionalLong clientLog() {
    return clientLog;
  }

  /** Puts the refusal of the client's log. {@link #refusal} then names both. */
  public void refuseLog(long own) {
    var _ = refuse(Handshake.Refusal.OTHER_LOG);
    refusal =
        "it belongs to %s, but %s to %s"
            .formatted(
                LogIdentity.describe(clientLog.orElseThrow()), self, LogIdentity.describe(own));
  }

  /** The client's HELLO, once it has been accepted. Its contents may not be proven yet. */
  public Handshake.Hello hello() {
    return Objects.requireNonNull(hello);
  }

  /** The identity that the client claims, for logs; not proven. */
  public String claimed() {
    return claimed;
  }

  /** Whether the client has asked for the service for guests; not proven. */
  public boolean claimsToBeGuest() {
    return isGuest;
  }

  /** Why the client was refused, for logs. */
  public String refusal() {
    return refusal;
  }

  /** Puts the refusal of a run, because {@code known} was admitted before. */
  public void refuse(Run known) {
    connection
        .begin(Wire.REFUSED, 0, 1 + Long.BYTES)
        .put((byte) Handshake.Refusal.REPLACED.code)
        .putLong(known.epoch());
  }

  /** Takes a frame of the client, whose body is {@code in[from, to)}, and puts the answer. */
  public Step frame(int type, ByteBuffer in, int from, int to) {
    Value body = Value.copyOf(in, from, to - from);
    try {
      if (challenge == null && type == Wire.HELLO) {
        Protocol theirs = Handshake.Hello.takeProtocol(new ValueReader(body));
        return theirs.isSpoken() ? greet(Handshake.Hello.decode(body), body) : refuse(theirs);
      }
      if (challenge != null && type == Wire.PROOF) {
        return check(challenge, Handshake.Proof.decode(body));
      }
      return Step.MALFORMED;
    } catch (MalformedValueException malformed) {
      return Step.MALFORMED;
    }
  }

  private Step check(Handshake.Challenge sent, Handshake.Proof shown) {
    if (!Authentication.matches(sent.answer(key, greeting, shown.log()).proof(), shown.proof())) {
      return refuse(Handshake.Refusal.NOT_PROVEN);
    }
    clientLog = log == null ? OptionalLong.empty() : shown.log();
    return Step.PROVEN;
  }

  private Step greet(Handshake.Hello said, Value bytes) {
    isGuest = said.service() == Handshake.CALLS && said.from().equals(Handshake.GUEST);
    claimed = isGuest ? "a guest" : said.from().toString();
    boolean tls = security instanceof TlsSecurity;
    if ((said.service() != service && !isGuest)
        || !said.to().equals(self)
        || said.from().kind() != Identity.Kind.PROCESS
        || said.tls() != tls) {
      return refuse(Handshake.Refusal.WRONG_PLACE);
    }
    if (isGuest && !admitsGuests) {
      return refuse(Handshake.Refusal.NO_GUESTS);
    }
    if (security instanceof PreSharedKeys) {
      // The clients' secret opens the service for guests alone, so a client cannot act as a member.
      key =
          isGuest && said.first() != 0
              ? connection.socket.clientKey(self, said.first())
              : connection.socket.key(self, said.from());
      if (key == null) {
        return refuse(Handshake.Refusal.NOT_PROVEN);
      }

    } else if (isGuest
        ? demandsClient && !connection.socket.certifiesClient()
        : !said.from().equals(connection.socket.certified())) {
      // The certificate names another member than the client claims to be.
      return refuse(Handshake.Refusal.NOT_PROVEN);
    }
    hello = said;
    greeting = bytes;
    OptionalLong named = log == null ? OptionalLong.empty() : OptionalLong.of(log.getAsLong());
    challenge =
        new Handshake.Challenge(
                Authentication.nonce(), incarnation, persistence, named, Value.EMPTY)
            .proven(key, greeting);
    connection.send(Wire.CHALLENGE, 0, challenge.encode());
    return Step.GOES_ON;
  }

  private Step refuse(Protocol theirs) {
    try {
      if (connection.socket.channel().getRemoteAddress() instanceof InetSocketAddress source) {
        claimed = "somebody at " + source.getHostString(); // The rest of its HELLO is unreadable.
      }
    } catch (IOException closed) {
      // The refusal is logged without the address.
    }
    refusal = theirs.mismatch();
    ValueWriter body = new ValueWriter().putByte(Handshake.Refusal.VERSION.code);
    connection.send(Wire.REFUSED, 0, Protocol.CURRENT.encodeTo(body).toValue());
    return Step.REFUSED;
  }

  private Step refuse(Handshake.Refusal why) {
    refusal =
        why == Handshake.Refusal.NOT_PROVEN
            ? "the peer has " + Handshake.mismatch(security)
            : why.reason;
    connection.begin(Wire.REFUSED, 0, 1).put((byte) why.code);
    return Step.REFUSED;
  }
}
