package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.List;
import org.remora.ordering.msp.SigningIdentity;

/**
 * The report of an orderer on its identity in Fabric.
 *
 * @param identity its encoded {@code SerializedIdentity}
 * @param tls the encoded TLS certificates by which a Raft-type channel may know it
 * @param proof its signature of the {@link #claim}
 */
record Introduction(ByteString identity, List<ByteString> tls, ByteString proof) {
  static Introduction of(Chains.Settings settings, SigningIdentity signer, List<ByteString> tls) {
    return new Introduction(
        signer.serialized(), tls, signer.sign(claim(settings, settings.self())));
  }

  /** The text names the replica's key in the log, so no other replica can reuse the proof. */
  static ByteString claim(Chains.Settings settings, int replica) {
    return ByteString.copyFromUtf8("Remora orderer " + replica + " has the key ")
        .concat(settings.keys().getOrDefault(replica, ByteString.EMPTY));
  }

  void write(CodedOutputStream out) throws IOException {
    out.writeBytesNoTag(identity);
    Snapshots.writeAll(out, tls, out::writeBytesNoTag);
    out.writeBytesNoTag(proof);
  }

  static Introduction read(CodedInputStream in) throws IOException {
    return new Introduction(in.readBytes(), Snapshots.readAll(in, in::readBytes), in.readBytes());
  }
}
