package org.remora.group.database;

import java.util.function.Supplier;
import org.remora.group.Command;
import org.remora.group.Database;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.group.database.Notes.Receipt;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;

/** Runs the application's commands and queries in the database's open transaction. */
record Requests(Database database, Schema schema, Service.Senders<Object> senders) {
  /** Runs a command. A refusal undoes its changes; only a fault of this replica is thrown. */
  Receipt apply(Logged command, long hash) throws Exception {
    // Other replicas apply it, so a refusal here would leave this database different.
    if (command.origin().equals(Origin.TRUSTED) && schema.isOfAnotherProgram(command.bytes())) {
      throw new Notes.RefusedException(
          "upgrade this member, it cannot read a command: " + unreadable(command.bytes()));
    }
    try {
      return new Receipt(hash, false, run(command));
    } catch (Throwable thrown) {
      if (isOfThisReplica(thrown)) {
        throw thrown;
      }
      database.rollback();
      return refusal(thrown, hash);
    }
  }

  private String unreadable(Value command) {
    try {
      return schema.decode(command).kind().name() + " has an unknown part";
    } catch (IllegalArgumentException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private boolean isOfThisReplica(Throwable thrown) {
    return Thrown.isOfThisJvm(thrown) || database.isFailure(thrown);
  }

  private Receipt refusal(Throwable thrown, long hash) {
    Throwable reported = thrown;
    try {
      Value typed = thrown instanceof RuntimeException e ? schema.refusal(e, schema.shape()) : null;
      if (typed != null) {
        return new Receipt(hash, false, typed);
      }
    } catch (IllegalArgumentException unencodable) {
      reported = unencodable;
    }
    return new Receipt(hash, true, Value.of(Thrown.text(reported)));
  }

  @SuppressWarnings("unchecked") // The schema has checked the type of the database.
  private Value run(Logged logged) {
    Schema.Request request = coding(() -> schema.decode(logged.bytes()));
    if (!(request.value() instanceof Command<?, ?> any)) {
      throw new IllegalArgumentException(request.kind().name() + " is a query, not a command");
    }
    Command<Object, ?> command = (Command<Object, ?>) any;
    Origin origin = logged.origin();
    if (!origin.equals(Origin.TRUSTED) && !senders.allow(origin, command, database)) {
      throw new SecurityException(
          "this service does not take this " + request.kind().name() + " from " + origin);
    }
    Object result =
        command instanceof Command.WithOrigin<Object, ?> placed
            ? placed.applyTo(database, origin, logged.index())
            : command.applyTo(database);
    return coding(() -> request.kind().result().encode(Value.EMPTY, result));
  }

  @SuppressWarnings("unchecked") // As above.
  Value answer(Value question) {
    Schema.Request request = coding(() -> schema.decode(question));
    if (!(request.value() instanceof Query<?, ?> query)) {
      throw new IllegalArgumentException(request.kind().name() + " is a command, not a query");
    }
    Object answer = ((Query<Object, ?>) query).answer(database);
    return coding(() -> request.kind().result().encode(Value.EMPTY, answer));
  }

  /**
   * Drops the cause of a codec's exception. It is an {@code IOException}, so malformed bytes would
   * pass for a failure of the database, and stop every replica.
   */
  @SuppressWarnings("UnusedException")
  private static <T> T coding(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(e.getMessage());
    }
  }
}
