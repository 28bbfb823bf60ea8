package org.remora.subjects;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.bench.Run;
import org.remora.socket.Endpoint;
import org.remora.subjects.FailoverMarks.Mark;

/**
 * Kills the leader of a log repeatedly, without warning, and measures the time until another
 * replica appends a command. Three replicas and three memories run, each in its own JVM. A killed
 * replica is restarted before the next one is killed.
 */
public final class FailoverBench implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final long START_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);
  private static final long FAILOVER_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

  /** A leader counts as settled once it has led alone for this long. */
  private static final long SETTLED_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Longest wait for the failure detectors to leave their start-up grace period. */
  private static final long PATIENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

  /** A leader appends continuously. A replica that has not appended for this long does not lead. */
  private static final long ALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Small heap, huge pages: the kernel frees a killed process's memory on the very cores we
   * measure.
   */
  private static final List<String> SMALL =
      List.of(
          "-Xms64m",
          "-Xmx512m",
          "-Xmn16m",
          "-XX:+UseTransparentHugePages",
          "-XX:TieredStopAtLevel=1");

  private final Path directory;
  private final Settings settings;
  private final List<MemoryProcess> hosts;
  private final List<Endpoint> memories;
  private final List<Endpoint> replicas = new ArrayList<>();
  private final List<FailoverMarks> marks = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();

  /** Chooses when the leader is killed, relative to the heartbeats. */
  private final Random random = new Random();

  /**
   * The settings of the benchmark.
   *
   * @param unix whether to use Unix-domain sockets instead of TCP
   * @param heartbeatMicros the period of the failure detector
   * @param misses the number of silent periods after which a process is suspected
   * @param rehearsed whether each replica rehearses takeovers before it joins the log
   */
  public record Settings(boolean unix, int heartbeatMicros, int misses, boolean rehearsed) {}

  /**
   * One failover, in nanoseconds.
   *
   * @param detection from the last append of the old leader until Ω named the new one
   * @param takeover from then until its first append had completed
   * @param patience the number of silent periods after which the detectors suspected the leader
   */
  public record Failover(long detection, long takeover, long patience) {
    /** The whole time without appends. */
    public long total() {
      return detection + takeover;
    }
  }

  /** Starts the memories and the replicas. */
  public FailoverBench(Settings settings) throws IOException {
    this.settings = settings;
    directory = Files.createTempDirectory("remora-failover-");
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    hosts = MemoryProcess.startAll(MEMBERS, directory, settings.unix, key);
    memories = hosts.stream().map(MemoryProcess::endpoint).toList();
    for (int p = 1; p <= MEMBERS; p++) {
      replicas.add(MemoryProcess.address(directory, settings.unix, "replica-" + p));
      marks.add(FailoverMarks.in(directory.resolve("marks-" + p)));
    }
    for (int p = 1; p <= MEMBERS; p++) {
      processes.add(start(p));
    }
  }

  private Process start(int replica) throws IOException {
    return MemoryProcess.start(
        SMALL,
        FailoverReplica.class,
        String.valueOf(replica),
        list(replicas),
        list(memories),
        directory.resolve(MemoryProcess.KEY_FILE).toString(),
        directory.resolve("marks-" + replica).toString(),
        String.valueOf(settings.heartbeatMicros),
        String.valueOf(settings.misses),
        String.valueOf(settings.rehearsed));
  }

  private static String list(List<Endpoint> endpoints) {
    return endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  /** Waits for a settled leader. Returns the number of terms until then. */
  public long settle() throws IOException, InterruptedException {
    settledLeader();
    return terms();
  }

  /** Kills the leader once it is settled, and restarts it once another replica appends. */
  public Failover kill() throws IOException, InterruptedException {
    int old = settledLeader();
    long patience = patience();
    TimeUnit.MICROSECONDS.sleep(random.nextInt(20 * settings.heartbeatMicros));
    killAlone(processes.get(old - 1));
    long last = mark(old, Mark.LAST_APPEND_AT);
    long end = System.nanoTime() + FAILOVER_NANOS_MAX;
    while (System.nanoTime() - end < 0) {
      for (int p = 1; p <= MEMBERS; p++) {
        long first = p == old ? 0 : mark(p, Mark.FIRST_APPEND_AT);
        if (first > last) {
          long detection = Math.max(0, mark(p, Mark.NAMED_AT) - last);
          marks.get(old - 1).clear();
          processes.set(old - 1, start(old));
          return new Failover(detection, first - last - detection, patience);
        }
      }
      // Poll rarely, since this program runs on the measured cores.
      TimeUnit.MILLISECONDS.sleep(5);
    }
    throw new IOException("no replica took over within " + FAILOVER_NANOS_MAX / 1e9 + " s");
  }

  /**
   * Kills a process as if it had its own machine. There, the kernel's cleanup would not take
   * processor time from the replicas that take over. So here the process gets idle priority first,
   * and the cleanup runs only when a core is idle.
   */
  private static void killAlone(Process process) throws IOException, InterruptedException {
    long pid = process.pid();
    String command = "chrt --all-tasks --idle --pid 0 " + pid + " 2>/dev/null; kill -9 " + pid;
    new ProcessBuilder("sh", "-c", command).start().waitFor();
    process.waitFor();
  }

  /** The largest number of silent periods that any detector waits for. */
  private long patience() {
    return marks.stream().mapToLong(each -> each.get(Mark.PATIENCE)).max().orElse(0);
  }

  private long terms() {
    return marks.stream().mapToLong(each -> each.get(Mark.TERMS)).sum();
  }

  private int settledLeader() throws IOException, InterruptedException {
    long start = System.nanoTime();
    long end = start + START_NANOS_MAX;
    int candidate = 0;
    long terms = -1;
    long since = 0;
    while (System.nanoTime() - end < 0) {
      Integer leader = leader();
      long now = System.nanoTime();
      if (leader == null || leader != candidate || terms != terms()) {
        candidate = leader == null ? 0 : leader;
        terms = terms();
        since = now;
      } else if (now - since > SETTLED_NANOS
          && (now - start > PATIENT_NANOS_MAX || patience() <= 2L * settings.misses)) {
        return candidate;
      }
      for (Process each : processes) {
        if (!each.isAlive()) {
          throw new IOException("a replica process exited without being killed");
        }
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
    throw new IOException("no stable leader within " + START_NANOS_MAX / 1e9 + " s");
  }

  /** The replica that appends now; null if there is none, or more than one. */
  private @Nullable Integer leader() {
    Integer found = null;
    for (int p = 1; p <= MEMBERS; p++) {
      if (System.nanoTime() - mark(p, Mark.LAST_APPEND_AT) < ALIVE_NANOS
          && mark(p, Mark.FIRST_APPEND_AT) != 0) {
        if (found != null) {
          return null;
        }
        found = p;
      }
    }
    return found;
  }

  private long mark(int replica, Mark mark) {
    return marks.get(replica - 1).get(mark);
  }

  /** Stops all processes and deletes their files. */
  @Override
  public void close() throws IOException {
    for (Process each : processes) {
      each.destroyForcibly();
    }
    hosts.forEach(MemoryProcess::close);
    Run.delete(directory);
  }
}
