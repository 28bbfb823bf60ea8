package org.remora.subjects;

import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicatedLog;
import org.remora.socket.LocalMachine;

/**
 * Runs Remora's log for the benchmark, in one JVM: three replicas and three memories. Commands are
 * submitted at the leader. The submitting thread also runs the leader's event loop.
 */
public final class LocalLogSubject extends LeaderSubject {
  private static final int LEADER = 1;

  private @Nullable LocalMachine machine;

  /** Creates the subject. */
  public LocalLogSubject() {}

  @Override
  public void start(Path directory, Map<String, String> options) {
    LocalMachine started = LocalMachine.of(REPLICAS, MEMORIES).callerRuns().build();
    machine = started;
    leader =
        ReplicatedLog.install(
                started,
                HeartbeatOmega.install(started, HeartbeatOmega.Settings.DEFAULT),
                p -> new DigestMachine(digests.get(p - 1)),
                LogSettings.of(1))
            .get(0);
  }

  @Override
  public void poll() {
    Objects.requireNonNull(machine).poll(LEADER, WAIT_NANOS);
  }
}
