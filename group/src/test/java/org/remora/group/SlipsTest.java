package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;

/** A test group names the common mistakes, even if no member has noticed them. */
class SlipsTest {
  private static final Service<Shop> SHOP = Service.of(Shop::new, Slip.class, Peek.class);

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
    assertThatThrownBy(SHOP.version(2)::machine)
        .hasMessageContainingAll("Shop.index", "afterRestore");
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
}
