package org.remora.group.service;

import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.group.codec.Codec;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes, checks and runs the application's commands, timers and queries. */
@SuppressWarnings("unchecked") // The schema has checked the type of the state.
final class CommandRunner {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);

  /** The most timers that one report of a clock fires. The members then report again at once. */
  private static final int TIMERS_MAX = 1024;

  /** The same for a database, where each timer is a transaction. */
  private static final int STORED_TIMERS_MAX = 16;

  /** Stands for a failure where the replicas compare outcomes. */
  static final Value FAILED = Value.of("failed");

  private final ServiceCore core;

  CommandRunner(ServiceCore core) {
    this.core = core;
  }

  /** As {@link org.remora.crash.log.CheckedMachine#check}. */
  void check(Value command) {
    // Without an agreed shape, an unknown name would stop every replica.
    Schema schema = core.program.schema();
    if (core.agreed.shape() == null && !Control.is(command) && schema.isOfAnotherProgram(command)) {
      schema.decode(command);
    }
  }

  Value apply(Origin origin, long index, Value command) {
    if (core.isRestoring()) {
      throw new IllegalStateException("the group is restoring a backup");
    }
    if (core.awaitsFounding()) {
      throw new IllegalStateException("the group is not founded yet");
    }
    return run(origin, index, command, false);
  }

  private Value run(Origin origin, long index, Value command, boolean isTimer) {
    Frame frame = core.frame;
    // The position comes first, because programs may refuse a command at different steps.
    frame.position += frame.hasShape() ? 1 : 0;
    core.hasWorked = true;
    Value result = core.state.transact(frame, () -> step(origin, index, command, isTimer));
    if (!Schema.isRefusal(result)) {
      markUsed(isTimer); // A database that has had the command has not run the step.
    }
    return result;
  }

  private Value step(Origin origin, long index, Value command, boolean isTimer) {
    // Only a database gives a typed refusal before the command runs. Stored outcomes rely on it.
    boolean mayBeTyped = core.program.isInDatabase();
    try {
      Schema.Request request = decode(origin, command);
      if (!isTimer) {
        checkSender(origin, request);
      }
      // A query counts for nothing, because a program that lacks it has refused it above.
      if (core.frame.rules.limitsState() && request.value() instanceof Command) {
        // Nobody could repeat a timer that is refused.
        core.state.admit(request.kind(), command, () -> isTimer || runsWhenFull(request));
      }
      mayBeTyped = true;
      return execute(origin, index, command, request, isTimer);
    } catch (RuntimeException thrown) {
      Value refusal = mayBeTyped && !isTimer ? refusal(thrown) : null;
      if (refusal == null) {
        throw thrown;
      }
      core.state.undo(thrown);
      return refusal;
    }
  }

  private void checkSender(Origin origin, Schema.Request request) {
    if (!origin.equals(Origin.TRUSTED)
        && request.value() instanceof Command<?, ?> given
        && !core.program.senders().allow(origin, (Command<Object, ?>) given, core.state.get())) {
      throw new SecurityException(
          "this service does not take this " + request.kind().name() + " from " + origin);
    }
  }

  private boolean runsWhenFull(Schema.Request request) {
    Shape shape = core.agreed.shape();
    return request.value() instanceof Electorate.Vote
        || (shape != null
            && !core.frame.rules.undoes()
            && Schema.runsWhenFull(shape, request.kind()));
  }

  private @Nullable Value refusal(RuntimeException thrown) {
    Agreed agreed = core.agreed;
    // A database's typed refusals need no agreed shape.
    Shape shape =
        agreed.shape() == null && core.program.isInDatabase()
            ? agreed.schema().shape()
            : agreed.shape();
    return shape == null ? null : agreed.schema().refusal(thrown, shape);
  }

  private Schema.Request decode(Origin origin, Value command) {
    Agreed agreed = core.agreed;
    boolean isTrusted = origin.equals(Origin.TRUSTED);
    // The codec accepts a few spellings that the shape does not. A liar could use one to make
    // replicas with different programs differ, so all of them check its commands.
    if (!agreed.isExact() || !isTrusted) {
      Schema.Request flat = agreed.isExact() ? agreed.schema().decodeIfFlat(command) : null;
      if (flat != null) {
        return flat; // It has the shape's spelling.
      }
      agreed.check(command);
    }
    try {
      return agreed.schema().decode(command);
    } catch (IllegalArgumentException unreadable) {
      // Other replicas apply a command of the agreed shape, and before there is a shape, that of a
      // trusted sender. Refusing it here would leave this replica with another state.
      if ((agreed.shape() == null ? isTrusted : !agreed.isOwn() && agreed.hasCommand(command))
          && core.program.schema().isOfAnotherProgram(command)) {
        throw new LinkageError(
            "upgrade this member, it cannot read a command: " + unreadable.getMessage(),
            unreadable);
      }
      throw unreadable;
    }
  }

  private Value execute(
      Origin origin, long index, Value bytes, Schema.Request request, boolean isTimer) {
    if (!(request.value() instanceof Command)) {
      throw new IllegalArgumentException(request.kind().name() + " is a query, not a command");
    }
    CommandContext context =
        request.value() instanceof Command.InContext
            ? new CommandContext(core.frame, core.agreed, origin, core.frame.version)
            : null;
    Call call =
        new Call(
            bytes,
            request,
            origin,
            index,
            core.voters.replicas().size(),
            context == null ? null : new TapedContext(context));
    Object state = core.state.get();
    Object result;
    Value encoded = null;
    boolean hasReturned = false;
    try {
      result = call.applyTo(state, core.program);
      hasReturned = true;
      if (core.state.canUndo()) {
        encoded = request.kind().result().encode(Value.EMPTY, result);
        core.state.checkOutcome(call);
      }
    } catch (Throwable thrown) {
      end(context, false);
      if (!Thrown.isOfThisJvm(thrown)) {
        core.state.failed(call, hasReturned ? null : thrown);
      }
      throw thrown;
    }
    end(context, true);
    markUsed(isTimer);
    core.state.succeeded(call, encoded);
    return encoded != null
        ? encoded
        : encode(request, result, " was applied, but its result cannot be encoded: ");
  }

  private void end(@Nullable CommandContext context, boolean hasSucceeded) {
    if (context != null) {
      context.end(hasSucceeded);
      core.hasReadTime |= context.hasReadTime;
    }
  }

  private Object targetOf(Schema.Request request) {
    Object state = core.state.get();
    return request.kind().isForPart() ? core.program.decisionsIn(state) : state;
  }

  private void markUsed(boolean isTimer) {
    core.isUsed = true;
    // Until the first command or backup, all timers stem from migrations. A backup may undo them.
    boolean mayBeUndone =
        isTimer && core.frame.rules.undoesTimers() && core.frame.admits(ProposalVotes.Kind.RESTORE);
    if (core.frame.blank && !mayBeUndone) {
      // A founding state that is still on its way would undo this command.
      core.frame.blank = false;
      core.frame.proposals.clear();
      core.listener.run();
    }
  }

  /** The timers of a backup wait until every replica has them. */
  boolean mayFire() {
    return (core.frame.founded || !core.frame.blank) && !core.isRestoring();
  }

  /** Returns a hash of the outcomes, so that the replicas compare them. */
  Value fireTimers(long index) {
    Frame frame = core.frame;
    CRC32C outcomes = new CRC32C();
    for (int left = core.program.isInDatabase() ? STORED_TIMERS_MAX : TIMERS_MAX;
        left > 0 && mayFire() && frame.timers.firstDue() <= frame.time.now;
        left--) {
      Timers.Timer timer = frame.timers.removeFirst();
      try {
        run(timer.origin(), index, timer.command(), true).addTo(outcomes);
      } catch (Throwable thrown) {
        if (Thrown.isOfThisJvm(thrown)) {
          throw thrown;
        }
        FAILED.addTo(outcomes);
        LOG.warn(
            "the {} of timer {} has failed: {}",
            describe(timer.command()),
            Codec.printable(timer.key()),
            Codec.printable(Thrown.text(thrown)));
      }
    }
    return Value.ofWord(outcomes.getValue());
  }

  Value answer(Value question) {
    if (core.frame.partial) {
      throw new IllegalStateException("the group is restoring a backup");
    }
    Schema.Request request = core.agreed.schema().decode(question);
    if (request.value() instanceof Query<?, ?> query) {
      return encode(
          request,
          ((Query<Object, ?>) query).answer(targetOf(request)),
          ": its answer cannot be encoded: ");
    }
    throw new IllegalArgumentException(request.kind().name() + " is a command, not a query");
  }

  private static Value encode(Schema.Request request, @Nullable Object result, String otherwise) {
    try {
      return request.kind().result().encode(Value.EMPTY, result);
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException(request.kind().name() + otherwise + e.getMessage(), e);
    }
  }

  /** As {@link org.remora.crash.log.CheckedMachine#describe}. */
  static String describe(Value command) {
    if (Control.is(command)) {
      return command.byteAt(2) == Control.CLOCK ? "a timer's command" : "a migration";
    }
    try {
      return Codec.printable(Schema.nameOf(command));
    } catch (IllegalArgumentException malformed) {
      return "a malformed command";
    }
  }
}
