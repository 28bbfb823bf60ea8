package org.remora.socket.wire;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.socket.Identity;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/**
 * The client's side of the {@link Handshake} that authenticates a socket connection to a memory
 * host or to another process.
 */
public final class ClientHandshake {
  private final Frames connection;
  private final Security security;
  private final Identity self;
  private final Identity peer;
  private Value hello = Value.EMPTY;
  private boolean challenged;
  private boolean mistrusted;
  private long incarnation;
  private Persistence persistence = Persistence.NONE;
  private @Nullable LogIdentity identity;
  private LongSupplier clock = () -> 0;

  /** The identities that the two ends have named; null if the server has named none. */
  private @Nullable Logs logs;

  private record Logs(long own, long theirs) {}

  /** Creates the handshake of {@code self}, which expects {@code peer} at the other end. */
  public ClientHandshake(Frames connection, Identity self, Identity peer) {
    this.connection = connection;
    security = connection.socket.security();
    this.self = self;
    this.peer = peer;
  }

  /**
   * Makes the handshake name the process's log, and record the server's. Call it before greeting.
   */
  public void checkLog(LogIdentity ofProcess, LongSupplier nanos) {
    identity = ofProcess;
    clock = nanos;
  }

  /** Whether the ends have named their logs, and this end has named another one than this. */
  public boolean hasNamedOtherThan(long log) {
    return logs != null && logs.own != log;
  }

  /** Whether the server has named an identity, but no log. */
  public boolean isServerWithoutLog() {
    return logs != null && !LogIdentity.isLog(logs.theirs) && !LogIdentity.isLog(logs.own);
  }

  /**
   * Why the server refuses this process's log, to follow the server's name in a warning. Empty if
   * one end is only about to learn its log, as at every start without a store.
   */
  public String otherLog() {
    if (logs == null || identity == null) {
      return "";
    }
    return identity.refusal(logs.own, logs.theirs, clock.getAsLong());
  }

  /** The server's incarnation; 0 until the server has proven its identity. */
  public long incarnation() {
    return incarnation;
  }

  /** What the server keeps of its contents, if it is a memory host. */
  public Persistence persistence() {
    return persistence;
  }

  /** Whether the server has proven its identity. */
  public boolean isChallenged() {
    return challenged;
  }

  /** Whether the server has failed to prove its identity, so that nothing it says is believed. */
  public boolean isMistrusted() {
    return mistrusted;
  }

  /** Sends the HELLO; {@link Handshake.Hello} explains the arguments. */
  public void greet(int service, Run run, long first) {
    hello =
        new Handshake.Hello(
                Protocol.CURRENT,
                service,
                security instanceof TlsSecurity,
                self,
                peer,
                run,
                first,
                Authentication.nonce())
            .encode();
    connection.send(Wire.HELLO, 0, hello);
  }

  /**
   * Takes a CHALLENGE and answers it. False if it is malformed or unexpected, or if the certificate
   * names another member. If the server does not prove the right key, the answer proves nothing
   * either. Then the server logs the wrong key as well.
   */
  public boolean challenge(ByteBuffer in, int from, int to) {
    if (challenged || mistrusted) {
      return false;
    }
    Handshake.Challenge challenge;
    try {
      challenge = Handshake.Challenge.decode(Value.copyOf(in, from, to - from));
    } catch (MalformedValueException malformed) {
      return false;
    }
    byte @Nullable [] key = null;
    if (security instanceof PreSharedKeys) {
      key = connection.socket.key(self, peer);
      if (key == null
          || !Authentication.matches(challenge.proven(key, hello).proof(), challenge.proof())) {
        mistrusted = true;
        Value zeros = Value.of(new byte[Handshake.PROOF_BYTES]);
        connection.send(Wire.PROOF, 0, new Handshake.Proof(OptionalLong.empty(), zeros).encode());
        return true;
      }
    } else if (!peer.equals(connection.socket.certified())) {
      return false;
    }
    incarnation = challenge.incarnation();
    persistence = challenge.persistence();
    challenged = true;
    OptionalLong named = OptionalLong.empty();
    if (identity != null && challenge.log().isPresent()) {
      long theirs = challenge.log().getAsLong();
      met(identity, theirs); // the process may adopt the server's log here
      logs = new Logs(identity.value(), theirs);
      named = OptionalLong.of(identity.value());
    }
    connection.send(Wire.PROOF, 0, challenge.answer(key, hello, named).encode());
    return true;
  }

  private void met(LogIdentity own, long theirs) {
    if (peer.kind() == Identity.Kind.MEMORY) {
      own.metMemory(peer.number(), theirs, clock.getAsLong());
    } else {
      own.metProcess(peer.number(), theirs, clock.getAsLong());
    }
  }

  /** Records that a memory has admitted this process, and so belongs to the log that it named. */
  public void admitted() {
    if (identity != null && logs != null && LogIdentity.isLog(logs.own)) {
      met(identity, logs.own);
    }
  }

  /** Whether the server has named an identity that excludes this process. */
  public boolean isOfOtherLog() {
    return logs != null && !LogIdentity.admits(logs.theirs, logs.own);
  }
}
