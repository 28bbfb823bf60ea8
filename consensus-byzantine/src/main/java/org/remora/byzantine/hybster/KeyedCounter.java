package org.remora.byzantine.hybster;

import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A {@link TrustedCounter} that binds each counter value to one message with a message
 * authentication code (HMAC). The HMAC is the certificate for the message. All counters of one log
 * share the secret key. A counter is only as trustworthy as the program that it runs in, because
 * any program that can read the key can forge certificates. A counter in the same JVM as its
 * replica is good enough for benchmarks and crash tests. To protect against a Byzantine replica,
 * the counter must run in a separate process that the replica cannot control.
 */
public final class KeyedCounter implements TrustedCounter {
  private static final String ALGORITHM = "HmacSHA256";

  private final int process;
  private final Mac code;
  private Position position = Position.START;

  /**
   * A counter that has certified nothing.
   *
   * @param process the number of its process
   * @param key the key of all counters of one log, at least one byte. Another log needs another
   *     key: otherwise a process could certify two batches for one place, each with a counter of
   *     its own
   */
  public KeyedCounter(int process, Value key) {
    this.process = process;
    try {
      code = Mac.getInstance(ALGORITHM);
      code.init(new SecretKeySpec(key.toBytes(), ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime lacks " + ALGORITHM, e);
    }
  }

  @Override
  public Position position() {
    return position;
  }

  @Override
  public Certified certify(Position next, Value message) {
    if (next.compareTo(position) <= 0) {
      throw new IllegalArgumentException(
          "a trusted counter must increase: it cannot go from " + position + " to " + next);
    }
    Certified certified = new Certified(position, next, code(process, position, next, message));
    position = next;
    return certified;
  }

  @Override
  public boolean verify(int other, Certified certified, Value message) {
    return certified.previous().compareTo(certified.position()) < 0
        && code(other, certified.previous(), certified.position(), message)
            .equals(certified.code());
  }

  private Value code(int owner, Position previous, Position next, Value message) {
    code.update(
        new ValueWriter(Integer.BYTES + 4 * Long.BYTES)
            .putInt(owner)
            .putLong(previous.view())
            .putLong(previous.step())
            .putLong(next.view())
            .putLong(next.step())
            .toValue()
            .asBuffer());
    code.update(message.asBuffer());
    return Value.of(code.doFinal());
  }
}
