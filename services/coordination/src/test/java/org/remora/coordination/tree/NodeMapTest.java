package org.remora.coordination.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.coordination.wire.Access;
import org.remora.memory.Value;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

class NodeMapTest {
  private static Node node(int number) {
    return Node.of(new Node.Birth(number, 0, Node.Kind.PERSISTENT, 0, 0), Value.EMPTY, Access.OPEN);
  }

  @Test
  void itHoldsWhatATreeMapHolds() {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    TreeMap<String, Node> expected = new TreeMap<>();
    NodeMap map = NodeMap.EMPTY;
    NodeMap earlier = map;
    List<String> earlierNames = List.of();
    for (int i = 0; i < 5_000; i++) {
      String name = "n" + random.nextInt(300);
      if (random.nextInt(5) < 3) {
        Node node = node(i);
        expected.put(name, node);
        map = map.with(name, node);
      } else {
        expected.remove(name);
        map = map.without(name);
      }
      assertThat(map.size()).as("seed " + seed).isEqualTo(expected.size());
      assertThat(map.get(name)).as("seed " + seed).isSameAs(expected.get(name));
      if (i % 500 == 0) {
        assertThat(earlier.names()).as("seed " + seed).isEqualTo(earlierNames);
        assertThat(map.names()).as("seed " + seed).isEqualTo(new ArrayList<>(expected.keySet()));
        earlier = map;
        earlierNames = map.names();
      }
    }
  }

  /** An unbalanced tree of so many entries in order would end the recursion by an overflow. */
  @Search
  @Test
  void namesInOrderDoNotMakeItDeep() {
    NodeMap map = NodeMap.EMPTY;
    Node node = node(1);
    for (int i = 0; i < 100_000; i++) {
      map = map.with(String.format("n-%010d", i), node);
    }
    for (int i = 0; i < 50_000; i++) {
      map = map.without(String.format("n-%010d", i));
    }
    assertThat(map.size()).isEqualTo(50_000);
    assertThat(map.names().get(0)).isEqualTo("n-0000050000");
  }
}
