package org.remora.byzantine.log.format;

import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The administrator's request about the table of clients.
 *
 * @param client the number of the client; 0 for {@link Kind#ADD}, and the number after which the
 *     list begins for {@link Kind#LIST}
 * @param key the new public key; empty except for {@link Kind#ADD} and {@link Kind#REKEY}
 */
public record ClientChange(Kind kind, int client, Value key) {
  /** The actions. */
  public enum Kind {
    /** Adds a client under a new number. */
    ADD(0),
    /** Removes a client for good. */
    REMOVE(1),
    /** Replaces the key of a client. */
    REKEY(2),
    /** Reads a page of the table. */
    LIST(3),
    /**
     * Ends all sessions of a client and frees their numbers, if those are {@linkplain
     * UsedNumbers#areScarce scarce}.
     */
    FREE(4);

    private final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter().putByte(kind.code).putInt(client).putValue(key).toValue();
  }

  /**
   * Decodes a request.
   *
   * @throws MalformedValueException if the bytes encode none
   */
  public static ClientChange decode(Value bytes) {
    ValueReader reader = new ValueReader(bytes);
    int code = reader.takeByte();
    int client = reader.takeInt();
    Value key = Value.of(reader.takeValue().toBytes());
    reader.end();
    for (Kind kind : Kind.values()) {
      if (kind.code == code) {
        return new ClientChange(kind, client, key);
      }
    }
    throw new MalformedValueException("unknown change of the table of clients: " + code);
  }

  /**
   * The result of a request.
   *
   * @param refusal the reason why nothing has changed; empty if the request succeeded
   * @param keys the clients that it concerns, with their present keys
   */
  public record Outcome(String refusal, SortedMap<Integer, Value> keys) {
    /** A refusal. */
    public static Outcome refused(String why) {
      return new Outcome(why, new TreeMap<>());
    }

    /** A client has this key now. */
    public static Outcome of(int client, Value key) {
      SortedMap<Integer, Value> keys = new TreeMap<>();
      keys.put(client, key);
      return new Outcome("", keys);
    }

    /** The bytes that {@link #decode} reads. */
    public Value encode() {
      ValueWriter writer = new ValueWriter().putValue(Value.of(refusal));
      keys.forEach((client, key) -> writer.putInt(client).putValue(key));
      return writer.toValue();
    }

    /** Decodes a result on which f + 1 replicas agree. */
    public static Outcome decode(Value bytes) {
      ValueReader reader = new ValueReader(bytes);
      Outcome outcome = refused(reader.takeValue().asText());
      while (!reader.isAtEnd()) {
        outcome.keys.put(reader.takeInt(), reader.takeValue());
      }
      return outcome;
    }
  }
}
