package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Tests the log after a temporary data loss. Memories 1 and 2 of three run without their journals
 * for a while, for example because a disk is not mounted. Then their contents are back. Replica 3
 * has restarted without its state, so the log cannot go on meanwhile.
 */
class ReturnedContentsTest {
  private static final long DELAY = LogWorld.DELAY;

  /** The incarnation of a memory that runs without its journal. Memories 4 and 5 play it. */
  private static final long EMPTY = 77;

  private final SimWorld world =
      SimWorld.of(3, 5)
          .faults(
              List.of(
                  new Fault.ProcessRestart(3, 1_000 * DELAY, 0),
                  // Memories have incarnations only in a world where one of them restarts.
                  new Fault.MemoryRebirth(3, 900_000 * DELAY, ProcessSet.none())))
          .build();

  private final Journal journal = new Journal();
  private final List<Replica> replicas = new ArrayList<>();
  private boolean withoutJournals;

  private final class Member extends ForwardingProcess {
    Member(ProcessContext process) {
      super(process);
    }

    @Override
    public int memories() {
      return 3;
    }

    @Override
    public Memory memory(int number) {
      return withJournal(process.memory(number));
    }

    @Override
    public Memory memory(int number, long incarnation) {
      return incarnation == EMPTY
          ? withoutJournal(number)
          : withJournal(process.memory(number, incarnation));
    }

    private Memory withJournal(Memory there) {
      return new ForwardingMemory(there) {
        @Override
        public @Nullable Memory successor() {
          return withoutJournals && number() < 3 ? withoutJournal(number()) : null;
        }
      };
    }

    private Memory withoutJournal(int number) {
      return new ForwardingMemory(process.memory(3 + number)) {
        @Override
        public int number() {
          return number;
        }

        @Override
        public long incarnation() {
          return EMPTY;
        }
      };
    }
  }

  private Replica join(ProcessContext process) {
    return ReplicatedLog.join(
        new Member(process),
        ScriptedOmega.start(process, 1, List.of()),
        journal.new Recorder(process.self()),
        LossReportTest.SETTINGS,
        ReplicatedLog.everybody(3, 3),
        new ReplicaListener() {});
  }

  @BeforeEach
  void loseTheContents() {
    world.defineEverywhere(ReplicatedLog.region(LossReportTest.SETTINGS, 3));
    for (int p = 1; p <= 3; p++) {
      replicas.add(join(world.process(p)));
    }
    world.onRestart(process -> replicas.set(process.self() - 1, join(process)));
    for (int p = 1; p <= 3; p++) {
      await(append(p, p));
    }
    run(2_000);
    withoutJournals = true;
    run(2_000);
  }

  private CompletableFuture<Value> append(int process, long number) {
    journal.append(Value.ofWord(number));
    return replicas.get(process - 1).append(Value.ofWord(number));
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 2_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private void run(long delays) {
    long until = world.now() + delays * DELAY;
    world.process(1).clock().after(delays * DELAY, () -> {}); // an event at that time
    world.run(() -> world.now() >= until, 10_000_000);
  }

  private List<LossReport.Loss> losses() {
    return replicas.stream().map(replica -> await(replica.loss()).loss()).toList();
  }

  @Test
  void everyReplicaNoticesThatTheLossIsOver() {
    CompletableFuture<Value> append = append(1, 4);
    run(2_000);
    assertThat(append).isNotDone();
    assertThat(losses()).containsOnly(LossReport.Loss.MEMORIES);

    withoutJournals = false;
    await(append);
    run(2_000);
    assertThat(losses()).containsOnly(LossReport.Loss.NONE);
    assertThat(journal.violations()).isEmpty();
  }

  @Test
  void anAcceptedLossDoesNotCoverALaterOne() {
    long last = await(replicas.get(0).status()).applied();
    replicas.forEach(replica -> replica.acceptLoss(last + 1)); // so the log still waits
    run(2_000);
    withoutJournals = false;
    await(append(1, 4));
    await(append(1, 5));
    run(2_000);

    withoutJournals = true;
    run(2_000);
    CompletableFuture<Value> append = append(1, 6);
    run(6_000);
    assertThat(append).isNotDone();
    assertThat(losses()).containsOnly(LossReport.Loss.MEMORIES);

    withoutJournals = false;
    await(append);
    assertThat(journal.violations()).isEmpty();
  }
}
