package org.remora.tests.log;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.crash.log.Backups;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.crash.log.internal.DetailedStatus;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.log.FaultStatus;
import org.remora.log.Origin;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Region;
import org.remora.socket.SocketProcess;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;

/** Both logs pass {@link LogConformance}, with their default failure detectors. */
@Integration
class LogTest {
  static final List<Class<?>> FEATURES =
      List.of(
          Reconfigurable.class,
          ClientSessions.class,
          Backups.class,
          LossRecovery.class,
          DetailedStatus.class,
          SignedRequests.class,
          FaultStatus.class);

  @Nested
  class Crash extends LogConformance {
    @Override
    List<Region> regions() {
      return List.of();
    }

    @Override
    Started start(int self, SocketProcess.Settings settings, StateMachine machine)
        throws IOException {
      SocketProcess process = settings.start();
      LogSettings log = LogSettings.of(1).withRing(64, 8).withTiming(LogSettings.Timing.NETWORK);
      return new Started(process, ReplicatedLog.starter(process, machine, log).start());
    }

    @Override
    Origin originOf(int replica) {
      return Origin.TRUSTED;
    }

    @Override
    List<Class<?>> features() {
      return FEATURES.subList(0, 5);
    }
  }

  @Nested
  class Byzantine extends LogConformance {
    private final ByzantineLog log = ByzantineLog.of(0, 3);

    @Override
    List<Region> regions() {
      return List.of(log.region());
    }

    @Override
    Started start(int self, SocketProcess.Settings settings, StateMachine machine)
        throws IOException {
      SocketProcess process =
          settings.earlierRuns(EarlierRuns.NONE).signer(Simulation.signer(self)).start();
      return new Started(process, log.join(process, machine).asLog());
    }

    @Override
    Origin originOf(int replica) {
      return Origin.replica(replica);
    }

    @Override
    List<Class<?>> features() {
      return List.of(Backups.class, SignedRequests.class, FaultStatus.class);
    }
  }
}
