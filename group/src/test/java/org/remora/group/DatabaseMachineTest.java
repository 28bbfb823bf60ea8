package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.database.DatabaseMachine;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.StateFile;

/** A database's machine, driven as a log would, in each relation of their positions. */
class DatabaseMachineTest {
  private static final List<Command<Stock, ?>> COMMANDS =
      List.of(
          new Stock.Add(1, 5),
          new Stock.Add(2, 7),
          new Stock.Take(1, 6),
          new Stock.Break(2),
          new Stock.Take(1, 2),
          new Stock.Add(3, 1));
  private static final Map<Long, Long> END = Map.of(1L, 3L, 2L, 7L, 3L, 1L);

  private final Stock.Files files = new Stock.Files();
  private String group = "shop";
  private String log = "";
  private boolean amongLiars;
  private int requests;
  private Archive store = Archive.NONE;
  @TempDir private Path directory;

  private DatabaseMachine start(Stock.Files from) throws IOException {
    DatabaseMachine machine = Stock.SERVICE.machine(new Stock(from));
    machine.open(
        new DatabaseMachine.Place(
            group, () -> log, amongLiars, store, directory, () -> requests++));
    return machine;
  }

  /** The result, or the failure as the logs keep it. */
  private static Object apply(DatabaseMachine machine, Command<Stock, ?> command) {
    try {
      return machine.apply(1, Stock.SERVICE.typed.schema().encode(command));
    } catch (RuntimeException refusal) {
      return Thrown.text(refusal);
    }
  }

  private static List<Object> apply(DatabaseMachine machine, int from, int to) {
    return COMMANDS.subList(from, to).stream().map(each -> apply(machine, each)).toList();
  }

  private static List<Value> capture(DatabaseMachine machine) {
    List<Value> parts = new ArrayList<>();
    machine.capture().forEachRemaining(parts::add);
    return parts;
  }

  private List<Value> snapshotAt(int count) throws IOException {
    DatabaseMachine other = start(new Stock.Files());
    apply(other, 0, count);
    return capture(other);
  }

  private static Object all(DatabaseMachine machine) {
    Stock.All query = new Stock.All();
    return Stock.SERVICE
        .typed
        .schema()
        .result(query, machine.query(Stock.SERVICE.typed.schema().encode(query)));
  }

  @Test
  void aReplayGetsTheSameOutcomesAndChangesNothing() throws Exception {
    List<Object> first = apply(start(files), 0, 6);
    assertThat(files.rows).as("refusals are undone").isEqualTo(END);
    assertThat(first.get(3).toString()).endsWith("ArithmeticException: at 1000007");

    for (int from = 0; from <= 6; from++) {
      DatabaseMachine again = start(files);
      again.restore(snapshotAt(from).iterator());
      assertThat(apply(again, from, 6)).isEqualTo(first.subList(from, 6));
      assertThat(all(again)).isEqualTo(END);
    }
    assertThat(files.changes).isEqualTo(6);
    assertThat(files.clears).isZero();
  }

  @Test
  void aCaptureDuringAReplayOfTheCrashLogNeedsNoLoad() throws Exception {
    apply(start(files), 0, 6);
    DatabaseMachine again = start(files);
    again.restore(snapshotAt(2).iterator());
    apply(again, 2, 5);
    assertThatThrownBy(() -> all(again)).hasMessageContaining("has not confirmed");

    Iterator<Value> lazy = again.capture();
    apply(again, 5, 6);
    List<Value> parts = new ArrayList<>();
    lazy.forEachRemaining(parts::add);

    assertThat(files.clears).isZero();
    for (int has = 0; has <= 6; has++) {
      Stock.Files others = new Stock.Files();
      apply(start(others), 0, has);
      DatabaseMachine other = start(others);
      other.restore(parts.iterator());
      apply(other, 5, 6);
      assertThat(all(other)).isEqualTo(END);
      assertThat(others.clears).isEqualTo(has < 2 ? 1 : 0);
    }
  }

  @Test
  void amongLiarsCapturesAndQueriesDuringAReplayAreExact() throws Exception {
    amongLiars = true;
    apply(start(files), 0, 6);
    for (int at = 2; at <= 6; at++) {
      Stock.Files copy = files.copy();
      DatabaseMachine again = start(copy);
      again.restore(snapshotAt(2).iterator());
      apply(again, 2, at);
      assertThat(capture(again)).isEqualTo(snapshotAt(at));
      assertThat(copy.clears).isEqualTo(at == 2 || at == 6 ? 0 : 1);
      apply(again, at, 6);
      assertThat(copy.rows).isEqualTo(END);
    }

    DatabaseMachine again = start(files);
    assertThat(all(again)).isEqualTo(Map.of());
    assertThat(files.rows).as("it may be the last copy of another log").isEqualTo(END);
    apply(again, 0, 1);
    assertThat(all(again)).isEqualTo(Map.of(1L, 5L));
    apply(again, 1, 6);
    assertThat(files.rows).isEqualTo(END);
  }

  @Test
  void receiptsAreBoundedAndAReplayBeyondThemLoads() throws Exception {
    Stock.Echo large = new Stock.Echo(1 << 20);
    DatabaseMachine machine = start(files);
    List<Object> first = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      first.add(apply(machine, large));
    }
    assertThat(files.notes.values().stream().mapToInt(note -> note.length).sum())
        .isBetween(6 << 20, 8 << 20);
    assertThat(requests).isEqualTo(3);

    DatabaseMachine again = start(files);
    first.forEach(result -> assertThat(apply(again, large)).isEqualTo(result));
    assertThat(files.rows).isEqualTo(Map.of(0L, 12L));
    assertThat(files.clears).isOne();
    assertThat(keptFiles()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 6})
  void aPartialLoadIsNoticed(int nextSnapshot) throws Exception {
    DatabaseMachine machine = start(files);
    files.before = operation -> assertThat(files.rows).hasSizeLessThan(2);
    assertThatThrownBy(() -> machine.restore(snapshotAt(6).iterator()))
        .isInstanceOf(LinkageError.class);
    files.before = operation -> {};

    DatabaseMachine again = start(files);
    assertThat(files.rows).hasSize(1);
    if (nextSnapshot > 0) {
      again.restore(snapshotAt(nextSnapshot).iterator());
    }
    apply(again, nextSnapshot, 6);
    assertThat(files.rows).isEqualTo(END);
  }

  @Test
  void aForeignDatabaseIsRefusedAndKept() throws Exception {
    log = "one";
    apply(start(files), 0, 3);
    Map<Long, Long> rows = Map.copyOf(files.rows);
    DatabaseMachine otherHistory = start(new Stock.Files());
    apply(otherHistory, 1, 6);
    DatabaseMachine forked = start(new Stock.Files());
    apply(forked, 0, 1);
    apply(forked, 4, 6);

    assertThatThrownBy(() -> start(files).restore(capture(otherHistory).iterator()))
        .hasMessageContaining("refused, and kept: it began with another command");
    assertThatThrownBy(() -> start(files).restore(capture(forked).iterator()))
        .hasMessageContaining("its first 3 commands are not those of the log");
    DatabaseMachine replaying = start(files);
    apply(replaying, 0, 1);
    assertThatThrownBy(() -> apply(replaying, 2, 3)).hasMessageContaining("its first 2 commands");
    log = "two";
    assertThatThrownBy(() -> start(files).restore(snapshotAt(6).iterator()))
        .hasMessageContaining("it belongs to log one, but this member to log two");
    group = "bank";
    assertThatThrownBy(() -> start(files)).hasMessageContaining("belongs to group shop");
    files.notes.put(0L, new byte[] {0, 0, 0, 3});
    assertThatThrownBy(() -> start(files)).hasMessageContaining("version 3");
    files.notes.put(0L, new byte[] {0, 0, 0, 1, 9});
    assertThatThrownBy(() -> start(files)).hasMessageContaining("damaged");
    files.notes.clear();
    assertThatThrownBy(() -> start(files)).hasMessageContaining("has data, but no notes");
    assertThat(files.rows).isEqualTo(rows);
    assertThat(files.views).isZero();
  }

  @Test
  void autoCommitAndASharedDatabaseAreRefused() throws Exception {
    files.commitsByItself = true;
    assertThatThrownBy(() -> start(files)).hasMessageContaining("Turn auto-commit off");
    assertThat(files.notes).isEmpty();

    files.commitsByItself = false;
    DatabaseMachine one = start(files);
    DatabaseMachine two = start(files);
    apply(one, 0, 1);
    assertThatThrownBy(() -> apply(two, 0, 1)).hasMessageContaining("another member uses it");
    assertThat(files.rows).isEqualTo(Map.of(1L, 5L));
  }

  @ParameterizedTest
  @ValueSource(strings = {"add", "putNote", "commit"})
  void aFailureOfTheDatabaseIsNoResult(String operation) throws Exception {
    DatabaseMachine machine = start(files);
    files.failAt(operation);

    assertThatThrownBy(() -> apply(machine, 0, 1)).isInstanceOf(LinkageError.class);

    assertThat(machine.failure().orElseThrow()).contains("the disk is full");
    assertThatThrownBy(() -> all(machine)).isInstanceOf(LinkageError.class);
    machine.close();
    assertThat(files.rows).isEmpty();
    assertThat(start(files).position()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueryStopsItsMemberOnlyIfTheRollbackFails(boolean byzantine) throws Exception {
    amongLiars = byzantine;
    DatabaseMachine machine = start(files);
    files.failAt("select");
    assertThatThrownBy(() -> all(machine))
        .isInstanceOf(RuntimeException.class)
        .matches(thrown -> thrown.getClass().getName().endsWith("QueryFailure") == byzantine)
        .extracting(DatabaseMachine::original)
        .isInstanceOf(IllegalStateException.class);
    assertThat(all(machine)).isEqualTo(Map.of());

    files.failAt("rollback");
    assertThatThrownBy(() -> all(machine)).isInstanceOf(LinkageError.class);
    assertThat(machine.failure()).isPresent();
  }

  @Test
  void badDataIsARefusal() throws Exception {
    DatabaseMachine machine = start(files);
    for (SQLException bad :
        List.of(
            new SQLException("no data is available", "02000"),
            new SQLException("too long", "22001"),
            new SQLException("duplicate", "23505"),
            new SQLDataException("no number", new IOException()),
            new SQLIntegrityConstraintViolationException())) {
      files.before =
          operation -> {
            if (operation.equals("add")) {
              throw new IllegalStateException(bad);
            }
          };
      assertThat(apply(machine, COMMANDS.get(0))).asString().contains(bad.toString());
    }
    assertThat(machine.position()).isEqualTo(5);
    assertThat(List.of(new SQLException("no connection", "08006"), new SQLException()))
        .allMatch(new Stock(files)::isFailure);
  }

  private List<Path> keptFiles() throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> file.toString().contains("database-")).toList();
    }
  }

  /** A checkpoint rewinds a database of six commands to the second one. */
  private DatabaseMachine rewound() throws IOException {
    amongLiars = true;
    apply(start(files), 0, 6);
    DatabaseMachine again = start(files);
    apply(again, 0, 2);
    capture(again);
    return again;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theDataOfARewoundDatabaseIsKeptUntilTheLogConfirmsIt(boolean restarts) throws Exception {
    DatabaseMachine machine = rewound();
    if (restarts) {
      Files.createFile(directory.resolve(".database-1-0.0.partial"));
      machine = start(files);
      apply(machine, 0, 2);
    }
    apply(machine, 2, 5);
    assertThat(keptFiles()).hasSize(1);
    apply(machine, 5, 6);
    assertThat(keptFiles()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeptDataStaysIfTheLogGoesAnotherWay(boolean bySnapshot) throws Exception {
    DatabaseMachine machine = rewound();
    DatabaseMachine log = bySnapshot ? start(new Stock.Files()) : machine;
    apply(log, bySnapshot ? 0 : 2, 2);
    apply(log, 0, 6);
    if (bySnapshot) {
      machine.restore(capture(log).iterator());
    }
    FileArchive.open(directory, false).close(); // A store accepts the file.

    Stock empty = new Stock(new Stock.Files());
    StateFile kept = StateFile.open(keptFiles().get(0));
    kept.check();
    try (StateFile.Parts parts = kept.parts()) {
      parts.forEachRemaining(part -> empty.load(part.toBytes()));
    }
    assertThat(empty.files.rows).isEqualTo(END);
    assertThat(files.views).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDatabaseThatCannotBeSavedIsNotRewound(boolean hasStore) throws Exception {
    amongLiars = true;
    apply(start(files), 0, 6);
    directory = hasStore ? Files.createDirectory(directory.resolve("gone")) : null;
    DatabaseMachine again = start(files);
    apply(again, 0, 2);
    if (hasStore) {
      Files.delete(directory);
    }
    assertThatThrownBy(() -> all(again))
        .isInstanceOf(LinkageError.class)
        .hasMessageContaining(hasStore ? "cannot write" : "has no store");
    again.close();
    assertThat(files.rows).isEqualTo(END);
    assertThat(files.views).isZero();
  }

  @Test
  void aRejectedDatabaseAnswersNothingAndIsLoadedOnce() throws Exception {
    apply(start(files), 0, 6);
    List<Value> chosen = snapshotAt(6);
    store =
        (Archive)
            Proxy.newProxyInstance(
                Archive.class.getClassLoader(),
                new Class<?>[] {Archive.class},
                (proxy, method, arguments) ->
                    method.getName().equals("resolution")
                        ? Optional.of(new Archive.Resolution.Follow())
                        : method.invoke(Archive.NONE, arguments));
    DatabaseMachine machine = start(files);

    assertThatThrownBy(() -> all(machine)).hasMessageContaining("remora resolve");
    assertThat(files.rows).isEqualTo(END);
    machine.restore(chosen.iterator());
    machine.restore(chosen.iterator());
    assertThat(all(machine)).isEqualTo(END);
    assertThat(files.clears).isOne();
  }

  record Newer() implements Command<Stock, Long> {
    @Override
    public Long applyTo(Stock stock) {
      return 0L;
    }
  }

  @Test
  void malformedBytesAreRefusedButANewerCommandStopsATrustingMember() throws Exception {
    DatabaseMachine machine = start(files);
    Value add = Stock.SERVICE.typed.schema().encode(new Stock.Add(1, 1));
    Value newer = DatabaseService.<Stock>of(Newer.class).typed.schema().encode(new Newer());
    Value query = Stock.SERVICE.typed.schema().encode(new Stock.All());

    for (Value bad : List.of(Value.EMPTY, add.slice(0, add.length() - 2), query, newer)) {
      assertThatThrownBy(() -> machine.apply(Origin.client(1), 1, bad))
          .hasMessageStartingWith("java.lang.IllegalArgumentException");
    }
    assertThat(machine.position()).isEqualTo(4);
    assertThatThrownBy(() -> machine.apply(1, newer))
        .isInstanceOf(LinkageError.class)
        .hasMessageContaining("upgrade this member");
  }

  @Test
  void aRuleRefusesASender() throws Exception {
    DatabaseMachine machine =
        Stock.SERVICE
            .withSenders((sender, command, stock) -> sender.equals(Origin.client(1)))
            .machine(new Stock(files));
    machine.open(new DatabaseMachine.Place(group, () -> "", true, store, null, () -> {}));
    Value add = Stock.SERVICE.typed.schema().encode(new Stock.Add(1, 1));

    machine.apply(Origin.client(1), 1, add);
    assertThatThrownBy(() -> machine.apply(Origin.replica(1), 1, add))
        .hasMessageContaining("SecurityException");
    assertThat(files.rows).isEqualTo(Map.of(1L, 1L));
  }

  @Test
  void viewsOverlapAndEachIsClosed() throws Exception {
    DatabaseMachine machine = start(files);
    apply(machine, 0, 2);
    Iterator<Value> early = machine.capture();
    apply(machine, 2, 6);
    assertThat(capture(machine)).isEqualTo(snapshotAt(6));
    assertThat(early).toIterable().containsExactlyElementsOf(snapshotAt(2));
    assertThat(files.views).isZero();

    files.failAt("next");
    assertThatThrownBy(() -> capture(machine)).hasMessageContaining("cannot read a snapshot");
    assertThat(files.views).isZero();

    machine.capture().next();
    await("the abandoned view is closed")
        .until(
            () -> {
              System.gc();
              apply(machine, 0, 1);
              return files.views;
            },
            open -> open == 0);

    Iterator<Value> late = machine.capture();
    machine.close();
    assertThat(files.views).isZero();
    assertThatThrownBy(late::hasNext).hasMessageContaining("was closed");
  }
}
