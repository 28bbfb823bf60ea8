package org.remora.socket.journal;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.socket.journal.SectorMap.PAGE_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

final class SectorMapTest {
  private static final int BASE = 3 * PAGE_BYTES;
  private static final int POSITIONS = 6 << 20;

  @TempDir Path directory;

  /** The model is an array that is only appended to. A small {@code freed} scatters the pages. */
  @Integration
  @ParameterizedTest
  @ValueSource(ints = {3_000, 30_000, 300_000})
  void theKeptPositionsReadAsWrittenAndLaterOnesAsZeros(int freed) throws IOException {
    SplittableRandom random = new SplittableRandom(Seeds.SEED + freed);
    byte[] model = new byte[POSITIONS];
    random.nextBytes(model);
    ByteBuffer pages = ByteBuffer.allocate(4 * PAGE_BYTES);
    SectorMap map = SectorMap.at(BASE);
    int end = JournalFile.HEADER_BYTES;
    long room = 0;
    long mostKept = 0;
    try (FileChannel file = FileChannel.open(directory.resolve("file"), CREATE, READ, WRITE)) {
      while (end < POSITIONS - 30_000) {
        int count = 1 + random.nextInt(random.nextBoolean() ? 600 : 30_000);
        room = Math.max(room, map.pageEnd(end + count + random.nextInt(10_000)));
        map.write(file, ByteBuffer.wrap(model, end, count).slice(), end, pages);
        end += count;
        mostKept = Math.max(mostKept, room - map.start);
        long start = Math.min(end, Math.max(map.start + random.nextInt(freed), end - 400_000L));
        if (random.nextInt(3) == 0) {
          map =
              Objects.requireNonNull(
                  SectorMap.decode(BASE, map.withStart(start, 0, room).encode()));
        }
        int kept = (int) (end - map.start);
        assertThat(map.read(file, map.start, kept, JournalRules.KEPT))
            .isEqualTo(ByteBuffer.wrap(model, (int) map.start, kept));
        assertThat(map.read(file, end, 20_000, JournalRules.KEPT))
            .isEqualTo(ByteBuffer.allocate(20_000));
        assertThat(map.positions(file.size())).isGreaterThanOrEqualTo(end);
        assertThat(map.offset(room - 1)).isLessThan(map.fileBytes(room));
      }
      assertThat(file.size()).isLessThan(2 * mostKept);
    }
  }

  @Test
  void everyFlippedBitOfAMapIsFound() {
    byte[] sector = SectorMap.at(BASE).encode().array();
    for (int bit = 0; bit < sector.length * Byte.SIZE; bit++) {
      byte[] flipped = sector.clone();
      flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      assertThat(SectorMap.decode(BASE, ByteBuffer.wrap(flipped))).isNull();
    }
  }
}
