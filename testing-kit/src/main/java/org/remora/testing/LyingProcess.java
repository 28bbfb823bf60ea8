package org.remora.testing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * A process that alters its writes and messages before they are sent. The process runs the
 * algorithm unchanged, but the other processes see the altered values. Use this class to write a
 * Byzantine {@link Behaviour}, and call it only from the process's event loop.
 */
public final class LyingProcess extends ForwardingProcess {
  private final Lie lie;
  private final Inbox inbox;
  private final Map<Integer, Links> channels = new HashMap<>();

  /** Wraps {@code process}; {@code lie} alters what it writes and sends. */
  public LyingProcess(ProcessContext process, Lie lie) {
    this(process, lie, new Inbox());
  }

  /** One of several instances on one process, which all receive its messages. */
  LyingProcess(ProcessContext process, Lie lie, Inbox inbox) {
    super(process);
    this.lie = Objects.requireNonNull(lie);
    this.inbox = inbox;
  }

  /** Replaces the values that a process writes and sends. */
  public interface Lie {
    /**
     * Returns the value to write in place of {@code value}. Null writes nothing, and so does a
     * value that the register cannot hold; the algorithm then gets an ACK all the same.
     */
    default @Nullable Value write(int memory, Region region, int register, Value value) {
      return value;
    }

    /** Returns the message to send in place of {@code message}; null sends nothing. */
    default @Nullable Value send(int to, Value message) {
      return message;
    }
  }

  /** Delivers the messages of a process to all instances of the algorithm on it. */
  static final class Inbox {
    private final Map<Integer, List<Links.Receiver>> receivers = new HashMap<>();

    void add(int channel, Links links, Links.Receiver receiver) {
      List<Links.Receiver> all = receivers.computeIfAbsent(channel, c -> new ArrayList<>());
      all.add(receiver);
      if (all.size() == 1) {
        links.onReceive(
            (from, message) -> List.copyOf(all).forEach(each -> each.received(from, message)));
      }
    }
  }

  @Override
  public Memory memory(int number) {
    return new LyingMemory(process.memory(number));
  }

  @Override
  public Memory memory(int number, long incarnation) {
    return new LyingMemory(process.memory(number, incarnation));
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return channels.computeIfAbsent(
        channel, c -> new LyingLinks(channel, process.links(channel, notation)));
  }

  private final class LyingLinks implements Links {
    private final int channel;
    private final Links links;

    LyingLinks(int channel, Links links) {
      this.channel = channel;
      this.links = links;
    }

    @Override
    public void send(int to, Value message) {
      Value sent = lie.send(to, message);
      if (sent != null) {
        links.send(to, sent);
      }
    }

    @Override
    public void broadcast(Value message) {
      for (int to = 1; to <= processes(); to++) {
        send(to, message);
      }
    }

    @Override
    public void onReceive(Receiver receiver) {
      inbox.add(channel, links, receiver);
    }
  }

  private final class LyingMemory extends ForwardingMemory {
    LyingMemory(Memory memory) {
      super(memory);
    }

    @Override
    public Memory at(long epoch) {
      return new LyingMemory(super.at(epoch));
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new LyingMemory(next);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      Value written = lie.write(number(), region, register, value);
      if (written == null || !region.holds(written)) {
        process.execute(() -> completion.completed(Outcome.ACK));
      } else {
        super.write(region, register, written, completion);
      }
    }
  }
}
