package org.remora.byzantine.log;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Program;
import org.remora.sim.explore.Property;

/**
 * The replicas of the Byzantine log, as a program of the explorer. Replicas 1 and 2 lead epochs 1
 * and 2, and each appends its number. A replica decides the first command that it applies.
 *
 * <p>All replicas but the first vote for epoch 2 at any time, and the last one starts only then. To
 * keep the world small, some events never happen: the log's own timers do not expire, only the
 * messages that begin an epoch arrive, and a wish is not repeated once it has succeeded.
 */
record ExploredLog(int replicas, ByzantineLogRules rules) implements Program {
  private static final Set<Kind> BEGINNING = Set.of(Kind.INPUT, Kind.START, Kind.SIGNED);

  private ByzantineLog log() {
    return ByzantineLog.of(0, replicas).withRing(2).withEntryBytes(256);
  }

  Explorer explorer(int memories) {
    return Explorer.of(replicas, memories, this)
        .regions(List.of(log().region()))
        .properties(
            List.of(
                Property.agreement(),
                Property.sometimesDecided(Value.of("1")),
                Property.sometimesDecided(Value.of("2"))))
        .expiriesMax(1)
        .workers(1);
  }

  @Override
  public void start(ProcessContext process, Consumer<Value> decide) {
    if (process.self() == 1) {
      join(process, decide);
    } else if (process.self() == replicas) {
      process.clock().after(1, () -> vote(process, join(process, decide)));
    } else {
      Core core = join(process, decide);
      process.clock().after(1, () -> vote(process, core));
    }
  }

  private static void vote(ProcessContext process, Core core) {
    process.execute(() -> core.votes.want(2));
  }

  private Core join(ProcessContext process, Consumer<Value> decide) {
    ProcessContext patient = new Patient(process);
    Core core =
        log()
            .join(
                MessageInterceptor.only(patient, (to, kind) -> BEGINNING.contains(kind)),
                new FirstCommand(decide),
                rules)
            .core;
    if (process.self() <= 2) {
      Value command = Value.of(String.valueOf(process.self()));
      process.execute(() -> core.requests.append(command, new CompletableFuture<>()));
    }
    return core;
  }

  /** A process whose timers never expire. */
  static class Patient extends ForwardingProcess implements Clock {
    Patient(ProcessContext process) {
      super(process);
    }

    @Override
    public Memory memory(int number) {
      return new FewWishes(process.memory(number), self() == processes() ? 1 : 0);
    }

    @Override
    public Clock clock() {
      return this;
    }

    @Override
    public long now() {
      return 0;
    }

    @Override
    public Timer after(long delayNanos, Runnable expiry) {
      return () -> {};
    }
  }

  /** Sends one wish for each epoch after {@code wished}, and repeats it until it has succeeded. */
  static final class FewWishes extends ForwardingMemory {
    private long wished;

    FewWishes(Memory memory, long wished) {
      super(memory);
      this.wished = wished;
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      if (epoch == 0 || epoch > wished) { // A wish for 0 only asks for the epoch.
        wished = Math.max(wished, epoch);
        repeat(region, epoch, completion);
      }
    }

    private void repeat(Region region, long epoch, WordCompletion completion) {
      memory.wish(
          region,
          epoch,
          (outcome, reached) -> {
            if (reached < epoch) {
              repeat(region, epoch, completion);
            } else {
              completion.completed(outcome, reached);
            }
          });
    }
  }

  static final class FirstCommand implements StateMachine {
    private final Consumer<Value> decide;
    private boolean decided;

    FirstCommand(Consumer<Value> decide) {
      this.decide = decide;
    }

    @Override
    public Value apply(long index, Value command) {
      if (!decided) {
        decided = true;
        decide.accept(command);
      }
      return Value.EMPTY;
    }

    @Override
    public Value query(Value question) {
      throw new UnsupportedOperationException("these worlds have no reads");
    }

    @Override
    public Value snapshot() {
      throw new UnsupportedOperationException("these worlds end before the first checkpoint");
    }

    @Override
    public void restore(Value snapshot) {
      throw new UnsupportedOperationException("these worlds end before the first checkpoint");
    }
  }
}
