package org.remora.verbs;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.remora.memory.Outcome;
import org.remora.memory.remote.RemoteMemory;
import org.remora.verbs.access.RangeRead;

/**
 * Reports the reads and writes that have succeeded on one connection. If the host answers from its
 * disk, a result waits until the host has stored the registers that it shows ({@link HostJournal}).
 * One request to store registers is in flight at a time, so the results that arrive meanwhile share
 * the next forced write. Used on the event loop.
 *
 * <p>Safety: reads wait too. Their value may be of a write that is not stored yet, and a restart of
 * the host must not undo what a process has seen. ⊥ needs no wait: a register that was never
 * written stays so, and a torn one may read as its old value anyway.
 */
final class Results {
  private final RemoteMemory client;

  /**
   * The results with registers that no request has named yet, and the next register of the first.
   */
  private final ArrayDeque<VerbsOperation> unasked = new ArrayDeque<>();

  private int next;

  /** The results that the request in flight completes. */
  private final ArrayDeque<VerbsOperation> asked = new ArrayDeque<>();

  private boolean inFlight;

  Results(RemoteMemory client) {
    this.client = client;
  }

  /** Reports a result, now or when it is stored. */
  void add(VerbsOperation operation, boolean fromDisk) {
    if (fromDisk && !Objects.requireNonNull(operation.region).holdsHeartbeats()) {
      for (int i = 0; i < operation.count; i++) {
        if (operation.shows(i)) {
          unasked.add(operation);
          return;
        }
      }
    }
    report(operation);
  }

  /** Whether {@link #request} should be called. */
  boolean isDue() {
    return !inFlight && !unasked.isEmpty();
  }

  /** Writes the next request to the host. */
  ByteBuffer request(ByteBuffer out) {
    inFlight = true;
    out.clear().put(HostMessages.STORE);
    for (int named = 0; named < HostMessages.STORED_MAX && !unasked.isEmpty(); ) {
      VerbsOperation operation = unasked.element();
      if (operation.shows(next)) {
        out.putInt(Objects.requireNonNull(operation.region).id()).putInt(operation.register + next);
        named++;
      }
      if (++next == operation.count) {
        next = 0;
        asked.add(unasked.remove());
      }
    }
    return out.flip();
  }

  /** Called with the host's answer. Reports the results until the connection {@code isOver}. */
  void stored(BooleanSupplier isOver) {
    while (!asked.isEmpty() && !isOver.getAsBoolean()) {
      report(asked.remove());
    }
    inFlight = false;
  }

  private void report(VerbsOperation operation) {
    RangeRead read = operation.read;
    client.ended(operation, Outcome.ACK, read.takeValue(), read.takeValues(), operation.before, "");
  }
}
