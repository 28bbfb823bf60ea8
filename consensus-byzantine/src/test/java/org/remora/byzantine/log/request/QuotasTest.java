package org.remora.byzantine.log.request;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Value;

/** Tests the room for waiting requests with thousands of clients. */
class QuotasTest {
  private static final Config CONFIG = Rig.CONFIG;
  private static final int FIRST = CONFIG.founders() + 1;

  private final Quotas quotas = new Quotas(CONFIG, ByzantineLogRules.KEPT);

  /** Adds the shortest requests of a source while there is room, and returns their number. */
  private int fill(int source) {
    int cost = quotas.cost(new Request(source, 1, 1, 0, Value.EMPTY, Value.EMPTY));
    while (quotas.hasRoom(source)) {
      quotas.add(source, cost);
    }
    return quotas.count(source);
  }

  @Test
  void thousandsOfClientsShareOneBudgetAndLeaveReplicasTheirs() {
    int requests = 0;
    for (int client = FIRST; client < FIRST + 10_000; client++) {
      requests += fill(client);
    }
    assertThat(quotas.bytes()).isLessThan(2L * CONFIG.checkpointBytes() + CONFIG.entryBytes());
    assertThat(requests).isLessThanOrEqualTo(2 * CONFIG.checkpointBytes() / 256);
    assertThat(fill(1)).isPositive();
  }

  @Test
  void aFewGreedyClientsDoNotKeepOutAnother() {
    for (int client = FIRST; client < FIRST + 10; client++) {
      fill(client);
    }
    assertThat(fill(FIRST + 10)).isPositive();
  }
}
