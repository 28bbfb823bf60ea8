package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

class ProtocolTest {
  @Test
  void theEncodingNeverChanges() {
    Value bytes = Value.of(HexFormat.of().parseHex("010205312e302e30"));
    Protocol protocol = new Protocol(258, "1.0.0");
    assertThat(protocol.encodeTo(new ValueWriter()).toValue()).isEqualTo(bytes);
    assertThat(Protocol.decodeFrom(new ValueReader(bytes))).isEqualTo(protocol);
  }

  @Test
  void onlyTheNumberDecides() {
    assertThat(new Protocol(Protocol.CURRENT.number(), "9.9.9").isSpoken()).isTrue();
    assertThat(new Protocol(99, Protocol.CURRENT.release()).isSpoken()).isFalse();
    assertThat(Protocol.FIRST.isSpoken()).isFalse();
  }

  @Test
  void aRefusalNamesBothReleases() {
    String own = "this end runs release " + Protocol.CURRENT.release();
    assertThat(new Protocol(99, "9.9.9").mismatch()).contains("release 9.9.9 (protocol 99)", own);
    assertThat(Protocol.FIRST.mismatch())
        .contains("a release before 0.6 (protocol 1)", own, "all members must stop once");
  }

  @Test
  void theNameOfAPeerIsShortAndSafeToLog() {
    ValueWriter sent = new ValueWriter().putByte(0).putByte(99).putByte(255);
    sent.putBytes(Value.of("1\n\033" + "x".repeat(252)));
    assertThat(Protocol.decodeFrom(new ValueReader(sent.toValue())).release())
        .isEqualTo("1??xxxxxxxxxx");
  }
}
