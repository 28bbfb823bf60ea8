package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.admin.Access;
import org.remora.admin.AdminServer;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.store.StoreServer;
import org.remora.store.byzantine.server.ByzantineStoreServer;

/**
 * A group of {@code init} in this JVM. Each member and client has a folder of its own, with only
 * the files that the commands list for it.
 */
final class SecuredGroup implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Pattern COPY = Pattern.compile("  copy: (.*)");

  /** The operator's folder. */
  final Path home;

  final Map<Integer, Member> members = new TreeMap<>();
  final Map<Integer, AutoCloseable> ports = new TreeMap<>();
  private final Path top;
  private final Start start;

  interface Start {
    Member start(MemberStarter starter) throws IOException;
  }

  /** The members run the store if {@code start} is null. */
  SecuredGroup(Path top, String options, Start start) throws Exception {
    this.top = top;
    this.start = start;
    home = top.resolve("home");
    succeeds("init " + options + " " + home);
    Group group = Group.read(home.resolve("group.yaml"));
    for (int number = 1; number <= group.replicas().size(); number++) {
      install(number);
      start(number);
    }
    for (Member member : members.values()) {
      member.awaitReady(PATIENCE);
    }
  }

  static Ran succeeds(String line) {
    Ran ran = Ran.remora(line);
    assertThat(ran.code()).as("%s: %s%s", line, ran.out(), ran.err()).isZero();
    return ran;
  }

  /** Copies the files of a member from the operator's folder. */
  void install(int number) throws IOException {
    Group group = Group.read(home.resolve("group.yaml"));
    var seat = MachineList.of(group).seats(group).get(number - 1);
    copy("machine-" + number, MachineListFiles.neededBy(group, seat));
  }

  Path folder(int number) {
    return top.resolve("machine-" + number);
  }

  /** Copies those of these files that exist, and returns the group file there. */
  Path copy(String folder, List<String> files) throws IOException {
    for (String file : files) {
      Path copy = top.resolve(folder).resolve(file);
      Files.createDirectories(copy.getParent());
      if (Files.exists(home.resolve(file))) {
        Files.copy(home.resolve(file), copy, StandardCopyOption.REPLACE_EXISTING);
      }
    }
    return top.resolve(folder).resolve("group.yaml");
  }

  void start(int number) throws IOException {
    Group group = Group.read(folder(number).resolve("group.yaml"));
    MemberStarter starter = group.member(number);
    Member member =
        start == null ? starter.start(StoreService.machineOf(group)) : start.start(starter);
    members.put(number, member);
    ports.put(
        number,
        start != null
            ? AdminServer.of(member).listen(group.clients(number).orElseThrow()).start()
            : group.toleratesLies()
                ? ByzantineStoreServer.start(member)
                : StoreServer.start(member));
  }

  void stop(int number) throws Exception {
    ports.remove(number).close();
    members.remove(number).close();
  }

  /** Issues a credential, and returns the group file in its client's folder. */
  Path issue(String name, String options) throws IOException {
    Matcher files = COPY.matcher(succeeds("issue " + home + " " + name + " " + options).out());
    assertThat(files.find()).isTrue();
    copy(name, List.of("keys/client-2.pem"));
    return copy(name, List.of(files.group(1).split(" ")));
  }

  /** A client of the HTTP port of one replica. It keeps its connection. */
  record Caller(Access access, HttpClient http, InetSocketAddress at) {
    static Caller of(Path file, int replica) {
      Group group = Group.read(file);
      Access access = Access.ofClient(group);
      return new Caller(
          access,
          access.connections(replica, PATIENCE).get(replica - 1),
          group.clients(replica).orElseThrow());
    }

    /** The status and the beginning of the body. {@code headers} has names and values in turn. */
    String ask(String line, String... headers) throws InterruptedException {
      String[] words = line.split(" ", -1);
      URI uri = URI.create(access.scheme() + "://127.0.0.1:" + at.getPort() + words[1]);
      HttpRequest.Builder request =
          HttpRequest.newBuilder(uri).method(words[0], HttpRequest.BodyPublishers.noBody());
      access.token().ifPresent(token -> request.header("Authorization", "Bearer " + token));
      for (int i = 0; i < headers.length; i += 2) {
        request.header(headers[i], headers[i + 1]);
      }
      try {
        HttpResponse<InputStream> answer =
            http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
        try (InputStream body = answer.body()) {
          return answer.statusCode()
              + " "
              + new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
      } catch (IOException e) {
        return "no connection: " + e;
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (int number : List.copyOf(members.keySet())) {
      try {
        stop(number);
      } catch (Exception e) {
        throw new IOException(e);
      }
    }
  }
}
