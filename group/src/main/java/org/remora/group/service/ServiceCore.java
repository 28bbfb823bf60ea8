package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.StateLimit;
import org.remora.group.codec.Shape;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.hash.Sha256;

/**
 * The replicated part of every typed service: its {@link Frame} and its {@link ApplicationState}.
 * It applies the members' own commands, and passes the application's to {@link CommandRunner}.
 *
 * <p>It stops its replica by a {@link LinkageError}, which both logs take as a fault of this
 * program, and not as the result of a command. Used on the event loop.
 */
public final class ServiceCore {
  static final String HALF_RESTORED = "it was made during a restore, and lacks data";

  private static final Value NEEDS_MEMBER = Value.of("this service needs a member");

  /** Spares the state machines of all other programs the question of {@link #isHiddenIn}. */
  private static final AtomicBoolean ANY_EXISTS = new AtomicBoolean();

  /** The limit of the state. The frame has its votes. */
  public final StateLimit limit = new StateLimit();

  final Program program;
  final ApplicationState state;
  Frame frame = new Frame();
  volatile Agreed agreed;

  // The other fields are not replicated.

  final CommandRunner commands = new CommandRunner(this);
  final Upgrades upgrades = new Upgrades(this);
  final Subscribers subscribers = new Subscribers();
  final UndoBudget undoBudget = new UndoBudget();
  Voters voters = Voters.TRUSTED;

  /** What the member has found for its health; else empty. */
  String memberTrouble = "";

  /** The snapshot of this service when it joined its group; empty once nobody needs it. */
  Value start = Value.EMPTY;

  /** The hash of the backup that {@link #start} comes from; else empty. */
  Value backup = Value.EMPTY;

  /** The hash of the backup with which a predecessor's state began, if known; else empty. */
  public volatile Value inheritedBackup = Value.EMPTY;

  /** Whether the log may have had a command: one has succeeded here, or a snapshot has come. */
  boolean isUsed;

  boolean hasJoined;
  boolean hasReadTime;
  boolean hasWorked;
  boolean wantsSnapshot;

  /** Runs after each {@link Control} command and each restore. */
  Runnable listener = () -> {};

  /** Runs after each command that has emitted an event. */
  Runnable onEvent = () -> {};

  /** Null outside a test group. */
  Rehearsal.@Nullable Run watcher;

  /** A service in its initial state. */
  public ServiceCore(Program program, Function<ServiceCore, ApplicationState> state) {
    program
        .lostField()
        .ifPresent(why -> {
          throw new IllegalArgumentException(why);
        });
    this.program = program;
    agreed = Agreed.of(program, frame, Voters.TRUSTED);
    this.state = state.apply(this);
    ANY_EXISTS.set(true);
  }

  /** The core of a state machine; empty unless it is that of a typed service. */
  public static Optional<ServiceCore> of(StateMachine machine) {
    return machine.feature(CoreMachine.class).map(CoreMachine::core);
  }

  /** Asks a machine that has not started whether it keeps its member from a typed service. */
  public static boolean isHiddenIn(StateMachine machine) {
    try {
      return ANY_EXISTS.get()
          && of(machine).isEmpty()
          && NEEDS_MEMBER.equals(machine.query(Control.PROBE));
    } catch (RuntimeException | AssertionError unknownQuestion) {
      return false;
    }
  }

  // ---- The group.

  /**
   * Makes this service part of a group, which then decides its version. Its present state is the
   * one that it founds a new group with.
   */
  public void join() {
    if (!hasJoined) {
      hasJoined = true;
      isUsed = false;
      clearVotes(state.get());
      install(new Frame().continuing(frame), agreed);
      start = Frame.join(frame.prefix(), state.encode());
      if (watcher != null) {
        watcher.restores(start, frame);
      }
    }
  }

  void amongLiars(ProcessSet replicas) {
    voters = Voters.of(replicas);
    limit.amongLiars(replicas);
    join();
  }

  /** The numbers now belong to other replicas, and the liars of two logs must not add up. */
  void beginSuccessor() {
    frame.proposals.clear();
    frame.outcome.clear(); // The state is signed, so its outcome is settled.
    frame.time.forgetReplicas();
    clearVotes(state.get());
    state.changedSinceRestore();
  }

  void clearVotes(Object in) {
    if (program.decisionsIn(in) instanceof Electorate table) {
      table.clearVotes();
      state.forgetCommands();
    }
  }

  /** As {@link ApplicationState#readBackup}. */
  public ServiceBackup readBackup(Path file, boolean mayBeginWithIt) throws IOException {
    return state.readBackup(file, mayBeginWithIt);
  }

  /** Whether commands are refused. A liar's command could otherwise forestall the founding. */
  boolean awaitsFounding() {
    return frame.foundsFirst && !frame.founded;
  }

  boolean isRestoring() {
    ProposalVotes.Vote chosen = frame.blank ? frame.proposals.chosen(voters) : null;
    return frame.partial || (chosen != null && chosen.kind() == ProposalVotes.Kind.RESTORE);
  }

  boolean isFull() {
    return limit.size() >= limit.bytes().orElse(Long.MAX_VALUE);
  }

  /** Whether the state counts as full, but may have shrunk. */
  boolean needsMeasuring() {
    return frame.size.work > 0 && frame.size.dueAfter == 0 && isFull();
  }

  String trouble() {
    return Stream.of(upgrades.failure, state.trouble(), memberTrouble)
        .filter(each -> !each.isEmpty())
        .collect(Collectors.joining("; "));
  }

  // ---- Commands.

  /** As {@link StateMachine#apply(Origin, long, Value)}. */
  public Value apply(Origin origin, long index, Value command) {
    Value result = Value.BOTTOM;
    hasWorked = false;
    long lastEvent = frame.events.last;
    try {
      if (Control.is(command) && frame.rules.takesControl(program)) {
        result = frame.rules.encode(() -> control(origin, index, command));
      } else if (changesLimits(origin, index, command) || switchesRulesOn(origin, index, command)) {
        result = Value.EMPTY;
        listener.run();
      } else {
        upgrades.runOwnVersionIfAlone();
        result = frame.rules.encode(() -> commands.apply(origin, index, command));
      }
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

  private boolean changesLimits(Origin origin, long index, Value command) {
    if (command.equals(Control.LIMITS_ON) && origin.equals(Control.LOG)) {
      // A liar can repeat the entry, and must not cause a measurement each time.
      frame.size.dueAfter = frame.rules.limitsState() ? frame.size.dueAfter : index;
      frame.rules = frame.rules.withLimits();
      return true;
    }
    if (command.equals(Control.UNDO_ON) && origin.equals(Control.LOG)) {
      // The state is measured in another way from now on.
      frame.size.dueAfter =
          frame.rules.undo() || frame.size.bytes == 0 ? frame.size.dueAfter : index;
      frame.rules = frame.rules.withUndo();
      return true;
    }
    if (frame.rules.limitsState() && limit.apply(origin, command)) {
      frame.limitVotes = limit.prepend(Value.EMPTY);
      return true;
    }
    return false;
  }

  private boolean switchesRulesOn(Origin origin, long index, Value command) {
    boolean does = command.equals(Control.RULES_ON) && origin.equals(Control.LOG);
    if (does && !frame.rules.serviceRules()) {
      frame.rules = frame.rules.withServiceRules();
      agreed = Agreed.of(program, frame, voters);
      // The next program may throw other exceptions, so it must not compute older checkpoints.
      wantsSnapshot |= index > 0 && voters.storeExceptions();
    }
    if (does && index == 0 && !frame.founded) {
      // The log begins with the feature, so it has had no command.
      frame.begun = true;
      frame.blank = true;
      frame.foundsFirst = true;
    }
    return does;
  }

  private Value control(Origin origin, long index, Value command) {
    Value result = Value.EMPTY;
    try {
      ValueReader in = new ValueReader(command.slice(2, command.length() - 2));
      int kind = in.takeByte();
      int from = in.takeInt();
      if (from < 1 || !voters.mayVoteAs(origin, from) || (kind != Control.BEGIN && !frame.begun)) {
        throw new MalformedValueException("the sender may not give it");
      }
      switch (kind) {
        case Control.BEGIN -> {
          frame.blank |= voters.mayBeBlank(in.takeByte() == 1) && !frame.begun;
          frame.begun = true;
        }
        case Control.VOTE -> vote(from, in.isAtEnd() ? null : ProposalVotes.Vote.take(in));
        case Control.COMPARE -> compare(from, in, index);
        case Control.PART -> result = upgrades.add(in.takeValue(), index);
        default -> {
          frame.time.add(
              from, AgreedTime.Report.take(in, frame.rules.resetsTime()), voters, frame.timers);
          result = commands.fireTimers(index);
        }
      }
    } catch (MalformedValueException e) {
      throw new IllegalArgumentException("a member's own command is invalid: " + e.getMessage(), e);
    }
    listener.run();
    return result;
  }

  private void vote(int from, ProposalVotes.@Nullable Vote vote) {
    if (vote != null && frame.admits(vote.kind())) {
      frame.proposals.votes.put(from, vote);
    } else {
      frame.proposals.votes.remove(from);
    }
  }

  private void compare(int from, ValueReader report, long index) {
    if (frame.rules.reportsOutcomes() && !report.isAtEnd()) {
      frame.outcome.add(from, report, frame.version, voters);
    } else if (frame.rules.compares(voters) && frame.position != frame.compared) {
      frame.comparing = frame.comparing.union(ProcessSet.of(from));
      // Liars alone must not cause a snapshot after each command.
      if (voters.includeCorrect(frame.comparing.size())) {
        frame.comparing = ProcessSet.none();
        frame.compared = frame.position;
        wantsSnapshot = true;
        frame.size.dueAfter = needsMeasuring() ? index : frame.size.dueAfter;
      }
    }
  }

  /** As {@link org.remora.crash.log.CheckedMachine#takeSnapshotRequest}. */
  public boolean takeSnapshotRequest() {
    boolean was = wantsSnapshot;
    wantsSnapshot = false;
    return was;
  }

  /** Runs commands of earlier entries again. They must not request a snapshot after this one. */
  public void replay(Runnable earlier) {
    boolean was = wantsSnapshot;
    earlier.run();
    wantsSnapshot = was;
  }

  // ---- Questions.

  /** Whether {@link #query} needs the application's state for a question. */
  public static boolean needsState(Value question) {
    return !question.equals(Control.MARK) && !Events.isQuestion(question);
  }

  /** As {@link StateMachine#query}. */
  public Value query(Value question) {
    if (!needsState(question)) {
      return Events.isQuestion(question)
          ? frame.events.answer(question, Events.LARGE_PAGE_BYTES, subscribers.events)
          : Value.EMPTY;
    }
    if (!hasJoined && question.equals(Control.PROBE)) {
      return NEEDS_MEMBER;
    }
    upgrades.runOwnVersionIfAlone();
    // A newer query may need the migration, and a removed one may read fields that are gone.
    return awaitsMigration() || program.schema().hasRemovals()
        ? queryInLog(question)
        : commands.answer(question);
  }

  /** As {@link org.remora.crash.log.CheckedMachine#queryInLog}. */
  public Value queryInLog(Value question) {
    // A group without events refuses this question below. Stored entries must keep that outcome.
    Shape shape = agreed.shape();
    if (Events.isQuestion(question) && shape != null && shape.hasEvents()) {
      // All replicas must give the same answer, so only the window counts.
      return frame.events.answer(question, Events.PAGE_BYTES, Collections.emptyNavigableMap());
    }
    agreed.check(question);
    return frame.rules.encode(() -> commands.answer(question));
  }

  // ---- Snapshots.

  /** The encoded frame; empty while it is not in use. */
  public Value framePrefix() {
    return frame.prefix();
  }

  /**
   * Takes the frame of a snapshot whose application's state is not on the heap.
   *
   * @throws IllegalArgumentException if this program cannot run its version
   */
  public void restoreFrame(Value prefix) {
    Frame next = Frame.of(prefix);
    restored(next, agreedOn(next), Value.EMPTY);
    if (watcher != null) {
      watcher.restores(prefix, next);
    }
  }

  /**
   * The snapshot that founds a group with the frame of a backup. For any thread.
   *
   * @throws IllegalArgumentException if this program cannot run its version
   */
  public Value founding(Value prefix) {
    Frame next = Frame.of(prefix);
    if (next.partial) {
      throw new IllegalArgumentException(HALF_RESTORED);
    }
    var _ = readable(next, Voters.TRUSTED);
    return Frame.join(new Frame().continuing(next).prefix(), program.schema().initial());
  }

  /** This program within that of a snapshot's frame. */
  Agreed agreedOn(Frame next) {
    boolean isSame =
        next.version == frame.version
            && next.shape.equals(frame.shape)
            && next.rules.equals(frame.rules)
            && next.founded == frame.founded;
    return isSame ? checkTimers(next, agreed) : readable(next, voters);
  }

  private Agreed readable(Frame next, Voters among) {
    try {
      return checkTimers(next, Agreed.of(program, next, among));
    } catch (LinkageError newer) {
      throw new IllegalArgumentException(newer.getMessage(), newer);
    }
  }

  /** A timer that this program cannot read would fail at upgraded members only, and be lost. */
  private Agreed checkTimers(Frame next, Agreed then) {
    if (next.hasShape() && !then.isOwn()) {
      next.timers.commands().forEach(program.schema()::decode);
    }
    return then;
  }

  /** Takes the frame of a snapshot. The snapshot is whole if this service has not joined yet. */
  void restored(Frame next, Agreed then, Value snapshot) {
    install(next, then);
    subscribers.clear();
    isUsed = true;
    if (!hasJoined) {
      backup = Sha256.of(snapshot);
    }
    listener.run();
  }

  void install(Frame next, Agreed then) {
    frame = next;
    agreed = then;
    next.events.open(then, subscribers);
    var _ = limit.restore(next.limitVotes);
    limit.setSize(next.size.bytes);
  }

  /** The application's state, for a test that checks it between two commands. */
  public Object state() {
    return state.get();
  }

  /**
   * The encoding of {@link #state} on the heap, for the same tests.
   *
   * @throws IllegalArgumentException if the state cannot be saved
   */
  public Value encodedState() {
    return state.encode();
  }

  /** Whether the state still lacks a migration of this program. */
  public boolean awaitsMigration() {
    return agreed.version() < program.version();
  }
}
