package org.remora.checking;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.RestartedException;
import org.remora.checking.adversary.Behaviour;
import org.remora.checking.program.PbftDecision;
import org.remora.crash.Consensus;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.Clock;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.WildBehaviour;
import org.remora.testing.Assault;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;

/**
 * One decision by PBFT, over messages alone: the first command of its log. It tolerates f Byzantine
 * processes of n ≥ 3f + 1.
 *
 * @param timeoutNanos how long a process waits for the first leader
 */
public record PbftAlgorithm(long timeoutNanos) implements AgreeAlgorithm {
  static final String NAME = "pbft";
  static final PbftAlgorithm SIMULATED = new PbftAlgorithm(20 * Clock.DELAY_NANOS);

  @Override
  public String commandName() {
    return NAME;
  }

  @Override
  public Bounds bounds() {
    return Bounds.of(3, 0, 3);
  }

  /** None: its own timeouts change the leader. */
  @Override
  public Detector detector() {
    return Detector.NONE;
  }

  @Override
  public int valueBytes() {
    return 1_024;
  }

  @Override
  public List<Region> regions(int processes) {
    return List.of();
  }

  @Override
  public Consensus join(ProcessContext process, Omega omega, @Nullable String mutation) {
    return process.earlierRuns() == EarlierRuns.SOME
        ? new Restarted(process.self())
        : new PbftDecision(process, timeoutNanos);
  }

  /**
   * A restarted process has forgotten its votes, so it takes no part and counts as one of the f.
   */
  private record Restarted(int process) implements Consensus {
    @Override
    public CompletableFuture<Value> propose(Value value) {
      return decision();
    }

    @Override
    public CompletableFuture<Value> decision() {
      return CompletableFuture.<Value>failedFuture(new RestartedException(process, 1)).copy();
    }
  }

  @Override
  public List<String> mutations() {
    return List.of();
  }

  @Override
  public List<AgreeBehaviour> behaviours() {
    return Stream.<AgreeBehaviour>concat(
            Stream.of(WildBehaviour.values()).map(AgreeBehaviour.Wild::new),
            Stream.of(Behaviour.CRASH_LATE, Behaviour.EQUIVOCATE).map(AgreeBehaviour.Knowing::new))
        .toList();
  }

  /** Starts the kit's behaviour of the same meaning. */
  void attack(Behaviour behaviour, AgreeBehaviour.Target target, Value input, Value other) {
    Program program =
        new Program() {
          @Override
          public void start(ProcessContext process, Value value, Consumer<Value> decide) {
            var _ = join(process, target.omega()).propose(value);
          }
        };
    (behaviour == Behaviour.EQUIVOCATE ? Behaviours.TWINS : Behaviours.STOPS)
        .start(
            new Assault(target.process(), program, List.of(), input, other, target.accomplices()));
  }
}
