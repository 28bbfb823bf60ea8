package org.remora.coordination.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

class QuotasTest {
  private static final String STATS = "/zookeeper/quota/a/zookeeper_stats";

  private Node root = Tree.empty();

  private void create(String path, String data) {
    Transaction transaction = new Transaction(root, 1, 1, 0, List.of(), true);
    transaction.create(new Write(Ops.CREATE, path, Value.of(data), Access.OPEN, 0, 0));
    root = transaction.root();
  }

  private void set(String path, String data) {
    Transaction transaction = new Transaction(root, 1, 1, 0, List.of(), true);
    transaction.setData(path, Value.of(data), -1);
    root = transaction.root();
  }

  private void delete(String path) {
    Transaction transaction = new Transaction(root, 1, 1, 0, List.of(), true);
    transaction.delete(path, -1);
    root = transaction.root();
  }

  private void limit(String limits) {
    create("/zookeeper/quota/a", "");
    create("/zookeeper/quota/a/zookeeper_limits", limits);
    create(STATS, "count=0,bytes=0");
  }

  private String counted() {
    return Tree.get(root, STATS).data().asText();
  }

  @Test
  void whatIsThereAndWhatComesIsCounted() {
    create("/a", "123");
    create("/a/b", "4");
    create("/other", "5");
    limit("count=-1,bytes=-1");
    assertThat(counted()).isEqualTo("count=2,bytes=4");
    create("/a/c", "67");
    set("/a", "");
    delete("/a/b");
    create("/ab", "no child of a");
    assertThat(counted()).isEqualTo("count=2,bytes=2");
    assertThat(Tree.get(root, STATS).version()).isZero();
  }

  @Test
  void onlyHardLimitsRefuse() {
    create("/a", "");
    limit("count=1,bytes=1=;byteHardLimit=5;countHardLimit=3");
    create("/a/b", "123");
    assertThatThrownBy(() -> create("/a/c", "456")).isInstanceOf(Refusal.class);
    create("/a/c", "45");
    assertThatThrownBy(() -> set("/a/c", "456")).isInstanceOf(Refusal.class);
    assertThatThrownBy(() -> create("/a/d", "")).isInstanceOf(Refusal.class);
    assertThat(counted()).isEqualTo("count=3,bytes=5");
    set("/a/b", "");
    set("/a/c", "12345");
    create("/other", "free of it");
  }

  @Test
  void countingStepByStepGivesWhatCountingAllGives() {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    create("/a", "");
    limit("nonsense=,=;;7");
    for (int i = 0; i < 500; i++) {
      String path = "/a" + "/b".repeat(random.nextInt(4));
      try {
        switch (random.nextInt(3)) {
          case 0 -> create(path, "x".repeat(random.nextInt(9)));
          case 1 -> set(path, "x".repeat(random.nextInt(9)));
          default -> delete(path + "/b");
        }
      } catch (Refusal noNode) {
        // as good as nothing
      }
      assertThat(Tree.get(Quotas.recount(root), STATS).data())
          .as("seed " + seed)
          .isEqualTo(Tree.get(root, STATS).data());
    }
  }
}
