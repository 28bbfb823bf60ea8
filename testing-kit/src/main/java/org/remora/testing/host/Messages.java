package org.remora.testing.host;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Coin;
import org.remora.memory.Value;

/**
 * The objects that were sent in a run. Links carry only their keys. A key is random, so that one
 * which a liar has altered names no other object.
 */
final class Messages {
  /** The address of a lambda, the hash code after a class or array, or a long one elsewhere. */
  private static final Pattern IDENTITY =
      Pattern.compile(
          "(\\$\\$Lambda)[\\w$/@]*"
              + "|(\\.[A-Z]\\w*(?:\\$\\w+)*;?|\\[[ZBCSIJFD])@[0-9a-f]{1,8}\\b"
              + "|@[0-9a-f]{6,8}\\b");

  private final Map<Value, Sent> sent = new HashMap<>();

  /** An object, and its text at the time of sending. */
  record Sent(Object message, String text) {}

  Value add(Sent message, Coin coin) {
    Value key = Value.ofWord(coin.below(Long.MAX_VALUE));
    sent.put(key, message);
    return key;
  }

  @Nullable Sent get(Value key) {
    return sent.get(key);
  }

  String text(Value key) {
    Sent known = sent.get(key);
    return known == null ? "garbage" : IDENTITY.matcher(known.text).replaceAll("$1$2");
  }
}
