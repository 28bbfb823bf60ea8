package org.remora.group.service;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.memory.Value;

/**
 * This member's program, narrowed to the one that its group runs. Immutable.
 *
 * @param shape null before the group has agreed on one
 * @param schema writes only what that shape has
 * @param sending never writes another field
 * @param isOwn whether the group runs this member's program
 */
record Agreed(int version, @Nullable Shape shape, Schema schema, Schema sending, boolean isOwn) {
  static final String TOO_OLD = "upgrade this member: its program has version ";

  /** Throws a {@link LinkageError} if the program cannot run the frame's version. */
  static Agreed of(Program program, Frame frame, Voters voters) {
    Schema schema = program.schema();
    if (frame.version > program.version()) {
      throw new LinkageError(
          TOO_OLD + program.version() + ", but the state has version " + frame.version);
    }
    if (frame.version > 1 && !program.migrations().containsKey(frame.version)) {
      throw new LinkageError(
          "the state has version "
              + frame.version
              + ", which this program does not declare: keep every version in the service");
    }
    if (!frame.hasShape()) {
      return new Agreed(frame.version, null, schema, schema, false);
    }
    boolean isEarlier = frame.version < program.version();
    if (frame.shape.equals(schema.shape().encode())) {
      Schema writing = schema.hasRemovals() ? schema.within(schema.shape(), true) : schema;
      return new Agreed(frame.version, schema.shape(), writing, writing, !isEarlier);
    }
    Shape shape = new Shape(frame.shape);
    Optional<String> lacking = voters.lackedBy(schema, shape, isEarlier);
    if (lacking.isPresent()) {
      throw new LinkageError(
          "this program lacks the group's "
              + lacking.get()
              + ": upgrade this member. Or restore it, with @EncodedAs for a rename or with @Removed");
    }
    boolean isStrict = frame.rules.checksChangedTypes() && frame.founded;
    Optional<String> sorted = isStrict ? schema.sortedUnlike(shape) : Optional.empty();
    if (sorted.isPresent()) {
      throw new LinkageError(
          "this program lacks the group's "
              + sorted.get()
              + " without an order: a type cannot become a sorted one");
    }
    Optional<String> change =
        isStrict && !isEarlier ? schema.needsVersion(shape) : Optional.empty();
    if (change.isPresent()) {
      throw new LinkageError(
          "this program "
              + change.get()
              + ", but has the group's version "
              + frame.version
              + ": declare the change with Service.version. If the group has a newer program, upgrade this member");
    }
    Optional<String> aliasing = schema.aliasing(shape);
    if (aliasing.isPresent()) {
      throw new LinkageError(
          "the initial value of a new field of "
              + aliasing.get()
              + " refers to an old field, or varies. Set it in a migration instead");
    }
    Schema sending = schema.within(shape, true);
    return new Agreed(
        frame.version, shape, isEarlier ? sending : schema.within(shape, false), sending, false);
  }

  /** Whether this program decodes exactly the requests that the group has. */
  boolean isExact() {
    return isOwn && !schema.hasRemovals();
  }

  /** Whether the members with the group's program take these bytes for a command. */
  boolean hasCommand(Value request) {
    return shape != null && !Schema.isQuery(shape, request);
  }

  /**
   * A request of this program without its new or removed fields, if decoding gives them the same
   * values.
   */
  Value narrow(Value request, Schema own) {
    if (isExact() || unknownIn(request) == null) {
      return request;
    }
    try {
      Value narrow = sending.encode(own.decode(request).value());
      return own.encode(own.decode(narrow).value()).equals(request) ? narrow : request;
    } catch (IllegalArgumentException needsItsNewFields) {
      return request;
    }
  }

  /** The part of a request that the group does not know; null if there is none. */
  @Nullable String unknownIn(Value request) {
    return shape == null ? null : Schema.unknownIn(shape, request);
  }

  /** Refuses what the group does not know, with the same exception whatever this program knows. */
  void check(Value request) {
    String unknown = unknownIn(request);
    if (unknown != null) {
      throw new IllegalArgumentException("the group's program has no " + unknown);
    }
  }
}
