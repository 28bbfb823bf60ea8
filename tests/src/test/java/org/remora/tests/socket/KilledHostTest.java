package org.remora.tests.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/** {@code remora memory} in its own process, which is killed while it works. */
@Integration
final class KilledHostTest {
  private static final String SECRET = "00112233445566778899aabbccddeeff";
  private static final Region SLOTS =
      Region.of(0, "slots", 4, 64, Permission.open(1), LegalChange.NEVER);

  @TempDir Path directory;

  @Test
  void whatADurableHostAcknowledgedIsThereAfterItWasKilled() throws Exception {
    Files.writeString(directory.resolve("key"), SECRET);
    Endpoint endpoint = Endpoint.tcp("127.0.0.1", Ports.reserve());
    try (Cluster host = new Cluster(directory);
        SocketProcess process =
            SocketProcess.of(
                    1,
                    new SocketProcess.Group(
                        List.of(Endpoint.tcp("127.0.0.1", 0)), List.of(endpoint)),
                    PreSharedKeys.ofGroup(HexFormat.of().parseHex(SECRET)))
                .start()) {
      host.start("memory", program(endpoint));
      assertThat(host.awaitReady("memory")).isEqualTo("memory 1 listens at " + endpoint);
      process.define(1, SLOTS);
      AtomicLong acknowledged = new AtomicLong();
      AtomicLong unknown = new AtomicLong();
      process.execute(() -> writeOn(process, 1, acknowledged, unknown));
      await("some writes").until(() -> acknowledged.get(), seen -> seen > 200);
      host.kill("memory");
      long before = acknowledged.get();
      host.restart("memory");
      assertThat(host.awaitReady("memory")).isEqualTo("memory 1 listens at " + endpoint);
      await("further writes").until(() -> acknowledged.get(), seen -> seen > before + 100);
      assertThat(unknown.get()).isLessThanOrEqualTo(1);
      long known = acknowledged.get();
      assertThat(read(process)).isGreaterThanOrEqualTo(known);
      assertThat(process.failure()).isEmpty();
    }
  }

  /** Counts up in register 0; after an unknown end, looks first what is there. */
  private static void writeOn(
      SocketProcess process, long number, AtomicLong acknowledged, AtomicLong unknown) {
    process
        .memory(1)
        .write(
            SLOTS,
            0,
            Value.ofWord(number),
            outcome -> {
              if (outcome == Outcome.ACK) {
                acknowledged.set(number);
                writeOn(process, number + 1, acknowledged, unknown);
                return;
              }
              assertThat(outcome).isEqualTo(Outcome.UNKNOWN);
              unknown.incrementAndGet();
              process
                  .memory(1)
                  .read(
                      SLOTS,
                      0,
                      (read, value) -> {
                        assertThat(value.word()).isBetween(number - 1, number);
                        writeOn(process, number + 1, acknowledged, unknown);
                      });
            });
  }

  private static long read(SocketProcess process) throws Exception {
    CompletableFuture<Value> ended = new CompletableFuture<>();
    process.execute(
        () -> process.memory(1).read(SLOTS, 0, (outcome, value) -> ended.complete(value)));
    return ended.get(60, TimeUnit.SECONDS).word();
  }

  private ProcessBuilder program(Endpoint endpoint) {
    return Processes.java(
        List.of("-Xmx128m"),
        Main.class.getName(),
        List.of(
            "memory",
            "--number",
            "1",
            "--listen",
            endpoint.toString(),
            "--key-file",
            directory.resolve("key").toString(),
            "--store",
            directory.resolve("store").toString(),
            "--fsync",
            "none"));
  }
}
