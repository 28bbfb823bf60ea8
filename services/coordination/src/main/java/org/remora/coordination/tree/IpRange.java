package org.remora.coordination.tree;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses and matches the ranges of IP addresses in access lists: {@code ADDRESS} or {@code
 * ADDRESS/BITS}.
 */
final class IpRange {
  private IpRange() {}

  static boolean isValid(String range) {
    String[] parts = range.split("/", 2);
    byte[] address = parse(parts[0]);
    return address != null && (parts.length == 1 || bits(parts[1], address.length) >= 0);
  }

  /** Whether an address lies in a range; false if either is malformed. */
  static boolean matches(String range, String address) {
    String[] parts = range.split("/", 2);
    byte[] first = parse(parts[0]);
    byte[] asked = parse(address);
    if (first == null || asked == null || first.length != asked.length) {
      return false;
    }
    int bits = parts.length == 1 ? 8 * first.length : bits(parts[1], first.length);
    if (bits < 0) {
      return false;
    }
    int whole = bits / 8;
    int mask = 0xFF00 >> bits % 8 & 0xFF;
    return Arrays.equals(first, 0, whole, asked, 0, whole)
        && (mask == 0 || (first[whole] & mask) == (asked[whole] & mask));
  }

  /** Parses the length of a prefix; −1 if it is invalid. */
  private static int bits(String text, int bytes) {
    if (!text.matches("[0-9]{1,3}")) {
      return -1;
    }
    int bits = Integer.parseInt(text);
    return bits <= 8 * bytes ? bits : -1;
  }

  /** Parses a numeric address; null if it is invalid. Host names are not resolved. */
  private static byte @Nullable [] parse(String text) {
    return text.indexOf(':') < 0 ? parseV4(text) : parseV6(text);
  }

  private static byte @Nullable [] parseV4(String text) {
    String[] parts = text.split("\\.", -1);
    if (parts.length != 4) {
      return null;
    }
    byte[] address = new byte[4];
    for (int i = 0; i < 4; i++) {
      if (!parts[i].matches("[0-9]{1,3}") || Integer.parseInt(parts[i]) > 255) {
        return null;
      }
      address[i] = (byte) Integer.parseInt(parts[i]);
    }
    return address;
  }

  private static byte @Nullable [] parseV6(String text) {
    String plain = text.replaceFirst("%.*", ""); // the zone
    int gap = plain.indexOf("::");
    String[] head = groups(gap < 0 ? plain : plain.substring(0, gap));
    String[] tail = groups(gap < 0 ? "" : plain.substring(gap + 2));
    int given = head.length + tail.length;
    if (gap < 0 ? given != 8 : given > 7) {
      return null;
    }
    byte[] address = new byte[16];
    return put(head, address, 0) && put(tail, address, 8 - tail.length) ? address : null;
  }

  private static String[] groups(String text) {
    return text.isEmpty() ? new String[0] : text.split(":", -1);
  }

  private static boolean put(String[] groups, byte[] address, int at) {
    for (int i = 0; i < groups.length; i++) {
      if (!groups[i].matches("[0-9a-fA-F]{1,4}")) {
        return false;
      }
      int group = Integer.parseInt(groups[i], 16);
      address[2 * (at + i)] = (byte) (group >> 8);
      address[2 * (at + i) + 1] = (byte) group;
    }
    return true;
  }
}
