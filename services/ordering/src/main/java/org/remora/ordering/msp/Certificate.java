package org.remora.ordering.msp;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.List;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1UTCTime;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DLSequence;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.jspecify.annotations.Nullable;

/**
 * A parsed X.509 certificate of at most 32 KiB. Immutable. The JDK's parser is not used, because
 * its verdicts differ between the JDKs that replicas may run on.
 */
final class Certificate {
  static final int PEM_BYTES_MAX = 32 * 1024;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'").withResolverStyle(ResolverStyle.STRICT);

  final ByteString der;
  final ByteString subject;
  final ByteString issuer;
  final ByteString encodedKey;
  final VerifyingKey key;
  final BigInteger serial;
  final Instant notBefore;
  final Instant notAfter;
  final List<String> units;
  final boolean isAuthority;
  final boolean maySignCertificates;

  /** The most intermediate authorities that may stand below this one. */
  final int pathLength;

  /** The subject key identifier; empty if there is none. */
  final ByteString keyId;

  final List<GeneralName> alternativeNames;
  final @Nullable NameConstraints nameConstraints;

  /** Whether only its common name could be a host's. Name constraints cannot vouch for that. */
  final boolean hasUncheckedHost;

  /**
   * Whether it has a form that release 0.3 refuses: a BMPString or NumericString in a name, an
   * empty issuer, a key on P-224, or a URI that is not plain.
   */
  final boolean isRare;

  final ASN1Sequence parts;
  final @Nullable Extensions extensions;
  final byte[] signature;

  private final String name;
  private final AlgorithmIdentifier algorithm;
  private final byte[] body;

  private Certificate(byte[] bytes) throws IOException {
    der = ByteString.copyFrom(bytes);
    parts = ASN1Sequence.getInstance(Der.parse(bytes));
    var parsed = org.bouncycastle.asn1.x509.Certificate.getInstance(Names.withIssuer(parts));
    TBSCertificate content = parsed.getTBSCertificate();
    algorithm = parsed.getSignatureAlgorithm();
    signature = parsed.getSignature().getOctets();
    ASN1Sequence fields = ASN1Sequence.getInstance(parts.getObjectAt(0));
    body = fields.getEncoded(ASN1Encoding.DL);
    // Bouncy Castle takes any tag for the version, and the optional fields in any order.
    require(
        fields.size() == 6
            || (Der.hasTag(fields.getObjectAt(0), 0)
                && (fields.size() == 7
                    || (fields.size() == 8 && Der.hasTag(fields.getObjectAt(7), 3)))),
        "it has unexpected fields");
    serial = content.getSerialNumber().getValue();
    require(algorithm.equals(content.getSignature()), "it names two signature algorithms");
    require(serial.signum() >= 0, "its serial number is negative");
    subject = encode(content.getSubject());
    X500Name issuerName = Names.issuer(parts);
    issuer = encode(issuerName);
    encodedKey = encode(content.getSubjectPublicKeyInfo());
    key = VerifyingKey.of(content.getSubjectPublicKeyInfo());
    notBefore = instant(content.getStartDate());
    notAfter = instant(content.getEndDate());
    require(notAfter.isAfter(notBefore), "it does not end after it begins");
    units = Names.attributes(content.getSubject(), BCStyle.OU);
    List<String> names = Names.attributes(content.getSubject(), BCStyle.CN);
    List<String> issuers = Names.attributes(issuerName, BCStyle.CN);
    name =
        (names.isEmpty() ? "serial " + serial.toString(16) : "'" + names.get(0) + "'")
            + (issuers.isEmpty() ? "" : " (issued by '" + issuers.get(0) + "')");

    Extensions all = content.getExtensions();
    ExtensionRules.check(all);
    BasicConstraints basic = BasicConstraints.getInstance(value(all, Extension.basicConstraints));
    isAuthority = basic != null && basic.isCA();
    BigInteger length = basic == null ? null : basic.getPathLenConstraint();
    pathLength = length == null ? Integer.MAX_VALUE : length.intValueExact();
    require(pathLength >= 0, "its path length is negative");
    KeyUsage usage = KeyUsage.getInstance(value(all, Extension.keyUsage));
    maySignCertificates = isAuthority && (usage == null || usage.hasUsages(KeyUsage.keyCertSign));
    ASN1OctetString id = ASN1OctetString.getInstance(value(all, Extension.subjectKeyIdentifier));
    keyId = id == null ? ByteString.EMPTY : ByteString.copyFrom(id.getOctets());
    GeneralNames others = GeneralNames.getInstance(value(all, Extension.subjectAlternativeName));
    alternativeNames = others == null ? List.of() : List.of(others.getNames());
    hasUncheckedHost =
        others == null && names.stream().anyMatch(common -> common.matches("[\\w*.:-]+"));
    nameConstraints = NameConstraints.getInstance(value(all, Extension.nameConstraints));
    extensions = all;
    isRare =
        issuerName.size() == 0
            || Names.hasRareString(issuerName)
            || Names.hasRareString(content.getSubject())
            || SECObjectIdentifiers.secp224r1.equals(
                content.getSubjectPublicKeyInfo().getAlgorithm().getParameters())
            || alternativeNames.stream().anyMatch(ExtensionRules::isRareUri);
  }

  static Certificate parse(ByteString pem) throws MspException {
    try {
      require(pem.size() <= PEM_BYTES_MAX, "it has more than " + PEM_BYTES_MAX + " bytes");
      return new Certificate(Pem.decode(pem));
    } catch (IOException | RuntimeException e) {
      // Bouncy Castle reports malformed structures with many kinds of unchecked exceptions.
      throw new MspException("a certificate is unusable: " + e.getMessage());
    }
  }

  boolean isSignedBy(Certificate authority) {
    return authority.key.signedDocument(algorithm, body, signature);
  }

  /**
   * Whether an authority has issued a certificate, which need not be fit for an identity. Only the
   * name counts if the signature is by RSA-PSS: TLS allows that, and this package cannot verify it.
   */
  static boolean isIssuedBy(ByteString pem, Certificate authority) {
    try {
      require(pem.size() <= PEM_BYTES_MAX, "it is too large");
      ASN1Sequence parts = ASN1Sequence.getInstance(Der.parse(Pem.decode(pem)));
      AlgorithmIdentifier algorithm = AlgorithmIdentifier.getInstance(parts.getObjectAt(1));
      return encode(Names.issuer(parts)).equals(authority.subject)
          && (algorithm.getAlgorithm().equals(PKCSObjectIdentifiers.id_RSASSA_PSS)
              || authority.key.signedDocument(
                  algorithm,
                  encode(parts.getObjectAt(0).toASN1Primitive()).toByteArray(),
                  ASN1BitString.getInstance(parts.getObjectAt(2)).getOctets()));
    } catch (IOException | RuntimeException noCertificate) {
      return false;
    }
  }

  /** Whether peers take it as a root for identities. They demand this only with ECDSA. */
  boolean mayBeRoot() {
    return !algorithm.getAlgorithm().on(X9ObjectIdentifiers.id_ecSigType)
        || (maySignCertificates && isSignedBy(this));
  }

  /**
   * The encoding with a low s in the issuer's signature. Fabric compares certificates in this form.
   * Anybody can negate s, and a signer must not count twice for that.
   */
  ByteString normalized(Certificate authority) {
    if (!(authority.key instanceof VerifyingKey.Elliptic elliptic)) {
      return der;
    }
    try {
      DERBitString low = new DERBitString(elliptic.key().lowered(signature));
      return encode(
          new DLSequence(new ASN1Encodable[] {parts.getObjectAt(0), parts.getObjectAt(1), low}));
    } catch (IOException e) {
      throw new IllegalStateException("a parsed certificate cannot be encoded", e);
    }
  }

  /** The common names of subject and issuer, for messages. */
  @Override
  public String toString() {
    return name;
  }

  static @Nullable ASN1Primitive value(@Nullable Extensions all, ASN1ObjectIdentifier name)
      throws IOException {
    Extension extension = all == null ? null : all.getExtension(name);
    return extension == null ? null : Der.parse(extension.getExtnValue().getOctets());
  }

  /** Parses the only two forms that RFC 5280 allows. Neither depends on a locale or time zone. */
  static Instant instant(Time time) throws IOException {
    String text = encode(time).substring(2).toStringUtf8();
    if (time.toASN1Primitive() instanceof ASN1UTCTime) {
      text = (text.charAt(0) < '5' ? "20" : "19") + text;
    }
    return LocalDateTime.parse(text, TIME).toInstant(ZoneOffset.UTC);
  }

  private static ByteString encode(ASN1Object value) throws IOException {
    return ByteString.copyFrom(value.getEncoded(ASN1Encoding.DL));
  }

  static void require(boolean holds, String otherwise) throws IOException {
    if (!holds) {
      throw new IOException(otherwise);
    }
  }
}
