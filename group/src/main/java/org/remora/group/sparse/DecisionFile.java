package org.remora.group.sparse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence;
import org.remora.crash.HybridSequence.Entry;
import org.remora.group.GroupException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.FileStamp;
import org.remora.memory.files.UninterruptibleFile;
import org.remora.memory.files.Volume;
import org.slf4j.LoggerFactory;

/**
 * The decisions of a node, in the order of their arrival. The heap holds eight bytes for each.
 * Thread-safe.
 *
 * <p>The file has a line with its format, and then for each decision its length, its CRC32C and its
 * bytes. It ends at the first bad record. The node then counts as a lost machine for the later
 * decisions, until it has learned them from the others again. It votes without any record.
 */
final class DecisionFile implements HybridSequence.Store, AutoCloseable {
  private static final byte[] FORMAT = "remora decisions 1\n".getBytes(ISO_8859_1);
  private static final int HEADER_BYTES = 2 * Integer.BYTES;
  private static final int PAGE_BITS = 10;
  private static final int PAGE_MASK = (1 << PAGE_BITS) - 1;

  private final Path path;
  private final Volume volume;
  private final UninterruptibleFile file;

  /** By page of indices, the positions in the file; 0 for an unknown decision. */
  private final Map<Long, long[]> positions = new TreeMap<>();

  private final NavigableMap<Long, CompletableFuture<Entry>> awaited = new TreeMap<>();

  /** By the id of their plan, the changes of plan. */
  private final Map<Long, Entry> changes = new TreeMap<>();

  private long end = FORMAT.length;
  private long complete;
  private FileStamp stamp;
  private boolean wasShortened;
  private @Nullable Entry last;
  private @Nullable Throwable ended;

  private DecisionFile(Path path) throws IOException {
    stamp = FileStamp.of(path);
    this.path = path;
    volume = Volume.around(path);
    file = UninterruptibleFile.writing(path);
  }

  /** Opens or creates the file. Only one process may do so at a time. */
  static DecisionFile open(Path path) throws IOException {
    if (Files.notExists(path)) {
      DurableFiles.replace(path, out -> out.write(FORMAT));
    }
    DecisionFile opened = new DecisionFile(path);
    try {
      opened.load();
      return opened;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private void load() throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(file.from(0), 1 << 16));
    if (!Arrays.equals(in.readNBytes(FORMAT.length), FORMAT)) {
      throw new GroupException(
          path
              + " is damaged, or has the format of a later release. Without this file the node learns the decisions from the others");
    }
    for (Entry entry = read(in); entry != null; entry = read(in)) {
      note(entry);
    }
    if (end < file.size()) {
      Path kept = path.resolveSibling(path.getFileName() + ".damaged-at-" + end);
      DurableFiles.replace(kept, out -> file.from(end).transferTo(out));
      file.truncate(end);
      LoggerFactory.getLogger(SparseNode.class)
          .warn(
              "{} has a torn or damaged end, which is now {}. The node fetches what it lacks",
              path,
              kept);
    }
    DurableFiles.force(path); // The last run may have been killed before it did so.
  }

  private static @Nullable Entry read(DataInputStream in) throws IOException {
    try {
      int length = in.readInt();
      int checksum = in.readInt();
      if (length < 1 || length > Entry.BYTES_MAX) {
        return null;
      }
      byte[] bytes = new byte[length];
      in.readFully(bytes);
      Value body = Value.of(bytes);
      return checksum == (int) SparseCluster.checksum(body)
          ? Entry.take(new ValueReader(body))
          : null;
    } catch (EOFException cut) {
      return null;
    }
  }

  /** Notes the record at the end of the file. */
  private void note(Entry entry) {
    long index = entry.index();
    positions
            .computeIfAbsent(index >> PAGE_BITS, page -> new long[PAGE_MASK + 1])[
            (int) index & PAGE_MASK] =
        end;
    end += HEADER_BYTES + entry.put(new ValueWriter()).toValue().length();
    if (entry.changesPlan()) {
      changes.put(entry.plan(), entry);
    }
    last = index > last() ? entry : last;
    while (position(complete + 1) > 0) {
      complete++;
    }
  }

  private long position(long index) {
    long[] page = positions.get(index >> PAGE_BITS);
    return page == null ? 0 : page[(int) index & PAGE_MASK];
  }

  @Override
  public synchronized @Nullable Entry get(long index) {
    if (index == last() || position(index) == 0) {
      return index == last() ? last : null;
    }
    try {
      Entry entry =
          read(
              new DataInputStream(
                  new BufferedInputStream(
                      file.from(position(index)), HEADER_BYTES + Entry.BYTES_MAX)));
      if (entry == null || entry.index() != index) {
        throw new IOException("decision " + index + " is damaged; start the node again");
      }
      return entry;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + path + ": " + e.getMessage(), e);
    }
  }

  @Override
  public <T> Queue<T> newQueue() {
    return new ConcurrentLinkedQueue<>();
  }

  @Override
  public synchronized long last() {
    return last == null ? 0 : last.index();
  }

  @Override
  public synchronized long complete() {
    return complete;
  }

  /** The decision for a plan, if it is known. */
  synchronized Optional<Entry> changeTo(long plan) {
    return Optional.ofNullable(changes.get(plan));
  }

  /** The plan that the last decision names, or else the given one. */
  synchronized long plan(long first) {
    return last == null ? first : last.plan();
  }

  @Override
  public void add(List<Entry> entries) {
    List<Runnable> due = new ArrayList<>();
    synchronized (this) {
      ValueWriter records = new ValueWriter();
      for (Entry entry : entries) {
        Value bytes = entry.put(new ValueWriter()).toValue();
        records.putInt(bytes.length()).putInt((int) SparseCluster.checksum(bytes)).putBytes(bytes);
      }
      try {
        wasShortened |= file.size() < end; // The write would hide that.
        file.write(records.toValue().toBytes(), end);
        file.force();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write " + path + ": " + e.getMessage(), e);
      }
      entries.forEach(this::note);
      while (!awaited.isEmpty() && awaited.firstKey() <= complete) {
        var next = awaited.pollFirstEntry();
        Entry entry = get(next.getKey());
        due.add(() -> next.getValue().complete(entry));
      }
    }
    due.forEach(Runnable::run);
  }

  /**
   * Writes the file again if somebody else has deleted it.
   *
   * @throws IOException if a restart would lack decisions
   */
  synchronized void repair() throws IOException {
    if (Files.notExists(path)) {
      file.copyToName(volume);
      file.reopen();
      stamp = FileStamp.of(path);
    }
    wasShortened |= file.size() < end;
    String loss = wasShortened ? path + " was shortened" : stamp.withBytes(0).loss();
    if (!loss.isEmpty()) {
      throw new IOException(loss + ". Restart this node: it then fetches what it lacks");
    }
  }

  /** Completes when this decision and all earlier ones are known. */
  synchronized CompletableFuture<Entry> await(long index) {
    if (ended != null) {
      return CompletableFuture.failedFuture(ended);
    }
    return index <= complete
        ? CompletableFuture.completedFuture(get(index))
        : awaited.computeIfAbsent(index, any -> new CompletableFuture<>()).copy();
  }

  /** Fails the futures of {@link #await}, now and later. */
  void end(Throwable why) {
    List<CompletableFuture<Entry>> open;
    synchronized (this) {
      ended = why;
      open = List.copyOf(awaited.values());
      awaited.clear();
    }
    open.forEach(future -> future.completeExceptionally(why));
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
