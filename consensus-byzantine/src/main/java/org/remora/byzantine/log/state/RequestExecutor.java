package org.remora.byzantine.log.state;

import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestId;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.format.UsedNumbers;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.machine.Applier;
import org.remora.log.Origin;
import org.remora.log.internal.FeatureTable;
import org.remora.log.internal.Thrown;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * Applies decided entries to the state machine, each request exactly once. Whether a request was
 * already applied follows from the log alone, so all replicas skip the same duplicates. A leader
 * may order a request twice, and a client may sign two commands under one request number. In both
 * cases only the first request in the log counts. {@link SessionTable} records the applied
 * requests.
 */
public final class RequestExecutor {
  /**
   * The most by which a request's number may exceed the number up to which all requests of its
   * client were applied.
   */
  public static final int AHEAD_MAX = 1024;

  /** How many sessions of each client are remembered. */
  public static final int SESSIONS_MAX = 8;

  /** The {@link Answer#failure} of a result that was discarded. No class has this name. */
  public static final String DISCARDED = "-";

  /** Stands in a snapshot where the sender of another kept result would. The features follow. */
  private static final int FEATURES_FOLLOW = -1;

  /** The features that are on. */
  public final FeatureSwitch features;

  /** The state machine. */
  public final Applier machine;

  /** The checks of a {@code CheckedMachine}. */
  public final MachineChecks checks;

  /** The questions that wait for the end of the machine's pause. */
  public final HeldQuestions held = new HeldQuestions();

  private final Config config;
  private final ByzantineLogRules rules;
  private final Listener listener;
  private final Signer founders;
  private final Signatures signatures;
  private final ClientTable clients;
  private final ThrownClasses thrownClasses = new ThrownClasses();
  private final SessionTable sessions;

  /** The log that continues with this state; null until this log ends. */
  private volatile @Nullable Successor successor;

  /** The index of the entry that ended the log; 0 before that. */
  private long end;

  /** The total length of the logs before this one, so that indexes grow for the state machine. */
  private long before;

  private long lastApplied;

  /** Whether the request that is being applied makes other requests impossible. */
  private boolean closes;

  /** Gets the results of requests. */
  public interface Listener {
    /** A request was applied. Either there is a result, or the state machine has thrown. */
    void applied(Request request, Value result, @Nullable Throwable thrown);

    /**
     * Some requests may have become impossible: a session has ended, a client has lost its key, or
     * the log has ended.
     */
    void closed();

    /** The state machine has failed, so its state is unknown. */
    void failed(Throwable thrown);
  }

  /**
   * An executor that has applied nothing. {@code machine} must be in its initial state.
   *
   * @param founders knows the public keys of the replicas and of the founding clients
   * @param signatures checks signatures under the identity of this log
   */
  public RequestExecutor(
      Config config,
      ByzantineLogRules rules,
      Signer founders,
      Signatures signatures,
      StateMachine machine,
      Listener listener) {
    this(config, rules, founders, signatures, new Applier(machine), listener);
  }

  private RequestExecutor(
      Config config,
      ByzantineLogRules rules,
      Signer founders,
      Signatures signatures,
      Applier machine,
      Listener listener) {
    this.config = config;
    this.rules = rules;
    this.founders = founders;
    this.signatures = signatures;
    features = new FeatureSwitch(config, rules, signatures);
    this.machine = machine;
    this.listener = listener;
    clients = new ClientTable(config, rules, founders);
    checks = new MachineChecks(config, machine);
    sessions = new SessionTable(config, rules);
  }

  /** Tells the machine of the replicas and features, before anything is applied or restored. */
  public void begin() {
    checks.amongLiars();
    features.begin(machine);
  }

  /**
   * The result of a request.
   *
   * @param run the run of the client that sent the request
   * @param result the result of the state machine; ⊥ if it threw
   * @param failure the {@linkplain Applier#storedName stored name} of what it threw; empty if
   *     nothing
   */
  public record Answer(long run, Value result, String failure) {}

  /** The settings and the final state of the log that this one succeeds. */
  public record Predecessor(Config config, Snapshot snapshot) {}

  /**
   * The whole state, in parts: first the table of requests, then the application's state. The first
   * part has the successor, the sessions of the founders, those of added clients, the table of
   * clients, the order of the kept results, and the features if any is on. A final state of version
   * 2 ends before the sessions of added clients. Once the log has ended, a part with only the
   * successor comes before all others: its chunk proves the successor to processes that may not see
   * the state.
   */
  public Iterator<Value> capture() {
    Value next = successor == null ? Value.BOTTOM : successor.encode();
    ValueWriter writer = new ValueWriter().putValue(next).putLong(end).putLong(before);
    sessions.capture(writer);
    clients.capture(writer);
    sessions.captureResultOrder(writer);
    if (!features.table().since().isEmpty()) {
      features.table().encodeTo(writer.putInt(FEATURES_FOLLOW));
    }
    List<Value> own =
        successor == null
            ? List.of(writer.toValue())
            : List.of(new ValueWriter().putValue(next).toValue(), writer.toValue());
    Iterator<Value> state = machine.capture();
    return machine.canPause()
        ? new Snapshot.LastPartInPieces(own, state)
        : Parts.concat(List.of(own.iterator(), state));
  }

  /** Replaces the whole state. */
  public void restore(Snapshot snapshot) {
    restore(snapshot, false);
  }

  /** As above; with {@code mayPause} the machine may begin a pause. */
  public void restore(Snapshot snapshot, boolean mayPause) {
    Snapshot.Reader parts = snapshot.parts();
    restoreRequests(parts);
    machine.restore(machine.canPause() ? parts.inPieces() : parts, mayPause);
    lastApplied = snapshot.checkpoint.index();
  }

  /** Replaces the whole state by one that was captured after an entry. */
  public void restore(long index, Iterator<Value> parts) {
    restoreRequests(parts);
    machine.restore(parts, false);
    lastApplied = index;
  }

  private void restoreRequests(Iterator<Value> parts) {
    Value first = parts.next();
    first =
        ValueWriter.sizeOf(new ValueReader(first).takeValue()) == first.length()
            ? parts.next()
            : first;
    ValueReader reader = new ValueReader(first);
    reader.takeValue();
    successor = successor(first);
    end = reader.takeLong();
    before = reader.takeLong();
    sessions.restoreFounders(reader);
    if (!reader.isAtEnd()) {
      sessions.restoreAdded(reader);
      clients.restore(reader);
    }
    features.restore(null);
    while (!reader.isAtEnd()) {
      int sender = reader.takeInt();
      if (sender == FEATURES_FOLLOW) {
        features.restore(reader);
      } else {
        sessions.restoreNextResult(sender, reader);
      }
    }
  }

  /** The successor that a state names, by its first part; null if the log had not ended. */
  public static @Nullable Successor successor(Value firstPart) {
    Value named = new ValueReader(firstPart).takeValue();
    return named.isBottom() ? null : Successor.decode(named);
  }

  /**
   * Begins with the final state of the log that this one succeeds. Clients keep their sessions, so
   * a request that has taken effect there does not take effect again. Requests of replicas begin
   * anew: each replica knows which of its own have taken effect.
   */
  public void succeed(Predecessor from) {
    RequestExecutor old =
        new RequestExecutor(from.config(), rules, founders, signatures, machine, listener);
    old.restore(from.snapshot());
    before = old.before + old.end;
    clients.succeed(old.clients);
    features.succeed(old.features);
    if (machine.checked != null) {
      machine.checked.beginSuccessor();
    }
    if (rules.holds(Rule.KEEPS_SESSIONS)) {
      sessions.succeed(old.sessions, clients);
    }
  }

  /** The table of clients. */
  public ClientTable clients() {
    return clients;
  }

  /**
   * Whether the key that has signed a request belongs to its sender now. The signature itself must
   * have been checked.
   */
  public boolean knows(Request request) {
    return knows(request.client(), request.key());
  }

  /** Whether a key belongs to a sender now. An empty key stands for the sender's founding key. */
  public boolean knows(int sender, Value key) {
    return sender <= config.processes()
        ? sender >= 1 && key.length() == 0
        : clients.has(sender - config.processes(), key);
  }

  /** The log that continues with this state; null if this log has not ended. For any thread. */
  public @Nullable Successor successor() {
    return successor;
  }

  /** The index of the entry that ended the log; 0 if it has not ended. */
  public long end() {
    return end;
  }

  /** The numbers that the sessions of a client have used. */
  public UsedNumbers used(int sender) {
    return sessions.used(sender);
  }

  /**
   * The result of a request; null if it was not applied, or if its client has confirmed the answer.
   */
  public @Nullable Answer answer(RequestId id) {
    return sessions.answer(id);
  }

  /**
   * The reply to a request that was applied; {@link Reply#ENDED} if its result is no longer kept.
   */
  public Reply reply(RequestId id) {
    Answer answer = answer(id);
    if (answer == null) {
      return Reply.ENDED;
    }
    return answer.failure().isEmpty()
        ? new Reply(Reply.Kind.RESULT, answer.result())
        : new Reply(Reply.Kind.FAILURE, Value.of(thrownClasses.take(id, answer.failure())));
  }

  /** The number up to which all requests of a replica were applied. */
  public long appliedUpTo(int replica) {
    return sessions.appliedUpTo(replica);
  }

  /** Whether a request has taken effect in a session that has not ended. */
  public boolean isApplied(RequestId id) {
    return sessions.isApplied(id);
  }

  /** Whether the session of a request has ended, so that the request can no longer take effect. */
  public boolean hasEnded(RequestId id) {
    return sessions.hasEnded(id);
  }

  /**
   * Whether a request would take effect if it were applied next, provided its key is {@linkplain
   * #knows known}.
   */
  public boolean isOpen(RequestId id) {
    return (successor == null || !rules.holds(Rule.ENDS_FOR_GOOD)) && sessions.isOpen(id);
  }

  /** The index of the last entry that the state includes; 0 if there is none. */
  public long lastApplied() {
    return lastApplied;
  }

  /**
   * Applies the next entry. Requests that are not {@linkplain #isOpen open} or {@linkplain #knows
   * known} are skipped.
   */
  public void apply(long index, Value encoded) {
    lastApplied = index;
    applyRequests(index, encoded);
    checks.endEntry();
  }

  private void applyRequests(long index, Value encoded) {
    Entry entry = Entry.decode(encoded);
    if (entry == null) {
      // A correct active never signs such an entry. If it was decided anyway, all replicas skip it.
      return;
    }
    for (Request request : entry.requests()) {
      boolean isKnown = knows(request) || !rules.holds(Rule.SKIPS_STRANGERS);
      int unsent = 0;
      // No part of a batch changes the table of clients.
      for (Request part : Batch.parts(request, config)) {
        checks.nextPart();
        if (isKnown && isOpen(RequestId.of(part, config)) && !apply(index, part, ++unsent)) {
          return;
        }
      }
    }
  }

  /**
   * Applies one request; false if the state machine has failed. {@code unsent} counts it and the
   * parts of its batch that were just applied.
   */
  private boolean apply(long index, Request request, int unsent) {
    Value result = Value.BOTTOM;
    Throwable thrown = null;
    closes = false;
    try {
      result = Objects.requireNonNull(result(index, request), "no result");
    } catch (Throwable failure) {
      if (Thrown.isOfThisJvm(failure)) {
        listener.failed(failure);
        return false;
      }
      // Every replica gets the same exception: it is the command's result. If a failed assertion
      // stopped the replicas, one client could stop the log.
      thrown = failure;
    }
    // Only the class: the message of an exception may differ between replicas.
    String failure = thrown == null ? "" : machine.storedName(thrown.getClass().getName());
    RequestId id = RequestId.of(request, config);
    if (thrown != null && !failure.equals(thrown.getClass().getName())) {
      thrownClasses.add(id, thrown.getClass().getName());
    }
    Answer answer = new Answer(request.run(), result, failure);
    boolean ends = sessions.add(request, id, answer, unsent) || closes;
    listener.applied(request, result, thrown);
    if (ends) {
      listener.closed();
    }
    return true;
  }

  private boolean switchesFeatureOn(long index, Value command) {
    FeatureTable former = features.table();
    boolean does = features.apply(before + index, command, machine);
    // A liar can repeat the entry, and must not cause a pass over the sessions each time.
    if (does && !features.table().equals(former)) {
      // A later program may apply the earlier entries, and throw other exceptions there.
      sessions.renameFailures(machine::storedName);
    }
    return does;
  }

  private Value result(long index, Request request) {
    if (request.client() <= config.processes()) {
      return request.command().isBottom() || switchesFeatureOn(index, request.command())
          ? Value.EMPTY
          : execute(Origin.replica(request.client()), index, request.command());
    }
    int client = request.client() - config.processes();
    Operation operation = Operation.decode(request.command());
    if (operation == null) {
      throw new MalformedValueException("a client has signed a malformed request");
    }
    return switch (operation.kind()) {
      case QUESTION -> machine.queryInLog(operation.content());
      case COMMAND -> execute(Origin.client(client), index, operation.content());
      case END -> end(index, client, operation.content());
      case CLIENTS -> change(client, operation.content());
      case BATCH -> throw new MalformedValueException("a client has signed a malformed batch");
      case FETCH, SESSIONS, LEAD ->
          throw new MalformedValueException(
              "invalid log entry: it contains a "
                  + operation.kind()
                  + " request, and such requests must never be written to the log");
    };
  }

  /**
   * Applies a copy: a state machine that keeps the command would else keep its whole entry. The
   * origin is authentic, because a correct replica accepts an entry only if each request in it is
   * signed by its sender, or comes from the leader that signed the entry.
   */
  private Value execute(Origin origin, long index, Value command) {
    checks.beginCommand();
    Value result = machine.apply(origin, before + index, SessionTable.copy(command));
    checks.endCommand(result);
    return result;
  }

  private Value change(int client, Value content) {
    if (client != config.administrator()
        && rules.holds(Rule.CHANGES_CLIENTS_FOR_THE_ADMINISTRATOR)) {
      throw new MalformedValueException("only the administrator may list or change the clients");
    }
    ClientChange change = ClientChange.decode(content);
    ClientChange.Outcome outcome = clients.apply(change);
    int sender = config.processes() + change.client();
    if (outcome.refusal().isEmpty() && change.kind() == ClientChange.Kind.REMOVE) {
      sessions.endAll(sender);
    } else if (outcome.refusal().isEmpty()
        && change.kind() == ClientChange.Kind.FREE
        && change.client() != client
        && used(sender).areScarce()) {
      sessions.freeNumbers(sender);
    } else if (outcome.refusal().isEmpty()
        && change.kind() == ClientChange.Kind.REKEY
        && !rules.holds(Rule.KEEPS_SESSIONS_WITH_A_NEW_KEY)) {
      sessions.forget(sender);
    }
    closes = change.kind() != ClientChange.Kind.ADD && change.kind() != ClientChange.Kind.LIST;
    return outcome.encode();
  }

  private Value end(long index, int client, Value content) {
    Successor next = Successor.decode(content);
    if (next == null
        || (client != config.administrator() && rules.holds(Rule.ENDS_FOR_THE_ADMINISTRATOR))) {
      throw new MalformedValueException(
          "a request to close the log permanently must come from the administrator client,"
              + " and must name a successor log");
    }
    successor = next;
    end = index;
    closes = true;
    return next.note();
  }

  /** Queries the state machine, at once or after its pause. The future gets the outcome. */
  public void query(Value question, CompletableFuture<Value> answer) {
    if (machine.isPaused() && held.add(answer, () -> query(question, answer))) {
      return;
    }
    try {
      answer.complete(machine.query(question));
    } catch (Throwable thrown) { // goes to the caller: a question changes nothing
      answer.completeExceptionally(thrown);
    }
  }
}
