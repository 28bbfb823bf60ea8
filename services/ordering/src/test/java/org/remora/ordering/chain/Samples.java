package org.remora.ordering.chain;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.orderer.BatchSize;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.remora.ordering.Updates;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.msp.SigningIdentity;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.DevelopmentNetwork;
import org.remora.ordering.network.Enrollment;
import org.remora.ordering.network.Organization;

/** One network of three orderers, and envelopes for its channels. */
@SuppressWarnings("AddressSelection") // the certificates name 127.0.0.1
final class Samples {
  static final String NAME = "demo";
  static final int COUNT = 4;
  static final int ABSOLUTE = 200_000;
  static final int PREFERRED = 8_000;

  @SuppressWarnings("TimeInStaticInitializer") // the certificates are made at the same time
  static final Instant NOW = Instant.now();

  /** The end of {@link #BRIEF}'s certificate. */
  static final Instant EXPIRY = NOW.plus(Duration.ofDays(2));

  /** The orderers' endpoints never answer. They stay bound, so that no other test gets them. */
  private static final List<ServerSocket> ENDPOINTS =
      Stream.generate(Samples::listen).limit(3).toList();

  static final DevelopmentNetwork NETWORK =
      DevelopmentNetwork.generate(
          ENDPOINTS.stream()
              .map(socket -> new InetSocketAddress("127.0.0.1", socket.getLocalPort()))
              .toList());

  static final SigningIdentity USER = signer(NETWORK.user());
  static final SigningIdentity PEER = signer(NETWORK.peer());
  static final SigningIdentity ADMIN = signer(NETWORK.ordererAdmin());
  static final List<SigningIdentity> ORDERERS =
      Stream.of(1, 2, 3).map(NETWORK::orderer).map(Samples::signer).toList();
  static final SigningIdentity BRIEF =
      signer(
          NETWORK
              .applicationOrganization()
              .enroll("Brief", Organization.Role.CLIENT, List.of(), NOW, EXPIRY));

  static final Block RAFT = genesis(ChannelProfile.raft(NAME));
  static final Block BFT = genesis(ChannelProfile.bft(NAME));

  /** Another channel of the same name. */
  static final Block OTHER = genesis(ChannelProfile.bft(NAME).withTimeout(Duration.ofMillis(21)));

  interface Risky<T> {
    T get() throws Exception;
  }

  private Samples() {}

  static <T> T must(Risky<T> task) {
    try {
      return task.get();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static ServerSocket listen() {
    try {
      return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SigningIdentity signer(Enrollment who) {
    byte[] certificate = who.certificate().getBytes(UTF_8);
    return must(() -> SigningIdentity.of(who.mspId(), certificate, who.key().getBytes(UTF_8)));
  }

  static Block genesis(ChannelProfile profile) {
    return NETWORK.genesis(profile.withBatch(COUNT, ABSOLUTE, PREFERRED));
  }

  static Block genesis(boolean liars) {
    return liars ? BFT : RAFT;
  }

  static Envelope envelope(SigningIdentity signer, int dataBytes) {
    return envelope(signer, NAME, dataBytes);
  }

  static Envelope envelope(SigningIdentity signer, String channel, int dataBytes) {
    ByteString data = ByteString.copyFrom(new byte[dataBytes]);
    return ParsedEnvelope.sign(signer, HeaderType.MESSAGE, channel, data, NOW, ByteString.EMPTY);
  }

  static ByteString message(int dataBytes) {
    return envelope(USER, dataBytes).toByteString();
  }

  /** An envelope whose payload and signature have exactly so many bytes. */
  static ByteString messageOfSize(int size) {
    int data = size / 2;
    while (true) {
      Envelope envelope = envelope(USER, data);
      int missing = size - envelope.getPayload().size() - envelope.getSignature().size();
      if (missing == 0) {
        return envelope.toByteString();
      }
      data += missing;
    }
  }

  static Envelope resize(ChannelConfig config, UnaryOperator<BatchSize.Builder> change) {
    BatchSize.Builder size =
        BatchSize.newBuilder()
            .setMaxMessageCount((int) config.maxMessageCount())
            .setAbsoluteMaxBytes((int) config.absoluteMaxBytes())
            .setPreferredMaxBytes((int) config.preferredMaxBytes());
    return update(config, "BatchSize", change.apply(size).build().toByteString());
  }

  static Envelope retime(ChannelConfig config, String timeout) {
    ByteString value = BatchTimeout.newBuilder().setTimeout(timeout).build().toByteString();
    return update(config, "BatchTimeout", value);
  }

  /** The administrator's update of one value of the group Orderer. */
  private static Envelope update(ChannelConfig config, String key, ByteString bytes) {
    return update(config, orderer -> Updates.put(orderer, key, bytes));
  }

  /** The administrator's update of the group Orderer. */
  static Envelope update(ChannelConfig config, Consumer<ConfigGroup.Builder> change) {
    return Updates.of(config, change, List.of(ADMIN));
  }

  /** A further orderer of the network, which block 0 does not list. */
  static SigningIdentity newOrderer(String name) {
    return signer(NETWORK.ordererOrganization().enroll(name, Organization.Role.ORDERER, List.of()));
  }

  /** The CONFIG envelope that orderer 1 makes of an update. */
  static ByteString admitted(ChannelConfig config, Envelope update) {
    return must(() -> Admission.admit(config, ParsedEnvelope.of(update), ORDERERS.get(0), NOW))
        .bytes();
  }

  static ByteString join(Block block) {
    return Commands.join(NAME, Blocks.hash(block.getHeader()), block.toByteString());
  }
}
