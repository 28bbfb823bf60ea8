package org.remora.byzantine.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.log.internal.PausingMachine;
import org.remora.memory.Archive;

/** Holds the questions for a {@link PausingMachine} while it pauses. Other machines never pause. */
public final class MachinePauses {
  /** A further question blocks the event loop, and so stops its caller. */
  private static final int HELD_MAX = 1 << 16;

  private record Held(CompletableFuture<?> answer, Runnable ask) {}

  private final @Nullable PausingMachine machine;
  private final List<Held> held = new ArrayList<>();

  MachinePauses(StateMachine machine) {
    this.machine = machine instanceof PausingMachine pausing ? pausing : null;
  }

  /** As {@link PausingMachine#allowPauses}. */
  public void allow(Archive archive, Runnable ended) {
    if (machine != null) {
      machine.allowPauses(archive, ended);
    }
  }

  /** As {@link PausingMachine#isPaused}. */
  public boolean isPaused() {
    return machine != null && machine.isPaused();
  }

  /** Whether the last state has needed a pause. */
  public boolean isLarge() {
    return machine != null && machine.pausedBytes() > 0;
  }

  /** As {@link PausingMachine#awaitPause}. */
  public void await() {
    if (machine != null) {
      machine.awaitPause();
    }
  }

  /** Puts a question off until {@link #answerHeld}; false if it is to be asked now. */
  boolean holds(CompletableFuture<?> answer, Runnable ask) {
    return isPaused() && held.size() < HELD_MAX && held.add(new Held(answer, ask));
  }

  /** The pause has ended. */
  public void answerHeld() {
    take().forEach(each -> each.ask.run());
  }

  /** The replica has stopped. */
  public void failHeld(Throwable why) {
    take().forEach(each -> each.answer.completeExceptionally(why));
  }

  private List<Held> take() {
    List<Held> all = List.copyOf(held);
    held.clear();
    return all;
  }
}
