package org.remora.crash.hybrid;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.HybridSequence.Entry;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Seeds;

/**
 * Three processes offer votes to one memory, in random order, with restarts and unknown outcomes.
 * The word must always point to its vote, and each tag must have one vote.
 */
class VoteCellTest {
  private static final int WRITERS = 3;
  private static final int REGISTER_BITS = 15;

  private static final class World {
    final SplittableRandom random;
    final HybridRules rules;
    final VoteCell[] cells = new VoteCell[WRITERS];
    final Map<Integer, Value> registers = new HashMap<>();
    final Map<Long, Vote> cast = new HashMap<>();

    /** By writer, its operation in flight. It is told whether it takes effect and is answered. */
    final Map<Integer, Consumer<Outcome>> pending = new TreeMap<>();

    long word;
    long ids;
    final int capacity;
    final Map<Integer, Long> seats = new HashMap<>();
    @Nullable String wrong;

    World(long seed, HybridRules rules) {
      random = new SplittableRandom(seed);
      this.rules = rules;
      capacity = random.nextBoolean() ? WRITERS : 100_000;
      for (int writer = 0; writer < WRITERS; writer++) {
        restart(writer);
      }
    }

    void restart(int writer) {
      pending.remove(writer);
      cells[writer] =
          new VoteCell(
              memory(writer),
              VoteRegions.of(0, capacity),
              writer + 1,
              rules,
              vote -> wrong = vote.equals(cast.get(vote.tag())) ? wrong : "never cast: " + vote);
    }

    boolean takesEffect(Outcome outcome) {
      return outcome == Outcome.ACK || random.nextBoolean();
    }

    ForwardingMemory memory(int writer) {
      return new ForwardingMemory(SimWorld.of(1, 1).build().process(1).memory(1)) {
        @Override
        public void read(Region region, int register, ReadCompletion done) {
          pending.put(
              writer,
              how ->
                  done.completed(
                      how,
                      region.registers() == 1
                          ? Value.ofWord(word)
                          : registers.getOrDefault(register, Value.BOTTOM)));
        }

        @Override
        public void write(Region region, int register, Value value, Completion done) {
          pending.put(
              writer,
              how -> {
                if (takesEffect(how)) {
                  registers.put(register, value);
                }
                done.completed(how);
              });
        }

        @Override
        public void compareAndSwap(
            Region region, int register, long old, long next, WordCompletion done) {
          pending.put(
              writer,
              how -> {
                if (region.registers() > 1) {
                  long owner = seats.getOrDefault(register, 0L);
                  seats.put(register, owner == old && takesEffect(how) ? next : owner);
                  done.completed(how, how == Outcome.ACK ? owner : 0);
                  return;
                }
                long before = word;
                if (before == old && takesEffect(how)) {
                  word = next;
                  wrong = cast.put(tag(), pointedTo()) == null ? wrong : "a second vote";
                }
                done.completed(how, how == Outcome.ACK ? before : 0);
              });
        }
      };
    }

    long tag() {
      return (int) (word >>> REGISTER_BITS);
    }

    Vote pointedTo() {
      return Vote.take(new ValueReader(registers.get((int) (word & ((1 << REGISTER_BITS) - 1)))));
    }

    @Nullable String run() {
      for (int step = 0; step < 300 && wrong == null; step++) {
        int writer = random.nextInt(WRITERS);
        int kind = random.nextInt(20);
        if (kind == 0) {
          restart(writer);
        } else if (kind == 1) {
          cells[writer].refresh();
        } else if (kind < 6) {
          Entry previous = new Entry(0, 0, 0, Value.BOTTOM);
          cells[writer].offer(
              new Vote(
                  0,
                  List.of(previous),
                  step / 8 + random.nextInt(3),
                  false,
                  new Entry(1, 0, ++ids, Value.EMPTY)));
        } else if (pending.containsKey(writer)) {
          pending.remove(writer).accept(kind < 9 ? Outcome.UNKNOWN : Outcome.ACK);
        }
        if (word != 0 && !pointedTo().equals(cast.get(tag()))) {
          wrong = "the word has lost its vote";
        }
      }
      return wrong != null || cast.size() > 3 ? wrong : "hardly any vote was cast";
    }
  }

  private static List<String> violations(long first, HybridRules rules) {
    return LongStream.range(first, first + 300)
        .mapToObj(seed -> new World(seed, rules).run())
        .filter(why -> why != null)
        .toList();
  }

  @Test
  void aNodeCastsOneVoteInEachPhase() {
    assertThat(violations(Seeds.SEED, HybridRules.KEPT)).isEmpty();
  }

  static Stream<Named<HybridRules>> mutations() {
    return Stream.of(
        Named.of(
            "overwrite later votes",
            new HybridRules() {
              @Override
              public boolean replacesVote(long tagInCell, long offered) {
                return offered != tagInCell;
              }
            }),
        Named.of(
            "share seats",
            new HybridRules() {
              @Override
              public boolean keepsSeatsApart() {
                return false;
              }
            }),
        Named.of(
            "one register",
            new HybridRules() {
              @Override
              public boolean alternatesRegisters() {
                return false;
              }
            }),
        Named.of(
            "believe any register",
            new HybridRules() {
              @Override
              public boolean checksRegisters() {
                return false;
              }
            }),
        Named.of(
            "forget unknown swaps",
            new HybridRules() {
              @Override
              public boolean readsAfterUnknownSwaps() {
                return false;
              }
            }));
  }

  @ParameterizedTest
  @MethodSource("mutations")
  void aBrokenRuleIsFound(HybridRules broken) {
    assertThat(violations(1, broken)).anyMatch(why -> !why.startsWith("hardly"));
  }
}
