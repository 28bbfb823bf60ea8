package org.remora.apps.init;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.CertException;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.bc.BcX509ExtensionUtils;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.util.IPAddress;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.remora.apps.common.BadInputException;
import org.remora.group.config.InputFile;

/** The certificate authority of one group. All keys are on the curve P-256. */
final class Authority {
  static final int DAYS_DEFAULT = 730;

  /** The lifetime of the authority's own certificate, which no other one exceeds. */
  static final int DAYS_MAX = 7_300;

  /** Certificates begin this much earlier, because the clocks of the machines may differ. */
  private static final Duration SKEW = Duration.ofHours(1);

  private static final int KEY_BITS = 256;
  private static final int FILE_BYTES_MAX = 1 << 20;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final PrivateKey key;
  private final X509CertificateHolder certificate;

  private Authority(PrivateKey key, X509CertificateHolder certificate) {
    this.key = key;
    this.certificate = certificate;
  }

  /** A new authority. Its name is random, so that messages tell two groups apart. */
  static Authority create(Instant now) throws IOException {
    KeyPair pair = newKey();
    X500Name name = new X500Name("CN=Remora authority %08x".formatted(RANDOM.nextInt()));
    X509v3CertificateBuilder builder =
        builder(name, name, publicKey(pair), now, now.plus(Duration.ofDays(DAYS_MAX)))
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
    return new Authority(pair.getPrivate(), sign(builder, pair.getPrivate()));
  }

  /** Reads {@code ca.key} and {@code ca.crt} in a directory. */
  static Authority read(Path directory) throws IOException {
    return new Authority(
        new JcaPEMKeyConverter()
            .getPrivateKey(read(directory.resolve("ca.key"), PrivateKeyInfo.class, "key").get(0)),
        certificates(directory.resolve("ca.crt")).get(0));
  }

  /** The certificates in a PEM file; at least one. */
  static List<X509CertificateHolder> certificates(Path file) {
    return read(file, X509CertificateHolder.class, "certificate");
  }

  private static <T> List<T> read(Path file, Class<T> kind, String what) {
    List<T> found = new ArrayList<>();
    String text = InputFile.read(file, FILE_BYTES_MAX);
    try (PEMParser parser = new PEMParser(new StringReader(text))) {
      for (Object each = parser.readObject(); each != null; each = parser.readObject()) {
        if (kind.isInstance(each)) {
          found.add(kind.cast(each));
        }
      }
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      throw new BadInputException(file + " is damaged: " + e.getMessage());
    }
    if (found.isEmpty()) {
      throw new BadInputException(file + " has no " + what + " as 'remora init' writes it");
    }
    return found;
  }

  X509CertificateHolder certificate() {
    return certificate;
  }

  String keyText() throws IOException {
    return text(key, certificate.getSubjectPublicKeyInfo());
  }

  /**
   * Issues a certificate. It ends with the authority's own, if that is earlier. It names the
   * holder's hosts for clients that check them, such as curl.
   */
  X509CertificateHolder issue(
      Holder holder, SubjectPublicKeyInfo subject, Instant now, Duration lifetime)
      throws IOException {
    Instant end = certificate.getNotAfter().toInstant();
    if (end.isBefore(now)) {
      throw new BadInputException("the certificate of the authority expired at " + end);
    }
    List<GeneralName> names = new ArrayList<>();
    names.add(new GeneralName(GeneralName.uniformResourceIdentifier, holder.uri()));
    for (String host : holder.hosts()) {
      names.add(
          new GeneralName(
              IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host));
    }
    KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    Instant until = now.plus(lifetime).isBefore(end) ? now.plus(lifetime) : end;
    X509CertificateHolder issued =
        sign(
            builder(
                    certificate.getSubject(),
                    new X500Name("CN=" + holder.name()),
                    subject,
                    now,
                    until)
                .addExtension(
                    Extension.authorityKeyIdentifier,
                    false,
                    new BcX509ExtensionUtils()
                        .createAuthorityKeyIdentifier(certificate.getSubjectPublicKeyInfo()))
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                .addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(names.toArray(GeneralName[]::new))),
            key);
    if (!isSigned(issued, certificate)) {
      throw new BadInputException("the authority's ca.key does not belong to its ca.crt");
    }
    return issued;
  }

  static boolean isSigned(X509CertificateHolder issued, X509CertificateHolder by) {
    try {
      return issued.isSignatureValid(new JcaContentVerifierProviderBuilder().build(by));
    } catch (CertException | OperatorCreationException | GeneralSecurityException otherAlgorithm) {
      return false;
    }
  }

  /** The URIs among the subject alternative names. */
  static List<String> uris(X509CertificateHolder certificate) {
    GeneralNames names =
        GeneralNames.fromExtensions(certificate.getExtensions(), Extension.subjectAlternativeName);
    return Stream.of(names == null ? new GeneralName[0] : names.getNames())
        .filter(name -> name.getTagNo() == GeneralName.uniformResourceIdentifier)
        .map(name -> name.getName().toString())
        .toList();
  }

  private static X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, SubjectPublicKeyInfo key, Instant now, Instant until)
      throws IOException {
    return new X509v3CertificateBuilder(
            issuer,
            new BigInteger(127, RANDOM).add(BigInteger.ONE),
            Date.from(now.minus(SKEW)),
            Date.from(until),
            subject,
            key)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new BcX509ExtensionUtils().createSubjectKeyIdentifier(key));
  }

  private static X509CertificateHolder sign(X509v3CertificateBuilder builder, PrivateKey key) {
    try {
      return builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key));
    } catch (OperatorCreationException e) {
      throw new BadInputException("cannot sign with the authority's key: " + e.getMessage());
    }
  }

  static KeyPair newKey() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no keys on the curve P-256", e);
    }
  }

  static SubjectPublicKeyInfo publicKey(KeyPair pair) {
    return SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded());
  }

  /** The private key as a PEM file, in PKCS #8. */
  static String text(KeyPair pair) throws IOException {
    return text(pair.getPrivate(), publicKey(pair));
  }

  /** Java leaves out the public point. Without it, GnuTLS does not present the certificate. */
  private static String text(PrivateKey key, SubjectPublicKeyInfo point) throws IOException {
    PrivateKeyInfo bare = PrivateKeyInfo.getInstance(key.getEncoded());
    BigInteger secret = ECPrivateKey.getInstance(bare.parsePrivateKey()).getKey();
    ECPrivateKey whole = new ECPrivateKey(KEY_BITS, secret, point.getPublicKeyData(), null);
    return pem(
        "PRIVATE KEY", new PrivateKeyInfo(bare.getPrivateKeyAlgorithm(), whole).getEncoded());
  }

  /** As a PEM file. */
  static String text(X509CertificateHolder certificate) throws IOException {
    return pem("CERTIFICATE", certificate.getEncoded());
  }

  private static String pem(String label, byte[] encoding) throws IOException {
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(new PemObject(label, encoding));
    }
    return text.toString();
  }
}
