package org.remora.tests.fabric;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;

/** A client of the channel that {@code remora init} writes, for the tests of other packages. */
public final class DemoChannel {
  private DemoChannel() {}

  /**
   * Orders envelopes at the orderers in turn, updates the batch timeout, and verifies every
   * orderer's chain from block 0.
   *
   * @return the hash of each block's header
   */
  public static List<String> extend(Path directory, List<Integer> ports, int envelopes)
      throws Exception {
    try (Channel channel = new Channel(Network.read(directory, "demo", ports))) {
      List<Envelope> sent = new ArrayList<>();
      for (int i = 0; i < envelopes; i++) {
        Client orderer = channel.orderer(1 + i % ports.size());
        channel.awaitBlock(orderer, 0);
        sent.add(channel.awaitAnyAccepted(orderer));
      }
      Client first = channel.orderer(1);
      int blocks = channel.awaitBlocksWith(first, 1, sent).size();
      BatchTimeout timeout = BatchTimeout.newBuilder().setTimeout((100 + blocks) + "ms").build();
      channel.reconfigure(first, "BatchTimeout", timeout);
      return hashes(channel.commonChain(channel.orderers(), channel.height(first) - 1));
    }
  }

  /**
   * Orders one envelope at an orderer, and returns the hashes of its verified chain up to there.
   */
  public static List<String> order(Path directory, int port) throws Exception {
    try (Channel channel = new Channel(Network.read(directory, "demo", List.of(port)))) {
      Client orderer = channel.orderer(1);
      channel.awaitBlock(orderer, 0);
      int last =
          channel.awaitBlocksWith(orderer, 1, List.of(channel.awaitAnyAccepted(orderer))).size();
      return hashes(channel.commonChain(channel.orderers(), last));
    }
  }

  private static List<String> hashes(List<Block> blocks) throws IOException {
    List<String> hashes = new ArrayList<>();
    for (Block block : blocks) {
      byte[] hash = Messages.sha256(List.of(Messages.der(block.getHeader()))).toByteArray();
      hashes.add(HexFormat.of().formatHex(hash));
    }
    return hashes;
  }
}
