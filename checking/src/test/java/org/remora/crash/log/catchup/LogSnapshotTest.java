package org.remora.crash.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.checking.crash.Journal;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change.Kind;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LogWorld;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Archive;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;
import org.remora.tests.support.Await;
import org.remora.tests.support.Search;

/**
 * Tests the transfer of snapshots between replicas, including large snapshots and those that the
 * receiver cannot read, use or store.
 */
class LogSnapshotTest {
  private static final long DELAY = LogWorld.DELAY;

  /** Little is kept for others, so that a replica that joins late needs a snapshot. */
  private static final LogSettings SETTINGS =
      LogSettings.of(1)
          .withKeptBy(LogSettings.KeptBy.LEADER)
          .withRing(4, 2)
          .withEntryBytes(64)
          .withTransfer(200, 64)
          .withTiming(
              new LogSettings.Timing(
                  4 * DELAY,
                  500_000 * DELAY,
                  3 * DELAY,
                  4 * DELAY,
                  60 * DELAY,
                  100 * DELAY,
                  10_000 * DELAY,
                  20 * DELAY));

  private final SimWorld world = SimWorld.of(3, 3).build();
  private final Journal journal = new Journal();
  private final List<String> ended = new ArrayList<>();
  private int restored;

  private Replica join(
      ProcessContext process,
      int leader,
      StateMachine machine,
      LogSettings settings,
      Archive disk) {
    return ReplicatedLog.join(
        process,
        ScriptedOmega.start(process, leader, List.of()),
        machine,
        settings,
        new Configuration(0, ProcessSet.all(settings.processes()), ProcessSet.all(3)),
        new ReplicaListener() {
          @Override
          public void restored(long index) {
            restored++;
          }

          @Override
          public void ended(String why) {
            ended.add(why);
          }
        },
        disk);
  }

  /** The settings of a log in which so many processes have a place, once the memories know it. */
  private LogSettings begin(int processes) {
    LogSettings settings = SETTINGS.withProcesses(processes);
    world.defineEverywhere(ReplicatedLog.region(settings, 3));
    return settings;
  }

  private Replica join(int process, LogSettings settings) {
    return join(world.process(process), 1, journal.new Recorder(process), settings, Archive.NONE);
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 1_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private void append(Replica at, int from, int to) {
    for (int i = from; i <= to && journal.violations().isEmpty(); i++) {
      journal.append(Value.ofWord(i));
      await(at.append(Value.ofWord(i)));
    }
  }

  /** A process whose messages are changed, repeated or lost. */
  private static final class Tampered extends ForwardingProcess {
    private final Function<Value, List<Value>> change;

    Tampered(ProcessContext process, Function<Value, List<Value>> change) {
      super(process);
      this.change = change;
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = super.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          change.apply(message).forEach(each -> links.send(to, each));
        }

        @Override
        public void broadcast(Value message) {
          links.broadcast(message);
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive(receiver);
        }
      };
    }
  }

  /** Gives a snapshot a format that only a newer release knows. */
  private static List<Value> newer(Value message) {
    int offsetAt = 25;
    int firstPartAt = 42; // after the lengths of the chunk and of the part
    byte[] bytes = message.toBytes();
    if (bytes[0] == 13 && ByteBuffer.wrap(bytes).getLong(offsetAt) == 0) {
      bytes[firstPartAt] = 1;
    }
    return List.of(Value.of(bytes));
  }

  @Test
  void aReplicaThatCannotReadASnapshotAsksAnother() {
    LogSettings settings = begin(3);
    Replica first =
        join(
            new Tampered(world.process(1), LogSnapshotTest::newer),
            1,
            journal.new Recorder(1),
            settings,
            Archive.NONE);
    join(2, settings);
    append(first, 1, 60);
    Replica late = join(3, settings);
    append(late, 61, 62);
    assertThat(restored).isEqualTo(1);
    assertThat(journal.violations()).isEmpty();
  }

  /** Clients open sessions at the leader, and go on at a replica that gets an older snapshot. */
  @Test
  void aSnapshotEndsNoSessionThatIsNewer() {
    LogSettings settings = begin(3);
    Replica first = join(1, settings);
    join(2, settings);
    append(first, 1, 60);
    Replica late = join(3, settings);
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 61; restored == 0; i++) {
      long session = await(first.openSession()).id();
      journal.append(Value.ofWord(i));
      answers.add(late.append(session, 1, 1, Value.ofWord(i)));
    }
    answers.forEach(this::await);
    assertThat(journal.violations()).isEmpty();
  }

  /** A state machine that cannot be copied for a while. */
  private static final class Stubborn implements StateMachine {
    private final StateMachine machine;
    private boolean refuses = true;

    Stubborn(StateMachine machine) {
      this.machine = machine;
    }

    @Override
    public Value apply(long index, Value command) {
      return machine.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      return machine.query(question);
    }

    @Override
    public Value snapshot() {
      if (refuses) {
        throw new IllegalStateException("not now");
      }
      return machine.snapshot();
    }

    @Override
    public void restore(Value snapshot) {
      machine.restore(snapshot);
    }
  }

  /**
   * The replica goes on with what it cannot keep, and keeps it as soon as it can. Until then its
   * next run must not take what it finds for everything.
   */
  @Test
  void aReplicaThatCannotKeepASnapshotTriesAgain(@TempDir Path directory) throws Exception {
    LogSettings settings = begin(3);
    Replica first = join(1, settings);
    join(2, settings);
    append(first, 1, 60);
    try (FileArchive disk = FileArchive.open(directory, false)) {
      Stubborn machine = new Stubborn(journal.new Recorder(3));
      Replica late = join(world.process(3), 1, machine, settings, disk);
      append(late, 61, 90);
      await(late.close());
    }
    assertThat(restored).isEqualTo(1);
    try (FileArchive disk = FileArchive.open(directory, false)) {
      assertThat(disk.isWhole()).isFalse();
      Stubborn machine = new Stubborn(journal.new Recorder(3));
      Replica again = join(world.process(3), 1, machine, settings, disk);
      append(again, 91, 120);
      assertThat(restored).isEqualTo(2);
      assertThat(disk.kept()).isZero();
      machine.refuses = false;
      long until = world.now() + 40_000_000 * DELAY;
      world.run(() -> world.now() >= until, 10_000_000);
      append(again, 121, 150);
      Await.await("entry 121 on disk").until(disk::kept, kept -> kept >= 121);
    }
    assertThat(journal.violations()).isEmpty();
  }

  /** A state machine that encodes its snapshot in as many parts as it has bytes. */
  private final class Large implements StateMachine {
    private final StateMachine machine;

    /** When each part was taken. */
    private final List<Long> takenAt = new ArrayList<>();

    Large(StateMachine machine) {
      this.machine = machine;
    }

    @Override
    public Value apply(long index, Value command) {
      return machine.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      return machine.query(question);
    }

    @Override
    public Value snapshot() {
      return machine.snapshot();
    }

    @Override
    public Iterator<Value> capture() {
      Value whole = machine.snapshot();
      return IntStream.range(0, whole.length())
          .mapToObj(i -> {
            takenAt.add(world.now());
            return whole.slice(i, 1);
          })
          .iterator();
    }

    @Override
    public void restore(Value snapshot) {
      machine.restore(snapshot);
    }
  }

  /**
   * The log goes on while the leader encodes its state, and the replica that needs it waits for
   * longer than for a silent one, and asks nobody else.
   */
  @Test
  void aLargeStateIsEncodedWhileTheLogRuns() {
    LogSettings.Timing usual = SETTINGS.timing();
    LogSettings settings =
        begin(3)
            .withTiming(
                new LogSettings.Timing(
                    usual.pollNanos(),
                    usual.pollNanosMax(),
                    usual.noticeNanos(),
                    usual.retryNanos(),
                    usual.retryNanosMax(),
                    usual.resendNanos(),
                    100 * DELAY,
                    usual.holdBackNanos()));
    Large leading = new Large(journal.new Recorder(1));
    Large following = new Large(journal.new Recorder(2));
    Replica first = join(world.process(1), 1, leading, settings, Archive.NONE);
    join(world.process(2), 1, following, settings, Archive.NONE);
    append(first, 1, 60);
    Replica late = join(3, settings);
    int next = 61;
    while (restored == 0 && next < 10_000) {
      append(first, next, next);
      next++;
    }
    append(late, next, next);
    assertThat(restored).isEqualTo(1);
    assertThat(journal.violations()).isEmpty();
    assertThat(List.of(leading.takenAt.size(), following.takenAt.size())).contains(0);
  }

  /** It takes long to find out that a state is too large. So the leader rests after that. */
  @Test
  void aStateThatIsTooLargeIsNotEncodedAgainAtOnce() {
    LogSettings usual = begin(3);
    LogSettings.Timing timing = usual.timing();
    long holdBack = 50 * DELAY;
    LogSettings settings =
        new LogSettings(
            usual.number(),
            usual.ring(),
            usual.window(),
            usual.partialEntries(),
            usual.entryBytes(),
            usual.queueCommands(),
            usual.sessionCommands(),
            usual.sessions(),
            usual.tailBytes(),
            usual.chunkBytes(),
            600,
            new LogSettings.Timing(
                timing.pollNanos(),
                timing.pollNanosMax(),
                timing.noticeNanos(),
                timing.retryNanos(),
                timing.retryNanosMax(),
                timing.resendNanos(),
                100 * DELAY,
                holdBack),
            usual.processes(),
            LogSettings.KeptBy.LEADER);
    Large machine = new Large(journal.new Recorder(1));
    Replica first = join(world.process(1), 1, machine, settings, Archive.NONE);
    append(first, 1, 100);
    join(3, settings);
    long until = world.now() + 20_000 * DELAY;
    world.run(() -> world.now() >= until, 1_000_000);
    List<Long> rests = new ArrayList<>();
    for (int i = 1; i < machine.takenAt.size(); i++) {
      long rest = machine.takenAt.get(i) - machine.takenAt.get(i - 1);
      if (rest > 10 * timing.noticeNanos()) {
        rests.add(rest);
      }
    }
    assertThat(rests).isNotEmpty().allMatch(rest -> rest >= 10 * holdBack);
    assertThat(restored).isZero();
  }

  @Test
  void aSnapshotArrivesAlthoughMessagesAreLostAndRepeated() {
    LogSettings settings = begin(3);
    SplittableRandom random = new SplittableRandom(5);
    int[] lost = {0};
    Function<Value, List<Value>> faults =
        message -> {
          int chance =
              switch (LogMessage.decode(message)) {
                case LogMessage.SnapshotChunk _, LogMessage.Fetch _, LogMessage.FetchMarker _ ->
                    random.nextInt(20);
                default -> 2;
              };
          if (chance == 0) {
            lost[0]++;
            return List.of();
          }
          return Collections.nCopies(chance == 1 ? 2 : 1, message);
        };
    Large machine = new Large(journal.new Recorder(1));
    Replica first =
        join(new Tampered(world.process(1), faults), 1, machine, settings, Archive.NONE);
    append(first, 1, 200);
    Large behind = new Large(journal.new Recorder(3));
    Replica late = join(new Tampered(world.process(3), faults), 1, behind, settings, Archive.NONE);
    append(late, 201, 202);
    assertThat(restored).isPositive();
    assertThat(lost[0]).isGreaterThan(5);
    assertThat(journal.violations()).isEmpty();
  }

  /** The replica begins anew with another one, whose snapshot is of another moment. */
  @Test
  void theSenderOfASnapshotCrashesInTheMiddle() {
    LogSettings settings = begin(3);
    Large leading = new Large(journal.new Recorder(1));
    Replica first = join(world.process(1), 1, leading, settings, Archive.NONE);
    Large following = new Large(journal.new Recorder(2));
    join(world.process(2), 1, following, settings, Archive.NONE);
    append(first, 1, 200);
    Journal.Recorder machine = journal.new Recorder(3);
    Large behind = new Large(machine);
    join(world.process(3), 1, behind, settings, Archive.NONE);
    world.run(() -> leading.takenAt.size() + following.takenAt.size() > 1_000, 1_000_000);
    world.crashProcess(leading.takenAt.isEmpty() ? 2 : 1);
    assertThat(restored).isZero();
    world.run(() -> restored > 0, 1_000_000);
    assertThat(machine.size()).isGreaterThan(190);
    assertThat(leading.takenAt).isNotEmpty();
    assertThat(following.takenAt).isNotEmpty();
    assertThat(journal.violations()).isEmpty();
  }

  @Test
  void twoReplicasGetSnapshotsAtOnce() {
    LogSettings settings = begin(3);
    Replica first = join(1, settings);
    append(first, 1, 100);
    Replica second = join(2, settings);
    Replica third = join(3, settings);
    world.run(() -> restored == 1, 1_000_000);
    for (int i = 101; restored < 2 && i < 1_000; i++) {
      append(first, i, i);
    }
    append(second, 1_001, 1_001);
    append(third, 1_002, 1_002);
    assertThat(restored).isEqualTo(2);
    assertThat(journal.violations()).isEmpty();
  }

  /** A disk that has room for one copy of each part. */
  private static final class SharingArchive extends SlowArchive {
    SharingArchive() {
      super(new SplittableRandom(1)::nextInt);
    }

    @Override
    public Staging stage() {
      Staging parts = super.stage();
      return new Staging() {
        @Override
        public void add(Value part) {
          parts.add(part.equals(Repeating.PART) ? Repeating.PART : part);
        }

        @Override
        public Iterator<Value> parts() {
          return parts.parts();
        }

        @Override
        public void close() {
          parts.close();
        }
      };
    }
  }

  @Search
  @Test
  void aStateMayBeLargerThanTwoGibibytes() {
    LogSettings settings = begin(3).withTransfer(200, 1 << 20);
    int parts = 513;
    assertThat((long) parts * Repeating.PART.length()).isGreaterThan(Integer.MAX_VALUE);
    Replica first = join(world.process(1), 1, new Repeating(parts), settings, Archive.NONE);
    append(first, 1, 60);
    Repeating behind = new Repeating(0);
    Replica late = join(world.process(3), 1, behind, settings, new SharingArchive());
    append(late, 61, 61);
    assertThat(restored).isEqualTo(1);
    assertThat(behind.parts).isEqualTo(parts);
    assertThat(ended).isEmpty();
  }

  /** A process whose group file does not list process 3 yet. */
  private static final class OldSettings extends ForwardingProcess {
    OldSettings(ProcessContext process) {
      super(process);
    }

    @Override
    public int processes() {
      return 2;
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = super.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          links.send(to, message);
        }

        @Override
        public void broadcast(Value message) {
          links.broadcast(message);
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive((from, message) -> {
            if (from <= processes()) {
              receiver.received(from, message);
            }
          });
        }
      };
    }
  }

  /**
   * Process 2 was away while process 3 was added, and gets a snapshot that it cannot use, because
   * its group file is too old. It starts again with the right one, and must not go on in the region
   * that the log has left.
   */
  @Test
  void aReplicaKeepsNoSnapshotThatItCannotUse() {
    LogSettings settings = begin(2);
    world.defineEverywhere(ReplicatedLog.regionAfter(settings.withProcesses(3), 3, 1));
    Replica first = join(1, settings);
    join(3, settings);
    append(first, 1, 30);
    assertThat(await(first.change(new Configuration.Change(Kind.ADD_REPLICA, 3)))).isTrue();
    append(first, 31, 60);

    SlowArchive disk = new SlowArchive(new SplittableRandom(2)::nextInt);
    join(new OldSettings(world.process(2)), 1, journal.new Recorder(2), settings, disk);
    world.run(() -> !ended.isEmpty(), 1_000_000);
    assertThat(ended).hasSize(1);
    assertThat(ended.get(0)).contains("the log has 3 processes");

    Replica again =
        join(
            world.process(2),
            2,
            journal.new Recorder(2),
            settings,
            disk.afterCrash(new SplittableRandom(4)::nextInt));
    append(again, 61, 90);
    append(first, 91, 120);
    assertThat(journal.violations()).isEmpty();
    assertThat(ended).hasSize(1);
  }
}
