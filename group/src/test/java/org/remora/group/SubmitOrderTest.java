package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.tests.support.Search;

/** On the crash log, one thread's commands keep their order when the leader is killed. */
class SubmitOrderTest {
  static final class Numbers {
    final List<Integer> applied = new ArrayList<>();
  }

  record Put(int value) implements Command<Numbers, Boolean> {
    @Override
    public Boolean applyTo(Numbers numbers) {
      return numbers.applied.add(value);
    }
  }

  record All() implements Query<Numbers, List<Integer>> {
    @Override
    public List<Integer> answer(Numbers numbers) {
      return numbers.applied;
    }
  }

  private static final Service<Numbers> SERVICE = Service.of(Numbers::new, Put.class, All.class);

  static IntStream seeds() {
    return IntStream.rangeClosed(1, 30);
  }

  @Search
  @ParameterizedTest
  @MethodSource("seeds")
  void atAFollower(int seed) throws Exception {
    try (var group =
        TestGroup.of(3, SERVICE).seed(seed).productionSizes().withoutReplay().start()) {
      int leader = group.leader().number();
      Replicated<Numbers> follower = group.member((leader + 1) % 3 + 1);
      follower.submit(new Put(0)).get();
      List<CompletableFuture<Boolean>> answers = new ArrayList<>();
      for (int i = 1; i <= 60; i++) {
        answers.add(follower.submit(new Put(i)));
        if (i == 10) {
          group.kill(leader);
        }
        group.simulation().runFor(Duration.ofMillis(seed % 5 * 5 + 1));
      }
      group.await("all answers", () -> answers.stream().allMatch(CompletableFuture::isDone));
      assertThat(follower.read(new All()).get())
          .isEqualTo(IntStream.rangeClosed(0, 60).boxed().toList());
    }
  }
}
