package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.remote.LinkInbox.Arrival;

/** The two ends of a link, as every transport uses them. */
class LinkTest {
  private static final Run RUN = new Run(5, 77);
  private static final Value LARGE = Value.of(new byte[10_000]);

  private final List<String> warnings = new ArrayList<>();
  private final LinkOutbox outbox = new LinkOutbox(1, 2, 100_000, warnings::add);
  private final LinkInbox inbox = new LinkInbox(4, 1_000);

  private List<Long> pollAll() {
    List<Long> numbers = new ArrayList<>();
    for (LinkOutbox.Message next = outbox.poll(); next != null; next = outbox.poll()) {
      numbers.add(next.number());
    }
    return numbers;
  }

  private int fill() {
    int taken = 0;
    while (outbox.add(1, LARGE)) {
      taken++;
    }
    return taken;
  }

  @Test
  void eachMessageArrivesOnceAndInOrderWhileConnectionsBreak() {
    SplittableRandom random = new SplittableRandom(1);
    List<Long> delivered = new ArrayList<>();
    long added = 0;
    while (delivered.size() < 2_000) {
      inbox.admit(RUN, outbox.first());
      assertThat(outbox.resume(inbox.received())).isTrue();
      for (int i = random.nextInt(20); i > 0 && added < 2_000; i--) {
        assertThat(outbox.add(7, Value.ofWord(++added))).isTrue();
      }
      for (int i = random.nextInt(30); i > 0; i--) {
        LinkOutbox.Message message = outbox.poll();
        if (message != null) {
          assertThat(inbox.arrived(message.number(), 8)).isEqualTo(Arrival.NEXT);
          assertThat(message.channel()).isEqualTo(7);
          delivered.add(message.payload().word());
        }
        if (inbox.isAcknowledgementDue()) {
          assertThat(outbox.acknowledged(inbox.acknowledge())).isTrue();
        }
      }
      pollAll(); // lost with the connection
    }
    assertThat(delivered).isEqualTo(LongStream.rangeClosed(1, 2_000).boxed().toList());
  }

  @Test
  void onlySentMessagesCanBeAcknowledged() {
    fill();
    assertThat(outbox.acknowledged(1)).as("never sent").isFalse();
    assertThat(outbox.awaitsAcknowledgement()).isFalse();
    assertThat(pollAll()).hasSize(9);
    assertThat(outbox.acknowledged(-1)).isFalse();
    assertThat(outbox.acknowledged(4)).isTrue();
    assertThat(outbox.first()).isEqualTo(5);
    assertThat(outbox.resume(6)).isTrue();
    assertThat(outbox.poll().number()).isEqualTo(7);
    assertThat(outbox.awaitsAcknowledgement()).isTrue();
    assertThat(outbox.acknowledged(9)).as("sent over the earlier connection").isTrue();
    assertThat(outbox.awaitsAcknowledgement()).isFalse();
    assertThat(outbox.poll()).isNull();
    assertThat(outbox.resume(10)).isFalse();
    assertThat(outbox.first()).isEqualTo(10);
  }

  @Test
  void aFullOutboxDropsMessagesAndWarnsOnceUntilItIsHalfEmpty() {
    assertThat(fill()).isEqualTo(9);
    pollAll();
    outbox.acknowledged(1);
    assertThat(fill()).isEqualTo(1);
    assertThat(warnings).singleElement().asString().contains("1 drops messages to process 2");
    assertThat(pollAll()).as("a dropped message has no number").containsExactly(10L);
    outbox.acknowledged(6);
    assertThat(fill()).isEqualTo(5);
    assertThat(warnings).hasSize(2);
  }

  @Test
  void anEmptyOutboxTakesOneMessageOfAnySize() {
    assertThat(outbox.add(1, Value.of(new byte[200_000]))).isTrue();
    assertThat(outbox.add(1, Value.EMPTY)).isFalse();
  }

  @Test
  void aRestartedReceiverGetsWhatItsPreviousRunHadNotAcknowledged() {
    fill();
    pollAll();
    outbox.acknowledged(7);

    assertThat(outbox.resume(inbox.receivedOf(RUN.session()))).isTrue();
    inbox.admit(RUN, outbox.first());

    assertThat(pollAll()).containsExactly(8L, 9L);
    assertThat(inbox.arrived(7, 0)).isEqualTo(Arrival.DUPLICATE);
    assertThat(inbox.arrived(9, 0)).isEqualTo(Arrival.GAP);
    assertThat(inbox.arrived(8, 0)).isEqualTo(Arrival.NEXT);
    assertThat(inbox.arrived(8, 0)).isEqualTo(Arrival.DUPLICATE);
  }

  @Test
  void aRestartedSenderNumbersAnewAndItsEarlierRunIsRefused() {
    inbox.admit(RUN, 40);
    Run newer = new Run(6, 3);
    assertThat(inbox.refuses(RUN)).isFalse();
    assertThat(inbox.refuses(newer)).isFalse();
    assertThat(inbox.receivedOf(newer.session())).isZero();

    inbox.admit(newer, 1);

    assertThat(inbox.arrived(1, 0)).isEqualTo(Arrival.NEXT);
    assertThat(inbox.run()).isEqualTo(newer);
    assertThat(inbox.refuses(RUN)).isTrue();
    assertThat(inbox.refuses(Run.NONE)).isTrue();
    assertThat(inbox.isReplaced(RUN.session())).isTrue();
    assertThat(inbox.isReplaced(newer.session())).isFalse();
  }

  @Test
  void anAcknowledgementIsDueAfterManyMessagesOrManyBytes() {
    for (int number = 1; number <= 4; number++) {
      assertThat(inbox.isAcknowledgementDue()).isFalse();
      inbox.arrived(number, 1);
      assertThat(inbox.hasUnacknowledged()).isTrue();
    }
    assertThat(inbox.isAcknowledgementDue()).isTrue();
    assertThat(inbox.acknowledge()).isEqualTo(4);
    assertThat(inbox.hasUnacknowledged()).isFalse();
    inbox.arrived(5, 1_000);
    assertThat(inbox.isAcknowledgementDue()).isTrue();
  }

  @Test
  void aRunEndsWhenMoreThanHalfOfTheOthersRefuseIt() {
    LinkRefusals refusals = new LinkRefusals(5);
    assertThat(refusals.refusedBy(2)).isFalse();
    assertThat(refusals.refusedBy(3)).isFalse();
    assertThat(refusals.refusedBy(3)).isFalse();
    refusals.admittedBy(2);
    assertThat(refusals.refusedBy(4)).isFalse();
    assertThat(refusals.refusedBy(5)).isTrue();
  }

  @Test
  void theWaitBeforeReconnectingDoublesUpToItsLimit() {
    Backoff longest = new Backoff(100, 500, bound -> bound - 1);
    assertThat(LongStream.generate(longest::next).limit(5))
        .containsExactly(100L, 200L, 400L, 500L, 500L);
    longest.reset();
    assertThat(longest.next()).isEqualTo(100);
    assertThat(new Backoff(100, 500, bound -> 0).next()).isEqualTo(50);
  }
}
