package org.remora.byzantine.log.context;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.Signatures;
import org.remora.byzantine.Statement.Kind;
import org.remora.byzantine.log.format.HashTree;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** Tests that the cache of verified hash trees never changes the result of a signature check. */
class SignedTreesTest {
  private static final int CLIENT = 4;

  /** A signature that is valid for every message, as a Byzantine client may find one. */
  private static final Value FOR_ALL = Value.of("for all");

  private static final Signer SIGNER =
      new Signer() {
        @Override
        public Value sign(Value message) {
          return Value.of(("signed " + message.hashCode()).getBytes(UTF_8));
        }

        @Override
        public boolean verify(int process, Value message, Value signature) {
          return signature.equals(FOR_ALL) || signature.equals(sign(message));
        }
      };

  private static SignedTrees fresh() {
    return new SignedTrees(new Signatures(1, SIGNER, 1, Value.EMPTY));
  }

  /** Else one correct process could accept an entry that another one refuses. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 5, 8, 13, 32})
  void whatIsRememberedChangesNoResult(int leaves) {
    List<Value> hashes =
        IntStream.range(0, leaves).mapToObj(i -> HashTree.leaf(Value.ofWord(i))).toList();
    HashTree tree = new HashTree(hashes);
    Value valid =
        new Signatures(1, SIGNER, 1, Value.EMPTY).sign(Kind.REQUESTS, CLIENT, 0, tree.root());
    SignedTrees trees = fresh();
    Random random = new Random(leaves);
    int accepted = 0;
    int refused = 0;
    for (int i = 0; i < 500; i++) {
      int place = random.nextInt(leaves);
      byte[] path = tree.path(place).toBytes();
      int leaf = random.nextInt(4) == 0 ? random.nextInt(leaves) : place;
      if (random.nextInt(3) == 0) {
        path[random.nextInt(path.length)] ^= 1;
      }
      Value signature = random.nextInt(4) == 0 ? FOR_ALL : valid;
      RequestSignature signed =
          new RequestSignature(leaves, place, Value.EMPTY, signature, Value.of(path));

      boolean result = trees.contains(CLIENT, hashes.get(leaf), signed);

      assertThat(result).isEqualTo(fresh().contains(CLIENT, hashes.get(leaf), signed));
      accepted += result ? 1 : 0;
      refused += result ? 0 : 1;
    }
    assertThat(accepted).isPositive();
    assertThat(refused).isPositive();
  }
}
