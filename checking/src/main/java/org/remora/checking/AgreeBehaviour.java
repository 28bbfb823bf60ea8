package org.remora.checking;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.remora.checking.adversary.Attack;
import org.remora.checking.adversary.Behaviour;
import org.remora.checking.crash.Liar;
import org.remora.checking.program.AgreementProgram;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.WildBehaviour;
import org.remora.testing.Assault;

/** The behaviour of a Byzantine process, as named on the command line. */
public sealed interface AgreeBehaviour extends org.remora.testing.Behaviour {
  /** The name on the command line. */
  String commandName();

  /**
   * Starts this behaviour at a process. The algorithm must list it among its behaviours. Called on
   * the event loop of the process.
   */
  void start(Target target);

  @Override
  default String name() {
    return commandName();
  }

  /** Starts this behaviour in a run of the testing kit, whose program is one of ours. */
  @Override
  default void start(Assault assault) {
    AgreementProgram program = (AgreementProgram) assault.program();
    Target target =
        new Target(
            program.algorithm(),
            assault.process(),
            program.omega(assault.process()),
            assault.input(),
            assault.accomplices());
    // An event of its own: the printed orders of events count it.
    assault.process().execute(() -> start(target));
  }

  /**
   * The situation of a Byzantine process.
   *
   * @param algorithm the algorithm that the correct processes run
   * @param process the Byzantine process
   * @param omega the Ω that it can use
   * @param input the value that it tries to have decided; ⊥ for any
   * @param accomplices the processes whose keys it has, including itself
   */
  record Target(
      AgreeAlgorithm algorithm,
      ProcessContext process,
      Omega omega,
      Value input,
      List<ProcessContext> accomplices) {
    /** A Byzantine process without accomplices. */
    public static Target alone(
        AgreeAlgorithm algorithm, ProcessContext process, Omega omega, Value input) {
      return new Target(algorithm, process, omega, input, List.of(process));
    }

    /** The algorithm, which must be one for Byzantine faults. */
    AgreeAlgorithm.Byzantine attacked() {
      return (AgreeAlgorithm.Byzantine) algorithm;
    }
  }

  /**
   * All behaviours for algorithms that tolerate Byzantine faults. Those that do not depend on the
   * protocol come first.
   */
  static List<AgreeBehaviour> all() {
    return Stream.<AgreeBehaviour>concat(
            Stream.of(WildBehaviour.values()).map(Wild::new),
            Stream.of(Behaviour.values()).map(Knowing::new))
        .toList();
  }

  /** A behaviour that does not depend on the protocol. */
  record Wild(WildBehaviour behaviour) implements AgreeBehaviour {
    @Override
    public String commandName() {
      return behaviour.commandName();
    }

    @Override
    public void start(Target target) {
      behaviour.start(
          target.process(), target.algorithm().regions(target.process().processes()), List.of());
    }
  }

  /** A behaviour that is specific to the attacked protocol. */
  record Knowing(Behaviour behaviour) implements AgreeBehaviour {
    @Override
    public String commandName() {
      return behaviour.commandName();
    }

    @Override
    public void start(Target target) {
      // The value that it tries to have decided: its proposal, or another value if it has none.
      Value other = Value.of("lie" + target.process().self());
      Value input = target.input().isBottom() ? other : target.input();
      if (target.algorithm() instanceof PbftAlgorithm pbft) {
        pbft.attack(behaviour, target, input, other);
        return;
      }
      AgreeAlgorithm.Byzantine attacked = target.attacked();
      behaviour.start(
          new Attack(
              attacked.algorithm(),
              attacked.instance(),
              target.process(),
              target.omega(),
              input,
              other,
              target.accomplices()));
    }
  }

  /** A process that lies to an algorithm that tolerates only crashes. */
  record Lying(Liar liar) implements AgreeBehaviour {
    @Override
    public String commandName() {
      return Liar.class.getSimpleName().toLowerCase(Locale.ROOT);
    }

    @Override
    public void start(Target target) {
      liar.start(target.process(), Instance.of(1));
    }
  }
}
