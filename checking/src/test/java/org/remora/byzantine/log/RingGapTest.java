package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;

/**
 * A leader must not decide an entry after one that is missing in its rings, even if a later epoch
 * has decided the missing one. A reader stops at that gap, so the later epoch may lack the entry.
 */
class RingGapTest {
  /** Entry 1 reaches memory 1 only. Entry 2 reaches the others, and memory 1 late. */
  private static final class Gap implements Delays.Script {
    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      return epoch == 1
          && !Scene.isMark(register)
          && (RingEntry.decode(value).index() == 1) == (memory != 1);
    }

    @Override
    public boolean delaysWish(int memory, long epoch) {
      return memory == 1 && epoch > 1;
    }
  }

  private final List<Message> proposals = new ArrayList<>();
  private Scene scene;

  /** Only the liar, replica 3, gets entry 1. The old leader hears nothing but that decision. */
  private Message sent(int from, int to, Message message, Runnable send) {
    if (from == 1 && message.kind() == Kind.PROPOSE) {
      proposals.add(message);
      return to == 3 && message.index() == 1 ? message : null;
    } else if (from == 3 && message.kind() == Kind.INPUT && message.epoch() == 2) {
      return withTheFirstEntry(EpochReport.decode(message.body(), 3).get(0).certificate());
    }
    boolean isNews = (message.kind() == Kind.WISH ? message.epoch() : message.index()) > 1;
    return to == 1 && from != 1 && isNews ? null : message;
  }

  private Message withTheFirstEntry(Certificate certificate) {
    Message first = proposals.get(0);
    LogHead head = new LogHead(1, 1, History.hash(first.hash(), first.body()));
    Proofs liar = scene.replica(3).core.context.proofs();
    EpochReport report = liar.report(3, 2, certificate, head, first.signature(), Value.EMPTY);
    return Message.of(Kind.INPUT, 2, EpochReport.encode(List.of(report)));
  }

  private static Scene run(ByzantineLogRules rules) {
    RingGapTest script = new RingGapTest();
    Scene scene = new Scene(Scene.PATIENT, new Gap(), script::sent, rules);
    script.scene = scene;
    scene.pass(100);
    for (String command : List.of("first", "second")) {
      scene.append(1, command);
      scene.pass(3);
    }
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    scene.pass(30);
    scene.append(2, "other");
    scene.pass(20);
    scene.processes.get(0).releaseWrites(1);
    scene.pass(5);
    assertThat(scene.decided(1, 1)).isEqualTo(scene.decided(2, 1)).isNotEqualTo(Value.BOTTOM);
    assertThat(scene.decided(2, 2)).isNotEqualTo(Value.BOTTOM);
    return scene;
  }

  @Test
  void theOldLeaderWaits() {
    assertThat(run(ByzantineLogRules.KEPT).decided(1, 2)).isEqualTo(Value.BOTTOM);
  }

  @Test
  void elseItDecidesAnotherEntryThanTheNewOne() {
    Scene scene = run(BrokenRule.DECIDE_PAST_A_GAP.rules());
    assertThat(scene.decided(1, 2)).isNotIn(Value.BOTTOM, scene.decided(2, 2));
    assertThat(scene.model.rejected).startsWith("a replica applies");
  }
}
