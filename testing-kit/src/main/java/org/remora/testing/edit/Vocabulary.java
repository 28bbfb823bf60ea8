package org.remora.testing.edit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.hash.Sha256;

/**
 * Recognizes the signatures and inputs of a run in every {@link Encoding}, and the inputs' SHA-256.
 */
final class Vocabulary {
  private static final int DIGESTS_MAX = 64;

  /** A known sequence of bytes, and the part that it stands for. */
  record Word(Value bytes, Part part) {}

  /** The words by their first two bytes, or by their only one. */
  private final Map<Integer, List<Word>> words = new HashMap<>();

  /** Most signatures of a long run are never looked up, so they are encoded late. */
  private final List<Part.Signed> pending = new ArrayList<>();

  private final Set<Value> digested = new HashSet<>();

  void addInput(Value input) {
    addDigest(input, input, same -> same);
    for (Encoding encoding : Encoding.values()) {
      add(encoding.of(input), Part.Kind.INPUT, input, encoding::of);
    }
  }

  /** Adds the digest of a text that contains an input; {@code withOther} puts another one in. */
  void addDigest(Value text, Value input, UnaryOperator<Value> withOther) {
    if (digested.size() < DIGESTS_MAX && digested.add(text)) {
      Value digest = Sha256.of(text);
      for (Encoding encoding : Encoding.values()) {
        add(
            encoding.of(digest),
            Part.Kind.INPUT,
            input,
            other -> encoding.of(Sha256.of(withOther.apply(other))));
      }
    }
  }

  int digests() {
    return digested.size();
  }

  void addSignature(Value signature, int signer) {
    pending.add(new Part.Signed(signer, signature));
  }

  private void add(Value bytes, Part.Kind kind, Object value, UnaryOperator<Value> output) {
    if (bytes.length() > 0) {
      words
          .computeIfAbsent(key(bytes, 0), any -> new ArrayList<>())
          .add(new Word(bytes, Part.leaf(kind, "", value, plain -> output.apply((Value) plain))));
    }
  }

  private static int key(Value bytes, int at) {
    return bytes.byteAt(at) * 512 + (at + 1 < bytes.length() ? bytes.byteAt(at + 1) : 256);
  }

  /** The longest word that begins at a position; null for none. */
  @Nullable Word at(Value bytes, int at) {
    for (Part.Signed signed : pending) {
      for (Encoding encoding : Encoding.values()) {
        add(encoding.of(signed.bytes()), Part.Kind.SIGNATURE, signed, encoding::of);
      }
    }
    pending.clear();
    Word longest = null;
    for (Word word :
        at < bytes.length() ? words.getOrDefault(key(bytes, at), List.of()) : List.<Word>of()) {
      int length = word.bytes.length();
      if (length <= bytes.length() - at
          && (longest == null || length > longest.bytes.length())
          && bytes.slice(at, length).equals(word.bytes)) {
        longest = word;
      }
    }
    return longest;
  }
}
