package org.remora.group.service;

import java.time.Instant;
import java.util.Random;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Records the answers that a command gets from its context, or plays them back. A command that runs
 * again then changes the state as it did before, but emits no event and sets no timer.
 */
public final class TapedContext implements Context {
  /** Null while the tape is played back. */
  private final @Nullable CommandContext live;

  private final Origin origin;
  private final ValueWriter recorded = new ValueWriter();
  private final ValueReader played;
  private @Nullable Random random;

  /** False once the context has thrown, which no tape repeats. */
  boolean isComplete = true;

  TapedContext(CommandContext live) {
    this.live = live;
    origin = live.origin();
    played = new ValueReader(Value.EMPTY);
  }

  TapedContext(Value tape, Origin origin) {
    live = null;
    this.origin = origin;
    played = new ValueReader(tape);
  }

  Value tape() {
    return recorded.toValue();
  }

  private long ask(ToLongFunction<CommandContext> question) {
    if (live == null) {
      return played.takeLong();
    }
    try {
      long answer = question.applyAsLong(live);
      recorded.putLong(answer);
      return answer;
    } catch (RuntimeException refused) {
      isComplete = false;
      throw refused;
    }
  }

  @Override
  public Instant now() {
    return Instant.ofEpochMilli(ask(context -> context.now().toEpochMilli()));
  }

  @Override
  public Random random() {
    if (random == null) {
      random = new Random(ask(CommandContext::seed));
    }
    return random;
  }

  @Override
  public UUID newId() {
    if (live == null) {
      return new UUID(played.takeLong(), played.takeLong());
    }
    UUID id = live.newId();
    recorded.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    return id;
  }

  @Override
  public long position() {
    return ask(Context::position);
  }

  @Override
  public int version() {
    return (int) ask(Context::version);
  }

  @Override
  public Origin origin() {
    return origin;
  }

  @Override
  public long emit(Object event) {
    return ask(context -> context.emit(event));
  }

  @Override
  public void schedule(String key, Instant time, Command<?, ?> command) {
    var _ =
        ask(context -> {
          context.schedule(key, time, command);
          return 0;
        });
  }

  @Override
  public boolean cancel(String key) {
    return ask(context -> context.cancel(key) ? 1 : 0) == 1;
  }
}
