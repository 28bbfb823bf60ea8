package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Costs;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

class OperationGateTest {
  private static final Region SLOTS =
      Region.of(1, "slots", 4, 16, Permission.open(1), LegalChange.NEVER);
  private static final Region WORDS =
      Region.ofWords(2, "words", 4, Permission.open(1), LegalChange.NEVER);
  private static final Region FENCED = Region.fenced(3, "fenced", 3, 1, 1, 16);
  private static final Object COMPLETION = new Object();
  private static final Costs NOTHING = new CostCounter().sum();

  private final CostCounter costs = new CostCounter();
  private final OperationGate gate = new OperationGate(costs);

  private List<Boolean> oneOfEach() {
    return List.of(
        gate.admitsRead(SLOTS, 0, 4, COMPLETION),
        gate.admitsWrite(SLOTS, 3, Value.of("red"), COMPLETION),
        gate.admitsSwap(WORDS, 0, COMPLETION),
        gate.admitsChange(COMPLETION),
        gate.admitsWish(FENCED, COMPLETION));
  }

  @Test
  void countsEachAdmittedOperationOnce() {
    assertThat(oneOfEach()).containsOnly(true);
    assertThat(costs.sum()).isEqualTo(new Costs(1, 1, 1, 2, 0, 0, 0, 3));
  }

  @Test
  void admitsAndCountsNothingAfterTheProcessStopped() {
    gate.stop();
    assertThat(oneOfEach()).containsOnly(false);
    assertThat(costs.sum()).isEqualTo(NOTHING);
  }

  @Test
  void rejectsWrongArgumentsUncountedAlsoAfterTheProcessStopped() {
    rejectsWrongArguments();
    gate.stop();
    rejectsWrongArguments();
    assertThat(costs.sum()).isEqualTo(NOTHING);
  }

  private void rejectsWrongArguments() {
    assertThatThrownBy(() -> gate.admitsRead(SLOTS, 1, 4, COMPLETION))
        .isInstanceOf(IndexOutOfBoundsException.class);
    assertThatThrownBy(() -> gate.admitsWrite(SLOTS, 4, Value.EMPTY, COMPLETION))
        .isInstanceOf(IndexOutOfBoundsException.class);
    assertThatThrownBy(() -> gate.admitsWrite(SLOTS, 0, Value.of(new byte[17]), COMPLETION))
        .hasMessageContaining("does not fit");
    assertThatThrownBy(() -> gate.admitsSwap(WORDS, 4, COMPLETION))
        .isInstanceOf(IndexOutOfBoundsException.class);
    assertThatThrownBy(() -> gate.admitsSwap(SLOTS, 0, COMPLETION))
        .hasMessageContaining("not 8-byte words");
    assertThatThrownBy(() -> gate.admitsWish(SLOTS, COMPLETION))
        .hasMessageContaining("LegalChange.Fenced");
  }
}
