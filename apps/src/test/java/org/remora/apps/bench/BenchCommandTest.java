package org.remora.apps.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Ran;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

@Slow
class BenchCommandTest {
  @TempDir private Path folder;

  @Integration
  @Test
  void measuresOurLogBesideTheFloors() throws IOException {
    Path plot = folder.resolve("bench.svg");

    assertThat(measured("--over unix --rate 200 --plot " + plot))
        .contains("1 outstanding, 64 bytes", "200 a second, 64 bytes")
        .contains("floor: hand-off")
        .contains("floor: TCP echo")
        .contains("Remora, Unix");
    assertThat(Files.readString(plot)).contains("<svg");
  }

  @Integration
  @Test
  void measuresALiarOverSockets() {
    assertThat(measured("--over tcp --liar equivocates")).contains("Remora, liar equivocates, tcp");
  }

  @Integration
  @Test
  void measuresLogsForByzantineFaults() {
    assertThat(measured("--over local --byzantine"))
        .contains("Remora, local")
        .contains("Remora Byzantine log, n = 3")
        .contains("Remora untrusted, n = 3", "Remora untrusted, n = 4")
        .contains("Hybster, n = 3")
        .contains("Hybster, counters apart")
        .contains("PBFT, n = 4");
  }

  /** The build's directory, because the temporary one may be in RAM. */
  @Integration
  @Test
  void measuresBothLogsWithTheirDisks() throws IOException {
    Path disk = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "disk");
    assertThat(measured("--durable --byzantine --state-mib 2 --directory " + disk))
        .contains("p99.9", "disk B/command", "resident MiB", "compactions", "snapshots")
        .contains(
            "floor: forced echo", "Remora, TCP", "Remora Byzantine, tcp", "Remora untrusted, tcp");
    assertThat(disk).isEmptyDirectory();
    Files.delete(disk);
  }

  @Integration
  @Test
  void measuresTheTypedServiceOnBothLogs() {
    assertThat(measured("--service typed --byzantine --reads --follower"))
        .contains("Remora, typed, no disks", "Remora Byzantine, typed, no disks")
        .contains("bytes, at a follower:", "bytes, reads:", "bytes, reads, at a follower:");
  }

  @Integration
  @Test
  void measuresReadsWithAndWithoutDisksInOneRun() throws IOException {
    Path disk = Files.createDirectories(Path.of("target"));
    assertThat(measured("--service bytes --reads --json --durable --directory " + disk))
        .containsPattern("bytes, no disks\"[^}]*\"operation\":\"read\"")
        .containsPattern("bytes, disks\"[^}]*\"operation\":\"read\"[^}]*\"compactions\":0");
  }

  private static String measured(String what) {
    Ran ran =
        Ran.remora(
            "bench log --rounds 1 --warm-up 0 --seconds 0.1 --outstanding 1 --bytes 64 " + what);
    assertThat(ran.code()).as(ran.out() + ran.err()).isZero();
    return ran.out();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "bench lag | unknown benchmark lag; known: log, failover",
        "bench log --bytes 7 | --bytes must be in 8..32768",
        "bench log --over air | unknown transport air; known: local, unix, tcp, rdma",
        "bench log --address 127.0.0.1 | --address needs --over rdma",
        "bench log --over rdma --liar silent | cannot be combined with --liar",
        "bench failover --over rdma | measures a failover over RDMA",
        "bench failover --kills 0 | --kills must be in 1..10000, --misses in 1..1000",
        "bench failover --heartbeat-micros 1 | --heartbeat-micros must be in 100..1000000",
        "bench log --durable --over local | --durable is for 'bench log' over tcp or unix",
        "bench log --durable --against microraft | microraft has no durable log",
        "bench log --durable --directory /nowhere | /nowhere is not a writable directory",
        "bench log --state-mib 1 | --directory and --state-mib need --durable",
        "bench log --service map | unknown service map; known: bytes, typed",
        "bench log --service typed --over local | --service runs over tcp or unix",
        "bench log --reads | --reads and --follower need --service",
        "bench log --rate 0 | --rate must be in 1..10000000",
        "bench failover --rate 5 | --service and --rate are for 'bench log'",
        "bench log --outstanding 0 | --outstanding must be in 1..4096",
        "bench log --plot /nowhere/x.svg | --plot: /nowhere/x.svg cannot be written",
        "bench log --against raft | --against: unknown system raft;"
            + " choose 'all' or one of microraft,",
      })
  void badInputIsToldInOneLine(String command, String message) {
    Ran ran = Ran.remora(command);

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains(message).hasLineCount(1);
  }
}
