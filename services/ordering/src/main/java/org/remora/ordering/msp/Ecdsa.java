package org.remora.ordering.msp;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.HMacDSAKCalculator;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.jca.NativeProviders;
import org.slf4j.LoggerFactory;

/**
 * ECDSA on P-224, P-256, P-384 and P-521, by a native provider or else by Bouncy Castle.
 * Thread-safe.
 *
 * <p>Providers differ in the encodings of keys and signatures that they accept. This class checks
 * both itself and leaves only the arithmetic to the provider, so the verdict is the same with all.
 */
final class Ecdsa {
  private static final String OF_DIGEST = "NONEwithECDSA";
  private static final int SIGNATURE_BYTES_MAX = 141;
  private static final List<ASN1ObjectIdentifier> CURVES =
      List.of(
          SECObjectIdentifiers.secp256r1,
          SECObjectIdentifiers.secp384r1,
          SECObjectIdentifiers.secp521r1,
          SECObjectIdentifiers.secp224r1);

  /** The first native provider that passes the self-test, or else Bouncy Castle. */
  static final Ecdsa BEST =
      NativeProviders.available()
          .map(Ecdsa::new)
          .filter(Ecdsa::passesSelfTest)
          .findFirst()
          .orElseGet(Ecdsa::withoutNativeCode);

  private final @Nullable Provider provider;

  /** Uses Bouncy Castle if {@code provider} is null. */
  Ecdsa(@Nullable Provider provider) {
    this.provider = provider;
  }

  private static Ecdsa withoutNativeCode() {
    LoggerFactory.getLogger(Ecdsa.class)
        .warn(
            "envelopes are verified in Java, which is several times slower: neither the Amazon"
                + " Corretto Crypto Provider nor Conscrypt works on this class path and platform");
    return new Ecdsa(null);
  }

  /** A public key. */
  final class Verifier {
    private final ECPublicKeyParameters key;
    private final @Nullable PublicKey nativeKey;

    private Verifier(SubjectPublicKeyInfo info) throws IOException {
      ECDomainParameters curve = curve(info.getAlgorithm());
      byte[] point = info.getPublicKeyData().getOctets();
      if (point.length == 0 || point[0] != 4) {
        throw new IOException("its key is not an uncompressed point");
      }
      key = new ECPublicKeyParameters(curve.getCurve().decodePoint(point), curve);
      nativeKey = nativeKey(info.getEncoded());
    }

    /** Whether the signature is valid. Certificates may have a high s; messages may not. */
    boolean verify(byte[] digest, byte[] signature, boolean allowHighS) {
      BigInteger order = key.getParameters().getN();
      BigInteger[] rs = decode(order, signature);
      if (rs.length == 0 || (!allowHighS && isHigh(order, rs[1]))) {
        return false;
      }
      if (nativeKey != null) {
        try {
          return nativeVerify(nativeKey, digest, signature);
        } catch (GeneralSecurityException | RuntimeException failure) {
          // A provider's failure is no verdict: other replicas may find the signature valid.
          return javaVerify(digest, rs);
        }
      }
      return javaVerify(digest, rs);
    }

    /** The signature with a low s; unchanged if it is malformed. */
    byte[] lowered(byte[] signature) throws IOException {
      return lower(key.getParameters().getN(), signature);
    }

    private boolean javaVerify(byte[] digest, BigInteger[] rs) {
      ECDSASigner verifier = new ECDSASigner();
      verifier.init(false, key);
      return verifier.verifySignature(digest, rs[0], rs[1]);
    }
  }

  /** A private key. */
  final class Signer {
    private final ECPrivateKeyParameters key;
    private final @Nullable PrivateKey nativeKey;

    private Signer(PrivateKeyInfo info) throws IOException, GeneralSecurityException {
      ECDomainParameters curve = curve(info.getPrivateKeyAlgorithm());
      BigInteger secret = ECPrivateKey.getInstance(info.parsePrivateKey()).getKey();
      key = new ECPrivateKeyParameters(secret, curve);
      nativeKey =
          provider == null
              ? null
              : KeyFactory.getInstance("EC", provider)
                  .generatePrivate(
                      new PKCS8EncodedKeySpec(encode(info.getPrivateKeyAlgorithm(), secret)));
    }

    /** The signature in DER, with a low s. */
    byte[] sign(byte[] digest) {
      BigInteger order = key.getParameters().getN();
      try {
        if (nativeKey != null) {
          Signature signer = Signature.getInstance(OF_DIGEST, provider);
          signer.initSign(nativeKey);
          signer.update(digest);
          return lower(order, signer.sign());
        }
        ECDSASigner signer = new ECDSASigner(new HMacDSAKCalculator(new SHA256Digest()));
        signer.init(true, key);
        BigInteger[] rs = signer.generateSignature(digest);
        return lower(order, StandardDSAEncoding.INSTANCE.encode(order, rs[0], rs[1]));
      } catch (GeneralSecurityException | IOException e) {
        throw new IllegalStateException("the ECDSA provider failed to sign", e);
      }
    }
  }

  Verifier verifier(SubjectPublicKeyInfo key) throws IOException {
    return new Verifier(key);
  }

  Signer signer(PrivateKeyInfo key) throws IOException, GeneralSecurityException {
    return new Signer(key);
  }

  private @Nullable PublicKey nativeKey(byte[] encoded) {
    try {
      return provider == null
          ? null
          : KeyFactory.getInstance("EC", provider).generatePublic(new X509EncodedKeySpec(encoded));
    } catch (GeneralSecurityException | RuntimeException unsupported) {
      // The key is valid, so Bouncy Castle verifies with it.
      return null;
    }
  }

  private boolean nativeVerify(PublicKey key, byte[] digest, byte[] signature)
      throws GeneralSecurityException {
    Signature verifier = Signature.getInstance(OF_DIGEST, provider);
    verifier.initVerify(key);
    verifier.update(digest);
    return verifier.verify(signature);
  }

  /** Whether the provider signs and verifies as Bouncy Castle does. */
  boolean passesSelfTest() {
    try {
      AlgorithmIdentifier p256 =
          new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, CURVES.get(0));
      BigInteger secret = BigInteger.valueOf(2);
      byte[] point = curve(p256).getG().twice().getEncoded(false);
      Verifier verifier = verifier(new SubjectPublicKeyInfo(p256, point));
      byte[] digest = new byte[32];
      Arrays.fill(digest, (byte) 7);
      byte[] signature = signer(PrivateKeyInfo.getInstance(encode(p256, secret))).sign(digest);
      PublicKey key = Objects.requireNonNull(verifier.nativeKey);
      return verifier.javaVerify(digest, decode(curve(p256).getN(), signature))
          && nativeVerify(key, digest, signature)
          && !nativeVerify(key, new byte[32], signature);
    } catch (GeneralSecurityException | IOException | RuntimeException | LinkageError unusable) {
      return false;
    }
  }

  private static byte[] encode(AlgorithmIdentifier algorithm, BigInteger secret)
      throws IOException {
    int bits = curve(algorithm).getN().bitLength();
    return new PrivateKeyInfo(algorithm, new ECPrivateKey(bits, secret)).getEncoded();
  }

  private static ECDomainParameters curve(AlgorithmIdentifier algorithm) throws IOException {
    ASN1Encodable parameters = algorithm.getParameters();
    if (parameters instanceof ASN1ObjectIdentifier name && CURVES.contains(name)) {
      return new ECDomainParameters(CustomNamedCurves.getByOID(name));
    }
    throw new IOException("its curve is none of P-224, P-256, P-384 and P-521");
  }

  /** The numbers r and s, or none unless the signature is their DER and both are in range. */
  private static BigInteger[] decode(BigInteger order, byte[] signature) {
    try {
      if (signature.length <= SIGNATURE_BYTES_MAX) {
        BigInteger[] rs = StandardDSAEncoding.INSTANCE.decode(order, signature);
        if (rs[0].signum() > 0 && rs[1].signum() > 0) {
          return rs;
        }
      }
      return new BigInteger[0];
    } catch (IOException | RuntimeException malformed) {
      return new BigInteger[0];
    }
  }

  private static boolean isHigh(BigInteger order, BigInteger s) {
    return s.compareTo(order.shiftRight(1)) > 0;
  }

  private static byte[] lower(BigInteger order, byte[] signature) throws IOException {
    BigInteger[] rs = decode(order, signature);
    return rs.length > 0 && isHigh(order, rs[1])
        ? StandardDSAEncoding.INSTANCE.encode(order, rs[0], order.subtract(rs[1]))
        : signature;
  }
}
