package org.remora.apps;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log messages on standard error, as an operator sees them. */
@Integration
class LoggingTest {
  /** The names are those of the admin port's copy of Netty, and of gRPC's. */
  @ParameterizedTest
  @ValueSource(strings = {"shaded.remora", "io.grpc.netty.shaded"})
  void nettyDoesNotWarnOfAMissingHardwareAddress(String copy) {
    Logger logger = LoggerFactory.getLogger(copy + ".io.netty.util.internal.MacAddressUtil");
    assertThat(logger.isWarnEnabled()).isFalse();
    assertThat(logger.isErrorEnabled()).isTrue();
  }

  @Test
  @Timeout(300)
  void aReplicaNamesItsProcessAndTheCommandsThatMakeRoom(@TempDir Path directory) throws Exception {
    assertThat(Ran.remora("init --members 1", directory.toString()).code()).isZero();
    Path file = directory.resolve("group.yaml");
    Files.writeString(
        file, Files.readString(file).replace("state-limit: auto", "state-limit: 1MiB"));
    Process replica =
        start("replica", "--group", file.toString(), "--number", "1", "--with-memory");
    try {
      for (int key = 0; key < 30; key++) {
        String put = "client --patience 60 put " + key + " " + "x".repeat(30_000) + " --group";
        assertThat(Ran.remora(put, file.toString()).code()).isZero();
      }
      assertThat(
              replica
                  .errorReader(StandardCharsets.UTF_8)
                  .lines()
                  .filter(
                      line -> line.contains("runs Remora") || line.contains("nearly full, with"))
                  .dropWhile(line -> !line.contains("replica 1"))
                  .limit(2))
          .satisfiesExactly(
              first -> assertThat(first).endsWith("call it process 1"),
              full -> assertThat(full).contains("remora client list", "delete --prefix"));
    } finally {
      replica.destroyForcibly().waitFor();
    }
  }

  private static Process start(String... arguments) throws IOException {
    ProcessBuilder jvm =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx64m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName());
    jvm.command().addAll(List.of(arguments));
    return jvm.start();
  }

  @Test
  void aMemoryLogsWhomItRefuses(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("key"), "00112233445566778899aabbccddeeff");
    String key = directory.resolve("key").toString();
    Process memory =
        start("memory", "--number", "1", "--listen", "tcp:127.0.0.1:0", "--key-file", key);
    try {
      BufferedReader out = memory.inputReader(StandardCharsets.UTF_8);
      Endpoint endpoint = Endpoint.parse(out.readLine().substring("memory 1 listens at ".length()));
      try (Socket stranger = new Socket()) {
        stranger.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), endpoint.port()));
        OutputStream to = stranger.getOutputStream();
        to.write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        to.flush();
        BufferedReader logged = memory.errorReader(StandardCharsets.UTF_8);
        assertThat(logged.readLine()).contains(" INFO memory 1 runs Remora ");
        assertThat(logged.readLine()).contains(" WARN memory 1: an unauthenticated peer sent ");
      }
    } finally {
      memory.destroyForcibly().waitFor();
    }
  }
}
