package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.verbs.access.Revocation;

/**
 * Tests the steps of revoking an RDMA key. If the kernel refuses to release the key, the queue pair
 * is reset and the release is retried. If that fails too, the revocation must fail.
 */
class RevocationOrderTest {
  private final List<String> steps = new ArrayList<>();

  @Test
  void aKeyThatNothingHoldsGoesAlone() throws IOException {
    Revocation.of(() -> steps.add("give back"), () -> steps.add("reset"));
    assertThat(steps).containsExactly("give back");
  }

  @Test
  void aKeyThatIsHeldGoesAfterWhatHoldsIt() throws IOException {
    Revocation.of(this::giveBackAfterReset, () -> steps.add("reset"));
    assertThat(steps).containsExactly("refused", "reset", "give back");
  }

  /** What stays is told: the host may not acknowledge. */
  @Test
  void aKeyThatStaysIsToldAndSoIsAQueuePairThatDoes() {
    assertThatThrownBy(() -> Revocation.of(this::refuse, () -> steps.add("reset")))
        .isInstanceOf(IOException.class);
    assertThat(steps).containsExactly("refused", "reset", "refused");
    steps.clear();
    assertThatThrownBy(() -> Revocation.of(this::refuse, this::refuse))
        .isInstanceOf(IOException.class);
    assertThat(steps).containsExactly("refused", "refused");
  }

  @ParameterizedTest
  @EnumSource(Outcome.class)
  void theProbeEndsOnACardThatAcknowledgesEveryWrite(Outcome revocation) {
    Queue<Memory.Completion> writes = new ArrayDeque<>();
    InvocationHandler card =
        (proxy, write, arguments) -> writes.add((Memory.Completion) arguments[3]);
    Memory memory =
        (Memory)
            Proxy.newProxyInstance(
                Memory.class.getClassLoader(), new Class<?>[] {Memory.class}, card);
    Region region = Region.of(1, "owned", 1, 4_000, Permission.open(2), LegalChange.NEVER);
    CardProbe.Writers writers = new CardProbe.Writers(memory, region, new AtomicLong());
    writers.start();
    int inFlight = writes.size();
    writers.revocation = revocation;
    for (int i = 0; i < 2 * inFlight; i++) {
      writes.remove().completed(Outcome.ACK);
    }
    assertThat(writers.ended).isCompleted();
    assertThat(writers.violations).isEqualTo(revocation == Outcome.ACK ? inFlight : 0);
  }

  private void refuse() throws IOException {
    steps.add("refused");
    throw new IOException("it is held");
  }

  private void giveBackAfterReset() throws IOException {
    if (!steps.contains("reset")) {
      refuse();
    }
    steps.add("give back");
  }
}
