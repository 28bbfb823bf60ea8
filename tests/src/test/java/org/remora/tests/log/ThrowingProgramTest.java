package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;

/**
 * Three replicas in JVMs of their own run a program that throws wherever the log calls it. Each
 * request that causes an exception fails with that error, and all replicas keep running.
 */
@Integration
class ThrowingProgramTest {
  private static final PreSharedKeys KEY = PreSharedKeys.ofGroup(new byte[32]);
  private static final int RING = 64;

  /** A replica that appends the numbers it is given, and reads at every other line. */
  static final class Program extends Sum {
    private final Path directory;

    private Program(Path directory) {
      this.directory = directory;
    }

    @Override
    public Value apply(long index, Value command) {
      if (command.word() == 0) {
        throw new IllegalStateException("no zeros");
      }
      return super.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      if (question.length() > 0) {
        throw new IllegalStateException("no questions");
      }
      return super.query(question);
    }

    /** Throws until the test allows snapshots. */
    @Override
    public Value snapshot() {
      if (Files.exists(directory.resolve("allowed"))) {
        return super.snapshot();
      }
      try {
        Files.writeString(directory.resolve("refused"), "");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      throw new IllegalStateException("no snapshots");
    }

    /** Takes the number of the replica and the directory of the group's sockets. */
    public static void main(String[] args) throws Exception {
      Path directory = Path.of(args[1]);
      SocketProcess.Group group =
          new SocketProcess.Group(endpoints(directory, "p"), endpoints(directory, "m"));
      SocketProcess process = SocketProcess.of(Integer.parseInt(args[0]), group, KEY).start();
      Replica replica =
          ReplicatedLog.starter(
                  process,
                  new Program(directory),
                  LogSettings.of(1).withRing(RING, 8).withTransfer(RING, 1 << 16))
              .listener(
                  new ReplicaListener() {
                    @Override
                    public void leaderChanged(int leader, long proposal) {
                      throw new IllegalStateException("no listener");
                    }
                  })
              .start();
      System.out.println("ready");
      for (Scanner in = new Scanner(System.in, StandardCharsets.UTF_8); in.hasNextLine(); ) {
        String line = in.nextLine();
        try {
          Value answer =
              (line.matches("\\d+")
                      ? replica.append(Value.ofWord(Long.parseLong(line)))
                      : replica.read(Value.of(line)))
                  .get(60, TimeUnit.SECONDS);
          System.out.println(answer.word());
        } catch (ExecutionException e) {
          System.out.println(e.getCause());
        }
      }
    }
  }

  @TempDir private Path directory;
  private final List<MemoryHost> memories = new ArrayList<>();
  private final Jvm[] replicas = new Jvm[4];

  private static List<Endpoint> endpoints(Path directory, String kind) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(i -> Endpoint.unix(directory.resolve(kind + i)))
        .toList();
  }

  @BeforeEach
  void start() throws Exception {
    for (Endpoint endpoint : endpoints(directory, "m")) {
      memories.add(MemoryHost.of(memories.size() + 1, endpoint, KEY).start());
    }
    for (int p = 1; p <= 3; p++) {
      start(p);
    }
    for (int p = 1; p <= 3; p++) {
      replicas[p].await("ready");
    }
  }

  private void start(int p) throws IOException {
    replicas[p] = Jvm.start(Program.class, p, directory);
  }

  @AfterEach
  void end() {
    for (Jvm replica : replicas) {
      if (replica != null) {
        replica.close();
      }
    }
    memories.forEach(MemoryHost::close);
  }

  private String ask(int p, String line) throws InterruptedException {
    replicas[p].say(line);
    return replicas[p].await("");
  }

  @Test
  void everyFaultIsAnAnswerAndNoReplicaEnds() throws Exception {
    for (int p = 1; p <= 3; p++) {
      assertThat(ask(p, "1")).isEqualTo(Integer.toString(p));
      assertThat(ask(p, "0")).contains("CommandFailedException").contains("no zeros");
      assertThat(ask(p, "?")).contains("no questions");
    }

    // A replica returns that needs a snapshot, and nobody has one.
    replicas[3].kill();
    int sum = 3;
    for (int i = 0; i < 4 * RING; i++) {
      // Both replicas append in turn, so that neither falls behind and needs a snapshot, too.
      assertThat(ask(1 + i % 2, "1")).isEqualTo(Integer.toString(++sum));
    }
    start(3);
    replicas[3].await("ready");
    await("the request for a snapshot").until(() -> Files.exists(directory.resolve("refused")));
    for (int p = 1; p <= 2; p++) {
      assertThat(ask(p, "1")).isEqualTo(Integer.toString(++sum));
      assertThat(ask(p, "")).isEqualTo(Integer.toString(sum));
    }

    Files.createFile(directory.resolve("allowed"));
    assertThat(ask(3, "")).isEqualTo(Integer.toString(sum));
  }
}
