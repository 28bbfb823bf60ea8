package org.remora.testing.edit;

import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/** The ways in which messages hold bytes. */
public enum Encoding {
  /** As they are. */
  RAW,
  /** As hexadecimal digits in lower case. */
  HEX,
  /** The same in upper case. */
  UPPER_HEX,
  /** In Base64. */
  BASE64,
  /** In Base64 with the alphabet for URLs. */
  URL_BASE64,
  /** The same without padding. */
  UNPADDED_URL_BASE64,
  /** In plain Base64 without padding. */
  UNPADDED_BASE64;

  /** Encodes bytes. */
  public Value of(Value plain) {
    byte[] bytes = plain.toBytes();
    return switch (this) {
      case RAW -> plain;
      case HEX -> Value.of(HexFormat.of().formatHex(bytes));
      case UPPER_HEX -> Value.of(HexFormat.of().withUpperCase().formatHex(bytes));
      case BASE64 -> Value.of(Base64.getEncoder().encode(bytes));
      case URL_BASE64 -> Value.of(Base64.getUrlEncoder().encode(bytes));
      case UNPADDED_URL_BASE64 -> Value.of(Base64.getUrlEncoder().withoutPadding().encode(bytes));
      case UNPADDED_BASE64 -> Value.of(Base64.getEncoder().withoutPadding().encode(bytes));
    };
  }

  /** The bytes that this encoding writes exactly as {@code text}; null if there are none. */
  @Nullable Value decode(Value text) {
    try {
      Value plain =
          switch (this) {
            case RAW -> text;
            case HEX, UPPER_HEX -> Value.of(HexFormat.of().parseHex(text.asText()));
            case BASE64, UNPADDED_BASE64 -> Value.of(Base64.getDecoder().decode(text.toBytes()));
            case URL_BASE64, UNPADDED_URL_BASE64 ->
                Value.of(Base64.getUrlDecoder().decode(text.toBytes()));
          };
      return of(plain).equals(text) ? plain : null;
    } catch (IllegalArgumentException otherAlphabet) {
      return null;
    }
  }
}
