package org.remora.coordination.state;

import java.util.Iterator;
import java.util.List;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.RecordWriter;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * How a {@link ReplicatedState} treats the senders of commands: all that differs between the logs.
 */
interface Senders {
  /** Whether this kind of log can name the sender. */
  boolean includes(Origin sender);

  /** Applies an encoded {@link Fragment}, and returns the result for the log. */
  Value apply(Origin sender, Value command);

  /** The time by which TTL nodes expire. */
  long timeForSweeps();

  /** Refuses the commands that list or change the members, if no server may give them. */
  default void checkChangeOfMembers() {}

  /** Refuses a request {@code deleteContainer} that lacks a necessary permission. */
  default void checkDeleteContainer(String path, List<Identity> identities) {}

  /** See {@link ReplicatedState#query}. */
  Value query(Value question);

  /** The version of the snapshots. */
  int format();

  /** Writes the part of a snapshot that depends on the {@link #format}. */
  void encode(RecordWriter head);

  /** Reads what {@link #encode} wrote, and the pieces of an unfinished import. */
  void restore(ValueReader head, Iterator<Value> parts);
}
