package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * The process as one copy of the algorithm sees it. A copy belongs to one side, and runs under the
 * liar's own number or under that of a correct process. It stops when it throws, and when the
 * network ends unless its {@link RepeatingLiar} goes on; the liar's other copies go on.
 */
final class Copy extends ForwardingProcess {
  /** Limit on the steps in the role of another process. There may be dozens of such copies. */
  private static final int STEPS_OF_ROLE_MAX = 200;

  /** The most tasks of a copy that wait to run; further ones are dropped. */
  private static final int QUEUED_MAX = 1_000;

  final Liar liar;
  final int side;
  private final int role;

  /** The correct processes that the liar plays. */
  final List<Integer> roles;

  private final Map<Integer, Channel> channels = new HashMap<>();
  private long stepsLeft;
  private int queued;

  Copy(Liar liar, int side, int role, List<Integer> roles) {
    super(liar.process);
    this.liar = liar;
    this.side = side;
    this.role = role;
    this.roles = roles;
    stepsLeft = isOwn() ? Long.MAX_VALUE : STEPS_OF_ROLE_MAX;
  }

  boolean hearsAll() {
    return liar.reordering != null && liar.reordering.hearsAll(this);
  }

  boolean isOwn() {
    return role == process.self();
  }

  /** Runs a step of the algorithm, unless this copy has stopped. */
  void guarded(Runnable step) {
    if (liar.reordering == null) {
      take(step);
    } else {
      liar.reordering.step(this, () -> take(step));
    }
  }

  private void take(Runnable step) {
    if (stepsLeft-- > 0
        && (!liar.coalition.network.hasEnded()
            || (liar.forger != null && liar.forger.grantsStep()))) {
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        // A liar that throws counts as crashed. Its copies see what no correct process would.
        stepsLeft = 0;
        liar.coalition.network.threw(liar.self(), e);
      }
    }
  }

  void receive(int channel, int from, Value message) {
    Runnable arrival = () -> channels.computeIfAbsent(channel, Channel::new).receive(from, message);
    if (liar.reordering == null || from == role) {
      arrival.run();
    } else {
      liar.reordering.receive(this, from, message, liar.text(channel, message), arrival);
    }
  }

  /** The phases of several copies would only confuse the reader of a trace. */
  @Override
  public void mark(String text) {}

  @Override
  public int self() {
    return role;
  }

  @Override
  public void execute(Runnable task) {
    // Copies of two liars can answer each other without end, with many tasks for each message. Such
    // a backlog would use up the events that the correct processes need to terminate.
    if (queued < QUEUED_MAX) {
      queued++;
      process.execute(() -> {
        queued--;
        guarded(task);
      });
    }
  }

  @Override
  public Clock clock() {
    return new Clock() {
      @Override
      public long now() {
        return process.clock().now();
      }

      @Override
      public Timer after(long delayNanos, Runnable expiry) {
        return process.clock().after(delayNanos, () -> guarded(expiry));
      }
    };
  }

  /** Accepts the liar's signature in the name of its roles, so that it builds proofs of them. */
  @Override
  public Signer signer() {
    Signer real = process.signer();
    return new Signer() {
      @Override
      public Value sign(Value message) {
        return liar.tweaks.sign(message);
      }

      @Override
      public boolean verify(int signer, Value message, Value signature) {
        return real.verify(signer, message, signature)
            || (roles.contains(signer) && real.verify(process.self(), message, signature));
      }

      @Override
      public Value group() {
        return real.group();
      }

      @Override
      public Value key() {
        return real.key();
      }

      @Override
      public Value key(int signer) {
        return real.key(signer);
      }

      @Override
      public boolean verifyWith(Value key, Value message, Value signature) {
        return real.verifyWith(key, message, signature);
      }
    };
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    liar.open(channel, notation);
    return channels.computeIfAbsent(channel, Channel::new);
  }

  @Override
  public Memory memory(int number) {
    return new View(process.memory(number));
  }

  @Override
  public Memory memory(int number, long incarnation) {
    return new View(process.memory(number, incarnation));
  }

  private final class Channel implements Links {
    private final int number;
    private final List<Consumer<Receiver>> early = new ArrayList<>();
    private @Nullable Receiver receiver;

    Channel(int number) {
      this.number = number;
    }

    void receive(int from, Value message) {
      Receiver known = receiver;
      if (known == null) {
        early.add(later -> later.received(from, message));
      } else {
        guarded(() -> {
          liar.passOn(Copy.this, number, from, message);
          known.received(from, message);
        });
      }
    }

    @Override
    public void send(int to, Value message) {
      liar.send(Copy.this, to, to, number, message);
    }

    @Override
    public void broadcast(Value message) {
      liar.send(Copy.this, 1, processes(), number, message);
    }

    @Override
    public void onReceive(Receiver newReceiver) {
      receiver = newReceiver;
      early.forEach(message -> execute(() -> message.accept(newReceiver)));
      early.clear();
    }
  }

  private final class View extends ForwardingMemory {
    private final Stories stories = liar.coalition.stories;

    View(Memory memory) {
      super(memory);
    }

    @Override
    public Memory at(long epoch) {
      return new View(super.at(epoch));
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new View(next);
    }

    private Value seen(Outcome outcome, Region region, int register, Value real) {
      liar.remember(real);
      return outcome == Outcome.ACK ? stories.seen(side, number(), region, register, real) : real;
    }

    @Override
    public void read(Region region, int register, ReadCompletion completion) {
      memory.read(
          region,
          register,
          (outcome, value) ->
              guarded(() -> completion.completed(outcome, seen(outcome, region, register, value))));
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      memory.readRange(
          region,
          first,
          count,
          (outcome, values) -> {
            List<Value> seen =
                IntStream.range(0, values.size())
                    .mapToObj(i -> seen(outcome, region, first + i, values.get(i)))
                    .toList();
            guarded(() -> completion.completed(outcome, seen));
          });
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      Value changed = liar.written(region, register, value);
      Consumer<Completion> write =
          done ->
              stories.write(
                  Copy.this,
                  memory,
                  region,
                  register,
                  region.holds(changed) ? changed : value,
                  done);
      if (liar.reordering == null) {
        write.accept(outcome -> guarded(() -> completion.completed(outcome)));
      } else {
        // The copy goes on, so that its later steps can overtake this write.
        clock().after(2 * Clock.DELAY_NANOS, () -> completion.completed(Outcome.ACK));
        liar.reordering.send(
            Copy.this,
            -number(),
            value,
            () -> Outlet.quote(region.notation(), value) + " for " + Outlet.place(region, register),
            () -> write.accept(outcome -> {}));
      }
    }
  }
}
