import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import java.util.*;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import org.junit.jupiter.api.Test;
import org.remora.memory.*;
import org.remora.sim.explore.Report;
import org.remora.testing.*;
import org.remora.testing.host.Host;
import org.remora.testing.host.HostedProgram;

/** The manual on the testing kit. */
class Kit {
  record Signed(Value value) {
    static Signed by(ProcessContext process, Value input) { return null; }
    static Signed read(ProcessContext process, Value register) { return null; }
    static String text(Value register) { return ""; }
    Value encode() { return value; }
  }
  static class MyLog implements Program {
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {}
    String wrongAnswer() { return null; }
  }

  // TESTING-EXISTING-CODE.md
  class Announcement extends HostedProgram {
    record News(Value value) {}

    @Override
    protected void start(Host host) {
      host.onReceive(News.class, (from, news) -> host.participant().decide().accept(news.value()));
      if (host.self() == 1) {
        News news = new News(host.participant().input().value());
        Runnable announce = () -> host.members(p -> p).forEach(to -> host.send(to, news));
        host.executor().scheduleAtFixedRate(announce, 0, 1, SECONDS);
      }
    }
  }

  @Test
  void everybodyHears() {
    Trials.of(1, 1000).check(Trial.of(Announcement::new)
        .worlds(Worlds.of(3, 0).unstable(SECONDS.toNanos(10)).lostMessages().repeatedMessages())
        .require(Requirement.agreement(), Requirement.termination()));
  }

  // TESTING.md
  /** Process 1 tells the others a value. It may be Byzantine, and must not tell two. */
  record SignedBroadcast(boolean careful) implements Program {
    @Override
    public List<Region> regions(int n, int m) {
      return IntStream.rangeClosed(1, n).mapToObj(p -> copyOf(p, n)).toList();
    }

    /** The one register that process p writes. */
    private static Region copyOf(int p, int n) {
      return Region.of(p, "copy" + p, 1, 128, Permission.soleWriter(p, n), LegalChange.NEVER)
          .withNotation(Signed::text);
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      Part part = new Part(process, new WriteOnceRegisters(process), decide);
      if (process.self() == 1) {
        part.copyAndLook(Signed.by(process, input));
      } else {
        part.await();
      }
    }

    private final class Part {
      private final ProcessContext process;
      private final WriteOnceRegisters registers;
      private final Consumer<Value> decide;
      private int looks;
      private boolean contradicted;

      Part(ProcessContext process, WriteOnceRegisters registers, Consumer<Value> decide) {
        this.process = process;
        this.registers = registers;
        this.decide = decide;
      }

      /** Reads the register of process 1 until there is something in it that it has signed. */
      void await() {
        registers.read(
            copyOf(1, process.processes()),
            0,
            (outcome, register) -> {
              Signed signed = Signed.read(process, register);
              if (signed == null) {
                process.clock().after(2 * Clock.DELAY_NANOS, this::await);
              } else {
                copyAndLook(signed);
              }
            });
      }

      /** Shows the others what was read, and looks whether they have read something else. */
      void copyAndLook(Signed mine) {
        Runnable decision = () -> decide.accept(mine.value());
        if (careful) {
          copy(mine, () -> look(mine, decision));
        } else {
          look(mine, () -> copy(mine, decision)); // the bug
        }
      }

      private void copy(Signed mine, Runnable then) {
        Region own = copyOf(process.self(), process.processes());
        registers.write(own, 0, mine.encode(), outcome -> then.run());
      }

      private void look(Signed mine, Runnable then) {
        for (int p = 1; p <= process.processes(); p++) {
          registers.read(
              copyOf(p, process.processes()),
              0,
              (outcome, register) -> {
                Signed other = Signed.read(process, register);
                contradicted |= other != null && !other.value().equals(mine.value());
                if (++looks == process.processes() && !contradicted) {
                  then.run();
                }
              });
        }
      }
    }
  }

  // TESTING.md
  static final Trial TRIAL =
      Trial.of(() -> new SignedBroadcast(true))
          .worlds(
              Worlds.of(3, 3)
                  .processes(3, 5)
                  .memories(1, 3)
                  .byzantine(Worlds.minority(), Behaviours.all())
                  .memoryCrashes(Worlds.minority())
                  .adversarial(60))
          .require(
              Requirement.agreement(),
              Requirement.validity(),
              Requirement.holds(
                  "a correct sender is heard",
                  run ->
                      !run.plan().isCorrect(1)
                          || run.plan().correct().stream()
                              .allMatch(p -> run.input(1).equals(run.decision(p)))))
          .eventsMax(5_000);

  // TESTING.md
  @TrialTest(runs = 500)
  void broadcastHolds(Trials trials) {
    trials.check(TRIAL);
  }

  // TESTING.md
  @Property(tries = 200)
  @AddLifecycleHook(MinimalCounterexample.class)
  void broadcastHolds(@ForAll("plans") Plan plan) {
    TRIAL.check(plan);
  }

  @Provide
  Arbitrary<Plan> plans() {
    return Plans.in(TRIAL.worlds());
  }

  // TESTING.md
  static final Trial PLANTED = TRIAL.with(() -> new SignedBroadcast(false));

  @Test
  void aCopyAfterTheLookIsFound() {
    Counterexample found = PLANTED.hunt(1, 1_000).orElseThrow();

    assertThat(found.requirement()).isEqualTo("agreement");
    assertThat(found.minimal()).isTrue();
    assertThat(found.plan().byzantine().keySet()).containsExactly(1);
    assertThat(TRIAL.counterexample(found.plan())).isEmpty(); // the repaired one
  }

  /** testing/liars.md */
  void liar() throws Exception {
    Behaviour twice = Behaviour.of("tells-each-another", assault -> {
      for (int to = 1; to <= assault.process().processes(); to++) {
        assault.process().links(1, Value::toString).send(to, to % 2 == 0 ? assault.input() : assault.other());
      }
    });
  }

  /** testing/protocols.md */
  void protocol() throws Exception {
    Trial.of(MyLog::new)
        .worlds(Worlds.of(3, 3).crashes(Worlds.allButOne()).changingLeaders().unstable(400 * Clock.DELAY_NANOS))
        .require(Requirement.prefixes(), Requirement.of("answers", run -> ((MyLog) run.program()).wrongAnswer()));
  }

  /** testing/protocols.md */
  void explore(Trial trial) throws Exception {
    Report report = trial.explorer(Plan.of(2, 3, 1)).expiriesMax(1).statesMax(1_000_000).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
  }
}
