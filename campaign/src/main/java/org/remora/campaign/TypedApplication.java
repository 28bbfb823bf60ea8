package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;
import org.remora.group.service.ServiceCore;
import org.remora.group.spi.Supervision;
import org.remora.memory.Value;

/** An application's own service, with its generator of commands and its invariant. */
final class TypedApplication<S> extends RecordedApplication {
  /** Up to this position, the state is encoded before and after the invariant. That takes time. */
  private static final int COMPARED_MAX = 200;

  private final Service<S> service;
  private final Function<Random, ? extends Command<S, ?>> commands;
  private final Predicate<? super S> invariant;
  private final Map<Value, Command<S, ?>> sent = new HashMap<>();

  /** How many commands have given their caller a result. */
  long results;

  /** Why the generator has ended the run; null if it has not. */
  @Nullable IllegalArgumentException mistake;

  TypedApplication(
      CampaignRun run,
      Service<S> service,
      Function<Random, ? extends Command<S, ?>> commands,
      Predicate<? super S> invariant) {
    super(run);
    this.service = service;
    this.commands = commands;
    this.invariant = invariant;
  }

  @Override
  StateMachine machine() {
    return service.machine();
  }

  @Override
  boolean hasClock() {
    return true;
  }

  /** A service with an agreed time may have timers, or a clock period. */
  @Override
  boolean mayNeverRest() {
    return run.group.machines.stream()
        .flatMap(machine -> machine.member().stream())
        .flatMap(member -> Supervision.of(member).service().stream())
        .anyMatch(status -> status.timeMillis() > 0);
  }

  @Override
  void afterCommand(History.Replica replica) {
    ServiceCore core = ServiceCore.of(replica.service).orElseThrow();
    // No command sees the state of a new group before its migrations.
    if (!core.awaitsMigration()) {
      String broken = checkInvariant(core, replica.position() <= COMPARED_MAX);
      run.require(
          broken.isEmpty(),
          Oracle.INVARIANT,
          () -> "the invariant " + broken + " " + describePosition(replica.position()));
    }
  }

  /** Returns what is wrong; else an empty text. */
  @SuppressWarnings("unchecked") // It is the state of the service.
  private String checkInvariant(ServiceCore core, boolean compares) {
    Value before = compares ? encode(core) : Value.BOTTOM;
    try {
      if (!invariant.test((S) core.state())) {
        return "is false";
      }
    } catch (RuntimeException | AssertionError thrown) {
      return "has thrown " + thrown;
    }
    return compares && !encode(core).equals(before) ? "has changed the state" : "";
  }

  private static Value encode(ServiceCore core) {
    try {
      return core.encodedState();
    } catch (IllegalArgumentException reportedBySnapshots) {
      return Value.BOTTOM;
    }
  }

  private String describePosition(int position) {
    return history.applied.subList(0, position).stream().anyMatch(this::isGenerated)
        ? "at position " + position + ", after " + describe(history.applied.get(position - 1))
        : "before the first command: in the initial state, or after a migration";
  }

  @Override
  String describe(History.Applied applied) {
    Command<S, ?> command = sent.get(applied.command());
    if (command == null) {
      return machine().feature(CheckedMachine.class).orElseThrow().describe(applied.command());
    } else if (history.exceptions.contains(applied.result())) {
      return command + " with the exception " + applied.result().asText();
    }
    try {
      return command + " with the result " + service.result(command, applied.result());
    } catch (RuntimeException refusal) {
      return command + " with the refusal " + refusal;
    }
  }

  /** The generated commands that the log has applied. */
  Stream<History.Applied> generated() {
    return history.applied.stream().filter(this::isGenerated);
  }

  private boolean isGenerated(History.Applied applied) {
    return sent.containsKey(applied.command());
  }

  /** The classes of the exceptions that commands have thrown, except declared refusals. */
  Stream<String> exceptions() {
    return generated()
        .map(History.Applied::result)
        .filter(history.exceptions::contains)
        .map(Value::asText);
  }

  /** Draws a command, and returns its encoding. A mistake of the generator ends the run. */
  private Value generate() {
    try {
      Command<S, ?> command =
          Objects.requireNonNull(commands.apply(random), "it has returned null");
      Value bytes = service.encode(command);
      sent.put(bytes, command);
      return bytes;
    } catch (RuntimeException | AssertionError thrown) {
      mistake =
          new IllegalArgumentException("the generator of commands has failed: " + thrown, thrown);
      run.end();
      throw mistake;
    }
  }

  @Override
  Requests at(Caller caller, Member member) {
    return requests(caller, Replicated.of(member, service), () -> readPosition(caller, member));
  }

  @Override
  Requests client(Caller caller, Group group, int key) throws IOException {
    // The campaign knows no query of this service, so a client only sends commands.
    return requests(
        caller,
        group.client(service, key).withTimeout(Duration.ofHours(1)),
        () -> CompletableFuture.completedFuture(true));
  }

  private Requests requests(
      Caller caller, ServiceAccess<S> access, Supplier<CompletableFuture<?>> read) {
    return new Requests() {
      @Override
      public CompletableFuture<?> command() {
        Value bytes = generate();
        Command<S, ?> command = Objects.requireNonNull(sent.get(bytes));
        return track(
            caller,
            bytes,
            () ->
                access
                    .submit(command)
                    .whenComplete((result, why) -> results += why == null ? 1 : 0)
                    // A decoded Value must not be taken for the bytes of the answer.
                    .thenApply(result -> true));
      }

      @Override
      public CompletableFuture<?> read() {
        return read.get();
      }
    };
  }
}
