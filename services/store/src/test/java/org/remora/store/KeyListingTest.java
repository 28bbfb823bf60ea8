package org.remora.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.store.machine.KeyListing;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.Seeds;

class KeyListingTest {
  private static final List<String> LETTERS = List.of("a", "/", "\0", "ä", "\uffff", "😀");

  private final KeyValueStore store = new KeyValueStore();

  private void put(String key) {
    store.apply(1, StoreCommand.set(key, Value.EMPTY).encode());
  }

  private Value ask(String prefix, @Nullable String after, int limit, int bytes) {
    return store.query(new KeyListing(prefix, after, limit, bytes).encode());
  }

  private static String word(Random random, int lengthMax) {
    StringBuilder word = new StringBuilder();
    for (int left = random.nextInt(lengthMax + 1); left > 0; left--) {
      word.append(LETTERS.get(random.nextInt(LETTERS.size())));
    }
    return word.toString();
  }

  @Test
  void thePagesHaveExactlyTheKeysOfThePrefixWithinBothLimits() throws IOException {
    Random random = new Random(Seeds.SEED);
    TreeSet<String> all = new TreeSet<>();
    for (int i = 0; i < 300; i++) {
      all.add(word(random, 4));
    }
    all.forEach(this::put);
    for (int round = 0; round < 200; round++) {
      String prefix = word(random, 3);
      int limit = 1 + random.nextInt(8);
      int bytes = random.nextInt(80);
      List<String> found = new ArrayList<>();
      for (boolean more = true; more; ) {
        Value answer =
            ask(prefix, found.isEmpty() ? null : found.get(found.size() - 1), limit, bytes);
        KeyPage page = KeyPage.decode(answer);
        assertThat(KeyPage.parse(page.json())).isEqualTo(page);
        assertThat(page.keys().size()).isBetween(found.isEmpty() && !page.more() ? 0 : 1, limit);
        assertThat(page.keys().size() <= 1 || answer.length() <= bytes).isTrue();
        found.addAll(page.keys());
        more = page.more();
      }
      assertThat(found).isEqualTo(all.stream().filter(key -> key.startsWith(prefix)).toList());
    }
  }

  @Test
  void theCostFollowsThePage() {
    AtomicInteger comparisons = new AtomicInteger();
    TreeMap<String, Value> values =
        new TreeMap<>((one, other) -> {
          comparisons.incrementAndGet();
          return one.compareTo(other);
        });
    for (int key = 0; key < 50_000; key++) {
      values.put("k" + key, Value.EMPTY);
    }
    comparisons.set(0);

    assertThat(new KeyListing("k", "k49", 2, 100).pageOf(values).keys())
        .containsExactly("k490", "k4900");
    assertThat(comparisons).hasValueBetween(1, 100);
  }

  /** Release 0.4 takes the query for a key, and the class of its exception is replicated. */
  @Test
  void inTheLogAListingFailsAsInEarlierReleases() {
    put("a");
    Value listing = new KeyListing("", null, 1, 100).encode();

    assertThatThrownBy(() -> store.queryInLog(listing))
        .isExactlyInstanceOf(MalformedValueException.class)
        .hasMessageContaining("not valid UTF-8");
    assertThat(store.queryInLog(Value.of("a"))).isEqualTo(store.query(Value.of("a")));
  }

  @Test
  void theQueryFitsWhereverTheLastKeyDid() {
    assertThat(new KeyListing("pre", "prefix", KeyPage.KEYS_MAX, 1 << 20).encode().length())
        .isLessThanOrEqualTo(StoreCommand.set("prefix", Value.EMPTY).encode().length());
  }

  @Test
  void badArgumentsAreRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> ask("a", "b", 1, 1));
    assertThatIllegalArgumentException().isThrownBy(() -> ask("a", null, 0, 1));
    assertThatIllegalArgumentException().isThrownBy(() -> ask("a", null, 1001, 1));
    // UTF-8 would turn half of a character into a question mark, and so into another prefix.
    assertThatIllegalArgumentException().isThrownBy(() -> ask("😀".substring(0, 1), null, 1, 1));
  }

  @Test
  void aPageSkipsNewFieldsAndNeedsItsOwn() throws IOException {
    assertThat(KeyPage.parse("{\"sizes\":[1],\"more\":true,\"keys\":[\"a\"],\"new\":{}}"))
        .isEqualTo(new KeyPage(List.of("a"), true));
    assertThatThrownBy(() -> KeyPage.parse("{}")).isInstanceOf(IOException.class);
  }
}
