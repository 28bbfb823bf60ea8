package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** A backup that goes through the log in pieces, beside restarts and snapshots. */
@Search
@Slow
class LargeRestoreTest {
  private static final Service<Blobs> BLOBS = Service.of(Blobs::new, Fill.class, Digest.class);

  @TempDir private Path folder;

  static final class Blobs {
    final List<byte[]> all = new ArrayList<>();
  }

  record Fill(int count) implements Command<Blobs, Integer> {
    @Override
    public Integer applyTo(Blobs blobs) {
      for (int i = 0; i < count; i++) {
        byte[] blob = new byte[100_000];
        new Random(i).nextBytes(blob);
        blobs.all.add(blob);
      }
      return blobs.all.size();
    }
  }

  record Digest() implements Query<Blobs, Integer> {
    @Override
    public Integer answer(Blobs blobs) {
      return Arrays.deepHashCode(blobs.all.subList(0, 90).toArray());
    }
  }

  private static TestGroup<Replicated<Blobs>> start(Service<Blobs> service, boolean byzantine)
      throws Exception {
    return Tills.seeded(TestGroup.of(3, service), byzantine).start();
  }

  private static CompletableFuture<?> offer(Member member, Path backup) throws IOException {
    return Objects.requireNonNull(member.parts().driver).restore(backup);
  }

  @Test
  void aFaultyMigrationLeavesTheGroupEmpty() throws Exception {
    Path backup = folder.resolve("backup");
    try (var group = start(BLOBS, false)) {
      group.member(1).submit(new Fill(90)).get();
      group.member(1).backup(backup);
    }
    var faulty = BLOBS.version(2, blobs -> assertThat(blobs.all.size()).isZero());
    try (var group = start(faulty, false)) {
      assertThatThrownBy(() -> group.member(1).restore(backup))
          .hasMessageContaining("migration to version 2 has failed");
      assertThat(group.any().submit(new Fill(1)).get()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberOfTheOtherKindStopsAtTheFirstPart(boolean isDatabase) throws Exception {
    Path backup = folder.resolve("backup");
    IntFunction<Stock> stocks = member -> new Stock(new Stock.Files());
    if (isDatabase) {
      try (var group = start(BLOBS, false)) {
        group.any().submit(new Fill(90)).get();
        group.member(1).backup(backup);
      }
    } else {
      try (var group = TestGroup.of(3, Stock.SERVICE, stocks).seed(Seeds.SEED).start()) {
        group.any().submit(new Stock.Add(1, 1)).get();
        group.member(1).backup(backup);
      }
    }
    var builder = isDatabase ? TestGroup.of(3, BLOBS) : TestGroup.of(3, Stock.SERVICE, stocks);
    try (TestGroup<?> group = builder.seed(Seeds.SEED).byzantine().productionSizes().build()) {
      var offers = List.of(offer(group.restart(1), backup), offer(group.restart(2), backup));
      Member other = isDatabase ? group.upgrade(3, Stock.SERVICE, stocks) : group.upgrade(3, BLOBS);
      group.await("the stop", () -> other.failure().isPresent());
      assertThat(other.failure().orElseThrow()).contains("the group restores");
      offers.forEach(each -> each.cancel(false));
      group.kill(3);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 0", "false, 1", "true, 1"})
  void anInterruptedRestoreGoesOn(boolean byzantine, int migrated) throws Exception {
    Path backup = folder.resolve("backup");
    int digest;
    try (var group = start(BLOBS, false)) {
      group.any().submit(new Fill(90)).get();
      digest = group.member(1).read(new Digest()).get();
      group.member(1).backup(backup);
    }
    var next = migrated == 0 ? BLOBS : BLOBS.version(2, blobs -> new Fill(1).applyTo(blobs));
    try (var group = start(next, byzantine)) {
      group.kill(3);
      var offers = List.of(offer(group.member(1), backup), offer(group.member(2), backup));
      var second = group.simulation().machine(2);
      assertThat(
              group
                  .simulation()
                  .runUntil(() -> second.bytesReceived() > 5_000_000, Duration.ofMinutes(1)))
          .isTrue();
      assertThat(offers).noneMatch(CompletableFuture::isDone);
      group.kill(1);
      group.stop(2);
      for (int number = 1; number <= 3; number++) {
        group.restart(number);
      }

      // Member 3 has fetched the half. Nobody may take that for a state.
      assertThatThrownBy(group.member(3).log().read(next.encode(new Digest()))::get)
          .hasMessageContaining("restoring");
      assertThatThrownBy(() -> group.member(3).backup(backup)).hasMessageContaining("restoring");

      for (var each : List.of(offer(group.member(2), backup), offer(group.member(3), backup))) {
        each.get();
      }
      assertThat(group.any().submit(new Fill(1)).get()).isEqualTo(91 + migrated);
      group.restartAll();
      group.member(1).restore(backup); // A repeat has no effect.
      for (int number = 1; number <= 3; number++) {
        assertThat(group.member(number).read(new Digest()).get()).isEqualTo(digest);
      }
      assertThat(group.any().submit(new Fill(0)).get()).isEqualTo(91 + migrated);
    }
  }
}
