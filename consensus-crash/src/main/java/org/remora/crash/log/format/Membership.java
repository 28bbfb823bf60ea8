package org.remora.crash.log.format;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Encodes a {@link Configuration}, and computes the one that follows a change. The comment of
 * {@link Configuration} says why a change is safe.
 */
public final class Membership {
  /** The highest number that a process or a memory can have. */
  private static final int NUMBER_MAX = 1 << 20;

  /** In the order of their codes, from 1. */
  private static final List<Change.Kind> KINDS =
      List.of(
          Change.Kind.ADD_REPLICA,
          Change.Kind.REMOVE_REPLICA,
          Change.Kind.ADD_MEMORY,
          Change.Kind.REMOVE_MEMORY);

  private Membership() {}

  /** Whether the members' incarnations are known. */
  public static boolean isNamed(Configuration members) {
    return !members.incarnations().isEmpty();
  }

  /** The incarnation of a memory that is the member; 0 if there is none, or it is not known. */
  public static long incarnation(Configuration members, int memory) {
    return memory <= members.incarnations().size() ? members.incarnations().get(memory - 1) : 0;
  }

  /** Whether a change adds a process or a memory beyond the numbers that the caller knows. */
  public static boolean addsUnknown(Change change, int processesKnown, int memoriesKnown) {
    return change.number() > (isOfReplica(change) ? processesKnown : memoriesKnown)
        && (change.kind() == Change.Kind.ADD_REPLICA || change.kind() == Change.Kind.ADD_MEMORY);
  }

  private static boolean isOfReplica(Change change) {
    return change.kind() == Change.Kind.ADD_REPLICA || change.kind() == Change.Kind.REMOVE_REPLICA;
  }

  /**
   * The payload of {@link Command.Kind#CONFIGURE}.
   *
   * @param expected the change has an effect only on the configuration with this index; {@link
   *     #ANY} if it has no condition
   * @param addresses it also needs this version of the {@link Addresses}; or {@link #ANY}
   */
  public record Request(Change change, long expected, long addresses) {

    /** The value of {@code expected} for a change without a condition. */
    public static final long ANY = -1;

    /** A change whatever the addresses are. */
    public Request(Change change, long expected) {
      this(change, expected, ANY);
    }

    /** The payload; it omits {@link #ANY} at its end. */
    public Value encode() {
      ValueWriter writer =
          new ValueWriter().putByte(1 + KINDS.indexOf(change.kind())).putInt(change.number());
      if (addresses != ANY) {
        return writer.putLong(expected).putLong(addresses).toValue();
      }
      return (expected == ANY ? writer : writer.putLong(expected)).toValue();
    }

    /** Reads a payload; throws {@link MalformedValueException} if it is none. */
    public static Request decode(Value value) {
      ValueReader reader = new ValueReader(value);
      Change change = new Change(kind(reader.takeByte()), reader.takeInt());
      long expected = reader.isAtEnd() ? ANY : reader.takeLong();
      long addresses = reader.isAtEnd() ? ANY : reader.takeLong();
      reader.end();
      return new Request(change, expected, addresses);
    }

    /** Whether the condition of the change holds for these members. */
    public boolean appliesTo(Configuration members) {
      return expected == ANY || expected == members.index();
    }
  }

  private static Change.Kind kind(int code) {
    if (code < 1 || code > KINDS.size()) {
      throw new MalformedValueException("unknown kind of membership change: " + code);
    }
    return KINDS.get(code - 1);
  }

  /**
   * The configuration after a change; the same one if the change has no effect, or would leave no
   * replica or no deciding memory.
   *
   * <p>All replicas must compute the same result. Otherwise they would go on with two memberships,
   * each of which decides. So the result depends on replicated state only, and not on how many
   * memories a replica's own settings list.
   *
   * @param processes how many processes have a slot in the log
   */
  public static Configuration after(Configuration before, Change change, long at, int processes) {
    if (change.number() < 1 || change.number() > (isOfReplica(change) ? processes : NUMBER_MAX)) {
      return before;
    }
    ProcessSet one = ProcessSet.of(change.number());
    ProcessSet replicas = before.replicas();
    ProcessSet memories = before.memories();
    switch (change.kind()) {
      case ADD_REPLICA -> replicas = replicas.union(one);
      case REMOVE_REPLICA -> replicas = replicas.without(one);
      // The new memory does not decide before it answers and the leader names its incarnation.
      case ADD_MEMORY -> memories = memories.union(one);
      case REMOVE_MEMORY -> memories = memories.without(one);
    }
    Configuration next = new Configuration(at, replicas, memories, before.incarnations());
    boolean pointless = replicas.equals(before.replicas()) && memories.equals(before.memories());
    return pointless || replicas.isEmpty() || next.deciding().isEmpty() ? before : next;
  }

  /**
   * The configuration with the incarnations that answer as members; the same one if that changes
   * nothing.
   *
   * @param answering for each memory, from 1, the incarnation that answers; 0 where none is known
   */
  public static Configuration with(Configuration before, List<Long> answering, long at) {
    List<Long> members = new ArrayList<>();
    for (int m = 1; m <= answering.size(); m++) {
      long other = answering.get(m - 1);
      members.add(!before.memories().contains(m) ? 0 : other == 0 ? incarnation(before, m) : other);
    }
    boolean pointless =
        members.equals(before.incarnations()) || members.stream().allMatch(i -> i == 0);
    return pointless
        ? before
        : new Configuration(at, before.replicas(), before.memories(), members);
  }

  /** The payload of {@link Command.Kind#MEMORIES}. */
  public static Value encodeIncarnations(List<Long> incarnations) {
    return putLongs(new ValueWriter(), incarnations).toValue();
  }

  /** Reads the payload of {@link Command.Kind#MEMORIES}. */
  public static List<Long> decodeIncarnations(Value value) {
    ValueReader reader = new ValueReader(value);
    List<Long> incarnations = takeLongs(reader);
    reader.end();
    return incarnations;
  }

  static ValueWriter putLongs(ValueWriter writer, List<Long> numbers) {
    writer.putInt(numbers.size());
    numbers.forEach(writer::putLong);
    return writer;
  }

  static List<Long> takeLongs(ValueReader reader) {
    int size = reader.takeInt();
    List<Long> incarnations = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      incarnations.add(reader.takeLong());
    }
    return incarnations;
  }

  /** Writes a configuration into a snapshot. */
  public static void encodeTo(ValueWriter writer, Configuration members) {
    writer.putLong(members.index());
    writer.putInt(members.replicas().size());
    members.replicas().stream().forEach(writer::putInt);
    writer.putInt(members.memories().size());
    members.memories().stream().forEach(writer::putInt);
    putLongs(writer, members.incarnations());
  }

  /** Reads a configuration from a snapshot. */
  public static Configuration decodeFrom(ValueReader reader) {
    long index = reader.takeLong();
    if (index < 0) {
      throw new MalformedValueException("a configuration has a negative entry index: " + index);
    }
    return new Configuration(index, takeSet(reader), takeSet(reader), takeLongs(reader));
  }

  private static ProcessSet takeSet(ValueReader reader) {
    int size = reader.takeInt();
    ProcessSet set = ProcessSet.none();
    for (int i = 0; i < size; i++) {
      int number = reader.takeInt();
      if (number < 1 || number > NUMBER_MAX) {
        throw new MalformedValueException(
            "a configuration has an invalid replica or memory number: " + number);
      }
      set = set.union(ProcessSet.of(number));
    }
    return set;
  }
}
