package org.remora.crash.log.client;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Refuses a change of the members after which the log would stand still. A change that takes away
 * the majority could not be undone, because that needs another entry.
 *
 * <p>The changes of this replica take turns. Each first waits, like a read, until this replica
 * knows the present members. Then the replica asks those that would remain. The change is appended
 * as soon as a majority of these memories, or one of these replicas, has answered. If entries must
 * be {@linkplain LogContext#isKeptByMajority kept by a majority} of the replicas, so many must
 * answer. Only progress depends on this check: a member may still fail a moment later.
 *
 * <p>Two changes at different replicas can each pass, and together take away the majority. So an
 * entry has an effect only on the members that were checked. If they have changed meanwhile, the
 * check begins again.
 */
public final class ChangeGuard {
  /** How often the members are asked, once in each {@code silenceNanos}. */
  private static final int ROUNDS = 20;

  private final LogContext core;
  private final Requests requests;
  private final Memories memories;

  private final Queue<Check> checks = new ArrayDeque<>();

  /** A guard without pending changes. */
  public ChangeGuard(LogContext core, Requests requests, Memories memories) {
    this.core = core;
    this.requests = requests;
    this.memories = memories;
  }

  /**
   * Calls {@code append} if the change passes, possibly several times. It must append the request
   * that it is given, and complete the future with its result. Otherwise {@code result} fails,
   * after a refusal with an {@link IllegalArgumentException}.
   */
  public void check(
      Membership.Request request,
      CompletableFuture<Value> result,
      BiConsumer<Membership.Request, CompletableFuture<Value>> append) {
    enqueue(new Check(request, result, append, false));
  }

  /** As {@link #check}, for a member that is away for a while, and still counts in the majority. */
  public void checkAbsence(Change change, CompletableFuture<Value> result, Runnable append) {
    Membership.Request removal = new Membership.Request(change, Membership.Request.ANY);
    enqueue(new Check(removal, result, (request, same) -> append.run(), true));
  }

  private void enqueue(Check check) {
    CompletableFuture<Value> result = check.result;
    if (requests.refuses(result)) {
      return;
    }
    checks.add(check);
    var _ = result.whenComplete((value, failure) -> ended(check));
    if (checks.peek() == check) {
      check.begin();
    }
  }

  private void ended(Check check) {
    boolean wasFirst = checks.peek() == check;
    checks.remove(check);
    Check next = checks.peek();
    if (wasFirst && next != null && !core.isClosed()) {
      core.process().execute(next::begin);
    }
  }

  /** Processes the answer of a replica. */
  public void received(int from, LogMessage.Pong answer) {
    Check check = checks.peek();
    if (check != null && answer.number() == check.question) {
      check.answered(from);
    }
  }

  /** Fails all changes that are not answered yet. */
  public void fail(RuntimeException why) {
    List.copyOf(checks).forEach(check -> check.result.completeExceptionally(why));
  }

  private final class Check {
    private final Membership.Request request;
    private final Change change;
    private final CompletableFuture<Value> result;
    private final BiConsumer<Membership.Request, CompletableFuture<Value>> append;
    private final boolean adds;
    private final boolean ofReplica;
    private final boolean isAbsence;

    /** The memories, or the replicas, that have answered. */
    private ProcessSet live = ProcessSet.none();

    private long question = -1;
    private boolean passed;
    private Clock.@Nullable Timer timer;

    Check(
        Membership.Request request,
        CompletableFuture<Value> result,
        BiConsumer<Membership.Request, CompletableFuture<Value>> append,
        boolean isAbsence) {
      this.isAbsence = isAbsence;
      this.request = request;
      this.result = result;
      this.append = append;
      change = request.change();
      adds = change.kind() == Change.Kind.ADD_REPLICA || change.kind() == Change.Kind.ADD_MEMORY;
      ofReplica =
          change.kind() == Change.Kind.ADD_REPLICA || change.kind() == Change.Kind.REMOVE_REPLICA;
    }

    void begin() {
      if (requests.refuses(result)) {
        return;
      }
      if ((adds && ofReplica && !core.isKeptByMajority())
          || change.number() < 1
          || !core.rules().guardsChanges()) {
        append.accept(request, result);
        return;
      }
      question = core.process().nonceBelow(1L << 60);
      passed = false;
      live = ofReplica ? ProcessSet.of(core.process().self()) : ProcessSet.none();
      CompletableFuture<Long> current = new CompletableFuture<>();
      requests.reads().confirm(current);
      var _ =
          current.whenComplete((applied, failure) -> {
            if (failure != null) {
              result.completeExceptionally(failure);
            } else {
              core.process().execute(() -> ask(ROUNDS));
            }
          });
    }

    private void ask(int rounds) {
      if (isSettled()) {
        return;
      }
      if (rounds == 0) {
        result.completeExceptionally(new IllegalArgumentException(refusal()));
        return;
      }
      for (int member : remaining().without(live).stream().toArray()) {
        if (ofReplica) {
          if (member <= core.process().processes()) {
            core.send(member, new LogMessage.Ping(question));
          }
        } else if (member <= core.process().memories()) {
          memories
              .connection(member)
              .read(
                  core.layout().region,
                  0,
                  (outcome, value) -> {
                    if (outcome == Outcome.ACK) {
                      answered(member);
                    }
                  });
        }
      }
      timer = core.after(core.settings().timing().silenceNanos(), () -> ask(rounds - 1));
    }

    private void answered(int member) {
      live = live.union(ProcessSet.of(member));
      isSettled();
    }

    /** Appends the change if it passes now. Returns whether the check has ended. */
    private boolean isSettled() {
      if (!passed && !result.isDone() && (isPointless() || answering().size() >= needed())) {
        passed = true;
        if (timer != null) {
          timer.cancel();
        }
        appendChecked();
      }
      return passed || result.isDone();
    }

    private void appendChecked() {
      Membership.Request checked = new Membership.Request(change, core.configuration().index());
      boolean fits = checked.encode().length() <= core.settings().commandBytes();
      if (isAbsence || request.expected() != Membership.Request.ANY || !fits) {
        append.accept(request, result);
        return;
      }
      CompletableFuture<Value> attempt = new CompletableFuture<>();
      append.accept(checked, attempt);
      var _ =
          attempt.whenComplete((changed, failure) -> {
            if (failure != null) {
              result.completeExceptionally(failure);
            } else if (changed.word() == 0 && !checked.appliesTo(core.configuration())) {
              core.process().execute(this::begin);
            } else {
              result.complete(changed);
            }
          });
    }

    /** Whether the log will answer that nothing has changed. */
    private boolean isPointless() {
      Configuration now = core.configuration();
      ProcessSet all = ofReplica ? now.replicas() : now.memories();
      return !request.appliesTo(now)
          || (adds
              ? all.contains(change.number())
              : !all.contains(change.number()) || (all.size() == 1 && !isAbsence));
    }

    /** The replicas after the change, or the memories that count then. */
    private ProcessSet remaining() {
      Configuration now = core.configuration();
      ProcessSet all = ofReplica ? now.replicas() : now.deciding();
      ProcessSet one = ProcessSet.of(change.number());
      return adds ? all.union(one) : all.without(one);
    }

    private ProcessSet answering() {
      return remaining().without(remaining().without(live));
    }

    private int needed() {
      if (ofReplica) {
        int replicas = (isAbsence ? core.configuration().replicas() : remaining()).size();
        return core.isKeptByMajority() ? core.rules().stores(replicas) : 1;
      } else if (isAbsence) {
        return core.rules().quorum(core.configuration().deciding().size());
      }
      return remaining().isEmpty() ? 1 : core.rules().quorum(remaining().size());
    }

    private String refusal() {
      List<Integer> silent = remaining().without(live).stream().boxed().toList();
      if (isAbsence) {
        return String.format(
            "cannot do without machine %d: the log needs %d %s, but only %s of the others"
                + " answer. Start or add another machine first; nothing was changed",
            change.number(),
            needed(),
            ofReplica ? "replicas" : "memories",
            answering().stream().boxed().toList());
      }
      if (ofReplica && needed() == 1) {
        return String.format(
            "cannot remove replica %d: none of the remaining replicas %s answers. Start one of"
                + " them first; nothing was changed",
            change.number(), silent);
      }
      if (silent.isEmpty()) {
        return String.format(
            "cannot remove memory %d: the other memories have not been filled yet. Start them"
                + " first; nothing was changed",
            change.number());
      }
      return String.format(
          "cannot %s %s %d: the log would need %d of the %s %s, but %s do not answer"
              + " replica %d. Start %s first; nothing was changed",
          adds ? "add" : "remove",
          ofReplica ? "replica" : "memory",
          change.number(),
          needed(),
          ofReplica ? "replicas" : "memories",
          remaining().stream().boxed().toList(),
          silent,
          core.process().self(),
          adds ? "them" : "or remove those");
    }
  }
}
