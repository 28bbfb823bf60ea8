package org.remora.byzantine.log;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.byzantine.log.ExploredLog.FewWishes;
import org.remora.byzantine.log.ExploredLog.FirstCommand;
import org.remora.byzantine.log.ExploredLog.Patient;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Program;
import org.remora.sim.explore.Property;

/**
 * Three replicas of the Byzantine log beside a lying machine, as a program of the explorer. Timers,
 * wishes and decisions are as in {@link ExploredLog}.
 *
 * <p>The last memory lies: it has no fence and keeps nothing, so each replica seems to be alone
 * there. The others are the explorer's. Replica 2 lies too, as twins with one key that pretend to
 * use the memories. One twin signs for replica 1 in epoch 1. The other denies that epoch, and leads
 * replica 3 in epoch 2 with a command of its own.
 *
 * <p>Replicas 1 and 3 each miss another correct memory, so that their quorums overlap least.
 *
 * @param memories the number of memories, with the lying one
 * @param tolerated how many lying memories the log expects
 * @param connected the replica that misses no memory; 0 for none
 */
record ExploredLiar(int memories, int tolerated, int connected, ByzantineLogRules rules)
    implements Program {
  private static final int LIAR = 2;

  private ByzantineLog log() {
    return ByzantineLog.of(0, 3).withRing(2).withEntryBytes(256).withLyingMemories(tolerated);
  }

  Explorer explorer() {
    return Explorer.of(3, memories - 1, this)
        .regions(List.of(log().region()))
        .replaces(LIAR)
        .unfenced()
        .properties(
            List.of(
                Property.agreement(),
                Property.sometimesDecided(Value.of("1")),
                Property.sometimesDecided(Value.of("2")),
                Property.sometimes(
                    "both correct replicas decide", decisions -> decisions.size() == 2)))
        .workers(1);
  }

  @Override
  public void start(ProcessContext process, Consumer<Value> decide) {
    int self = process.self();
    boolean late = self == 3 || process.earlierRuns() == EarlierRuns.SOME;
    if (self == LIAR && !late) {
      // After this wish, that of one correct replica moves a memory.
      for (int memory = 1; memory < memories; memory++) {
        process.memory(memory).wish(log().region(), 2, (outcome, epoch) -> {});
      }
    }
    ProcessContext sender =
        new MessageInterceptor(
            new Surroundings(process, late, this),
            (from, to, message, send) -> arrives(from, to, message) ? message : null);
    Core core =
        log().join(sender, new FirstCommand(self == LIAR ? value -> {} : decide), rules).core;
    if (self == (late ? LIAR : 1)) {
      Value command = Value.of(String.valueOf(self));
      process.execute(() -> core.requests.append(command, new CompletableFuture<>()));
    }
    if (late) {
      process.execute(() -> core.votes.want(2));
    }
  }

  /** Only messages to or from the liar arrive, and only those that a decision needs. */
  private static boolean arrives(int from, int to, Message message) {
    return (from == LIAR || to == LIAR)
        && switch (message.kind()) {
          case INPUT, START, SIGNED, WANT, HISTORY -> true;
          case PROPOSE -> from == LIAR;
          case WISH -> message.epoch() == 2;
          default -> false;
        };
  }

  /** The links and memories as one replica or twin sees them. */
  private static final class Surroundings extends Patient {
    /** Whether it takes part in epoch 2, and not in epoch 1. */
    private final boolean late;

    private final ExploredLiar world;

    Surroundings(ProcessContext process, boolean late, ExploredLiar world) {
      super(process);

      this.late = late;
      this.world = world;
    }

    @Override
    public EarlierRuns earlierRuns() {
      return EarlierRuns.NONE;
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = process.links(channel, notation);
      return self() == LIAR ? new OnePartner(links, late ? 3 : 1) : links;
    }

    @Override
    public int memories() {
      return world.memories;
    }

    @Override
    public Memory memory(int number) {
      Memory memory;
      if (number == world.memories || self() == LIAR) {
        memory = new Pretended(process.memory(1), number, process::execute);
      } else if (self() != world.connected && number == (late ? 1 : world.memories - 1)) {
        memory = new Pretended(process.memory(number), number, answer -> {}); // Never answers.
      } else {
        memory = new InOrder(process.memory(number), new ArrayDeque<>());
      }
      return new ForwardingMemory(new FewWishes(memory, 0)) {
        @Override
        public void wish(Region region, long epoch, WordCompletion completion) {
          if (late && epoch == 1) {
            execute(() -> completion.completed(Outcome.UNKNOWN, 0));
          } else {
            super.wish(region, epoch, completion);
          }
        }
      };
    }
  }

  /**
   * Sends one read or write at a time. Refusals are lost, because no timer would repeat the
   * operation. So is the news of an epoch that the replica has not wished for.
   */
  private static final class InOrder extends ForwardingMemory {
    private final Queue<Runnable> operations;

    InOrder(Memory memory, Queue<Runnable> operations) {
      super(memory);
      this.operations = operations;
    }

    @Override
    public Memory at(long epoch) {
      return new InOrder(memory.at(epoch), operations);
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      submit(() ->
          memory.readRange(
              region,
              first,
              count,
              (outcome, values) -> ended(outcome, () -> completion.completed(outcome, values))));
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      submit(() ->
          memory.write(
              region,
              register,
              value,
              outcome -> ended(outcome, () -> completion.completed(outcome))));
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      memory.wish(
          region,
          epoch,
          (outcome, reached) -> {
            if (epoch == 0 || reached <= epoch) {
              completion.completed(outcome, reached);
            }
          });
    }

    private void submit(Runnable operation) {
      operations.add(operation);
      if (operations.size() == 1) {
        operation.run();
      }
    }

    private void ended(Outcome outcome, Runnable completion) {
      operations.remove();
      if (!operations.isEmpty()) {
        operations.element().run();
      }
      if (outcome == Outcome.ACK) {
        completion.run();
      }
    }
  }

  /** A memory that grants every wish, acknowledges every write, and shows empty registers. */
  private static final class Pretended extends ForwardingMemory {
    private final int number;
    private final Executor answers;

    Pretended(Memory memory, int number, Executor answers) {
      super(memory);
      this.number = number;
      this.answers = answers;
    }

    @Override
    public int number() {
      return number;
    }

    @Override
    public Memory at(long epoch) {
      return this;
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      answers.execute(() -> completion.completed(Outcome.ACK, epoch));
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      answers.execute(
          () -> completion.completed(Outcome.ACK, Collections.nCopies(count, Value.BOTTOM)));
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      answers.execute(() -> completion.completed(Outcome.ACK));
    }
  }

  /** The links of a twin, which has nothing to do with the partner of the other twin. */
  private record OnePartner(Links links, int partner) implements Links {
    @Override
    public void send(int to, Value message) {
      if (to == partner) {
        links.send(to, message);
      }
    }

    @Override
    public void broadcast(Value message) {
      links.send(partner, message);
    }

    @Override
    public void onReceive(Receiver receiver) {
      links.onReceive((from, message) -> {
        if (from == partner) {
          receiver.received(from, message);
        }
      });
    }
  }
}
