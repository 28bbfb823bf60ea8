package org.remora.store.machine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;
import org.remora.crash.log.CheckedMachine;
import org.remora.group.StateLimit;
import org.remora.group.config.SignedRights;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.store.KeyPage;

/**
 * The state machine of the replicated key-value store: a sorted map from strings to bytes. A
 * command returns whether it took effect, and the previous value of the key. A query for a key
 * returns its value, a {@link KeyListing} returns a {@link KeyPage}, and a query without a key
 * ({@link Value#BOTTOM}) returns a {@link Summary}.
 *
 * <p>A store that has never been changed can be restored from a backup, piece by piece ({@link
 * RestoreCommand}). Like all commands, the pieces go through the log. All replicas therefore agree
 * on whether a client's command or a piece of a backup came first. If several backups compete, the
 * replicas also agree on which backup is restored.
 *
 * <p>While a restore is in progress, the store refuses all client commands and all queries for
 * keys. So no client can read a half-restored store or write to it. A piece that is applied again
 * has no effect, so any server that has the backup may send it again from the first piece, at any
 * time.
 *
 * <p>A change or a piece that would exceed the {@link StateLimit} is {@linkplain Result#refusal
 * refused}.
 */
public final class KeyValueStore implements CheckedMachine, StateLimit.Machine {
  /** The heap for the objects of an entry. All replicas must count alike, so never change it. */
  private static final int ENTRY_BYTES = 160;

  /** The first byte of the result of a command that the limit has refused. */
  private static final int FULL = 2;

  /** Follows a refusal. It is no part of the result, which a replay must repeat. */
  private static final String CURE =
      ". 'remora client list PREFIX' shows the keys, and 'remora client delete --prefix PREFIX'"
          + " deletes them";

  /** A part of a captured state ends once it has this many bytes. */
  private static final int PART_BYTES = 1 << 20;

  /** Immutable, so that a snapshot of any size begins without a copy. */
  private TreePMap<String, Value> values = TreePMap.empty();

  private final StateLimit limit = new StateLimit();
  private long commands;
  private long digest;

  /** The backup that the store was restored from, or is being restored from; ⊥ for none. */
  private Value backup = Value.BOTTOM;

  private boolean restoring;
  private int series;

  private final boolean clientsOnly;

  /** Creates an empty store. */
  public KeyValueStore() {
    this(false);
  }

  private KeyValueStore(boolean clientsOnly) {
    this.clientsOnly = clientsOnly;
  }

  /**
   * An empty store for the Byzantine log that refuses the commands of replicas. Otherwise one
   * Byzantine replica could change any key, by appending a command in its own name.
   */
  public static KeyValueStore forClientsOnly() {
    return new KeyValueStore(true);
  }

  /**
   * The result of a command.
   *
   * @param done whether the key has the new value now
   * @param before the value that it had; ⊥ if none
   */
  public record Result(boolean done, Value before) {
    Value encode() {
      return new ValueWriter(1 + ValueWriter.sizeOf(before))
          .putByte(done ? 1 : 0)
          .putValue(before)
          .toValue();
    }

    /** The message for people if the limit has refused the command; otherwise empty. */
    public static Optional<String> refusal(Value encoded) {
      ValueReader reader = new ValueReader(encoded);
      return reader.takeByte() == FULL
          ? Optional.of(reader.takeValue().asText() + CURE)
          : Optional.empty();
    }

    /**
     * Decodes what {@link KeyValueStore#apply} returns.
     *
     * @throws IllegalStateException if it is a {@link #refusal}, which must not pass for a failed
     *     condition
     */
    public static Result decode(Value encoded) {
      Optional<String> refusal = refusal(encoded);
      if (refusal.isPresent()) {
        throw new IllegalStateException(refusal.get());
      }

      ValueReader reader = new ValueReader(encoded);
      return new Result(reader.takeByte() == 1, reader.takeValue());
    }
  }

  /**
   * A summary that differs between replicas that have not applied the same commands.
   *
   * @param commands how many commands were applied
   * @param digest a hash of all commands and their results, in order
   * @param backup the backup that the store was restored from; ⊥ for none
   * @param restoring whether pieces of the backup are still missing
   * @param series a random number that distinguishes logs that begin with a backup; 0 without one
   */
  public record Summary(long commands, long digest, Value backup, boolean restoring, int series) {
    /** Whether the store was never changed. */
    public boolean isNew() {
      return commands == 0 && backup.isBottom();
    }

    Value encode() {
      return encodeOrigin(new ValueWriter().putLong(commands).putLong(digest)).toValue();
    }

    /** Decodes the answer to a query without a key, or the first part of a captured state. */
    public static Summary decode(Value encoded) {
      // The votes are dropped: a group that restores a backup has its own.
      ValueReader reader = new ValueReader(new StateLimit().restore(encoded));
      return decode(reader.takeLong(), reader.takeLong(), reader);
    }

    /** The fields that the store adds to the status of a replica. */
    public Map<String, Object> statusFields() {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("commands", commands);
      fields.put("digest", Long.toHexString(digest));
      fields.put("restoring", restoring);
      return fields;
    }

    int originBytes() {
      return backup.isBottom() ? 0 : 1 + Integer.BYTES + ValueWriter.sizeOf(backup);
    }

    /** Writes the backup last, and only if there is one. */
    ValueWriter encodeOrigin(ValueWriter writer) {
      return backup.isBottom()
          ? writer
          : writer.putByte(restoring ? 1 : 0).putInt(series).putValue(backup);
    }

    /** Reads {@code origin} to its end. */
    static Summary decode(long commands, long digest, ValueReader origin) {
      if (origin.isAtEnd()) {
        return new Summary(commands, digest, Value.BOTTOM, false, 0);
      }
      boolean restoring = origin.takeByte() == 1;
      int series = origin.takeInt();
      Value backup = Value.of(origin.takeValue().toBytes());
      origin.end();
      return new Summary(commands, digest, backup, restoring, series);
    }
  }

  @Override
  public StateLimit stateLimit() {
    return limit;
  }

  @Override
  public boolean hasStableReplay() {
    return true;
  }

  /** Each result has the previous value, and a client that exits never confirms its last one. */
  @Override
  public long keptResultBytesMax() {
    return limit.bytes().orElse(Long.MAX_VALUE) / 4;
  }

  private static long bytes(String key, Value value) {
    return value.isBottom() ? 0 : ENTRY_BYTES + 2L * key.length() + value.length();
  }

  private long growth(Map<String, Value> entries) {
    return entries.entrySet().stream()
        .mapToLong(e -> bytes(e.getKey(), e.getValue()) - bytes(e.getKey(), value(e.getKey())))
        .sum();
  }

  private void putAll(Map<String, Value> entries) {
    limit.setSize(limit.size() + growth(entries));
    values = values.plusAll(entries);
  }

  private void clear() {
    values = TreePMap.empty();
    limit.setSize(0);
  }

  private Value full() {
    return new ValueWriter().putByte(FULL).putValue(Value.of(limit.refusal())).toValue();
  }

  private Summary summary() {
    return new Summary(commands, digest, backup, restoring, series);
  }

  private void take(Summary summary) {
    commands = summary.commands;
    digest = summary.digest;
    backup = summary.backup;
    restoring = summary.restoring;
    series = summary.series;
  }

  @Override
  public Value apply(Origin origin, long index, Value encoded) {
    if (limit.apply(origin, encoded)) {
      return Value.EMPTY;
    }
    if (clientsOnly && origin.kind() != Origin.Kind.CLIENT) {
      throw new IllegalArgumentException("this store takes commands only from its clients");
    }
    return apply(index, encoded);
  }

  @Override
  public Value apply(long index, Value encoded) {
    StoreCommand command;
    try {
      if (RestoreCommand.isOne(encoded)) {
        return restore(RestoreCommand.decode(encoded));
      }
      command = StoreCommand.decode(encoded);
    } catch (MalformedValueException notOurs) {
      // Ignore it, as every replica does.
      return outcome(false);
    }
    refuseWhileRestoring();
    Value before = value(command.key());
    boolean done = !command.conditional() || before.equals(command.expected());
    long growth = done ? bytes(command.key(), command.value()) - bytes(command.key(), before) : 0;
    if (!limit.admits(growth)) {
      return full();
    }
    limit.setSize(limit.size() + growth);
    if (done && command.value().isBottom()) {
      values = values.minus(command.key());
    } else if (done) {
      values = values.plus(command.key(), copy(command.value()));
    }
    Value result = new Result(done, before).encode();
    commands++;
    digest = (digest ^ encoded.hashCode()) * 0x9E37_79B9_7F4A_7C15L + result.hashCode();
    return result;
  }

  /** A slice would keep its whole log entry or snapshot on the heap, beyond the counted size. */
  private static Value copy(Value slice) {
    return Value.copyOf(slice.asBuffer(), 0, slice.length());
  }

  private static Value outcome(boolean done) {
    return new Result(done, Value.BOTTOM).encode();
  }

  /** Applies a piece of a backup. It is not done if the store has other contents. */
  private Value restore(RestoreCommand piece) {
    boolean begins = summary().isNew();
    if (!begins && !backup.equals(piece.backup())) {
      return outcome(false);
    }
    if (!begins && !restoring) {
      return outcome(true); // another server with this backup was faster
    }
    // Decode before anything changes, since both may throw.
    if (piece.last()) {
      Summary original = Summary.decode(piece.content());
      commands = original.commands;
      digest = original.digest;
    } else {
      Map<String, Value> entries = entries(piece.content());
      if (!limit.admits(growth(entries))) {
        return full();
      }
      putAll(entries);
    }
    if (begins) {
      backup = Value.of(piece.backup().toBytes());
      series = piece.series();
    }
    restoring = !piece.last();
    return outcome(true);
  }

  private void refuseWhileRestoring() {
    if (restoring) {
      throw new IllegalStateException("the store is being restored from a backup");
    }
  }

  @Override
  public Value query(Value question) {
    if (question.isBottom() || !KeyListing.isOne(question)) {
      return queryInLog(question);
    }
    refuseWhileRestoring();
    return KeyListing.decode(question).pageOf(values).encode();
  }

  /**
   * Refuses a {@link KeyListing} as a key that is not UTF-8. The outcome is part of the replicated
   * state, so a replay of a stored query must repeat it.
   */
  @Override
  public Value queryInLog(Value question) {
    if (question.isBottom()) {
      return summary().encode();
    }
    refuseWhileRestoring();
    Value found = value(StoreCommand.text(question));
    return new ValueWriter(ValueWriter.sizeOf(found)).putValue(found).toValue();
  }

  @Override
  public <T> Optional<T> feature(Class<T> kind) {
    return kind == SignedRights.Store.class
        ? Optional.of(kind.cast(new RequestKeys()))
        : CheckedMachine.super.feature(kind);
  }

  private Value value(String key) {
    return values.getOrDefault(key, Value.BOTTOM);
  }

  @Override
  public Value snapshot() {
    int bytes = 2 * Long.BYTES + Integer.BYTES + summary().originBytes();
    for (Map.Entry<String, Value> entry : values.entrySet()) {
      bytes =
          Math.addExact(
              bytes,
              ValueWriter.sizeOf(Value.of(entry.getKey())) + ValueWriter.sizeOf(entry.getValue()));
    }
    ValueWriter writer =
        new ValueWriter(bytes).putLong(commands).putLong(digest).putInt(values.size());
    values.forEach((key, value) -> writer.putValue(Value.of(key)).putValue(value));
    return limit.prepend(summary().encodeOrigin(writer).toValue());
  }

  /** Returns the summary, and then parts of about 1 MiB each, from the map as it is now. */
  @Override
  public Iterator<Value> capture() {
    Iterator<Map.Entry<String, Value>> entries = values.entrySet().iterator();
    Value summary = limit.prepend(summary().encode());
    return new Iterator<>() {
      private boolean begun;

      @Override
      public boolean hasNext() {
        return !begun || entries.hasNext();
      }

      @Override
      public Value next() {
        if (!begun) {
          begun = true;
          return summary;
        }
        return part(entries);
      }
    };
  }

  private static Value part(Iterator<Map.Entry<String, Value>> entries) {
    List<Value> part = new ArrayList<>();
    int bytes = 0;
    do {
      Map.Entry<String, Value> entry = entries.next();
      part.add(Value.of(entry.getKey()));
      part.add(entry.getValue());
      bytes += part.get(part.size() - 2).length() + entry.getValue().length();
    } while (entries.hasNext() && bytes < PART_BYTES);
    ValueWriter writer = new ValueWriter(bytes + Integer.BYTES * part.size());
    part.forEach(writer::putValue);
    return writer.toValue();
  }

  @Override
  public void restore(Iterator<Value> parts) {
    clear();
    take(Summary.decode(limit.restore(parts.next())));
    while (parts.hasNext()) {
      putAll(entries(parts.next()));
    }
  }

  /**
   * Decodes the keys and values of a part.
   *
   * @throws MalformedValueException if it is malformed
   */
  public static Map<String, Value> entries(Value part) {
    Map<String, Value> entries = new LinkedHashMap<>();
    for (ValueReader reader = new ValueReader(part); !reader.isAtEnd(); ) {
      takeEntry(reader, entries);
    }
    return entries;
  }

  private static void takeEntry(ValueReader reader, Map<String, Value> entries) {
    String key = StoreCommand.text(reader.takeValue());
    entries.put(key, copy(reader.takeValue()));
  }

  @Override
  public void restore(Value snapshot) {
    Map<String, Value> read = new LinkedHashMap<>();
    ValueReader reader = new ValueReader(limit.restore(snapshot));
    long itsCommands = reader.takeLong();
    long itsDigest = reader.takeLong();
    for (int left = reader.takeInt(); left > 0; left--) {
      takeEntry(reader, read);
    }
    clear();
    putAll(read);
    take(Summary.decode(itsCommands, itsDigest, reader));
  }
}
