package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;

/** How the sender packs items that wait for others. */
class SenderTest {
  private final TestClock clock = new TestClock();
  private final TestLog log = new TestLog(false, clock);

  /** Its periodic wake-up comes after the test's limit, so it cannot hide a missing one. */
  private final Sender sender =
      new Sender(clock, () -> new Stamp(1, 0, false), TimeUnit.HOURS.toNanos(1));

  @Test
  void aLoneItemWaitsForOthersAndThenGoesAlone() {
    sender.start(log.add(1, new OneItemDone()));
    for (int i = 0; i < 5; i++) {
      Gathering item = new Gathering(ByteString.copyFromUtf8("" + i), new CompletableFuture<>());
      sender.submit(item);
      clock.await(item.answer());
      long due = i * Sender.GATHER_NANOS;
      assertThat(clock.nanos()).isBetween(due, due + TestLog.ROUND_NANOS);
    }
    assertThat(log.decided).hasSize(5);
  }

  private static final class OneItemDone implements StateMachine {
    @Override
    public Value apply(long index, Value command) {
      return new Outcome(Code.DONE, 1).encode();
    }

    @Override
    public Value query(Value question) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Value snapshot() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void restore(Value snapshot) {
      throw new UnsupportedOperationException();
    }
  }

  private record Gathering(ByteString item, CompletableFuture<Void> answer) implements Submission {
    @Override
    public boolean isAnswered() {
      return answer.isDone();
    }

    @Override
    public Object stream() {
      return "stream";
    }

    @Override
    public boolean gathers() {
      return true;
    }

    @Override
    public void applied() {
      answer.complete(null);
    }

    @Override
    public void refused(Code code) {
      failed(code.name());
    }

    @Override
    public void failed(String cause) {
      answer.completeExceptionally(new AssertionError(cause));
    }
  }
}
