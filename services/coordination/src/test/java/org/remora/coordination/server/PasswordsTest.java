package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.TestSettings;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.wire.WireClient;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.LocalMachine;
import org.remora.tests.support.Integration;

/** A group on the crash log stores only the hashes of new passwords. */
@Integration
class PasswordsTest {
  /** With this tick, a pause of the JVM cuts no server off. */
  private static final CoordinationSettings SETTINGS =
      CoordinationSettings.DEFAULT.withTickMillis(8_000);

  private final List<ReplicatedState> states =
      List.of(new ReplicatedState(), new ReplicatedState(), new ReplicatedState());
  private final List<Server> servers = new ArrayList<>();
  private LocalMachine machine;
  private List<Replica> replicas;

  @BeforeEach
  void start() {
    machine = LocalMachine.of(3, 3).build();
    LogSettings log = LogSettings.of(1).withRing(64, 16).withTiming(LogSettings.Timing.NETWORK);
    List<Omega> omegas = HeartbeatOmega.install(machine, HeartbeatOmega.Settings.NETWORK);
    replicas = ReplicatedLog.install(machine, omegas, p -> states.get(p - 1), log);
    replicas.forEach(replica -> replica.read(Value.EMPTY).join());
  }

  @AfterEach
  void end() {
    servers.forEach(Server::close);
    machine.close();
  }

  private InetSocketAddress serve(int number) throws IOException {
    Server server =
        new Server(
            machine.process(number),
            replicas.get(number - 1),
            states.get(number - 1),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            TestSettings.of(SETTINGS));
    servers.add(server);
    server.start();
    return server.address();
  }

  private <T> T atFirst(Function<ReplicatedState, T> question) {
    return CompletableFuture.supplyAsync(
            () -> question.apply(states.get(0)), machine.process(1)::execute)
        .join();
  }

  private Value verifier(WireClient client) {
    return atFirst(state -> state.session(client.session).verifier);
  }

  @Test
  void aNewGroupHashesItsFirstPassword() throws IOException {
    try (WireClient client = WireClient.open(serve(1))) {
      assertThat(verifier(client)).isEqualTo(Session.hash(client.password));
      InetSocketAddress second = serve(2);
      try (WireClient thief = client.again(second, verifier(client));
          WireClient moved = client.again(second)) {
        assertThat(thief.session).isZero();
        assertThat(moved.session).isEqualTo(client.session);
      }
    }
  }

  @Test
  void aStoredSessionWithAPlainPasswordResumes() throws Exception {
    Value password = Value.of("0123456789abcdef");
    Value opening = new Batch(7, 0, List.of(new Command.Open(password, 600_000, 0))).encode();
    replicas.get(2).append(Fragment.split(3, 0, opening, 1_000).get(0)).join();
    InetSocketAddress first = serve(1);
    try (WireClient fresh = WireClient.open(first);
        WireClient stored = WireClient.resume(serve(2), 1, password)) {
      assertThat(verifier(fresh)).isEqualTo(Session.hash(fresh.password));
      assertThat(stored.session).isEqualTo(1);
    }
  }
}
