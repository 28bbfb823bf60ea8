package org.remora.crash.log;

import java.util.Collections;
import java.util.Iterator;
import java.util.SortedMap;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * A state machine that the logs check for determinism. Equal states must give equal parts in {@link
 * #capture}. The machine of a typed service is one.
 *
 * <ul>
 *   <li>Replicas compare their results, and their states at agreed entries. A replica that differs
 *       stops, and keeps its store.
 *   <li>Unless the machine {@link #hasStableReplay}, a store has the outcome of each entry. A
 *       replay that gives another one stops before the replica serves. The store also gets a state
 *       with its first command, and at each clean stop.
 * </ul>
 *
 * <p>The methods are called on the event loop unless they say otherwise. Only {@link #check} and
 * {@link #queryInLog} may throw.
 */
public interface CheckedMachine extends StateMachine {
  /**
   * Whether all later programs replay stored commands to the same effect. The answer must not
   * change. If true, the stores get no outcomes and no additional snapshots. The Byzantine log then
   * compares only its checkpoints, as for any state machine.
   */
  default boolean hasStableReplay() {
    return false;
  }

  /**
   * Whether {@link #capture} would now give the parts that all replicas give for this state. If
   * not, the crash log compares only this replica's results.
   */
  default boolean hasComparableState() {
    return true;
  }

  /**
   * Gives the number of replicas of a Byzantine log, before that log applies or restores anything.
   * The last call counts.
   */
  default void amongLiars(int replicas) {}

  /** As above, with their numbers. These have gaps where machines were removed. */
  default void amongLiars(ProcessSet replicas) {
    amongLiars(replicas.size());
  }

  /** Called when a Byzantine log has restored the final state of the log that it succeeds. */
  default void beginSuccessor() {}

  /**
   * Checks a command before the crash log takes it. Called on any thread.
   *
   * @throws IllegalArgumentException to refuse it
   */
  default void check(Value command) {}

  /**
   * As {@link #query}, for a question that a client has put into a Byzantine log. Its outcome is
   * part of the replicated state.
   */
  default Value queryInLog(Value question) {
    return query(question);
  }

  /** A short name of a command for messages, without its data. It may get any bytes. */
  default String describe(Value command) {
    return "a command";
  }

  /**
   * A hash for each field of a captured state, by name, for the message about states that differ.
   * At most 256 count. Called on any thread.
   */
  default SortedMap<String, Long> fieldHashes(Iterator<Value> parts) {
    return Collections.emptySortedMap();
  }

  /**
   * Whether the replicas should store and compare the state after the entry that was just applied.
   * The logs call it once after each entry, and the answer must be the same at all replicas.
   */
  default boolean takeSnapshotRequest() {
    return false;
  }

  /**
   * Whether the last command did anything worth a comparison of the states. One that only keeps an
   * idle service running, such as a tick of its clock, does not.
   */
  default boolean hasWorked() {
    return true;
  }

  /**
   * A fault that an operator should mend, for the replica's health; empty if there is none. The
   * replica goes on serving.
   */
  default String trouble() {
    return "";
  }
}
