package org.remora.memory;

/**
 * Signs on behalf of one process, and verifies the signatures of all processes. No other process
 * can forge the signature of a correct process. A Byzantine process can make several valid
 * signatures of one message, so count signers and not signatures. Called on the event loop only.
 */
public interface Signer {
  /** This process's signature over {@code message}. */
  Value sign(Value message);

  /**
   * Whether {@code signature} is one of {@code process} over {@code message}. Any input is safe:
   * garbage is just not a signature.
   */
  boolean verify(int process, Value message, Value signature);

  /**
   * A digest of the keys of all processes: the same at every member of a group, and different in
   * every other group. Algorithms include it in all that they sign, so that a signature made in one
   * group is not valid in another that uses the same key. The default is empty, for signers without
   * such a digest. A signer that wraps another one must return the digest of that one. Called from
   * any thread.
   */
  default Value group() {
    return Value.EMPTY;
  }

  /**
   * The public key of this signer, of at most 32 bytes. The default is empty, for signers that
   * verify by process only. Only a Byzantine log whose clients change needs public keys. A signer
   * that wraps another one must forward this method, {@link #key(int)} and {@link #verifyWith}.
   */
  default Value key() {
    return Value.EMPTY;
  }

  /** The public key of a process; empty if it is unknown, which is the default. */
  default Value key(int process) {
    return Value.EMPTY;
  }

  /**
   * Whether {@code signature} is one over {@code message} by the owner of a public {@link #key()},
   * who need not be a process of the group. Any input is safe, and all processes get the same
   * result. The default accepts nothing.
   */
  default boolean verifyWith(Value key, Value message, Value signature) {
    return false;
  }
}
