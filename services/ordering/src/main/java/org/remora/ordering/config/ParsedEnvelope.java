package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.security.SecureRandom;
import java.time.Instant;
import org.hyperledger.fabric.protos.common.ChannelHeader;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Header;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Payload;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.msp.SigningIdentity;

/**
 * An envelope in canonical form whose headers peers can read. {@link Admission} checks the rest.
 * Immutable. All parts are views of {@link #bytes()}, and keep the whole in memory.
 */
public final class ParsedEnvelope {
  private static final SecureRandom NONCES = new SecureRandom();

  /** The end of the year 9999. A protobuf timestamp may be no later. */
  private static final long SECONDS_MAX = 253_402_300_799L;

  final Envelope envelope;
  final SignatureHeader signatureHeader;

  private final ByteString bytes;
  private final ChannelHeader header;
  private final ByteString data;

  private ParsedEnvelope(ByteString bytes) throws Refusal {
    this.bytes = bytes;
    envelope = Refusal.parseKnown(Envelope.getDefaultInstance(), bytes);
    require(!envelope.getPayload().isEmpty(), "the envelope has no payload");
    // Peers encode each envelope of a block again, and refuse the block if a byte differs. The
    // shortest encoding that begins with the payload is the canonical one.
    require(
        envelope.getSerializedSize() == bytes.size() && bytes.byteAt(0) == 0x0a,
        "the envelope is not in canonical form");
    Payload payload = Refusal.parse(Payload.getDefaultInstance(), envelope.getPayload());
    require(payload.hasHeader(), "the envelope's payload has no header");
    Header both = payload.getHeader();
    header = Refusal.parse(ChannelHeader.getDefaultInstance(), both.getChannelHeader());
    signatureHeader =
        Refusal.parse(SignatureHeader.getDefaultInstance(), both.getSignatureHeader());
    data = payload.getData();
  }

  /**
   * Parses the bytes of an envelope as they would stand in a block.
   *
   * @throws Refusal with BAD_REQUEST if they are malformed, or not what encoding it again gives
   */
  public static ParsedEnvelope parse(ByteString bytes) throws Refusal {
    return new ParsedEnvelope(bytes);
  }

  /**
   * Parses a client's envelope. Its unknown fields are dropped; no signature covers them.
   *
   * @throws Refusal with BAD_REQUEST if it is malformed
   */
  public static ParsedEnvelope of(Envelope envelope) throws Refusal {
    return parse(canonical(envelope));
  }

  static ByteString canonical(Envelope envelope) {
    return Envelope.newBuilder()
        .setPayload(envelope.getPayload())
        .setSignature(envelope.getSignature())
        .build()
        .toByteString();
  }

  /**
   * Builds and signs an envelope with a fresh nonce and no transaction id.
   *
   * @param tlsCertHash the SHA-256 of the sender's TLS client certificate, or empty
   */
  public static Envelope sign(
      SigningIdentity signer,
      HeaderType type,
      String channel,
      ByteString data,
      Instant at,
      ByteString tlsCertHash) {
    return sign(signer, signer.serialized(), type, channel, data, at, tlsCertHash);
  }

  /** As the public method, for a {@code creator} with another certificate of the signer's key. */
  static Envelope sign(
      SigningIdentity signer,
      ByteString creator,
      HeaderType type,
      String channel,
      ByteString data,
      Instant at,
      ByteString tlsCertHash) {
    ChannelHeader channelHeader =
        ChannelHeader.newBuilder()
            .setType(type.getNumber())
            .setChannelId(channel)
            .setTimestamp(
                Timestamp.newBuilder().setSeconds(at.getEpochSecond()).setNanos(at.getNano()))
            .setTlsCertHash(tlsCertHash)
            .build();
    Header header =
        Header.newBuilder()
            .setChannelHeader(channelHeader.toByteString())
            .setSignatureHeader(signatureHeader(creator))
            .build();
    ByteString payload =
        Payload.newBuilder().setHeader(header).setData(data).build().toByteString();
    return Envelope.newBuilder().setPayload(payload).setSignature(signer.sign(payload)).build();
  }

  static ByteString signatureHeader(ByteString creator) {
    return SignatureHeader.newBuilder()
        .setCreator(creator)
        .setNonce(nonce())
        .build()
        .toByteString();
  }

  /** A fresh nonce for a signature header. */
  public static ByteString nonce() {
    byte[] nonce = new byte[24];
    NONCES.nextBytes(nonce);
    return ByteString.copyFrom(nonce);
  }

  /** The envelope as it stands in a block. */
  public ByteString bytes() {
    return bytes;
  }

  /** The signed part of the envelope. */
  public ByteString payload() {
    return envelope.getPayload();
  }

  /** The payload's data, such as a transaction or a {@code SeekInfo}. */
  public ByteString data() {
    return data;
  }

  /** The channel header. */
  public ChannelHeader header() {
    return header;
  }

  /** The name of the channel, as the sender wrote it. It may be any text. */
  public String channel() {
    return header.getChannelId();
  }

  /** The number of its {@link HeaderType}. It may be any number. */
  public int type() {
    return header.getType();
  }

  /** Whether the type is CONFIG. Such an envelope needs a block of its own. */
  public boolean isConfig() {
    return type() == HeaderType.CONFIG_VALUE;
  }

  /** The encoded identity that claims to have signed it. */
  public ByteString creator() {
    return signatureHeader.getCreator();
  }

  /** The bytes of payload and signature. The limits of a batch count these. */
  public int size() {
    return envelope.getPayload().size() + envelope.getSignature().size();
  }

  /** The sender's time, clamped to the years 1970 to 9999; null if the header has none. */
  public @Nullable Instant timestamp() {
    if (!header.hasTimestamp()) {
      return null;
    }
    Timestamp time = header.getTimestamp();
    return Instant.ofEpochSecond(
        Math.max(0, Math.min(time.getSeconds(), SECONDS_MAX)),
        Math.max(0, Math.min(time.getNanos(), 999_999_999)));
  }
}
