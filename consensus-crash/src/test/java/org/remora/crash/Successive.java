package org.remora.crash;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Lets one simulated process play the processes that a node starts under successive plans. An
 * earlier one gets no more events, and its operations end before those of a later one begin.
 */
final class Successive {
  private final ProcessContext real;
  private final Map<Integer, Queue<Runnable>> lanes = new TreeMap<>();
  private int newest;

  /** Whether the next message is lost. */
  BooleanSupplier loses = () -> false;

  Successive(ProcessContext real) {
    this.real = real;
  }

  /** Stops the present process, and returns the next. */
  ProcessContext next() {
    return new Part(++newest);
  }

  private final class Part extends ForwardingProcess implements Clock {
    private final int number;

    Part(int number) {
      super(real);
      this.number = number;
    }

    private void whileNewest(Runnable task) {
      if (number == newest) {
        task.run();
      }
    }

    @Override
    public void execute(Runnable task) {
      process.execute(() -> whileNewest(task));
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
    public Timer after(long nanos, Runnable expiry) {
      return process.clock().after(nanos, () -> whileNewest(expiry));
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = process.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          if (!loses.getAsBoolean()) {
            whileNewest(() -> links.send(to, message));
          }
        }

        @Override
        public void broadcast(Value message) {
          whileNewest(() -> links.broadcast(message));
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive((from, message) -> whileNewest(() -> receiver.received(from, message)));
        }
      };
    }

    @Override
    public Memory memory(int node) {
      Queue<Runnable> lane = lanes.computeIfAbsent(node, any -> new ArrayDeque<>());
      Consumer<Runnable> submit =
          operation -> {
            lane.add(operation);
            if (lane.size() == 1) {
              operation.run();
            }
          };
      Consumer<Runnable> end =
          completion -> {
            lane.remove();
            if (!lane.isEmpty()) {
              lane.element().run();
            }
            whileNewest(completion);
          };
      return new ForwardingMemory(process.memory(node)) {
        @Override
        public void read(Region region, int register, ReadCompletion done) {
          submit.accept(() ->
              memory.read(
                  region, register, (how, value) -> end.accept(() -> done.completed(how, value))));
        }

        @Override
        public void write(Region region, int register, Value value, Completion done) {
          submit.accept(() ->
              memory.write(region, register, value, how -> end.accept(() -> done.completed(how))));
        }

        @Override
        public void compareAndSwap(
            Region region, int register, long old, long next, WordCompletion done) {
          submit.accept(() ->
              memory.compareAndSwap(
                  region,
                  register,
                  old,
                  next,
                  (how, word) -> end.accept(() -> done.completed(how, word))));
        }
      };
    }
  }
}
