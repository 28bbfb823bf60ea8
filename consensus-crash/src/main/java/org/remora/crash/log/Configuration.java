package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Memory;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The replicas and the memories of a log. The memories whose acknowledgements count towards a
 * majority are called its member memories.
 *
 * <p>A memory that restarts without its contents is a new {@linkplain Memory#incarnation
 * incarnation}, and is not a member until an entry of the log adds it. A single entry, the
 * <em>change entry</em>, both removes the lost incarnation and adds the new one. A majority of the
 * old members need not overlap with a majority of the new members.
 *
 * <p>The change is safe anyway. The old members decide the change entry, and no later entry is
 * proposed before that decision. There are two cases for a leader:
 *
 * <ul>
 *   <li>A leader that uses the new members knows the log up to the change entry. So it needs
 *       nothing that the lost memory held.
 *   <li>A new leader that does not know of the change yet acquires the write permission at a
 *       majority of the old members, and reads their entries. There it finds the change entry. It
 *       then acquires the permission and reads again, this time at the new members.
 * </ul>
 *
 * @param index the index of the entry that set this configuration; 0 for the initial configuration.
 *     The configuration applies to all entries after this index
 * @param replicas the processes that replicate the state machine and may lead
 * @param memories all memories of the log, whether they are members or not. Only the members count
 *     towards a majority ({@link #deciding})
 * @param incarnations for each memory, starting with memory 1, the incarnation that is a member, or
 *     0 if none is. Empty if memories never restart. Also empty before the log's first entry, which
 *     records the initial incarnations
 */
public record Configuration(
    long index, ProcessSet replicas, ProcessSet memories, List<Long> incarnations) {
  /** The highest number that a process or a memory can have. */
  private static final int NUMBER_MAX = 1 << 20;

  /** Checks that nothing is missing. */
  public Configuration {
    Objects.requireNonNull(replicas);
    Objects.requireNonNull(memories);
    incarnations = List.copyOf(incarnations);
    if (index < 0) {
      throw new IllegalArgumentException("the log index of a configuration must not be negative");
    }
  }

  /** A configuration without known incarnations. */
  public Configuration(long index, ProcessSet replicas, ProcessSet memories) {
    this(index, replicas, memories, List.of());
  }

  /** Whether the members' incarnations are known. */
  boolean isNamed() {
    return !incarnations.isEmpty();
  }

  /** The incarnation of a memory that is the member; 0 if there is none, or it is not known. */
  long incarnation(int memory) {
    return memory <= incarnations.size() ? incarnations.get(memory - 1) : 0;
  }

  /** The memories whose majority decides: all except those that have not joined yet. */
  public ProcessSet deciding() {
    return isNamed()
        ? ProcessSet.of(memories.stream().filter(m -> incarnation(m) != 0).toArray())
        : memories;
  }

  /**
   * A single change of the membership, requested by an operator.
   *
   * @param kind the kind of change
   * @param number the number of the process or memory
   */
  public record Change(Kind kind, int number) {
    /** The kinds of changes. */
    public enum Kind {
      /** A process becomes a replica. */
      ADD_REPLICA(1),
      /** A replica leaves. */
      REMOVE_REPLICA(2),
      /** A memory joins. It must be empty, or have been used for this log only. */
      ADD_MEMORY(3),
      /** A memory is no longer used. */
      REMOVE_MEMORY(4);

      private final int code;

      Kind(int code) {
        this.code = code;
      }

      private static Kind of(int code) {
        return switch (code) {
          case 1 -> ADD_REPLICA;
          case 2 -> REMOVE_REPLICA;
          case 3 -> ADD_MEMORY;
          case 4 -> REMOVE_MEMORY;
          default ->
              throw new MalformedValueException("unknown kind of membership change: " + code);
        };
      }
    }

    /** Checks that nothing is missing. */
    public Change {
      Objects.requireNonNull(kind);
    }

    private boolean isOfReplica() {
      return kind == Kind.ADD_REPLICA || kind == Kind.REMOVE_REPLICA;
    }

    /** Whether the change adds a process or a memory beyond the numbers that the caller knows. */
    boolean addsUnknown(int processesKnown, int memoriesKnown) {
      return number > (isOfReplica() ? processesKnown : memoriesKnown)
          && (kind == Kind.ADD_REPLICA || kind == Kind.ADD_MEMORY);
    }
  }

  /**
   * The payload of {@link Command.Kind#CONFIGURE}.
   *
   * @param expected the change has an effect only on the configuration with this index; {@link
   *     #ANY} if it has no condition. Release 0.1 reads only that form
   */
  record Request(Change change, long expected) {
    static final long ANY = -1;

    Value encode() {
      ValueWriter writer =
          new ValueWriter(1 + Integer.BYTES + (expected == ANY ? 0 : Long.BYTES))
              .putByte(change.kind.code)
              .putInt(change.number);
      return (expected == ANY ? writer : writer.putLong(expected)).toValue();
    }

    static Request decode(Value value) {
      ValueReader reader = new ValueReader(value);
      Change change = new Change(Change.Kind.of(reader.takeByte()), reader.takeInt());
      long expected = reader.isAtEnd() ? ANY : reader.takeLong();
      reader.end();
      return new Request(change, expected);
    }

    boolean appliesTo(Configuration members) {
      return expected == ANY || expected == members.index;
    }
  }

  /**
   * This configuration after a change; the same one if the change has no effect, or would leave no
   * replica or no deciding memory.
   *
   * <p>All replicas must compute the same result. Otherwise they would go on with two memberships,
   * each of which decides. So the result depends on replicated state only, and not on how many
   * memories a replica's own settings list.
   *
   * @param processes how many processes have a slot in the log
   */
  Configuration after(Change change, long at, int processes) {
    if (change.number < 1 || change.number > (change.isOfReplica() ? processes : NUMBER_MAX)) {
      return this;
    }
    ProcessSet one = ProcessSet.of(change.number);
    Configuration next =
        switch (change.kind) {
          case ADD_REPLICA -> new Configuration(at, replicas.union(one), memories, incarnations);
          case REMOVE_REPLICA ->
              new Configuration(at, replicas.without(one), memories, incarnations);
          // The new memory does not decide before it answers and the leader names its incarnation.
          case ADD_MEMORY -> new Configuration(at, replicas, memories.union(one), incarnations);
          case REMOVE_MEMORY ->
              new Configuration(at, replicas, memories.without(one), incarnations);
        };
    boolean pointless = next.replicas.equals(replicas) && next.memories.equals(memories);
    return pointless || next.replicas.isEmpty() || next.deciding().isEmpty() ? this : next;
  }

  /**
   * This configuration with the incarnations that answer as members; the same one if that changes
   * nothing.
   *
   * @param answering for each memory, from 1, the incarnation that answers; 0 where none is known
   */
  Configuration with(List<Long> answering, long at) {
    List<Long> members = new ArrayList<>();
    for (int m = 1; m <= answering.size(); m++) {
      long other = answering.get(m - 1);
      members.add(!memories.contains(m) ? 0 : other == 0 ? incarnation(m) : other);
    }
    boolean pointless = members.equals(incarnations) || members.stream().allMatch(i -> i == 0);
    return pointless ? this : new Configuration(at, replicas, memories, members);
  }

  static Value encode(List<Long> incarnations) {
    ValueWriter writer = new ValueWriter(bytes(incarnations));
    encodeTo(writer, incarnations);
    return writer.toValue();
  }

  static List<Long> decodeIncarnations(Value value) {
    ValueReader reader = new ValueReader(value);
    List<Long> incarnations = takeIncarnations(reader);
    reader.end();
    return incarnations;
  }

  private static int bytes(List<Long> incarnations) {
    return Integer.BYTES + Long.BYTES * incarnations.size();
  }

  private static void encodeTo(ValueWriter writer, List<Long> incarnations) {
    writer.putInt(incarnations.size());
    incarnations.forEach(writer::putLong);
  }

  private static List<Long> takeIncarnations(ValueReader reader) {
    int size = reader.takeInt();
    List<Long> incarnations = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      incarnations.add(reader.takeLong());
    }
    return incarnations;
  }

  int bytes() {
    return Long.BYTES
        + Integer.BYTES * (2 + replicas.size() + memories.size())
        + bytes(incarnations);
  }

  void encodeTo(ValueWriter writer) {
    writer.putLong(index);
    writer.putInt(replicas.size());
    replicas.stream().forEach(writer::putInt);
    writer.putInt(memories.size());
    memories.stream().forEach(writer::putInt);
    encodeTo(writer, incarnations);
  }

  static Configuration decodeFrom(ValueReader reader) {
    long index = reader.takeLong();
    if (index < 0) {
      throw new MalformedValueException("a configuration has a negative entry index: " + index);
    }
    return new Configuration(index, takeSet(reader), takeSet(reader), takeIncarnations(reader));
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
