package org.remora.subjects;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.bench.Digest;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/**
 * A replica in its own JVM for the failover benchmark. While it leads, it appends one command after
 * the other. It exits with the JVM that started it.
 */
public final class FailoverReplica {
  private static final Value COMMAND = Value.of(new byte[64]);

  /** Pause between two appends, so that they do not delay the failure detector. */
  private static final long PACE_NANOS = 200_000;

  private static final long PATIENCE_LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long CALM_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final SocketProcess process;
  private final FailoverMarks marks;
  private @Nullable Replica replica;
  private boolean leads;

  /** The term in which this replica appends. */
  private long term;

  private FailoverReplica(SocketProcess process, FailoverMarks marks) {
    this.process = process;
    this.marks = marks;
  }

  private static LogSettings settings(int log) {
    return LogSettings.of(log)
        .withKeptBy(LogSettings.KeptBy.LEADER)
        .withTiming(LogSettings.Timing.NETWORK);
  }

  /**
   * Runs the replica until its standard input ends.
   *
   * @param args its number; the endpoints of all replicas and of all memories, separated by commas;
   *     the file with the key; the file for its marks; the period of the detector in microseconds;
   *     the number of silent periods after which a process is suspected; whether to rehearse
   *     takeovers
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    int self = Integer.parseInt(args[0]);
    SocketProcess.Group group = new SocketProcess.Group(endpoints(args[1]), endpoints(args[2]));
    byte[] key = HexFormat.of().parseHex(Files.readString(Path.of(args[3])).trim());
    FailoverMarks marks = FailoverMarks.in(Path.of(args[4]));
    marks.clear();
    HeartbeatOmega.Settings detector =
        detector(Integer.parseInt(args[5]), Integer.parseInt(args[6]));
    try (SocketProcess process =
        SocketProcess.of(self, group, PreSharedKeys.ofGroup(key)).callerRuns().start()) {
      process.defineEverywhere(HeartbeatOmega.region(process.processes()));
      HeartbeatOmega omega = HeartbeatOmega.start(process, detector);
      process.execute(() ->
          omega.onChange(() ->
              marks.set(
                  FailoverMarks.Mark.NAMED_AT, omega.leader() == self ? System.nanoTime() : 0)));
      FailoverReplica program = new FailoverReplica(process, marks);
      program.start(omega, Boolean.parseBoolean(args[7]));
      process.execute(() -> program.tellPatience(omega));
      while (System.in.read() >= 0) {
        // Ignore the input; only its end matters.
      }
    }
  }

  /**
   * The settings of the failure detector. Trusting a suspected process again takes as long as
   * suspecting it.
   */
  private static HeartbeatOmega.Settings detector(int periodMicros, int misses) {
    return new HeartbeatOmega.Settings(1000L * periodMicros, misses + 1, misses, 1, false)
        .calm(CALM_NANOS);
  }

  private static List<Endpoint> endpoints(String list) {
    return Arrays.stream(list.split(",", -1)).map(Endpoint::parse).toList();
  }

  private void start(HeartbeatOmega omega, boolean rehearsed) {
    ReplicaStarter starter =
        ReplicatedLog.starter(process, new DigestMachine(new Digest()), settings(1))
            .omega(omega)
            .listener(
                new ReplicaListener() {
                  @Override
                  public void leaderChanged(int leader, long proposal) {
                    leads = leader == process.self();
                    marks.set(FailoverMarks.Mark.FIRST_APPEND_AT, 0);
                    if (leads) {
                      term = proposal;
                      marks.set(FailoverMarks.Mark.TERMS, marks.get(FailoverMarks.Mark.TERMS) + 1);
                      process.execute(() -> append(proposal));
                    }
                  }
                });
    if (rehearsed) {
      starter.rehearseTakeovers();
    }
    Replica joined = starter.start();
    process.execute(() -> replica = joined);
    // Open the session now: a real replica has served clients before it takes over.
    var _ = joined.append(COMMAND);
  }

  private void tellPatience(HeartbeatOmega omega) {
    marks.set(FailoverMarks.Mark.PATIENCE, omega.patience());
    process.clock().after(PATIENCE_LOOK_NANOS, () -> tellPatience(omega));
  }

  private void append(long inTerm) {
    Replica to = replica;
    if (to == null) {
      process.execute(() -> append(inTerm));
      return;
    }
    var _ = to.append(COMMAND).whenComplete((result, failure) -> appended(inTerm, failure));
  }

  private void appended(long inTerm, @Nullable Throwable failure) {
    if (!leads || term != inTerm || failure != null) {
      return;
    }
    long now = System.nanoTime();
    if (marks.get(FailoverMarks.Mark.FIRST_APPEND_AT) == 0) {
      marks.set(FailoverMarks.Mark.FIRST_APPEND_AT, now);
    }
    marks.set(FailoverMarks.Mark.LAST_APPEND_AT, now);
    process.clock().after(PACE_NANOS, () -> append(inTerm));
  }
}
