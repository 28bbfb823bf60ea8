package org.remora.byzantine.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** Tests signatures by keys that come with a request, and that no membership has checked. */
class CarriedKeysTest {
  private static final Value MESSAGE = Value.of("message");

  private final Membership members = new Membership(List.of(PrivateKey.generate().publicKey()));

  @Test
  void aSignatureCountsForItsKeyOnly() {
    Signer client = Ed25519Signer.ofClient(Ed25519.bouncyCastle(), PrivateKey.generate(), members);
    Signer replica = Ed25519Signer.verifier(Ed25519.bouncyCastle(), members);
    Value signature = client.sign(MESSAGE);
    assertThat(replica.verifyWith(client.key(), MESSAGE, signature)).isTrue();
    assertThat(replica.verifyWith(client.key(), Value.of("other"), signature)).isFalse();
    assertThat(replica.verifyWith(replica.key(1), MESSAGE, signature)).isFalse();
    assertThat(replica.verifyWith(client.key().slice(0, 31), MESSAGE, signature)).isFalse();
    assertThat(replica.verify(1, MESSAGE, signature)).isFalse();
  }

  /** Implementations differ on such a key, so replicas would disagree on an entry. */
  @Test
  void aKeyOfSmallOrderIsRefusedWhateverTheImplementationSays() {
    Ed25519 lenient =
        new Ed25519() {
          @Override
          public String name() {
            return "lenient";
          }

          @Override
          public byte[] sign(byte[] seed, byte[] message) {
            throw new UnsupportedOperationException();
          }

          @Override
          public boolean verify(byte[] publicKey, byte[] message, byte[] signature) {
            return true;
          }
        };
    Signer replica = Ed25519Signer.verifier(lenient, members);
    Value signature = Value.of(new byte[Ed25519.SIGNATURE_BYTES]);
    Value ofOrderFour = Value.of(new byte[Ed25519.KEY_BYTES]);
    assertThat(replica.verifyWith(replica.key(1), MESSAGE, signature)).isTrue();
    assertThat(replica.verifyWith(ofOrderFour, MESSAGE, signature)).isFalse();
  }
}
