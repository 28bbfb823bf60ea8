package org.remora.tests.explore;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Program;

/**
 * A process that crashes when a timer expires, and restarts without its state. The new run does not
 * receive the completions and timers of the previous one, but it does receive messages that were
 * sent to that one. As the log requires, it starts only when all memory operations of the previous
 * run have ended.
 */
final class StartsAgain {
  /** No life draws a number that another has drawn. */
  private static final long DRAWN_IN_A_LIFE = 1_000;

  private final ProcessContext process;
  private final Program program;
  private final Consumer<Value> decide;
  private Life life;

  private StartsAgain(ProcessContext process, Program program, Consumer<Value> decide) {
    this.process = process;
    this.program = program;
    this.decide = decide;
    life = new Life(process, 0);
  }

  /** The same program, where process {@code restarting} crashes once, and starts again. */
  static Program once(int restarting, Program program) {
    return (process, decide) -> {
      if (process.self() == restarting) {
        new StartsAgain(process, program, decide).begin();
      } else {
        program.start(process, decide);
      }
    };
  }

  private void begin() {
    process.clock().after(1, () -> life.end(this::again));
    program.start(life, decide);
  }

  private void again() {
    life = new Life(process, 1);
    program.start(life, decide);
  }

  /** One run of the process, from its start to its crash. */
  private static final class Life extends ForwardingProcess implements Clock, Coin {
    private final int number;
    private final Set<Alarm> alarms = new LinkedHashSet<>();
    private int inFlight;
    private boolean over;
    private @Nullable Runnable next;

    Life(ProcessContext process, int number) {
      super(process);
      this.number = number;
    }

    void end(Runnable then) {
      over = true;
      List.copyOf(alarms).forEach(Alarm::cancel);
      next = then;
      goOn();
    }

    private void goOn() {
      Runnable then = next;
      if (inFlight == 0 && then != null) {
        next = null;
        then.run();
      }
    }

    /** Handles the end of an operation: runs its callback, unless this run has crashed. */
    private void ended(Runnable awaits) {
      inFlight--;
      if (over) {
        goOn();
      } else {
        awaits.run();
      }
    }

    @Override
    public Memory memory(int memoryNumber) {
      return new Way(process.memory(memoryNumber));
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = process.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          links.send(to, message);
        }

        @Override
        public void broadcast(Value message) {
          links.broadcast(message);
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive((from, message) -> {
            if (!over) {
              receiver.received(from, message);
            }
          });
        }
      };
    }

    @Override
    public Clock clock() {
      return this;
    }

    @Override
    public long now() {
      return process.clock().now();
    }

    @Override
    public Timer after(long delayNanos, Runnable expiry) {
      Alarm alarm = new Alarm(expiry);
      alarms.add(alarm);
      alarm.timer = process.clock().after(delayNanos, alarm);
      return alarm;
    }

    @Override
    public Coin coin() {
      return this;
    }

    @Override
    public boolean flip() {
      return process.coin().flip();
    }

    @Override
    public long below(long bound) {
      return Math.min(number * DRAWN_IN_A_LIFE, bound - 1);
    }

    /** A timer of this run, which ends with it. */
    private final class Alarm implements Timer, Runnable {
      private final Runnable expiry;
      private @Nullable Timer timer;

      Alarm(Runnable expiry) {
        this.expiry = expiry;
      }

      @Override
      public void run() {
        alarms.remove(this);
        expiry.run();
      }

      @Override
      public void cancel() {
        if (alarms.remove(this)) {
          Objects.requireNonNull(timer).cancel();
        }
      }
    }

    /** A connection of this run to a memory, which delivers completions only until the crash. */
    private final class Way extends ForwardingMemory {
      Way(Memory memory) {
        super(memory);
      }

      @Override
      public void readRange(Region region, int first, int count, RangeCompletion completion) {
        inFlight++;
        memory.readRange(
            region,
            first,
            count,
            (outcome, values) -> ended(() -> completion.completed(outcome, values)));
      }

      @Override
      public void write(Region region, int register, Value value, Completion completion) {
        inFlight++;
        memory.write(
            region, register, value, outcome -> ended(() -> completion.completed(outcome)));
      }

      @Override
      public void changePermission(Region region, Permission permission, Completion completion) {
        inFlight++;
        memory.changePermission(
            region, permission, outcome -> ended(() -> completion.completed(outcome)));
      }
    }
  }
}
