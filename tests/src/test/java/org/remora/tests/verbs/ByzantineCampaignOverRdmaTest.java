package org.remora.tests.verbs;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.tests.faults.ByzantineCampaign;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/** The short form of the campaign, with memories behind an RDMA card. Each restart empties one. */
@SoftRoce
@Slow
class ByzantineCampaignOverRdmaTest extends ByzantineCampaign {
  @Override
  protected int rounds() {
    return Integer.getInteger("remora.campaign.rounds", 5);
  }

  /** JVMs start slowly under emulation. */
  @Override
  protected Duration patience() {
    return Duration.ofMinutes(6);
  }

  @Override
  protected boolean hasJournals() {
    return false;
  }

  @Override
  protected String adapt(String yaml, Path directory) throws IOException {
    List<PublicKey> keys = new ArrayList<>();
    for (int memory = 1; memory <= 3; memory++) {
      PrivateKey key = PrivateKey.generate();
      KeyFiles.save(key, directory.resolve("keys/memory-" + memory + ".pem"));
      keys.add(key.publicKey());
    }
    new Membership(keys).save(directory.resolve("memories"));
    return "transport: rdma\n"
        + yaml.replace("listen: tcp:127.0.0.1", "listen: tcp:" + Pair.address())
            .replace("byzantine:\n", "byzantine:\n  memories: memories\n  timeout-millis: 2000\n");
  }
}
