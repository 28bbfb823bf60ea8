package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.MessageDigest;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.ChannelHeader;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.LastConfig;
import org.hyperledger.fabric.protos.common.Metadata;
import org.hyperledger.fabric.protos.common.OrdererBlockMetadata;
import org.hyperledger.fabric.protos.common.Payload;
import org.remora.memory.hash.Sha256;

/** The hashes and the form of blocks. Block numbers are unsigned. */
public final class Blocks {
  private Blocks() {}

  /** The header of a block with these encoded envelopes. */
  public static BlockHeader header(
      long number, ByteString previousHash, List<ByteString> envelopes) {
    return BlockHeader.newBuilder()
        .setNumber(number)
        .setPreviousHash(previousHash)
        .setDataHash(dataHash(envelopes))
        .build();
  }

  /** The hash that the next block names as {@code previous_hash}. */
  public static ByteString hash(BlockHeader header) {
    return sha256(List.of(der(header)));
  }

  /** The SHA-256 of the envelopes, one after the other. */
  public static ByteString dataHash(List<ByteString> envelopes) {
    return sha256(envelopes);
  }

  /** The encoding of a header that is hashed and signed. */
  static ByteString der(BlockHeader header) {
    ASN1Encodable[] fields = {
      new ASN1Integer(new BigInteger(Long.toUnsignedString(header.getNumber()))),
      new DEROctetString(header.getPreviousHash().toByteArray()),
      new DEROctetString(header.getDataHash().toByteArray())
    };
    try {
      return ByteString.copyFrom(new DERSequence(fields).getEncoded());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Parses a block from untrusted bytes, and drops unknown fields. It shares the bytes.
   *
   * @throws Refusal with BAD_REQUEST if they are malformed, or the block has no header
   */
  public static Block parse(ByteString bytes) throws Refusal {
    Block block = Refusal.parse(Block.getDefaultInstance(), bytes);
    require(block.hasHeader(), "the block has no header");
    return block;
  }

  /**
   * Checks that a block has exactly the envelopes that its header stands for. The data hash does
   * not cover the boundaries between envelopes, so each must also be in canonical form.
   *
   * @throws Refusal with BAD_REQUEST otherwise
   */
  public static void checkData(Block block) throws Refusal {
    String name = name(block);
    List<ByteString> envelopes = block.getData().getDataList();
    require(!envelopes.isEmpty(), name + " has no envelope");
    require(
        dataHash(envelopes).equals(block.getHeader().getDataHash()),
        "the data of " + name + " does not have the hash in its header");
    String malformed = name + " has an envelope that is unsigned or not in canonical form";
    for (ByteString bytes : envelopes) {
      Envelope envelope = Refusal.parse(Envelope.getDefaultInstance(), bytes);
      ByteString canonical = ParsedEnvelope.canonical(envelope);
      // The envelope in the first block of a channel is unsigned.
      boolean signed =
          !envelope.getSignature().isEmpty() || (envelopes.size() == 1 && isConfig(block));
      require(signed && !envelope.getPayload().isEmpty() && bytes.startsWith(canonical), malformed);
      // Fabric's orderers keep unknown fields. The rest must not be a second envelope, though.
      require(
          Refusal.parse(Envelope.getDefaultInstance(), bytes.substring(canonical.size()))
              .equals(Envelope.getDefaultInstance()),
          malformed);
    }
    require(envelopes.size() == 1 || !isConfig(block), name + " has more than a configuration");
  }

  /** Whether the block's first envelope is readable and of type CONFIG. */
  public static boolean isConfig(Block block) {
    if (block.getData().getDataCount() == 0) {
      return false;
    }
    try {
      Envelope first = Refusal.parse(Envelope.getDefaultInstance(), block.getData().getData(0));
      Payload payload = Refusal.parse(Payload.getDefaultInstance(), first.getPayload());
      ByteString header = payload.getHeader().getChannelHeader();
      return Refusal.parse(ChannelHeader.getDefaultInstance(), header).getType()
          == HeaderType.CONFIG_VALUE;
    } catch (Refusal unreadable) {
      return false;
    }
  }

  /**
   * The number of the configuration block that the block's metadata names.
   *
   * @throws Refusal with BAD_REQUEST if the metadata is malformed
   */
  public static long lastConfig(Block block) throws Refusal {
    if (block.getHeader().getNumber() == 0) {
      return 0;
    }
    ByteString value = metadata(block, 0).getValue();
    // Before version 1.4.1 Fabric wrote only the second entry.
    return value.isEmpty()
        ? Refusal.parse(LastConfig.getDefaultInstance(), metadata(block, 1).getValue()).getIndex()
        : Refusal.parse(OrdererBlockMetadata.getDefaultInstance(), value)
            .getLastConfig()
            .getIndex();
  }

  static Metadata metadata(Block block, int index) throws Refusal {
    require(index < block.getMetadata().getMetadataCount(), name(block) + " lacks metadata");
    return Refusal.parse(Metadata.getDefaultInstance(), block.getMetadata().getMetadata(index));
  }

  static String name(Block block) {
    return "block " + Long.toUnsignedString(block.getHeader().getNumber());
  }

  static ByteString sha256(List<ByteString> parts) {
    MessageDigest digest = Sha256.create();
    for (ByteString part : parts) {
      part.asReadOnlyByteBufferList().forEach(digest::update);
    }
    return ByteString.copyFrom(digest.digest());
  }
}
