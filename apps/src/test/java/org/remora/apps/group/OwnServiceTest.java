package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.AdminServer;
import org.remora.admin.ServiceHost;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.log.FaultStatus;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.Host;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** A user's own service on the Byzantine log, administered with the command. */
@Integration
@Timeout(240)
class OwnServiceTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Service<Sum> SUM = Service.of(Sum::new, Add.class);

  static final class Sum {
    long total;
  }

  record Add(long amount) implements Command<Sum, Long> {
    @Override
    public Long applyTo(Sum state) {
      state.total += amount;
      return state.total;
    }
  }

  private static long add(ServiceHost host, long amount) throws Exception {
    return Replicated.of(host.awaitReady(WAIT), SUM).submit(new Add(amount)).get();
  }

  @TempDir private Path directory;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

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

  private Group init(UnaryOperator<String> edit) throws IOException {
    assertThat(Ran.remora("init --byzantine --clients 2", directory.toString()).code()).isZero();
    Path file = directory.resolve("group.yaml");
    return Group.read(Files.writeString(file, edit.apply(Files.readString(file))));
  }

  private Group named() throws IOException {
    return init(text ->
        text.replace("service: store", "service: sums")
            .replace("clients:", "admin:")
            .replace("byzantine:", "byzantine:\n  checkpoint-entries: 16"));
  }

  private static boolean usesAllMemories(ServiceHost host) throws Exception {
    FaultStatus.Report now =
        host.awaitReady(WAIT).log().feature(FaultStatus.class).orElseThrow().report().get();
    return now.summary().health().serves()
        && now.silentMemories().isEmpty()
        && now.emptiedMemories().isEmpty();
  }

  private String client(String action) {
    Ran ran = Ran.remora("client --patience 60 " + action, "--group", directory + "/group.yaml");
    assertThat(ran.code()).as(ran.err()).isZero();
    return ran.out();
  }

  @Test
  void theAdminPortOfAMemberTakesSignedRequests() throws Exception {
    Group group = init(text -> text);
    for (int n = 1; n <= 3; n++) {
      own(AdminServer.start(own(group.member(n).start(SUM))));
    }
    client("status --wait-ready");
    assertThat(client("clients")).hasLineCount(2);
  }

  @Test
  @Slow
  void replicasMemoriesAndALearnerFollowTheReplacementOfALiar() throws Exception {
    Group group = named();
    ServiceHost first = own(ServiceHost.start(group, 1, newest -> newest.startMemory(1)));
    Host late = own(group.startMemory(3));
    ServiceHost one = own(ServiceHost.start(group.member(1).withMemory(false), SUM));
    ServiceHost two = own(ServiceHost.start(group.member(2), SUM));
    ServiceHost liar =
        own(
            ServiceHost.start(
                group.member(3).withMemory(false).liar("lies-to-clients", in -> SUM.machine()),
                SUM));
    ServiceHost learner = own(ServiceHost.start(group.learner(2), "app", in -> SUM.machine()));
    assertThat(add(learner, 5)).isEqualTo(5);
    SignedRequests answers =
        liar.awaitReady(WAIT).log().feature(SignedRequests.class).orElseThrow();
    assertThat(answers.answer(Value.of("anything")).get().asText()).contains("a lie");
    assertThat(group.storeOf(3)).isNotEmptyDirectory();

    Path elsewhere = directory.resolve("elsewhere.pub");
    KeyFiles.save(PrivateKey.generate().publicKey(), elsewhere);
    client("replace-replica 3 --key " + elsewhere);
    liar.ended().get();
    assertThat(add(one, 1)).isEqualTo(6);
    assertThat(add(learner, 1)).isEqualTo(7);

    // Memory 3 has refused the successor's replicas. They must use it once it has followed.
    late.close();

    own(ServiceHost.start(group, 3, newest -> newest.startMemory(3)));
    // An operator also waits for this, before another memory may stop.
    while (!usesAllMemories(one) || !usesAllMemories(two)) {
      add(two, 0);
    }
    first.close();
    assertThat(add(two, 1)).isEqualTo(8);
  }

  @Test
  void theCommandRunsOnlyItsOwnServices() throws IOException {
    Group group = named();
    for (Ran ran :
        List.of(
            Ran.remora("up", directory.toString()),
            Ran.remora("replica --number 1 --group", group.file().toString()))) {
      assertThat(ran.err())
          .contains("must be store, coordination or ordering, not sums")
          .hasLineCount(1);
      assertThat(ran.code()).isEqualTo(2);
    }
    assertThatThrownBy(() -> group.member(1).liar("fibs", in -> SUM.machine()).start(SUM))
        .isInstanceOf(GroupException.class)
        .hasMessageEndingWith("not fibs");
  }

  @Test
  void anotherAdminPortLeavesTheSignedRoutesWhereTheAdministratorCalls() throws Exception {
    Ran.remora("init --byzantine --service coordination", directory.toString());
    for (int n = 1; n <= 2; n++) {
      String line = "coordination --with-memory --transport tcp --admin 0 --number " + n;
      Thread replica = new Thread(() -> Ran.remora(line, "--group", directory + "/group.yaml"));
      replica.start();
      own(() -> {
        replica.interrupt();
        replica.join();
      });
    }
    assertThat(client("servers")).contains("replica-1");
  }
}
