package org.remora.tests.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.remora.group.Divergence;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.StoreCheck;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.UninterruptibleFile;
import org.remora.sim.disk.SimDisk;
import org.remora.sim.disk.SimDisk.Operation;

/** The real store of a replica under the faults of a disk. */
final class StoreScenarios {
  private static final String STORE = "/data/replica";
  private static final int QUARTER = 8;

  private final Trial trial;
  private final boolean forces;
  private final Map<Long, Value> records = new HashMap<>();
  private FileArchive archive;
  private long last;
  private boolean prefersSnapshots;
  private boolean stagesSnapshots;

  /** The last record that must survive a power cut. */
  private long promised;

  StoreScenarios(Trial trial, boolean forces) {
    this.trial = trial;
    this.forces = forces;
  }

  /** No fault loses a promised record, brings a wrong one, or is taken for damage. */
  void life() throws Exception {
    trial.injectFaults(30, forces, this::verify);
    trial.retry(this::start);
    for (int step = 0; step < 80; step++) {
      int choice = trial.random().nextInt(24);
      if (choice == 0) {
        archive.close();
        trial.crash(trial.random().nextBoolean());
      } else if (choice == 1) {
        trial.crash(trial.random().nextBoolean());
      } else if (choice == 2) {
        snapshot(last + 5);
      } else if (choice == 3 || archive.wantsSnapshot()) {
        snapshot(last);
      } else if (choice < 12) {
        append(3);
      } else if (choice == 12) {
        trial.disk.capacity(Long.MAX_VALUE);
      }
      trial.step();
      if (trial.isDown()) {
        trial.retry(this::start);
      }
    }
    trial.heal();
    append(1);
    trial.until(() -> {
      if (archive.wantsSnapshot()) {
        snapshot(last);
      }
      return archive.kept() == last;
    });
    archive.close();
    trial.afterCuts(this::verify);
    trial.afterCuts(disk -> assertThat(StoreCheck.of(disk.path(STORE)).isWhole()).isTrue());
  }

  /** As {@link #life}, with records that wait unforced for a snapshot, which may never come. */
  void deferring() throws Exception {
    prefersSnapshots = true;
    life();
  }

  /**
   * Under load no record is forced, and none counts as kept before its snapshot. If that snapshot
   * fails, the records before it are forced with those after it.
   */
  void writtenOnce() throws Exception {
    prefersSnapshots = true;
    open(trial.disk);
    snapshot(++last);
    awaitKept();
    List<Path> forced = new ArrayList<>();
    trial.disk.hook((operation, path) -> {
      if (operation == Operation.FORCE && path.toString().contains("records-")) {
        forced.add(path);
      }
    });
    for (int round = 0; round < 5; round++) {
      loadUntilSnapshot();
      snapshot(last);
      awaitKept();
    }
    assertThat(forced).isEmpty();
    loadUntilSnapshot();
    if (trial.random().nextBoolean()) { // Deleted records must not count as kept either.
      for (Path file : files(trial.disk, "records-*").keySet()) {
        Files.delete(file);
      }
      trial.disk.sync();
    }
    archive.snapshot(last, Stream.<Value>generate(StoreScenarios::cancel).iterator());
    append(1);
    trial.until(() -> {
      trial.afterCuts(this::verify);
      if (archive.wantsSnapshot()) {
        snapshot(last);
      }
      return archive.kept() == last;
    });
    trial.heal();
    trial.afterCuts(this::verify);
  }

  private static Value cancel() {
    throw new CancellationException();
  }

  private void loadUntilSnapshot() {
    long before = archive.kept();
    for (int i = 0; i < 2 * QUARTER; i++) {
      records.put(++last, Value.of(new byte[1000]));
      archive.append(last, records.get(last));
    }
    trial.until(archive::wantsSnapshot);
    assertThat(archive.kept()).isEqualTo(before);
    trial.afterCuts(this::verify);
  }

  private void open(SimDisk disk) throws IOException {
    notePromise();
    archive = FileArchive.open(disk.path(STORE), forces);
    if (prefersSnapshots) {
      archive.preferSnapshots(1000);
      archive.allowDeferral(true);
      archive.gatherAtMost(QUARTER);
    }
    last = archive.recover(new Compared());
  }

  private void start(SimDisk disk) throws IOException {
    open(disk);
    if (trial.random().nextInt(8) == 0) {
      archive.onKept(this::notePromise); // also fills files with zeros ahead
    }
  }

  private void notePromise() {
    if (forces && archive != null) {
      promised = Math.max(promised, archive.kept());
    }
  }

  private void append(int count) {
    for (int i = 0; i < count; i++) {
      records.put(++last, trial.value(1500));
      archive.append(last, records.get(last));
    }
  }

  private void snapshot(long number) {
    last = number;
    archive.snapshot(
        number, stagesSnapshots ? staged(number) : List.of(Value.ofWord(number)).iterator());
  }

  /** As {@link #life}, with snapshots that begin as temporary files. */
  void staging() throws Exception {
    stagesSnapshots = true;
    life();
  }

  /** Half of the drafts have a part that differs from the snapshot's, or one too many. */
  private Iterator<Value> staged(long number) {
    Archive.Staging room = archive.stageSnapshot(number, Value.ofWord(number)).get();
    int other = trial.random().nextInt(8);
    for (int i = 0; i < (other == 3 ? 4 : 3); i++) {
      room.add(i == other ? Value.of("other") : part(number, i));
    }
    return Stream.of(-1, 0, 1, 2)
        .map(i -> i < 0 ? Value.ofWord(number) : i == other ? part(number, i) : room.part(i))
        .iterator();
  }

  /** Some parts exceed the writer's buffer, so a difference can follow bytes that were equal. */
  private static Value part(long snapshot, int number) {
    return Value.of(
        (snapshot + " " + number).repeat(number == 0 && snapshot % 8 == 0 ? 90_000 : 200));
  }

  private void awaitKept() {
    trial.until(() -> archive.kept() == last);
  }

  private void verify(SimDisk disk) throws IOException {
    notePromise();
    StoreCheck check = StoreCheck.of(Files.createDirectories(disk.path(STORE)));
    assertThat(check.damage()).isEmpty();
    assertThat(check.keptAside()).isEmpty();
    assertThat(check.last()).as("the last record").isGreaterThanOrEqualTo(promised);
    assertThat(!check.isWhole() || check.last() == last).as("a whole store has all").isTrue();
    check.read(new Compared());
  }

  private final class Compared implements Archive.Recovery {
    @Override
    public void snapshot(long number, Iterator<Value> parts) {
      assertThat(parts.next().word()).isEqualTo(number);
      for (int i = 0; stagesSnapshots && i < 3; i++) {
        assertThat(parts.next()).isEqualTo(part(number, i));
      }
    }

    @Override
    public void record(long number, Value record) {
      assertThat(record).isEqualTo(records.get(number));
    }
  }

  /** While a force of records hangs, appends return and a snapshot is completed. */
  void hanging() throws Exception {
    open(trial.disk);
    append(1);
    awaitKept();
    trial.disk.hook((operation, path) -> {
      if (operation == Operation.FORCE) {
        trial.heal();
        append(5);
        assertThat(archive.kept()).isEqualTo(1);
        snapshot(last);
        awaitKept();
        append(1);
        trial.afterCuts(this::verify);
      }
    });
    append(1);
    awaitKept();
    assertThat(last).isEqualTo(8);
    trial.afterCuts(this::verify);
  }

  /** A large snapshot never leaves much for one force, which others would wait for. */
  void largeSnapshot() throws Exception {
    open(trial.disk);
    List<Long> sizes = new ArrayList<>();
    trial.disk.hook((operation, path) -> {
      if (operation == Operation.FORCE && path.toString().endsWith(".part")) {
        sizes.add(Files.size(path) >> 20);
      }
    });
    archive.snapshot(++last, List.of(Value.of(new byte[2 << 20])).iterator());
    awaitKept();
    assertThat(sizes).startsWith(1L, 2L);
  }

  /** A directory that was deleted while the store is open comes back for good. */
  void deleted() throws Exception {
    fill();
    for (Path file : files(trial.disk, "*").keySet()) {
      Files.delete(file);
    }
    Files.delete(trial.disk.path(STORE));
    trial.disk.sync();
    trial.until(archive::wantsSnapshot);
    snapshot(last);
    awaitKept();
    trial.afterCuts(this::verify);
  }

  /** The reserve is forced in pieces, so that no other force waits for all of it. */
  void reserve() throws Exception {
    open(trial.disk);
    Path reserve = trial.disk.path(STORE + "/.reserve");
    List<Long> sizes = new ArrayList<>();
    trial.disk.hook((operation, path) -> {
      if (operation == Operation.FORCE && path.equals(reserve)) {
        sizes.add(Files.size(path) >> 20);
      }
    });
    archive.append(++last, Value.of(new byte[4 << 20]));
    trial.until(() -> Files.exists(reserve));
    assertThat(sizes).containsExactly(1L);
  }

  /** Leaves the store open, with two files of three records. */
  private void fill() throws IOException {
    open(trial.disk);
    append(3);
    archive.close();
    open(trial.disk);
    append(3);
    awaitKept();
  }

  private static Map<Path, Value> files(SimDisk disk, String glob) throws IOException {
    Map<Path, Value> files = new TreeMap<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(disk.path(STORE), glob)) {
      for (Path file : all) {
        files.put(file, Value.of(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  /** Starts under faults. After any power cut, another start must end in the expected state. */
  private void restart(Trial.Action expected) throws Exception {
    Trial.Action start = disk -> FileArchive.open(disk.path(STORE), forces).close();
    Trial.Action check =
        disk -> {
          start.on(disk);
          expected.on(disk);
        };
    trial.complete(disk -> archive = FileArchive.open(disk.path(STORE), forces), check, check);
  }

  /** A lost sector of forced records is damage, also after a power cut, and all bytes are kept. */
  void damaged() throws Exception {
    fill();
    int first = trial.random().nextBoolean() ? 1 : 4;
    try (var file =
        UninterruptibleFile.writing(trial.disk.path(STORE + "/records-%019d".formatted(first)))) {
      file.write(new byte[16], 28 + 16L + records.get((long) first).length()); // the second record
    }
    trial.disk.sync();
    trial.crash(true);
    Map<Path, Value> before = files(trial.disk, "records-*");
    restart(disk -> {
      assertThat(files(disk, "*").values()).containsAll(before.values());
      StoreCheck check = StoreCheck.of(disk.path(STORE));
      assertThat(check.last()).isEqualTo(first);
      assertThat(check.keptAside()).isNotEmpty().allMatch(note -> note.startsWith(STORE));
    });
    last = archive.recover(new Compared());
    append(1);
    awaitKept();
    trial.afterCuts(disk -> assertThat(StoreCheck.of(disk.path(STORE)).damage()).isEmpty());
  }

  /** The store has the mark with which earlier releases gave up a wrong state. */
  void forgotten() throws Exception {
    fill();
    Files.createFile(trial.disk.path(STORE).resolve("forgotten"));
    DirectorySync.force(trial.disk.path(STORE));
    restart(disk -> assertThat(StoreCheck.of(disk.path(STORE)).last()).isZero());
  }

  void barred() throws Exception {
    fill();
    assertThat(archive.bar("another history")).isEmpty();
    trial.afterCuts(
        disk -> assertThatThrownBy(() -> open(disk)).hasMessageContaining("another history"));
  }

  /** Both the note of a tie and its end survive a power cut. */
  void tied() throws Exception {
    fill();
    for (String note : List.of("one against one", "")) {
      assertThat(archive.noteTie(note)).isEmpty();
      trial.afterCuts(disk -> {
        FileArchive reopened = FileArchive.open(disk.path(STORE), forces);
        assertThat(reopened.tie()).isEqualTo(note);
        reopened.close();
      });
    }
  }

  /**
   * A store that differed is barred, has its resolution, or has the chosen state. Nothing is lost.
   */
  void resolved() throws Exception {
    fill();
    for (long index : List.of(last - 1, last)) {
      archive.keepDiverged(index, List.of(Value.ofWord(index)).iterator());
    }
    assertThat(archive.bar("it differs")).isEmpty();
    archive.close();
    trial.afterCuts(
        disk -> assertThat(files(disk, "{barred,diverged,skipped.diverged-1}")).hasSize(3));
    Map<Path, Value> before = files(trial.disk, "records-*");
    Trial.Action isPending =
        disk -> {
          assertThat(files(disk, "skipped.resolved-1.*").values()).containsAll(before.values());
          StoreCheck check = StoreCheck.of(disk.path(STORE));
          assertThat(check.barred()).isEmpty();
          assertThat(check.divergence())
              .anyMatch(line -> line.contains("takes the state after entry 6"));
        };
    trial.complete(
        disk -> Divergence.take(disk.path(STORE), disk.path(STORE + "/diverged")),
        disk -> {
          if (files(disk, "barred").isEmpty()) {
            isPending.on(disk);
          }
        },
        isPending);
    open(trial.disk);
    trial.beforeForces(() ->
        trial.afterCuts(disk -> assertThat(files(disk, "{resolution,snapshot-*6}")).isNotEmpty()));
    snapshot(last);
    if (trial.random().nextBoolean()) {
      settle();
    }
    archive.resolved();
    settle();
    trial.afterCuts(disk -> assertThat(files(disk, "resolution")).isEmpty());
  }

  /** A saved state is never lost while a later one takes its name. */
  void divergedTwice() throws Exception {
    fill();
    archive.keepDiverged(5, List.of(trial.value(1500)).iterator());
    settle();
    Value first = Value.of(Files.readAllBytes(trial.disk.path(STORE + "/diverged")));
    trial.beforeForces(
        () -> trial.afterCuts(disk -> assertThat(files(disk, "*diverged*")).containsValue(first)));
    archive.keepDiverged(6, List.of(trial.value(1500)).iterator());
    archive.close();
  }

  /** A replica that has won its dispute offers no state for a resolution. */
  void wonDispute() throws Exception {
    fill();
    archive.keepDiverged(5, List.of(trial.value(1500)).iterator());
    assertThat(archive.bar("a tie")).isEmpty();
    settle();
    assertThat(archive.liftBar()).isEmpty();
    settle();
    trial.afterCuts(disk -> assertThat(files(disk, "{barred,diverged}")).isEmpty());
  }

  private void settle() {
    for (int i = 0; i < 50; i++) {
      trial.step();
    }
  }

  /** A history that a fetched state replaces is kept, wherever the replacement is interrupted. */
  void uncompared() throws Exception {
    open(trial.disk);
    snapshot(3);
    append(3);
    awaitKept();
    Trial.Action isKept = disk -> assertThat(files(disk, "*{snapshot-*03,records-*04}")).hasSize(2);
    assertThat(archive.keepReplaced()).isNotEmpty();
    killWhenNamed(20);
    trial.afterCuts(disk -> {
      FileArchive.open(disk.path(STORE), forces).close();
      isKept.on(disk);
    });
    restart(isKept);
  }

  /** A start must not delete the records that a snapshot with an unforced name replaces. */
  void killedSnapshot() throws Exception {
    fill();
    killWhenNamed(last);
    restart(this::verify);
  }

  private void killWhenNamed(long number) {
    Path file = trial.disk.path(STORE + "/snapshot-%019d".formatted(number));
    snapshot(number);
    trial.beforeForces(() -> {
      if (Files.exists(file)) {
        trial.crash(false);
      }
    });
    trial.until(trial::isDown);
  }
}
