package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.log.LogStatus;
import org.remora.sim.cluster.SimMachine;

/** A client, a learner, or the program in which a member runs. */
final class Caller {
  /** Null unless a replica runs in this program. */
  final @Nullable Machine machine;

  final List<Call> open = new ArrayList<>();
  private final CampaignRun run;
  private final String name;

  /** Gives the present member; null for a client. */
  private final @Nullable Supplier<Optional<Member>> running;

  private Application.@Nullable Requests requests;
  private @Nullable Member member;

  /** The machine of a client or a learner; null for a replica's program. */
  private @Nullable SimMachine ownHost;

  /** A request, and the member's health just before it. */
  record Call(Duration at, CompletableFuture<?> answer, CompletableFuture<LogStatus> health) {}

  Caller(CampaignRun run, Machine machine) {
    this.run = run;
    this.machine = machine;
    name = "member " + machine;
    running = () -> machine.isFaulty ? Optional.empty() : machine.member();
  }

  /** Starts a client or a learner on a machine of its own. */
  Caller(CampaignRun run, int key, boolean isLearner) throws IOException {
    this.run = run;
    machine = null;
    name = (isLearner ? "learner " : "client ") + key;
    SimMachine host = run.group.install(Deployment.OPERATOR + key);
    ownHost = host;
    Group known = Deployment.groupAt(host);
    if (isLearner) {
      CompletableFuture<ServiceHost> start =
          Deployment.spawn(
              host,
              () ->
                  ServiceHost.start(
                      known.learner(key), "" + key, group -> run.application.ofLearner()));
      var _ =
          start
              .thenCompose(ServiceHost::ended)
              .whenComplete((none, why) ->
                  run.require(
                      !host.isRunning(), Oracle.NO_STOP, () -> name + " has ended: " + why));
      running =
          () ->
              start.isDone() && !start.isCompletedExceptionally()
                  ? start.join().member()
                  : Optional.empty();
    } else {
      running = null;
      requests = host.run(() -> run.application.client(this, known, key));
    }
  }

  /** Follows the restarts of a member. Returns whether the caller runs, on a correct machine. */
  boolean runs() {
    Member now = running == null ? null : running.get().orElse(null);
    if (running != null && !Objects.equals(now, member)) {
      member = now;
      open.clear();
      requests = now == null ? null : run.application.at(this, now);
    }
    open.removeIf(call -> call.answer.isDone());
    return requests != null;
  }

  /** Ends the process of a client or a learner for good. */
  void end() {
    Objects.requireNonNull(ownHost).kill();
  }

  /** The requests of a caller that {@link #runs}. */
  Application.Requests requests() {
    return Objects.requireNonNull(requests);
  }

  CompletableFuture<?> command() {
    Duration start = run.now();
    return watch(requests().command().thenRun(() -> answered(start)), "a command");
  }

  private void answered(Duration calledAt) {
    run.latencies.add(run.now().minus(calledAt));
  }

  /** Whether these are the requests of its present process. */
  boolean uses(Application.Requests some) {
    return running == null || some.equals(requests);
  }

  CompletableFuture<?> read() {
    return watch(requests().read(), "a read");
  }

  /** Counts a request as open, and checks its failure. */
  <T> CompletableFuture<T> watch(CompletableFuture<T> answer, String what) {
    var health = member == null ? new CompletableFuture<LogStatus>() : member.log().summary();
    boolean isCalm = run.calmSince != null;
    var _ = health.thenAccept(status -> checkCause(status, isCalm && run.calmSince != null));
    open.add(new Call(run.now(), answer, health));
    return answer.whenComplete((result, why) -> check(why, what));
  }

  /** Any health but UP must name a cause, and one that the run has given. */
  private void checkCause(LogStatus status, boolean isCalm) {
    LogStatus.Health health = status.health();
    run.situations.add(health.name());
    run.require(
        health == LogStatus.Health.UP || !status.detail().isEmpty(),
        Oracle.HEALTH,
        () -> name + " is " + health + " without a cause");
    if (machine != null) {
      boolean hasCause =
          health == LogStatus.Health.DISK_FAILS
              ? run.faults.hasDisturbedDisk(machine.host)
              : health.serves() || !isCalm;
      run.require(
          hasCause,
          Oracle.HEALTH,
          () -> name + " is " + health + " without such a fault: " + status.detail());
    }
  }

  void check(@Nullable Throwable thrown, String what) {
    Throwable why = cause(thrown);
    run.require(
        why == null || (running != null && why instanceof ClosedReplicaException),
        Oracle.ANSWERS,
        () -> what + " at " + name + " has failed: " + why);
  }

  static @Nullable Throwable cause(@Nullable Throwable thrown) {
    return thrown instanceof CompletionException ? thrown.getCause() : thrown;
  }

  @Override
  public String toString() {
    return name;
  }
}
