package org.remora.byzantine.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Holds the questions for a state machine while it pauses. */
public final class HeldQuestions {
  /** A further question blocks the event loop, and so stops its caller. */
  private static final int HELD_MAX = 1 << 16;

  private record Held(CompletableFuture<?> answer, Runnable ask) {}

  private final List<Held> held = new ArrayList<>();

  /** Puts a question off until {@link #answerAll}; false if it is to be asked now. */
  boolean add(CompletableFuture<?> answer, Runnable ask) {
    return held.size() < HELD_MAX && held.add(new Held(answer, ask));
  }

  /** The pause has ended. */
  public void answerAll() {
    take().forEach(each -> each.ask.run());
  }

  /** The replica has stopped. */
  public void failAll(Throwable why) {
    take().forEach(each -> each.answer.completeExceptionally(why));
  }

  private List<Held> take() {
    List<Held> all = List.copyOf(held);
    held.clear();
    return all;
  }
}
