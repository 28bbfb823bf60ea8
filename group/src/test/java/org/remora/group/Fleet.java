package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStatus;
import org.remora.group.config.MachineList;
import org.remora.group.member.MachineChanges;
import org.remora.memory.ProcessSet;
import org.remora.memory.files.DurableFiles;
import org.remora.sim.cluster.SimMachine;

/** A simulated group whose machines change, with a client that counts throughout. */
final class Fleet {
  static final int CLIENT = 100;

  final Site site;
  final GroupBuilder written;
  final MachineList.Rules rules;
  final SortedMap<Integer, Member> members = new TreeMap<>();

  /** By member: its machine. */
  final Map<Integer, Integer> hosts = new TreeMap<>();

  /** By machine: the list that the operator has copied to it, once. */
  final Map<Integer, String> lists = new TreeMap<>();

  /** By member: the last configuration that it has applied. */
  final Map<Integer, Configuration> configurations = new TreeMap<>();

  Duration longestWait = Duration.ZERO;
  private final Client<Counter> client;
  private final boolean snapshots;
  private int lastHost;
  private long counted;
  private long heard;
  private CompletableFuture<Long> pending;

  Fleet(long seed, int size) throws Exception {
    this(seed, size, MachineList.Rules.KEPT);
  }

  Fleet(long seed, int size, MachineList.Rules rules) throws Exception {
    this.rules = rules;
    site = new Site(seed);
    snapshots = seed % 2 == 0;
    written = site.group(size).set("id", "0000000a").set("log.ring", 16).set("log.window", 4);
    while (lastHost < size) {
      lastHost++;
      hosts.put(lastHost, lastHost);
      start(lastHost);
    }
    client = site.cluster.machine(CLIENT).run(() -> groupOn(CLIENT).client(Counter.SERVICE));
    client.subscribe(Counter.Counted.class, 0, (position, event) -> heard = event.number());
    send();
    awaitWhole();
    longestWait = Duration.ZERO;
  }

  Group groupOn(int host) {
    Group group = written.build(site.path(host, "").getFileSystem());
    return lists.containsKey(host) ? group.withMachines(lists.get(host)) : group;
  }

  SimMachine machine(int number) {
    return site.cluster.machine(hosts.get(number));
  }

  Member startOn(int host, int number) throws IOException {
    MemberStarter starter =
        groupOn(host)
            .member(number)
            .listener(
                new ReplicaListener() {
                  @Override
                  public void configurationChanged(Configuration next) {
                    configurations.put(number, next);
                  }
                });
    Member member =
        site.cluster
            .machine(host)
            .run(() -> (snapshots ? starter.forTests() : starter).start(Counter.SERVICE));
    ((MachineChanges) member.machines()).mutate(rules);
    return member;
  }

  /** Starts a member with empty stores, for a new log. */
  Member refound(int number) throws IOException {
    int host = hosts.get(number);
    MemberStarter starter =
        groupOn(host).member(number).directory(site.path(host, "new")).forRestore();
    return machine(number).run(() -> starter.start(new Sum()));
  }

  /** Starts an old machine, and returns the reason for its refusal or its stop. */
  String awaitRefusal(int host, int number) throws Exception {
    try {
      Member returned = startOn(host, number);
      await("the stop of machine " + number, () -> returned.failure().isPresent());
      return returned.failure().orElseThrow();
    } catch (GroupException refusal) {
      return refusal.getMessage();
    } finally {
      site.cluster.machine(host).kill();
    }
  }

  /** Copies the data of a stopped machine to another. */
  void copyStores(int from, int to) throws IOException {
    try (Stream<Path> files = Files.walk(site.path(from, "data"))) {
      for (Path file : files.toList()) {
        Path copy = site.path(to, file.toString().substring(1));
        if (Files.isDirectory(file)) {
          DurableFiles.createPrivateDirectories(copy);
        } else {
          DurableFiles.force(Files.write(copy, Files.readAllBytes(file)));
        }
      }
    }
  }

  /** Checks that a member still calls each memory that it counts. */
  void checkCalled(int number) {
    Member member = members.get(number);
    ProcessSet removed = ((MachineChanges) member.machines()).machineList().removed();
    assertThat(configurations.get(number).memories().stream().filter(removed::contains))
        .as("removed memories that count")
        .isEmpty();
  }

  void awaitList() throws Exception {
    await(
        "one list", () -> members.keySet().stream().map(n -> at(n).text()).distinct().count() == 1);
  }

  void start(int number) throws IOException {
    members.put(number, startOn(hosts.get(number), number));
  }

  /** A machine that was never used. */
  Location next() {
    return Location.of(site.cluster.machine(++lastHost).host());
  }

  /** Gives a number and a member's list to the last machine of {@link #next}. */
  void install(int number, Machines from) {
    hosts.put(number, lastHost);
    lists.put(lastHost, from.text());
  }

  Machines at(int number) {
    return members.get(number).machines();
  }

  private void send() {
    Duration sentAt = site.cluster.elapsed();
    pending =
        client
            .submit(new Counter.Next(counted + 1))
            .whenComplete(
                (count, failure) ->
                    longestWait =
                        Collections.max(
                            List.of(longestWait, site.cluster.elapsed().minus(sentAt))));
  }

  /** The service refuses a number if an earlier one was lost, or applied twice. */
  private void count() {
    if (pending.isDone()) {
      counted++;
      assertThat(pending.join()).isEqualTo(counted);
      send();
    }
  }

  void await(String what, Callable<Boolean> condition) throws Exception {
    site.await(
        what,
        () -> {
          count();
          return condition.call();
        });
  }

  <T> T get(CompletableFuture<T> change) throws Exception {
    await("a change", change::isDone);
    return change.get();
  }

  void write(int commands) throws Exception {
    long goal = counted + commands;
    await("writes", () -> counted >= goal && heard >= goal);
  }

  void awaitWhole() throws Exception {
    write(2);
    await(
        "a whole group",
        () -> {
          boolean isWhole = false;
          for (Member member : members.values()) {
            assertThat(member.failure()).isEmpty();
            ReplicaStatus status = get(Site.replica(member).status());
            isWhole |=
                status.mayRestartNext()
                    && status.configuration().deciding().size() == members.size();
          }
          return isWhole;
        });
  }

  void replace(int number, int through) throws Exception {
    assertThat(get(at(through).replace(number, next()))).isTrue();
    install(number, at(through));
    start(number);
  }

  int add(int through) throws Exception {
    int number = get(at(through).add(next()));
    install(number, at(through));
    start(number);
    get(at(through).admit(number));
    return number;
  }

  void remove(int number, int through) throws Exception {
    get(at(through).remove(number));
    members.remove(number);
  }
}
