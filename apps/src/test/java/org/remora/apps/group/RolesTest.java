package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.apps.group.SecuredGroup.succeeds;
import static org.remora.tests.support.Await.await;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.AdminServer;
import org.remora.admin.HttpPort;
import org.remora.admin.Route;
import org.remora.apps.Ran;
import org.remora.apps.group.SecuredGroup.Caller;
import org.remora.group.Client;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.group.client.Dispatcher;
import org.remora.group.config.GroupFile;
import org.remora.socket.ClientIdentity.Role;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** What each role of a client may do, with tokens and certificates, on both logs. */
@Integration
class RolesTest {
  private static final Service<Sum> SUM = Service.of(Sum::new, Add.class, Get.class);

  /**
   * The least role of each request. All other requests to a port's routes need an administrator.
   */
  private static final Map<String, Role> LEAST =
      Map.ofEntries(
          Map.entry("GET /health", Role.MONITOR),
          Map.entry("GET /ready", Role.MONITOR),
          Map.entry("GET /status", Role.MONITOR),
          Map.entry("GET /metrics", Role.MONITOR),
          Map.entry("GET /machines", Role.MONITOR),
          Map.entry("GET /summary", Role.MONITOR),
          Map.entry("GET /successions/x", Role.MONITOR),
          Map.entry("POST /requests", Role.READER),
          Map.entry("GET /keys/x", Role.READER),
          Map.entry("GET /keys?prefix=x", Role.READER),
          Map.entry("PUT /keys/x", Role.WRITER),
          Map.entry("DELETE /keys/x", Role.WRITER),
          Map.entry("DELETE /keys?prefix=x", Role.WRITER),
          Map.entry("POST /sessions", Role.WRITER));

  @TempDir private Path top;

  static final class Sum {
    long total;
  }

  record Add(long more) implements Command<Sum, Long> {
    @Override
    public Long applyTo(Sum sum) {
      return sum.total += more;
    }
  }

  record Get() implements Query<Sum, Long> {
    @Override
    public Long answer(Sum sum) {
      return sum.total;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--tls", "--byzantine --members 4"})
  void everyRouteOfTheStoreWithEveryRole(String options) throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, options, null)) {
      checkRoutes(group, options.contains("byzantine"));
    }
  }

  @Test
  void everyRouteOfATypedServiceWithEveryRole() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--members 3", starter -> starter.start(SUM))) {
      checkRoutes(group, false);
    }
  }

  private static void checkRoutes(SecuredGroup group, boolean isSigned) throws Exception {
    Map<Role, Caller> callers = new EnumMap<>(Role.class);
    for (Role role : Role.values()) {
      callers.put(role, Caller.of(group.issue("a-" + role, "--role " + role), 1));
    }
    Path gone = group.issue("gone", "--role administrator");
    Caller connected = Caller.of(gone, 1);
    assertThat(connected.ask("GET /status")).startsWith("200");
    succeeds("revoke " + group.home + " gone --patience 60");
    assertThat(connected.ask("GET /status")).startsWith("403").contains("is revoked");

    Caller revoked = Caller.of(gone, 1);
    List<String> requests = requests(group.ports.get(1));
    assertThat(requests).contains("GET /backup", "POST /revoke/x").hasSizeGreaterThan(15);
    for (String request : requests) {
      // The Byzantine store refuses unsigned requests for keys from every role.
      Role least =
          isSigned && request.contains("/keys")
              ? Role.MONITOR
              : LEAST.getOrDefault(request, Role.ADMINISTRATOR);
      for (Role role : Role.values()) {
        String answer = callers.get(role).ask(request);
        assertThat(answer).as("%s by a %s", request, role).matches("(?s)(?!401)[1-5]\\d\\d .*");
        assertThat(answer.matches("(?s)403 .*lacks the role.*"))
            .as("%s by a %s: %s", request, role, answer)
            .isEqualTo(!role.includes(least));
      }
      if (!request.equals("GET /ready")) {
        assertThat(revoked.ask(request)).as(request).matches("(?s)403 .*revoked.*|no connection.*");
      }
    }
  }

  /** One request for each method of each route that a running port has. */
  private static List<String> requests(Object server) throws ReflectiveOperationException {
    Object admin = server instanceof AdminServer ? server : find(server, AdminServer.class, 0);
    Object port = find(admin, HttpPort.class, 0);
    List<String> all = new ArrayList<>();
    for (String table : List.of("exact", "below")) {
      for (Object each : ((Map<?, ?>) field(port, table)).values()) {
        Route route = (Route) each;
        String path = field(route, "path") + (table.equals("below") ? "/x" : "");
        for (Object method : (List<?>) field(route, "methods")) {
          all.add(method + " " + path + (path.equals("/keys") ? "?prefix=x" : ""));
        }
      }
    }
    return all;
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }

  /** Also looks into the method references that stop a server. */
  private static Object find(Object in, Class<?> type, int depth)
      throws ReflectiveOperationException {
    for (Field field : in.getClass().getDeclaredFields()) {
      Object value = field(in, field.getName());
      if (type.isInstance(value)) {
        return value;
      } else if (value instanceof Runnable && depth == 0) {
        return find(value, type, 1);
      }
    }
    throw new NoSuchFieldException(type + " in " + in);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--tls", "--byzantine --members 4 --clients 2"})
  @Slow
  void aPrefixConfinesAClientOfTheStore(String options) throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, options, null)) {
      String number = options.contains("byzantine") ? " --client 2" : "";
      String admin = "client --patience 60 --group " + group.home.resolve("group.yaml");
      succeeds(admin + " put other/key secret");
      String writer = "client --group " + group.issue("w", "--role writer --prefix ä:+/") + number;
      String reader = "client --group " + group.issue("r", "--role reader --prefix ä:+/") + number;
      succeeds(writer + " --patience 60 put ä:+/1 red");
      succeeds(writer + " --patience 60 cas ä:+/1 red blue");
      assertThat(succeeds(reader + " --patience 60 get ä:+/1").lines()).containsExactly("blue");
      assertThat(succeeds(reader + " --patience 60 list ä:+/").lines()).containsExactly("ä:+/1");

      for (String action : List.of("get other/key", "put ä: red", "list", "delete --prefix ä")) {
        refused(writer + " " + action, "may use only keys that begin with 'ä:+/'");
      }
      refused(reader + " put ä:+/1 green", "lacks the role writer");
      assertThat(succeeds(admin + " get other/key").lines()).containsExactly("secret");
      succeeds(writer + " --patience 60 delete --prefix ä:+/");
    }
  }

  @Test
  void onlyAnAdministratorRestoresAByzantineStore() throws Exception {
    Path backup = top.resolve("backup");
    try (SecuredGroup source = new SecuredGroup(top.resolve("source"), "--members 1", null)) {
      succeeds("client --group " + source.home.resolve("group.yaml") + " put colour red");
      succeeds("client --group " + source.home.resolve("group.yaml") + " backup " + backup);
    }
    try (SecuredGroup group = new SecuredGroup(top, "--byzantine --members 4 --clients 2", null)) {
      String writer = "client --group " + group.issue("w", "--role writer") + " --client 2";
      refused(writer + " restore " + backup, "lacks the role administrator");
      succeeds(
          "client --patience 60 --group "
              + group.home.resolve("group.yaml")
              + " restore "
              + backup);
      assertThat(succeeds(writer + " --patience 60 get colour").lines()).containsExactly("red");
      succeeds("client --patience 60 --group " + group.issue("m", "--role monitor") + " status");
    }
  }

  /** A client of the Byzantine log believes no single refusal, so it asks until its time-out. */
  private static void refused(String line, String why) {
    await(why)
        .until(
            () -> {
              Ran ran = Ran.remora(line.replace("client --group", "client --patience 2 --group"));
              assertThat(ran.code()).as(line).isOne();
              return ran.err();
            },
            said -> said.contains(why));
  }

  @Test
  void aClientWithAPrefixCannotReadTheKeptResultsOfAnotherSession() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--members 1", null)) {
      succeeds("client --group " + group.home.resolve("group.yaml") + " put other secret");
      Caller victim = Caller.of(group.issue("victim", "--role writer"), 1);
      String session = victim.ask("POST /sessions").substring(4).strip();
      String[] headers = {
        "Remora-Session", session, "Remora-Sequence", "1", "Remora-Answered-Below", "1"
      };
      assertThat(victim.ask("PUT /keys/other", headers)).isEqualTo("200 secret");
      Caller confined = Caller.of(group.issue("confined", "--role writer --prefix a/"), 1);
      assertThat(confined.ask("PUT /keys/a/1", headers)).startsWith("410");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--tls", "--byzantine --members 4 --clients 2"})
  @Slow
  void typedClientsHaveRolesToo(String options) throws Exception {
    int number = options.contains("byzantine") ? 2 : 0;
    try (SecuredGroup group = new SecuredGroup(top, options, starter -> starter.start(SUM))) {
      Path monitor = group.issue("m", "--role monitor");
      assertThatThrownBy(() -> client(monitor, number)).hasMessageContaining("the role reader");
      try (Client<Sum> writer = client(group.issue("w", "--role writer"), number)) {
        assertThat(writer.submit(new Add(5)).get()).isEqualTo(5);
        succeeds("revoke " + group.home + " w --patience 60");
        assertThatThrownBy(writer.withTimeout(Duration.ofSeconds(3)).submit(new Add(1))::get)
            .hasCauseInstanceOf(Client.DeadlineException.class);
      }
      Path file = group.issue("r", "--role reader");
      try (Client<Sum> reader = client(file, number)) {
        assertThatThrownBy(reader.submit(new Add(1))::get).hasCauseInstanceOf(GroupException.class);
        // The replicas do not rely on that check.
        Dispatcher unchecked = (Dispatcher) field(reader, "dispatcher");
        var command = unchecked.send(SUM.encode(new Add(1)), true, TimeUnit.SECONDS.toNanos(4));
        assertThatThrownBy(command::get).hasMessageContaining("lacks the role writer");
        assertThat(reader.read(new Get()).get()).isEqualTo(5);
      }
    }
  }

  private static Client<Sum> client(Path file, int number) throws Exception {
    Group group = GroupFile.read(file);
    return number == 0 ? group.client(SUM) : group.client(SUM, number);
  }

  @Test
  void aTokenCannotBeEdited() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--members 1", null)) {
      Path file = group.issue("r", "--role reader --prefix a");
      Path token = file.resolveSibling("clients/r.token");
      String genuine = Files.readString(token);
      assertThat(Caller.of(file, 1).ask("GET /status")).startsWith("200");
      for (String claim : List.of("r.writer.61.", "r.reader..", "s.reader.61.", "r.reader.62.")) {
        Files.writeString(token, genuine.replace("r.reader.61.", claim));
        assertThat(Caller.of(file, 1).ask("GET /status")).as(claim).startsWith("401");
      }
    }
  }
}
