package org.remora.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AwaitTest {
  private final AtomicInteger attempts = new AtomicInteger();

  private int failTwice() throws IOException {
    if (attempts.incrementAndGet() <= 2) {
      throw new IOException("refused");
    }
    return attempts.get();
  }

  @Test
  void returnsTheFirstExpectedState() {
    assertThat(await("five").ignoring(IOException.class).until(this::failTwice, n -> n >= 5))
        .isEqualTo(5);
  }

  @Test
  void aTimeoutNamesTheConditionAndTheLastState() {
    Await wait = await("a leader").within(Duration.ofMillis(5)).showing(() -> "the log");
    assertThatThrownBy(() -> wait.until(() -> "follows", "leads"::equals))
        .hasMessage("waited 5 ms for a leader; last seen: follows\nthe log");
  }

  @Test
  void anIgnoredExceptionIsTheCauseOfATimeout() {
    Await wait = await("an answer").within(Duration.ZERO).ignoring(IOException.class);
    assertThatThrownBy(() -> wait.untilReturns(this::failTwice)).hasRootCauseMessage("refused");
  }

  @Test
  void anyOtherExceptionFailsAtOnce() {
    assertThatThrownBy(() -> await("an answer").untilReturns(this::failTwice))
        .hasMessageContaining("an answer")
        .hasRootCauseMessage("refused");
    assertThat(attempts).hasValue(1);
  }

  @Test
  void anInterruptEndsTheWaitAndStays() {
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> await("nothing").until(() -> false))
        .hasMessage("interrupted while waiting for nothing");
    assertThat(Thread.interrupted()).isTrue();
  }
}
