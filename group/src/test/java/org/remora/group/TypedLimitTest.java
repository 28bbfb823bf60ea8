package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The limits of a typed service: on its state, and on the results that the crash log keeps. */
class TypedLimitTest {
  private static final long LIMIT = 4 << 20;
  private static final Service<Shelf> SHELF =
      Service.of(Shelf::new, Put.class, Grow.class, Remove.class, Echo.class, Bytes.class);

  static final class Shelf {
    final Map<Integer, byte[]> boxes = new TreeMap<>();
  }

  @SuppressWarnings("ArrayRecordComponent") // It is never compared.
  record Put(int key, byte[] box) implements Command<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf) {
      shelf.boxes.put(key, box);
      return null;
    }
  }

  /** Adds far more than its own length. */
  record Grow(int key, int bytes) implements Command<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf) {
      return new Put(key, new byte[bytes]).applyTo(shelf);
    }
  }

  record Remove(int below) implements Command<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf) {
      shelf.boxes.keySet().removeIf(key -> key < below);
      return null;
    }
  }

  record Echo(int bytes) implements Command<Shelf, byte[]> {
    @Override
    public byte[] applyTo(Shelf shelf) {
      return new byte[bytes];
    }
  }

  record Bytes() implements Query<Shelf, Long> {
    @Override
    public Long answer(Shelf shelf) {
      return shelf.boxes.values().stream().mapToLong(box -> box.length).sum();
    }
  }

  private static TestGroup<Replicated<Shelf>> start(Service<Shelf> service, boolean byzantine)
      throws Exception {
    var builder =
        TestGroup.of(3, service).seed(Seeds.SEED).productionSizes().set("state-limit", "4MiB");
    var group = (byzantine ? builder.byzantine() : builder).start();
    group.await("the limit", () -> group.member(1).stateLimit().orElseThrow().bytes().isPresent());
    return group;
  }

  /** Returns the first key that was refused. */
  private static int fill(TestGroup<Replicated<Shelf>> group, boolean isShort) {
    for (int key = 0; ; key++) {
      assertThat(key).isLessThan(1_000);
      try {
        group.any().submit(isShort ? new Grow(key, 20_000) : new Put(key, new byte[20_000])).join();
      } catch (CompletionException refused) {
        assertThat(refused).hasMessageContainingAll("FullException", "allowWhenFull");
        return key;
      }
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aFullStateTakesOnlyDeletesUntilItHasRoom(boolean byzantine, boolean isShort)
      throws Exception {
    try (var group = start(SHELF.allowWhenFull(Remove.class), byzantine)) {
      int refused = fill(group, isShort);
      long bytes = group.any().read(new Bytes()).join();
      assertThat(bytes).isEqualTo(20_000L * refused).isBetween(LIMIT * 9 / 10, LIMIT * 8 / 7);

      group.restartAll();
      assertThatThrownBy(group.any().submit(new Grow(-1, 1))::join).hasMessageContaining("full");
      group.any().submit(new Remove(refused / 2)).join();
      group.simulation().runFor(Duration.ofSeconds(3));

      group.member(1).submit(new Grow(-1, 1)).join();
      assertThat(group.member(1).stateLimit().orElseThrow().size()).isLessThan(LIMIT * 2 / 3);
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void overwritingNeverFillsTheState(boolean byzantine) throws Exception {
    try (var group = start(SHELF, byzantine)) {
      for (int i = 0; i < 500; i++) {
        group.any().submit(new Put(i % 150, new byte[20_000])).join();
      }
      assertThat(group.member(1).stateLimit().orElseThrow().size()).isBetween(3_000_000L, LIMIT);
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedMigrationDoesNotKeepTheStateFull(boolean byzantine) throws Exception {
    Service<Shelf> service = SHELF.allowWhenFull(Remove.class);
    try (var group = start(service, byzantine)) {
      fill(group, false);
      Service<Shelf> faulty =
          service.version(
              2,
              shelf -> {
                throw new IllegalStateException("faulty");
              });
      assertThatThrownBy(() -> group.upgradeAll(faulty)).hasMessageContaining("faulty");
      group.any().submit(new Remove(1_000)).join();
      group.simulation().runFor(Duration.ofSeconds(3));
      group.any().submit(new Grow(-1, 1)).join();
    }
  }

  /** An operator learns of the missing call only when the state is full. */
  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void aLaterProgramCanAllowACommandWhileTheStateIsFull(boolean byzantine) throws Exception {
    Service<Shelf> mended = SHELF.allowWhenFull(Remove.class);
    try (var group = start(SHELF, byzantine)) {
      fill(group, true);
      group.upgrade(1, mended);
      assertThatThrownBy(group.member(1).submit(new Remove(1_000))::join)
          .hasMessageContaining("full");

      group.upgradeAll(mended).any().submit(new Remove(1_000)).join();

      assertThat(group.any().read(new Bytes()).join()).isZero();
    }
  }

  /** Replicas of release 0.4 refuse the vote, and must not differ from the others. */
  @Test
  void aVoteBeforeTheFeatureChangesNothing() {
    StateMachine machine = StateLimit.amongLiars(SHELF.machine(), 3);
    Value before = machine.snapshot();
    Value vote = new StateLimit.Vote(1, 1, 1).command(3);
    Value switchOn = Value.of(new byte[] {-1, 'o', 'n'});

    for (Value command : new Value[] {switchOn, vote}) {
      assertThatThrownBy(() -> machine.apply(Origin.replica(3), 1, command))
          .isExactlyInstanceOf(IllegalArgumentException.class);
    }

    assertThat(machine.snapshot()).isEqualTo(before);
  }

  @Test
  void onlyADeclaredCommandCanBeAllowed() {
    assertThatThrownBy(SHELF.allowWhenFull(Jobs.class)::machine)
        .hasMessageContaining("is not part of this service");
  }

  /** Each client leaves a result that it never confirms. The store's snapshot has what is kept. */
  @Search
  @Test
  @Slow
  void theResultsOfClosedClientsAreBounded() throws Exception {
    long budget = Math.max(8 << 20, Runtime.getRuntime().maxMemory() / 16);
    try (var group =
        TestGroup.of(1, SHELF).seed(Seeds.SEED).productionSizes().withoutReplay().start()) {
      Client<Shelf> lasting = group.client(SHELF);
      lasting.submit(new Echo(900_000)).join();
      for (long sent = 0; sent < budget * 3 / 2; sent += 900_000) {
        try (Client<Shelf> client = group.client(SHELF)) {
          assertThat(client.submit(new Echo(900_000)).join()).hasSize(900_000);
        }
      }
      assertThat(lasting.submit(new Echo(1)).join()).as("its session goes on").hasSize(1);
      group.stop(1);

      assertThat(
              newestSnapshotBytes(
                  group.simulation().machine(1).disk().path("/data/member-1/replica")))
          .isBetween(budget / 2, budget + 1_000_000);
    }
  }

  private static long newestSnapshotBytes(Path store) throws IOException {
    try (Stream<Path> files = Files.list(store)) {
      return Files.size(
          files
              .filter(file -> file.toString().contains("snapshot"))
              .max(Path::compareTo)
              .orElseThrow());
    }
  }
}
