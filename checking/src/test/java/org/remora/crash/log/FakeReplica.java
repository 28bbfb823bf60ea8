package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.context.RingPadding;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Replica 1 of three, for the test of one part of the log. It has simulated memories and timers,
 * and records the messages that the part sends. A test adds the methods of the part's {@code
 * Owner}.
 */
public class FakeReplica implements LogContext {
  /** The receiver of a broadcast. */
  public static final int ALL = 0;

  public record Sent(int to, LogMessage message) {}

  public final SimWorld world = SimWorld.of(3, 3).build();
  public final List<Sent> sent = new ArrayList<>();
  public long decided;
  private final LogSettings settings = LogWorld.quiet(8, 2);
  private final RingPadding padding = new RingPadding();
  private final Layout layout = new Layout(settings, 3);

  public FakeReplica() {
    world.defineEverywhere(layout.region);
  }

  /** The batch of one command, the first of session 1. */
  public static Value batch(String command) {
    return Command.encodeAll(List.of(new Command(Command.Kind.APPLY, 1, 1, 1, Value.of(command))));
  }

  /** Runs a step on the event loop, and then the world for this many delays. */
  public final void run(long delays, Runnable step) {
    boolean[] over = {false};
    process().execute(step);
    after(delays * Clock.DELAY_NANOS, () -> over[0] = true);
    world.run(() -> over[0], 1_000_000);
  }

  @Override
  public ProcessContext process() {
    return world.process(1);
  }

  @Override
  public LogRules rules() {
    return LogRules.KEPT;
  }

  @Override
  public LogSettings settings() {
    return settings;
  }

  @Override
  public RingPadding padding() {
    return padding;
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public long decided() {
    return decided;
  }

  @Override
  public Configuration configuration() {
    return ReplicatedLog.everybody(3, 3);
  }

  @Override
  public ReplicaListener listener() {
    return new ReplicaListener() {};
  }

  @Override
  public Clock.Timer after(long nanos, Runnable task) {
    return process().clock().after(nanos, task);
  }

  @Override
  public void send(int to, LogMessage message) {
    sent.add(new Sent(to, message));
  }

  @Override
  public void broadcast(LogMessage message) {
    send(ALL, message);
  }

  @Override
  public boolean isClosed() {
    return false;
  }

  @Override
  public void leave(String why, @Nullable Throwable cause) {
    throw new AssertionError(why, cause);
  }
}
