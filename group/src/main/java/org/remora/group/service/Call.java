package org.remora.group.service;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.group.codec.Schema;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A command with all that it gets besides the state, so that it can be stored and run again.
 *
 * @param bytes the encoded request
 * @param replicas how many replicas vote
 * @param context null unless the command takes one
 */
public record Call(
    Value bytes,
    Schema.Request request,
    Origin origin,
    long index,
    int replicas,
    @Nullable TapedContext context) {
  private static final List<Origin.Kind> KINDS = List.of(Origin.Kind.values());

  /** Runs the command, and returns its result. */
  @SuppressWarnings("unchecked") // The schema has checked the type of the state.
  @Nullable Object applyTo(Object whole, Program program) {
    Object state = request.kind().isForPart() ? program.decisionsIn(whole) : whole;
    return switch ((Command<Object, ?>) request.value()) {
      case Command.InContext<Object, ?> command ->
          command.applyTo(state, Objects.requireNonNull(context));
      case Command.WithOrigin<Object, ?> command -> command.applyTo(state, origin, index);
      case Electorate.Vote<Object, ?> vote -> vote.count(state, origin, replicas);
      case Command<Object, ?> command -> command.applyTo(state);
    };
  }

  /** Writes a call that has ended, and returns about how many bytes that took. */
  int put(ValueWriter out) {
    out.putValue(bytes);
    if (isPlain(request)) {
      return ValueWriter.sizeOf(bytes);
    }
    Value tape = context == null ? Value.BOTTOM : context.tape();
    out.putByte(KINDS.indexOf(origin.kind()))
        .putInt(origin.number())
        .putLong(index)
        .putInt(replicas);
    out.putValue(tape);
    return ValueWriter.sizeOf(bytes) + 17 + ValueWriter.sizeOf(tape);
  }

  /** Reads what {@link #put} has written in this run of the program. */
  static Call take(ValueReader in, Schema schema) {
    Value bytes = in.takeValue();
    Schema.Request request = schema.decode(bytes);
    if (isPlain(request)) {
      return new Call(bytes, request, Origin.TRUSTED, 0, 0, null);
    }
    Origin origin = new Origin(KINDS.get(in.takeByte()), in.takeInt());
    long index = in.takeLong();
    int replicas = in.takeInt();
    Value tape = in.takeValue();
    return new Call(
        bytes,
        request,
        origin,
        index,
        replicas,
        tape.isBottom() ? null : new TapedContext(tape, origin));
  }

  private static boolean isPlain(Schema.Request request) {
    Object command = request.value();
    return !(command instanceof Command.InContext
        || command instanceof Command.WithOrigin
        || command instanceof Electorate.Vote);
  }
}
