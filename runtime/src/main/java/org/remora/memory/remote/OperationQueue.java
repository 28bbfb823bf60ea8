package org.remora.memory.remote;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The bounded queue of a {@link RemoteMemory}: first the operations in flight on the connection,
 * then the operations that are not sent yet. The slots are reused. The queue runs no completion.
 */
final class OperationQueue {
  static final int OPERATIONS_MAX = 1 << 16;

  /** An operation that was in flight on a connection that broke. */
  record Unanswered(Operation.Kind kind, Object completion) {}

  private final Transport transport;
  private final int memory;
  private final long bytesMax;
  private final Ring<Operation> operations;

  /**
   * Operations on regions that are being defined. For the host a region is a number. If it refuses
   * the definition because it has another region of that number, they must not take effect there.
   */
  private final Ring<Operation> held;

  /** How many of the operations are in flight. */
  private int inFlight;

  /** How many of them have ended, but keep their slots because an older one has not. */
  private int overtaking;

  /** The bytes of the values that wait to be sent. */
  private long waitingBytes;

  private boolean overflowed;

  OperationQueue(Transport transport, int memory, long bytesMax) {
    this.transport = transport;
    this.memory = memory;
    this.bytesMax = bytesMax;
    operations = new Ring<>(transport::operation);
    held = new Ring<>(transport::operation);
  }

  /**
   * Adds an operation; null if it will never end.
   *
   * <p>If there is no room for its value, the operation keeps its place without it, and ends as
   * UNKNOWN when the host is reached. It must end: a caller may wait for it before its next
   * operation, and could not use this memory even long after the memory is back.
   *
   * @param waits whether it is held back until its region is {@linkplain #release released}
   */
  @Nullable Operation add(
      Operation.Kind kind, Region region, Object completion, @Nullable Value value, boolean waits) {
    if (count() >= OPERATIONS_MAX && overtaking > 0) {
      inFlight -= operations.removeIf(inFlight, each -> each.completion == null);
      overtaking = 0;
    }
    int bytes = value == null ? 0 : value.length();
    boolean fits =
        waitingBytes == 0 || bytes <= bytesMax - waitingBytes || kind == Operation.Kind.DEFINE;
    if (count() >= OPERATIONS_MAX || !fits) {
      if (!overflowed && transport.isWarningDue("queue of memory " + memory)) {
        overflowed = true;
        transport.error(
            ("process %s drops operations on memory %s: the queue for that memory is full,"
                    + " with %s operations")
                .formatted(transport.self(), memory, count()));
      }
      if (count() >= OPERATIONS_MAX) {
        return null; // as on a memory that does not answer
      }
    }
    Operation operation = (waits ? held : operations).addLast();
    operation.kind = kind;
    operation.region = region;
    operation.completion = completion;
    operation.dropped = !fits;
    if (fits) {
      operation.value = value;
      operation.waitingBytes = bytes;
      waitingBytes += bytes;
    }
    return operation;
  }

  private int count() {
    return operations.size() + held.size();
  }

  /** Appends the operations that were held back for a region. */
  void release(int region) {
    held.moveTo(operations, each -> Objects.requireNonNull(each.region).id() == region);
  }

  boolean hasUnsent() {
    return inFlight < operations.size();
  }

  /** The next operation to send, which is in flight from now on. */
  Operation takeUnsent() {
    Operation operation = operations.get(inFlight);
    if (operation.kind != Operation.Kind.DEFINE) { // a definition keeps its value until it ends
      waitingBytes -= operation.waitingBytes;
      operation.waitingBytes = 0;
    }
    inFlight++;
    return operation;
  }

  @Nullable Operation oldestInFlight() {
    return inFlight == 0 ? null : operations.get(0);
  }

  /** Clears an operation in flight. The next {@link #add} may reuse its slot. */
  void end(Operation operation) {
    waitingBytes -= operation.waitingBytes;
    operation.clear();
    overtaking++;
    // Where operations overtake each other, a slot is free once all before it have ended.
    while (inFlight > 0 && operations.get(0).completion == null) {
      operations.removeFirst();
      inFlight--;
      overtaking--;
    }
  }

  /**
   * Removes and returns the operations in flight on the previous connection, except definitions.
   */
  List<Unanswered> reconnected() {
    overtaking = 0;
    overflowed = false;
    List<Unanswered> unanswered = new ArrayList<>();
    List<Operation> again = new ArrayList<>();
    while (inFlight > 0) {
      Operation operation = operations.removeFirst();
      inFlight--;
      Object completion = operation.completion;
      if (completion != null && operation.kind == Operation.Kind.DEFINE) {
        // Defining a region twice does no harm, and the operations that are held depend on it. So
        // definitions are sent again, before all others.
        Operation copy = new Operation();
        copy.takeDefinition(operation);
        again.add(copy);
      } else if (completion != null) {
        unanswered.add(new Unanswered(operation.kind, completion));
      }
      operation.clear();
    }
    for (int i = again.size() - 1; i >= 0; i--) {
      operations.addFirst().takeDefinition(again.get(i));
    }
    return unanswered;
  }

  /**
   * Empties the queue for good. Returns the completions of the operations that were not held back.
   */
  List<Object> clear() {
    List<Object> completions = new ArrayList<>();
    while (operations.size() > 0) {
      Operation operation = operations.removeFirst();
      if (operation.completion != null) {
        completions.add(operation.completion);
      }
      operation.clear();
    }
    inFlight = 0;
    while (held.size() > 0) {
      held.removeFirst().clear();
    }
    return completions;
  }
}
