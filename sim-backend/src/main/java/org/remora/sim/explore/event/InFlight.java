package org.remora.sim.explore.event;

import java.util.List;
import org.remora.memory.Value;

/**
 * A request, answer or message in flight in the explorer (the model checker). Equal objects are
 * interchangeable.
 */
public sealed interface InFlight {
  /** The offset between the slots of a process's successive runs. */
  int SLOTS_PER_RUN = 256;

  /**
   * An operation that has not taken effect yet.
   *
   * @param process the process that submitted it
   * @param memory the memory that it goes to
   * @param slot distinguishes equal operations of the process in flight at this memory
   * @param operation the operation
   * @param past for a read, other results that it may have had before now; see {@code PastAnswers}
   */
  record Request(
      int process,
      int memory,
      int slot,
      MemoryOperation operation,
      List<MemoryOperation.Result> past)
      implements InFlight {
    /** A request without earlier results. */
    public Request(int process, int memory, int slot, MemoryOperation operation) {
      this(process, memory, slot, operation, List.of());
    }

    /** The request as it was submitted. */
    public Request submitted() {
      return past.isEmpty() ? this : new Request(process, memory, slot, operation);
    }

    /** The run of the process that submitted it, from 0. */
    public int run() {
      return slot / SLOTS_PER_RUN;
    }

    /** The same request to another memory. */
    public Request at(int other) {
      return new Request(process, other, slot, operation, past);
    }

    /** The answer that carries this result back to the process. */
    public Answer answer(MemoryOperation.Result result) {
      return new Answer(process, memory, slot, operation, result);
    }
  }

  /**
   * The answer to an operation that has taken effect.
   *
   * @param process the process that it goes to
   * @param memory the memory that it comes from
   * @param slot the slot of the request
   * @param operation the operation of the request
   * @param result the result
   */
  record Answer(
      int process, int memory, int slot, MemoryOperation operation, MemoryOperation.Result result)
      implements InFlight {
    /** The run of the process that it is for, from 0. */
    public int run() {
      return slot / SLOTS_PER_RUN;
    }

    /** The request that it answers. */
    public Request request() {
      return new Request(process, memory, slot, operation);
    }
  }

  /**
   * A message.
   *
   * @param from its sender
   * @param to its receiver
   * @param channel its channel
   * @param value its content
   */
  record Message(int from, int to, int channel, Value value) implements InFlight {}
}
