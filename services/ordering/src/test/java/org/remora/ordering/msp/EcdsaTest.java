package org.remora.ordering.msp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.Provider;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.jca.NativeProviders;
import org.remora.tests.support.Seeds;

class EcdsaTest {
  private static final ByteString MESSAGE = ByteString.copyFromUtf8("message");
  private static final byte[] DIGEST = VerifyingKey.digest("SHA-256", MESSAGE);

  @ParameterizedTest
  @ValueSource(ints = {256, 384, 521})
  void everyProviderSignsWithALowSAndGivesTheSameVerdicts(int bits) throws Exception {
    KeyPair keys = Issued.generate("EC", bits);
    BigInteger order = ((ECPublicKey) keys.getPublic()).getParams().getOrder();
    List<Ecdsa> all = new ArrayList<>(List.of(new Ecdsa(null)));
    NativeProviders.available().map(Ecdsa::new).filter(Ecdsa::passesSelfTest).forEach(all::add);
    Random random = new Random(Seeds.SEED);
    for (Ecdsa signing : all) {
      byte[] signature =
          signing.signer(PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded())).sign(DIGEST);
      Signature jdk = Signature.getInstance("SHA256withECDSA", "SunEC");
      jdk.initVerify(keys.getPublic());
      jdk.update(MESSAGE.toByteArray());
      assertThat(jdk.verify(signature)).isTrue();
      BigInteger[] rs = StandardDSAEncoding.INSTANCE.decode(order, signature);
      byte[] high = der(rs[0], order.subtract(rs[1]));
      byte[] flipped = signature.clone();
      flipped[random.nextInt(flipped.length)] ^= (byte) (1 << random.nextInt(8));
      List<byte[]> invalid =
          List.of(
              high,
              flipped,
              new byte[0],
              Arrays.copyOf(signature, signature.length + 1),
              der(BigInteger.ZERO, BigInteger.ZERO),
              der(rs[0].add(order), rs[1]),
              der(rs[0], rs[1].negate()),
              der(rs[0], rs[1], BigInteger.ONE));
      for (Ecdsa verifying : all) {
        Ecdsa.Verifier key = verifying.verifier(info(keys));
        assertThat(key.verify(DIGEST, signature, false)).isTrue();
        assertThat(key.verify(DIGEST, high, true)).isTrue();
        assertThat(key.verify(new byte[32], signature, false)).isFalse();
        assertThat(invalid).noneMatch(bytes -> key.verify(DIGEST, bytes, false));
      }
    }
  }

  @Test
  void threadsShareOneKey() throws Exception {
    KeyPair keys = Issued.generate("EC", 256);
    Ecdsa.Signer signer =
        Ecdsa.BEST.signer(PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded()));
    Ecdsa.Verifier verifier = Ecdsa.BEST.verifier(info(keys));
    assertThat(
            IntStream.range(0, 64)
                .parallel()
                .mapToObj(i -> VerifyingKey.digest("SHA-256", ByteString.copyFromUtf8("" + i)))
                .allMatch(digest -> verifier.verify(digest, signer.sign(digest), false)))
        .isTrue();
  }

  @Test
  void aProviderWithoutEcdsaIsNotChosenAndChangesNoVerdict() throws Exception {
    @SuppressWarnings("serial")
    Ecdsa broken = new Ecdsa(new Provider("empty", "1", "has no algorithm") {});
    KeyPair keys = Issued.generate("EC", 256);
    byte[] signature =
        Ecdsa.BEST.signer(PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded())).sign(DIGEST);
    assertThat(broken.passesSelfTest()).isFalse();
    assertThat(broken.verifier(info(keys)).verify(DIGEST, signature, false)).isTrue();
  }

  private static SubjectPublicKeyInfo info(KeyPair keys) {
    return SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded());
  }

  private static byte[] der(BigInteger... numbers) throws Exception {
    return new DERSequence(
            Arrays.stream(numbers).map(ASN1Integer::new).toArray(ASN1Encodable[]::new))
        .getEncoded();
  }
}
