package org.remora.group.sparse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Store;
import org.remora.group.GroupException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.hash.Sha256;

/**
 * The file with the decisions that a cluster takes over from one that has lost too many machines.
 * It has a line with its format, the entries from index 1 on, and the SHA-256 of both.
 *
 * @param entries empty without such a file
 * @param hash empty without such a file
 */
record InheritedDecisions(List<Entry> entries, Value hash) {
  static final InheritedDecisions NONE = new InheritedDecisions(List.of(), Value.EMPTY);

  private static final Value FORMAT = Value.of("remora inherited decisions 1\n");
  private static final int HASH_BYTES = 32;

  static void write(Path file, List<Entry> entries) throws IOException {
    ValueWriter out = new ValueWriter().putBytes(FORMAT);
    entries.forEach(entry -> entry.put(out));
    byte[] bytes = out.putBytes(Sha256.of(out.toValue())).toValue().toBytes();
    DurableFiles.replace(file.toAbsolutePath(), stream -> stream.write(bytes));
  }

  static InheritedDecisions read(Path file) {
    Value all;
    try {
      all = Value.of(Files.readAllBytes(file));
    } catch (NoSuchFileException none) {
      return NONE;
    } catch (IOException e) {
      throw new GroupException("cannot read " + file + ": " + e);
    }
    int end = all.length() - HASH_BYTES;
    if (end < FORMAT.length()
        || !all.slice(0, FORMAT.length()).equals(FORMAT)
        || !all.slice(end, HASH_BYTES).equals(Sha256.of(all.slice(0, end)))) {
      throw new GroupException(
          file
              + " is damaged, or has the format of a later release; replace it by the copy of another machine");
    }
    ValueReader in = new ValueReader(all.slice(FORMAT.length(), end - FORMAT.length()));
    List<Entry> entries = new ArrayList<>();
    while (!in.isAtEnd()) {
      entries.add(Entry.take(in));
    }
    return new InheritedDecisions(entries, all.slice(end, HASH_BYTES));
  }

  /** Adds those that a store lacks, as decisions of the new cluster's first plan. */
  void addTo(Store store, long plan) {
    List<Entry> missing =
        entries.stream()
            .skip(store.complete())
            .filter(entry -> store.get(entry.index()) == null)
            .map(entry -> new Entry(entry.index(), plan, entry.id(), entry.value()))
            .toList();
    if (!missing.isEmpty()) {
      store.add(missing);
    }
  }
}
