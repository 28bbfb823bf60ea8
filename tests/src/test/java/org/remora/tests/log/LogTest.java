package org.remora.tests.log;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Backups;
import org.remora.crash.log.ClientSessions;
import org.remora.crash.log.DetailedStatus;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LossRecovery;
import org.remora.crash.log.Reconfigurable;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.log.FaultStatus;
import org.remora.log.Origin;
import org.remora.log.SignedRequests;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Region;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

/** Both logs pass {@link LogConformance}. Their timeouts are long, for loaded machines. */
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
      return new Started(
          process,
          ReplicatedLog.starter(process, machine, log)
              .heartbeats(HeartbeatOmega.Settings.DEFAULT.withPeriod(100_000_000))
              .start());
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
    private final ByzantineLog log = ByzantineLog.of(0, 3).withPatienceNanos(700_000_000);
    private final List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(3).toList();

    @Override
    List<Region> regions() {
      return List.of(log.region());
    }

    @Override
    Started start(int self, SocketProcess.Settings settings, StateMachine machine)
        throws IOException {
      Membership all = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
      SocketProcess process =
          settings
              .earlierRuns(EarlierRuns.NONE)
              .signer(new Ed25519Signer(Ed25519.best(), self, keys.get(self - 1), all))
              .start();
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
