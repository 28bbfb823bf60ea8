package org.remora.subjects;

import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.remora.bench.Digest;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Wraps the benchmark's {@link Digest} as a state machine for Remora's log.
 *
 * @param ballast parts of the state that never change, and make its snapshots large
 */
public record DigestMachine(Digest digest, List<Value> ballast) implements StateMachine {
  /** A machine without ballast. */
  public DigestMachine(Digest digest) {
    this(digest, List.of());
  }

  @Override
  public Iterator<Value> capture() {
    return Stream.concat(Stream.of(snapshot()), ballast.stream()).iterator();
  }

  @Override
  public void restore(Iterator<Value> parts) {
    if (ballast.isEmpty()) {
      StateMachine.super.restore(parts);
    } else {
      restore(parts.next());
      parts.forEachRemaining(same -> {});
    }
  }

  @Override
  public Value apply(long index, Value command) {
    return Value.ofWord(digest.apply(command.toBytes()));
  }

  @Override
  public Value query(Value question) {
    return Value.ofWord(digest.seen().hash());
  }

  @Override
  public Value snapshot() {
    Digest.Seen seen = digest.seen();
    return new ValueWriter(2 * Long.BYTES).putLong(seen.count()).putLong(seen.hash()).toValue();
  }

  @Override
  public void restore(Value snapshot) {
    ValueReader reader = new ValueReader(snapshot);
    digest.restore(new Digest.Seen(reader.takeLong(), reader.takeLong()));
  }
}
