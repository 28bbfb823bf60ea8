package org.remora.testing.liar;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.remora.memory.Coin;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.testing.edit.Encoding;

/**
 * Changes one small thing in a message without knowing its format: a small number by one, or an
 * input value to another one. Most such messages still parse, unlike those with random bytes. If
 * the liar has signed the changed part, half of the messages get a new signature.
 */
final class Tweaks {
  private static final int SIGNATURES_MAX = 16;
  private static final int SMALL_MAX = 31;

  /** So many equal bytes around a change show that a signed statement has the same field. */
  private static final int CONTEXT_MIN = 3;

  private record Signed(Value statement, Value signature, Map<Encoding, Value> forms) {}

  private final Coin coin;
  private final Signer signer;
  private final List<Value> values;
  private final Deque<Signed> signed = new ArrayDeque<>();

  /** The encodings in which signatures may stand. Only the raw one remains once it was seen. */
  private List<Encoding> known = List.of(Encoding.values());

  /** {@code values} are the inputs that may stand in messages. */
  Tweaks(Coin coin, Signer signer, List<Value> values) {
    this.coin = coin;
    this.signer = signer;
    this.values = values.stream().filter(value -> value.length() > 0).toList();
  }

  /** Signs for a copy, and remembers the statement. */
  Value sign(Value statement) {
    Value signature = signer.sign(statement);
    signed.addFirst(new Signed(statement, signature, new EnumMap<>(Encoding.class)));
    if (signed.size() > SIGNATURES_MAX) {
      signed.removeLast();
    }
    return signature;
  }

  /**
   * A variant of a message; the message itself if nothing in it looks like a number or an input.
   */
  Value of(Value message) {
    if (coin.below(3) == 0) {
      for (Value value : values) {
        int at = Bytes.indexOf(message, value, 0);
        List<Value> others =
            values.stream().filter(v -> v.length() == value.length() && !v.equals(value)).toList();
        if (at >= 0 && !others.isEmpty()) {
          return changed(message, at, others.get((int) coin.below(others.size())));
        }
      }
    }
    int[] numbers =
        IntStream.range(0, message.length()).filter(i -> isNumber(message, i)).toArray();
    if (numbers.length == 0) {
      return message;
    }
    // Kinds, rounds and senders mostly stand near the start.
    int at = numbers[(int) coin.below(1 + coin.below(numbers.length))];
    byte old = message.byteAt(at);
    int step = old == 0 || old == '0' || coin.flip() ? 1 : -1;
    return changed(message, at, Value.of(new byte[] {(byte) (old + step)}));
  }

  /** Whether a byte looks like a tag, the last byte of a small number, or a digit in text. */
  private static boolean isNumber(Value message, int i) {
    int own = message.byteAt(i);
    int before = i == 0 ? 0 : message.byteAt(i - 1);
    if (own == 0) {
      return i == 0
          || (i >= 3 && i <= 8 && (before | message.byteAt(i - 2) | message.byteAt(i - 3)) == 0);
    }
    return (own > 0 && own <= SMALL_MAX && (i < 4 || before == 0))
        || (own >= '0' && own <= '9' && (i == 0 || before >= ' '));
  }

  private Value changed(Value message, int at, Value replacement) {
    Value result = Bytes.overwritten(message, at, replacement);
    if (coin.flip()) {
      return result; // the changed field may be one that no signature covers
    }
    for (Signed each : signed) {
      for (Encoding encoding : known) {
        int signatureAt =
            Bytes.indexOf(
                message,
                each.forms.computeIfAbsent(encoding, any -> encoding.of(each.signature)),
                0);
        if (signatureAt >= 0) {
          int field = sameField(message, at, each.statement);
          if (field >= 0 && field + replacement.length() <= each.statement.length()) {
            Value signature = signer.sign(Bytes.overwritten(each.statement, field, replacement));
            result =
                signature.length() == each.signature.length()
                    ? Bytes.overwritten(result, signatureAt, encoding.of(signature))
                    : result;
          }
          known = encoding == Encoding.RAW ? List.of(encoding) : known;
          break;
        }
      }
    }
    return result;
  }

  /** The position in a statement whose surroundings are most like those in the message; or -1. */
  private static int sameField(Value message, int at, Value statement) {
    int best = -1;
    int longest = Math.min(CONTEXT_MIN, statement.length()) - 1;
    for (int i = 0; i < statement.length(); i++) {
      int right = equalBytes(message, at, statement, i, 1);
      int length = right == 0 ? 0 : right + equalBytes(message, at - 1, statement, i - 1, -1);
      if (length > longest) {
        best = i;
        longest = length;
      }
    }
    return best;
  }

  private static int equalBytes(Value one, int i, Value other, int j, int step) {
    int count = 0;
    for (int a = i, b = j;
        a >= 0 && b >= 0 && a < one.length() && b < other.length();
        a += step, b += step) {
      if (one.byteAt(a) != other.byteAt(b)) {
        break;
      }
      count++;
    }
    return count;
  }
}
