package org.remora.ordering.msp;

import static org.remora.ordering.msp.Certificate.require;
import static org.remora.ordering.msp.Certificate.value;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.bouncycastle.asn1.x509.AuthorityInformationAccess;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.CRLDistPoint;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.PolicyInformation;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the extensions of a certificate on which Go, and so a peer, might fail. An organisation's
 * administrator alone chooses the certificates of its MSP, and a peer stops at an MSP that it
 * cannot load. So rare forms are refused if they are hard to check.
 */
final class ExtensionRules {
  static final String HOST = "[\\w-]++(?:\\.[\\w-]++){0,30}";

  private static final Pattern PLAIN_URI =
      Pattern.compile("[a-z]++:(?://" + HOST + "(?::\\d++)?(?:/[\\w./~:-]*+)?|\\w[\\w.:-]*+)");

  /** RFC 3986, without a user and without an IPv6 address. The escapes are checked separately. */
  private static final Pattern URI =
      Pattern.compile(
          "[a-zA-Z][a-zA-Z0-9+.-]*+:(?://(?:"
              + HOST
              + "(?::\\d++)?)?(?=[/?#]|\\z)|(?!//))[\\w.~!$&'()*+,;=:@/?#%-]*+");

  private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

  private static final Set<ASN1ObjectIdentifier> MAY_BE_CRITICAL =
      Set.of(
          Extension.keyUsage,
          Extension.basicConstraints,
          Extension.subjectAlternativeName,
          Extension.nameConstraints,
          Extension.cRLDistributionPoints,
          Extension.extendedKeyUsage,
          Extension.certificatePolicies);

  /** Only some versions of Go evaluate these. */
  private static final List<ASN1ObjectIdentifier> UNSUPPORTED =
      List.of(Extension.policyMappings, Extension.policyConstraints, Extension.inhibitAnyPolicy);

  private ExtensionRules() {}

  static void check(@Nullable Extensions all) throws IOException {
    if (all == null) {
      return;
    }
    for (ASN1ObjectIdentifier id : all.getCriticalExtensionOIDs()) {
      require(MAY_BE_CRITICAL.contains(id), "it has the unknown critical extension " + id);
    }
    for (ASN1ObjectIdentifier id : UNSUPPORTED) {
      require(all.getExtension(id) == null, "it has the unsupported extension " + id);
    }
    // Fabric asks Go for a chain without naming a purpose, and Go then demands this one.
    ExtendedKeyUsage uses = ExtendedKeyUsage.getInstance(value(all, Extension.extendedKeyUsage));
    require(
        uses == null
            || uses.hasKeyPurposeId(KeyPurposeId.id_kp_serverAuth)
            || uses.hasKeyPurposeId(KeyPurposeId.anyExtendedKeyUsage),
        "its extended key usage lacks serverAuth, which Fabric demands if there is any");
    GeneralNames names = GeneralNames.getInstance(value(all, Extension.subjectAlternativeName));
    for (GeneralName name : names == null ? new GeneralName[0] : names.getNames()) {
      require(isReadable(name), "it has the malformed or unsupported alternative name " + name);
    }
    checkConstraints(value(all, Extension.nameConstraints));
    var policies = CertificatePolicies.getInstance(value(all, Extension.certificatePolicies));
    if (policies != null) {
      PolicyInformation[] each = policies.getPolicyInformation();
      require(
          Arrays.stream(each).map(PolicyInformation::getPolicyIdentifier).distinct().count()
              == each.length,
          "it names a certificate policy twice");
    }
    CRLDistPoint points = CRLDistPoint.getInstance(value(all, Extension.cRLDistributionPoints));
    if (points != null) {
      for (DistributionPoint point : points.getDistributionPoints()) {
        DistributionPointName name = point.getDistributionPoint();
        require(
            name != null && name.getType() == DistributionPointName.FULL_NAME,
            "a distribution point of revocation lists has no full name");
      }
    }
    // These are parsed only to find malformed ones.
    AuthorityKeyIdentifier.getInstance(value(all, Extension.authorityKeyIdentifier));
    AuthorityInformationAccess.getInstance(value(all, Extension.authorityInfoAccess));
  }

  private static boolean isReadable(GeneralName name) {
    if (name.getTagNo() == GeneralName.iPAddress) {
      int size = ASN1OctetString.getInstance(name.getName()).getOctets().length;
      return size == 4 || size == 16;
    }
    String text = text(name);
    return name.getTagNo() == GeneralName.uniformResourceIdentifier
        ? URI.matcher(text).matches() && !BROKEN_ESCAPE.matcher(text).find()
        : ASN1IA5String.isIA5String(text);
  }

  static boolean isRareUri(GeneralName name) {
    return name.getTagNo() == GeneralName.uniformResourceIdentifier
        && !PLAIN_URI.matcher(text(name)).matches();
  }

  /** A DNS name, mail address or URI; empty for other kinds of names. */
  static String text(GeneralName name) {
    return name.getName() instanceof ASN1IA5String string ? string.getString() : "";
  }

  private static void checkConstraints(@Nullable ASN1Primitive constraints) throws IOException {
    if (constraints == null) {
      return;
    }
    int last = -1;
    for (ASN1Encodable list : ASN1Sequence.getInstance(constraints)) {
      ASN1TaggedObject tagged = ASN1TaggedObject.getInstance(list);
      ASN1Sequence subtrees = ASN1Sequence.getInstance(tagged, false);
      require(
          tagged.hasContextTag() && tagged.getTagNo() > last && subtrees.size() > 0,
          "its name constraints are malformed");
      last = tagged.getTagNo();
      for (ASN1Encodable subtree : subtrees) {
        GeneralName base = GeneralSubtree.getInstance(subtree).getBase();
        require(
            base.getTagNo() == GeneralName.dNSName
                && ASN1IA5String.getInstance(base.getName()).getString().matches("\\.?" + HOST),
            "name constraints are supported only for DNS names");
      }
    }
    require(last == 0 || last == 1, "its name constraints are malformed");
  }
}
