package org.remora.verbs;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.remora.memory.Outcome;
import org.remora.memory.remote.RemoteMemory;
import org.remora.verbs.access.RangeRead;

/**
 * Reports the reads and writes that have succeeded on one connection. If the host answers from its
 * disk, a result waits until the host has stored the registers that it shows ({@link HostJournal}).
 * A write usually carries its notice. All other registers are named afterwards. Used on the event
 * loop.
 *
 * <p>Safety: reads wait too, unless their values have their stamps. A value may be of a write that
 * is not stored yet, and a restart of the host must not undo what a process has seen. ⊥ needs no
 * wait: a register that was never written stays so, and a torn one may read as its old value
 * anyway.
 *
 * <p>Notices are numbered from 1.
 */
final class Results {
  /** Puts a register into the next notice. */
  @FunctionalInterface
  interface Namer {
    void name(int region, int register) throws IOException;
  }

  private final RemoteMemory client;

  /**
   * The results with registers that no notice has named yet, and the next register of the first.
   */
  private final ArrayDeque<VerbsOperation> unnamed = new ArrayDeque<>();

  private int next;

  /** The results that wait for the answer to their last notice. */
  private List<VerbsOperation> named = new ArrayList<>();

  /** How many notices may be unanswered. */
  private int window;

  private long stampKey;

  // The last notice that was sent, that was answered, and that used an earlier queue pair.
  private long sent;
  private long stored;
  private long lost;

  private final LastWrites lastWrites = new LastWrites();

  Results(RemoteMemory client) {
    this.client = client;
  }

  /**
   * Called when the host takes notices on a new queue pair. It answers none of the earlier ones any
   * more, so their registers are named again.
   */
  void opened(HostMessages.Storage storage) {
    window = storage.notices();
    stampKey = storage.start();
    stored = sent;
    lost = sent;
    next = 0;
    for (int i = named.size() - 1; i >= 0; i--) {
      unnamed.addFirst(named.get(i));
    }
    named.clear();
    lastWrites.clear();
  }

  private boolean hasRoom() {
    return sent - stored < window;
  }

  /**
   * Called before a write is posted. Returns whether it must carry a notice. If there is no room
   * for one, the write does not wait, because heartbeats would wait behind it.
   */
  boolean notices(VerbsOperation write, Geometry geometry) {
    if (!geometry.allows(Geometry.NOTICES) || holdsHeartbeats(write)) {
      return false;
    }
    write.notice = lastWrites.noticeOfSame(write, geometry);
    if (write.notice != 0) {
      return false;
    }
    write.notice = unnamed.isEmpty() && hasRoom() ? ++sent : 0;
    lastWrites.put(write, geometry);
    return write.notice != 0;
  }

  /** Reports a result, now or when it is stored. */
  void add(VerbsOperation operation, boolean fromDisk) {
    if (operation.notice > stored) {
      named.add(operation);
    } else if (fromDisk && operation.notice <= lost && showsAny(operation)) {
      unnamed.add(operation);
    } else {
      report(operation);
    }
  }

  private boolean showsAny(VerbsOperation operation) {
    for (int i = 0; i < operation.count && !holdsHeartbeats(operation); i++) {
      if (operation.shows(i, stampKey)) {
        return true;
      }
    }
    return false;
  }

  private static boolean holdsHeartbeats(VerbsOperation operation) {
    return Objects.requireNonNull(operation.region).holdsHeartbeats();
  }

  /** Whether {@link #name} should be called. */
  boolean isDue() {
    return !unnamed.isEmpty() && hasRoom();
  }

  /** Whether a notice is unanswered. */
  boolean isWaiting() {
    return sent > stored;
  }

  /** Fills the next notice with one register. */
  void name(Namer namer) throws IOException {
    sent++;
    for (boolean isFilled = false; !unnamed.isEmpty(); ) {
      VerbsOperation operation = unnamed.element();
      if (operation.shows(next, stampKey)) {
        if (isFilled) {
          return;
        }
        isFilled = true;
        namer.name(Objects.requireNonNull(operation.region).id(), operation.register + next);
      }
      if (++next == operation.count) {
        next = 0;
        operation.notice = sent;
        named.add(unnamed.remove());
      }
    }
  }

  /** How many more notices an answer confirms, given its count for the queue pair. */
  int newIn(int count) {
    return count - (int) (stored - lost);
  }

  /** Whether so many notices are unanswered, and at least one. */
  boolean awaits(int notices) {
    return notices > 0 && notices <= sent - stored;
  }

  /** Takes the answer to so many notices. Reports results until the connection {@code isOver}. */
  void stored(int notices, BooleanSupplier isOver) {
    stored += notices;
    long durable = stored;
    List<VerbsOperation> all = named;
    named = new ArrayList<>();
    for (VerbsOperation operation : all) {
      if (operation.notice > durable) {
        named.add(operation);
      } else if (!isOver.getAsBoolean()) {
        report(operation);
      }
    }
  }

  private void report(VerbsOperation operation) {
    RangeRead read = operation.read;
    client.ended(operation, Outcome.ACK, read.takeValue(), read.takeValues(), operation.before, "");
  }
}
