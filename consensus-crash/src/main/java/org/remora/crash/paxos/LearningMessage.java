package org.remora.crash.paxos;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages by which processes learn the decision. Each consists of one byte for the kind of
 * message, and a value.
 */
sealed interface LearningMessage {
  /** The value that it carries. */
  Value value();

  /** The decision is {@code value}. */
  record Decided(Value value) implements LearningMessage {}

  /** Asks for the decision. If there is none yet, {@code input} is proposed, unless it is ⊥. */
  record Ask(Value input) implements LearningMessage {
    @Override
    public Value value() {
      return input;
    }
  }

  /** Answers a question: the sender was closed without a decision, and makes no attempts. */
  record Closed() implements LearningMessage {
    @Override
    public Value value() {
      return Value.BOTTOM;
    }
  }

  /** The message as bytes. */
  default Value encode() {
    int kind =
        switch (this) {
          case Decided _ -> 1;
          case Ask _ -> 2;
          case Closed _ -> 3;
        };
    return new ValueWriter().putByte(kind).putValue(value()).toValue();
  }

  /** The message of these bytes. */
  static LearningMessage decode(Value message) {
    ValueReader reader = new ValueReader(message);
    int kind = reader.takeByte();
    Value value = reader.takeValue();
    reader.end();
    return switch (kind) {
      case 1 -> new Decided(value);
      case 2 -> new Ask(value);
      case 3 -> new Closed();
      default ->
          throw new MalformedValueException("unknown kind of message about a decision: " + kind);
    };
  }
}
