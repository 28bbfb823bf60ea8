package org.remora.memory.remote;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class AuthenticationTest {
  @Test
  void aNonceIsRandom() {
    assertThat(Authentication.nonce()).isNotEqualTo(Authentication.nonce());
    assertThat(Authentication.nonce().length()).isEqualTo(32);
  }

  /** Test case 2 of RFC 4231. */
  @Test
  void theHmacCoversAllParts() {
    byte[] hmac =
        Authentication.hmac(
            "Jefe".getBytes(US_ASCII),
            "what do ya want ".getBytes(US_ASCII),
            "for nothing?".getBytes(US_ASCII));

    assertThat(HexFormat.of().formatHex(hmac))
        .isEqualTo("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  }
}
