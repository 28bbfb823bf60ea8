package org.remora.group.service;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.remora.group.UpgradePendingException;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The program that a group runs, as a client sees it. It may be newer than the client's own. For
 * one thread.
 */
public final class GroupProgram {
  private final Schema own;
  private final Agreed agreed;

  /** By the name of a request, or an empty one for the events: a field that would be misread. */
  private final Map<String, Optional<String>> renamed = new HashMap<>();

  /** Decodes the answer of {@link RequestGates#describe}, for a client with this schema. */
  public GroupProgram(Schema own, Value description) {
    this.own = own;
    ValueReader in = new ValueReader(description);
    int version = in.takeInt();
    Value encoded = in.takeValue();
    // Without an agreed shape, the members check each command.
    if (encoded.length() == 0 || (!own.hasRemovals() && encoded.equals(own.shape().encode()))) {
      agreed = new Agreed(version, null, own, own, true);
    } else {
      Shape shape = new Shape(encoded);
      agreed = new Agreed(version, shape, own, own.within(shape, true), false);
    }
  }

  static Value describe(Agreed agreed) {
    Shape shape = agreed.shape();
    return new ValueWriter()
        .putInt(agreed.version())
        .putValue(shape == null ? Value.EMPTY : shape.encode())
        .toValue();
  }

  /**
   * A request without the new fields that it does not use.
   *
   * @throws UpgradePendingException if it needs a newer program
   * @throws IllegalArgumentException if this program would misread its result
   */
  public Value narrow(Value request) {
    Shape shape = agreed.shape();
    boolean isForEvents = Events.isQuestion(request);
    Optional<String> field =
        shape == null
            ? Optional.empty()
            : renamed.computeIfAbsent(
                isForEvents ? "" : Schema.nameOf(request),
                name -> own.renamedIn(shape, isForEvents ? null : name));
    if (field.isPresent()) {
      throw new IllegalArgumentException(
          "this program reads "
              + field.get()
              + ", but the group has another field there. After a rename, give the former name with @EncodedAs");
    }
    if (isForEvents) {
      return request;
    }
    Value narrow = agreed.narrow(request, own);
    String unknown = agreed.unknownIn(narrow);
    if (unknown != null) {
      throw new UpgradePendingException(
          unknown
              + " is not available yet: the group runs version "
              + agreed.version()
              + ". The members' logs say whom an upgrade waits for. If that version is newer than this client, it has removed the request"
              + (Electorate.class.isAssignableFrom(own.stateClass())
                  ? ". Decisions need Service.withDecisions, and a DatabaseService has none"
                  : ""));
    }
    return narrow;
  }
}
