package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.ServiceHost;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Client;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.Member;
import org.remora.group.Service;
import org.remora.group.Subscription;
import org.remora.socket.SocketGuest;
import org.remora.socket.TlsSecurity;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * A typed client of groups that {@code remora init} wrote. It has only the files of a client.
 * {@code -Dremora.test.commands=100000} gives the long form of the test with kills.
 */
@Integration
@Timeout(600)
@Slow
class TypedClientTest {
  private static final Service<Counter> SERVICE =
      Service.of(Counter::new, Next.class).withEvents(Counted.class);

  static final class Counter {
    long count;
  }

  record Counted(long number) {}

  /** Returns the count, which equals its number only if each command came once and in order. */
  record Next(long number) implements Command.InContext<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Context context) {
      context.emit(new Counted(number));
      return ++counter.count;
    }
  }

  /** Runs a member, which writes its number to a file whenever it begins to lead. */
  static final class Program {
    private Program() {}

    public static void main(String[] arguments) throws Exception {
      Path file = Path.of(arguments[0]);
      Member member = Group.read(file).member(Integer.parseInt(arguments[1])).start(SERVICE);
      member.whileLeading(term -> Files.writeString(file.resolveSibling("leader"), arguments[1]));
      new CompletableFuture<Void>().join();
    }
  }

  @TempDir private Path directory;
  @TempDir private Path atClient;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final AtomicLong heard = new AtomicLong();
  private final List<CompletableFuture<Long>> results = new ArrayList<>();
  private Subscription subscription;

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : parts) {
      part.close();
    }
  }

  private <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  private Group init(String options) {
    Ran ran = Ran.remora("init " + options, directory.toString());
    assertThat(ran.code()).as(ran.err()).isZero();
    return Group.read(directory.resolve("group.yaml"));
  }

  private String command(String action) {
    Ran ran = Ran.remora("client --patience 60 " + action, "--group", directory + "/group.yaml");
    assertThat(ran.code()).as(ran.err()).isZero();
    return ran.out();
  }

  private Group copyForClient() throws IOException {
    for (String name :
        List.of(
            "group.yaml",
            "members",
            "keys/client-2.pem",
            "certificates/ca.crt",
            "certificates/client.crt",
            "certificates/client.key")) {
      if (Files.exists(directory.resolve(name))) {
        Files.createDirectories(atClient.resolve(name).getParent());
        Files.copy(directory.resolve(name), atClient.resolve(name));
      }
    }
    return Group.read(atClient.resolve("group.yaml"));
  }

  private Client<Counter> subscribedClient() throws IOException {
    if (Files.exists(directory.resolve("group.key"))) {
      Files.writeString(atClient.resolve("client.token"), command("token"));
    }
    Client<Counter> client = own(copyForClient().client(SERVICE, 2));
    subscription =
        client.subscribe(
            Counted.class,
            0,
            (at, event) ->
                assertThat(event.number()).isEqualTo(at).isEqualTo(heard.incrementAndGet()));
    return client.withTimeout(Duration.ofMinutes(5));
  }

  private void submit(Client<Counter> client, int count) {
    for (int i = 0; i < count; i++) {
      results.add(client.submit(new Next(results.size() + 1)));
    }
  }

  private void assertEachCameOnceAndInOrder(Client<Counter> client) throws Exception {
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i).get()).isEqualTo(i + 1);
    }
    await("all events").until(() -> heard.get() == results.size() || subscription.ended().isDone());
    subscription.close();
    subscription.ended().get();
    assertThat(client.lastEvent().get()).isEqualTo(results.size()).isEqualTo(heard.get());
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--byzantine --members 4 --clients 2"})
  void commandsAndEventsSurviveKillsOfLeadersAndOfEverything(String options) throws Exception {
    Group group = init(options);
    int commands = Integer.getInteger("remora.test.commands", 4_000);
    int kills = Math.max(2, commands / 25_000);
    List<String> names =
        IntStream.rangeClosed(1, group.replicas().size()).mapToObj(String::valueOf).toList();
    Cluster cluster = own(new Cluster(directory));
    List<String> logging = List.of("-Dorg.slf4j.simpleLogger.defaultLogLevel=info");
    for (String name : names) {
      List<String> arguments = List.of(group.file().toString(), name);
      cluster.start(name, Processes.java(logging, Program.class.getName(), arguments));
    }
    Client<Counter> client = subscribedClient();
    Path leader = directory.resolve("leader");
    for (int kill = 1; kill <= kills; kill++) {
      submit(client, commands / kills);
      results.get(results.size() - commands / kills * 3 / 4).get();
      await("a leader").until(() -> Files.exists(leader) && Files.size(leader) > 0);
      List<String> victims = kill % 2 == 0 ? names : List.of(Files.readString(leader));
      cluster.kill(victims.toArray(String[]::new));
      long open = results.stream().filter(result -> !result.isDone()).count();
      System.out.printf(
          "%s: killed %s with %d commands unanswered%n",
          LocalTime.now(ZoneOffset.UTC), victims, open);
      if (victims.size() == 1) {
        results.get(results.size() - 1).get();
      }
      for (String name : victims) {
        cluster.restart(name);
      }
    }
    assertEachCameOnceAndInOrder(client);
    cluster.assertAllRun();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--tls"})
  void aClientWorksBesideTheAdminPort(String options) throws Exception {
    Group group = init(options);
    for (int n = 1; n <= 3; n++) {
      own(ServiceHost.start(group.member(n), SERVICE));
    }
    Client<Counter> client = subscribedClient();
    submit(client, 100);
    assertEachCameOnceAndInOrder(client);
    command("status --wait-ready");
  }

  @Test
  void aGroupForRdmaHasAPortForClients() throws Exception {
    Path file = init("--members 1 --transport rdma --cards 127.0.1.1").file();
    own(Group.readAsWritten(file, "tcp").member(1).start(SERVICE));
    Client<Counter> client = subscribedClient();
    submit(client, 100);
    assertEachCameOnceAndInOrder(client);
  }

  @Test
  void theCrashLogTakesNoOtherCertificateThanThatOfItsClients() throws Exception {
    Group group = init("--members 1 --tls");
    own(group.member(1).start(SERVICE));
    var other = TlsSecurity.ofDirectory(directory.resolve("certificates"), "memory-1", new char[0]);
    SocketGuest guest = own(SocketGuest.start(group.replicas(), other, null, false));
    await("the refusal")
        .until(
            () -> CompletableFuture.supplyAsync(guest::troubles, guest::execute).get().toString(),
            troubles -> troubles.contains("refuses the connection"));
  }

  @Test
  void aClientWithoutItsTokenSaysWhatIsMissing() throws Exception {
    Group group = init("--members 1");
    own(group.member(1).start(SERVICE));
    Group copy = copyForClient();
    assertThatThrownBy(() -> copy.client(SERVICE))
        .isInstanceOf(GroupException.class)
        .hasMessageContainingAll("client.token", "remora issue");
    Files.writeString(atClient.resolve("client.token"), "abc");
    assertThatThrownBy(() -> copy.client(SERVICE)).hasMessageContaining("must hold the line");
    Files.writeString(atClient.resolve("client.token"), "a".repeat(64));
    Client<Counter> client = own(copy.client(SERVICE)).withTimeout(Duration.ofSeconds(2));
    assertThatThrownBy(client.submit(new Next(1))::get)
        .hasCauseInstanceOf(Client.DeadlineException.class)
        .hasMessageContaining("has no effect");
  }

  @Test
  void aClientFollowsTheReplacementOfALiarAndEndsWithItsKey() throws Exception {
    Group group = init("--byzantine --clients 2");
    assertThatThrownBy(() -> group.client(SERVICE)).hasMessageContaining("client(service, number)");
    own(ServiceHost.start(group, 3, newest -> newest.startMemory(3)));
    own(ServiceHost.start(group.member(1), SERVICE));
    own(ServiceHost.start(group.member(2), SERVICE));
    own(
        ServiceHost.start(
            group.member(3).withMemory(false).liar("lies-to-clients", in -> SERVICE.machine()),
            SERVICE));
    Client<Counter> client = subscribedClient();
    Path key = directory.resolve("elsewhere.pub");
    KeyFiles.save(PrivateKey.generate().publicKey(), key);
    submit(client, 100);
    results.get(0).get();
    try (var learner = group.learner(1).start(SERVICE)) {
      CompletableFuture<Counted> first = new CompletableFuture<>();
      learner.subscribe(Counted.class, 0, (at, event) -> first.complete(event));
      assertThat(first.get()).isEqualTo(new Counted(1));
    }
    var replaced = CompletableFuture.runAsync(() -> command("replace-replica 3 --key " + key));
    while (!replaced.isDone()) {
      submit(client, 100);
      results.get(results.size() - 100).get();
    }
    replaced.get();
    submit(client, 100);
    assertEachCameOnceAndInOrder(client);
    assertThat(atClient.resolve("successions")).isNotEmptyDirectory();

    command("remove-client 2");
    assertThatThrownBy(client.submit(new Next(0))::get)
        .hasCauseInstanceOf(ClosedReplicaException.class)
        .hasMessageContaining("this key is not that of client 2");
  }
}
