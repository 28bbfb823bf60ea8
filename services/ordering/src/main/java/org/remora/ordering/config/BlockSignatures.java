package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.BlockMetadata;
import org.hyperledger.fabric.protos.common.IdentifierHeader;
import org.hyperledger.fabric.protos.common.LastConfig;
import org.hyperledger.fabric.protos.common.MSPPrincipal;
import org.hyperledger.fabric.protos.common.Metadata;
import org.hyperledger.fabric.protos.common.MetadataSignature;
import org.hyperledger.fabric.protos.common.OrdererBlockMetadata;
import org.hyperledger.fabric.protos.common.Policy;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.hyperledger.fabric.protos.common.SignaturePolicyEnvelope;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.SigningIdentity;

/**
 * Makes and verifies the orderers' signatures of a block.
 *
 * <p>In all methods, {@code config} is the configuration in force before the block, and {@code
 * lastConfig} is the number of the newest configuration block up to and including it.
 */
public final class BlockSignatures {
  private static final int SIGNATURES_MAX = 256;

  /** Bounds what a lying orderer adds to a block: a certificate and a nonce. */
  private static final int HEADER_BYTES_MAX = 40 * 1024;

  private BlockSignatures() {}

  /**
   * An orderer's signature. It names the orderer by its identifier on a BFT channel, and else by
   * its certificate.
   *
   * @throws Refusal with FORBIDDEN if the configuration does not know this orderer
   */
  public static MetadataSignature sign(
      ChannelConfig config, SigningIdentity orderer, BlockHeader header, long lastConfig)
      throws Refusal {
    MetadataSignature.Builder result = MetadataSignature.newBuilder();
    ByteString name;
    if (config.bft()) {
      OptionalInt id = config.consenterId(orderer);
      if (id.isEmpty()) {
        throw Refusal.forbidden(orderer + " is no consenter of " + config.channel());
      }
      name =
          IdentifierHeader.newBuilder()
              .setIdentifier(id.getAsInt())
              .setNonce(ParsedEnvelope.nonce())
              .build()
              .toByteString();
      result.setIdentifierHeader(name);
    } else {
      checkOrderer(config, config.identity(orderer.serialized()));
      name = ParsedEnvelope.signatureHeader(orderer.serialized());
      result.setSignatureHeader(name);
    }
    return result.setSignature(orderer.sign(signed(value(lastConfig), name, header))).build();
  }

  /**
   * The orderer that made a signature. A signature that passes is safe to put into the metadata.
   *
   * @throws Refusal if it is malformed, wrong, or not that of an orderer of the channel
   */
  public static Identity signer(
      ChannelConfig config, BlockHeader header, long lastConfig, MetadataSignature signature)
      throws Refusal {
    require(
        (config.bft() ? signature.getSignatureHeader() : signature.getIdentifierHeader()).isEmpty()
            && signature.getUnknownFields().asMap().isEmpty()
            && signature.getSerializedSize() <= HEADER_BYTES_MAX,
        "a block's signature has the wrong kind of header, an unknown field, or over 40 KiB");
    Identity signer = verified(config, header, value(lastConfig), signature);
    if (signer == null) {
      throw Refusal.forbidden("a block's signature is wrong, or its signer unknown");
    }
    checkOrderer(config, signer);
    return signer;
  }

  static void checkOrderer(ChannelConfig config, Identity signer) throws Refusal {
    boolean orders =
        config.bft()
            ? config.consenterIdentities.containsValue(signer)
            : config.ordererMspIds.contains(signer.mspId());
    if (!orders || !signer.isValid()) {
      throw Refusal.forbidden(signer + " is no orderer of " + config.channel());
    }
  }

  /** Whether the signers, in the order of their signatures, satisfy {@code BlockValidation}. */
  public static boolean suffice(ChannelConfig config, Collection<Identity> signers) {
    return config.policies.satisfied(ChannelConfig.BLOCK_VALIDATION, signers);
  }

  /**
   * Whether {@code BlockValidation} is a signature policy that names nothing but consenters, each
   * by its identity. Under a policy of roles, one authority can issue all the signers it needs.
   */
  public static boolean needsConsenters(ChannelConfig config) {
    Policy policy =
        config.root.below("Orderer").group().getPoliciesOrThrow("BlockValidation").getPolicy();
    try {
      for (MSPPrincipal principal :
          Refusal.parse(SignaturePolicyEnvelope.getDefaultInstance(), policy.getValue())
              .getIdentitiesList()) {
        if (principal.getPrincipalClassification() != MSPPrincipal.Classification.IDENTITY
            || !config.consenterIdentities.containsValue(
                config.identity(principal.getPrincipal()))) {
          return false;
        }
      }
      return policy.getType() == Policy.PolicyType.SIGNATURE_VALUE;
    } catch (Refusal otherPolicyOrStranger) {
      return false;
    }
  }

  /** The five entries of metadata that peers demand. */
  public static BlockMetadata metadata(long lastConfig, List<MetadataSignature> signatures) {
    Metadata first =
        Metadata.newBuilder().setValue(value(lastConfig)).addAllSignatures(signatures).build();
    ByteString index = LastConfig.newBuilder().setIndex(lastConfig).build().toByteString();
    return BlockMetadata.newBuilder()
        .addMetadata(first.toByteString())
        .addMetadata(Metadata.newBuilder().setValue(index).build().toByteString())
        .addAllMetadata(List.of(ByteString.EMPTY, ByteString.EMPTY, ByteString.EMPTY))
        .build();
  }

  /**
   * Verifies the signatures of a block as a peer does. It does not look at the block's data.
   *
   * @throws Refusal if the metadata is malformed, or the signatures do not suffice
   */
  public static void verify(ChannelConfig config, Block block) throws Refusal {
    Metadata metadata = Blocks.metadata(block, 0);
    require(
        metadata.getSignaturesCount() <= SIGNATURES_MAX,
        Blocks.name(block) + " has more than " + SIGNATURES_MAX + " signatures");
    List<Identity> signers = new ArrayList<>();
    for (MetadataSignature signature : metadata.getSignaturesList()) {
      Identity signer = verified(config, block.getHeader(), metadata.getValue(), signature);
      if (signer != null) {
        signers.add(signer);
      }
    }
    if (!suffice(config, signers)) {
      throw Refusal.forbidden(
          "the signatures of %s do not satisfy %s; valid are those of %s"
              .formatted(Blocks.name(block), ChannelConfig.BLOCK_VALIDATION, signers));
    }
  }

  /**
   * The signer; null if the signature is wrong or its signer unknown, since peers skip those.
   *
   * @throws Refusal if its header is malformed, since peers then refuse the whole block
   */
  private static @Nullable Identity verified(
      ChannelConfig config, BlockHeader header, ByteString value, MetadataSignature signature)
      throws Refusal {
    ByteString name = signature.getSignatureHeader();
    Identity signer;
    if (name.isEmpty()
        && !signature.getIdentifierHeader().isEmpty()
        && config.capabilities().contains("V3_0")) {
      name = signature.getIdentifierHeader();
      int id = Refusal.parse(IdentifierHeader.getDefaultInstance(), name).getIdentifier();
      signer = config.consenterIdentities.get(id);
    } else {
      ByteString creator = Refusal.parse(SignatureHeader.getDefaultInstance(), name).getCreator();
      try {
        signer = config.identity(creator);
      } catch (Refusal stranger) {
        return null;
      }
    }
    return signer != null && signer.signed(signed(value, name, header), signature.getSignature())
        ? signer
        : null;
  }

  private static ByteString value(long lastConfig) {
    return OrdererBlockMetadata.newBuilder()
        .setLastConfig(LastConfig.newBuilder().setIndex(lastConfig))
        .build()
        .toByteString();
  }

  private static ByteString signed(ByteString value, ByteString name, BlockHeader header) {
    return value.concat(name).concat(Blocks.der(header));
  }
}
