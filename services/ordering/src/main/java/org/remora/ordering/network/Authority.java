package org.remora.ordering.network;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.bc.BcX509ExtensionUtils;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.util.IPAddress;

/** A certificate authority of an organisation, for signatures or for TLS. All keys are on P-256. */
final class Authority {
  private static final int KEY_BITS = 256;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The texts of two PEM files. */
  record Pair(String certificate, String key) {}

  private interface Extensions {
    void addTo(X509v3CertificateBuilder certificate) throws IOException;
  }

  private final KeyPair keys;
  private final X500Name name;
  private final Pair own;

  /** Creates an authority with a new key, and signs its certificate itself. */
  Authority(String domain, String commonName, Instant from, Instant until) {
    keys = newKeys();
    name = new X500NameBuilder().addRDN(BCStyle.O, domain).addRDN(BCStyle.CN, commonName).build();
    int usage = KeyUsage.digitalSignature | KeyUsage.keyCertSign | KeyUsage.cRLSign;
    own =
        issue(
            name,
            keys,
            from,
            until,
            certificate ->
                certificate
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(usage)));
  }

  /** An authority with the key and certificate in these files. */
  Authority(Path certificate, Path key) throws IOException {
    own = new Pair(Files.readString(certificate), Files.readString(key));
    try {
      X509CertificateHolder holder = new X509CertificateHolder(der(own.certificate()));
      KeyFactory factory = KeyFactory.getInstance("EC");
      name = holder.getSubject();
      keys =
          new KeyPair(
              factory.generatePublic(
                  new X509EncodedKeySpec(holder.getSubjectPublicKeyInfo().getEncoded())),
              factory.generatePrivate(new PKCS8EncodedKeySpec(der(own.key()))));
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new IOException(certificate + " and " + key + " are no authority with an EC key", e);
    }
  }

  private static byte[] der(String pem) {
    return Base64.getMimeDecoder().decode(pem.replaceAll("-----[A-Z ]+-----", ""));
  }

  Pair own() {
    return own;
  }

  /** Issues a certificate for signatures. Fabric takes the holder's role from {@code unit}. */
  Pair signer(String commonName, String unit, Instant from, Instant until) {
    X500Name subject =
        new X500NameBuilder().addRDN(BCStyle.OU, unit).addRDN(BCStyle.CN, commonName).build();
    return issue(subject, newKeys(), from, until, this::leaf);
  }

  /** Issues a certificate for both ends of TLS, with these host names and IP addresses. */
  Pair tls(String commonName, List<String> hosts, Instant from, Instant until) {
    KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    GeneralName[] names = hosts.stream().map(Authority::host).toArray(GeneralName[]::new);
    return issue(
        new X500NameBuilder().addRDN(BCStyle.CN, commonName).build(),
        newKeys(),
        from,
        until,
        certificate -> {
          leaf(certificate);
          certificate.addExtension(
              Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
          if (names.length > 0) {
            certificate.addExtension(
                Extension.subjectAlternativeName, false, new GeneralNames(names));
          }
        });
  }

  private static GeneralName host(String host) {
    return new GeneralName(
        IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }

  private void leaf(X509v3CertificateBuilder certificate) throws IOException {
    certificate
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
        .addExtension(
            Extension.authorityKeyIdentifier,
            false,
            new BcX509ExtensionUtils().createAuthorityKeyIdentifier(publicKey(keys)));
  }

  private Pair issue(
      X500Name subject, KeyPair holder, Instant from, Instant until, Extensions extensions) {
    try {
      X509v3CertificateBuilder certificate =
          new X509v3CertificateBuilder(
                  name,
                  new BigInteger(127, RANDOM).add(BigInteger.ONE),
                  Date.from(from),
                  Date.from(until),
                  subject,
                  publicKey(holder))
              .addExtension(
                  Extension.subjectKeyIdentifier,
                  false,
                  new BcX509ExtensionUtils().createSubjectKeyIdentifier(publicKey(holder)));
      extensions.addTo(certificate);
      return new Pair(
          pem("CERTIFICATE", certificate.build(new LowSigner(keys.getPrivate())).getEncoded()),
          pem("PRIVATE KEY", privateKey(holder)));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot encode the certificate of " + subject, e);
    }
  }

  /** Java leaves out the public point. Without it, GnuTLS does not present the certificate. */
  private static byte[] privateKey(KeyPair pair) throws IOException {
    PrivateKeyInfo bare = PrivateKeyInfo.getInstance(pair.getPrivate().getEncoded());
    BigInteger secret = ECPrivateKey.getInstance(bare.parsePrivateKey()).getKey();
    ECPrivateKey whole =
        new ECPrivateKey(KEY_BITS, secret, publicKey(pair).getPublicKeyData(), null);
    return new PrivateKeyInfo(bare.getPrivateKeyAlgorithm(), whole).getEncoded();
  }

  private static KeyPair newKeys() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no keys on the curve P-256", e);
    }
  }

  private static SubjectPublicKeyInfo publicKey(KeyPair pair) {
    return SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded());
  }

  /** Lines end with a line feed on every system, because channels contain these bytes. */
  private static String pem(String label, byte[] der) {
    Base64.Encoder lines = Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII));
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, lines.encodeToString(der), label);
  }

  /**
   * Signs with the lower of the two possible values of s. Fabric rewrites a certificate with the
   * higher one, so its bytes would differ between files and identities.
   */
  private static final class LowSigner implements ContentSigner {
    private final PrivateKey key;
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();

    LowSigner(PrivateKey key) {
      this.key = key;
    }

    @Override
    public AlgorithmIdentifier getAlgorithmIdentifier() {
      return new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
    }

    @Override
    public OutputStream getOutputStream() {
      return content;
    }

    @Override
    public byte[] getSignature() {
      try {
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(key);
        signature.update(content.toByteArray());
        BigInteger order = ((ECKey) key).getParams().getOrder();
        BigInteger[] rs = StandardDSAEncoding.INSTANCE.decode(order, signature.sign());
        return StandardDSAEncoding.INSTANCE.encode(order, rs[0], rs[1].min(order.subtract(rs[1])));
      } catch (GeneralSecurityException | IOException e) {
        throw new IllegalStateException("this JVM cannot sign with ECDSA", e);
      }
    }
  }
}
