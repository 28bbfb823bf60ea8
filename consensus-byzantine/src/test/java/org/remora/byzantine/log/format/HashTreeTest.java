package org.remora.byzantine.log.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Value;

/** Tests that a proof from a hash tree is valid only for its own leaf and position. */
class HashTreeTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 13, 33})
  void aPathProvesItsLeafAlone(int leaves) {
    List<Value> hashes =
        IntStream.range(0, leaves).mapToObj(i -> HashTree.leaf(Value.ofWord(i))).toList();
    HashTree tree = new HashTree(hashes);
    for (int leaf = 0; leaf < leaves; leaf++) {
      Value path = tree.path(leaf);
      for (int other = 0; other < leaves; other++) {
        assertThat(tree.root().equals(HashTree.root(hashes.get(other), leaf, leaves, path)))
            .isEqualTo(other == leaf);
        if (other != leaf) {
          assertThat(HashTree.root(hashes.get(leaf), other, leaves, path))
              .isNotEqualTo(tree.root());
        }
      }
      Value longer = Value.of(Arrays.copyOf(path.toBytes(), path.length() + 1));
      assertThat(HashTree.root(hashes.get(leaf), leaf, leaves, longer)).isNull();
    }
  }
}
