package org.remora.byzantine.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Value;

/** Tests {@link CommitVotes} alone. */
class CommitVotesTest {
  private final Rig rig = new Rig();
  private final List<Node> decided = new ArrayList<>();
  private long awaited;
  private final CommitVotes votes =
      new CommitVotes(rig.context(1), rig.history, decided::add, index -> awaited = index);
  private final Node first = rig.history.extend(rig.history.root(), Value.of("first"));

  @Test
  void twoReportsDecideTheirCommonPrefix() {
    Node second = rig.history.extend(first, Value.of("second"));
    votes.add(2, 2, second.hash);
    assertThat(decided).isEmpty();
    votes.add(3, 1, first.hash);
    assertThat(decided).containsExactly(first);
  }

  @Test
  void aHistoryThatIsNotHeldIsAwaitedAndDecidedOnArrival() {
    Value hash = History.hash(first.hash, Value.of("second"));
    votes.add(2, 2, hash);
    votes.add(3, 2, hash);
    assertThat(decided).isEmpty();
    assertThat(awaited).isEqualTo(2);
    Node second = rig.history.extend(first, Value.of("second"));
    votes.count();
    assertThat(decided).containsExactly(second);
  }
}
