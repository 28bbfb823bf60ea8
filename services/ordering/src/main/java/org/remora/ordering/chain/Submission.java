package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Refusal;

/** An item on its way into the log. After {@link Sender#submit}, only the worker uses it. */
interface Submission {
  /** The encoded item. It may change only in {@link #prepare} and {@link #refused}. */
  ByteString item();

  /** Whether its caller has an answer. The sender then drops it. */
  boolean isAnswered();

  /** Submissions with the same stream take effect in the order in which they were submitted. */
  Object stream();

  /** Whether another orderer is likely to order the same envelope, so that this one should wait. */
  default boolean yields() {
    return false;
  }

  /** Whether it should wait briefly for others that can share its command. */
  default boolean gathers() {
    return false;
  }

  /** Whether it must stay in the queue, because this orderer's disk is behind. */
  default boolean mustWait() {
    return false;
  }

  /** Called each time before its first byte is sent, and while it yields. It may answer. */
  default void prepare() {}

  /** It has taken effect. */
  void applied();

  /** It has had no effect. The sender sends it again unless it is answered now. */
  void refused(Code code);

  /** It may or may not take effect. */
  void failed(String cause);

  /**
   * An item that belongs to no stream: a join, a leave or an introduction.
   *
   * @param answer the log's decision. It fails with a {@link Refusal} if that is unknown
   */
  record Single(ByteString item, CompletableFuture<Code> answer) implements Submission {
    @Override
    public boolean isAnswered() {
      return answer.isDone();
    }

    @Override
    public Object stream() {
      return this;
    }

    @Override
    public void applied() {
      answer.complete(Code.DONE);
    }

    @Override
    public void refused(Code code) {
      answer.complete(code);
    }

    @Override
    public void failed(String cause) {
      answer.completeExceptionally(Refusal.unavailable(cause));
    }
  }
}
