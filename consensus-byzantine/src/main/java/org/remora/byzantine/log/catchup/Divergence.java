package org.remora.byzantine.log.catchup;

import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.log.internal.DivergenceText;
import org.remora.log.internal.FieldHashes;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a replica whose outcomes or states differ from those of the others.
 *
 * <pre>
 * send the outcomes of applied entries to all, within a timeout
 * answer an outcome that differs with the own one
 * when f + 1 others contradict an own outcome or checkpoint, or a stable checkpoint does:
 *   apply nothing more
 *   show the own side to all, until they have confirmed it or two timeouts have passed
 *   save the state, bar the store, and stop
 * </pre>
 *
 * <p>One of f + 1 replicas is correct, so the machine is not deterministic, and n − f replicas
 * cannot agree with this one. Fewer prove nothing. Links are authentic and no claim is passed on,
 * so claims need no signatures. No text of another replica gets into a message.
 */
public final class Divergence extends ReplicaPart {
  private static final Logger LOG = LoggerFactory.getLogger(Divergence.class);

  /** Outcomes are sent at once when they have so many bytes. */
  private static final int UNSENT_BYTES_MAX = 4096;

  /** A stopping replica shows its side so often, twice in each timeout. */
  private static final int ROUNDS = 4;

  private final History history;
  private final RequestExecutor executor;
  private final Disk disk;
  private final Archive archive;
  private final AnswerLimits limits;
  private final Supplier<Checkpoints> checkpoints;
  private final Claims outcomes;
  private final Claims states;

  private final Map<Long, Value> unsent = new TreeMap<>();
  private int unsentBytes;
  private boolean sendsLater;

  /** By replica, the last entry for which it was sent a contradicting outcome. */
  private final long[] contradicted;

  /** By replica, the last stable checkpoint against which it has signed; 0 once it agrees. */
  private final long[] differedAt;

  private final boolean wasResolved;
  private boolean watchesEnd;

  /** By kept state, the hashes of its fields; ⊥ while a job computes them. */
  private final Map<Long, Value> fields = new TreeMap<>();

  /** By replica, the last side that it has shown, and the replicas that wait for an answer. */
  private final Map<Integer, Side> sides = new TreeMap<>();

  private final BitSet asking = new BitSet();

  /** The replicas that need nothing more from this one. */
  private final BitSet informed = new BitSet();

  private @Nullable Verdict verdict;

  /** The first difference from the own store, as a reason to stop; empty if there is none. */
  private String replay = "";

  /** The states up to this entry come from the replay, and their proofs from the store. */
  private long replayed;

  /** The checkpoint for whose stall the state was saved, and the operator's steps. */
  private long stalledAt;

  private String stallSteps = "";

  private record Subject(boolean isState, long index) {}

  private record Side(Subject subject, Value fields) {}

  /** A proven difference. It keeps its own evidence, because the log goes on meanwhile. */
  private static final class Verdict {
    final Subject subject;
    final Value claim;
    final Value entry;
    final long since;
    Map<Value, List<Integer>> groups;

    /** ⊥ until this replica has shown its side. */
    Value fields = Value.BOTTOM;

    Verdict(
        Subject subject, Value claim, Value entry, long since, Map<Value, List<Integer>> groups) {
      this.subject = subject;
      this.claim = claim;
      this.entry = entry;
      this.since = since;
      this.groups = groups;
    }
  }

  /** Has compared nothing yet. */
  public Divergence(
      Context context,
      History history,
      RequestExecutor executor,
      Disk disk,
      Archive archive,
      AnswerLimits limits,
      Supplier<Checkpoints> checkpoints) {
    super(context);
    this.history = history;
    this.executor = executor;
    this.disk = disk;
    this.archive = archive;
    this.limits = limits;
    this.checkpoints = checkpoints;
    outcomes = new Claims(config.processes(), self);
    states = new Claims(config.processes(), self);
    informed.set(self);
    contradicted = new long[config.processes() + 1];
    differedAt = new long[contradicted.length];
    wasResolved = archive.resolution().isPresent();
  }

  /** An entry was just applied. */
  public void applied(Node node) {
    Value own = executor.checks.outcomes();
    if (own.length() == 0) {
      return;
    }
    compareWithStore(node, own);
    disk.applied(node);
    if (disk.isRecovering()) {
      return;
    }
    unsent.put(node.index, own);
    unsentBytes += Long.BYTES + ValueWriter.sizeOf(own);
    if (unsentBytes >= UNSENT_BYTES_MAX) {
      sendOutcomes();
    } else if (!sendsLater) {
      sendsLater = true;
      clock.after(
          config.patienceNanos(),
          () -> {
            sendsLater = false;
            sendOutcomes();
          });
    }
    claim(self, new Subject(false, node.index), own);
  }

  /** Sends the outcomes that wait. */
  public void sendOutcomes() {
    if (unsentBytes > 0 && !status.isStopped()) {
      ValueWriter body = new ValueWriter(unsentBytes);
      unsent.forEach((index, own) -> body.putLong(index).putValue(own));
      peers.broadcast(Message.of(Kind.OUTCOMES, 0, body.toValue()));
      unsent.clear();
      unsentBytes = 0;
    }
  }

  // ---- The replay.

  /** Takes the stored outcomes of an entry, or the computed ones. Either may come first. */
  public void compareWithStore(Node node, Value found) {
    if (node.outcomes.length() == 0) {
      node.outcomes = found;
      if (disk.isRecovering()) {
        outcomes.put(self, node.index, found, history.root().index);
      }
    } else if (!node.outcomes.equals(found)
        && replay.isEmpty()
        && rules.holds(Rule.CHECKS_REPLAYS)) {
      replay =
          DivergenceText.replay(
              node.index, executor.checks.describe(node.entry, node.outcomes, found));
    }
  }

  /**
   * Stops if the replay has differed. That waits for its end, because an operator can only choose a
   * state that is not older than the stable checkpoint.
   */
  public void replayed(long decided) {
    replayed = Math.min(decided, checkpoints.get().index());
    if (!replay.isEmpty() && !status.isStopped()) {
      stop(replay, false);
    }
  }

  // ---- The other replicas.

  /** A replica, perhaps this one, has signed a checkpoint. */
  void signed(int replica, Checkpoint checkpoint) {
    claim(replica, new Subject(true, checkpoint.index()), checkpoint.encode());
    if (executor.end() > 0 && !watchesEnd && !states.differing(checkpoint.index()).isEmpty()) {
      watchesEnd = true; // No request waits after the end, so no timeout reports the stall.
      clock.after(2 * config.patienceNanos(), this::stall);
    }
  }

  /** A replica has signed a state of the stable checkpoint's entry. The signature is unchecked. */
  void judge(int replica, Checkpoint signed, Value signature, boolean agrees) {
    if (agrees && (differedAt[replica] == 0 || differedAt[replica] >= signed.index())) {
      return;
    }
    boolean isValid = proofs.isSigned(replica, signed, signature);
    if (!isValid) {
      peers.guilty(replica, Finding.Guilt.FALSE_STEP);
    }
    // Unlike other guilt this can end, because an operator can resolve a correct replica.
    differedAt[replica] = isValid && !agrees ? signed.index() : 0;
    peers.differs(replica, differedAt[replica] > 0);
  }

  /**
   * Whether to sign a checkpoint that is stable already. The others would otherwise never see that
   * a resolved replica agrees again, if it is always the slowest.
   */
  boolean signsLate(Checkpoint stable) {
    return wasResolved && !disk.isRecovering() && states.of(self, stable.index()).length() == 0;
  }

  /** The own state is not that of the stable checkpoint, which has this valid proof. */
  void outvoted(Checkpoint own, Value proof) {
    if (disk.isRecovering() || own.index() <= replayed) {
      if (replay.isEmpty()) {
        replay =
            "the state after entry "
                + own.index()
                + " differs in the replay from the stable checkpoint in the store: the program has"
                + " changed, or is not deterministic. After a change, start the former service with"
                + " this release of Remora"
                + (executor.checks.exist() ? ", stop it cleanly, and then upgrade" : "");
      }
      if (!disk.isRecovering()) {
        stop(replay, false);
      }
      return;
    }
    Certificate stable =
        Objects.requireNonNull(Certificate.decode(proof, Checkpoint.BYTES, config.processes()));
    convict(
        new Subject(true, own.index()),
        own.encode(),
        Collections.singletonMap(stable.content(), List.copyOf(stable.signatures().keySet())));
  }

  private Claims claims(Subject subject) {
    return subject.isState ? states : outcomes;
  }

  private void claim(int replica, Subject subject, Value claim) {
    if (claim.length() == 0 || claim.length() > Math.max(config.entryBytes(), Checkpoint.BYTES)) {
      return;
    }
    Claims claims = claims(subject);
    claims.put(replica, subject.index, claim, history.root().index);
    if (claims.differing(subject.index).size() >= rules.accusers(config.faults())) {
      convict(subject, claims.of(self, subject.index), claims.groups(subject.index));
    }
  }

  /**
   * Another replica has sent a message about outcomes or states.
   *
   * @throws MalformedValueException if its sender lies
   */
  public void received(int from, Message message) {
    ValueReader body = new ValueReader(message.body());
    if (message.kind() == Kind.OUTCOMES) {
      for (int i = 0; i < UNSENT_BYTES_MAX / Long.BYTES && !body.isAtEnd(); i++) {
        outcome(from, body.takeLong(), body.takeValue());
      }
      return;
    }
    Subject subject = new Subject(body.takeByte() == 1, body.takeLong());
    Value claim = body.takeValue();
    Value hashes = body.takeValue();
    if (hashes.isBottom() || hashes.length() > FieldHashes.BYTES_MAX) {
      throw new MalformedValueException("the hashes of the fields are missing or too long");
    }
    sides.put(from, new Side(subject, Value.of(hashes.toBytes())));
    claim(from, subject, claim);
    if (message.kind() == Kind.STOPPING) {
      asking.set(from);
    }
    if (verdict != null) {
      informed.set(from);
    }
    proceed();
  }

  /**
   * A replica that catches up has missed the outcomes of the others, so it gets those that differ.
   */
  private void outcome(int from, long index, Value claim) {
    Value own = outcomes.of(self, index);
    if (own.length() > 0 && !own.equals(claim) && index > contradicted[from]) {
      contradicted[from] = index;
      limits.serve(
          from,
          () -> {
            ValueWriter body = new ValueWriter().putLong(index).putValue(own);
            peers.send(from, Message.of(Kind.OUTCOMES, 0, body.toValue()));
            return own.length();
          });
    }
    claim(from, new Subject(false, index), claim);
  }

  private void convict(Subject subject, Value own, Map<Value, List<Integer>> groups) {
    if (verdict == null) {
      Value entry = history.decided().upTo(subject.index).entry;
      verdict = new Verdict(subject, own, entry, clock.now(), groups);
      status.beginToStop();
      sides.forEach((replica, side) -> informed.set(replica, side.subject.equals(subject)));
      process.execute(this::proceed); // not at once, because the caller goes on
    } else if (verdict.subject.equals(subject) && !isMajority(rivals(verdict).getValue())) {
      verdict.groups = groups;
    }
  }

  /** Takes the steps that have waited for the hashes of fields, or for other replicas. */
  private void proceed() {
    if (status.isStopped()) {
      return;
    }
    sides.forEach(this::answer);
    Verdict found = verdict;
    if (found != null && found.fields.isBottom()) {
      found.fields = fields(found.subject);
      if (!found.fields.isBottom()) {
        // The others need about as long for their fields.
        long nanos = config.patienceNanos() / 2 + clock.now() - found.since;
        show(found, nanos, rules.holds(Rule.LEAVES_EVIDENCE) ? ROUNDS : 0);
      }
    }
    if (found != null
        && !found.fields.isBottom()
        && config.replicas().stream().allMatch(informed::get)) {
      conclude();
    }
  }

  private void answer(int to, Side side) {
    Value hashes = asking.get(to) ? fields(side.subject) : Value.BOTTOM;
    if (!hashes.isBottom()) {
      asking.clear(to);
      Value own = claims(side.subject).of(self, side.subject.index);
      limits.serve(
          to,
          () -> {
            peers.send(
                to, Message.of(Kind.WITNESS, 0, encode(side.subject, own, hashes).toValue()));
            return own.length() + hashes.length();
          });
    }
  }

  private void show(Verdict found, long nanos, int rounds) {
    if (rounds == 0 || status.isStopped()) {
      conclude();
      return;
    }
    sendOutcomes();
    peers.broadcast(
        Message.of(Kind.STOPPING, 0, encode(found.subject, found.claim, found.fields).toValue()));
    clock.after(nanos, () -> show(found, nanos, rounds - 1));
  }

  private static ValueWriter encode(Subject subject, Value claim, Value hashes) {
    return new ValueWriter()
        .putByte(subject.isState ? 1 : 0)
        .putLong(subject.index)
        .putValue(claim)
        .putValue(hashes);
  }

  /** The hashes of the own fields; ⊥ until a job has them. A liar causes one job for each state. */
  private Value fields(Subject subject) {
    Snapshot state = subject.isState ? checkpoints.get().state(subject.index) : null;
    if (state == null || !executor.checks.exist()) {
      return Value.EMPTY;
    }
    fields.keySet().removeIf(index -> checkpoints.get().state(index) == null);
    if (fields.putIfAbsent(subject.index, Value.BOTTOM) == null) {
      disk.offload(() -> {
        Value hashes = hashFields(state);
        process.execute(() -> {
          fields.put(subject.index, hashes);
          proceed();
        });
      });
    }
    return fields.getOrDefault(subject.index, Value.BOTTOM);
  }

  private Value hashFields(Snapshot state) {
    try {
      return executor.checks.fields(state);
    } catch (Throwable thrown) { // user code or the disk: only a message depends on it
      LOG.warn("replica {} cannot compare the fields of its state", self, thrown);
      return Value.EMPTY;
    }
  }

  /** The largest group that contradicts this replica. */
  private static Map.Entry<Value, List<Integer>> rivals(Verdict found) {
    return found.groups.entrySet().stream()
        .filter(group -> !group.getKey().equals(found.claim))
        .max(Comparator.comparingInt(group -> group.getValue().size()))
        .orElseThrow();
  }

  private boolean isMajority(List<Integer> group) {
    return group.size() >= config.correct();
  }

  /** Whether this replica is about to stop because it differs. */
  public boolean isProven() {
    return verdict != null;
  }

  /** Stops now if a difference is proven. */
  public void conclude() {
    if (verdict != null && !status.isStopped()) {
      stop(reason(verdict), true);
    }
  }

  private String reason(Verdict found) {
    Map.Entry<Value, List<Integer>> rivals = rivals(found);
    String names = "";
    for (int replica : rivals.getValue()) {
      Side side = sides.get(replica);
      if (names.isEmpty()
          && side != null
          && side.subject.equals(found.subject)
          && !found.fields.isBottom()) {
        names = FieldHashes.difference(found.fields, side.fields);
      }
    }
    String difference =
        found.subject.isState
            ? DivergenceText.state(found.subject.index, names)
            : DivergenceText.outcome(
                found.subject.index,
                executor.checks.describe(found.entry, found.claim, rivals.getKey()));
    return isMajority(rivals.getValue())
        ? DivergenceText.outvoted(difference, rivals.getValue())
        : DivergenceText.noMajority(difference, found.groups.values());
  }

  private void stop(String reason, boolean bars) {
    String text = DivergenceText.withSteps(reason, save(!bars));
    status.stop(
        new IllegalStateException(DivergenceText.withSteps(text, bars ? archive.bar(reason) : "")));
  }

  /** Saves the present state, and returns the operator's steps. */
  private String save(boolean ofReplay) {
    try {
      if (!disk.exists()) {
        return "";
      }
      var parts = SavedState.parts(history, checkpoints.get(), executor);
      return ofReplay
          ? archive.keepReplayed(executor.lastApplied(), parts)
          : archive.keepDiverged(executor.lastApplied(), parts);
    } catch (Throwable thrown) { // user code: the reason for the stop must not get lost
      // A resolution lifts only the bar of a run that has called keepDiverged.
      Iterator<Value> failing =
          Stream.<Value>generate(
                  () -> {
                    throw new IllegalStateException(thrown);
                  })
              .iterator();
      return DivergenceText.withSteps(
          "Its state could not be saved: " + thrown,
          archive.keepDiverged(executor.lastApplied(), failing));
    }
  }

  /**
   * Explains a log that makes no progress because states differ; else empty. Too few replicas may
   * differ to prove it. This one then goes on, but saves its state once, for an operator's choice.
   */
  public String stall() {
    if (verdict != null) {
      return reason(verdict);
    }
    Checkpoints all = checkpoints.get();
    long index = all.isAtLimit() && status.applies() ? states.firstDifference(all.index()) : 0;
    if (index == 0) {
      return "";
    }
    String text =
        "the log waits for a stable checkpoint, but "
            + DivergenceText.state(index, "")
            + ": replicas "
            + states.differing(index)
            + " have signed another one. They lie, or commands are not"
            + " deterministic. First start all absent replicas";
    if (stalledAt == 0) { // once in a run, or a liar could fill the disk
      stalledAt = index;
      stallSteps = save(false);
      LOG.warn("replica {}: {}", self, DivergenceText.withSteps(text, stallSteps));
    }
    return DivergenceText.withSteps(
        text, stalledAt == index ? stallSteps : "To save its state, restart this replica");
  }
}
