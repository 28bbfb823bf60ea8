package org.remora.crash.log;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;

/**
 * The part of an application that a log replicates. Every replica applies the same commands in the
 * same order, so the state machine must be deterministic: the same commands give the same states
 * and results everywhere.
 *
 * <p>The methods are called on the process's event loop, one at a time, and block everything else
 * there while they run. If a method throws, the process and the other replicas keep running.
 *
 * <p>A state machine that only wraps another one, say to trace it, must forward every method.
 *
 * <p><b>On both logs:</b>
 *
 * <ul>
 *   <li>An exception from {@link #apply} is the command's result. Every replica must throw the same
 *       exception, and must do so before the command changes any state. Errors such as {@link
 *       StackOverflowError} and {@link AssertionError} count as exceptions, except for the errors
 *       in the next item.
 *   <li>This replica stops if {@code apply} throws a {@link LinkageError}, or a {@link
 *       VirtualMachineError} other than a stack overflow, such as {@link OutOfMemoryError}. It also
 *       stops if {@link #restore} throws anything. After such a failure, the state machine's state
 *       is unknown.
 *   <li>An exception from {@link #query} fails that one read.
 * </ul>
 *
 * <p><b>On the log that tolerates crashes:</b>
 *
 * <ul>
 *   <li>If a command fails at one replica and succeeds at another, the minority stops and keeps its
 *       store. Replicas that differ answer nothing until a majority of the members agrees with
 *       them. For a {@link org.remora.crash.log.CheckedMachine}, results and states are compared
 *       too.
 *   <li>An exception from {@link #snapshot} or {@link #capture} means that this replica cannot send
 *       a snapshot to a lagging replica. The lagging replica receives the exception as the reason
 *       for the failure.
 * </ul>
 *
 * <p><b>On the Byzantine log</b>, and under PBFT and Hybster:
 *
 * <ul>
 *   <li>Commands and questions may come from liars, with any bytes. Check each one before acting on
 *       it, and limit the memory and the depth of recursion that it can demand. {@link
 *       #apply(Origin, long, Value)} gets its authenticated sender.
 *   <li>Equal states must give equal bytes and equal parts in {@link #capture}, and equal answers
 *       in {@code query}. They must not depend on the order of a hash table or on a clock. A
 *       replica stops if its state or its results differ from a checkpoint that the others signed.
 *   <li>This replica stops if {@code capture} throws. A replica of the Byzantine log with an
 *       archive takes the parts on another thread. All others take them at once, on the event loop.
 * </ul>
 */
public interface StateMachine {
  /**
   * Applies a command.
   *
   * @param index the index of its entry in the log; several commands may share one
   * @param command as it was appended
   * @return the result for the caller that appended the command; not ⊥. An exception reaches that
   *     caller as {@link CommandFailedException}, with its class and message
   */
  Value apply(long index, Value command);

  /**
   * Applies a command whose sender matters. The logs call only this method; by default it calls
   * {@link #apply(long, Value)}.
   *
   * @param origin the sender, equal at all replicas
   * @param index as for {@link #apply(long, Value)}
   * @param command as it was appended
   * @return as {@link #apply(long, Value)}
   */
  default Value apply(Origin origin, long index, Value command) {
    return apply(index, command);
  }

  /**
   * Answers a question without changing anything.
   *
   * @return the answer; not ⊥
   */
  Value query(Value question);

  /** The whole state, in bytes that {@link #restore} understands; not ⊥. */
  Value snapshot();

  /** Replaces the state by a {@link #snapshot} of this or another replica. */
  void restore(Value snapshot);

  /**
   * The whole state as it is now, in parts, of any total size. They go to a replica that is behind,
   * to this replica's own disk, and into backups. Another thread may take them, later and one after
   * the other, while further commands are applied here. So they must come from a copy, or from
   * something that does not change.
   *
   * <p>By default there is one part, {@link #snapshot}, made at once. Override this method and
   * {@link #restore(Iterator)} if that takes longer than a leader may be silent, or if the state
   * can grow beyond 2 GiB. Parts of about 1 MiB are a good size.
   */
  default Iterator<Value> capture() {
    return List.of(snapshot()).iterator();
  }

  /**
   * Replaces the state by a {@linkplain #capture captured} one, which has at least one part. By
   * default, the bytes of all parts together must be a {@link #snapshot}.
   */
  default void restore(Iterator<Value> parts) {
    List<Value> all = new ArrayList<>();
    parts.forEachRemaining(all::add);
    restore(Parts.joinIfSeveral(all));
  }

  /**
   * About how many bytes of results the crash log may keep for clients that could repeat a command;
   * unlimited by default. The number must follow from the state alone.
   *
   * <p>Beyond that the log drops the results of the sessions that were used longest ago, and a
   * repeat of their commands fails with a {@link SessionEndedException}. It keeps 8 MiB in any
   * case, and besides that the results of the last command's session. No session has more than 8
   * MiB, unless that is one result.
   */
  default long keptResultBytesMax() {
    return Long.MAX_VALUE;
  }

  /**
   * An optional ability, such as {@link CheckedMachine}. A machine has those that it implements.
   * They are asked for at the start, on any thread, and must not change.
   *
   * <p>The log calls the result directly, also to restore the state. So a wrapper that changes
   * commands or adds to snapshots must not forward this method. A member refuses to start with a
   * wrapper that forwards it but not all other methods, or that hides a typed service.
   *
   * @param kind the interface of the ability
   * @return empty if this machine lacks it
   */
  default <T> Optional<T> feature(Class<T> kind) {
    return kind.isInstance(this) ? Optional.of(kind.cast(this)) : Optional.empty();
  }
}
