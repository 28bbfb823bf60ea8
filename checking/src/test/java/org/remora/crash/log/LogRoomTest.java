package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Tests client sessions, and appends that must wait because their session is full, in virtual time.
 * A session may have four unanswered commands here.
 */
class LogRoomTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final LogSettings SETTINGS = LogWorld.quiet(16, 2).withQueues(30, 4, 8);

  private static LogWorld log(List<Fault> faults) {
    return new LogWorld(SimWorld.of(2, 3).faults(faults), SETTINGS, LogWorld.scripted(0, 0), null);
  }

  private static CompletableFuture<Value> append(
      LogWorld log, int process, long number, long wait) {
    Value command = Value.ofWord(number);
    log.journal.append(command);
    return log.replicas.get(process - 1).append(command, wait);
  }

  private static void refused(CompletableFuture<?> future, Class<? extends Throwable> why) {
    assertThat(future).isCompletedExceptionally();
    assertThatThrownBy(future::join).hasCauseInstanceOf(why);
  }

  @Test
  void allThatWaitAreAppendedInTheirOrder() {
    for (int process = 1; process <= 2; process++) {
      LogWorld log = log(List.of());
      List<CompletableFuture<Value>> results = new ArrayList<>();
      for (int i = 1; i <= 30; i++) {
        results.add(append(log, process, i, 10_000 * DELAY));
      }
      // One that does not wait has no room.
      CompletableFuture<Value> refused = log.append(process, 31);
      log.runTo(2_000);
      long before = 0;
      for (CompletableFuture<Value> result : results) {
        // Each tells what was before it.
        assertThat(result).isCompleted();
        assertThat(result.join().word()).isEqualTo(before++);
      }
      refused(refused, OverloadedException.class);
      assertThat(log.journal.violations()).isEmpty();
    }
  }

  @Test
  void whoWaitsTooLongIsRefusedAndNotAppended() {
    LogWorld log =
        log(
            List.of(
                new Fault.SlowMemory(1, 50 * DELAY, 900 * DELAY, 900 * DELAY),
                new Fault.SlowMemory(2, 50 * DELAY, 900 * DELAY, 900 * DELAY),
                new Fault.SlowMemory(3, 50 * DELAY, 900 * DELAY, 900 * DELAY)));
    log.appendNow(1, 1);
    log.runTo(60);
    List<CompletableFuture<Value>> sent = new ArrayList<>();
    for (int i = 2; i <= 5; i++) {
      sent.add(append(log, 1, i, 100 * DELAY));
    }
    CompletableFuture<Value> late = append(log, 1, 6, 100 * DELAY);
    CompletableFuture<Value> patient = append(log, 1, 7, 100_000 * DELAY);
    log.runTo(159);
    assertThat(late).isNotDone();
    log.runTo(165);
    refused(late, OverloadedException.class);
    log.runTo(20_000);
    assertThat(sent).allMatch(CompletableFuture::isDone);
    assertThat(patient).isCompleted();
    assertThat(log.journal.contains(Value.ofWord(7))).isTrue();
    assertThat(log.journal.contains(Value.ofWord(6))).isFalse();
  }

  @Test
  void noMoreWaitThanTheQueueHolds() {
    LogWorld log =
        log(List.of(new Fault.MemoryCrash(1, 50 * DELAY), new Fault.MemoryCrash(2, 50 * DELAY)));
    log.appendNow(1, 1);
    log.runTo(60);
    List<CompletableFuture<Value>> waiting = new ArrayList<>();
    for (int i = 2; i <= 5 + SETTINGS.queueCommands(); i++) {
      waiting.add(append(log, 1, i, 1_000 * DELAY));
    }
    CompletableFuture<Value> oneMore = append(log, 1, 99, 1_000 * DELAY);
    log.runTo(70);
    assertThat(waiting).noneMatch(CompletableFuture::isDone);
    refused(oneMore, OverloadedException.class);
    log.replicas.get(0).close(1);
    log.runTo(200);
    waiting.forEach(each -> refused(each, ClosedReplicaException.class));
  }

  /** While the memories are slow, a replica asks the leader repeatedly to open its session. */
  @Test
  void aRepeatedRequestOpensNoSecondSession() {
    long slowSince = 500 * DELAY;
    long slowUntil = 1_000_000 * DELAY;
    LogWorld log =
        log(
            List.of(
                new Fault.SlowMemory(1, slowSince, slowUntil, slowUntil),
                new Fault.SlowMemory(2, slowSince, slowUntil, slowUntil),
                new Fault.SlowMemory(3, slowSince, slowUntil, slowUntil)));
    log.appendNow(1, 1);
    log.appendNow(2, 2);
    int before = log.await(log.replicas.get(0).status()).sessions();
    log.runTo(510);
    CompletableFuture<Replica.Session> opened = log.replicas.get(1).openSession();
    log.runTo(1_000_000);
    assertThat(opened).isNotDone();
    log.await(opened);
    log.appendNow(1, 3);
    assertThat(log.await(log.replicas.get(0).status()).sessions()).isEqualTo(before + 1);
    assertThat(log.journal.violations()).isEmpty();
  }

  /** A leader has written the command to the memories, and crashes. The next one finds it there. */
  @Test
  void theNextLeaderOpensNoSecondSession() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3)
                .faults(
                    List.of(
                        new Fault.SlowLink(1, 2, 50 * DELAY, 100_000 * DELAY, 100_000 * DELAY),
                        new Fault.ProcessCrash(1, 63 * DELAY))),
            SETTINGS,
            LogWorld.scripted(0, 100),
            null);
    log.appendNow(1, 1);
    log.runTo(60);
    CompletableFuture<Replica.Session> opened = log.replicas.get(1).openSession();
    log.runTo(99);
    assertThat(opened).isNotDone();
    log.await(opened);
    log.appendNow(2, 2);
    // Both replicas have a session of their own.
    assertThat(log.await(log.replicas.get(1).status()).sessions()).isEqualTo(3);
    assertThat(log.journal.violations()).isEmpty();
  }

  /** A client goes on at another replica before that has heard of the session. */
  @Test
  void aSessionIsAnsweredWhereItsOpeningIsNotKnownYet() {
    LogWorld log = log(List.of());
    long session = log.await(log.replicas.get(0).openSession()).id();
    assertThat(log.await(log.replicas.get(1).status()).applied()).isZero();
    Value command = Value.ofWord(1);
    log.journal.append(command);
    assertThat(log.await(log.replicas.get(1).append(session, 1, 1, command)).word()).isZero();
    assertThat(log.journal.violations()).isEmpty();
  }

  /** A client comes to another replica with a command of a high number: that costs no more. */
  @Test
  void aSessionMayBeFarWhereItIsNew() {
    LogWorld log = log(List.of());
    long session = log.await(log.replicas.get(0).openSession()).id();
    long far = 1L << 60;
    for (int process = 1; process <= 2; process++) {
      Value command = Value.ofWord(process);
      log.journal.append(command);
      long number = far + process;
      Value before =
          log.await(log.replicas.get(process - 1).append(session, number, number, command));
      assertThat(before.word()).isEqualTo(process - 1);
    }
    assertThat(log.journal.violations()).isEmpty();
  }

  /** Clients that ask for sessions that have ended, or never were, leave nothing behind. */
  @Test
  void nothingIsKeptOfSessionsThatHaveEnded() throws Exception {
    LogWorld log = log(List.of());
    log.appendNow(1, 1);
    int before = localSessions();
    for (long session = 1_000; session < 1_200; session++) {
      CompletableFuture<Value> late =
          log.replicas.get((int) session % 2).append(session, 1, 1, Value.ofWord(2));
      log.run(late::isDone, 100_000);
      refused(late, SessionEndedException.class);
    }
    assertThat(localSessions()).isLessThan(before + 10);
    assertThat(log.journal.violations()).isEmpty();
  }

  /** Nor do commands whose numbers are out of bounds. */
  @Test
  void nothingIsKeptOfSessionsWhoseCommandsAreRefusedHere() throws Exception {
    LogWorld log = log(List.of());
    log.appendNow(1, 1);
    int before = localSessions();
    for (long session = 1_000; session < 1_200; session++) {
      CompletableFuture<Value> far =
          log.replicas.get((int) session % 2).append(session, 100, 1, Value.ofWord(2));
      log.run(far::isDone, 100_000);
      refused(far, OverloadedException.class);
    }
    assertThat(localSessions()).isLessThan(before + 10);
  }

  /** A client gets its answer elsewhere, and comes back with the next command. */
  @Test
  void aCommandThatWasAnsweredElsewhereDoesNotWaitForEver() {
    LogWorld log =
        log(List.of(new Fault.SlowLink(2, 1, 50 * DELAY, 5_000 * DELAY, 100_000 * DELAY)));
    long session = log.await(log.replicas.get(1).openSession()).id();
    log.runTo(60);
    log.journal.append(Value.ofWord(1));
    log.journal.append(Value.ofWord(2));
    CompletableFuture<Value> slow = log.replicas.get(1).append(session, 1, 1, Value.ofWord(1));
    log.runTo(70);
    CompletableFuture<Value> next = log.replicas.get(1).append(session, 2, 2, Value.ofWord(2));
    log.runTo(80);
    refused(slow, SessionEndedException.class);
    assertThat(next).isNotDone();
  }

  /** How many there are on the heap. */
  private static int localSessions() throws Exception {
    String histogram =
        (String)
            ManagementFactory.getPlatformMBeanServer()
                .invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"),
                    "gcClassHistogram",
                    new Object[] {null},
                    new String[] {String[].class.getName()});
    return histogram
        .lines()
        .filter(line -> line.matches(".* org\\.remora\\.crash\\.log\\.LocalSession( .*)?"))
        .mapToInt(line -> Integer.parseInt(line.strip().split(" +", -1)[1]))
        .sum();
  }

  @Test
  void aWaitIsPositive() {
    LogWorld log = log(List.of());
    assertThatThrownBy(() -> log.replicas.get(0).append(Value.ofWord(1), 0))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
