package org.remora.byzantine.log;

import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A request of a replica or a client to apply a command.
 *
 * @param client the sender: the number of a replica, or n + k for client k
 * @param run if the sender is a replica, a random number that it generated at its start. This
 *     number is needed because a restarted replica may reuse request numbers. If the sender is a
 *     client, the number of its session
 * @param number the request's number among the requests of the replica or session, starting at 1; 0
 *     for a client's query that is not ordered in the log
 * @param answered a request number. The sender has received the answers to all requests with the
 *     same {@code run} up to that number, so those answers may be discarded
 * @param command if the sender is a replica, its command, or ⊥ for a request that takes a place in
 *     the log but does nothing. If the sender is a client, an {@link Operation}
 * @param signature the sender's {@link RequestSignature} over the other fields. It is empty if the
 *     sender is the leader that makes the log entry, because that leader signs the whole entry
 */
record Request(int client, long run, long number, long answered, Value command, Value signature) {
  /** This request with a signature. */
  Request signed(RequestSignature with) {
    return new Request(client, run, number, answered, command, with.encode());
  }

  int bytes() {
    return Integer.BYTES
        + 3 * Long.BYTES
        + ValueWriter.sizeOf(command)
        + ValueWriter.sizeOf(signature);
  }

  void putInto(ValueWriter writer) {
    writer
        .putInt(client)
        .putLong(run)
        .putLong(number)
        .putLong(answered)
        .putValue(command)
        .putValue(signature);
  }

  static Request take(ValueReader reader) {
    return new Request(
        reader.takeInt(),
        reader.takeLong(),
        reader.takeLong(),
        reader.takeLong(),
        reader.takeValue(),
        reader.takeValue());
  }

  Value encode() {
    ValueWriter writer = new ValueWriter(bytes());
    putInto(writer);
    return writer.toValue();
  }

  static Request decode(Value bytes) {
    ValueReader reader = new ValueReader(bytes);
    Request request = take(reader);
    reader.end();
    return request;
  }
}
