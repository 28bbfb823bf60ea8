package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.memory.EarlierRuns;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;
import org.remora.tests.verbs.Members;

/**
 * The connection to a memory breaks while its host goes on. Operations in flight complete with
 * {@link Outcome#UNKNOWN}: each has taken effect by then, or never will. The process goes on.
 */
@SoftRoce
@Timeout(value = 4, unit = TimeUnit.MINUTES)
class UnknownOutcomeTest {
  private static final long SECONDS_MAX = 100;
  private static final Region REGION =
      Region.of(1, "slots", 2, 64, Permission.open(2), LegalChange.NEVER);
  private static final int CHAINS = 8;
  private static final Region SLOTS =
      Region.of(3, "chains", CHAINS, 64, Permission.open(2), LegalChange.NEVER);
  private static final Region WORDS =
      Region.ofWords(2, "words", 2, Permission.open(2), LegalChange.NEVER);

  private MemoryHost host;
  private VerbsMachine machine;

  @BeforeEach
  void begin() throws Exception {
    host =
        MemoryHost.listen(
            1, 2, new InetSocketAddress(AttackScene.address(), 0), Members.authentication(3, 3));
    host.define(REGION);
    host.define(WORDS);
    host.define(SLOTS);
    machine =
        VerbsMachine.of(2, List.of(host.address()), InetAddress.getByName(AttackScene.address()))
            .authentication(member -> Members.authentication(member, 3))
            .build();
  }

  @AfterEach
  void end() {
    machine.close();
    host.close();
  }

  @Test
  void soAreEarlierRunsOfProcessesWhoseMemoriesAreHostedElsewhere() {
    assertThat(machine.process(1).earlierRuns()).isEqualTo(EarlierRuns.UNKNOWN);
  }

  @Test
  void aWriteWhoseAnswerNeverComesIsUnknown() throws Exception {
    assertThat(write(1, "first")).isEqualTo(Outcome.ACK);
    host.breakWayOf(1);
    assertThat(write(1, "lost")).isEqualTo(Outcome.UNKNOWN);
    String after = read(2);
    assertThat(after).isIn("first", "lost");
    // From here on it does not change by itself.
    assertThat(write(1, "next")).isEqualTo(Outcome.ACK);
    assertThat(read(2)).isEqualTo("next");
    assertThat(machine.failure(1)).isEmpty();
  }

  @Test
  @Slow
  void soAreAReadAndACompareAndSwap() throws Exception {
    assertThat(swap(0, 5)).isEqualTo(Outcome.ACK);
    host.breakWayOf(1);
    assertThat(swap(5, 6)).isEqualTo(Outcome.UNKNOWN);
    CompletableFuture<Outcome> read = new CompletableFuture<>();
    host.breakWayOf(1);
    machine
        .process(1)
        .execute(() ->
            machine
                .process(1)
                .memory(1)
                .read(REGION, 0, (outcome, value) -> read.complete(outcome)));
    assertThat(read.get(SECONDS_MAX, TimeUnit.SECONDS)).isEqualTo(Outcome.UNKNOWN);
    assertThat(write(1, "after")).isEqualTo(Outcome.ACK);
  }

  /** Another connection of the same process takes its place: as above, over a new connection. */
  @Test
  void whatASupersededConnectionCarriedIsSettledOnTheNext() throws Exception {
    for (int round = 0; round < 5; round++) {
      assertThat(write(1, "round " + round)).isEqualTo(Outcome.ACK);
      takePlace();
      assertThat(write(1, "again " + round)).isIn(Outcome.ACK, Outcome.UNKNOWN);
      assertThat(read(2)).isIn("round " + round, "again " + round);
    }
  }

  /**
   * Writes one register repeatedly. After each write with an unknown outcome, reads it to check
   * that the outcome is settled.
   */
  private static final class Chain {
    final Memory memory;
    final int register;
    final AtomicInteger unknown;
    final CompletableFuture<Long> ended = new CompletableFuture<>();
    volatile boolean last;
    long value;
    long acknowledged;

    Chain(Memory memory, int register, AtomicInteger unknown) {
      this.memory = memory;
      this.register = register;
      this.unknown = unknown;
    }

    void write() {
      if (last) {
        ended.complete(value);
        return;
      }
      value++;
      memory.write(SLOTS, register, Value.ofWord(value), this::written);
    }

    private void written(Outcome outcome) {
      if (outcome == Outcome.ACK) {
        acknowledged = value;
        write();
      } else if (outcome == Outcome.UNKNOWN) {
        unknown.incrementAndGet();
        look(20, null);
      } else {
        ended.completeExceptionally(new AssertionError("a nak with the right to write"));
      }
    }

    /** It has taken effect or never will: however often one looks, it is one of the two. */
    private void look(int left, @Nullable Long seen) {
      memory.read(
          SLOTS,
          register,
          (outcome, bytes) -> {
            if (outcome == Outcome.UNKNOWN) {
              look(left, seen);
              return;
            }
            // A write of two packets may have been cut off by the break.
            long now = bytes.isBottom() ? acknowledged : bytes.word();
            if ((now != acknowledged && now != value) || (seen != null && seen != now)) {
              ended.completeExceptionally(
                  new AssertionError(
                      "register "
                          + register
                          + " was "
                          + seen
                          + " and is "
                          + now
                          + " after "
                          + acknowledged
                          + " of "
                          + value));
            } else if (left == 0) {
              acknowledged = now;
              write();
            } else {
              look(left - 1, now);
            }
          });
    }
  }

  /** As above, in the middle of writes to several registers. */
  @Test
  void whatWasInFlightIsSettledByTheNextConnection() throws Exception {
    AtomicInteger unknown = new AtomicInteger();
    Chain[] chains = new Chain[CHAINS];
    for (int register = 0; register < CHAINS; register++) {
      Chain chain = new Chain(machine.process(1).memory(1), register, unknown);
      chains[register] = chain;
      machine.process(1).execute(chain::write);
    }
    for (int round = 1; round <= 8; round++) {
      takePlace();
      assertThat(write(1, "round " + round)).isNotEqualTo(Outcome.NAK);
    }
    for (Chain chain : chains) {
      chain.last = true;
      assertThat(chain.ended.get(SECONDS_MAX, TimeUnit.SECONDS)).isPositive();
    }
    assertThat(unknown.get()).isPositive();
    assertThat(machine.failure(1)).isEmpty();
  }

  /**
   * Connects as the same run of process 1. Whether it hears of its own admission is a race, for the
   * process comes back at once and takes the place in turn.
   */
  private void takePlace() throws Exception {
    long before = host.counts().superseded();
    CompletableFuture<Run> run = new CompletableFuture<>();
    machine.process(1).execute(() -> run.complete(machine.verbs(1).run()));
    try (RawPeer other =
        RawPeer.connect(host.address(), 1, 1, run.get(SECONDS_MAX, TimeUnit.SECONDS))) {
      other.send(
          RawPeer.message(
              Handshake.PROVE, Members.authentication(1, 3).prove(other.transcript(true))));
      await("the connection to be superseded").until(() -> host.counts().superseded() != before);
    }
  }

  private Outcome write(int process, String text) throws Exception {
    CompletableFuture<Outcome> done = new CompletableFuture<>();
    machine
        .process(process)
        .execute(() ->
            machine.process(process).memory(1).write(REGION, 0, Value.of(text), done::complete));
    return done.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  private Outcome swap(long expected, long desired) throws Exception {
    CompletableFuture<Outcome> done = new CompletableFuture<>();
    machine
        .process(1)
        .execute(() ->
            machine
                .process(1)
                .memory(1)
                .compareAndSwap(
                    WORDS, 0, expected, desired, (outcome, word) -> done.complete(outcome)));
    return done.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  private String read(int process) throws Exception {
    CompletableFuture<String> text = new CompletableFuture<>();
    machine
        .process(process)
        .execute(() ->
            machine
                .process(process)
                .memory(1)
                .read(REGION, 0, (outcome, value) -> text.complete(value.asText())));
    return text.get(SECONDS_MAX, TimeUnit.SECONDS);
  }
}
