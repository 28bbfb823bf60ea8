package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.wire.Wire;
import org.remora.tests.support.Integration;

/**
 * Tests regions with a fence, which accept only operations of their current epoch, across restarts
 * of the host.
 */
@Integration
final class FenceTest {
  private static final PreSharedKeys KEYS = MemoryHostTest.KEYS;
  private static final Region FENCED = Region.fenced(5, "fenced", 3, 1, 2, 64);

  @TempDir Path directory;

  private static MemoryHost host(Endpoint endpoint, Path journal, Durability.Policy policy)
      throws IOException {
    return MemoryHost.of(1, endpoint, KEYS)
        .regions(List.of(FENCED))
        .durable(new Durability(journal, policy))
        .start();
  }

  private static MemoryHost host(Path journal, Durability.Policy policy) throws IOException {
    return host(Endpoint.tcp("127.0.0.1", 0), journal, policy);
  }

  private static int format(Path journal) throws IOException {
    return ByteBuffer.wrap(Files.readAllBytes(journal)).getInt(8);
  }

  private static long wish(RawClient client, long epoch) throws IOException {
    client.operation(
        Wire.WISH, Value.of(ByteBuffer.allocate(12).putInt(FENCED.id()).putLong(epoch).array()));
    Value body = Objects.requireNonNull(client.next()).body();
    assertThat(body.byteAt(0)).isEqualTo((byte) Wire.ACK);
    return body.slice(1, Long.BYTES).word();
  }

  private static int write(RawClient client, long epoch, String value) throws IOException {
    ByteBuffer body = ByteBuffer.allocate(16 + value.length());
    body.putInt(FENCED.id()).putInt(0).putLong(epoch);
    Value.of(value).putInto(body);
    client.operation(Wire.WRITE_AT, Value.of(body.array()));
    return Objects.requireNonNull(client.next()).body().byteAt(0);
  }

  @ParameterizedTest
  @EnumSource(Durability.Policy.class)
  void epochsOutliveTheHost(Durability.Policy policy) throws Exception {
    Path journal = directory.resolve("journal");
    Path killed = directory.resolve("killed");
    try (MemoryHost host = host(journal, policy);
        RawClient one = RawClient.ready(host, 1, KEYS);
        RawClient two = RawClient.ready(host, 2, KEYS)) {
      assertThat(wish(one, 9)).isZero();
      assertThat(wish(two, 7)).isEqualTo(7);
      assertThat(write(one, 7, "seven")).isEqualTo(Wire.ACK);
      Files.copy(journal, killed);
    }
    assertInEpoch7(journal, policy);
    // After an unclean end the host writes a new journal from its memory. The first start reads the
    // old one, the second the new one.
    host(killed, policy).close();

    assertInEpoch7(killed, policy);
  }

  private static void assertInEpoch7(Path journal, Durability.Policy policy) throws IOException {
    try (MemoryHost host = host(journal, policy);
        RawClient one = RawClient.ready(host, 1, KEYS);
        RawClient three = RawClient.ready(host, 3, KEYS)) {
      assertThat(write(one, 6, "six")).isEqualTo(Wire.NAK);
      assertThat(write(one, 7, "again")).isEqualTo(Wire.ACK);
      assertThat(wish(three, 8)).isEqualTo(8);
      assertThat(write(one, 7, "late")).isEqualTo(Wire.NAK);
    }
  }

  @Test
  void operationsThatAreCutCloseTheirConnection() throws Exception {
    try (MemoryHost host = host(directory.resolve("journal"), Durability.Policy.NONE)) {
      for (int type : new int[] {Wire.WISH, Wire.READ_RANGE_AT, Wire.WRITE_AT}) {
        try (RawClient client = RawClient.ready(host, 1, KEYS)) {
          client.operation(type, Value.of(new byte[11]));
          assertThat(client.next()).as("the answer to " + type).isNull();
        }
      }
      try (RawClient outsider = RawClient.ready(host, 4, KEYS)) {
        outsider.operation(
            Wire.WISH, Value.of(ByteBuffer.allocate(12).putInt(FENCED.id()).putLong(1).array()));
        assertThat(Objects.requireNonNull(outsider.next()).body())
            .isEqualTo(Value.of(new byte[] {Wire.NAK}));
      }
    }
  }

  @Test
  void aJournalOfAnEarlierFormatGetsFormat4WhenItIsContinued() throws Exception {
    Path journal = directory.resolve("journal");
    host(journal, Durability.Policy.EACH).close();
    assertThat(format(journal)).isEqualTo(4);
    Files.write(journal, ByteBuffer.wrap(Files.readAllBytes(journal)).putInt(8, 3).array());
    try (MemoryHost _ = host(journal, Durability.Policy.EACH)) {
      assertThat(format(journal)).isEqualTo(4);
    }
  }
}
