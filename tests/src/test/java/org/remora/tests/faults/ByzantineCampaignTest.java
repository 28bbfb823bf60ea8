package org.remora.tests.faults;

import java.nio.file.Path;
import java.time.Duration;
import org.remora.tests.support.Integration;

/**
 * The campaign over TCP with TLS, with every write forced to the disk. {@code
 * remora.campaign.rounds} sets the number of faults, and {@code remora.test.seed} their order.
 *
 * <p>One replica lies throughout, with another behaviour at each start. {@code
 * ByzantineCampaignOverRdmaTest} runs five rounds over RDMA.
 */
@Integration
class ByzantineCampaignTest extends ByzantineCampaign {
  @Override
  protected int rounds() {
    return Integer.getInteger("remora.campaign.rounds", 50);
  }

  @Override
  protected Duration patience() {
    return Duration.ofMinutes(2);
  }

  @Override
  protected boolean hasJournals() {
    return true;
  }

  @Override
  protected String adapt(String yaml, Path directory) {
    return yaml;
  }
}
