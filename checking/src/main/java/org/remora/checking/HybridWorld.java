package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.crash.Mutation;
import org.remora.crash.Consensus;
import org.remora.crash.HybridInstance;
import org.remora.crash.Instance;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Adversary;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;

/**
 * Small systems (worlds) in which the explorer, a model checker, tries all executions of Hybrid
 * Ben-Or, a randomised consensus algorithm. Each process has a memory with the same number as the
 * process. A graph says which processes share memory. Neighbours in that graph agree with each
 * other by compare-and-swap on a machine word in a memory. Each world has a limit of either one or
 * two rounds. A process gives up if it has not decided within that limit.
 *
 * <p>The algorithm flips coins between rounds, and an adversary controls them. With at most two
 * rounds, only one flip of each coin matters: the flip after the first round. A world uses one of
 * two kinds of coin. A fixed coin always shows the same side. A switching coin shows one side until
 * a timer expires, and the other side afterwards. The timer only serves to make the explorer
 * branch: it tries the flip both before and after the timer expires, and so tries both sides. One
 * world with switching coins therefore covers all outcomes of the flips.
 *
 * <p>The algorithm's own timers split the votes of a phase into several messages, which multiplies
 * the states. So a world names the processes whose timers may expire. The others wait for all their
 * memories.
 */
public final class HybridWorld {
  /** The two timers of the algorithm differ in their delays. The explorer's clock stands still. */
  private static final long GATHERING = 1;

  private static final long ANNOUNCEMENT = 2;
  private static final Instance INSTANCE =
      new Instance(1, 64, new Instance.Timing(1, 1, GATHERING, ANNOUNCEMENT));

  private HybridWorld() {}

  /**
   * Creates the explorer of a world in which every process waits for all its memories.
   *
   * @param graph the graph along whose edges processes share memory
   * @param inputs the proposals of processes 1, 2, …: {@code a} or {@code b}; {@code -} for a
   *     process that has crashed before the start
   * @param coins the value with which processes 1, 2, … continue after a coin flip: {@code =} for
   *     their own proposal, {@code /} for the other value if they know it, {@code ?} for either
   * @param mutation a safety rule to break; null for none
   */
  public static Explorer explorer(
      Neighbourhoods graph, String inputs, String coins, int rounds, @Nullable Mutation mutation) {
    return explorer(graph, inputs, coins, ".".repeat(inputs.length()), rounds, mutation);
  }

  /**
   * Creates the explorer of a world with timers or emptied memories. The other parameters are as
   * above.
   *
   * @param troubles for processes 1, 2, …: {@code g} if it may send gathered votes before all its
   *     memories have answered, {@code v} if it may announce its value without a vote, {@code e} if
   *     it is offered an emptied successor of each memory, {@code .} for none of these
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its exceptions reach the program
  public static Explorer explorer(
      Neighbourhoods graph,
      String inputs,
      String coins,
      String troubles,
      int rounds,
      @Nullable Mutation mutation) {
    HybridInstance instance = HybridInstance.of(INSTANCE, graph).withRounds(rounds);
    int processes = graph.processes();
    List<Integer> crashed =
        IntStream.rangeClosed(1, processes)
            .filter(p -> inputs.charAt(p - 1) == '-')
            .boxed()
            .toList();
    List<Value> values =
        IntStream.rangeClosed(1, processes)
            .filter(p -> !crashed.contains(p))
            .mapToObj(p -> input(inputs, p))
            .distinct()
            .toList();
    List<Property> properties = new ArrayList<>();
    properties.add(Property.agreement());
    properties.add(Property.validity(values));
    values.forEach(value -> properties.add(Property.sometimesDecided(value)));
    return Explorer.of(
            processes,
            troubles.indexOf('e') < 0 ? processes : 2 * processes,
            (process, decide) -> {
              int self = process.self();
              ProcessContext flipping =
                  new Flipping(process, coins.charAt(self - 1), troubles.charAt(self - 1));
              Consensus part =
                  mutation == null ? instance.join(flipping) : mutation.join(instance, flipping);
              part.propose(input(inputs, self)).thenAccept(decide);
            })
        // All memories of an explored world have the same regions. So here every process may access
        // them, but only the neighbours do, and permissions never change.
        .regions(
            HybridInstance.of(INSTANCE, Neighbourhoods.complete(processes))
                .withRounds(rounds)
                .regions(1))
        .expiriesUnbounded()
        .adversary(Adversary.of(crashed.toArray(Integer[]::new)))
        .properties(properties);
  }

  private static Value input(String inputs, int process) {
    return Value.of(inputs.substring(process - 1, process));
  }

  /**
   * A process whose coin, timers and memories the world controls. The coin selects a value by the
   * order in which the process learned of them. Its own value is the first, since all processes
   * propose before any message arrives.
   */
  private static final class Flipping extends ForwardingProcess implements Coin, Clock {
    private final long expiring;
    private final boolean emptied;
    private boolean side;

    Flipping(ProcessContext process, char coin, char trouble) {
      super(process);
      expiring = trouble == 'g' ? GATHERING : trouble == 'v' ? ANNOUNCEMENT : 0;
      emptied = trouble == 'e';
      side = coin == '/';
      if (coin == '?') {
        process.clock().after(1, () -> side = true);
      }
    }

    @Override
    public int memories() {
      return processes();
    }

    /** With n processes, memory n + q of the world stands for the second incarnation of q. */
    @Override
    public Memory memory(int number) {
      return emptied
          ? new Incarnation(
              super.memory(number),
              number,
              new Incarnation(super.memory(processes() + number), number, null))
          : super.memory(number);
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
      return delayNanos == expiring ? super.clock().after(delayNanos, expiry) : () -> {};
    }

    @Override
    public Coin coin() {
      return this;
    }

    @Override
    public boolean flip() {
      return side;
    }

    @Override
    public long below(long bound) {
      return side ? bound - 1 : 0;
    }
  }

  private static final class Incarnation extends ForwardingMemory {
    private final int number;
    private final @Nullable Memory next;

    Incarnation(Memory memory, int number, @Nullable Memory next) {
      super(memory);
      this.number = number;
      this.next = next;
    }

    @Override
    public int number() {
      return number;
    }

    @Override
    public @Nullable Memory successor() {
      return next;
    }
  }
}
