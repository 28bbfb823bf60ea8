package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.coordination.wire.WireClient.Reply;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** Clients that authenticate with a name and a password. */
@Integration
class LoginTest {
  private LocalCoordination service;

  @BeforeEach
  void start() throws IOException {
    service =
        LocalCoordination.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            null,
            Durability.Policy.NONE,
            CoordinationSettings.DEFAULT
                .withSaslUsers(Map.of("alice", "secret", "bob", "other"))
                .withRequiredSchemes(Set.of("sasl", "digest")));
  }

  @AfterEach
  void end() {
    service.close();
  }

  private static Reply send(WireClient client, byte[] token) throws IOException {
    return client.call(Ops.SASL, new RecordWriter().putValue(Value.of(token)));
  }

  /** Logs in, and returns the error of the last step. */
  private static int logIn(WireClient client, String name, String password) throws IOException {
    SaslClient login =
        Sasl.createSaslClient(
            new String[] {"DIGEST-MD5"},
            name,
            "zookeeper",
            "zk-sasl-md5",
            null,
            questions -> {
              for (Callback question : questions) {
                if (question instanceof NameCallback asked) {
                  asked.setName(name);
                } else if (question instanceof PasswordCallback asked) {
                  asked.setPassword(password.toCharArray());
                } else if (question instanceof RealmCallback asked) {
                  asked.setText(asked.getDefaultText());
                }
              }
            });
    Reply challenge = send(client, new byte[0]);
    Reply proof = send(client, login.evaluateChallenge(challenge.record().takeValue().toBytes()));
    if (proof.error() == Errors.OK) {
      login.evaluateChallenge(proof.record().takeValue().toBytes());
      assertThat(login.isComplete()).isTrue();
    }
    return proof.error();
  }

  @Test
  void aUserHasWhatItsNameIsGiven() throws IOException {
    List<Access> alices = List.of(new Access(Access.ALL, new Identity("sasl", "alice")));
    try (WireClient alice = WireClient.open(service.address());
        WireClient bob = WireClient.open(service.address())) {
      assertThat(logIn(alice, "alice", "secret")).isZero();
      assertThat(logIn(bob, "bob", "other")).isZero();
      assertThat(alice.create("/hers", "x", 0, alices).error()).isZero();
      assertThat(alice.get("/hers")).isEqualTo("x");
      assertThat(bob.get("/hers")).isEqualTo("error " + Errors.NO_AUTH);
    }
  }

  @Test
  void aWrongPasswordOrNameEndsTheConnection() throws IOException {
    for (String name : List.of("alice", "mallory")) {
      try (WireClient client = WireClient.open(service.address())) {
        assertThat(logIn(client, name, "guess")).isEqualTo(Errors.AUTH_FAILED);
        assertThat(client.isClosed()).isTrue();
      }
    }
  }

  @Test
  void withoutAProofNothingIsAnswered() throws IOException {
    try (WireClient client = WireClient.open(service.address())) {
      assertThat(client.read(Ops.EXISTS, "/", false).error()).isEqualTo(Errors.AUTH_REQUIRED);
      assertThat(client.isClosed()).isTrue();
    }
  }

  @Test
  void nonsenseIsNoProof() throws IOException {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    for (int i = 0; i < 50; i++) {
      try (WireClient client = WireClient.open(service.address())) {
        send(client, new byte[0]);
        byte[] token = new byte[random.nextInt(100)];
        random.nextBytes(token);
        assertThat(send(client, token).error()).as("seed " + seed).isEqualTo(Errors.AUTH_FAILED);
      }
    }
  }
}
