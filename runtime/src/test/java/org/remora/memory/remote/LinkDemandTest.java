package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Value;

class LinkDemandTest {
  private static final long SECOND = 1_000_000_000L;

  private final LinkOutbox outbox = new LinkOutbox(1, 2, 1 << 20, warning -> {});

  @Test
  void aLinkOnDemandConnectsOnlyAfterAMessage() {
    LinkDemand demand = new LinkDemand(true, outbox);
    assertThat(demand.connects(0, 0)).isFalse();
    outbox.add(0, Value.EMPTY);
    assertThat(demand.sent(100 * SECOND)).isTrue();
    assertThat(demand.connects(109 * SECOND, 0)).isTrue();
    assertThat(outbox.first()).isOne();
    assertThat(demand.connects(111 * SECOND, 0)).isFalse();
    assertThat(outbox.first()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void messagesToADeadProcessPileUpOnlyOnAStandingLink(boolean onDemand) {
    LinkDemand demand = new LinkDemand(onDemand, outbox);
    for (int second = 0; second < 100; second++) {
      outbox.add(0, Value.EMPTY);
      demand.sent(second * SECOND);
      assertThat(demand.connects(second * SECOND, 0)).isTrue();
    }
    assertThat(outbox.first()).isBetween(onDemand ? 90L : 1L, onDemand ? 101L : 1L);
    assertThat(outbox.resume(outbox.first() - 1)).isTrue();
  }
}
