package org.remora.admin.spi;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.remora.memory.Value;

/**
 * Makes the keys of Fabric's development networks for the {@code remora} command. The command loads
 * the implementation by name, as it loads the {@link OrderingModule}.
 */
public interface FabricKeys {
  /** The class that implements this interface. It has a public constructor without parameters. */
  String IMPLEMENTATION = "org.remora.ordering.network.DevelopmentKeys";

  /**
   * As {@link OrderingModule#network} for a BFT channel, but each orderer has an organisation of
   * its own: {@code OrdererN} with the domain {@code ordererN.test}.
   */
  Map<String, Value> consortium(List<InetSocketAddress> orderers, String channel, int signatures);

  /**
   * Issues new keys and certificates for an orderer, and writes nothing.
   *
   * @param network the directory with the folder {@code crypto}
   * @param domain of the orderer's organisation. It gets new authorities if it has no folder yet
   * @param host for the TLS certificate
   * @return the texts by their paths in the layout of {@code cryptogen}; also those of a new
   *     organisation
   * @throws IOException if the authorities cannot be read
   */
  Map<String, String> orderer(Path network, String domain, int number, String host)
      throws IOException;
}
