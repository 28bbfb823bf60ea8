package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;

/** A second version removes a field, a command, a constant and a subtype. A third deletes them. */
@ParameterizedClass(name = "byzantine: {0}")
@ValueSource(booleans = {false, true})
@SuppressWarnings("SameNameButDifferent") // The three programs must have the same names.
class RemovalTest {
  @Parameter boolean byzantine;

  static final class One {
    static final Service<One> SERVICE = Service.of(One::new, Tip.class, Tips.class, Show.class);

    long sum;
    long tips;
    final Set<Way> ways = EnumSet.noneOf(Way.class);
    Note note = new Blank();

    enum Way {
      CHEQUE,
      CASH
    }

    sealed interface Note {}

    record Blank() implements Note {}

    record Thanks() implements Note {}

    record Tip() implements Command.InContext<One, Long> {
      @Override
      public Long applyTo(One till, Context context) {
        till.ways.add(Way.CHEQUE);
        till.note = new Thanks();
        context.schedule("tip", context.now().plusSeconds(3600), this);
        return ++till.tips;
      }
    }

    record Tips() implements Query<One, Long> {
      @Override
      public Long answer(One till) {
        return till.tips;
      }
    }

    record Show() implements Query<One, Long> {
      @Override
      public Long answer(One till) {
        return till.sum + till.tips;
      }
    }
  }

  static final class Two {
    long sum;
    @Removed long tips;
    final Set<Way> ways = EnumSet.noneOf(Way.class);
    Note note = new Blank();

    enum Way {
      @Removed
      CHEQUE,
      CASH
    }

    sealed interface Note {}

    record Blank() implements Note {}

    @Removed
    record Thanks() implements Note {}

    @Removed
    record Tip() implements Command.InContext<Two, Long> {
      @Override
      public Long applyTo(Two till, Context context) {
        till.ways.add(Way.CHEQUE);
        till.note = new Thanks();
        context.schedule("tip", context.now().plusSeconds(3600), this);
        return ++till.tips;
      }
    }

    @Removed
    record Tips() implements Query<Two, Long> {
      @Override
      public Long answer(Two till) {
        return till.tips;
      }
    }

    record Show() implements Query<Two, Long> {
      @Override
      public Long answer(Two till) {
        return till.sum + till.tips;
      }
    }

    static final Service<Two> BARE = Service.of(Two::new, Tip.class, Tips.class, Show.class);

    static Service<Two> forgetting(String part) {
      return BARE.version(
          2,
          (till, context) -> {
            till.sum += till.tips;
            till.ways.removeIf(way -> !part.equals("CHEQUE"));
            till.note = part.equals("Thanks") ? till.note : new Blank();
            context.cancel(part.equals("Tip") ? "" : "tip");
          });
    }
  }

  static final class Three {
    static final Service<Three> SERVICE = Service.of(Three::new, Show.class).version(2);

    long sum;
    final Set<Way> ways = EnumSet.noneOf(Way.class);
    Note note = new Blank();

    enum Way {
      CASH
    }

    sealed interface Note {}

    record Blank() implements Note {}

    record Show() implements Query<Three, Long> {
      @Override
      public Long answer(Three till) {
        return till.sum;
      }
    }
  }

  private TestGroup<Replicated<One>> start() throws Exception {
    var group = Tills.seeded(TestGroup.of(3, One.SERVICE), byzantine).start();
    group.any().submit(new One.Tip()).get();
    return group;
  }

  @Test
  void theyWorkUntilTheSwitchAndCanThenBeDeleted() throws Exception {
    try (var group = start()) {
      Client<One> old = group.client(One.SERVICE);
      assertThat(old.submit(new One.Tip()).get()).isEqualTo(2);
      Client<One> reader = group.client(One.SERVICE);
      assertThat(reader.read(new One.Tips()).get()).isEqualTo(2);
      assertThatThrownBy(group.upgrade(1, Three.SERVICE).read(new Three.Show())::get)
          .hasMessageContainingAll("lacks the group's", "@Removed");
      group.kill(1);
      assertThat(group.upgrade(1, Two.forgetting("")).submit(new Two.Tip()).get()).isEqualTo(3);

      Replicated<Two> member = group.upgradeAll(Two.forgetting("")).any();
      assertThatThrownBy(member.submit(new Two.Tip())::get).hasMessageContaining("has no Tip");
      assertThatThrownBy(member.read(new Two.Tips())::get).hasMessageContaining("has no Tips");
      assertThatThrownBy(reader.read(new One.Tips())::get)
          .hasCauseInstanceOf(CommandFailedException.class);
      assertThatThrownBy(old.submit(new One.Tip())::get)
          .hasCauseInstanceOf(CommandFailedException.class);
      assertThat(old.read(new One.Show()).get()).isEqualTo(3);

      for (int number = 1; number <= 3; number++) {
        assertThat(group.upgrade(number, Three.SERVICE).read(new Three.Show()).get()).isEqualTo(3);
      }
    }
  }

  @Test
  void anEmptyMemberDoesNotSkipABackupWithDeletedParts(@TempDir Path directory) throws Exception {
    Path backup = directory.resolve("backup");
    try (var group = start()) {
      group.any().backup(backup);
    }
    var builder = Tills.seeded(TestGroup.of(3, Two.forgetting("")), byzantine).productionSizes();
    try (var group = builder.restoreFrom(backup).start()) {
      assertThat(group.any().read(new Two.Show()).get()).isOne();
      group.kill(3);
      Path data = group.simulation().machine(3).disk().path("/data/member-3");
      Files.move(data, data.resolveSibling("lost"));

      assertThatThrownBy(group.upgrade(3, Three.SERVICE).read(new Three.Show())::get)
          .hasMessageContaining("Start the former program");
      group.kill(3);
      assertThat(group.upgrade(3, Two.forgetting("")).read(new Two.Show()).get()).isOne();
      assertThat(group.upgrade(3, Three.SERVICE).read(new Three.Show()).get()).isOne();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"CHEQUE", "Thanks", "Tip"})
  void aMigrationThatLeavesOneBehindGetsNoVote(String part) throws Exception {
    try (var group = start()) {
      assertThatThrownBy(group.upgrade(1, Two.forgetting(part)).upgraded()::get)
          .hasMessageContaining(part + " is removed");
    }
  }

  @Test
  void aRemovalNeedsAVersion() throws Exception {
    try (var group = start()) {
      assertThatThrownBy(group.upgrade(1, Two.BARE).upgraded()::get)
          .hasMessageContainingAll("lacks answer Tips", "Service.version");
      group.kill(1);
    }
  }

  record Paid(Two.Way way) {}

  @Test
  void aConstantInAnEventStays() {
    assertThatThrownBy(() -> Two.forgetting("").withEvents(Paid.class).machine())
        .hasMessageContaining("CHEQUE cannot be @Removed");
  }

  record Balance(long sum, @Removed long tips) {}

  record Ask() implements Query<Two, Balance> {
    @Override
    public Balance answer(Two till) {
      return new Balance(till.sum, till.tips);
    }
  }

  @Test
  void aFieldOfAResultStays() {
    assertThatThrownBy(Service.of(Two::new, Ask.class)::machine)
        .hasMessageContaining("Balance.tips cannot be @Removed");
  }
}
