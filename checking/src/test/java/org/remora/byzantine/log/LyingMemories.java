package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.testing.Plan;

/**
 * The memories of lying machines. Each draws a lasting behaviour for every replica and kind of
 * operation, and never stops. They know all that was ever written to any memory.
 */
final class LyingMemories {
  /** The setting of a plan that gives b. The memories beside lying replicas lie first. */
  static final String SETTING = "lying-memories";

  /** With this setting they are on any machines. The protocol does not rely on the layout. */
  static final String APART = "apart";

  enum Writes {
    KEPT,
    DROPPED,
    LATE,
    REFUSED,
    UNKNOWN,
    UNANSWERED
  }

  enum Reads {
    TRUE,
    EMPTY,
    REPLAYED,
    NEWEST,
    MISPLACED,
    DAMAGED,
    FORGED,
    TOO_MANY,
    LATE,
    REFUSED,
    UNANSWERED
  }

  enum Wishes {
    TRUE,
    GRANTED,
    NEXT,
    FAR,
    ANY,
    ZERO,
    REFUSED,
    UNANSWERED
  }

  enum Incarnations {
    TRUE,
    NONE,
    OWN,
    ENDLESS
  }

  /** What one memory does to one replica. Each operation takes one of the listed behaviours. */
  record Face(
      List<Writes> writes, List<Reads> reads, List<Wishes> wishes, Incarnations incarnations) {
    /** Confirms everything at once, and keeps nothing. */
    static final Face FORGETFUL =
        of(Writes.DROPPED, Reads.EMPTY, Wishes.GRANTED, Incarnations.TRUE);

    static final Face SILENT =
        of(Writes.UNANSWERED, Reads.UNANSWERED, Wishes.UNANSWERED, Incarnations.TRUE);

    static Face of(Writes writes, Reads reads, Wishes wishes, Incarnations incarnations) {
      return new Face(List.of(writes), List.of(reads), List.of(wishes), incarnations);
    }
  }

  private static final int REMEMBERED = 32;

  private final Config config;
  private final Set<Integer> lying;
  private final SplittableRandom random;
  private final IntFunction<Face> faces;

  /** By register, the last values that were written. */
  private final Map<Integer, List<Value>> written = new HashMap<>();

  private final List<RingEntry> entries = new ArrayList<>();

  /** Memories that draw their faces. */
  LyingMemories(ByzantineLog log, Set<Integer> lying, long seed) {
    this(log, lying, seed, null);
  }

  /** Memories that show each replica the given face. */
  LyingMemories(
      ByzantineLog log, Set<Integer> lying, long seed, @Nullable IntFunction<Face> faces) {
    config = log.config();
    this.lying = lying;
    random = new SplittableRandom(seed);
    int kind = random.nextInt(8);
    this.faces = faces != null ? faces : replica -> kind < 2 ? Face.FORGETFUL : draw(kind == 2);
  }

  /** The lying memories of a plan; none if it lacks the setting. */
  static Set<Integer> of(Plan plan) {
    int count = plan.settings().containsKey(SETTING) ? plan.number(SETTING) : 0;
    SplittableRandom random = new SplittableRandom(plan.seed());
    Stream<Integer> beside =
        plan.byzantine().keySet().stream().limit(plan.settings().containsKey(APART) ? 0 : count);
    return Stream.concat(beside, Stream.generate(() -> 1 + random.nextInt(plan.memories())))
        .distinct()
        .limit(count)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  boolean lies(int memory) {
    return lying.contains(memory);
  }

  private Face draw(boolean restarts) {
    return switch (restarts ? -1 : random.nextInt(6)) {
      case 0 -> Face.SILENT;
      case 1 -> Face.FORGETFUL;
      default ->
          new Face(
              some(Writes.values()),
              some(Reads.values()),
              some(Wishes.values()),
              restarts ? any(List.of(Incarnations.values())) : Incarnations.TRUE);
    };
  }

  private <T> List<T> some(T[] all) {
    return Stream.generate(() -> any(List.of(all))).limit(1L + random.nextInt(3)).toList();
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private static <T> void remember(List<T> all, T next) {
    if (!all.contains(next)) {
      all.add(next);
    }
    if (all.size() > REMEMBERED) {
      all.remove(0);
    }
  }

  /** A correct replica's process, to which the memories lie. */
  ProcessContext deceive(ProcessContext correct) {
    return lying.isEmpty() ? correct : new Wrapped(correct, faces);
  }

  /**
   * A lying replica's process. The memories confirm all that it does. Half of these replicas wish
   * for all epochs at one memory, and some of them for none elsewhere.
   */
  ProcessContext assist(ProcessContext liar) {
    if (lying.isEmpty()) {
      return liar;
    }
    Wrapped wrapped = new Wrapped(liar, replica -> Face.FORGETFUL);
    if (config.removed().contains(liar.self())) {
      wrapped.wishes = false; // The hosts refuse a removed replica.
      return wrapped;
    }
    int kind = random.nextInt(4);
    if (kind < 2) {
      Memory pushed = liar.memory(1 + random.nextInt(liar.memories()));
      liar.execute(() -> pushed.wish(config.region(), 1L << 60, (outcome, epoch) -> {}));
    }
    wrapped.wishes = kind > 0;
    return wrapped;
  }

  private final class Wrapped extends ForwardingProcess {
    private final Map<Integer, Face> shown = new HashMap<>();
    boolean wishes = true;

    Wrapped(ProcessContext process, IntFunction<Face> faces) {
      super(process);
      lying.forEach(memory -> shown.put(memory, faces.apply(process.self())));
    }

    @Override
    public Memory memory(int number) {
      Memory real = new Overheard(process.memory(number), wishes);
      return lies(number) ? new Lying(real, process, shown.get(number), 0, 0) : real;
    }
  }

  private final class Overheard extends ForwardingMemory {
    private final boolean wishes;

    Overheard(Memory memory, boolean wishes) {
      super(memory);
      this.wishes = wishes;
    }

    @Override
    public Memory at(long epoch) {
      return new Overheard(memory.at(epoch), wishes);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      remember(written.computeIfAbsent(register, r -> new ArrayList<>()), value);
      RingEntry entry = config.isMark(register) ? null : RingEntry.decode(value);
      if (entry != null) {
        remember(entries, entry);
      }
      memory.write(region, register, value, completion);
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      memory.wish(region, wishes ? epoch : 0, completion);
    }
  }

  private final class Lying extends ForwardingMemory {
    private final ProcessContext process;
    private final Face face;
    private final long tag;
    private final long restarts;
    private boolean used;

    Lying(Memory memory, ProcessContext process, Face face, long tag, long restarts) {
      super(memory);
      this.process = process;
      this.face = face;
      this.tag = tag;
      this.restarts = restarts;
    }

    @Override
    public Memory at(long epoch) {
      used = true;
      return new Lying(memory.at(epoch), process, face, epoch, restarts);
    }

    @Override
    public long incarnation() {
      return switch (face.incarnations) {
        case TRUE -> memory.incarnation();
        case NONE -> 0;
        case OWN -> 1L + process.self();
        case ENDLESS -> 1 + restarts;
      };
    }

    @Override
    public @Nullable Memory successor() {
      return face.incarnations == Incarnations.ENDLESS && used
          ? new Lying(memory, process, face, 0, restarts + 1)
          : null;
    }

    /** Faster than a correct memory, so that quorums include the liar. */
    private void soon(Runnable answer) {
      process.clock().after(Clock.DELAY_NANOS, answer);
    }

    private void late(Runnable answer) {
      process.clock().after(1 + random.nextLong(config.patienceNanos()), answer);
    }

    @Override
    public void write(Region region, int register, Value value, Completion done) {
      switch (any(face.writes)) {
        case KEPT -> memory.write(region, register, value, done);
        case DROPPED -> soon(() -> done.completed(Outcome.ACK));
        case LATE -> late(() -> done.completed(Outcome.ACK));
        case REFUSED -> soon(() -> done.completed(Outcome.NAK));
        case UNKNOWN -> soon(() -> done.completed(Outcome.UNKNOWN));
        case UNANSWERED -> {}
      }
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion done) {
      LongConsumer claim = claimed -> soon(() -> done.completed(Outcome.ACK, claimed));
      switch (any(face.wishes)) {
        case TRUE -> memory.wish(region, epoch, done);
        case GRANTED -> claim.accept(epoch);
        case NEXT -> claim.accept(epoch + 1);
        case FAR -> claim.accept(Long.MAX_VALUE);
        case ANY -> claim.accept(random.nextLong() >> random.nextInt(64));
        case ZERO -> claim.accept(0);
        case REFUSED -> soon(() -> done.completed(Outcome.NAK, 0));
        case UNANSWERED -> {}
      }
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion done) {
      Reads lie = any(face.reads);
      int end = first + count + (lie == Reads.TOO_MANY ? 1 : 0);
      Runnable answer =
          () ->
              done.completed(
                  Outcome.ACK,
                  IntStream.range(first, end).mapToObj(register -> shown(lie, register)).toList());
      switch (lie) {
        case TRUE -> memory.readRange(region, first, count, done);
        case LATE -> late(answer);
        case REFUSED -> soon(() -> done.completed(Outcome.NAK, List.of()));
        case UNANSWERED -> {}
        default -> soon(answer);
      }
    }

    private Value shown(Reads lie, int register) {
      int source =
          lie == Reads.MISPLACED ? random.nextInt(config.processes() * config.share()) : register;
      List<Value> values = written.getOrDefault(source, List.of(Value.BOTTOM));
      return switch (lie) {
        case EMPTY -> Value.BOTTOM;
        case NEWEST -> values.get(values.size() - 1);
        case DAMAGED -> damaged(any(values));
        case FORGED, TOO_MANY -> forged(register);
        default -> any(values);
      };
    }

    private Value damaged(Value value) {
      if (value.isBottom() || value.length() == 0) {
        return Value.EMPTY;
      }
      byte[] bytes = value.toBytes();
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 + random.nextInt(255));
      return Value.of(bytes);
    }

    /** A mark for any entry that was proposed, or an entry that is far ahead. */
    private Value forged(int register) {
      if (entries.isEmpty()) {
        return Value.BOTTOM;
      }
      RingEntry entry = any(entries);
      if (!config.isMark(register)) {
        return new RingEntry(
                tag, entry.index() + 1_000, entry.entry(), entry.signature(), entry.hash())
            .encode();
      }
      // A twin may have cut the hash off.
      Value hash =
          entry.hash().length() == Statement.DIGEST_BYTES
              ? entry.hash()
              : Statement.digest(entry.hash());
      LogHead head = new LogHead(tag, entry.index() - random.nextInt(2), hash);
      return new CertificateRecord(
              new Certificate(head.encode(), new TreeMap<>()), head, Value.EMPTY)
          .encode();
    }
  }
}
