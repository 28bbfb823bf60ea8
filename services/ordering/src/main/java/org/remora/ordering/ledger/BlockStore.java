package org.remora.ordering.ledger;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockMetadata;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.FileStamp;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.UninterruptibleFile;
import org.remora.memory.files.Volume;
import org.remora.ordering.ledger.RecordFile.Body;
import org.remora.ordering.ledger.RecordFile.Entry;

/**
 * The files of one channel. Blocks may be added in any order; their signatures are added later, in
 * the order of the chain. A damaged record stays where it is, and a new copy is appended.
 *
 * <p>Only {@link RecordFile blocks} holds data. The file {@code index} has two offsets of 8 bytes
 * for each number: of the block and of its signatures. The file {@code checkpoint} says up to which
 * offset the index is complete, and which numbers it holds. A start scans only the records after
 * that offset. If either file is lost, the start scans all records and makes both again.
 *
 * <p>One thread writes, and any thread reads. Reads do not wait while the writer forces.
 */
final class BlockStore implements Closeable {
  private static final String CHECKPOINT = "checkpoint";
  private static final int CHECKPOINT_VERSION = 1;
  private static final long CHECKPOINT_BYTES = 16 << 20;
  private static final int CHECKPOINT_RECORDS = 4096;

  /** The length of a file of records, and the number after its highest block. */
  record Extent(long bytes, long height) {}

  private final Consumer<String> damage;
  private final Path checkpoint;
  private final Volume volume;
  private final RecordFile records;
  private final UninterruptibleFile out;
  private final UninterruptibleFile index;

  // Guarded by this.
  private final Ranges blocks = new Ranges();
  private final Ranges signed = new Ranges();
  private final TreeMap<Long, Long> unindexed = new TreeMap<>();
  private long signedHeight;
  private boolean closed;

  /** The file of records, with its forced length. Only the writer changes it. */
  private volatile FileStamp stamp;

  // Only the writer uses these.
  private final List<Long> unforced = new ArrayList<>();
  private long end;
  private long forcedEnd;
  private long forcedSignedHeight;
  private long indexedEnd;

  /**
   * Opens or creates the files, and cuts off a torn tail.
   *
   * @param damage receives a description of each damaged place, now or at a later read
   */
  static BlockStore open(Path directory, String owner, Consumer<String> damage) throws IOException {
    Path path = directory.resolve(RecordFile.NAME);
    RecordFile records = Files.exists(path) ? RecordFile.open(path) : null;
    if (records == null) {
      if (Files.exists(path)) {
        Path kept = path;
        for (int n = 1; Files.exists(kept); n++) {
          kept = directory.resolve("damaged-" + n + "." + RecordFile.NAME);
        }
        Files.move(path, kept);
        damage.accept("the first line of " + path + " is damaged; the file is kept as " + kept);
      }
      DurableFiles.createPrivateDirectories(directory);
      replace(path, RecordFile.firstLine(owner));
      records = RecordFile.open(path);
      if (records == null) {
        throw new IOException("the disk did not keep what was written to " + path);
      }
    }
    List<Closeable> opened = new ArrayList<>(List.of(records));
    try {
      if (!records.owner.equals(owner)) {
        throw new UnusableException(
            "%s belongs to %s, not to %s. It is unchanged: move its directory to a safe place"
                .formatted(path, records.owner, owner));
      }
      UninterruptibleFile out = UninterruptibleFile.writing(path);
      opened.add(out);
      UninterruptibleFile index = UninterruptibleFile.writing(directory.resolve("index"));
      opened.add(index);
      BlockStore store = new BlockStore(records, out, index, damage);
      store.recover();
      opened.clear();
      return store;
    } finally {
      for (Closeable file : opened) {
        file.close();
      }
    }
  }

  private BlockStore(
      RecordFile records,
      UninterruptibleFile out,
      UninterruptibleFile index,
      Consumer<String> damage)
      throws IOException {
    stamp = FileStamp.of(records.path);
    volume = Volume.around(records.path);
    this.records = records;
    this.out = out;
    this.index = index;

    this.damage = damage;
    checkpoint = records.path.resolveSibling(CHECKPOINT);
  }

  private static void replace(Path file, byte[] bytes) throws IOException {
    Path draft = file.resolveSibling(file.getFileName() + ".unfinished");
    DurableFiles.replace(file, draft, out -> out.write(bytes));
  }

  private void recover() throws IOException {
    indexedEnd = records.start;
    if (!readCheckpoint()) {
      Files.deleteIfExists(checkpoint); // It could seem valid again when the files have grown.
    }
    // For that deletion, and because a killed process may have left the file's name unforced.
    DurableFiles.forceName(records.path);
    end =
        records.scan(
            indexedEnd,
            (kind, number, offset) -> {
              note(slot(kind, number), offset);
              if (unindexed.size() > 16 * CHECKPOINT_RECORDS) {
                writeIndex();
              }
            },
            damage);
    out.truncate(end);
    // A killed process leaves records that only the operating system's cache holds.
    out.force();
    forcedEnd = end;
    stamp = stamp.withBytes(end);
    forcedSignedHeight = signedHeight;
  }

  /** False if the checkpoint is absent, damaged, of another version, or does not fit the files. */
  private boolean readCheckpoint() throws IOException {
    DataInputStream in = openCheckpoint(records);
    if (in == null) {
      return false;
    }
    long covered = in.readLong();
    if (covered > records.length()) {
      damage.accept(
          "%s has %s bytes, but had at least %s".formatted(records.path, out.size(), covered));
      return false;
    }
    if (in.readLong() > index.size()) {
      return false;
    }
    indexedEnd = covered;
    signedHeight = in.readLong();
    blocks.readFrom(in);
    signed.readFrom(in);
    return true;
  }

  /** The checkpoint after its salt; null if it is absent, damaged, or not of these records. */
  private static @Nullable DataInputStream openCheckpoint(RecordFile records) throws IOException {
    Path path = records.path.resolveSibling(CHECKPOINT);
    byte[] bytes = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
    int length = bytes.length - 4;
    if (length <= 0
        || ByteBuffer.wrap(bytes).getInt(length) != RecordFile.checksum(bytes, 0, length)) {
      return null;
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    return in.readInt() == CHECKPOINT_VERSION && in.readLong() == records.salt ? in : null;
  }

  /** The extent of a file at its last checkpoint; zeros if it has none. Changes no file. */
  static Extent checkpointed(RecordFile records) throws IOException {
    DataInputStream in = openCheckpoint(records);
    if (in == null) {
      return new Extent(0, 0);
    }
    long covered = in.readLong();
    in.skipNBytes(Long.BYTES); // the length of the index
    long shown = in.readLong();
    Ranges stored = new Ranges();
    stored.readFrom(in);
    return new Extent(covered, Math.max(shown, stored.end()));
  }

  /** Appends a block. The metadata is kept as it came, and is never shown unchecked. */
  void add(Block block, boolean isConfig) throws IOException {
    Block data = Block.newBuilder().setData(block.getData()).build();
    append(
        isConfig ? RecordFile.CONFIG : RecordFile.BLOCK,
        block.getHeader().getNumber(),
        block.toBuilder().clearData().build(),
        new Body(data.getSerializedSize(), data::writeTo));
  }

  /** Appends the metadata with which a block is shown. All lower blocks have had theirs. */
  void addSignatures(long number, BlockMetadata metadata, long lastConfig) throws IOException {
    append(
        RecordFile.SIGNATURES,
        number,
        Block.newBuilder().setMetadata(metadata).build(),
        new Body(8, to -> to.writeRawBytes(ByteBuffer.allocate(8).putLong(lastConfig).array())));
  }

  private void append(byte kind, long number, Block head, Body body) throws IOException {
    byte[] bytes = records.encode(kind, number, head, body, end);
    out.write(bytes, end);
    long slot = slot(kind, number);
    unforced.add(slot);
    note(slot, end);
    end += bytes.length;
  }

  private synchronized void note(long slot, long offset) {
    unindexed.put(slot, offset);
    ranges(slot).add(slot / 2);
    signedHeight = Math.max(signedHeight, signed.end());
  }

  /** Forces all that was added. After a failure here or in an addition, call {@link #rollBack}. */
  void force() throws IOException {
    if (end != forcedEnd) {
      out.force();
      unforced.clear();
      forcedEnd = end;
      stamp = stamp.withBytes(end);
      forcedSignedHeight = signedHeight();
    }
  }

  /**
   * Forgets all that was added since the last force. Forcing again would not do: after a failure
   * the operating system may treat the pages as written.
   */
  synchronized void rollBack() throws IOException {
    for (long slot : unforced) {
      unindexed.remove(slot);
      ranges(slot).remove(slot / 2);
    }
    unforced.clear();
    signedHeight = forcedSignedHeight;
    end = forcedEnd;
    out.truncate(end);
  }

  /** How somebody else has deleted, replaced or cut the file of records; otherwise empty. */
  String loss() throws IOException {
    return stamp.loss();
  }

  /**
   * Writes the file of records again if it was deleted. The other files can be made from it.
   *
   * @throws UnusableException if it was cut or replaced
   */
  void repair() throws IOException {
    if (Files.notExists(records.path)) {
      out.copyToName(volume);
      synchronized (this) {
        out.reopen();
        records.reopen();
      }
      stamp = FileStamp.of(records.path).withBytes(forcedEnd);
    }
    String loss = loss();
    if (!loss.isEmpty()) {
      throw new UnusableException(loss + ". Restart this orderer: it then fetches what it lacks");
    }
  }

  /** Whether a start would have much to scan. */
  synchronized boolean needsCheckpoint() {
    return end - indexedEnd >= CHECKPOINT_BYTES || unindexed.size() >= CHECKPOINT_RECORDS;
  }

  /** Completes the index. All records must be forced. */
  void checkpoint() throws IOException {
    Map<Long, Long> written = writeIndex();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      index.force();
    } catch (IOException e) {
      synchronized (this) {
        unindexed.putAll(written);
      }
      throw e;
    }
    DataOutputStream data = new DataOutputStream(bytes);
    data.writeInt(CHECKPOINT_VERSION);
    data.writeLong(records.salt);
    data.writeLong(end);
    data.writeLong(index.size());
    synchronized (this) {
      data.writeLong(signedHeight);
      blocks.writeTo(data);
      signed.writeTo(data);
    }
    data.writeInt(RecordFile.checksum(bytes.toByteArray(), 0, bytes.size()));
    replace(checkpoint, bytes.toByteArray());
    indexedEnd = end;
  }

  /** Moves the offsets from memory to the index, with one write for each run. Returns them. */
  private synchronized Map<Long, Long> writeIndex() throws IOException {
    ByteArrayOutputStream run = new ByteArrayOutputStream();
    for (Map.Entry<Long, Long> entry : unindexed.entrySet()) {
      run.writeBytes(ByteBuffer.allocate(8).putLong(entry.getValue()).array());
      long next = entry.getKey() + 1;
      if (!unindexed.containsKey(next)) {
        index.write(run.toByteArray(), 8 * next - run.size());
        run.reset();
      }
    }
    Map<Long, Long> written = new TreeMap<>(unindexed);
    unindexed.clear();
    return written;
  }

  /** The record of a block. */
  Entry block(long number, boolean withData) throws MissingException {
    return read(slot(RecordFile.BLOCK, number), withData);
  }

  /** A block with its header and the metadata that it came with. */
  Block head(long number) throws IOException {
    return Block.parseFrom(block(number, false).head());
  }

  /** An encoded {@code Block} with nothing but the metadata to show. */
  ByteString signatures(long number) throws MissingException {
    return read(slot(RecordFile.SIGNATURES, number), false).head();
  }

  /** The number of the last configuration block up to a block that has its signatures. */
  long lastConfig(long number) throws MissingException {
    return read(slot(RecordFile.SIGNATURES, number), true).body().asReadOnlyByteBuffer().getLong();
  }

  private synchronized Entry read(long slot, boolean withBody) throws MissingException {
    long number = slot / 2;
    if (closed || !ranges(slot).contains(number)) {
      throw new MissingException("this orderer does not have block " + number + " at the moment");
    }
    String problem;
    try {
      Long offset = unindexed.get(slot);
      if (offset == null) {
        offset = index.from(8 * slot).readLong();
      }
      Entry entry = records.read(offset, withBody);
      if (entry != null && slot(entry.kind(), entry.number()) == slot) {
        return entry;
      }
      problem = records.damaged(number, offset);
    } catch (IOException e) {
      problem =
          "cannot read block %s in %s: %s".formatted(number, records.path, IoErrors.reason(e));
    }
    ranges(slot).remove(number);
    damage.accept(problem);
    throw new MissingException(problem);
  }

  /** The number after the highest block that ever had its signatures here. */
  synchronized long signedHeight() {
    return signedHeight;
  }

  /** The number after the highest block. */
  synchronized long height() {
    return Math.max(blocks.end(), signedHeight);
  }

  synchronized boolean has(long number) {
    return blocks.contains(number);
  }

  synchronized long nextAbsent(long from) {
    return blocks.nextAbsent(from);
  }

  synchronized long nextPresent(long from) {
    return blocks.nextPresent(from);
  }

  /** The lowest block from {@code from} on that has lost its signatures, or {@code NONE}. */
  synchronized long nextUnsigned(long from) {
    long number = signed.nextAbsent(from);
    return number < signedHeight ? number : Ranges.NONE;
  }

  private static long slot(byte kind, long number) {
    return 2 * number + (kind == RecordFile.SIGNATURES ? 1 : 0);
  }

  private Ranges ranges(long slot) {
    return slot % 2 == 0 ? blocks : signed;
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    try (records;
        out) {
      index.close();
    }
  }
}
