package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A request to apply a command. Its sender is a replica or a client.
 *
 * @param client the sender: the number of a replica, or n + k for client k, where n is the number
 *     of replicas
 * @param run distinguishes the sender's runs or sessions. A client puts the number of its session
 *     here. A replica puts a random number here that it generated at its start, because it may
 *     reuse request numbers after a restart
 * @param number the request's number among the requests of the replica or session, starting at 1;
 *     that of the last operation in a {@link Batch}; 0 for a client's query that is not ordered in
 *     the log
 * @param answered the request number up to which the sender has received all answers in this {@code
 *     run}. The replicas may discard those answers
 * @param command the payload. A client sends an {@link Operation}. A replica sends a command for
 *     the state machine, or ⊥ (no value) for a request that takes a place in the log but does
 *     nothing
 * @param signature the sender's {@link RequestSignature} over the other fields. It is empty if the
 *     sender is the leader that makes the log entry, because that leader signs the whole entry
 */
public record Request(
    int client, long run, long number, long answered, Value command, Value signature) {
  /** The most unanswered requests of a client. */
  public static final int UNANSWERED_MAX = 64;

  /** This request with a signature. */
  public Request signed(RequestSignature with) {
    return new Request(client, run, number, answered, command, with.encode());
  }

  /** The public key that this request carries; see {@link RequestSignature#key}. */
  public Value key() {
    return RequestSignature.key(signature);
  }

  /** The length of the encoded request. */
  public int bytes() {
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

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    ValueWriter writer = new ValueWriter(bytes());
    putInto(writer);
    return writer.toValue();
  }

  /** Decodes a request; null if the bytes encode none. */
  public static @Nullable Request decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      Request request = take(reader);
      reader.end();
      return request;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
