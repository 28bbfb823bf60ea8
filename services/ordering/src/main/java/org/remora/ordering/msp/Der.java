package org.remora.ordering.msp;

import java.io.IOException;
import java.util.Arrays;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1Set;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.jspecify.annotations.Nullable;

/** Parses ASN.1 from untrusted bytes. Bouncy Castle bounds the depth of nesting. */
final class Der {
  /** Checks a value that contains no others. */
  interface LeafCheck {
    void check(ASN1Encodable leaf) throws IOException;
  }

  private Der() {}

  /**
   * Parses one value. Other encodings than DER are refused, because peers refuse them. Only the
   * order within a set is free: older authorities of Fabric do not sort the parts of a name.
   */
  static ASN1Primitive parse(byte[] bytes) throws IOException {
    ASN1Primitive value = ASN1Primitive.fromByteArray(bytes);
    if (value == null || !Arrays.equals(value.getEncoded(ASN1Encoding.DL), bytes)) {
      throw new IOException("it is not in DER");
    }
    checkLeaves(value, Der::checkEncoding);
    return value;
  }

  /** Checks all leaves of a value, in their order. A missing value has none. */
  static void checkLeaves(@Nullable ASN1Encodable value, LeafCheck check) throws IOException {
    if (value instanceof ASN1Sequence sequence) {
      for (ASN1Encodable part : sequence) {
        checkLeaves(part, check);
      }
    } else if (value instanceof ASN1Set set) {
      for (ASN1Encodable part : set) {
        checkLeaves(part, check);
      }
    } else if (value instanceof ASN1TaggedObject tagged) {
      checkLeaves(tagged.getBaseObject(), check);
    } else if (value != null) {
      check.check(value);
    }
  }

  private static void checkEncoding(ASN1Encodable value) throws IOException {
    if (!Arrays.equals(
        value.toASN1Primitive().getEncoded(ASN1Encoding.DER),
        value.toASN1Primitive().getEncoded(ASN1Encoding.DL))) {
      throw new IOException("a value in it is not in DER");
    }
  }

  /** Whether the value has this context-specific tag. */
  static boolean hasTag(ASN1Encodable value, int tag) {
    return value instanceof ASN1TaggedObject tagged && tagged.hasContextTag(tag);
  }
}
