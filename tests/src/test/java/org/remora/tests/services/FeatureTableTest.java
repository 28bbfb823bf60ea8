package org.remora.tests.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.admin.Backup;
import org.remora.admin.ServiceHost;
import org.remora.apps.Main;
import org.remora.apps.group.LearnerFile;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Request;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.migrate.Migration;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.group.Client;
import org.remora.group.DecisionTable;
import org.remora.group.Decisions;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.Replicated;
import org.remora.group.StateLimit;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.NoteSignatures;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Runs each "yes" of the manual's table of features on both logs, in groups from {@code init}. */
@Integration
@Timeout(240)
@Slow
class FeatureTableTest {
  private static final Path PAGE =
      Path.of(System.getProperty("build.root"), "docs/log/features.md");

  /** The commands that a session sends at once. */
  private static final int BATCH = 25;

  @TempDir private Path directory;
  private ServiceKind service;
  private String options;

  static Stream<Arguments> columns() throws IOException {
    List<List<String>> rows =
        Files.readAllLines(PAGE).stream()
            .filter(line -> line.startsWith("| "))
            .map(line -> List.of(line.substring(2, line.length() - 2).split(" \\| ", -1)))
            .toList();
    List<Arguments> columns = new ArrayList<>();
    for (int column = 1; column < rows.get(0).size(); column++) {
      int at = column;
      List<String> features =
          rows.stream()
              .filter(row -> row.get(at).startsWith("yes"))
              .map(row -> row.get(0).replaceAll("\\[|]\\(.*?\\)", ""))
              .toList();
      columns.add(Arguments.of(rows.get(0).get(at), "--members 3", features));
      columns.add(Arguments.of(rows.get(0).get(at), "--byzantine --members 4", features));
    }
    return columns.stream();
  }

  @AfterEach
  void stop() throws Exception {
    service.close();
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("columns")
  void eachFeatureWorks(String kind, String layout, List<String> features) throws Exception {
    service = ServiceKind.of(kind);
    options = layout + service.options();
    service.start(init("first"), false);
    assertThat(features).isNotEmpty();
    for (String feature : features) {
      switch (feature) {
        case "state limit" -> theStateIsLimited();
        case "bounded results" -> theResultsAreBounded();
        case "replicas are compared" -> aReplicaThatDiffersStops();
        case "backup and restore" -> aBackupFillsANewGroup();
        case "versions" -> theStateIsMigrated();
        case "time, timers and events" -> aTimerEmitsAnEvent();
        case "typed clients" -> aClientIsServed();
        case "decisions" -> aDecisionIsFinal();
        default -> throw new AssertionError("no test of " + feature);
      }
    }
  }

  private static String remora(int code, String command) {
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed, true);
    assertThat(Main.run(out, out, command.split(" ", -1))).as("%s", printed).isEqualTo(code);
    return printed.toString();
  }

  private String client(int code, String action) {
    return remora(code, "client --patience 60 --group " + service.file + " " + action);
  }

  private Path init(String name) throws IOException {
    remora(0, "init " + directory.resolve(name) + " " + options);
    Path file = directory.resolve(name).resolve("group.yaml");
    String text =
        Files.readString(file)
            .replaceAll("state-limit:.*", "state-limit: 2MiB")
            .replace("\nbyzantine:\n", "\nbyzantine:\n  checkpoint-entries: 16\n");
    return Files.writeString(file, text);
  }

  private StateLimit limit() {
    StateLimit limit = service.members.get(1).stateLimit().orElseThrow();
    await("the limit").until(() -> limit.bytes().isPresent());
    return limit;
  }

  private void theStateIsLimited() throws Exception {
    assertThat(limit().bytes()).hasValue(2 << 20);
    int boxes = 0;
    while (service.put("box" + boxes)) {
      assertThat(++boxes).isLessThan(130);
    }
    assertThat(boxes).isGreaterThan(20);
    assertThat(service.has("box" + boxes)).isFalse();
    for (int box = 10; box < boxes; box++) {
      service.remove("box" + box);
    }
    await("room").until(() -> service.put("after"));
    assertThat(client(0, "status")).contains("\"stateLimitBytes\":2097152");
  }

  /** Clients leave 10 MB of results unconfirmed, which exceeds the budget of either log. */
  private void theResultsAreBounded() throws Exception {
    Value command = service.commandThatReturns("box0").orElse(null);
    if (command == null) {
      // Only the servers have sessions in the log, and their next commands confirm the results.
      String key = "k".repeat(1_000); // The answer repeats it.
      for (int i = 0; i < 10; i++) {
        assertThat(service.put(key)).isTrue();
        assertThat(keptResultBytes()).isLessThan(3L * key.length());
        service.remove(key);
      }
      return;
    }
    for (int session = 1; session <= 5; session++) {
      var send =
          service.group.toleratesLies() ? signedSession(session, command) : crashSession(command);
      for (int last = BATCH; last <= 100; last += BATCH) {
        assertThat(send.apply(last).get().length()).isGreaterThanOrEqualTo(ServiceKind.BOX.length);
      }
    }
    // The crash log spares the newest session, so another one follows.
    service.remove("after");
    assertThat(keptResultBytes()).isBetween(1L << 20, 8L << 20);
  }

  private IntFunction<CompletableFuture<Value>> crashSession(Value command) throws Exception {
    var sessions = service.members.get(1).log().feature(ClientSessions.class).orElseThrow();
    long session = sessions.openSession().get().id();
    return last ->
        IntStream.rangeClosed(last - BATCH + 1, last)
            .mapToObj(number -> sessions.append(session, number, 1, command))
            .reduce((earlier, later) -> earlier.thenCompose(any -> later))
            .orElseThrow();
  }

  private IntFunction<CompletableFuture<Value>> signedSession(int session, Value command) {
    Member first = service.members.get(1);
    ByzantineGroup keys = ByzantineGroup.of(service.group);
    // The client would confirm its results, so it only signs.
    var client =
        new ByzantineClient(
            keys.log(),
            1,
            keys.ofLearner(1),
            session,
            first.node().clock(),
            (to, request, answer) -> {});
    Proofs proofs = FieldSupport.extraction().fieldValue("proofs", Proofs.class, client);
    Value batch =
        Batch.encode(Collections.nCopies(BATCH, new Operation(Operation.Kind.COMMAND, command)));
    int sender = keys.log().processes() + 1;
    var requests = first.log().feature(SignedRequests.class).orElseThrow();
    return last ->
        requests.answer(
            proofs.sign(new Request(sender, session, last, 0, batch, Value.EMPTY)).encode());
  }

  /** No status has this number. */
  private long keptResultBytes() throws Exception {
    Member first = service.members.get(1);
    String field =
        service.group.toleratesLies()
            ? "core.executor.sessions.budget.bytes"
            : "core.state.sessions.resultBytes";
    first.log().read(Value.BOTTOM).handle((any, thrown) -> true).get();
    return CompletableFuture.supplyAsync(
            () -> FieldSupport.extraction().fieldValue(field, Long.class, first.log()),
            first.node()::execute)
        .get();
  }

  private void aReplicaThatDiffersStops() throws Exception {
    Member third = service.members.get(3);
    third.log().read(Value.BOTTOM).handle((any, thrown) -> true).get();
    Runnable forget =
        CompletableFuture.supplyAsync(() -> service.forgetLater(3), third.node()::execute).get();
    assertThat(service.put("forgotten")).isTrue();
    third.log().read(Value.BOTTOM).handle((any, thrown) -> true).get();
    CompletableFuture.runAsync(forget, third.node()::execute).get();
    await("the stop of replica 3")
        .within(ServiceKind.WAIT)
        .until(() -> {
          if (service.group.toleratesLies()) { // It compares at checkpoints.
            assertThat(service.put("checkpoint")).isTrue();
            service.remove("checkpoint");
          }
          return third.failure().isPresent();
        });
    assertThat(third.failure().orElseThrow()).containsPattern("differ|other result|another result");
    assertThat(service.has("forgotten")).isTrue();
  }

  private void aBackupFillsANewGroup() throws Exception {
    Path backup = directory.resolve("backup");
    Path later = directory.resolve("later");
    client(0, "backup " + backup);
    assertThat(service.put("later")).isTrue();
    client(0, "backup " + later);
    service.close();
    service.start(init("second"), false);
    if (service instanceof ServiceKind.Coordination && service.group.toleratesLies()) {
      assertThat(client(2, "restore " + backup)).contains("--learner NAME --restore");
      restoreAtALearner(backup);
    } else {
      if (service.group.toleratesLies()) {
        aRestoreNeedsTheAdministrator();
      }
      client(0, "restore " + backup);
      client(0, "restore " + backup);
      assertThat(client(2, "restore " + later)).containsPattern("other data|already has data");
    }
    assertThat(service.has("box9") && service.has("forgotten")).isTrue();
    assertThat(service.has("later")).isFalse();
  }

  private void aRestoreNeedsTheAdministrator() throws Exception {
    Group group = service.group;
    String file = "0".repeat(64) + "-1";
    // The last argument lets the client take one replica's answer.
    var admin = new AdminClient(group.admins(), 1, ServiceKind.WAIT, Access.ofClient(group), false);
    for (int replica = 0; replica <= 2; replica++) {
      String signature =
          replica == 0 ? "" : NoteSignatures.signRestore(group, file + " at replica " + replica);
      var answer =
          admin.send(
              "PUT",
              "/restore/" + file + "?offset=0",
              new byte[2],
              Map.of("Remora-Signature", signature),
              code -> code != 503);
      assertThat(answer.code())
          .as("a piece that is too long, signed for replica %d", replica)
          .isEqualTo(answer.replica() == replica ? 400 : 403);
    }
  }

  private void restoreAtALearner(Path backup) throws Exception {
    client(0, "allow app super");
    LearnerFile learner = LearnerFile.read(service.file, "app");
    try (ServiceHost host = ServiceKind.Coordination.server().start(service.group, learner)) {
      Migration.ofBackup(backup, Backup::read)
          .run(host.awaitReady(ServiceKind.WAIT).log(), CoordinationSettings.DEFAULT);
    }
  }

  private void theStateIsMigrated() throws Exception {
    service.close();
    service.start(service.file, true);
    await("the migration").until(() -> service.has("migrated"));
    assertThat(service.has("box9")).isTrue();
  }

  private void aTimerEmitsAnEvent() throws Exception {
    var member = ((ServiceKind.Typed) service).first();
    BlockingQueue<Shelf.Removed> events = new LinkedBlockingQueue<>();
    service.own(
        member.subscribe(
            Shelf.Removed.class, member.lastEvent().get(), (at, event) -> events.add(event)));
    member.submit(new Shelf.RemoveLater("box9")).get();
    assertThat(events.poll(1, TimeUnit.MINUTES)).isEqualTo(new Shelf.Removed("box9"));
    assertThat(service.has("box9")).isFalse();
  }

  private void aClientIsServed() throws Exception {
    if (service instanceof ServiceKind.Typed typed) {
      Client<Shelf> client = typed.client();
      client.submit(new Shelf.Put("client", new byte[] {'c'})).get();
      assertThat(client.read(new Shelf.Has("box8")).get()).isTrue();
      if (service instanceof ServiceKind.InDatabase) {
        assertThatThrownBy(() -> propose("owner", "client"))
            .hasMessageContaining("a DatabaseService has none");
      }
    } else {
      propose("client", "c");
    }
    assertThat(service.has("client")).isTrue();
  }

  /** The client of the decisions alone also fits a service that has more. */
  private String propose(String name, String text) throws Exception {
    try (Client<DecisionTable> client = service.group.client(Decisions.SERVICE, 1)) {
      return client.submit(new DecisionTable.Propose(name, Value.of(text))).get().text();
    }
  }

  private void aDecisionIsFinal() throws Exception {
    Decisions second = ((Replicated<?>) service.members.get(2)).decisions();
    assertThat(second.propose("owner", "second").get().text()).isEqualTo("second");
    assertThat(propose("owner", "client")).isEqualTo("second");
  }
}
