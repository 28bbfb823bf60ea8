package org.remora.ordering.msp;

import static org.remora.ordering.msp.Certificate.require;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1BMPString;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.ASN1NumericString;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1PrintableString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.ASN1T61String;
import org.bouncycastle.asn1.ASN1UTF8String;
import org.bouncycastle.asn1.DLSequence;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.X500Name;

/** Reads the distinguished names in certificates and revocation lists as peers do. */
final class Names {
  private Names() {}

  /** The values of one type. All attributes must be strings of a kind that peers read. */
  static List<String> attributes(X500Name name, ASN1ObjectIdentifier type) throws IOException {
    List<String> values = new ArrayList<>();
    for (AttributeTypeAndValue attribute : attributes(name)) {
      ASN1Encodable value = attribute.getValue();
      String text = value instanceof ASN1String string ? string.getString() : "";
      require(
          value instanceof ASN1UTF8String
              || value instanceof ASN1T61String
              || (value instanceof ASN1IA5String && ASN1IA5String.isIA5String(text))
              || (value instanceof ASN1PrintableString
                  && ASN1PrintableString.isPrintableString(text.replaceAll("[*&]", "")))
              || (value instanceof ASN1NumericString && ASN1NumericString.isNumericString(text))
              || (value instanceof ASN1BMPString && text.chars().allMatch(Names::isCharacter)),
          "a name has an attribute that is no valid string");
      if (attribute.getType().equals(type)) {
        // Peers drop a terminator.
        boolean terminated = value instanceof ASN1BMPString && text.endsWith("\0");
        values.add(terminated ? text.substring(0, text.length() - 1) : text);
      }
    }
    return List.copyOf(values);
  }

  private static List<AttributeTypeAndValue> attributes(X500Name name) {
    return Arrays.stream(name.getRDNs())
        .flatMap(part -> Arrays.stream(part.getTypesAndValues()))
        .toList();
  }

  /** Peers refuse surrogates and noncharacters in a BMPString. */
  private static boolean isCharacter(int code) {
    return !Character.isSurrogate((char) code) && code < 0xfffe && (code < 0xfdd0 || code > 0xfdef);
  }

  static boolean hasRareString(X500Name name) {
    return attributes(name).stream()
        .map(AttributeTypeAndValue::getValue)
        .anyMatch(value -> value instanceof ASN1BMPString || value instanceof ASN1NumericString);
  }

  /** The issuer of a certificate or of a revocation list. */
  static X500Name issuer(ASN1Sequence document) {
    ASN1Encodable[] fields = ASN1Sequence.getInstance(document.getObjectAt(0)).toArray();
    return X500Name.getInstance(fields[issuerIndex(fields)]);
  }

  /** The document with some name in place of an empty issuer, which Bouncy Castle refuses. */
  static ASN1Sequence withIssuer(ASN1Sequence document) {
    if (issuer(document).size() > 0) {
      return document;
    }
    ASN1Encodable[] parts = document.toArray();
    ASN1Encodable[] fields = ASN1Sequence.getInstance(parts[0]).toArray();
    fields[issuerIndex(fields)] = new X500Name("CN=none").toASN1Primitive();
    parts[0] = new DLSequence(fields);
    return new DLSequence(parts);
  }

  /** The issuer follows the signature's algorithm, which is the first sequence. */
  private static int issuerIndex(ASN1Encodable[] fields) {
    int index = 0;
    while (!(fields[index] instanceof ASN1Sequence)) {
      index++;
    }
    return index + 1;
  }
}
