package org.remora.verbs.channel;

import java.util.Objects;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.Authentication;

/**
 * Authenticates the two ends of a new connection to each other. Each end uses a key to compute a
 * proof of its identity over a transcript of the handshake. The transcript holds the identities of
 * both ends, a nonce from each end, and which end sends the proof. So a proof cannot be replayed,
 * reflected or used towards another member. Later messages are only as safe as the network: they
 * are not signed one by one.
 *
 * <p>The members of a group are its processes and the hosts of its memories. Each member has a
 * number, which selects the key that verifies its proofs. Let n be the number of processes that the
 * hosts were configured for at their start. Process p is member p, and the host of memory k is
 * member n + k. These numbers do not change if processes are added later. So an added process n + 1
 * has the same member number as the host of memory 1. The two would have to share a key, and could
 * impersonate each other. If each member is to have its own key, choose n as the most processes
 * that the group may ever have.
 *
 * <p>The methods are called by the thread that serves the connection. For connections to memories,
 * that thread is the process's event loop. Connections to other processes ({@link ChannelLinks})
 * have a separate thread. So a process with both kinds of connection calls the methods from two
 * threads.
 */
public interface PeerAuthentication {
  /** This member's proof over {@code transcript}; at most 1024 bytes. */
  Value prove(Value transcript);

  /**
   * Whether {@code proof} is a valid proof of {@code member} over {@code transcript}. Safe for any
   * input.
   */
  boolean verify(int member, Value transcript, Value proof);

  /**
   * Accepts every claimed identity. Only for members that may crash but do not lie, on a private
   * network.
   */
  static PeerAuthentication none() {
    return new PeerAuthentication() {
      @Override
      public Value prove(Value transcript) {
        return Value.EMPTY;
      }

      @Override
      public boolean verify(int member, Value transcript, Value proof) {
        return proof.length() == 0;
      }
    };
  }

  /**
   * Authenticates by signatures. The signer is also called from threads other than the process's
   * event loop, by one of them at a time.
   */
  static PeerAuthentication signed(Signer signer) {
    Objects.requireNonNull(signer);
    return new PeerAuthentication() {
      @Override
      public synchronized Value prove(Value transcript) {
        return signer.sign(transcript);
      }

      @Override
      public synchronized boolean verify(int member, Value transcript, Value proof) {
        return signer.verify(member, transcript, proof);
      }
    };
  }

  /**
   * Authenticates by a secret that all members of the group share. It keeps outsiders out, but
   * every member can impersonate every other. For members that trust each other, as in one JVM.
   *
   * @param self this member's number
   * @param secret at least 16 random bytes
   */
  static PeerAuthentication ofGroup(int self, Value secret) {
    if (secret.length() < 16) {
      throw new IllegalArgumentException(
          "a secret of " + secret.length() + " bytes is too short; at least 16 are needed");
    }
    return new PeerAuthentication() {
      @Override
      public Value prove(Value transcript) {
        return code(self, transcript);
      }

      @Override
      public boolean verify(int member, Value transcript, Value proof) {
        return Authentication.matches(code(member, transcript), proof);
      }

      private Value code(int member, Value transcript) {
        Value input = new ValueWriter().putInt(member).putBytes(transcript).toValue();
        return Value.of(Authentication.hmac(secret.toBytes(), input.toBytes()));
      }
    };
  }
}
