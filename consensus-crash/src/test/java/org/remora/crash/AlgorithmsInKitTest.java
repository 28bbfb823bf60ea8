package org.remora.crash;

import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Participant;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Seeds;

/** Runs the algorithms with a leader through random faults, while the leaders change. */
class AlgorithmsInKitTest {
  private static final Instance INSTANCE = Instance.of(1);

  private record Led(CrashAlgorithm algorithm) implements Program {
    @Override
    public List<Region> regions(int processes, int memories) {
      return algorithm.region(INSTANCE, processes).stream().toList();
    }

    @Override
    public void start(Participant participant) {
      List<ScriptedOmega.Change> leaders =
          participant.leaders().stream()
              .map(change -> new ScriptedOmega.Change(change.nanos(), change.leader()))
              .toList();
      propose(participant.process(), leaders, participant.input().value(), participant.decide());
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      propose(process, List.of(), input, decide);
    }

    private void propose(
        ProcessContext process,
        List<ScriptedOmega.Change> leaders,
        Value input,
        Consumer<Value> decide) {
      Omega omega = ScriptedOmega.start(process, 1, leaders);
      algorithm.join(process, omega, INSTANCE).propose(input).thenAccept(decide);
    }
  }

  @ParameterizedTest
  @EnumSource(CrashAlgorithm.class)
  void agreesAndDecidesWithinItsBounds(CrashAlgorithm algorithm) {
    Worlds worlds =
        Worlds.of(3, 3)
            .processes(2, 4)
            .crashes(algorithm.countsProcesses() ? Worlds.minority() : Worlds.allButOne())
            .memoryCrashes(Worlds.minority())
            .troubledWays()
            .troubledLinks()
            .tornRegisters()
            .changingLeaders();
    Trials.of(Seeds.SEED, 1_000)
        .check(
            Trial.of(() -> new Led(algorithm))
                .worlds(worlds)
                .require(
                    Requirement.agreement(), Requirement.validity(), Requirement.termination()));
  }
}
