package org.remora.testing.edit;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.tests.support.Seeds;

/** Every message is written back as it came, and no edit of any message throws. */
class FormatsTest {
  private static final Value SIGNATURE = Value.of("a signature of thirty-two bytes!");
  private final Formats formats = formats(List.of());

  private static Formats formats(List<Codec<?>> codecs) {
    Formats formats = new Formats(codecs);
    formats.addInput(Value.of("v1"));
    formats.addSignature(SIGNATURE, 2);
    return formats;
  }

  private String fields(Value message) {
    Part part = formats.parse(message);
    assertThat(part.write(() -> SIGNATURE)).isEqualTo(message);
    return part.toString();
  }

  @Test
  void binaryFieldsAreGuessed() {
    Value vote =
        new ValueWriter()
            .putByte(3)
            .putInt(0)
            .putInt(2)
            .putValue(Value.of("v1"))
            .putValue(SIGNATURE)
            .toValue();
    assertThat(fields(vote)).isEqualTo("{#1=3, #2=0, #3=2, #4=v1, #5=signature of p2}");
    Value two = new ValueWriter().putInt(2).putValue(vote).putValue(vote).toValue();
    Part list = formats.parse(two).content();
    assertThat(list.withParts(list.parts.subList(0, 1)).write(() -> SIGNATURE))
        .isEqualTo(new ValueWriter().putInt(1).putValue(vote).toValue());
  }

  @Test
  void aDocumentIsFoundBesideASignature() {
    assertThat(fields(Value.of(SIGNATURE.asText() + "{\"round\":4}")))
        .contains("signature of p2", "round=4");
    assertThat(formats.parse(Value.of("{\n  \"votes\": [1, 2]\n}\n")).hasElements()).isTrue();
  }

  @Test
  void cborKeepsItsIntegerKeys() {
    assertThat(fields(Value.of(HexFormat.of().parseHex("a2010502627631"))))
        .isEqualTo("{1=5, 2=v1}");
  }

  @Test
  void theDigestOfAnInputChangesWithIt() throws NoSuchAlgorithmException {
    MessageDigest sha = MessageDigest.getInstance("SHA-256");
    UnaryOperator<String> message =
        value ->
            "{\"value\":\""
                + value
                + "\",\"digest\":\""
                + HexFormat.of().formatHex(sha.digest(Value.of(value).toBytes()))
                + "\"}";
    Draft draft =
        new Draft(
            new Knowledge(ProcessSet.of(1), 3),
            1,
            formats.parse(Value.of(message.apply("put v1"))),
            new SplittableRandom(1));
    draft.promote(Value.of("longer"));
    assertThat(draft.write(() -> SIGNATURE)).isEqualTo(Value.of(message.apply("put longer")));
  }

  record Mixed(
      short small,
      boolean flag,
      Encoding constant,
      Optional<String> maybe,
      SortedSet<Long> set,
      Map<Integer, Value> bySigner) {}

  @Test
  void aRecordIsRebuiltWithItsTypes() {
    Mixed mixed =
        new Mixed(
            (short) 1,
            true,
            Encoding.HEX,
            Optional.of("v1"),
            new TreeSet<>(List.of(2L)),
            Map.of(2, SIGNATURE));
    Value bytes = Value.of(mixed.toString());
    Part part =
        formats(List.of(new Codec<Mixed>(any -> mixed, each -> Value.of(each.toString()))))
            .parse(bytes);
    assertThat(part.content().parts).hasSize(6);
    assertThat(part.write(() -> SIGNATURE)).isEqualTo(bytes);
  }

  @Test
  void theOrderOfAHashTableDoesNotCount() {
    Function<List<String>, Long> fingerprint =
        colliding ->
            formats(
                    List.of(
                        new Codec<Set<String>>(
                            any -> new HashSet<>(colliding), any -> Value.EMPTY)))
                .parse(Value.EMPTY)
                .fingerprint();
    assertThat(fingerprint.apply(List.of("a", "q")))
        .isEqualTo(fingerprint.apply(List.of("q", "a")));
  }

  @Test
  void anyBytesCanBeParsedAndEdited() {
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    List<String> pieces =
        List.of(
            "\0",
            "\0\0\0",
            "\2",
            "\15",
            "\0\0\0\40",
            "v1",
            "007",
            "-",
            "{\"a\":[1,{}],\"b\":null}",
            "[]",
            SIGNATURE.asText());
    Knowledge knowledge = new Knowledge(ProcessSet.of(1), 3);
    for (int i = 0; i < 2_000; i++) {
      Value message =
          Value.of(
              random
                  .ints(random.nextInt(10), 0, pieces.size())
                  .mapToObj(pieces::get)
                  .collect(Collectors.joining()));
      assertThat(formats.parse(message).write(() -> SIGNATURE)).isEqualTo(message);
      knowledge.add(formats.parse(message), 2);
      Draft draft = new Draft(knowledge, 1, formats.parse(message), random).adopt();
      Stream.of(Draft.Edit.values()).filter(any -> random.nextBoolean()).forEach(draft::apply);
      draft.apply(Draft.Edit.DROP);
      assertThat(draft.toString()).startsWith("under its own name");
    }
  }
}
