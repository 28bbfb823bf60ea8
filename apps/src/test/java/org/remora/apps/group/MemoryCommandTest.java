package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.apps.Ran;
import org.remora.apps.common.ExitCode;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

@Integration
final class MemoryCommandTest {
  private static final Region SLOTS =
      Region.of(0, "slots", 4, 64, Permission.open(1), LegalChange.NEVER);
  private static final String SECRET = "00112233445566778899aabbccddeeff";

  @Test
  void hostsAMemoryUntilItIsInterrupted(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("key"), SECRET + "\n");
    Path config =
        Files.writeString(
            directory.resolve("memory.yaml"),
            "# the first memory\nnumber: 1\nlisten: tcp:127.0.0.1:0 # any port\nkey-file: key\n");
    Hosting hosting = new Hosting(config);
    try (SocketProcess process = hosting.connect()) {
      process.define(1, SLOTS);
      CompletableFuture<Outcome> written = new CompletableFuture<>();
      process.execute(() -> process.memory(1).write(SLOTS, 0, Value.of("x"), written::complete));
      assertThat(written.get(30, TimeUnit.SECONDS)).isEqualTo(Outcome.ACK);
    }
    assertThat(hosting.end())
        .containsEntry("operations", 2L)
        .containsEntry("admitted", 1L)
        .containsEntry("malformed", 0L);
  }

  /** A member that may lie cannot define another's region so that it may write there. */
  @Test
  void aHostDefinesTheRegionsOfItsGroupItself(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("key"), SECRET + "\n");
    Path config =
        Files.writeString(
            directory.resolve("memory.yaml"),
            """
            number: 1
            listen: tcp:127.0.0.1:0
            key-file: key
            define: fast-and-robust
            processes: 3
            instances: 2
            value-bytes: 64
            """);
    ByzantineInstance instance =
        new ByzantineInstance(
            2,
            3,
            1,
            64,
            ByzantineInstance.BROADCASTS_DEFAULT,
            ByzantineInstance.Timing.DEFAULT,
            Value.EMPTY);
    Hosting hosting = new Hosting(config);
    try (SocketProcess process = hosting.connect()) {
      for (Region region : ByzantineAlgorithm.FAST_AND_ROBUST.regions(instance)) {
        Region open =
            Region.of(
                region.id(),
                region.name(),
                region.registers(),
                region.registerBytes(),
                Permission.open(3),
                LegalChange.NEVER);
        assertThat(process.defineAt(1, open))
            .failsWithin(30, TimeUnit.SECONDS)
            .withThrowableThat()
            .withMessageContaining(
                "defined already, and the new definition has other settings;"
                    + " the region was first defined as "
                    + region.name());
        assertThat(process.defineAt(1, region)).succeedsWithin(30, TimeUnit.SECONDS);
      }
    }
    hosting.end();
  }

  /** {@code remora memory} in its own thread. */
  private static final class Hosting {
    private final StringWriter out = new StringWriter();
    private final Thread command;
    private final Endpoint endpoint;

    Hosting(Path config) throws Exception {
      CompletableFuture<Integer> code = new CompletableFuture<>();
      StringWriter err = new StringWriter();
      command =
          new Thread(() ->
              code.complete(
                  Main.run(
                      new PrintWriter(out),
                      new PrintWriter(err),
                      "memory",
                      "--json",
                      "--config",
                      config.toString())));
      command.start();
      await("the first line")
          .showing(() -> err)
          .until(() -> code.isDone() || out.toString().contains("\n"));
      assertThat(out.toString()).as(err.toString()).contains("\n");
      endpoint = Endpoint.parse((String) Ran.flat(out.toString()).get("listen"));
    }

    /** Process 1. */
    SocketProcess connect() throws IOException {
      return SocketProcess.of(
              1,
              new SocketProcess.Group(List.of(Endpoint.tcp("127.0.0.1", 0)), List.of(endpoint)),
              PreSharedKeys.ofGroup(HexFormat.of().parseHex(SECRET)))
          .start();
    }

    /** Interrupts it; what it prints at its end. */
    Map<String, Object> end() throws Exception {
      command.interrupt();
      command.join(30_000);
      assertThat(command.isAlive()).isFalse();
      return Ran.flat(out.toString().lines().toList().get(1));
    }
  }

  @Test
  void mistakesAreToldInOneLine(@TempDir Path directory) throws Exception {
    Path key = Files.writeString(directory.resolve("key"), "0011");
    Path config = Files.writeString(directory.resolve("conf"), "number: 1\n\nlisten: tcp:x\n");
    Path unknown = Files.writeString(directory.resolve("other"), "number: 1\nlisten-at: tcp:x:1\n");
    Path fsync =
        Files.writeString(
            directory.resolve("fsync"),
            "number: 1\nlisten: tcp:127.0.0.1:0\nkey-file: long\nstore: s\nfsync: often\n");
    Path longKey = Files.writeString(directory.resolve("long"), SECRET);
    for (String[] mistake :
        new String[][] {
          {"memory", "--number is needed"},
          {"memory --number 1", "--listen is needed"},
          {"memory --number 0 --listen tcp:127.0.0.1:0", "--number"},
          {"memory --number 1 --listen nowhere", "tcp:HOST:PORT"},
          {"memory --number 1 --listen tcp:127.0.0.1:0", "--key-file"},
          {"memory --number 1 --listen tcp:127.0.0.1:0 --key-file " + key, "16"},
          {"memory --number 1 --listen tcp:127.0.0.1:0 --key-file none", "no such file"},
          {"memory --config " + config, "conf:3: listen: an address is"},
          {
            "memory --config " + unknown,
            "other:2: unknown key listen-at; known: broadcasts, bytes-max,"
          },
          {"memory --config " + fsync, "fsync:5: fsync: must be none, interval or each, not often"},
          {
            "memory --number x --listen tcp:127.0.0.1:0", "--number must be a 32-bit integer, not x"
          },
          {"memory --config " + config + " --bytes-max 0 --listen tcp:127.0.0.1:0", "--key-file"},
          {"memory --number 1 --listen 127.0.0.1:0", "--listen: an address is tcp:HOST:PORT"},
          {
            "memory --number 1 --transport rdma --listen unix:x",
            "HOST:PORT (HOST is the address of an RDMA card)"
          },
          {"memory --definers 1,x", "--definers: must be a number, not 1,x"},
          {"memory --fsync often", "--fsync: must be none, interval or each, not often"},
          {"memory --define paxos", "--define: must be one of "},
          {"memory --number 1 --transport pigeons", "tcp, unix or rdma, not pigeons"},
          {
            "memory --number 1 --transport unix --listen tcp:127.0.0.1:0 --key-file " + longKey,
            "--listen: transport unix needs unix:PATH, not tcp:127.0.0.1:0"
          },
          {"memory --number 1 --processes 2", "--processes needs --define or --transport rdma"},
          {
            "memory --number 1 --instances 2 --listen tcp:127.0.0.1:0 --key-file " + longKey,
            "--define"
          },
          {
            "memory --number 1 --define paxos --listen tcp:127.0.0.1:0 --key-file " + longKey,
            "fast-and-robust"
          },
          {
            "memory --number 1 --define fast-and-robust --listen tcp:127.0.0.1:0 --key-file "
                + longKey,
            "--processes is needed"
          },
          {
            "memory --number 1 --define fast-and-robust --processes 3 --instances 200 --listen"
                + " tcp:127.0.0.1:0 --key-file "
                + longKey,
            "at most 1024 regions"
          },
          {"memory --number 1 --transport verbs --processes 2", "--listen is needed"},
          {"memory --number 1 --transport verbs --listen 127.0.0.1:0", "--processes is needed"},
          {"memory --number 1 --transport verbs --processes 2 --listen here", "HOST:PORT"},
          {
            "memory --transport verbs --connections-max 9",
            "--connections-max cannot be combined with --transport rdma"
          },
          // No RDMA card has that address, or there is none at all.
          {
            "memory --number 1 --transport verbs --processes 2 --listen 192.0.2.1:0"
                + " --trust-everybody",
            "remora devices"
          },
          {"memory --number 1 --transport verbs --processes 2 --listen 192.0.2.1:0", "--members"},
          {
            "memory --number 1 --transport verbs --processes 2 --listen 192.0.2.1:0 --members none",
            "--private-key is needed"
          },
          {
            "memory --number 1 --transport verbs --processes 2 --listen 192.0.2.1:0 --key-file "
                + key,
            "16"
          },
          {"memory --number 1 --listen tcp:127.0.0.1:0 --trust-everybody", "--transport rdma"}
        }) {
      Ran ran = Ran.remora(mistake[0]);
      assertThat(ran.code()).as(mistake[0]).isEqualTo(ExitCode.BAD_INPUT);
      assertThat(ran.err().lines()).as(mistake[0]).hasSize(1);
      assertThat(ran.err()).as(mistake[0]).contains(mistake[1]);
    }
  }
}
