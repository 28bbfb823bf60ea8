package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
  private final Service<S> service;
  private final Function<Random, ? extends Command<S, ?>> commands;
  private final Predicate<? super S> invariant;
  private final Map<Value, Command<S, ?>> sent = new HashMap<>();

  /** How many commands have given their caller a result. */
  long results;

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
  @SuppressWarnings("unchecked") // It is the state of the service.
  void afterCommand(History.Replica replica) {
    S state = (S) ServiceCore.of(replica.service).orElseThrow().state();
    String broken;
    try {
      broken = invariant.test(state) ? "" : "is false";
    } catch (RuntimeException | AssertionError thrown) {
      broken = "has thrown " + thrown;
    }
    String what = broken;
    run.require(
        what.isEmpty(),
        Oracle.INVARIANT,
        () ->
            "the invariant "
                + what
                + " at position "
                + replica.position()
                + ", after "
                + describe(history.applied.get(replica.position() - 1)));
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
    return history.applied.stream().filter(each -> sent.containsKey(each.command()));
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
        Command<S, ?> command = commands.apply(random);
        Value bytes = service.encode(command);
        sent.put(bytes, command);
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
