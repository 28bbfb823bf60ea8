package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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
      Service.of(
          Shelf::new, Put.class, Grow.class, Remove.class, Echo.class, Echoes.class, Bytes.class);

  static final class Shelf {
    final Map<Integer, byte[]> boxes = new TreeMap<>();
    int echoes;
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
      shelf.echoes++;
      return new byte[bytes];
    }
  }

  record Echoes() implements Query<Shelf, Integer> {
    @Override
    public Integer answer(Shelf shelf) {
      return shelf.echoes;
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
        assertThat(refused).hasMessageContainingAll("FullException", "Delete data");
        return key;
      }
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aFullStateTakesOnlyDeletesUntilItHasRoom(boolean byzantine, boolean isShort)
      throws Exception {
    try (var group = start(SHELF, byzantine)) {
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
    try (var group = start(SHELF, byzantine)) {
      fill(group, false);
      Service<Shelf> faulty =
          SHELF.version(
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

  /** One class adds and deletes. Its refusals must not keep the shorter commands out. */
  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullStateTakesWhatDoesNotEnlargeIt(boolean byzantine) throws Exception {
    try (var group = start(SHELF, byzantine)) {
      int keys = fill(group, false);
      for (int i = 0; i < 20; i++) {
        assertThatThrownBy(group.any().submit(new Put(keys + i, new byte[20_000]))::join)
            .hasMessageContaining("full");
      }
      group.any().submit(new Put(0, new byte[10])).join();
      assertThat(group.any().read(new Bytes()).join()).isEqualTo(20_000L * (keys - 1) + 10);
    }
  }

  /** A class that has once freed room runs without a trial for a while, and then adds data. */
  @Search
  @Test
  void commandsWithoutATrialCannotKeepEnlargingAFullState() throws Exception {
    try (var group = start(SHELF, false)) {
      int keys = fill(group, false);
      for (int i = 0; i < 300; i++) {
        int key = i % 30 == 0 ? i / 30 : keys + i;
        group.any().submit(new Put(key, new byte[19_000])).exceptionally(_ -> null).join();
      }
      assertThat(group.any().read(new Bytes()).join()).isLessThan(LIMIT * 9 / 8);
    }
  }

  record Customer(String name, String street, String city, String phone, String mail) {}

  static final class Customers {
    final Map<String, Customer> all = new TreeMap<>();
  }

  record AddAll(Map<String, Customer> some) implements Command<Customers, Integer> {
    @Override
    public Integer applyTo(Customers customers) {
      customers.all.putAll(some);
      return customers.all.size();
    }
  }

  /** A customer takes 40 bytes for its entry, 32 for its record and 48 for each of six texts. */
  @Search
  @Test
  void smallRecordsCountWithTheirHeapAndPassTheLimitByAtMostAnEighth() throws Exception {
    var builder = TestGroup.of(1, Service.of(Customers::new, AddAll.class)).seed(Seeds.SEED);
    try (var group = builder.productionSizes().withoutReplay().set("state-limit", "4MiB").start()) {
      StateLimit limit = group.member(1).stateLimit().orElseThrow();
      group.await("the limit", () -> limit.bytes().isPresent());
      int count = 0;
      for (int before = -1; count > before; ) {
        before = count;
        Map<String, Customer> some = new TreeMap<>();
        for (int n = count; n < count + 100; n++) {
          some.put("c" + n, new Customer("n" + n, "s" + n, "c" + n, "p" + n, "m" + n));
        }
        count = group.any().submit(new AddAll(some)).exceptionally(_ -> 0).join();
        count = Math.max(count, before);
      }
      assertThat(limit.size()).isBetween(LIMIT, LIMIT * 9 / 8);
      assertThat(360L * count).isBetween(LIMIT * 3 / 4, LIMIT * 9 / 8);
    }
  }

  /** The replicas keep each result until the client has it, so they must not run far ahead. */
  @Search
  @Test
  void aBurstOfCommandsWithLargeResultsIsAppliedAsItsClientTakesThem() throws Exception {
    try (var group = start(SHELF, false);
        var client = group.client(SHELF)) {
      List<CompletableFuture<Integer>> lengths = new ArrayList<>();
      for (int i = 0; i < 64; i++) {
        lengths.add(client.submit(new Echo(500_000 + i)).thenApply(bytes -> bytes.length));
      }
      group.await("the first result", lengths.getFirst()::isDone);
      assertThat(echoes(group)).isLessThan(8);
      for (int i = 0; i < 64; i++) {
        group.await("a result", lengths.get(i)::isDone);
        assertThat(lengths.get(i)).isCompletedWithValue(500_000 + i);
      }
      assertThat(echoes(group)).isEqualTo(64);
    }
  }

  private static int echoes(TestGroup<Replicated<Shelf>> group) {
    return group.any().read(new Echoes()).join();
  }

  /** Stored entries may hold such a vote, and their replay must refuse it again. */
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
