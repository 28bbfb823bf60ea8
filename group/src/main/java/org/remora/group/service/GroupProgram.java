package org.remora.group.service;

import org.remora.group.UpgradePendingException;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** The program that a group runs, as a client sees it. It may be newer than the client's own. */
public final class GroupProgram {
  private final Schema own;
  private final Agreed agreed;

  /** Decodes the answer of {@link RequestGates#describe}, for a client with this schema. */
  public GroupProgram(Schema own, Value description) {
    this.own = own;
    ValueReader in = new ValueReader(description);
    int version = in.takeInt();
    Value encoded = in.takeValue();
    // Without an agreed shape, the members check each command.
    if (encoded.length() == 0 || encoded.equals(own.shape().encode())) {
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
   */
  public Value narrow(Value request) {
    if (Events.isQuestion(request)) {
      return request;
    }
    Value narrow = agreed.narrow(request, own);
    String unknown = agreed.unknownIn(narrow);
    if (unknown != null) {
      throw new UpgradePendingException(
          unknown
              + " is not available yet: the group runs version "
              + agreed.version()
              + ". The members' logs say whom an upgrade waits for. If that version is newer than this client, it has removed the request");
    }
    return narrow;
  }
}
