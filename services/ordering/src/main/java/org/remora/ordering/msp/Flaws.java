package org.remora.ordering.msp;

import static org.remora.ordering.msp.Certificate.require;
import static org.remora.ordering.msp.Certificate.value;
import static org.remora.ordering.msp.ExtensionRules.HOST;

import java.io.IOException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.jspecify.annotations.Nullable;

/**
 * Finds forms in parsed certificates and revocation lists that peers refuse. The parsers must still
 * accept them, because they also read the configurations in stored blocks.
 */
final class Flaws {
  private static final Set<Integer> NAMES_THAT_PEERS_READ =
      Set.of(
          GeneralName.dNSName,
          GeneralName.rfc822Name,
          GeneralName.iPAddress,
          GeneralName.uniformResourceIdentifier);

  private Flaws() {}

  /** Why peers might refuse the first certificate of a chain; null if they accept it. */
  static @Nullable String ofChain(List<Certificate> chain) {
    Certificate first = chain.get(0);
    try {
      Der.checkLeaves(first.parts, Flaws::checkIdentifier);
      checkExtensions(first);
      checkRsaKey(first);
      if (chain.size() > 1 && chain.get(1).key instanceof VerifyingKey.Rsa rsa) {
        checkRsaSignature(first.signature, rsa);
      }
      for (int above = 1; above < chain.size(); above++) {
        NameConstraints constraints = chain.get(above).nameConstraints;
        for (int below = 0; constraints != null && below < above; below++) {
          for (GeneralName name : chain.get(below).alternativeNames) {
            require(
                fits(name, constraints),
                "peers cannot match its name "
                    + name
                    + " with the name constraints of its issuers");
          }
        }
      }
      return null;
    } catch (IOException | RuntimeException e) {
      return "peers refuse the certificate " + first + ": " + e.getMessage();
    }
  }

  /** Why peers might refuse a revocation list; null if they accept it. */
  static @Nullable String ofList(RevocationList list) {
    try {
      Der.checkLeaves(list.parts, Flaws::checkIdentifier);
      ASN1Encodable first = ASN1Sequence.getInstance(list.parts.getObjectAt(0)).getObjectAt(0);
      require(
          !(first instanceof ASN1Integer version) || version.getValue().bitLength() < 32,
          "its version is too large");
      // Peers decode the signature even if no authority of the MSP has issued the list.
      if (list.algorithm.getAlgorithm().on(X9ObjectIdentifiers.id_ecSigType)) {
        ASN1Sequence rs = ASN1Sequence.getInstance(Der.parse(list.signature));
        require(isPositive(rs, 0) && isPositive(rs, 1), "its signature is malformed");
      }
      return null;
    } catch (IOException | RuntimeException e) {
      return "peers refuse a revocation list: " + e.getMessage();
    }
  }

  /** Go keeps each number of an object identifier in 31 bits, and joins the first two. */
  private static void checkIdentifier(ASN1Encodable leaf) throws IOException {
    if (leaf instanceof ASN1ObjectIdentifier id) {
      String[] numbers = id.getId().split("\\.", -1);
      for (int i = 1; i < numbers.length; i++) {
        require(
            new BigInteger(numbers[i]).add(BigInteger.valueOf(i == 1 ? 80 : 0)).bitLength() <= 31,
            "the object identifier " + id + " has a number of more than 31 bits");
      }
    }
  }

  private static void checkExtensions(Certificate certificate) throws IOException {
    Extensions all = certificate.extensions;
    Der.checkLeaves(value(all, Extension.extendedKeyUsage), Flaws::checkIdentifier);
    Der.checkLeaves(value(all, Extension.authorityInfoAccess), Flaws::checkIdentifier);
    Extension names = all == null ? null : all.getExtension(Extension.subjectAlternativeName);
    require(
        names == null
            || !names.isCritical()
            || certificate.alternativeNames.stream()
                .anyMatch(name -> NAMES_THAT_PEERS_READ.contains(name.getTagNo())),
        "its critical alternative names have no DNS name, mail address, IP address or URI");
  }

  private static void checkRsaKey(Certificate certificate) throws IOException {
    if (certificate.key instanceof VerifyingKey.Rsa rsa) {
      var info = SubjectPublicKeyInfo.getInstance(certificate.encodedKey.toByteArray());
      ASN1Sequence numbers = ASN1Sequence.getInstance(info.parsePublicKey());
      require(
          isPositive(numbers, 0)
              && isPositive(numbers, 1)
              && !rsa.key().getPublicExponent().equals(BigInteger.ONE),
          "its RSA key has a negative number, or the exponent 1");
    }
  }

  /** Bouncy Castle also accepts a hash algorithm without the parameter NULL. */
  private static void checkRsaSignature(byte[] signature, VerifyingKey.Rsa issuer)
      throws IOException {
    BigInteger signed =
        new BigInteger(1, signature)
            .modPow(issuer.key().getPublicExponent(), issuer.key().getModulus());
    require(
        HexFormat.of().formatHex(signed.toByteArray()).matches("01f++0030..300d.*"),
        "its RSA signature has an unusual encoding of the hash");
  }

  private static boolean isPositive(ASN1Sequence numbers, int index) {
    return ASN1Integer.getInstance(numbers.getObjectAt(index)).getValue().signum() > 0;
  }

  /** Under any constraint, Go demands well-formed names of all kinds, and no URI with an IP. */
  private static boolean fits(GeneralName name, NameConstraints constraints) {
    String text = ExtensionRules.text(name).toLowerCase(Locale.ROOT);
    return switch (name.getTagNo()) {
      case GeneralName.rfc822Name -> text.matches("[\\w+-]++(?:\\.[\\w+-]++){0,30}@" + HOST);
      case GeneralName.uniformResourceIdentifier ->
          text.matches("[^:]++://(?![\\d.]++(?:[:/?#]|\\z))" + HOST + ".*");
      case GeneralName.dNSName -> {
        GeneralSubtree[] permitted = constraints.getPermittedSubtrees();
        GeneralSubtree[] excluded = constraints.getExcludedSubtrees();
        // A wildcard is excluded if any name that it stands for is.
        String all = text.startsWith("*.") ? text.substring(1) : "*";
        yield text.matches("(?:\\*\\.)?" + HOST)
            && (permitted == null || bases(permitted).stream().anyMatch(b -> isWithin(text, b)))
            && (excluded == null
                || bases(excluded).stream().noneMatch(b -> isWithin(text, b) || b.endsWith(all)));
      }
      default -> true;
    };
  }

  private static List<String> bases(GeneralSubtree[] subtrees) {
    return Arrays.stream(subtrees)
        .map(subtree -> ExtensionRules.text(subtree.getBase()).toLowerCase(Locale.ROOT))
        .toList();
  }

  private static boolean isWithin(String host, String base) {
    return host.equals(base) || host.endsWith(base.startsWith(".") ? base : "." + base);
  }
}
