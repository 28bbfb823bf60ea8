package org.remora.tests.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/**
 * Measures how much of their speed appends keep when the replicas store their state on disk. Two
 * groups of three replicas and three memories run in this JVM, over Unix-domain sockets: one with
 * archives and one without. They take turns in short rounds, so that other work on the machine
 * slows both alike. docs/FIGURES.md has the command.
 */
public final class StoreCost {
  private static final int MEMBERS = 3;

  /** On two busy cores the JIT compiler needs about half a minute for the code of all loads. */
  private static final int COMPILING_ROUNDS = 60;

  private static final int WARM_UP_ROUNDS = 5;
  private static final int ROUNDS = Integer.getInteger("rounds", 40);
  private static final long ROUND_NANOS = 300_000_000;
  private static final PreSharedKeys KEY = PreSharedKeys.ofGroup(new byte[32]);

  private StoreCost() {}

  /** Takes an empty directory for the sockets and the archives. */
  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    try (Group without = new Group(directory.resolve("without"), false);
        Group with = new Group(directory.resolve("with"), true)) {
      for (int round = 0; round < COMPILING_ROUNDS; round++) {
        Value command = Value.of(new byte[round % 2 == 0 ? 64 : 1024]);
        int outstanding = round % 3 == 0 ? 1 : 64;
        without.appendsPerSecond(command, outstanding);
        with.appendsPerSecond(command, outstanding);
      }
      compare(without, with, 1, 64);
      compare(without, with, 1, 1024);
      compare(without, with, 64, 64);
      compare(without, with, 64, 1024);
    }
  }

  private static void compare(Group without, Group with, int outstanding, int bytes) {
    Value command = Value.of(new byte[bytes]);
    double[] ratios = new double[ROUNDS];
    double sumWithout = 0;
    double sumWith = 0;
    for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      // A fixed order could charge periodic work, such as garbage collection, to one of the groups.
      boolean plainFirst = ThreadLocalRandom.current().nextBoolean();
      double first = (plainFirst ? without : with).appendsPerSecond(command, outstanding);
      double second = (plainFirst ? with : without).appendsPerSecond(command, outstanding);
      double plain = plainFirst ? first : second;
      double stored = plainFirst ? second : first;
      if (round >= 0) {
        ratios[round] = stored / plain;
        sumWithout += plain;
        sumWith += stored;
      }
    }
    Arrays.sort(ratios);
    System.out.printf(
        "%d outstanding, %d bytes: %,.0f a second without archives, %,.0f with; ratio %.2f,"
            + " quartiles of the rounds %.2f to %.2f%n",
        outstanding,
        bytes,
        sumWithout / ROUNDS,
        sumWith / ROUNDS,
        sumWith / sumWithout,
        ratios[ROUNDS / 4],
        ratios[3 * ROUNDS / 4]);
  }

  /** A log whose leader is polled by the measuring thread. */
  private static final class Group implements AutoCloseable {
    private final List<AutoCloseable> running = new ArrayList<>();
    private final List<SocketProcess> processes = new ArrayList<>();
    private final List<Replica> replicas = new ArrayList<>();
    private volatile long answered;
    private volatile Throwable failure;

    Group(Path directory, boolean stores) throws Exception {
      Files.createDirectories(directory);
      var group = new SocketProcess.Group(endpoints(directory, "p"), endpoints(directory, "m"));
      for (int m = 1; m <= MEMBERS; m++) {
        running.add(MemoryHost.of(m, group.memories().get(m - 1), KEY).start());
      }
      LogSettings settings = LogSettings.of(1).withTiming(LogSettings.Timing.NETWORK);
      for (int p = 1; p <= MEMBERS; p++) {
        Archive archive = stores ? open(directory.resolve("archive-" + p)) : Archive.NONE;
        SocketProcess process = SocketProcess.of(p, group, KEY).callerRuns().start();
        running.add(process);
        processes.add(process);
        replicas.add(
            ReplicatedLog.starter(process, new LogBenchmark.Counter(), settings)
                .archive(archive)
                .start());
      }
      replicas.get(0).append(Value.EMPTY).get(60, TimeUnit.SECONDS);
    }

    private Archive open(Path directory) throws IOException {
      FileArchive archive = FileArchive.open(directory, false);
      running.add(archive);
      return archive;
    }

    private static List<Endpoint> endpoints(Path directory, String prefix) {
      List<Endpoint> all = new ArrayList<>();
      for (int i = 1; i <= MEMBERS; i++) {
        all.add(Endpoint.unix(directory.resolve(prefix + i)));
      }
      return all;
    }

    double appendsPerSecond(Value command, int outstanding) {
      long start = System.nanoTime();
      long sent = 0;
      answered = 0;
      for (boolean more = true; more || answered < sent; ) {
        more = System.nanoTime() - start < ROUND_NANOS;
        if (more && sent - answered < outstanding) {
          sent++;
          replicas.get(0).append(command).whenComplete((result, thrown) -> count(thrown));
        } else {
          processes.get(0).poll(1_000_000);
        }
      }
      if (failure != null) {
        throw new IllegalStateException("an append failed", failure);
      }
      return sent * 1e9 / (System.nanoTime() - start);
    }

    private synchronized void count(Throwable thrown) {
      if (thrown != null) {
        failure = thrown;
      }
      answered++;
    }

    @Override
    public void close() throws IOException {
      for (int i = running.size() - 1; i >= 0; i--) {
        try {
          running.get(i).close();
        } catch (Exception e) {
          throw new IOException("cannot close a member of the group", e);
        }
      }
    }
  }
}
