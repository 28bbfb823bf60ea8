package org.remora.log.internal;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.Memory;
import org.remora.memory.internal.ForwardingMemory;

/**
 * The client of one incarnation of a memory, which checks after each new connection that the memory
 * has not gone back to an older copy. Each log supplies its own evidence.
 *
 * <p>Answers are held back during the check, and then reported as UNKNOWN. They are not part of the
 * evidence yet, so a second rollback during the check could undo them unnoticed.
 */
public abstract class RollbackWatch extends ForwardingMemory {
  /** Further answers are dropped, as by a client whose memory is silent. */
  private static final int HELD_MAX = 65_536;

  private final List<Runnable> held = new ArrayList<>();

  /** The last connection whose check has ended, and the last whose check began; 0 for none. */
  private long trusted;

  private long examined;

  /** Watches a client. */
  protected RollbackWatch(Memory memory) {
    super(memory);
  }

  /** Begins the check of a connection; false if it needs none. */
  protected abstract boolean examine(long connection);

  /** Whether answers of the present connection may be reported. Begins the check if that is due. */
  public final boolean isTrusted() {
    long connection = memory.connection();
    if (connection != trusted && connection != examined) {
      examined = connection;
      if (!examine(connection)) {
        trusted = connection;
      }
    }
    return connection == trusted;
  }

  /** Keeps the report of an unknown outcome until {@link #release}. */
  protected final void hold(Runnable answer) {
    if (held.size() < HELD_MAX) {
      held.add(answer);
    }
  }

  /** Ends the check that began last, and reports the held answers. */
  protected final void release() {
    trusted = examined;
    List<Runnable> answers = List.copyOf(held);
    held.clear();
    answers.forEach(Runnable::run);
  }
}
