package org.remora.ordering.chain;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockData;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.msp.SigningIdentity;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.DevelopmentNetwork;
import org.remora.ordering.network.Enrollment;

/**
 * The first block of a channel for each log, and signed envelopes. They come from a file, because
 * new keys and signatures would change the runs of a seed. {@link #main} writes that file. Its
 * certificates are valid in the simulator's year 2030.
 */
record RecordedChannel(Block raft, Block bft, List<ByteString> envelopes) {
  static final String NAME = "demo";

  static RecordedChannel read() {
    try (InputStream in =
        new GZIPInputStream(RecordedChannel.class.getResourceAsStream("channel.gz"))) {
      return new RecordedChannel(
          Block.parseDelimitedFrom(in),
          Block.parseDelimitedFrom(in),
          BlockData.parseFrom(in).getDataList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Records a new channel in the file that the argument names. The private keys are not kept. */
  public static void main(String[] args) throws Exception {
    DevelopmentNetwork network =
        DevelopmentNetwork.generate(
            Stream.of(7051, 7052, 7053)
                .map(port -> InetSocketAddress.createUnresolved("localhost", port))
                .toList());
    Enrollment user = network.user();
    SigningIdentity signer =
        SigningIdentity.of(
            user.mspId(), user.certificate().getBytes(UTF_8), user.key().getBytes(UTF_8));
    BlockData.Builder envelopes = BlockData.newBuilder();
    for (int i = 0; i < 48; i++) {
      ByteString data = ByteString.copyFrom(new byte[i % 16 == 0 ? 9_000 : i]);
      envelopes.addData(
          ParsedEnvelope.sign(
                  signer, HeaderType.MESSAGE, NAME, data, Instant.now(), ByteString.EMPTY)
              .toByteString());
    }
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(Path.of(args[0])))) {
      // A group of five needs three signatures.
      for (ChannelProfile profile :
          List.of(ChannelProfile.raft(NAME), ChannelProfile.bft(NAME).withSignatures(3))) {
        network.genesis(profile.withBatch(3, 200_000, 8_000)).writeDelimitedTo(out);
      }
      envelopes.build().writeTo(out);
    }
  }
}
