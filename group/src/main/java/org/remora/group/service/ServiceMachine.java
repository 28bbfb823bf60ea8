package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.group.codec.Codec;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.log.Origin;
import org.remora.log.internal.PausingMachine;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of a service. It stops its replica by a {@link LinkageError}, which both logs
 * take as a fault of this program, and not as the result of a command.
 */
public final class ServiceMachine implements CheckedMachine, PausingMachine {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);

  /** How many of the first commands of each class are followed by a test of the state. */
  private static final int TESTS_MAX = 8;

  /** A larger state is tested only by the snapshots that the log takes. */
  private static final int TESTED_BYTES_MAX = 256 * 1024;

  /** The most timers that one report of a clock fires. The members then report again at once. */
  private static final int TIMERS_MAX = 1024;

  private static final Value FAILED = Value.of("failed");

  private static final Value NEEDS_MEMBER = Value.of("this service needs a member");

  /** Spares the state machines of all other programs the question of {@link #isHiddenIn}. */
  private static final AtomicBoolean ANY_NEEDS_MEMBER = new AtomicBoolean();

  final Program program;
  Frame frame = new Frame();
  volatile Agreed agreed;
  private final StateHolder state;

  // The other fields are not replicated.

  final Snapshots snapshots;

  /** The number of replicas of a Byzantine log; otherwise 0. */
  int replicas;

  /** The numbers of those replicas. */
  ProcessSet numbers = ProcessSet.none();

  /** The snapshot of this machine when it joined its group; empty once nobody needs it. */
  Value start = Value.EMPTY;

  /** The hash of the backup that {@link #start} comes from; else empty. */
  Value backup = Value.EMPTY;

  /** Whether the log may have had a command: one has succeeded here, or a snapshot has come. */
  boolean isUsed;

  boolean hasReadTime;

  /** Why the last switch has failed; else empty. */
  String failedSwitch = "";

  /** Runs after each {@link Control} command and each restore. */
  Runnable listener = () -> {};

  /** Runs after each command that has emitted an event. */
  Runnable onEvent = () -> {};

  /** Null outside a test group. */
  Rehearsal.@Nullable Run watcher;

  private final Map<String, Integer> uses = new HashMap<>();
  boolean hasJoined;

  private boolean wantsSnapshot;
  private boolean hasWorked;

  /** A machine in the initial state. */
  public ServiceMachine(Program program) {
    // A program of release 0.3 may have a harmless cache, so it only gets a warning.
    if (program.needsAgreement() && program.lostField().isPresent()) {
      throw new IllegalArgumentException(program.lostField().orElseThrow());
    }
    this.program = program;
    agreed = Agreed.of(program, frame, false);
    // A new replica begins as a restored one does, and shares no object with another one.
    state = new StateHolder(program.restore(program.schema().initial()));
    snapshots = new Snapshots(this, state);
    if (program.needsMember()) {
      ANY_NEEDS_MEMBER.set(true);
    }
  }

  /**
   * Whether a machine wraps a service that has versions or uses the time, and keeps its member from
   * finding it. Its replicas would migrate alone, and its clock would stand still.
   */
  public static boolean isHiddenIn(StateMachine machine) {
    try {
      return ANY_NEEDS_MEMBER.get()
          && machine.feature(ServiceMachine.class).isEmpty()
          && NEEDS_MEMBER.equals(machine.query(Control.PROBE));
    } catch (RuntimeException | AssertionError unknownQuestion) {
      return false;
    }
  }

  /**
   * Makes this machine part of a group, which then decides its version. Its present state is the
   * one that it founds a new group with.
   */
  public void join() {
    if (!hasJoined) {
      hasJoined = true;

      isUsed = false;
      clearVotes();
      frame = new Frame().continuing(frame);
      start = Frame.join(frame.prefix(), agreed.schema().encodeState(state.get()));
      if (watcher != null) {
        watcher.restores(start, frame);
      }
    }
  }

  @Override
  public void amongLiars(int count) {
    amongLiars(ProcessSet.all(count));
  }

  @Override
  public void amongLiars(ProcessSet all) {
    numbers = all;
    replicas = all.size();
    join();
  }

  /** The numbers now belong to other replicas, and the liars of two logs must not add up. */
  @Override
  public void beginSuccessor() {
    frame.ballot.clear();
    frame.time.clocks.clear();
    clearVotes();
  }

  private void clearVotes() {
    if (state.get() instanceof Electorate voters) {
      voters.clearVotes();
    }
  }

  /** A new machine of the same program, in its initial state. */
  public ServiceMachine sibling() {
    return new ServiceMachine(program);
  }

  /** Outside a group nobody votes, so the machine runs its own version. */
  private void runOwnVersionIfAlone() {
    if (!hasJoined && !frame.begun && !agreed.isOwn() && program.needsAgreement()) {
      prepare(
              new Proposal(
                  program.version(), program.schema().shape().encode(), Value.EMPTY, Value.EMPTY))
          .run();
    }
  }

  @Override
  public Value apply(long index, Value command) {
    check(command);
    return apply(Origin.TRUSTED, index, command);
  }

  @Override
  public void check(Value command) {
    // Without an agreed shape, an unknown name would stop every replica.
    if (agreed.shape() == null
        && !Control.is(command)
        && program.schema().isOfAnotherProgram(command)) {
      program.schema().decode(command);
    }
  }

  @Override
  public Value apply(Origin origin, long index, Value command) {
    Value result = Value.BOTTOM;
    hasWorked = false;
    long lastEvent = frame.events.last;
    try {
      result =
          Control.is(command) ? control(origin, index, command) : request(origin, index, command);
      return result;
    } finally {
      if (frame.events.last != lastEvent) {
        onEvent.run();
      }
      if (watcher != null) {
        watcher.applied(origin, index, command, result);
      }
    }
  }

  @SuppressWarnings("unchecked") // The schema has checked the type of the state.
  private Value request(Origin origin, long index, Value command) {
    runOwnVersionIfAlone();
    if (isRestoring()) {
      throw new IllegalStateException("the group is restoring a backup");
    }
    Schema.Request request = next(origin, command);
    if (!origin.equals(Origin.TRUSTED)
        && request.value() instanceof Command<?, ?> given
        && !program.senders().allow(origin, (Command<Object, ?>) given, state.get())) {
      throw new SecurityException(
          "this service does not take this " + request.kind().name() + " from " + origin);
    }
    try {
      return execute(origin, index, request);
    } catch (RuntimeException thrown) {
      Shape shape = agreed.shape();
      Value refusal = shape == null ? null : agreed.schema().refusal(thrown, shape);
      if (refusal == null) {
        throw thrown;
      }
      return refusal;
    }
  }

  boolean isRestoring() {
    Ballot.Vote chosen = frame.blank ? frame.ballot.chosen(replicas) : null;
    return chosen != null && chosen.kind() == Ballot.Kind.RESTORE;
  }

  /**
   * Decodes the next command. It gets its position first: programs may refuse it at different
   * steps.
   */
  private Schema.Request next(Origin origin, Value command) {
    frame.position += frame.hasShape() ? 1 : 0;
    hasWorked = true;
    boolean isTrusted = origin.equals(Origin.TRUSTED);
    // The codec accepts a few spellings that the shape does not. A liar could use one to make
    // replicas with different programs differ, so all of them check its commands.
    if (!agreed.isOwn() || !isTrusted) {
      Schema.Request flat = agreed.isOwn() ? agreed.schema().decodeIfFlat(command) : null;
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
          && program.schema().isOfAnotherProgram(command)) {
        throw new LinkageError(
            "upgrade this member, it cannot read a command: " + unreadable.getMessage(),
            unreadable);
      }
      throw unreadable;
    }
  }

  @SuppressWarnings("unchecked") // As above.
  private Value execute(Origin origin, long index, Schema.Request request) {

    Object result;
    if (request.value() instanceof Command.InContext<?, ?> command) {
      CommandContext context = new CommandContext(frame, agreed, origin, frame.version);
      boolean hasSucceeded = false;
      try {
        result = ((Command.InContext<Object, ?>) command).applyTo(state.get(), context);
        hasSucceeded = true;
      } finally {
        context.end(hasSucceeded);
        hasReadTime |= context.hasReadTime;
      }
    } else if (request.value() instanceof Command.WithOrigin<?, ?> command) {
      result = ((Command.WithOrigin<Object, ?>) command).applyTo(state.get(), origin, index);
    } else if (request.value() instanceof Electorate.Vote<?, ?> vote) {
      result = ((Electorate.Vote<Object, ?>) vote).count(state.get(), origin, replicas);
    } else if (request.value() instanceof Command<?, ?> command) {
      result = ((Command<Object, ?>) command).applyTo(state.get());
    } else {
      throw new IllegalArgumentException(request.kind().name() + " is a query, not a command");
    }
    isUsed = true;
    if (frame.blank) {
      // A founding state that is still on its way would undo this command.
      frame.blank = false;
      frame.ballot.clear();
      listener.run();
    }
    testState(request.kind().name());
    return result(request, result, " was applied, but its result cannot be encoded: ");
  }

  /**
   * Takes a snapshot after the first uses of a command. Declared types do not show a comparator or
   * a subclass, and the log may take its own next snapshot only after thousands of commands.
   */
  private void testState(String name) {
    int used = uses.getOrDefault(name, 0);
    if (used < TESTS_MAX) {
      uses.put(name, used + 1);
      try {
        snapshots.testIfAtMost(TESTED_BYTES_MAX);
      } catch (IllegalArgumentException lossy) {
        if (!hasJoined || watcher != null) {
          throw new LinkageError("no snapshot after " + name + ": " + lossy.getMessage(), lossy);
        }
        uses.put(name, TESTS_MAX);
        LOG.error("{}. This was found after a {}", snapshots.trouble, name);
      }
    }
  }

  private Value control(Origin origin, long index, Value command) {
    Value result = Value.EMPTY;
    try {
      ValueReader in = new ValueReader(command.slice(2, command.length() - 2));
      int kind = in.takeByte();
      int from = in.takeInt();
      // A liar must not speak for another replica, and a client has no vote.
      if (from < 1
          || !(origin.equals(Origin.TRUSTED)
              || (origin.equals(Origin.replica(from)) && numbers.contains(from)))
          || (kind != Control.BEGIN && !frame.begun)) {
        throw new MalformedValueException("the sender may not give it");
      }
      switch (kind) {
        case Control.BEGIN -> {
          // A liar's word must not keep a backup out. Each voter checks that the state is unused.
          frame.blank |= (in.takeByte() == 1 || replicas > 0) && !frame.begun;
          frame.begun = true;
        }
        case Control.VOTE -> vote(from, in.isAtEnd() ? null : Ballot.Vote.take(in));
        case Control.COMPARE -> compare(from);
        case Control.PART -> result = switchTo(frame.ballot.add(in.takeValue(), replicas));
        default -> {
          frame.time.add(from, AgreedTime.Report.take(in), numbers);
          result = fireTimers(index);
        }
      }
    } catch (MalformedValueException e) {
      throw new IllegalArgumentException("a member's own command is invalid: " + e.getMessage(), e);
    }
    listener.run();
    return result;
  }

  private void compare(int from) {
    if (numbers.contains(from) && frame.position != frame.compared) {
      frame.comparing = frame.comparing.union(ProcessSet.of(from));
      // Liars alone must not cause a snapshot after each command.
      if (frame.comparing.size() > (replicas - 1) / 2) {
        frame.comparing = ProcessSet.none();
        frame.compared = frame.position;
        wantsSnapshot = true;
      }
    }
  }

  private void vote(int from, Ballot.@Nullable Vote vote) {
    if (vote != null && frame.admits(vote.kind())) {
      frame.ballot.votes.put(from, vote);
    } else {
      frame.ballot.votes.remove(from);
    }
  }

  /** Returns a hash of the outcomes, so that the replicas compare them. */
  private Value fireTimers(long index) {
    CRC32C outcomes = new CRC32C();
    // The timers of a backup wait until every replica has them.
    for (int i = 0; i < TIMERS_MAX && mayFire() && frame.timers.firstDue() <= frame.time.now; i++) {
      Timers.Timer timer = frame.timers.removeFirst();
      try {
        execute(timer.origin(), index, next(timer.origin(), timer.command())).addTo(outcomes);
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

  boolean mayFire() {
    return (frame.founded || !frame.blank) && !isRestoring();
  }

  private Value switchTo(@Nullable Proposal chosen) {
    if (chosen == null) {
      return Value.EMPTY;
    }
    // No replay runs a migration again, so a later program can mend one that has failed.
    wantsSnapshot = true;
    return attempt(chosen, () -> prepare(chosen).run()) ? Value.EMPTY : FAILED;
  }

  /** Tries the migrations on a copy, so that a member does not vote for one that throws. */
  boolean canRun(Proposal own) {
    return attempt(own, () -> prepare(own));
  }

  private boolean attempt(Proposal chosen, Runnable migration) {
    try {
      migration.run();
      failedSwitch = "";
      return true;
    } catch (Throwable thrown) {
      if (Thrown.isOfThisJvm(thrown)) {
        throw thrown;
      }
      failedSwitch =
          "the migration to version "
              + chosen.version()
              + " has failed, and changed nothing: "
              + Codec.printable(Thrown.text(thrown))
              + ". Restart each upgraded member with a corrected or the former program";
      LOG.error("{}", failedSwitch, thrown);
      return false;
    }
  }

  /** Migrates copies of the frame and the state, and returns the step that installs them. */
  private Runnable prepare(Proposal chosen) {
    Frame next = Frame.of(frame.prefix());
    boolean replaces = chosen.snapshot().length() > 0;
    if (replaces) {
      next.continuing(Frame.of(chosen.snapshot())).backup = chosen.backup();
    }
    int from = next.version;
    // A command may have preceded BEGIN. Only a founding state proves that none did.
    next.blank &= replaces || next.founded;
    next.founded = true;
    next.version = chosen.version();
    next.shape = chosen.shape();
    Agreed then = Agreed.of(program, next, replicas > 0);
    next.timers.commands().forEach(program.schema()::decode); // as in restore
    Object changed = replaces ? program.restore(Frame.stateOf(chosen.snapshot())) : state.get();
    if (from != next.version) {
      // This also resets the new fields, whose values depend on when each replica was upgraded.
      changed = replaces ? changed : program.restore(agreed.schema().encodeState(state.get()));
      for (var step : program.migrations().subMap(from, false, next.version, true).entrySet()) {
        next.position++;
        CommandContext context = new CommandContext(next, then, Origin.TRUSTED, step.getKey());
        step.getValue().accept(changed, context);
        context.end(true);
        changed = program.restore(then.schema().encodeState(changed));
      }
    }
    Object migrated = changed;
    return () -> {
      state.set(migrated);
      frame = next;
      agreed = then;
      snapshots.bytes = Math.max(snapshots.bytes, chosen.snapshot().length());
    };
  }

  /** Whether the state, the events and the timers are those of {@link #start}. */
  boolean isAsAtStart() {
    try {
      Value first = Frame.stateOf(start);
      return Objects.equals(first, snapshots.small(first.length(), first.length()))
          && frame.events.last == Frame.of(start).events.last
          && frame.timers.encode().equals(Frame.of(start).timers.encode());
    } catch (IllegalArgumentException reportedAsTrouble) {
      return false;
    }
  }

  @Override
  public Value query(Value question) {
    if (question.equals(Control.MARK)) {
      return Value.EMPTY;
    }
    if (!hasJoined && program.needsMember() && question.equals(Control.PROBE)) {
      return NEEDS_MEMBER;
    }
    if (Events.isQuestion(question)) {
      return frame.events.answer(question);
    }
    runOwnVersionIfAlone();
    // A newer query may need the migration.
    return agreed.version() < program.version() ? queryInLog(question) : answer(question);
  }

  @Override
  public Value queryInLog(Value question) {
    // Without events, a replica may run an earlier Remora. That refuses this question below.
    Shape shape = agreed.shape();
    if (Events.isQuestion(question) && shape != null && shape.hasEvents()) {
      return frame.events.answer(question);
    }
    agreed.check(question);
    return answer(question);
  }

  @SuppressWarnings("unchecked") // As above.
  private Value answer(Value question) {
    Schema.Request request = agreed.schema().decode(question);
    if (request.value() instanceof Query<?, ?> query) {
      return result(
          request,
          ((Query<Object, ?>) query).answer(state.get()),
          ": its answer cannot be encoded: ");
    }
    throw new IllegalArgumentException(request.kind().name() + " is a command, not a query");
  }

  private static Value result(Schema.Request request, @Nullable Object result, String otherwise) {
    try {
      return request.kind().result().encode(Value.EMPTY, result);
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException(request.kind().name() + otherwise + e.getMessage(), e);
    }
  }

  @Override
  public Value snapshot() {
    return snapshots.whole();
  }

  @Override
  public Iterator<Value> capture() {
    return snapshots.capture();
  }

  @Override
  public void restore(Value snapshot) {
    restore(List.of(snapshot).iterator());
  }

  @Override
  public void restore(Iterator<Value> parts) {
    restoreSoon(parts);
    awaitPause();
  }

  @Override
  public void restoreSoon(Iterator<Value> parts) {
    snapshots.restore(parts);
  }

  /**
   * Restores a backup.
   *
   * @throws IOException if the file is damaged, or no backup of this service
   */
  public void restore(Path backupFile) throws IOException {
    snapshots.restore(backupFile);
  }

  /** Takes the frame of a snapshot. The snapshot is whole if this machine has not joined yet. */
  void restored(Frame next, Agreed then, Value snapshot) {
    frame = next;
    agreed = then;
    isUsed = true;
    if (!hasJoined) {
      backup = Control.hash(snapshot);
    }
    listener.run();
  }

  @Override
  public void allowPauses(Archive archive, Runnable ended) {
    snapshots.isStreamed = true;
    state.runJobsOn(archive, ended);
  }

  @Override
  public boolean isPaused() {
    return state.isLent();
  }

  @Override
  public void awaitPause() {
    snapshots.awaitLoaded();
  }

  @Override
  public long pausedBytes() {
    return snapshots.isLarge ? snapshots.bytes : 0;
  }

  @Override
  public String describe(Value command) {
    if (Control.is(command)) {
      return command.byteAt(2) == Control.CLOCK ? "a timer's command" : "a migration";
    }
    try {
      return Codec.printable(Schema.nameOf(command));
    } catch (IllegalArgumentException malformed) {
      return "a malformed command";
    }
  }

  @Override
  public SortedMap<String, Long> fieldHashes(Iterator<Value> parts) {
    return snapshots.fieldHashes(parts);
  }

  @Override
  public boolean takeSnapshotRequest() {
    boolean was = wantsSnapshot;
    wantsSnapshot = false;
    return was;
  }

  @Override
  public String trouble() {
    return failedSwitch.isEmpty() ? snapshots.trouble : failedSwitch;
  }

  @Override
  public boolean hasWorked() {
    return hasWorked;
  }
}
