package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalInt;
import org.hyperledger.fabric.protos.common.ConfigEnvelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.peer.ChaincodeAction;
import org.hyperledger.fabric.protos.peer.ChaincodeActionPayload;
import org.hyperledger.fabric.protos.peer.ChaincodeEvent;
import org.hyperledger.fabric.protos.peer.ProposalResponsePayload;
import org.hyperledger.fabric.protos.peer.Transaction;
import org.hyperledger.fabric.protos.peer.TransactionAction;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.SigningIdentity;

/**
 * Decides which envelopes may enter a channel's blocks, and who may read them.
 *
 * <p>An orderer calls {@link #admit} for a client's envelope, and every replica calls {@link
 * #check} for an envelope from the log. The first calls the second, and then {@link PeerRules}.
 *
 * <p>The parameter {@code now} is compared with the expiry of the creator's certificate, and is
 * null if expiry does not count. Replicas must pass a time on which they agree.
 */
public final class Admission {
  /** ORDERER_TRANSACTION, which only system channels had. */
  private static final int SYSTEM_TRANSACTION = 4;

  private Admission() {}

  /**
   * Checks a client's envelope and returns the one to order. That is the same envelope, or for a
   * CONFIG_UPDATE the CONFIG envelope with its result, signed by {@code orderer}.
   *
   * @throws Refusal as {@link #check} and {@link PeerRules#check}; a client may send no CONFIG
   *     envelope
   */
  public static ParsedEnvelope admit(
      ChannelConfig config, ParsedEnvelope envelope, SigningIdentity orderer, @Nullable Instant now)
      throws Refusal {
    require(!envelope.isConfig(), "only orderers make CONFIG envelopes; send a CONFIG_UPDATE");
    if (envelope.type() != HeaderType.CONFIG_UPDATE_VALUE) {
      PeerRules.check(config, envelope, check(config, envelope, now));
      return envelope;
    }
    ChannelConfig next = update(config, envelope, now);
    PeerRules.checkUpdate(config, envelope, next);
    ConfigEnvelope result =
        ConfigEnvelope.newBuilder()
            .setConfig(next.proto())
            .setLastUpdate(envelope.envelope)
            .build();
    Instant at = now != null ? now : envelope.timestamp();
    ParsedEnvelope made =
        ParsedEnvelope.of(
            ParsedEnvelope.sign(
                orderer,
                creator(config, orderer),
                HeaderType.CONFIG,
                config.channel(),
                result.toByteString(),
                at != null ? at : Instant.EPOCH,
                ByteString.EMPTY));
    try {
      check(config, made, now);
      PeerRules.checkSigner(config, config.identity(made.creator()));
    } catch (Refusal e) {
      throw new Refusal(
          // Another orderer may be a writer.
          e.status() == Status.FORBIDDEN ? Status.SERVICE_UNAVAILABLE : e.status(),
          "the update is valid, but this orderer's CONFIG envelope is not: " + e.getMessage());
    }
    return made;
  }

  /** The orderer as the configuration knows it. Its own certificate may have been renewed. */
  private static ByteString creator(ChannelConfig config, SigningIdentity orderer) {
    OptionalInt id = config.consenterId(orderer);
    return config.consenters().stream()
        .filter(consenter -> config.bft() && id.equals(OptionalInt.of(consenter.getId())))
        .map(ChannelConfig::serialized)
        .findFirst()
        .orElse(orderer.serialized());
  }

  /**
   * Checks that an envelope may be the next in the channel's blocks.
   *
   * @return the configuration after it: {@code config} itself, unless it is a CONFIG envelope
   * @throws Refusal with FORBIDDEN if its signature does not satisfy the writers' policy, with
   *     SERVICE_UNAVAILABLE if maintenance mode keeps it out, and else with BAD_REQUEST
   */
  public static ChannelConfig check(
      ChannelConfig config, ParsedEnvelope envelope, @Nullable Instant now) throws Refusal {
    require(
        envelope.type() != HeaderType.CONFIG_UPDATE_VALUE,
        "a CONFIG_UPDATE enters a block only within a CONFIG envelope");
    require(envelope.type() != SYSTEM_TRANSACTION, "ORDERER_TRANSACTION is not supported");
    if (config.maintenance() && !envelope.isConfig()) {
      throw Refusal.unavailable(
          config.channel() + " is in maintenance mode, and takes only configuration updates");
    }
    // An orderer whose certificate has expired must still be able to order its renewal.
    Identity creator = checkWriter(config, envelope, envelope.isConfig() ? null : now);
    if (config.bft()) {
      checkTransaction(envelope);
      if (!envelope.isConfig()) {
        checkFromClient(config, envelope, creator);
      }
    }
    return envelope.isConfig() ? checkConfig(config, envelope, creator, now) : config;
  }

  /**
   * Checks the signature of a Deliver request against the readers' policy. Repeat it after each
   * change of the configuration. The request's time, TLS binding and data are not checked.
   *
   * @return the last instant at which the creator's certificate is valid
   * @throws Refusal with FORBIDDEN if the creator may not read, or its certificate has expired
   */
  public static Instant checkReader(
      ChannelConfig config, ParsedEnvelope request, @Nullable Instant now) throws Refusal {
    checkChannel(config, request);
    return authorize(config, request, "Readers", now, Status.FORBIDDEN).notAfter();
  }

  private static Identity checkWriter(
      ChannelConfig config, ParsedEnvelope envelope, @Nullable Instant now) throws Refusal {
    checkChannel(config, envelope);
    if (envelope.size() > config.absoluteMaxBytes()) {
      throw Refusal.bad(
          "the envelope has %s bytes, and AbsoluteMaxBytes of %s is %s"
              .formatted(envelope.size(), config.channel(), config.absoluteMaxBytes()));
    }
    return authorize(config, envelope, "Writers", now, Status.BAD_REQUEST);
  }

  private static void checkChannel(ChannelConfig config, ParsedEnvelope envelope) throws Refusal {
    // Peers refuse a block whose first envelope names another channel.
    if (!envelope.channel().equals(config.channel())) {
      throw Refusal.bad(
          "the envelope is for the channel '" + envelope.channel() + "', not " + config.channel());
    }
  }

  private static Identity authorize(
      ChannelConfig config,
      ParsedEnvelope envelope,
      String right,
      @Nullable Instant now,
      Status ifExpired)
      throws Refusal {
    Identity creator = config.identity(envelope.creator());
    if (now != null && now.isAfter(creator.notAfter())) {
      throw new Refusal(
          ifExpired, "the certificate of " + creator + " expired at " + creator.notAfter());
    }
    // Also if the policy needs no signer: peers refuse a block with an unsigned envelope.
    if (!creator.signed(envelope.payload(), envelope.envelope.getSignature())) {
      throw Refusal.forbidden(
          "the envelope has no valid signature of " + creator + " (ECDSA needs a low s)");
    }
    String policy = (config.maintenance() ? "/Channel/Orderer/" : "/Channel/") + right;
    if (!config.policies.satisfied(policy, List.of(creator))) {
      throw Refusal.forbidden(
          creator
              + " does not satisfy "
              + policy
              + " of "
              + config.channel()
              + (config.maintenance() ? ", which is in maintenance mode" : ""));
    }
    return creator;
  }

  private static ChannelConfig update(
      ChannelConfig config, ParsedEnvelope update, @Nullable Instant now) throws Refusal {
    checkWriter(config, update, now);
    return ConfigUpdates.apply(config, update.data());
  }

  /** The orderer that made the envelope may lie, so its result is computed again. */
  private static ChannelConfig checkConfig(
      ChannelConfig config, ParsedEnvelope envelope, Identity creator, @Nullable Instant now)
      throws Refusal {
    // A liar's authority could issue a certificate that only peers find invalid. So on a BFT
    // channel
    // it must be a consenter's, which the administrators have approved.
    BlockSignatures.checkOrderer(config, creator);
    // Peers would mark the envelope as invalid, and go on with the old configuration.
    require(envelope.header().getEpoch() == 0, "the CONFIG envelope's epoch is not 0");
    require(!envelope.signatureHeader.getNonce().isEmpty(), "the CONFIG envelope has no nonce");
    ConfigEnvelope claimed =
        Refusal.parseKnown(ConfigEnvelope.getDefaultInstance(), envelope.data());
    require(claimed.hasLastUpdate(), "the CONFIG envelope has no last_update");
    require(
        claimed.getConfig().getSequence() == config.sequence() + 1,
        "the CONFIG envelope does not follow configuration "
            + Long.toUnsignedString(config.sequence())
            + "; another update may have come first");
    ParsedEnvelope update = ParsedEnvelope.of(claimed.getLastUpdate());
    require(update.type() == HeaderType.CONFIG_UPDATE_VALUE, "last_update is no CONFIG_UPDATE");
    ChannelConfig next = update(config, update, now);
    require(
        next.proto().equals(claimed.getConfig()),
        "the CONFIG envelope's configuration is not the result of its last_update");
    return next;
  }

  /**
   * Peers are not safe against every envelope that a writer can sign. So a lying orderer must not
   * be able to order any that it has signed itself, or that it has got for another purpose.
   */
  private static void checkFromClient(
      ChannelConfig config, ParsedEnvelope envelope, Identity creator) throws Refusal {
    require(
        envelope.type() != HeaderType.DELIVER_SEEK_INFO_VALUE,
        "a request of Deliver cannot enter a block");
    // Keys are compared, because a consenter may renew its certificate without an update.
    if (config.consenterIdentities.values().stream().anyMatch(creator::sharesKeyWith)
        || !config.applicationMspIds.contains(creator.mspId())) {
      throw Refusal.forbidden(
          "a BFT channel takes transactions only from its application's organisations, and from no"
              + " consenter; this one is from "
              + creator);
    }
  }

  /**
   * Checks that Fabric's orderers do not make. A lying orderer with a client's key could otherwise
   * censor, or end peers' event streams. No valid transaction fails them.
   */
  private static void checkTransaction(ParsedEnvelope envelope) throws Refusal {
    // Peers remember the ids of invalid transactions too. An envelope with another's id would make
    // the real transaction a duplicate, and so censor it.
    String id = envelope.header().getTxId();
    if (!id.isEmpty()) {
      ByteString hash =
          Blocks.sha256(List.of(envelope.signatureHeader.getNonce(), envelope.creator()));
      require(
          id.equals(HexFormat.of().formatHex(hash.toByteArray())),
          "the tx_id is not the SHA-256 of the nonce and the creator");
    }
    if (envelope.type() == HeaderType.ENDORSER_TRANSACTION_VALUE) {
      checkActions(Refusal.parse(Transaction.getDefaultInstance(), envelope.data()));
    }
  }

  /** A peer's stream of filtered blocks ends at a transaction that it cannot parse this far. */
  static void checkActions(Transaction transaction) throws Refusal {
    require(transaction.getActionsCount() <= 1, "peers allow one action in a transaction");
    for (TransactionAction action : transaction.getActionsList()) {
      ChaincodeActionPayload payload =
          Refusal.parse(ChaincodeActionPayload.getDefaultInstance(), action.getPayload());
      require(payload.hasAction(), "the transaction has no endorsed action");
      ByteString response = payload.getAction().getProposalResponsePayload();
      ByteString extension =
          Refusal.parse(ProposalResponsePayload.getDefaultInstance(), response).getExtension();
      ByteString event = Refusal.parse(ChaincodeAction.getDefaultInstance(), extension).getEvents();
      Refusal.parse(ChaincodeEvent.getDefaultInstance(), event);
    }
  }
}
