package org.remora.memory.remote;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.remora.memory.LegalChange;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Encodes the definitions of memory regions ({@link Region}) and their permissions. Two regions
 * count as identical if their encodings are equal. The function that formats a region's values for
 * traces ({@code notation}) is not encoded. Decoding is safe on any input: it throws nothing but
 * {@link MalformedValueException}, and reserves no more memory than a valid encoding needs.
 *
 * <p>There are two layouts with the same content: {@link #BITS} for sockets and journals, and
 * {@link #LISTS} for RDMA. Sizes in bytes are in parentheses.
 *
 * <pre>
 *   region       id (4) | number of registers (4) | bytes per register (4) | word flag (1), then
 *                  BITS:  permission | policy | name length (4) | name
 *                  LISTS: policy | name length (1) | name | permission
 *   permission   three sets of processes: may read, may write, may do both
 *   set          BITS:  number of longs (1) | longs (8 each), with one bit per process
 *                LISTS: number of processes (4) | process numbers (4 each)
 *   policy       kind (1) | number of processes (4) | number of faults (4)
 * </pre>
 *
 * <p>The word flag says whether each register is an 8-byte word. The policy says which changes to
 * the region's permission are allowed ({@link LegalChange}). Only one kind of policy, {@link
 * LegalChange.Fenced}, has the field "number of faults": how many processes may be Byzantine.
 *
 * <p>LISTS has a short form for the set of all processes 1 to n, if n is in 1024..{@value
 * #PROCESSES_MAX}: the single number -n. A list of 1024 or more processes does not fit in a
 * message.
 *
 * <p>BITS has a short form for the set of all processes 1 to 1,000,000, which the regions of a
 * large sparse cluster admit: the single byte 255.
 */
public enum RegionCodec {
  /** The layout of messages over sockets, and of journals. */
  BITS,
  /** The layout of messages to hosts behind RDMA cards. */
  LISTS;

  /** The largest number of a process in the layout {@link #BITS}. */
  public static final int PROCESSES_MAX = 4_095;

  private static final int NAME_BYTES_MAX = 255;

  /** The smallest set that {@link #LISTS} encodes as a range. */
  private static final int RANGE_MIN = 1_024;

  private static final int EVERYONE_MARK = 255;
  private static final int EVERYONE = 1_000_000;

  private static final int NEVER = 0;
  private static final int SOLE_WRITER_FOR_ONESELF = 1;
  private static final int REVOKE_ONLY = 2;
  private static final int FENCED = 3;

  /**
   * Encodes a permission.
   *
   * @throws IllegalArgumentException if the layout cannot hold one of its processes
   */
  public Value encode(Permission permission) {
    ValueWriter writer = new ValueWriter();
    put(writer, permission);
    return writer.toValue();
  }

  /**
   * Decodes a permission.
   *
   * @param processesMax the largest process that it may name
   */
  public Permission decodePermission(Value bytes, int processesMax) {
    ValueReader reader = new ValueReader(bytes);
    Permission permission = takePermission(reader, processesMax);
    reader.end();
    return permission;
  }

  /**
   * Encodes a region.
   *
   * @throws IllegalArgumentException if the layout cannot hold its policy, a process or its name
   */
  public Value encode(Region region) {
    Value name = Value.of(region.name().getBytes(StandardCharsets.UTF_8));
    if (name.length() > NAME_BYTES_MAX) {
      throw new IllegalArgumentException(
          "the name of the region is too long: "
              + name.length()
              + " bytes; the limit is "
              + NAME_BYTES_MAX);
    }
    ValueWriter writer = new ValueWriter();
    writer
        .putInt(region.id())
        .putInt(region.registers())
        .putInt(region.registerBytes())
        .putByte(region.words() ? 1 : 0);
    if (this == BITS) {
      put(writer, region.initial());
      put(writer, region.legalChange());
      writer.putInt(name.length()).putBytes(name);
    } else {
      put(writer, region.legalChange());
      writer.putByte(name.length()).putBytes(name);
      put(writer, region.initial());
    }
    return writer.toValue();
  }

  /**
   * Decodes a region.
   *
   * @param processesMax the largest process that its permission and its policy may name
   */
  public Region decodeRegion(Value bytes, int processesMax) {
    ValueReader reader = new ValueReader(bytes);
    int id = reader.takeInt();
    int registers = reader.takeInt();
    int registerBytes = reader.takeInt();
    int words = reader.takeByte();
    Permission initial;
    LegalChange policy;
    String name;
    if (this == BITS) {
      initial = takePermission(reader, processesMax);
      policy = takePolicy(reader, processesMax);
      name = takeName(reader, reader.takeInt());
    } else {
      policy = takePolicy(reader, processesMax);
      name = takeName(reader, reader.takeByte());
      initial = takePermission(reader, processesMax);
    }
    reader.end();
    if (words > 1) {
      throw new MalformedValueException(
          "invalid descriptor of a region: the flag that says whether its registers are"
              + " 8-byte words must be 0 or 1, not "
              + words);
    }
    try {
      return new Region(
          id, name, registers, registerBytes, words == 1, initial, policy, Value::toString);
    } catch (IllegalArgumentException outOfRange) {
      throw new MalformedValueException(String.valueOf(outOfRange.getMessage()));
    }
  }

  private static String takeName(ValueReader reader, int length) {
    if (length < 0 || length > NAME_BYTES_MAX) {
      throw new MalformedValueException("invalid length of a region's name: " + length);
    }
    byte[] name = new byte[length];
    for (int i = 0; i < length; i++) {
      name[i] = (byte) reader.takeByte();
    }
    return new String(name, StandardCharsets.UTF_8);
  }

  // Permissions

  private void put(ValueWriter writer, Permission permission) {
    put(writer, permission.read());
    put(writer, permission.write());
    put(writer, permission.readWrite());
  }

  private Permission takePermission(ValueReader reader, int processesMax) {
    ProcessSet read = takeSet(reader, processesMax);
    ProcessSet write = takeSet(reader, processesMax);
    ProcessSet readWrite = takeSet(reader, processesMax);
    try {
      return new Permission(read, write, readWrite);
    } catch (IllegalArgumentException notDisjoint) {
      throw new MalformedValueException(
          "invalid permission: a process is in more than one of its read, write and read-write"
              + " sets");
    }
  }

  private static boolean isRange(ProcessSet set) {
    int size = set.size();
    return size >= RANGE_MIN && size <= PROCESSES_MAX && set.equals(ProcessSet.all(size));
  }

  private void put(ValueWriter writer, ProcessSet set) {
    if (this == LISTS && isRange(set)) {
      writer.putInt(-set.size());
      return;
    }
    if (this == LISTS) {
      writer.putInt(set.size());
      set.stream().forEach(writer::putInt);
      return;
    }
    if (set.contains(EVERYONE) && set.equals(ProcessSet.all(EVERYONE))) {
      writer.putByte(EVERYONE_MARK);
      return;
    }
    long[] words = words(set);
    writer.putByte(words.length);
    for (long word : words) {
      writer.putLong(word);
    }
  }

  private static long[] words(ProcessSet set) {
    BitSet bits = new BitSet();
    set.stream().forEach(bits::set);
    int largest = bits.length() - 1;
    if (largest > PROCESSES_MAX) {
      throw new IllegalArgumentException(
          "process number "
              + largest
              + " exceeds "
              + PROCESSES_MAX
              + ", the largest number that can be encoded");
    }
    return bits.toLongArray();
  }

  private ProcessSet takeSet(ValueReader reader, int processesMax) {
    int words = this == BITS ? reader.takeByte() : 0;
    if (words == EVERYONE_MARK && processesMax >= EVERYONE) {
      return ProcessSet.all(EVERYONE);
    }
    int[] processes = this == BITS ? takeBits(reader, words) : takeList(reader, processesMax);
    for (int process : processes) {
      if (process < 1 || process > processesMax) {
        throw new MalformedValueException(
            "a permission names process " + process + ", which is not in 1.." + processesMax);
      }
    }
    return ProcessSet.of(processes);
  }

  private static int[] takeList(ValueReader reader, int processesMax) {
    int size = reader.takeInt();
    if (size <= -RANGE_MIN && size >= -PROCESSES_MAX) {
      return IntStream.rangeClosed(1, -size).toArray();
    }
    if (size < 0 || size > processesMax) {
      throw new MalformedValueException("invalid size of a set of processes: " + size);
    }
    int[] processes = new int[size];
    for (int i = 0; i < size; i++) {
      processes[i] = reader.takeInt();
    }
    return processes;
  }

  private static int[] takeBits(ValueReader reader, int count) {
    if (count > (PROCESSES_MAX + Long.SIZE) / Long.SIZE) {
      throw new MalformedValueException(
          "the bitmap of a set of processes is too long: " + count + " 64-bit words");
    }
    long[] words = new long[count];
    Arrays.setAll(words, i -> reader.takeLong());
    if (count > 0 && words[count - 1] == 0) {
      throw new MalformedValueException(
          "the bitmap of a set of processes must not end with a 64-bit word of zeros");
    }
    return BitSet.valueOf(words).stream().toArray();
  }

  // Policies

  private void put(ValueWriter writer, LegalChange policy) {
    switch (policy) {
      case LegalChange.Never _ -> writer.putByte(NEVER).putInt(0);
      case LegalChange.SoleWriterForOneself sole ->
          writer.putByte(SOLE_WRITER_FOR_ONESELF).putInt(sole.processes());
      case LegalChange.RevokeOnly revoke -> writer.putByte(REVOKE_ONLY).putInt(revoke.processes());
      case LegalChange.Fenced fence ->
          writer.putByte(FENCED).putInt(fence.processes()).putInt(fence.faults());
      default ->
          throw new IllegalArgumentException(
              "the permission policy "
                  + policy.getClass().getName()
                  + " cannot be sent to a remote memory; use LegalChange.Never,"
                  + " SoleWriterForOneself, RevokeOnly or Fenced");
    }
  }

  private LegalChange takePolicy(ValueReader reader, int processesMax) {
    int kind = reader.takeByte();
    int processes = reader.takeInt();
    if (processes < 0 || processes > processesMax || (kind == NEVER && processes != 0)) {
      throw new MalformedValueException(
          "invalid number of processes in a region's permission policy: " + processes);
    }
    return switch (kind) {
      case NEVER -> LegalChange.NEVER;
      case SOLE_WRITER_FOR_ONESELF -> new LegalChange.SoleWriterForOneself(processes);
      case REVOKE_ONLY -> new LegalChange.RevokeOnly(processes);
      case FENCED -> fence(processes, reader.takeInt());
      default ->
          throw new MalformedValueException(
              "a region's descriptor has an unknown kind of permission policy: " + kind);
    };
  }

  private static LegalChange fence(int processes, int faults) {
    try {
      return new LegalChange.Fenced(processes, faults);
    } catch (IllegalArgumentException outOfRange) {
      throw new MalformedValueException(String.valueOf(outOfRange.getMessage()));
    }
  }
}
