package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.log.Log;
import org.remora.memory.Value;

/**
 * Counts the round trips of a group of {@code init} that answers from its disks; {@link
 * PlayedCardTest} runs this. The card delays each round trip, so one call that is quick enough
 * proves the count. A busy machine only makes the test repeat the call.
 */
@Timeout(200)
class RoundTrips {
  private static final long TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(60);
  private static final int ATTEMPTS_MAX = 50;
  private static final int READS = 500;
  private static final Value COMMAND = LoadedGroup.command(0, 64);

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCallAtTheLeaderTakesOneAndAReadWakesNoHost(boolean byzantine) throws Exception {
    PlayedCard.attach();
    Path file = LoadedGroup.init(directory, byzantine, "disk");
    String yaml = Files.readString(file);
    Files.writeString(
        file,
        byzantine
            ? ArchiveOverRdmaTest.with(yaml, "byzantine", "timeout-millis: 20000")
            : ArchiveOverRdmaTest.with(yaml, "log", "heartbeat-micros: 2000000"));
    try (LoadedGroup group = new LoadedGroup(file)) {
      group.members.get(0).log().append(COMMAND).get();
      int leads = group.members.get(0).log().summary().get().leader();
      Log leader = group.members.get(leads - 1).log();
      Log follower = group.members.get(leads % 3).log();

      readsDeliver(leader, 0, "the leader");
      // A follower of the crash log asks the leader's replica, which answers.
      readsDeliver(follower, byzantine ? 0 : 2, "a follower");

      PlayedCard.delay(TRIP_NANOS);
      takes(leader, 1, "a command at the leader", () -> leader.append(COMMAND).get());
      takes(leader, 1, "a read at the leader", () -> leader.read(COMMAND).get());
      takes(leader, 2, "a command at a follower", () -> follower.append(COMMAND).get());
      takes(leader, 2, "a read at a follower", () -> follower.read(COMMAND).get());
    } finally {
      PlayedCard.delay(0);
    }
  }

  /** A passive replica reads the marks of all. Each pass over a torn one costs a round trip. */
  @Test
  void aMachineThatKeepsItsRegistersTornSlowsOnlyFewReads() throws Exception {
    PlayedCard.attach();
    Path file = LoadedGroup.init(directory, true, "disk");
    String yaml =
        ArchiveOverRdmaTest.with(Files.readString(file), "byzantine", "timeout-millis: 20000");
    // Only the liar's replica is on the second card.
    Files.writeString(file, onCard(yaml, 2));
    try (LoadedGroup group = new LoadedGroup(file)) {
      Log passive = group.members.get(2).log();
      PlayedCard.garble(2);
      PlayedCard.delay(TRIP_NANOS / 4);
      for (int i = 0; i < 20; i++) {
        passive.append(COMMAND).get();
      }
      int quickInARow = 0;
      for (int read = 0; read < ATTEMPTS_MAX && quickInARow < 5; read++) {
        long began = System.nanoTime();
        passive.read(COMMAND).get();
        quickInARow = System.nanoTime() - began < 4 * TRIP_NANOS ? quickInARow + 1 : 0;
      }
      assertThat(quickInARow).as("reads below 16 round trips").isEqualTo(5);
    } finally {
      PlayedCard.garble(0);
      PlayedCard.delay(0);
    }
  }

  private static String onCard(String yaml, int replica) {
    int at = yaml.indexOf("\nreplicas:");
    for (int i = 0; i < replica; i++) {
      at = yaml.indexOf("listen: tcp:" + Pair.address(), at + 1);
    }
    return yaml.substring(0, at)
        + yaml.substring(at).replaceFirst(Pair.address(), Pair.address(replica));
  }

  /** Asserts that only so many messages of a read reach a processor, and so none reaches a host. */
  private static void readsDeliver(Log at, int betweenReplicas, String where) throws Exception {
    long before = PlayedCard.deliveries();
    for (int i = 0; i < READS; i++) {
      at.read(COMMAND).get();
    }
    assertThat(PlayedCard.deliveries() - before - (long) betweenReplicas * READS)
        .as("other messages and notices, those of heartbeats included, for reads at %s", where)
        .isNotNegative()
        .isLessThan(READS / 4);
  }

  private static void takes(Log leader, int trips, String what, Callable<?> call) throws Exception {
    double fewest = Double.MAX_VALUE;
    for (int attempt = 0; attempt < ATTEMPTS_MAX && fewest >= trips + 0.5; attempt++) {
      for (int trip = 0; trip < 3; trip++) {
        leader.read(COMMAND).get(); // The packets of the last call arrive meanwhile.
      }
      long began = System.nanoTime();
      call.call();
      fewest = Math.min(fewest, (double) (System.nanoTime() - began) / TRIP_NANOS);
    }
    System.out.printf("%s: %.1f round trips%n", what, fewest);
    assertThat(fewest).as(what).isBetween(1.0, trips + 0.5);
  }
}
