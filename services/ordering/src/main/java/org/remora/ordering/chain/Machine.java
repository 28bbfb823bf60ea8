package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.hyperledger.fabric.protos.common.Block;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.log.internal.FetchingMachine;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Command;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Cuts;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Frames;
import org.remora.ordering.chain.Commands.Introduce;
import org.remora.ordering.chain.Commands.Item;
import org.remora.ordering.chain.Commands.Join;
import org.remora.ordering.chain.Commands.Leave;
import org.remora.ordering.chain.Commands.Order;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.chain.Verdicts.Question;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.PeerRules;
import org.remora.ordering.config.Refusal;

/**
 * The replicated state machine of all channels. {@code apply} reads no clock and never waits. Its
 * effect depends on the commands and on the group's replicas, and on no other setting of this
 * replica.
 *
 * <pre>
 * apply(sender, command):
 *   note the sender's stamp
 *   for each cut:    count the vote; cut the block if a quorum has voted
 *   if the command has frames and is the sender's next one:
 *     for each item that a frame completes:
 *       introduce, join, leave, or check the envelope and add it to its chain; stop at a refusal
 *     if a quorum wants early cuts: cut all pending envelopes
 * </pre>
 */
final class Machine implements StateMachine, FetchingMachine {
  /** The largest message of Fabric's clients and tools. */
  static final int BODY_BYTES_MAX = 100 << 20;

  /** Among liars, the limit until a channel allows larger envelopes. */
  static final int BODY_BYTES_AMONG_LIARS = 16 << 20;

  /** The tags and lengths of an envelope, which AbsoluteMaxBytes does not count. */
  private static final int ENVELOPE_FRAMING_BYTES = 12;

  private static final int FORMAT = 1;

  /** The format after the first introduction. It adds the time, the keys and the introductions. */
  private static final int FORMAT_INTRODUCED = 2;

  /** Gets the effects of commands, on the event loop. No method may wait or throw. */
  interface Observer {
    /** A channel has begun with a block. */
    default void began(Chain chain, Block first) {}

    /** A block is decided. The chain has the height and the configuration after it. */
    default void cut(Chain chain, Block block) {}

    /** A command has changed channels or their members, or a snapshot has replaced them. */
    default void changed(Directory directory, boolean restored) {}

    /** A command or snapshot is complete. */
    void applied(Directory directory);

    /** Returns a task that waits until all blocks so far are on disk, or throws. */
    Runnable barrier();

    /** As {@link FetchingMachine#expectSkip}. */
    default void expectSkip() {}

    /** As {@link FetchingMachine#lacksSkippedData}. */
    default boolean lacksSkippedBlocks() {
      return false;
    }
  }

  /** An item of a command, with the question that its envelope poses among liars. */
  private record Step(@Nullable Item item, @Nullable Question question) {}

  private final Chains.Settings settings;
  private final Trust trust;
  private final Set<Rule> rules;
  private final Verdicts verdicts;
  private final Observer observer;
  private final Ordered ordered = new Ordered();
  private final EarlierEntries earlier = new EarlierEntries();

  /** By sender. */
  private final SortedMap<Integer, Lane> lanes = new TreeMap<>();

  /** Each gets the directory at the next read of the log. Any thread may add one. */
  final Queue<Consumer<Directory>> readers = new ConcurrentLinkedQueue<>();

  private Directory directory;

  /** Whether the observer is still to learn of a join or a leave. */
  private boolean changed;

  /** The largest envelope or block of an item. It never falls, so a door can rely on it. */
  private volatile int bodyBytesMax;

  /** Among liars, the replicated time in milliseconds. It follows from the lanes. */
  private volatile long millis;

  /** By replica. Each change replaces the map. */
  private volatile SortedMap<Integer, Introduction> introductions = new TreeMap<>();

  Machine(Chains.Settings settings, Set<Rule> kept, Verdicts verdicts, Observer observer) {
    this.settings = settings;
    trust = settings.trust();
    rules = trust.rules(kept);
    this.verdicts = verdicts;
    this.observer = observer;
    directory = new Directory(settings, rules, observer);
    bodyBytesMax = trust.initialBodyBytesMax;
  }

  /** Whether an envelope was ordered lately. Any thread may ask. */
  boolean hasOrdered(Fingerprint envelope) {
    return ordered.contains(envelope);
  }

  /** The largest envelope or block that {@code apply} accepts. Any thread may ask. */
  int bodyBytesMax() {
    return bodyBytesMax;
  }

  /** The replicated time among liars; 0 on the crash log. Any thread may ask. */
  long millis() {
    return millis;
  }

  /** By replica. Any thread may ask, and none may change the map. */
  Map<Integer, Introduction> introductions() {
    return introductions;
  }

  /** The members that keep a channel's blocks, as a configuration sees them. For any thread. */
  ChannelSigners crew(ChannelConfig config, Set<Integer> members, Set<Integer> absent) {
    List<Integer> keepers = members.stream().filter(each -> !absent.contains(each)).toList();
    return new ChannelSigners(config, keepers, introductions, settings, rules);
  }

  @Override
  public Value apply(long index, Value command) {
    return apply(Origin.TRUSTED, index, command);
  }

  @Override
  public Value apply(Origin origin, long index, Value bytes) {
    // Both of these may throw, so they come before the first change.
    Command command = Commands.decode(bytes);
    Stamp stamp = authenticate(origin, command.stamp());
    Lane lane = lanes.computeIfAbsent(stamp.sender(), any -> new Lane(stamp));
    lane.stamp = stamp;
    updateTime(stamp);
    Outcome outcome = new Outcome(Code.DONE, 0);
    if (command instanceof Frames frames) {
      outcome = applyFrames(lane, frames);
    } else if (command instanceof Cuts cuts) {
      cuts.cuts().forEach(cut -> vote(stamp.sender(), cut));
    }
    if (changed) {
      changed = false;
      observer.changed(directory, false);
    }
    observer.applied(directory);
    return outcome.encode();
  }

  private Stamp authenticate(Origin origin, Stamp stamp) {
    if (!rules.contains(Rule.AUTHENTIC_SENDER)) {
      return stamp;
    }
    if (origin.kind() != Origin.Kind.REPLICA) {
      throw new IllegalArgumentException("only orderers may send commands, not " + origin);
    }
    return new Stamp(origin.number(), stamp.millis(), stamp.cutsEarly());
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the event loop writes it
  private void updateTime(Stamp last) {
    millis = trust.timeAfter(millis, last, lanes.values(), settings.quorum(), rules);
  }

  private void vote(int sender, Cut cut) {
    Chain chain = directory.chain(cut.serial());
    if (chain == null
        || !chain.hasPending()
        || (cut.block() != chain.height() && rules.contains(Rule.CUT_NAMED_BLOCK))) {
      return;
    }
    chain.cutVotes.add(sender);
    if (chain.cutVotes.size() >= settings.quorum() || !rules.contains(Rule.CUT_BY_QUORUM)) {
      chain.cut();
    }
  }

  private Outcome applyFrames(Lane lane, Frames command) {
    if (!lane.advanceTo(command.run(), command.number()) && rules.contains(Rule.IN_ORDER)) {
      return new Outcome(Code.OUT_OF_ORDER, 0);
    }
    List<Step> steps = new ArrayList<>();
    Code last = assemble(lane, command.frames(), steps);
    List<Question> questions = new ArrayList<>();
    for (Step step : steps) {
      Question question = step.question();
      if (question != null && !ordered.contains(question.fingerprint())) {
        questions.add(question);
      }
    }
    verdicts.prepare(questions);
    Instant now = trust.timeOfChecks(millis);
    int done = 0;
    for (Step step : steps) {
      Code code = applyItem(lane.stamp.sender(), step, now);
      if (code != Code.DONE) {
        last = code;
        break;
      }
      done++;
    }
    if (last != Code.DONE && rules.contains(Rule.STOP_AT_REFUSAL)) {
      lane.endRun();
    }
    if (!command.moreFollows() && cutsEarly(lane.stamp)) {
      directory.chains().forEach(Chain::cut);
    }
    return new Outcome(last, done);
  }

  private boolean cutsEarly(Stamp stamp) {
    return rules.contains(Rule.CUT_BY_QUORUM)
        ? lanes.values().stream().filter(l -> l.stamp.cutsEarly()).count() >= settings.quorum()
        : stamp.cutsEarly();
  }

  /** Adds a step for each item that the frames complete, up to an item that is too large. */
  private Code assemble(Lane lane, List<Frame> frames, List<Step> steps) {
    for (Frame frame : frames) {
      long bytes = (long) lane.unfinished().size() + frame.bytes().size();
      if (bytes > bodyBytesMax + Commands.ITEM_HEADER_BYTES_MAX
          && rules.contains(Rule.BOUND_PIECES)) {
        return Code.TOO_LARGE;
      }
      ByteString whole = lane.add(frame);
      if (whole != null) {
        Item item = Commands.item(whole);
        steps.add(new Step(item, item instanceof Order order ? questionOf(order) : null));
      }
    }
    return Code.DONE;
  }

  private @Nullable Question questionOf(Order order) {
    Chain chain = directory.chain(order.serial());
    return chain == null || order.isConfig() ? null : trust.questionOf(chain, order.envelope());
  }

  private Code applyItem(int sender, Step step, @Nullable Instant now) {
    if (step.item() instanceof Introduce introduce) {
      return introduce(sender, introduce);
    }
    if (step.item() instanceof Join join) {
      changed = true;
      Code code = directory.join(sender, join);
      directory.chains().forEach(chain -> allowEnvelopesOf(chain.config()));
      return code;
    }
    if (step.item() instanceof Leave leave) {
      changed = true;
      return directory.leave(sender, leave.name());
    }
    if (!(step.item() instanceof Order order)) {
      return Code.INVALID;
    }
    Chain chain = directory.chain(order.serial());
    if (chain == null) {
      return Code.NO_CHANNEL;
    }
    if (trust.checkedSequence(chain, order) != chain.config().sequence()
        && rules.contains(Rule.CURRENT_CONFIG)) {
      return Code.STALE;
    }
    try {
      if (order.isConfig()) {
        reconfigure(chain, order.envelope(), now);
      } else {
        order(chain, order.envelope(), step.question(), now);
      }
      return Code.DONE;
    } catch (Refusal e) {
      return Code.INVALID;
    }
  }

  private Code introduce(int sender, Introduce item) {
    if (!item.members().isEmpty()
        && directory.nextSerial() > 1
        && earlier.refuseIntroduction(trust.members(settings, item), lanes)
        && rules.contains(Rule.REPLAY_REFUSALS)) {
      return Code.INVALID;
    }
    SortedMap<Integer, Introduction> next = new TreeMap<>(introductions);
    next.put(sender, item.introduction());
    introductions = next;
    earlier.haveEnded = true;
    return Code.DONE;
  }

  private void reconfigure(Chain chain, ByteString envelope, @Nullable Instant now) throws Refusal {
    ChannelConfig next = Admission.check(chain.config(), parse(envelope, true), now);
    trust.recheckUpdate(this, chain, envelope, next);
    Signers.requireCorrect(next, settings, rules);
    if (earlier.haveEnded && rules.contains(Rule.MEMBERS_CAN_SIGN)) {
      crew(next, settings.keys().keySet(), chain.absent()).require();
    }
    allowEnvelopesOf(next);
    chain.reconfigure(envelope, next);
  }

  private void order(
      Chain chain, ByteString envelope, @Nullable Question prepared, @Nullable Instant now)
      throws Refusal {
    Fingerprint fingerprint =
        prepared != null
            ? prepared.fingerprint()
            : trust.fingerprint(chain.serial, chain.config(), envelope);
    if (fingerprint != null) {
      if (ordered.contains(fingerprint) && rules.contains(Rule.ORDER_ONCE)) {
        verdicts.forget(fingerprint);
        return;
      }
      if (rules.contains(Rule.CHECK_ENVELOPES)) {
        // An earlier item of this command may have changed the configuration.
        verdicts.require(new Question(chain.config(), fingerprint, envelope), now);
        checkForPeers(chain.config(), envelope, chain.config());
      }
      ordered.add(fingerprint);
    }
    chain.add(envelope);
  }

  private void checkForPeers(ChannelConfig config, ByteString envelope, ChannelConfig next)
      throws Refusal {
    if (earlier.haveEnded && rules.contains(Rule.CHECK_FOR_PEERS)) {
      PeerRules.check(config, ParsedEnvelope.parse(envelope), next);
    }
  }

  /** Repeats among liars the checks of an update that its sender may have left out. */
  void recheckUpdate(ChannelConfig config, ByteString envelope, ChannelConfig next) throws Refusal {
    earlier.checkUpdate(next);
    checkForPeers(config, envelope, next);
  }

  /** Parses an envelope, and refuses one that is not of the kind that its item states. */
  static ParsedEnvelope parse(ByteString envelope, boolean isConfig) throws Refusal {
    ParsedEnvelope parsed = ParsedEnvelope.parse(envelope);
    Refusal.require(parsed.isConfig() == isConfig, "the envelope is not of the stated kind");
    return parsed;
  }

  private void allowEnvelopesOf(ChannelConfig config) {
    long wanted = Math.min(config.absoluteMaxBytes() + ENVELOPE_FRAMING_BYTES, BODY_BYTES_MAX);
    bodyBytesMax = (int) Math.max(bodyBytesMax, wanted);
  }

  /**
   * Runs the {@link #readers}. The answer is always empty: among liars a question can be ordered in
   * the log, and all replicas must then give the same answer.
   */
  @Override
  public Value query(Value question) {
    for (Consumer<Directory> reader; (reader = readers.poll()) != null; ) {
      reader.accept(directory);
    }
    return Value.EMPTY;
  }

  @Override
  public Value snapshot() {
    return Value.of(encode().toByteArray());
  }

  @Override
  public Iterator<Value> capture() {
    Runnable barrier = rules.contains(Rule.BLOCKS_BEFORE_SNAPSHOT) ? observer.barrier() : () -> {};
    return Snapshots.split(encode(), barrier);
  }

  @Override
  public void expectSkip() {
    observer.expectSkip();
  }

  @Override
  public boolean lacksSkippedData() {
    return observer.lacksSkippedBlocks();
  }

  private ByteString encode() {
    ByteString state = ByteString.EMPTY;
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeUInt32NoTag(earlier.haveEnded ? FORMAT_INTRODUCED : FORMAT);
      out.writeInt32NoTag(bodyBytesMax);
      out.writeUInt32NoTag(lanes.size());
      for (Lane lane : lanes.values()) {
        lane.write(out);
        out.flush();
        // Shared and not copied: a liar can keep an item of the largest size unfinished for ever.
        state = state.concat(bytes.toByteString()).concat(lane.unfinished());
        bytes.reset();
      }
      directory.write(out);
      ordered.write(out);
      if (earlier.haveEnded) {
        out.writeInt64NoTag(millis);
        Snapshots.writeMap(out, settings.keys(), out::writeBytesNoTag);
        Snapshots.writeMap(out, introductions, each -> each.write(out));
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return state.concat(bytes.toByteString());
  }

  @Override
  public void restore(Value snapshot) {
    restore(List.of(snapshot).iterator());
  }

  @Override
  public void restore(Iterator<Value> parts) {
    CodedInputStream in = Snapshots.join(parts);
    try {
      int format = in.readUInt32();
      if (format != FORMAT && format != FORMAT_INTRODUCED) {
        throw new IllegalArgumentException(
            "upgrade this orderer: it cannot read a snapshot of format " + format);
      }
      bodyBytesMax = in.readInt32();
      lanes.clear();
      for (Lane lane : Snapshots.readAll(in, () -> Lane.read(in))) {
        lanes.put(lane.stamp.sender(), lane);
      }
      directory = new Directory(settings, rules, observer);
      directory.read(in);
      ordered.read(in);
      boolean isNewer = format == FORMAT_INTRODUCED;
      millis = isNewer ? in.readInt64() : 0;
      Map<Integer, ByteString> keys = isNewer ? Snapshots.readMap(in, in::readBytes) : Map.of();
      SortedMap<Integer, Introduction> known =
          isNewer ? Snapshots.readMap(in, () -> Introduction.read(in)) : new TreeMap<>();
      if (rules.contains(Rule.FORGET_REPLACED)) {
        forgetReplaced(keys, known);
      }
      introductions = known;
      earlier.haveEnded = isNewer;
      if (!in.isAtEnd()) {
        throw new IOException("bytes follow its end");
      }
    } catch (IOException | Refusal e) {
      throw new IllegalArgumentException("cannot read the snapshot: " + e.getMessage(), e);
    }
    lanes.values().forEach(lane -> updateTime(lane.stamp));
    observer.changed(directory, true);
    observer.applied(directory);
  }

  /** Passes on a block that the restored state includes, unless its chain has ended. */
  void repeat(long serial, Block block) {
    directory.chains().stream()
        .filter(chain -> chain.serial == serial)
        .forEach(chain -> observer.cut(chain, block));
  }

  /** The state may come from a predecessor of this log, whose replicas had these keys. */
  private void forgetReplaced(Map<Integer, ByteString> keys, Map<Integer, Introduction> known) {
    Map<Integer, ByteString> now = settings.keys();
    Predicate<Integer> isRemoved = replica -> !now.containsKey(replica);
    Predicate<Integer> isGone =
        isRemoved.or(p -> keys.containsKey(p) && !Objects.equals(keys.get(p), now.get(p)));
    lanes.keySet().removeIf(isGone);
    known.keySet().removeIf(isGone);
    directory.forget(isRemoved, isGone);
  }
}
