package org.remora.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ObjIntConsumer;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * The signatures of a simulated world, for Byzantine behaviours that do not know which bytes the
 * algorithm signs. Used on the thread that runs the world.
 */
public final class Signatures {
  private record Statement(int signer, Value message) {}

  private final ProcessSet byzantine;
  private final long seed;
  private final Set<Value> blanks = new HashSet<>();
  private final Map<Value, Statement> bound = new HashMap<>();
  private ObjIntConsumer<Value> listener = (signature, signer) -> {};

  Signatures(ProcessSet byzantine, long seed) {
    this.byzantine = byzantine;
    this.seed = seed;
  }

  /** Reports every later signature with its signer. Replaces the previous listener. */
  public void onSigned(ObjIntConsumer<Value> newListener) {
    listener = Objects.requireNonNull(newListener);
  }

  /**
   * A new signature whose message is still open. The first verification in the name of a Byzantine
   * process succeeds, and binds the signature to that process and message for good.
   *
   * <p>The liar could have signed that very message, unless it has a secret or a later random
   * choice in it. So blanks do not suit algorithms that use a signature as a commitment or as a
   * coin. A blank is never valid for a correct process, or for two messages.
   */
  public Value blank() {
    byte[] bytes = new byte[IdealSigner.BYTES];
    new SplittableRandom(~seed + blanks.size()).nextBytes(bytes);
    Value blank = Value.of(bytes);
    blanks.add(blank);
    return blank;
  }

  void signed(Value signature, int signer) {
    listener.accept(signature, signer);
  }

  boolean acceptsBlank(int signer, Value message, Value signature) {
    if (!blanks.contains(signature) || signer < 1 || !byzantine.contains(signer)) {
      return false;
    }
    Statement statement = new Statement(signer, message);
    return bound.computeIfAbsent(signature, any -> statement).equals(statement);
  }
}
