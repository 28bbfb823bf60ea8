package org.remora.ordering.generated;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.hyperledger.fabric.protos.common.BlockData;

/**
 * A configuration of the channel {@code c}, perhaps with an update, and the verdict of a peer.
 *
 * @param name its deviations from an ordinary channel
 * @param config an encoded {@code Config}
 * @param update an encoded envelope of the type CONFIG_UPDATE; empty for a join
 * @param refusal the beginning of the peer's error; empty if the peer accepts the case
 * @param result the {@code Config} that the peer computes from an update that it accepts
 */
public record Case(
    String name, ByteString config, ByteString update, String refusal, ByteString result) {
  /** The next case; null at the end. */
  public static Case read(InputStream in) throws IOException {
    BlockData parts = BlockData.parseDelimitedFrom(in);
    return parts == null
        ? null
        : new Case(
            parts.getData(0).toStringUtf8(),
            parts.getData(1),
            parts.getData(2),
            parts.getData(3).toStringUtf8(),
            parts.getData(4));
  }

  void write(OutputStream out) throws IOException {
    List<ByteString> parts =
        List.of(
            ByteString.copyFromUtf8(name),
            config,
            update,
            ByteString.copyFromUtf8(refusal),
            result);
    BlockData.newBuilder().addAllData(parts).build().writeDelimitedTo(out);
  }

  @Override
  public String toString() {
    return name;
  }
}
