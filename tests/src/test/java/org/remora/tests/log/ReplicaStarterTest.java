package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/**
 * Replicas started by {@link ReplicatedLog#start}, also with settings that differ from those of the
 * log or its memories.
 */
@Integration
class ReplicaStarterTest {
  private static final LogSettings SETTINGS =
      LogSettings.of(1).withKeptBy(LogSettings.KeptBy.LEADER).withRing(64, 8);
  private static final LogSettings FEW_SESSIONS = SETTINGS.withQueues(1024, 1024, 2);
  private static final PreSharedKeys KEY = PreSharedKeys.ofGroup(new byte[32]);

  /** Adds up how long the commands are. */
  private static final class Lengths extends Sum {
    @Override
    public Value apply(long index, Value command) {
      return super.apply(index, Value.ofWord(command.length()));
    }
  }

  private final SplittableRandom seeds = new SplittableRandom(Seeds.SEED);

  @TempDir private Path directory;
  private final List<AutoCloseable> running = new ArrayList<>();
  private final List<Endpoint> memories = new ArrayList<>();

  private int messageBytesMax = 16 << 20;

  @BeforeEach
  void startMemories() throws IOException {
    for (int m = 1; m <= 3; m++) {
      memories.add(Endpoint.unix(directory.resolve("m" + m)));
      running.add(MemoryHost.of(m, memories.get(m - 1), KEY).start());
    }
  }

  @AfterEach
  void end() throws Exception {
    for (int i = running.size() - 1; i >= 0; i--) {
      running.get(i).close();
    }
  }

  private SocketProcess process(int self) throws IOException {
    return process(self, seeds.nextLong());
  }

  private SocketProcess process(int self, long seed) throws IOException {
    List<Endpoint> processes =
        List.of(Endpoint.unix(directory.resolve("p1")), Endpoint.unix(directory.resolve("p2")));
    SocketProcess process =
        SocketProcess.of(self, new SocketProcess.Group(processes, memories), KEY)
            .seed(seed)
            .messageBytesMax(messageBytesMax)
            .start();
    running.add(process);
    return process;
  }

  private static Replica start(SocketProcess process, LogSettings settings) {
    return ReplicatedLog.start(process, new Lengths(), settings);
  }

  @Test
  void aReplicaWithOtherSettingsEndsAndTheOthersGoOn() throws Exception {
    Replica first = start(process(1), SETTINGS);
    assertThat(first.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();

    Replica other = start(process(2), SETTINGS.withRing(128, 8));

    assertThatThrownBy(() -> other.read(Value.EMPTY).get(30, TimeUnit.SECONDS))
        .hasCauseInstanceOf(ClosedReplicaException.class);
    assertThat(first.read(Value.EMPTY).get(30, TimeUnit.SECONDS)).isEqualTo(Value.ofWord(3));
  }

  /** The second run must not continue the first one's session, where its command counts as done. */
  @Test
  void aReplicaThatRestartsWithTheSameSeedLosesNoCommand() throws Exception {
    for (int run = 1; run <= 3; run++) {
      try (SocketProcess process = process(1, 7)) {
        assertThat(start(process, SETTINGS).append(Value.of("abc")).get(30, TimeUnit.SECONDS))
            .isEqualTo(Value.ofWord(3L * run));
      }
    }
  }

  /** Such a replica would end sessions early, and skip commands that the others apply. */
  @Test
  void aReplicaWithOtherLimitsOnSessionsEnds() throws Exception {
    Replica first = start(process(1), SETTINGS);
    assertThat(first.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();

    Lengths machine = new Lengths();
    assertRefused(ReplicatedLog.start(process(2), machine, FEW_SESSIONS), "and 2 sessions of 1024");

    assertThat(machine.query(Value.EMPTY)).as("applied").isEqualTo(Value.ofWord(0));
    assertThat(first.read(Value.EMPTY).get(30, TimeUnit.SECONDS)).isEqualTo(Value.ofWord(3));
  }

  @Test
  void aReplicaWithTheDefaultLimitsEndsInALogWithOthers() throws Exception {
    Replica first = start(process(1), FEW_SESSIONS);
    assertThat(first.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();

    assertRefused(start(process(2), SETTINGS), "and 2 sessions of 1024");
  }

  @Test
  void aReplicaWithOtherLimitsDoesNotApplyItsStore() throws Exception {
    Path store = directory.resolve("store");
    try (FileArchive archive = FileArchive.open(store, false);
        SocketProcess process = process(1)) {
      Replica first =
          ReplicatedLog.starter(process, new Lengths(), SETTINGS).archive(archive).start();
      assertThat(first.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();
      first.close().get(30, TimeUnit.SECONDS);
    }

    Lengths machine = new Lengths();
    try (FileArchive archive = FileArchive.open(store, false);
        SocketProcess process = process(1)) {
      assertThat(archive.isEmpty()).isFalse();
      assertRefused(
          ReplicatedLog.starter(process, machine, FEW_SESSIONS).archive(archive).start(),
          "2 sessions");
    }
    assertThat(machine.query(Value.EMPTY)).as("applied").isEqualTo(Value.ofWord(0));
  }

  @Test
  void aLogLeavesTheRegionIdsOfOtherLogsAlone() throws Exception {
    SocketProcess process = process(1);
    Omega omega = ScriptedOmega.start(process, 1, List.of());
    for (LogSettings settings : List.of(FEW_SESSIONS, LogSettings.of(1 + 2048).withRing(64, 8))) {
      Replica replica =
          ReplicatedLog.starter(process, new Lengths(), settings).omega(omega).start();
      assertThat(replica.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();
    }
  }

  private static void assertRefused(Replica replica, String reason) {
    assertThatThrownBy(() -> replica.read(Value.EMPTY).get(30, TimeUnit.SECONDS))
        .hasCauseInstanceOf(ClosedReplicaException.class)
        .hasMessageContaining(reason);
  }

  /**
   * A replica with a wrong ring was the first to reach one memory, and the others came up later.
   */
  @Test
  void aMemoryThatHasTheRegionOfOtherSettingsDoesNotStopTheLog() throws Exception {
    process(2)
        .defineAt(3, ReplicatedLog.region(SETTINGS.withRing(128, 8), 2))
        .get(30, TimeUnit.SECONDS);

    Replica replica = start(process(1), SETTINGS);

    assertThat(replica.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();
  }

  /** Refuses some commands and all questions but one, and has no snapshot at first. */
  private static final class Throwing extends Sum {
    private volatile boolean hasSnapshot;

    @Override
    public Value apply(long index, Value command) {
      if (command.word() == 0) {
        throw new IllegalStateException("not 0");
      }
      return super.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      if (question.length() > 0) {
        throw new IllegalArgumentException("no such question");
      }
      return super.query(question);
    }

    @Override
    public Value snapshot() {
      if (!hasSnapshot) {
        throw new IllegalStateException("no snapshot today");
      }
      return super.snapshot();
    }
  }

  private static Replica start(SocketProcess process, StateMachine machine) {
    return ReplicatedLog.starter(process, machine, SETTINGS.withTransfer(64, 1 << 16))
        .listener(
            new ReplicaListener() {
              @Override
              public void leaderChanged(int leader, long proposal) {
                throw new IllegalStateException("a listener");
              }
            })
        .start();
  }

  @Test
  void whatTheApplicationThrowsEndsNoReplica() throws Exception {
    Throwing machine = new Throwing();
    SocketProcess one = process(1);
    Replica first = start(one, machine);
    SocketProcess two = process(2);
    Replica second = start(two, new Throwing());
    for (Replica replica : List.of(first, second)) {
      assertThat(replica.append(Value.ofWord(1))).succeedsWithin(30, TimeUnit.SECONDS);
      assertThat(replica.append(Value.ofWord(0)))
          .failsWithin(30, TimeUnit.SECONDS)
          .withThrowableThat()
          .withCauseInstanceOf(CommandFailedException.class);
      assertThat(replica.read(Value.of("?")))
          .failsWithin(30, TimeUnit.SECONDS)
          .withThrowableThat()
          .withMessageContaining("no such question");
    }

    two.close();
    for (int i = 0; i < 500; i++) {
      first.append(Value.ofWord(1)).get(30, TimeUnit.SECONDS);
    }
    SocketProcess again = process(2);
    Replica back = start(again, new Throwing());
    assertThat(first.append(Value.ofWord(1))).succeedsWithin(30, TimeUnit.SECONDS);
    assertThat(first.read(Value.EMPTY))
        .succeedsWithin(30, TimeUnit.SECONDS)
        .isEqualTo(Value.ofWord(503));
    machine.hasSnapshot = true;
    assertThat(back.read(Value.EMPTY))
        .succeedsWithin(60, TimeUnit.SECONDS)
        .isEqualTo(Value.ofWord(503));
    assertThat(one.failure()).isEmpty();
    assertThat(again.failure()).isEmpty();
  }

  @Test
  void aReplicaEndsIfItsMessagesCannotCarryTheGrownEntries() throws Exception {
    Replica first = start(process(1), SETTINGS);
    assertThat(first.resize(s -> s.withRing(8, 2).withEntryBytes(2 << 20)).get()).isTrue();
    messageBytesMax = 1 << 20;
    assertRefused(start(process(2), SETTINGS), "this transport limits an entry");
  }

  @Test
  void aRunningLogGetsOtherSettings() throws Exception {
    Replica first = start(process(1), SETTINGS);
    SocketProcess second = process(2);
    Replica other = start(second, SETTINGS);
    String large = "x".repeat(SETTINGS.commandBytes() + 1);
    assertThat(first.append(Value.of("abc")).get(30, TimeUnit.SECONDS)).isNotNull();
    assertThatThrownBy(() -> first.append(Value.of(large)))
        .isInstanceOf(IllegalArgumentException.class);

    assertThat(other.resize(s -> s.withRing(256, 32).withEntryBytes(2 * s.entryBytes())))
        .succeedsWithin(30, TimeUnit.SECONDS)
        .isEqualTo(true);
    assertThat(other.resize(s -> s.withRing(256, 32)))
        .succeedsWithin(30, TimeUnit.SECONDS)
        .isEqualTo(false);
    assertThat(other.resize(s -> s.withEntryBytes(s.entryBytes() / 2)))
        .failsWithin(30, TimeUnit.SECONDS)
        .withThrowableThat()
        .withMessageContaining("the size limit of an entry cannot decrease");

    assertThat(other.append(Value.of(large)).get(30, TimeUnit.SECONDS)).isNotNull();
    Value sum = Value.ofWord(3 + large.length());
    assertThat(first.read(Value.EMPTY).get(30, TimeUnit.SECONDS)).isEqualTo(sum);
    second.close();
    Replica again = start(process(2), SETTINGS);
    assertThat(again.read(Value.EMPTY).get(30, TimeUnit.SECONDS)).isEqualTo(sum);
    assertThat(again.commandBytes()).isGreaterThan(2 * SETTINGS.commandBytes());
  }
}
