package org.remora.byzantine;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.broadcast.Protocol;
import org.remora.byzantine.broadcast.TrustedLinks;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.paxos.LocalEvent;
import org.remora.crash.Omega;
import org.remora.crash.internal.Instances;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;
import org.remora.memory.registers.Quorum;

/**
 * The base class of the Byzantine agreement algorithms. One object runs an algorithm at one
 * process. This class implements the methods that the application calls, such as {@code propose}
 * and {@code close}, and holds the future that returns the decision. It also builds the {@link
 * Report}, which says how the process decided and which other processes it found to be Byzantine.
 */
abstract class Participant implements ByzantineConsensus {
  final Context context;
  private final ProcessContext process;
  private final ByzantineInstance instance;
  private final ByzantineAlgorithm algorithm;
  private final Omega omega;
  private final Calls calls;
  private @Nullable EarlierWrites search;
  private final CompletableFuture<Value> decision = new CompletableFuture<>();
  private @Nullable TrustedLinks links;

  /** The listener at Ω; null without {@link #links}. */
  private @Nullable Runnable listener;

  private Report.Path path = Report.Path.NONE;
  private Value backupDecision = Value.BOTTOM;
  private final List<Runnable> early = new ArrayList<>();
  private boolean begun;
  private boolean closed;

  Participant(
      ByzantineAlgorithm algorithm,
      ProcessContext process,
      Omega omega,
      ByzantineInstance instance,
      ByzantineRules rules) {
    this.algorithm = algorithm;
    this.process = process;
    this.omega = omega;
    this.instance = instance;
    context =
        Context.of(
            process, instance, algorithm.domain(instance, process.signer()), rules, this::refused);
    calls =
        new Calls(
            process,
            decision::completeExceptionally,
            why ->
                new IllegalStateException(
                    "the local process has stopped and no longer takes part in the agreement",
                    why));
  }

  /** Starts the participant; on the event loop. */
  final void begin() {
    if (closed) {
      return;
    }
    EarlierRuns earlier =
        context.rules().abstainsAfterRestart() ? process.earlierRuns() : EarlierRuns.NONE;
    if (earlier == EarlierRuns.UNKNOWN) {
      search = new EarlierWrites(algorithm, process, instance, this::refused, this::begin);
    } else {
      begin(earlier == EarlierRuns.SOME);
    }
  }

  private void begin(boolean restarted) {
    begun = true;
    if (restarted) {
      closed = true;
      fail(new RestartedException(process.self(), instance.number()));
    } else {
      start();
      early.forEach(Runnable::run);
    }
    early.clear();
  }

  /** Starts the algorithm itself; called by {@link #begin}. */
  abstract void start();

  /**
   * Called when the application wants the decision, on the event loop. It proposes {@code value},
   * or nothing if that is ⊥.
   */
  abstract void want(Value value, int priority);

  /** Stops everything that {@link #start} began, except the links; on the event loop. */
  void stop() {}

  /** Adds the results of Cheap Quorum to the report, if the algorithm has it. */
  Report reported(Report soFar) {
    return soFar;
  }

  @Override
  public final CompletableFuture<Value> propose(Value value) {
    return propose(value, 0);
  }

  @Override
  public final CompletableFuture<Value> propose(Value value, int priority) {
    if (value.isBottom()) {
      throw new IllegalArgumentException("⊥ cannot be proposed");
    }
    if (value.length() > instance.valueBytes()) {
      throw new IllegalArgumentException(
          "a value of "
              + value.length()
              + " bytes is proposed; the instance allows at most "
              + instance.valueBytes());
    }
    if (priority < 0) {
      throw new IllegalArgumentException("a priority must not be negative");
    }
    return wanted(value, priority);
  }

  @Override
  public final CompletableFuture<Value> decision() {
    return wanted(Value.BOTTOM, 0);
  }

  private CompletableFuture<Value> wanted(Value value, int priority) {
    process.execute(() -> {
      if (closed) {
        return;
      }
      if (begun) {
        want(value, priority);
      } else {
        // This task ran before begin(), or the search for earlier writes has not ended.
        early.add(() -> want(value, priority));
      }
    });
    return decision.copy();
  }

  @Override
  public final CompletableFuture<Report> report() {
    return calls.ask(report ->
        report.complete(
            reported(
                new Report(
                    path,
                    null,
                    null,
                    Value.BOTTOM,
                    backupDecision,
                    context.findings().list(),
                    links != null && links.exhausted()))));
  }

  @Override
  public final void close() {
    process.execute(() -> close(Instances.closed(instance.number())));
  }

  private void close(RuntimeException why) {
    closed = true;
    stop();
    if (links != null) {
      links.stop();
    }
    if (listener != null) {
      omega.removeListener(listener);
    }
    if (search != null) {
      search.cancel();
    }
    early.clear();
    fail(why);
  }

  /** Closes this participant if no majority of the memories can have the region. */
  private void refused(Region region) {
    int spare = process.memories() - Quorum.majority(process.memories());
    for (int memory = 1; memory <= process.memories(); memory++) {
      String refusal = process.memory(memory).refusal(region);
      if (refusal != null && --spare < 0) {
        close(Instances.refused(instance.number(), refusal));
        return;
      }
    }
  }

  /** Starts a protocol over trusted links, and passes it every change of Ω's leader. */
  final void link(Protocol.Maker maker) {
    links = new TrustedLinks(context, maker);
    links.start();
    nameLeader();
    listener = this::nameLeader;
    omega.onChange(listener);
  }

  /** Passes an event to the protocol. Only after {@link #link}. */
  final void local(LocalEvent event) {
    Objects.requireNonNull(links).local(event.encode());
  }

  private void nameLeader() {
    // After the decision no leader is needed, and the event would only lengthen the history.
    if (!closed && backupDecision.isBottom()) {
      local(new LocalEvent.Leader(omega.leader()));
    }
  }

  /**
   * Receives the decision of the protocol of process {@code number}. Decisions of the other
   * processes' protocols, which are replayed here, are ignored.
   */
  final void backupDecided(int number, Value value) {
    if (number == process.self()) {
      backupDecision = value;
      decide(Report.Path.BACKUP, value);
    }
  }

  final void decide(Report.Path by, Value value) {
    if (path == Report.Path.NONE) {
      path = by;
      decision.complete(value);
    }
  }

  final void fail(RuntimeException reason) {
    decision.completeExceptionally(reason);
  }
}
