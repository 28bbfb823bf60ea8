package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;

/** Tests the client of a remote memory, independently of the transport. */
final class RemoteMemoryTest {
  private static final Region SLOTS =
      Region.of(0, "slots", 64, 64, Permission.open(2), LegalChange.NEVER);
  private static final Region OTHER =
      Region.of(0, "other", 8, 8, Permission.open(2), LegalChange.NEVER);
  private static final Region LARGE =
      Region.of(1, "large", 1 << 20, 1 << 10, Permission.open(2), LegalChange.NEVER);
  private static final Region BEATS =
      Region.of(2, "beats", 8, 8, Permission.open(2), LegalChange.NEVER);
  private static final long BYTES_MAX = 100;
  private static final Run RUN = new Run(10, 1);

  private final FakeTransport transport = new FakeTransport();
  private final List<String> ended = new ArrayList<>();

  private RemoteMemories memories(int count) {
    RemoteMemories made = new RemoteMemories(transport, count, BYTES_MAX, RUN);
    made.start();
    return made;
  }

  private void write(Memory memory, String text) {
    memory.write(SLOTS, 0, Value.of(text), outcome -> ended.add(text + " " + outcome));
  }

  // What ends as UNKNOWN, and when.

  @Test
  void anOperationInFlightIsSilentUntilTheNextConnectionIsEstablished() {
    RemoteMemory memory = memories(1).first(1);
    FakeTransport.Connection first = transport.last();
    first.establish(7);
    write(memory, "answered");
    write(memory, "in flight");
    first.end(0, Outcome.ACK);
    first.close("broken");
    write(memory, "waiting");
    assertThat(memory.isReachable()).isFalse();
    assertThat(ended).containsExactly("answered ACK");

    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    FakeTransport.Connection second = transport.last();
    assertThat(second).isNotSameAs(first);
    assertThat(ended).hasSize(1);
    second.establish(7);
    assertThat(ended).containsExactly("answered ACK", "in flight UNKNOWN");
    assertThat(second.posted).hasSize(1);
    second.end(0, Outcome.ACK);
    assertThat(ended).endsWith("waiting ACK");
  }

  @Test
  void aStoppedProcessLearnsNothingMore() {
    RemoteMemory memory = memories(1).first(1);
    transport.last().establish(7);
    memory.write(SLOTS, 0, Value.EMPTY, outcome -> transport.gate().stop());
    write(memory, "second");
    transport.last().close("broken");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    transport.last().establish(7);
    assertThat(transport.isStopped()).isTrue();
    assertThat(ended).isEmpty();
  }

  @Test
  void operationsMayOvertakeEachOther() {
    RemoteMemory memory = memories(1).first(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    write(memory, "a");
    write(memory, "b");
    write(memory, "c");
    connection.end(1, Outcome.ACK);
    write(memory, "d");
    connection.end(0, Outcome.NAK);
    write(memory, "e");
    connection.end(2, Outcome.ACK);
    assertThat(ended).containsExactly("b ACK", "a NAK", "c ACK");
    connection.close("broken");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    transport.last().establish(7);
    assertThat(ended.subList(3, ended.size())).containsExactly("d UNKNOWN", "e UNKNOWN");
  }

  /** Answers come together, and the process may be stopped by the first. */
  @Test
  void afterTheCallbackThatStopsTheProcessNoOtherRuns() {
    RemoteMemory memory = memories(1).first(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    memory.write(SLOTS, 0, Value.EMPTY, outcome -> transport.gate().stop());
    write(memory, "second");
    connection.end(0, Outcome.ACK);
    assertThat(transport.isStopped()).isTrue();
    connection.end(1, Outcome.ACK);
    assertThat(ended).isEmpty();
  }

  /** A card answers reads and writes while the host's processor is busy with a permission. */
  @Test
  void operationsThatOvertakeASlowOneNeedNoRoomOnceTheyHaveEnded() {
    RemoteMemory memory = memories(1).first(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    write(memory, "slow");
    int count = 2 * OperationQueue.OPERATIONS_MAX;
    for (int i = 1; i <= count; i++) {
      write(memory, "fast");
      assertThat(connection.posted).hasSize(i + 1);
      connection.end(i, Outcome.ACK);
    }
    assertThat(ended).hasSize(count).containsOnly("fast ACK");
    connection.end(0, Outcome.ACK);
    assertThat(ended).endsWith("slow ACK");
  }

  /** A caller that waits for it before its next operation would lose the memory. */
  @Test
  void whatFoundNoRoomEndsAsUnknownAndIsNotExecuted() {
    RemoteMemory memory = memories(1).first(1);
    String large = "x".repeat(60);
    memory.write(SLOTS, 0, Value.of(large), outcome -> ended.add("first " + outcome));
    memory.write(SLOTS, 0, Value.of(large), outcome -> ended.add("second " + outcome));
    write(memory, "third");
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    assertThat(connection.posted.stream().map(Operation::isEmpty))
        .containsExactly(false, true, false);
    for (int i = 0; i < 3; i++) {
      connection.end(i, Outcome.ACK);
    }
    assertThat(ended).containsExactly("first ACK", "second UNKNOWN", "third ACK");
    assertThat(transport.logged).filteredOn(text -> text.contains("drops operations")).hasSize(1);
  }

  @Test
  void aFullConnectionGetsNoMoreUntilItHasRoom() {
    RemoteMemory memory = memories(1).first(1);
    FakeTransport.Connection connection = transport.last();
    connection.room = 1;
    connection.establish(7);
    write(memory, "a");
    write(memory, "b");
    assertThat(connection.posted).hasSize(1);
    connection.room = 2;
    memory.send();
    assertThat(connection.posted).hasSize(2);
  }

  // Regions.

  /** For the host a region is a number: it must not write to another one that the host has. */
  @Test
  void operationsOnARegionThatTheHostRefusedAreNotExecuted() {
    RemoteMemories memories = memories(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    CompletableFuture<Void> defined = new CompletableFuture<>();
    memories.define(1, SLOTS, defined);
    write(memories.first(1), "refused");
    assertThat(connection.posted).hasSize(1); // it awaits the host's answer

    connection.end(0, Outcome.NAK, "another one is there");
    assertThatThrownBy(defined::join)
        .hasMessageContaining("memory 1 refuses region slots: another one is there");
    assertThat(connection.posted.get(1).isEmpty()).isTrue();
    connection.end(1, Outcome.ACK);
    assertThat(ended).containsExactly("refused NAK");

    memories.first(1).write(OTHER, 0, Value.EMPTY, outcome -> ended.add("other " + outcome));
    assertThat(connection.posted.get(2).isEmpty()).isFalse();
  }

  @Test
  void aRestartedHostIsAskedAgainForARefusedRegion() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    transport.last().end(0, Outcome.NAK, "no room");
    transport.last().close("restart");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    FakeTransport.Connection again = transport.last();
    again.establish(7);
    assertThat(again.posted).isEmpty();

    write(memories.first(1), "later");
    assertThat(again.posted.get(0).kind).isEqualTo(Operation.Kind.DEFINE);
    again.end(0, Outcome.ACK);
    again.end(1, Outcome.ACK);
    assertThat(ended).containsExactly("later ACK");
  }

  /** A host may need long for a large region, and the heartbeats must go on. */
  @Test
  void operationsOnOtherRegionsDoNotWaitForADefinition() {
    RemoteMemories memories = memories(1);
    RemoteMemory memory = memories.first(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    memories.define(1, LARGE, new CompletableFuture<>());
    for (int i = 1; i <= 20; i++) {
      memory.read(SLOTS, i, (outcome, value) -> ended.add("slots " + outcome));
      memory.read(LARGE, i, (outcome, value) -> ended.add("large " + outcome));
    }
    memory.write(BEATS, 0, Value.EMPTY, outcome -> ended.add("beat " + outcome));
    assertThat(connection.posted).hasSize(3);
    connection.end(2, Outcome.ACK);
    assertThat(ended).containsExactly("beat ACK");

    connection.end(0, Outcome.ACK);
    assertThat(connection.posted).hasSize(23);
    connection.end(1, Outcome.ACK);
    List<Integer> inOrder = IntStream.rangeClosed(1, 20).boxed().toList();
    for (int first : new int[] {3, 23}) {
      assertThat(connection.posted.subList(first, first + 20))
          .extracting(each -> each.register)
          .containsExactlyElementsOf(inOrder);
    }
    for (int i = 3; i < 43; i++) {
      connection.end(i, Outcome.ACK);
    }
    assertThat(ended.subList(1, 21)).containsOnly("slots ACK");
    assertThat(ended.subList(21, 41)).containsOnly("large ACK");
  }

  @Test
  void operationsThatAwaitADefinitionOutliveTheConnection() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    write(memories.first(1), "held");
    transport.last().close("broken");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    FakeTransport.Connection next = transport.last();
    next.establish(7);
    assertThat(ended).isEmpty();
    next.end(0, Outcome.ACK);
    next.end(1, Outcome.ACK);
    assertThat(ended).containsExactly("held ACK");
  }

  /** Both definitions have one id: the host may have the one or the other region. */
  @Test
  void operationsAwaitAllDefinitionsOfAnId() {
    RemoteMemories memories = memories(1);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    memories.define(1, OTHER, new CompletableFuture<>());
    write(memories.first(1), "slots");
    connection.end(0, Outcome.ACK);
    assertThat(connection.posted).hasSize(2);
    connection.end(1, Outcome.NAK, "another one is there");
    assertThat(connection.posted).hasSize(3);
    connection.end(2, Outcome.ACK);
    assertThat(ended).containsExactly("slots ACK");
  }

  @Test
  void aDefinitionInFlightIsSentAgainBeforeAllElse() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    CompletableFuture<Void> defined = new CompletableFuture<>();
    CompletableFuture<Void> same = new CompletableFuture<>();
    memories.define(1, SLOTS, defined);
    memories.define(1, SLOTS, same);
    write(memories.first(1), "after");
    transport.last().close("broken");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    FakeTransport.Connection next = transport.last();
    next.establish(7);
    assertThat(next.posted).extracting(each -> each.kind).containsExactly(Operation.Kind.DEFINE);
    next.end(0, Outcome.ACK);
    assertThat(defined).isCompleted();
    assertThat(same).isCompleted();
    next.end(1, Outcome.ACK);
    assertThat(ended).containsExactly("after ACK");
  }

  // Incarnations.

  /** To take its empty registers for answers would be to forget acknowledged writes. */
  @Test
  void aHostThatLostItsContentsIsACrashedMemoryWithASuccessor() {
    RemoteMemories memories = memories(1);
    RemoteMemory memory = memories.first(1);
    transport.last().establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    transport.last().end(0, Outcome.ACK);
    write(memory, "in flight");
    transport.last().close("broken");
    write(memory, "waiting");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    FakeTransport.Connection refusing = transport.last();
    refusing.establish(8);
    write(memory, "late");

    assertThat(refusing.closed).isTrue();
    Memory next = Objects.requireNonNull(memory.successor());
    assertThat(next.incarnation()).isEqualTo(8);
    assertThat(memories.memory(1, 8)).isSameAs(next);
    FakeTransport.Connection connection = transport.last();
    connection.establish(8);
    assertThat(connection.posted)
        .extracting(each -> each.kind)
        .containsExactly(Operation.Kind.DEFINE);
    connection.end(0, Outcome.ACK);
    write(next, "next");
    connection.end(1, Outcome.ACK);
    int connections = transport.connections.size();
    transport.pass(10 * RemoteMemory.RETRY_NANOS_MAX);
    assertThat(transport.connections).hasSize(connections); // the crashed one does not connect
    assertThat(ended).containsExactly("next ACK");
  }

  @Test
  void aDefinitionThatALostIncarnationNeverAnsweredIsMadeAtTheNext() {
    RemoteMemories memories = memories(1);
    assertThat(memories.memory(1, 6)).isSameAs(memories.first(1)); // known from an earlier run
    CompletableFuture<Void> defined = new CompletableFuture<>();
    memories.define(1, SLOTS, defined);
    transport.last().establish(7);
    transport.last().establish(7);
    transport.last().end(0, Outcome.ACK);
    assertThat(defined).isCompleted();
  }

  /** Others may have defined their region there again, and it must not be written to either. */
  @Test
  void aRefusedRegionIsDefinedAgainAtTheNextIncarnation() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    memories.define(1, OTHER, new CompletableFuture<>());
    transport.last().end(0, Outcome.NAK, "another one is there");
    transport.last().end(1, Outcome.ACK);
    transport.last().close("broken");
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    transport.last().establish(8);

    Memory next = Objects.requireNonNull(memories.first(1).successor());
    write(next, "refused");
    FakeTransport.Connection connection = transport.last();
    connection.establish(8);
    assertThat(connection.posted).extracting(each -> each.region).containsExactly(OTHER, SLOTS);
    connection.end(0, Outcome.ACK);
    connection.end(1, Outcome.NAK, "another one is there");
    assertThat(connection.posted.get(2).isEmpty()).isTrue();
    connection.end(2, Outcome.ACK);
    assertThat(ended).containsExactly("refused NAK");
  }

  @Test
  void soIsARegionThatALaterIncarnationRefused() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    memories.define(1, SLOTS, new CompletableFuture<>());
    transport.last().end(0, Outcome.ACK);
    for (long incarnation : new long[] {8, 9}) {
      transport.last().close("broken");
      transport.pass(RemoteMemory.RETRY_NANOS_MAX);
      transport.last().establish(incarnation);
      Memory next = Objects.requireNonNull(memories.memory(1, incarnation - 1).successor());
      assertThat(next.incarnation()).isEqualTo(incarnation);
      transport.last().establish(incarnation);
      transport.last().end(0, Outcome.ACK);
      if (incarnation == 8) {
        memories.define(1, OTHER, new CompletableFuture<>());
        for (int i = 1; i < transport.last().posted.size(); i++) {
          transport.last().end(i, Outcome.NAK, "another one is there");
        }
      }
    }
    assertThat(transport.last().posted).hasSize(2);
    assertThat(transport.last().posted.get(1).region).isEqualTo(OTHER);
  }

  /** A host serves one connection per process: a client that cannot be served must not take it. */
  @Test
  void aClientOfAnotherIncarnationDoesNotConnectWhileTheMemoryIsReachable() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    Memory lost = memories.memory(1, 6);
    write(lost, "lost");
    assertThat(transport.connections).hasSize(1);
    assertThat(lost.successor()).isSameAs(memories.first(1));
  }

  @Test
  void whenAMemoryAnswersAllItsOtherIncarnationsAreLost() {
    RemoteMemories memories = memories(1);
    assertThat(memories.memory(1, 6)).isSameAs(memories.first(1));
    Memory next = memories.memory(1, 7);
    CompletableFuture<Void> defined = new CompletableFuture<>();
    memories.define(1, SLOTS, defined);
    write(next, "next");
    transport.last().establish(7);
    assertThat(transport.connections.get(0).closed).isTrue();
    assertThat(memories.first(1).successor()).isSameAs(next);
    transport.last().end(0, Outcome.ACK);
    assertThat(defined).isCompleted();
    transport.last().end(1, Outcome.ACK);
    assertThat(ended).containsExactly("next ACK");
  }

  /** Otherwise each of the two would be the other's successor, and a search would not end. */
  @Test
  void anIncarnationThatIsBackGetsANewClient() {
    RemoteMemories memories = memories(1);
    transport.last().establish(7);
    Memory newest = memories.first(1);
    for (long incarnation : new long[] {8, 7, 8, 7}) {
      transport.last().close("broken");
      transport.pass(RemoteMemory.RETRY_NANOS_MAX);
      transport.last().establish(incarnation);
      int successors = 0;
      newest = memories.first(1);
      for (Memory next = newest.successor(); next != null; next = next.successor()) {
        newest = next;
        assertThat(++successors).isLessThan(10);
      }
      assertThat(newest.incarnation()).isEqualTo(incarnation);
      transport.last().establish(incarnation);
      assertThat(newest.isReachable()).isTrue();
    }
  }

  // Runs of the process.

  @Test
  void aRunSendsSoonAfterAMajorityHasAdmittedIt() {
    RemoteMemories memories = memories(3);
    write(memories.first(1), "early");
    transport.connections.get(0).establish(1);
    assertThat(transport.connections.get(0).posted).isEmpty();
    assertThat(transport.begun).isEmpty();
    transport.connections.get(2).establish(3);
    transport.pass(RemoteMemories.STRAGGLER_NANOS);
    assertThat(transport.begun).containsExactly(RUN);
    assertThat(transport.connections.get(0).posted).hasSize(1);
  }

  @Test
  void orAtOnceWhenAllHave() {
    memories(3);
    transport.connections.forEach(each -> each.establish(7));
    assertThat(transport.begun).containsExactly(RUN);
  }

  /** The clock went back, one memory has lost its disk, and one has missed the previous run. */
  @Test
  void aRunOutbidsItsPredecessorIfOnlyTheSlowestMemoryKnowsIt() {
    RemoteMemories memories = memories(3);
    transport.connections.get(1).establish(2);
    transport.connections.get(2).establish(3);
    transport.pass(RemoteMemories.STRAGGLER_NANOS / 2);
    memories.refused(1, 20);
    transport.pass(Run.SETTLING_NANOS);
    assertThat(transport.isReplaced).isFalse();
    assertThat(transport.begun).containsExactly(RUN.above(20));
  }

  @Test
  void orWhenTheTimeIsOver() {
    RemoteMemories memories = memories(3);
    write(memories.first(1), "early");
    transport.connections.get(0).establish(1);
    transport.pass(Run.SETTLING_NANOS);
    assertThat(transport.begun).containsExactly(RUN);
    assertThat(transport.connections.get(0).posted).hasSize(1);
  }

  @Test
  void aRunThatHasNotSentTakesALargerEpochAndGreetsAllAgain() {
    RemoteMemories memories = memories(3);
    transport.connections.get(0).establish(1);
    memories.refused(1, 20);
    assertThat(memories.run()).isEqualTo(new Run(21, 1));
    assertThat(transport.connections).hasSize(3).allMatch(each -> each.closed);
    transport.pass(RemoteMemory.RETRY_NANOS_MIN);
    assertThat(transport.connections).hasSize(6);
    assertThat(transport.isReplaced).isFalse();
  }

  @Test
  void aReplacedMachineDoesNotOutbidItsSuccessor() {
    long successor = Run.firstEpochOf(1) + 5;
    RefusalRules mutation =
        new RefusalRules() {
          @Override
          boolean yieldsToLaterGenerations() {
            return false;
          }
        };
    RemoteMemories broken = new RemoteMemories(new FakeTransport(), 3, BYTES_MAX, RUN, mutation);
    broken.refused(1, successor);
    assertThat(broken.run().epoch()).isGreaterThan(successor);

    RemoteMemories memories = memories(3);
    memories.refused(1, successor);
    assertThat(transport.isReplaced).isTrue();
    assertThat(memories.run()).isEqualTo(RUN);
  }

  /** Two runs would write with the same rights. */
  @Test
  void aRunThatHasSentEndsWhenANewerOneIsAdmitted() {
    RemoteMemories memories = memories(1);
    transport.last().establish(1);
    memories.refused(1, 20);
    assertThat(transport.isReplaced).isTrue();
    assertThat(memories.run()).isEqualTo(RUN);
  }

  // Connecting.

  @Test
  void waitsForAHostGrowUntilItIsReached() {
    transport.connectsNowhere = true;
    RemoteMemory memory = memories(1).first(1);
    transport.pass(20 * RemoteMemory.RETRY_NANOS_MAX);
    assertThat(transport.jitters.subList(0, 3))
        .containsExactly(
            RemoteMemory.RETRY_NANOS_MIN / 2,
            RemoteMemory.RETRY_NANOS_MIN,
            2 * RemoteMemory.RETRY_NANOS_MIN);
    assertThat(transport.jitters).endsWith(RemoteMemory.RETRY_NANOS_MAX / 2);
    assertThat(transport.logged)
        .containsExactly("process 1 cannot reach memory 1 at host 1: no route");

    transport.connectsNowhere = false;
    transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    transport.last().establish(7);
    assertThat(memory.isReachable()).isTrue();
    assertThat(transport.logged).endsWith("process 1 can reach memory 1 again");
    transport.jitters.clear();
    transport.last().close("broken");
    assertThat(transport.jitters).containsExactly(RemoteMemory.RETRY_NANOS_MIN / 2);
  }

  @Test
  void waitsGrowWhileConnectionsEndSoon() {
    memories(1);
    for (int i = 0; i < 3; i++) {
      transport.last().establish(7);
      transport.last().close("broken");
      transport.pass(RemoteMemory.RETRY_NANOS_MAX);
    }
    assertThat(transport.jitters)
        .containsExactly(
            RemoteMemory.RETRY_NANOS_MIN / 2,
            RemoteMemory.RETRY_NANOS_MIN,
            2 * RemoteMemory.RETRY_NANOS_MIN);
    transport.last().establish(7);
    transport.pass(20 * RemoteMemory.RETRY_NANOS_MAX);
    transport.last().close("broken");
    assertThat(transport.jitters).endsWith(RemoteMemory.RETRY_NANOS_MIN / 2);
  }

  @Test
  void wrongCallsFailBeforeAnythingIsSent() {
    RemoteMemory memory = memories(1).first(1);
    transport.last().establish(7);
    assertThatThrownBy(() -> memory.read(SLOTS, 64, (outcome, value) -> {}))
        .isInstanceOf(IndexOutOfBoundsException.class);
    assertThatThrownBy(() -> memory.compareAndSwap(SLOTS, 0, 0, 1, (outcome, word) -> {}))
        .hasMessageContaining("its registers are not 8-byte words");
    assertThatThrownBy(
            () -> memory.write(SLOTS, 0, Value.of(new byte[65]), outcome -> ended.add("written")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(transport.last().posted).isEmpty();
  }
}
