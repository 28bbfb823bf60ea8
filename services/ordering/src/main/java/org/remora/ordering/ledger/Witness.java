package org.remora.ordering.ledger;

import static org.remora.ordering.config.Blocks.hash;

import java.io.IOException;
import java.util.concurrent.TimeoutException;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;

/**
 * The answer of one orderer to the question whether a configuration block is a channel's last one.
 *
 * @param cause why the finding is {@code OTHER_CHAIN} or {@code UNKNOWN}; else empty
 */
public record Witness(String address, Finding finding, String cause) {
  /** The possible answers. Only the first is proved; a lying orderer can give any other. */
  public enum Finding {
    /** It has sent the next block, with signatures that peers accept. */
    LATER_BLOCK,
    /** The block is its last one, and its ordering service has a leader. */
    LAST_WITH_LEADER,
    /** The block is its last one, and it does not serve peers. */
    LAST,
    /** It has another block of this number. */
    OTHER_CHAIN,
    /** It is silent, refuses, lacks the block, or has sent an invalid next one. */
    UNKNOWN
  }

  /** Asks an orderer, and waits at most until a time of {@link System#nanoTime}. */
  static Witness ask(
      Source.Orderers orderers,
      String address,
      BlockHeader header,
      ChannelConfig config,
      long deadline) {
    long number = header.getNumber();
    try {
      // A height would be a mere claim. The next block is a proof, and this configuration checks
      // it.
      try (Source source = orderers.ask(address, Source.Kind.SHOWN_HEADERS, number, number + 1)) {
        if (!source.take(deadline).getHeader().equals(header)) {
          return new Witness(address, Finding.OTHER_CHAIN, "it has another block " + number);
        }
        try {
          Block next = source.take(deadline);
          if (!next.getHeader().getPreviousHash().equals(hash(header))) {
            throw new IOException("its block " + (number + 1) + " does not follow this one");
          }
          BlockSignatures.verify(config, next);
          return new Witness(address, Finding.LATER_BLOCK, "");
        } catch (IOException e) {
          if (!source.isNotFound()) {
            throw e;
          }
        }
      }
      try (Source source = orderers.ask(address, Source.Kind.LIVE_HEADERS, number, number)) {
        source.take(deadline);
        return new Witness(address, Finding.LAST_WITH_LEADER, "");
      } catch (IOException | TimeoutException noLeader) {
        return new Witness(address, Finding.LAST, "");
      }
    } catch (IOException | Refusal | TimeoutException e) {
      return new Witness(address, Finding.UNKNOWN, String.valueOf(e.getMessage()));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(Ledgers.STOPPED, closed);
    }
  }
}
