package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.remote.Protocol;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;

/** Tests the handshake between different releases. */
final class OtherProtocolTest extends SocketScene {
  private static final Identity SELF = Identity.process(1);
  private static final Identity PEER = Identity.memory(1);

  // The bodies of two frames, recorded from release 0.5.0.
  private static final String HELLO_1 =
      "524d52410001010001000000010200000001524d524152554e31000001a3185c50"
          + "00766290b7e4e91694aa3fb58d6c5c852d00000000000000070000000000000001";
  private static final String REFUSED_1 = "01";

  private static Value bytes(String hex) {
    return Value.of(HexFormat.of().parseHex(hex));
  }

  private static Value hello(Protocol protocol) {
    return RawClient.hello(protocol, SELF, PEER, new Run(1, 1));
  }

  private static RawClient.Frame answer(MemoryHost host, Value hello) throws IOException {
    try (RawClient client = new RawClient(host)) {
      return client.greet(hello, KEYS.key(SELF, PEER));
    }
  }

  @Test
  void aHostRefusesEveryOtherProtocolAndNamesItsOwn() throws IOException {
    MemoryHost host = host();
    Protocol later = new Protocol(99, "9.9.9");
    // A later HELLO may go on in any way after its protocol.
    for (Value hello : new Value[] {bytes(HELLO_1), hello(later), hello(later).slice(0, 12)}) {
      RawClient.Frame refused = answer(host, hello);
      assertThat(refused.type()).isEqualTo(Wire.REFUSED);
      ValueReader body = new ValueReader(refused.body());
      assertThat(body.takeByte()).as("the code that protocol 1 knows").isOne();
      assertThat(Protocol.decodeFrom(body)).isEqualTo(Protocol.CURRENT);
    }
    assertThat(host.counts().admitted()).isZero();
    for (Protocol warnedOf : new Protocol[] {Protocol.FIRST, later}) {
      assertThat(host.throttle.isDue("somebody at 127.0.0.1" + warnedOf.mismatch())).isFalse();
    }
  }

  @Test
  void anotherReleaseWithThisProtocolIsAdmitted() throws IOException {
    Value hello = hello(new Protocol(Protocol.CURRENT.number(), "9.9.9"));
    assertThat(answer(host(), hello).type()).isEqualTo(Wire.READY);
  }

  @Test
  void aRefusedClientNamesBothReleases() {
    assertThat(Handshake.reason(bytes(REFUSED_1))).isEqualTo(Protocol.FIRST.mismatch());
    assertThat(Handshake.reason(bytes("01006305392e392e39")))
        .isEqualTo(new Protocol(99, "9.9.9").mismatch());
    assertThat(Handshake.reason(bytes("010063"))).isEqualTo("the protocol versions differ");
  }
}
