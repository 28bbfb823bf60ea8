package org.remora.byzantine.pbft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.pbft.PbftViewChange.Beginning;
import org.remora.byzantine.pbft.PbftViewChange.Known;
import org.remora.byzantine.pbft.PbftViewChange.Signed;
import org.remora.memory.Value;

/** Tests which batches a new PBFT view takes over from earlier views, with four replicas. */
class ViewChangeTest {
  private static final Value NONE = Statement.digest(Value.EMPTY);
  private static final Value A = Statement.digest(Value.of("a"));
  private static final Value B = Statement.digest(Value.of("b"));
  private static final Known NOTHING = new Known(-1, Value.EMPTY, Map.of());

  private static Known prepared(long view, Value digest) {
    return new Known(view, digest, Map.of(digest, view));
  }

  /** What each process knows about indexes 1, 2, … */
  private static PbftViewChange change(Known... known) {
    TreeMap<Long, Known> slots = new TreeMap<>();
    for (int i = 0; i < known.length; i++) {
      slots.put(1L + i, known[i]);
    }
    return new PbftViewChange(Value.EMPTY, slots);
  }

  private static @Nullable Beginning beginning(PbftRules rules, PbftViewChange... changes) {
    return PbftViewChange.beginning(List.of(changes), 0, 3, 1, NONE, rules);
  }

  private static List<Value> digests(PbftViewChange... changes) {
    Beginning beginning = beginning(PbftRules.KEPT, changes);
    return beginning == null ? List.of() : beginning.digests();
  }

  /** In view 1 nobody has prepared the batch A of view 0, so B could be committed there. */
  @Test
  void theBatchOfTheHighestViewIsTakenNotTheFirst() {
    Known both = new Known(1, B, Map.of(A, 0L, B, 1L));
    PbftViewChange old = change(new Known(0, A, Map.of(A, 0L)));
    assertThat(digests(old, change(both), change(both))).containsExactly(B);
    assertThat(digests(change(both), old, change(both))).containsExactly(B);
  }

  @Test
  void aGapGetsTheEmptyBatch() {
    PbftViewChange change = change(NOTHING, prepared(0, A));
    assertThat(digests(change, change, change)).containsExactly(NONE, A);
  }

  @Test
  void indexesAfterTheLastBatchStayFree() {
    PbftViewChange change = change(prepared(0, A), NOTHING, NOTHING);
    assertThat(digests(change, change, change)).containsExactly(A);
  }

  /** In view 1 the empty batch filled a gap, and a replica may have executed it. */
  @Test
  void anEmptyBatchThatWasPreparedKeepsItsIndex() {
    PbftViewChange change = change(prepared(0, A), prepared(1, NONE), NOTHING);
    assertThat(digests(change, change, change)).containsExactly(A, NONE);
  }

  /** The second process alone claims a batch of a high view. */
  @Test
  void anInventedBatchIsNotTaken() {
    PbftViewChange honest = change(prepared(0, A));
    PbftViewChange liar = change(prepared(9, B));
    assertThat(beginning(PbftRules.KEPT, honest, liar, honest)).isNull();
    assertThat(digests(honest, liar, honest, honest)).containsExactly(A);
    PbftRules credulous =
        new PbftRules() {
          @Override
          boolean checksClaims() {
            return false;
          }
        };
    Beginning wrong = beginning(credulous, honest, liar, honest);
    assertThat(wrong).isNotNull();
    assertThat(wrong.digests()).containsExactly(B);
  }

  @Test
  void aViewChangeIsReadAsItWasWritten() {
    PbftViewChange change = change(new Known(3, B, Map.of(A, 0L, B, 3L)), NOTHING);
    assertThat(PbftViewChange.decode(change.encode())).isEqualTo(change);
    byte[] bytes = change.encode().toBytes();
    for (int length = 0; length < bytes.length; length++) {
      // Any prefix is safe to read. Some end between two indexes, and are valid.
      PbftViewChange cut = PbftViewChange.decode(Value.of(bytes).slice(0, length));
      assertThat(cut).isNotEqualTo(change);
    }
  }

  @Test
  void aProcessCountsOnce() {
    Signed signed = new Signed(change().encode(), Value.of("signature"));
    Value one = PbftViewChange.encodeAll(Map.of(2, signed));
    assertThat(PbftViewChange.decodeAll(one, 4)).isEqualTo(Map.of(2, signed));
    List<Byte> twice = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      for (byte each : one.toBytes()) {
        twice.add(each);
      }
    }
    byte[] bytes = new byte[twice.size()];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = twice.get(i);
    }
    assertThat(PbftViewChange.decodeAll(Value.of(bytes), 4)).isNull();
  }
}
