package org.remora.checking.liars;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Replies;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * A Byzantine process with lasting habits, for tests. It chooses one {@link Habit} at random for
 * each receiver and kind of message, each memory and kind of operation, and each client and kind of
 * request. Most habits are correct, so that too few replicas have a reason to replace it.
 */
public final class Starver extends ForwardingProcess {
  private static final long FAR = 1L << 40;

  /** The shortest delay is the timeout, halved so many times. */
  private static final int HALVINGS_MAX = 10;

  private enum Act {
    PASS,
    DROP,
    DELAY,
    DAMAGE,
    JUNK
  }

  private record Habit(Act act, long nanos) {}

  private static final Habit CORRECT = new Habit(Act.PASS, 0);

  private final Config config;
  private final Map<String, Habit> habits = new TreeMap<>();
  private final Map<String, Long> choices = new TreeMap<>();
  private @Nullable Core core;

  /** The time at which the habits begin. Some liars first let the others rely on them. */
  private long onset = Long.MAX_VALUE;

  /** Wraps a process. Each habit is chosen when it is first needed, on the event loop. */
  public Starver(Config config, ProcessContext process) {
    super(process);
    this.config = config;
  }

  /** The process of a replica that runs on a {@code Starver}. */
  public static Starver of(Core liar) {
    return (Starver) liar.context.process();
  }

  /**
   * Begins to write into the ring. Returns a step that wishes for later epochs at single memories.
   */
  public Runnable begin(Core liar) {
    core = liar;
    return () -> {
      for (int memory = 1; memory <= memories(); memory++) {
        if (choice("wishes at " + memory, 6) == 0) {
          long later = liar.status.epoch() + (choice("wishes far", 2) == 0 ? 1 : FAR);
          process.memory(memory).wish(config.region(), later, (outcome, epoch) -> {});
        }
      }
    };
  }

  private long choice(String subject, int bound) {
    return choices.computeIfAbsent(subject, key -> coin().below(bound));
  }

  /** The first faulty one of the habits for both, for the whole target, and for the whole kind. */
  private Habit habit(String target, String kind) {
    if (onset == Long.MAX_VALUE) {
      onset = clock().now() + choice("onset", 2) * config.patienceNanos();
    }
    if (clock().now() < onset) {
      return CORRECT;
    }
    int rarity = target.startsWith("client") ? 3 : 4 << choice("rarity", 3);
    for (String subject : List.of(target + " " + kind, target, kind)) {
      Habit habit =
          habits.computeIfAbsent(subject, key -> coin().below(rarity) == 0 ? faulty() : CORRECT);
      if (habit.act != Act.PASS) {
        return habit;
      }
    }
    return CORRECT;
  }

  private Habit faulty() {
    List<Act> acts =
        List.of(Act.DROP, Act.DROP, Act.DELAY, Act.DELAY, Act.DELAY, Act.DAMAGE, Act.JUNK);
    long least = Math.max(1, config.patienceNanos() >> (1 + coin().below(HALVINGS_MAX)));
    return new Habit(acts.get((int) coin().below(acts.size())), least + coin().below(least));
  }

  private void treat(Habit habit, Value value, Supplier<Value> junk, Consumer<Value> send) {
    switch (habit.act) {
      case PASS -> send.accept(value);
      case DROP -> {}
      case DELAY -> clock().after(habit.nanos, () -> send.accept(value));
      case DAMAGE -> send.accept(damaged(value));
      case JUNK -> send.accept(junk.get());
    }
  }

  private Value damaged(Value value) {
    byte[] bytes = value.toBytes();
    if (bytes.length > 0) {
      bytes[(int) coin().below(bytes.length)] ^= 1;
    }
    return Value.of(bytes);
  }

  /** Answers a client or learner, on the event loop. */
  public void answer(Core liar, Value bytes, CompletableFuture<Value> answer) {
    Poll poll = Poll.isPoll(bytes) ? Poll.decode(bytes) : null;
    Request request = Request.decode(poll == null ? bytes : poll.ticket());
    if (request == null) {
      liar.clients.received(bytes, answer);
      return;
    }
    String kind = request.number() == 0 ? "reads" : "commands";
    Habit out = habit("client " + request.client(), poll == null ? kind : "polls " + poll.kind());
    Reply lie = new Reply(Reply.Kind.RESULT, Value.of("a lie"));
    CompletableFuture<Value> correct = new CompletableFuture<>();
    var _ =
        correct.thenAccept(reply ->
            treat(
                out,
                reply,
                () -> Replies.of(config, 1, place -> lie, true).encode(),
                answer::complete));
    treat(
        habit("from " + request.client(), "arriving " + kind),
        bytes,
        () -> Value.EMPTY,
        taken -> liar.clients.received(taken, correct));
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    Links links = process.links(channel, notation);
    if (channel == ReleaseExchange.channel(0)) {
      return links;
    }
    return new Links() {
      @Override
      public void send(int to, Value bytes) {
        Message message = Objects.requireNonNull(Message.decode(bytes));
        Habit habit = to == self() ? CORRECT : habit("replica " + to, message.kind().name());
        treat(habit, bytes, () -> junk(message), sent -> links.send(to, sent));
      }

      @Override
      public void broadcast(Value message) {
        for (int to = 1; to <= processes(); to++) {
          send(to, message);
        }
      }

      @Override
      public void onReceive(Receiver receiver) {
        links.onReceive((from, bytes) -> {
          Message message = Message.decode(bytes);
          boolean isRequest = message != null && message.kind() == Message.Kind.REQUEST;
          Habit habit = isRequest ? habit("from " + from, "arriving requests") : CORRECT;
          treat(habit, bytes, () -> Value.EMPTY, taken -> receiver.received(from, taken));
        });
      }
    };
  }

  /** A well-formed message with other contents. */
  private Value junk(Message real) {
    return new Message(
            real.kind(),
            real.epoch(),
            real.index() + choice("shift", 2),
            real.hash(),
            damaged(real.body()),
            damaged(real.signature()))
        .encode();
  }

  @Override
  public Memory memory(int number) {
    return new Treated(process.memory(number));
  }

  private final class Treated extends ForwardingMemory {
    Treated(Memory memory) {
      super(memory);
    }

    @Override
    public Memory at(long epoch) {
      return new Treated(super.at(epoch));
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new Treated(next);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      Habit habit = habit("memory " + number(), config.isMark(register) ? "marks" : "entries");
      if (habit.act == Act.PASS) {
        memory.write(region, register, value, completion);
      } else {
        treat(
            habit,
            value,
            () -> Value.ofWord(FAR),
            sent -> memory.write(region, register, sent, outcome -> {}));
        execute(() -> completion.completed(Outcome.ACK));
      }
      RingEntry real = config.isMark(register) ? null : RingEntry.decode(value);
      if (real != null
          && core != null
          && choice("plants", 2) == 0
          && choice("plants at " + number(), 4) > 0) {
        memory.write(
            region,
            config.ringRegister(self(), real.index() + 1),
            unproposed(core, real),
            outcome -> {});
      }
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      Habit habit = habit("memory " + number(), "wishes");
      if (habit.act == Act.DELAY) {
        clock().after(habit.nanos, () -> memory.wish(region, epoch, completion));
      } else {
        memory.wish(region, habit.act == Act.PASS ? epoch : 0, completion);
      }
    }
  }

  /** An entry for the register after a real one: the next or a far one, signed or not. */
  private Value unproposed(Core liar, RingEntry real) {
    long index = real.index() + 1 + choice("plants far", 2) * FAR * config.ring();
    Value entry = new Entry(self(), List.of()).encode();
    Node last = Objects.requireNonNullElse(liar.epoch().lastSigned(), liar.history.decided());
    LogHead head =
        new LogHead(real.epoch(), index, History.hash(last.upTo(real.index()).hash, entry));
    Value signature = choice("signs", 3) == 0 ? Value.EMPTY : liar.context.proofs().sign(head);
    Value hash = config.trustsMemories() ? Value.EMPTY : head.hash();
    return new RingEntry(real.epoch(), index, entry, signature, hash).encode();
  }

  /** The faulty habits and the choices so far. */
  @Override
  public String toString() {
    return habits.entrySet().stream()
            .filter(each -> each.getValue().act != Act.PASS)
            .map(each ->
                each.getKey()
                    + ": "
                    + each.getValue().act
                    + (each.getValue().act == Act.DELAY ? " " + each.getValue().nanos : ""))
            .toList()
        + " "
        + choices;
  }
}
