package org.remora.ordering.network;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.remora.admin.spi.FabricKeys;
import org.remora.memory.Value;
import org.remora.ordering.network.Organization.Role;

/** The entry through which the {@code remora} command uses this package. It has no state. */
public final class DevelopmentKeys implements FabricKeys {
  /** The command calls this by reflection. */
  public DevelopmentKeys() {}

  @Override
  public Map<String, Value> consortium(
      List<InetSocketAddress> orderers, String channel, int signatures) {
    ChannelProfile profile = ChannelProfile.bft(channel).withSignatures(signatures);
    return DevelopmentNetwork.consortium(orderers).filesWith(profile);
  }

  @Override
  public Map<String, String> orderer(Path network, String domain, int number, String host)
      throws IOException {
    boolean exists = Files.exists(network.resolve(Organization.folder(domain, true)));
    // Its name is in no file.
    Organization own =
        exists
            ? Organization.ofOrderers(network, "", domain)
            : Organization.create("", domain, true);
    if (!exists) {
      own.enroll("Admin", Role.ADMIN, List.of());
    }
    String folder = DevelopmentNetwork.enroll(own, number, host).folder() + "/";
    Map<String, String> files = own.files();
    files.keySet().removeIf(path -> exists && !path.startsWith(folder));
    return files;
  }
}
