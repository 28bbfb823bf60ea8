package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.LearningReplica;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LogWorld;
import org.remora.crash.log.StatefulReplica;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.sim.SlowArchive;

/**
 * Tests the replicated state and its copy on disk without a whole replica. Each nested class stands
 * in for the owner of a part.
 */
class StatePartsTest {
  @Nested
  class OfStatePersister extends LearningReplica implements StatePersister.Owner {
    @Override
    public void diskChanged() {}

    private final List<Integer> limits = new ArrayList<>();
    private LogSettings sizes = LogWorld.quiet(64, 2);
    private boolean lacksData;
    private boolean isIncomplete;
    private final Archive archive =
        new SlowArchive(bound -> bound - 1) {
          @Override
          public void gatherAtMost(int records) {
            limits.add(records);
          }

          @Override
          public void markIncomplete(boolean incomplete) {
            isIncomplete = incomplete;
          }
        };

    /** The leader would wait for a follower whose archive gathers as many entries as the ring. */
    @Test
    void theArchiveGathersAQuarterOfTheRingEvenAfterAResize() {
      StatePersister keeper = new StatePersister(this, this, archive);
      run(1, () -> keeper.decided(1, batch("red")));
      run(1, () -> keeper.decided(2, batch("green")));
      sizes = LogWorld.quiet(8, 2);
      run(1, () -> keeper.decided(3, batch("blue")));
      assertThat(limits).containsExactly(16, 2);
    }

    @Test
    void installedStatesAreStoredOnlyWithTheSkippedData() {
      StatePersister keeper = new StatePersister(this, this, archive);
      int look = (int) (2 * sizes.timing().silenceNanos() / LogWorld.DELAY);
      lacksData = true;
      decided = 11;
      run(1, () -> keeper.restored(5));
      run(1, () -> keeper.restored(10));
      run(1, () -> keeper.decided(11, batch("red")));
      run(1, () -> keeper.mayLackAnswered(false));
      run(look, keeper::leaveNoReplay);
      assertThat(keeper.kept()).isZero();
      assertThat(isIncomplete).isTrue();

      run(look, () -> lacksData = false);
      assertThat(keeper.kept()).isEqualTo(11);
      assertThat(isIncomplete).isFalse();
    }

    @Override
    public boolean lacksSkippedData() {
      return lacksData;
    }

    @Override
    public LogSettings settings() {
      return sizes;
    }

    @Override
    public long pausedBytes() {
      return 0;
    }

    @Override
    public Value frame() {
      return Value.EMPTY;
    }

    @Override
    public Iterator<Value> capture() {
      return List.of(Value.EMPTY).iterator();
    }

    @Override
    public void recover(long index, Value frame, Iterator<Value> state) {}

    @Override
    public void replay(long index, Value batch, Value outcomes) {}

    @Override
    public void endReplay() {}
  }

  @Nested
  class OfReplicatedState extends StatefulReplica {
    private final Value open =
        Command.encodeAll(List.of(new Command(Command.Kind.OPEN, 7, 0, 0, Value.EMPTY)));
    private final Value word =
        Command.encodeAll(List.of(new Command(Command.Kind.APPLY, 1, 1, 1, Value.ofWord(5))));

    @Test
    void aCommandWithoutASessionIsRefused() {
      state.decide(1, word);
      assertThat(changes).containsExactly("refused", "applied 1");
      assertThat(machine.size()).isZero();
    }

    /** A new leader has replaced the entry with the first command by a no-op. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommandWaitsForItsPredecessorUnlessTheRuleIsBroken(boolean keepsOrder) {
      StatefulReplica replica =
          new StatefulReplica() {
            @Override
            public LogRules rules() {
              return new LogRules() {
                @Override
                public boolean keepsOrder() {
                  return keepsOrder;
                }
              };
            }
          };
      List<Command> commands = new ArrayList<>();
      for (long sequence = 1; sequence <= 2; sequence++) {
        replica.journal.append(Value.ofWord(sequence));
        commands.add(new Command(Command.Kind.NEXT, 1, sequence, 1, Value.ofWord(sequence)));
      }
      replica.state.decide(1, open);
      replica.state.decide(2, Value.EMPTY);
      replica.state.decide(3, Command.encodeAll(commands.subList(1, 2)));
      assertThat(replica.machine.size()).isEqualTo(keepsOrder ? 0 : 1);

      replica.state.decide(4, Command.encodeAll(commands));
      assertThat(replica.machine.size()).isEqualTo(2);
    }

    @Test
    void aSnapshotKeepsACommandFromBeingAppliedAgain() {
      journal.append(Value.ofWord(5));
      state.decide(1, open);
      state.decide(2, word);

      StatefulReplica other = new StatefulReplica();
      assertThat(other.state.install(1, 2, other.state.decode(state.frame()), state.capture()))
          .isTrue();
      other.state.decide(3, word);
      assertThat(other.changes).containsExactly("replaced", "applied 3");
      assertThat(other.machine.size()).isOne();
    }

    @Test
    void anEntryOutOfOrderIsAnError() {
      assertThatThrownBy(() -> state.decide(2, open)).hasMessageContaining("out of order");
    }
  }
}
