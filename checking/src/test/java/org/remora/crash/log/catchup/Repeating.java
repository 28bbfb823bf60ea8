package org.remora.crash.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.Iterator;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** A state of the same part again and again, so that its size takes no memory. */
final class Repeating implements StateMachine {
  static final Value PART = pattern();
  int parts;

  Repeating(int parts) {
    this.parts = parts;
  }

  private static Value pattern() {
    byte[] bytes = new byte[1 << 22];
    new Random(1).nextBytes(bytes);
    return Value.of(bytes);
  }

  @Override
  public Value apply(long index, Value command) {
    return command;
  }

  @Override
  public Value query(Value question) {
    return question;
  }

  @Override
  public Value snapshot() {
    throw new IllegalStateException("too large for one value");
  }

  @Override
  public void restore(Value snapshot) {
    throw new IllegalStateException("too large for one value");
  }

  @Override
  public Iterator<Value> capture() {
    return Collections.nCopies(parts, PART).iterator();
  }

  @Override
  public void restore(Iterator<Value> all) {
    for (parts = 0; all.hasNext(); parts++) {
      assertThat(all.next()).isSameAs(PART);
    }
  }
}
