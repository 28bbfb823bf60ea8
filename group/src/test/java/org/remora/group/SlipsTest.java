package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.OverloadedException;
import org.remora.log.LogStatus;
import org.remora.tests.support.Search;

/** A test group names the common mistakes, even if no member has noticed them. */
class SlipsTest {
  /** A hook that forgets the index. It casts nothing, so it also takes copies of the classes. */
  private static void forget(Object state) {}

  private static final Service<Shop> SHOP =
      Service.of(Shop::new, Slip.class, Peek.class)
          .afterRestore((Consumer<Object>) SlipsTest::forget);

  /** Gives another value at each call, as a clock does. */
  private static final AtomicLong CLOCK = new AtomicLong();

  static final class Shop {
    final List<String> orders = new ArrayList<>();
    final transient Set<String> index = new HashSet<>();
  }

  enum Slip implements Command<Shop, String> {
    RESULT,
    STATE,
    INDEX;

    @Override
    public String applyTo(Shop shop) {
      String id = this == INDEX ? "rent" : "order " + CLOCK.incrementAndGet();
      if (!shop.index.add(id)) {
        return "paid already";
      }
      shop.orders.add(id);
      return this == RESULT ? id : "";
    }
  }

  record Peek() implements Query<Shop, Boolean> {
    @Override
    public Boolean answer(Shop shop) {
      return shop.orders.add("peeked");
    }
  }

  private static void run(TestGroup.Builder<Replicated<Shop>> builder, Slip slip) throws Exception {
    try (var group = builder.seed(1).start()) {
      for (int i = 0; i < 2; i++) {
        (slip == null ? group.any().read(new Peek()) : group.any().submit(slip)).get();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "RESULT, Slip in entry \\d+ has another outcome in a replay",
    "STATE, Shop.orders differs after a replay",
    ", Shop.orders differs after a replay",
    "INDEX, Slip in entry \\d+ has another outcome after a restore"
  })
  void oneMemberIsEnough(Slip slip, String message) throws Exception {
    assertThatThrownBy(() -> run(TestGroup.of(1, SHOP), slip)).hasMessageFindingMatch(message);
    run(TestGroup.of(1, SHOP).withoutReplay(), slip);
  }

  @Test
  void aHookRebuildsTheIndex() throws Exception {
    try (var group =
        TestGroup.of(3, SHOP.afterRestore(shop -> shop.index.addAll(shop.orders)))
            .seed(1)
            .start()) {
      group.member(3).submit(Slip.INDEX).get();
      group.stop(3);
      assertThat(group.restart(3).submit(Slip.INDEX).get()).isEqualTo("paid already");
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneCommandIsEnoughForAGroupInProduction(boolean byzantine) throws Exception {
    try (var group = Tills.seeded(TestGroup.of(3, SHOP), byzantine).productionSizes().start()) {
      group.any().submit(Slip.STATE).get();
      group.simulation().runFor(Duration.ofSeconds(8));
      for (int member = 1; member <= 3; member++) {
        assertThat(group.member(member).failure().orElse(""))
            .contains("Shop.orders", "no majority", "remora resolve");
        group.kill(member);
      }
    }
  }

  enum Colour {
    RED,
    GREEN,
    BLUE
  }

  static final class TooLate extends RuntimeException {
    private static final long serialVersionUID = 1;

    TooLate(String message) {
      super(message);
    }
  }

  enum Pick implements Command<Shop, String> {
    GROUPING,
    SET_OF,
    ENUM_KEYS,
    SORTED,
    HALF;

    @Override
    public String applyTo(Shop shop) {
      Map<Colour, List<Colour>> groups =
          Stream.of(Colour.values()).collect(Collectors.groupingBy(colour -> colour));
      return switch (this) {
        case GROUPING -> groups.keySet().iterator().next().name();
        case SET_OF -> "" + shop.orders.addAll(Set.of("a", "b", "c"));
        case ENUM_KEYS -> new HashSet<>(EnumSet.allOf(Colour.class)).toString();
        case SORTED -> new TreeMap<>(groups).toString();
        case HALF -> {
          shop.orders.add("half");
          shop.index.add("half");
          throw new TooLate("too late");
        }
      };
    }
  }

  /** Its hook needs the classes that it was defined with. */
  private static final Service<Shop> PICKS =
      Service.of(Shop::new, Pick.class).afterRestore(shop -> shop.index.clear());

  private static void pick(Service<Shop> service, Pick pick) throws Exception {
    try (var group = TestGroup.of(1, service).seed(1).start()) {
      group.await("the answer", group.any().submit(pick)::isDone);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GROUPING, the outcome of Pick depends on the order of a hash table",
    "SET_OF, Shop.orders depends on the order of a hash table",
    "ENUM_KEYS, the outcome of Pick depends on the order of a hash table"
  })
  void soIsOneJvm(Pick pick, String message) throws Exception {
    for (Service<Shop> service :
        List.of(
            PICKS,
            Service.of(Shop::new, Pick.class).afterRestore((Consumer<Object>) SlipsTest::forget))) {
      assertThatThrownBy(() -> pick(service, pick)).hasMessageContaining(message);
      pick(service, Pick.SORTED);
    }
  }

  @Test
  void aCommandAfterARestartIsCheckedForHashOrder() throws Exception {
    var group = TestGroup.of(1, PICKS).seed(1).start();
    for (int i = 0; i < 60; i++) {
      group.any().submit(Pick.SORTED).get();
    }
    group.restartAll();
    group.any().submit(Pick.SET_OF).get();
    assertThatThrownBy(group::close).hasMessageContaining("order of a hash table");
  }

  @Test
  void aLateUpgradeEndsNoCheck() throws Exception {
    var later =
        Service.of(Shop::new, Pick.class, Slip.class)
            .afterRestore((Consumer<Object>) SlipsTest::forget);
    var group = TestGroup.of(3, PICKS).productionSizes().seed(1).start();
    group.upgrade(1, later);
    group.upgrade(2, later).upgradeWithout(3).get();
    group.member(1).submit(Slip.INDEX).get();
    group.await("the stop", () -> group.member(3).failure().isPresent());
    group.await("the answer", group.upgrade(3, later).submit(Pick.SET_OF)::isDone);
    assertThatThrownBy(group::close).hasMessageContaining("order of a hash table");
  }

  static final class Team {
    Collection<String> onCall = new ArrayList<>();
  }

  /** Keeps a view, which no snapshot can hold. */
  record Assign(boolean asView) implements Command<Team, Integer> {
    @Override
    public Integer applyTo(Team team) {
      team.onCall =
          asView ? new TreeMap<>(Map.of(1, "desk")).values() : new ArrayList<>(List.of("desk"));
      return team.onCall.size();
    }
  }

  @EncodedAs("Assign")
  record MendedAssign(boolean asView) implements Command<Team, Integer> {
    @Override
    public Integer applyTo(Team team) {
      return new Assign(false).applyTo(team);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withUndoAnUnsavableValueIsARefusalAtItsSender(boolean byzantine) throws Exception {
    Service<Team> plain = Service.of(Team::new, Assign.class, Size.class);
    try (var group = Tills.seeded(TestGroup.of(3, plain), byzantine).withoutReplay().start()) {
      List<Replicated<Team>> upgraded =
          List.of(group.upgrade(1, plain.withUndo()), group.upgrade(2, plain.withUndo()));
      // The switch comes while the state cannot be saved. Member 3 undoes with its old program.
      for (int i = 0; i <= 8; i++) {
        group.any().submit(new Assign(i == 8)).get();
      }
      for (var done : upgraded.stream().map(member -> member.upgradeWithout(3)).toList()) {
        done.get();
      }
      group.any().submit(new Assign(false)).get();
      for (int i = 0; i < 20; i++) {
        assertThatThrownBy(group.member(1 + i % 3).submit(new Assign(true))::get)
            .cause()
            .isInstanceOf(CommandFailedException.class)
            .hasMessageContainingAll("is undone", "Team.onCall");
      }
      assertThat(group.member(3).read(new Size()).get()).isEqualTo("ArrayList of 1");
    }
  }

  record Size() implements Query<Team, String> {
    @Override
    public String answer(Team team) {
      return team.onCall.getClass().getSimpleName() + " of " + team.onCall.size();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommandMayThrowAfterAChange(boolean isTyped) throws Exception {
    Service<Shop> shop =
        Service.of(Shop::new, Pick.class, Orders.class)
            .afterRestore(restored -> restored.index.addAll(restored.orders));
    Service<Shop> service = isTyped ? shop.withRefusal(TooLate.class) : shop;
    try (var group = TestGroup.of(3, service).seed(1).start()) {
      assertThatThrownBy(group.any().submit(Pick.HALF)::get)
          .cause()
          .isInstanceOf(isTyped ? TooLate.class : CommandFailedException.class);
      assertThat(group.any().read(new Orders()).get()).isEqualTo("[] []");
    }
  }

  record Orders() implements Query<Shop, String> {
    @Override
    public String answer(Shop shop) {
      return shop.orders + " " + shop.index;
    }
  }

  @Test
  void anUnsavableValueStopsNoMemberOfAByzantineGroup() throws Exception {
    var builder =
        TestGroup.of(3, Service.of(Team::new, Assign.class)).seed(1).byzantine().withoutReplay();
    try (var group = builder.start()) {
      for (boolean asView : List.of(false, true, false)) {
        for (int i = 0; i < (asView ? 12 : 40); i++) {
          group.member(1).submit(new Assign(asView)).get();
        }
        LogStatus status = group.member(2).log().summary().get();
        assertThat(status.health())
            .isEqualTo(asView ? LogStatus.Health.DEGRADED : LogStatus.Health.UP);
        assertThat(status.detail().contains("Team.onCall")).isEqualTo(asView);
      }

      CompletableFuture<Integer> last;
      do {
        last = group.member(3).submit(new Assign(true));
        group.await("an answer or a refusal", last::isDone);
      } while (!last.isCompletedExceptionally());
      assertThatThrownBy(last::get)
          .cause()
          .isInstanceOf(OverloadedException.class)
          .hasMessageContainingAll("waits for a checkpoint", "Team.onCall");
      assertThat(group.member(2).log().summary().get().detail()).contains("Team.onCall");
      Service<Team> mended = Service.of(Team::new, MendedAssign.class);
      group.upgrade(1, mended);
      group.upgrade(2, mended);
      assertThat(group.member(1).submit(new MendedAssign(true)).get()).isOne();
    }
  }
}
