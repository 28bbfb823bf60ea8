package org.remora.testing;

import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.testing.liar.Counters;

/**
 * A counter that certifies at most one statement under each number, even if its process is
 * Byzantine. It stands for trusted hardware, such as MinBFT's USIG or TrInc, and survives restarts.
 * Used on the process's event loop.
 *
 * <pre>{@code
 * TrustedCounter counter = TrustedCounter.of(process);
 * Value certificate = counter.certify(statement);
 * long number = counter.last();                            // send both with the statement
 *
 * counter.verify(sender, number, statement, certificate);  // at the receiver
 * }</pre>
 *
 * <p>The kit's liars use their counters for edited messages too. A liar's number is bound to the
 * first statement that a correct process verifies under it. Put a certificate into a message like a
 * signature, and as with signatures, expect several for one statement.
 */
public final class TrustedCounter {
  private static final Value PURPOSE = Value.of("trusted counter");

  private final Signer signer;
  private final Counters.Counter state;

  private TrustedCounter(ProcessContext process) {
    signer = process.signer();
    state = Counters.of(process);
  }

  /**
   * The counter of a process, in the run on this thread. Call it from {@link Program#start} on.
   * Under the {@linkplain Trial#explorer explorer}, each call gives a new counter.
   */
  public static TrustedCounter of(ProcessContext process) {
    return new TrustedCounter(process);
  }

  /** The number of the last certificate; 0 before the first. */
  public long last() {
    return state.last();
  }

  /** Certifies a statement under the next number, and returns the certificate. */
  public Value certify(Value statement) {
    return certify(last() + 1, statement);
  }

  /**
   * Moves on to any higher number. The certificate also proves that nothing was certified between
   * {@link #last} and that number.
   *
   * @throws IllegalArgumentException if the number is not above the last one
   */
  public Value certify(long number, Value statement) {
    if (number <= last()) {
      throw new IllegalArgumentException(
          "a trusted counter cannot go from " + last() + " to " + number);
    }
    Value claim = claim(last(), number, statement);
    Value certificate = signer.sign(claim);
    state.certified(number, claim, certificate);
    return certificate;
  }

  /**
   * Whether the counter of a process went from {@code number} − 1 to it with this statement. Any
   * input is safe.
   */
  public boolean verify(int process, long number, Value statement, Value certificate) {
    return verify(process, number - 1, number, statement, certificate);
  }

  /**
   * Whether the counter of a process went from {@code previous} to {@code number} with this
   * statement. Any input is safe.
   */
  public boolean verify(
      int process, long previous, long number, Value statement, Value certificate) {
    Value claim = claim(previous, number, statement);
    return previous >= 0
        && previous < number
        && signer.verify(process, claim, certificate)
        && state.admits(process, previous, number, claim);
  }

  private static Value claim(long previous, long number, Value statement) {
    return new ValueWriter()
        .putValue(PURPOSE)
        .putLong(previous)
        .putLong(number)
        .putValue(statement)
        .toValue();
  }
}
