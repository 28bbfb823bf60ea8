package org.remora.tests.fabric;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.ChannelHeader;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigEnvelope;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Header;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Payload;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.hyperledger.fabric.protos.orderer.SeekNewest;
import org.hyperledger.fabric.protos.orderer.SeekOldest;
import org.hyperledger.fabric.protos.orderer.SeekPosition;
import org.hyperledger.fabric.protos.orderer.SeekSpecified;

/** Builds and opens Fabric's messages, without any class of the service. */
final class Messages {
  static final SeekPosition OLDEST =
      SeekPosition.newBuilder().setOldest(SeekOldest.getDefaultInstance()).build();
  static final SeekPosition NEWEST =
      SeekPosition.newBuilder().setNewest(SeekNewest.getDefaultInstance()).build();

  /** The highest unsigned number, up to which peers ask. */
  static final SeekPosition FOREVER = at(-1);

  private Messages() {}

  static SeekPosition at(long number) {
    return SeekPosition.newBuilder()
        .setSpecified(SeekSpecified.newBuilder().setNumber(number))
        .build();
  }

  static SeekInfo.Builder range(SeekPosition start, SeekPosition stop) {
    return SeekInfo.newBuilder().setStart(start).setStop(stop);
  }

  static Timestamp timestamp(Instant time) {
    return Timestamp.newBuilder()
        .setSeconds(time.getEpochSecond())
        .setNanos(time.getNano())
        .build();
  }

  /** A new transaction with about so many bytes of data. */
  static Envelope transaction(Identity creator, String channel, int bytes) {
    return transaction(creator, channel, ByteString.copyFrom(new byte[bytes]));
  }

  /** A new transaction with one empty endorsed action. Peers commit it as invalid. */
  static Envelope transaction(Identity creator, String channel, ByteString text) {
    ByteString data =
        ByteString.copyFrom(new byte[] {0x0a, 4, 0x12, 2, 0x12, 0}).concat(unknownField(text));
    return envelope(creator, HeaderType.ENDORSER_TRANSACTION, channel, data, header -> {});
  }

  /** An encoded field that no message of Fabric has. */
  static ByteString unknownField(ByteString value) {
    return UnknownFieldSet.newBuilder()
        .addField(99, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build())
        .build()
        .toByteString();
  }

  /** The envelope with the other valid signature, which Fabric refuses. */
  static Envelope withHighS(Envelope envelope, Identity creator) {
    return envelope.toBuilder().setSignature(creator.sign(envelope.getPayload(), false)).build();
  }

  /** A signed envelope. Its channel header has the current time, unless {@code edit} changes it. */
  static Envelope envelope(
      Identity creator,
      HeaderType type,
      String channel,
      ByteString data,
      Consumer<ChannelHeader.Builder> edit) {
    SignatureHeader signatureHeader = creator.header();
    ByteString id = sha256(List.of(signatureHeader.getNonce(), signatureHeader.getCreator()));
    ChannelHeader.Builder header =
        ChannelHeader.newBuilder()
            .setType(type.getNumber())
            .setChannelId(channel)
            .setTimestamp(timestamp(Instant.now()))
            .setTxId(HexFormat.of().formatHex(id.toByteArray()));
    edit.accept(header);
    ByteString payload =
        Payload.newBuilder()
            .setHeader(
                Header.newBuilder()
                    .setChannelHeader(header.build().toByteString())
                    .setSignatureHeader(signatureHeader.toByteString()))
            .setData(data)
            .build()
            .toByteString();
    return Envelope.newBuilder().setPayload(payload).setSignature(creator.sign(payload)).build();
  }

  /** The envelope with one bit of its signature changed. */
  static Envelope tampered(Envelope envelope) {
    return envelope.toBuilder().setSignature(flipLastBit(envelope.getSignature())).build();
  }

  static ByteString flipLastBit(ByteString bytes) {
    byte[] changed = bytes.toByteArray();
    changed[changed.length - 1] ^= 1;
    return ByteString.copyFrom(changed);
  }

  static ByteString sha256(List<ByteString> parts) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      parts.forEach(part -> digest.update(part.asReadOnlyByteBuffer()));
      return ByteString.copyFrom(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The form of a header that is hashed and signed. */
  static ByteString der(BlockHeader header) throws IOException {
    ASN1Encodable[] fields = {
      new ASN1Integer(header.getNumber()),
      new DEROctetString(header.getPreviousHash().toByteArray()),
      new DEROctetString(header.getDataHash().toByteArray())
    };
    return ByteString.copyFrom(new DERSequence(fields).getEncoded());
  }

  static Payload payload(ByteString envelope) throws InvalidProtocolBufferException {
    return Payload.parseFrom(Envelope.parseFrom(envelope).getPayload());
  }

  static ChannelHeader channelHeader(ByteString envelope) throws InvalidProtocolBufferException {
    return ChannelHeader.parseFrom(payload(envelope).getHeader().getChannelHeader());
  }

  static boolean isConfig(Block block) throws InvalidProtocolBufferException {
    return channelHeader(block.getData().getData(0)).getType() == HeaderType.CONFIG_VALUE;
  }

  static Config config(Block block) throws InvalidProtocolBufferException {
    return ConfigEnvelope.parseFrom(payload(block.getData().getData(0)).getData()).getConfig();
  }

  static ConfigGroup ordererGroup(Config config) {
    return config.getChannelGroup().getGroupsOrThrow("Orderer");
  }
}
