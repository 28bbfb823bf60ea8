package org.remora.ordering.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockData;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.BlockMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Seeds;

class BlockStoreTest {
  private static final int BLOCKS = 3;

  private final SimDisk disk = new SimDisk(Seeds.SEED);
  private Path directory = disk.path("/ledger");
  private final List<String> damage = new ArrayList<>();

  /** The offset of the first record, and the end of each. */
  private final List<Long> ends = new ArrayList<>();

  private BlockStore open() throws IOException {
    damage.clear();
    return BlockStore.open(directory, "me", damage::add);
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private static Block block(long number) {
    return Block.newBuilder()
        .setHeader(BlockHeader.newBuilder().setNumber(number))
        .setData(BlockData.newBuilder().addData(ByteString.copyFromUtf8("data " + number)))
        .build();
  }

  private static BlockMetadata metadata(long number) {
    return BlockMetadata.newBuilder().addMetadata(ByteString.copyFromUtf8("s" + number)).build();
  }

  /** Record 2n is block n, and record 2n + 1 its signatures. */
  private static void add(BlockStore store, int record) throws IOException {
    if (record % 2 == 0) {
      store.add(block(record / 2), false);
    } else {
      store.addSignatures(record / 2, metadata(record / 2), 7);
    }
  }

  /** The records that cannot be read. All others must be as they were written. */
  private static List<Integer> lost(BlockStore store) throws IOException {
    List<Integer> lost = new ArrayList<>();
    for (int record = 0; record < 2 * BLOCKS; record++) {
      int number = record / 2;
      try {
        if (record % 2 == 0) {
          RecordFile.Entry entry = store.block(number, true);
          assertThat(Block.parseFrom(entry.head().concat(entry.body()))).isEqualTo(block(number));
        } else {
          assertThat(store.lastConfig(number)).isEqualTo(7);
          assertThat(Block.parseFrom(store.signatures(number)).getMetadata())
              .isEqualTo(metadata(number));
        }
      } catch (MissingException e) {
        lost.add(record);
      }
    }
    return lost;
  }

  private byte[] fill(boolean withCheckpoint) throws IOException {
    try (BlockStore store = open()) {
      ends.add(Files.size(file("blocks")));
      for (int record = 0; record < 2 * BLOCKS; record++) {
        add(store, record);
        ends.add(Files.size(file("blocks")));
      }
      store.force();
      if (withCheckpoint) {
        store.checkpoint();
      }
    }
    return Files.readAllBytes(file("blocks"));
  }

  private int recordAt(long offset) {
    return (int) ends.stream().filter(end -> end <= offset).count() - 1;
  }

  private void repairAndReopen(BlockStore damaged) throws IOException {
    try (damaged) {
      for (int record : lost(damaged)) {
        add(damaged, record);
      }
      damaged.force();
    }
    try (BlockStore store = open()) {
      assertThat(lost(store)).isEmpty();
    }
  }

  @Test
  void aTailThatIsTornAtAnyOffsetIsCutOff() throws IOException {
    byte[] whole = fill(false);
    for (int length = ends.get(0).intValue(); length < whole.length; length++) {
      Files.write(file("blocks"), Arrays.copyOf(whole, length));
      BlockStore store = open();
      int torn = recordAt(length);
      assertThat(lost(store)).startsWith(torn).hasSize(2 * BLOCKS - torn);
      assertThat(damage).isEmpty();
      assertThat(file("blocks")).hasSize(ends.get(torn));
      repairAndReopen(store);
    }
    Files.write(file("blocks"), Arrays.copyOf(whole, whole.length + 100_000));
    open().close();
    assertThat(Files.readAllBytes(file("blocks"))).isEqualTo(whole);
  }

  @Test
  void damageAtAnyOffsetCostsOneRecordAndIsNamedAndKept() throws IOException {
    byte[] whole = fill(true);
    for (boolean indexed : List.of(true, false)) {
      for (int offset = ends.get(0).intValue(); offset < whole.length; offset++) {
        byte[] damaged = whole.clone();
        damaged[offset] ^= (byte) (1 << (offset % 8));
        Files.write(file("blocks"), damaged);
        BlockStore store = open();
        assertThat(damage).as("a start reads only what is not indexed").hasSize(indexed ? 0 : 1);
        assertThat(lost(store)).containsExactly(recordAt(offset));
        assertThat(damage).singleElement().asString().contains("damaged", "blocks", "byte");
        repairAndReopen(store);
        assertThat(Files.readAllBytes(file("blocks"))).startsWith(damaged);
      }
      Files.deleteIfExists(file("checkpoint"));
    }
  }

  @Test
  void aFileWithADamagedFirstLineIsMovedAside() throws IOException {
    byte[] whole = fill(true);
    for (int offset = 0; offset < ends.get(0); offset++) {
      byte[] damaged = whole.clone();
      damaged[offset] ^= 1;
      Files.write(file("blocks"), damaged);
      try (BlockStore store = open()) {
        assertThat(store.height()).isZero();
      }
      Path kept = file("damaged-" + (offset + 1) + ".blocks");
      assertThat(damage).singleElement().asString().endsWith(kept.toString());
      assertThat(kept).hasBinaryContent(damaged);
    }
  }

  @Test
  void aDamagedIndexNeverGivesAWrongBlock() throws IOException {
    fill(true);
    byte[] whole = Files.readAllBytes(file("index"));
    for (int offset = 0; offset < whole.length; offset++) {
      byte[] damaged = whole.clone();
      damaged[offset] ^= (byte) 0x81;
      Files.write(file("index"), damaged);
      try (BlockStore store = open()) {
        assertThat(lost(store)).containsExactly(offset / 8);
      }
    }
    Files.delete(file("index"));
    try (BlockStore store = open()) {
      assertThat(lost(store)).isEmpty();
    }
  }

  @Test
  void aDamagedCheckpointCostsNothingAndAShortenedFileIsNamed() throws IOException {
    byte[] blocks = fill(true);
    byte[] whole = Files.readAllBytes(file("checkpoint"));
    for (int offset = 0; offset < whole.length; offset += 5) {
      byte[] damaged = whole.clone();
      damaged[offset] ^= 1;
      Files.write(file("checkpoint"), offset % 2 == 0 ? damaged : Arrays.copyOf(whole, offset));
      try (BlockStore store = open()) {
        assertThat(lost(store)).isEmpty();
      }
    }
    Files.write(file("checkpoint"), whole);
    Files.write(file("blocks"), Arrays.copyOf(blocks, ends.get(4).intValue()));
    try (BlockStore store = open()) {
      assertThat(lost(store)).containsExactly(4, 5);
      assertThat(damage).singleElement().asString().contains("but had at least " + blocks.length);
    }
  }

  @Test
  void aCheckNamesAFileThatEndsBeforeItsCheckpoint() throws IOException {
    Path orderer = directory;
    directory = orderer.resolve("1_demo_0123abcd");
    byte[] whole = fill(true);
    assertThat(LedgerCheck.of(orderer).get(0).damage()).isEmpty();
    byte[] shortened = Arrays.copyOf(whole, ends.get(4).intValue());
    for (byte[] bytes : List.of(shortened, Arrays.copyOf(shortened, whole.length))) {
      Files.write(file("blocks"), bytes);
      LedgerCheck check = LedgerCheck.of(orderer).get(0);
      assertThat(check.damage()).singleElement().asString().endsWith("at least " + whole.length);
      assertThat(check.missing()).isEqualTo(1);
    }
    Files.delete(file("checkpoint"));
    assertThat(LedgerCheck.of(orderer).get(0).damage()).as("a torn tail").isEmpty();
  }

  @Test
  void aFailureOfAnyWriteOrForceLosesNothingAfterARetry() throws IOException {
    open().close();
    byte[] empty = Files.readAllBytes(file("blocks"));
    boolean hasFailed = true;
    for (int operations = 0; hasFailed; operations++) {
      Files.write(file("blocks"), empty);
      Files.deleteIfExists(file("checkpoint"));
      Files.deleteIfExists(file("index"));
      hasFailed = false;
      try (BlockStore store = open()) {
        TestOrderers.failAfter(disk, operations);
        while (!Files.exists(file("checkpoint"))) {
          try {
            for (int record : lost(store)) {
              add(store, record);
            }
            store.force();
            store.checkpoint();
          } catch (IOException e) {
            hasFailed = true;
            TestOrderers.repair(disk);
            store.rollBack();
          }
        }
      }
      disk.powerCut();
      directory = disk.path("/ledger");
      TestOrderers.repair(disk);
      try (BlockStore store = open()) {
        assertThat(lost(store)).as("after %s operations", operations).isEmpty();
        assertThat(damage).isEmpty();
      }
    }
  }

  @Test
  void anInterruptedReaderClosesNoFile(@TempDir Path real) throws IOException {
    directory = real;
    fill(true);
    try (BlockStore store = open()) {
      Thread.currentThread().interrupt();
      try {
        assertThat(lost(store)).isEmpty();
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
      assertThat(lost(store)).isEmpty();
    }
  }

  @Test
  void aForeignOrNewerFileIsRefusedAndUnchanged() throws IOException {
    byte[] whole = fill(true);
    assertThatThrownBy(() -> BlockStore.open(directory, "you", damage::add))
        .isInstanceOf(UnusableException.class)
        .hasMessageContaining("belongs to me, not to you");
    assertThat(file("blocks")).hasBinaryContent(whole);

    String line = "remora blocks 2 me 0123456789abcdef";
    int checksum = RecordFile.checksum(line.getBytes(ISO_8859_1), 0, line.length());
    String newer = line + " " + HexFormat.of().toHexDigits(checksum) + "\nrecords";
    Files.writeString(file("blocks"), newer);
    assertThatThrownBy(this::open)
        .hasMessageContaining("has format 2; this release knows format 1");
    assertThat(file("blocks")).hasContent(newer);
  }

  /** A removed channel's catch-up has had its interrupt when it comes to this wait. */
  @Test
  @Timeout(60)
  void nobodyWaitsForDiscardedBlocks() throws InterruptedException {
    BlockQueue queue = new BlockQueue(new AtomicLong());
    queue.add(Block.getDefaultInstance());
    queue.discard();
    queue.awaitWritten();
    assertThat(queue.durable()).isNotDone();
  }

  @Test
  void rangesBehaveLikeASet() {
    Random random = new Random(Seeds.SEED);
    Ranges ranges = new Ranges();
    BitSet model = new BitSet();
    for (int step = 0; step < 2000; step++) {
      int number = random.nextInt(20);
      model.set(number, random.nextBoolean());
      if (model.get(number)) {
        ranges.add(number);
      } else {
        ranges.remove(number);
      }
      int from = random.nextInt(22);
      int present = model.nextSetBit(from);
      assertThat(List.of(ranges.nextAbsent(from), ranges.nextPresent(from), ranges.end()))
          .containsExactly(
              (long) model.nextClearBit(from),
              present < 0 ? Ranges.NONE : present,
              (long) model.length());
    }
  }
}
