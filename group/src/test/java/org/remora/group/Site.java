package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Seeds;

/** Simulated machines, for tests that handle group files and stores as an operator does. */
final class Site {
  /** The limit of each wait, in simulated time. */
  static final Duration LIMIT = Duration.ofSeconds(10);

  final SimCluster cluster;

  Site(long seed) {
    cluster = new SimCluster(seed);
  }

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("remora.test.runs", 2)).map(run -> Seeds.SEED + run);
  }

  Path path(int machine, String name) {
    return cluster.machine(machine).disk().path("/" + name);
  }

  /** Copies a directory, also to another machine. */
  static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.getParent());
    try (Stream<Path> all = Files.walk(from)) {
      for (Path each : all.toList()) {
        Path target = to.resolve(from.relativize(each).toString());
        if (Files.isDirectory(each)) {
          Files.createDirectories(target);
        } else {
          Files.write(target, Files.readAllBytes(each));
        }
      }
    }
  }

  Endpoint address(int machine, int port) {
    return Endpoint.tcp(cluster.machine(machine).host(), port);
  }

  /** Describes a group with member N on machine N. */
  GroupBuilder group(int members) {
    GroupBuilder group = Group.builder().key(new byte[32]);
    for (int n = 1; n <= members; n++) {
      group.member(address(n, 7200), address(n, 7100));
    }
    return group;
  }

  /** Starts a member that counts its commands. */
  Member start(GroupBuilder group, int number) throws IOException {
    return start(group.build(path(number, "").getFileSystem()).member(number));
  }

  Member start(MemberStarter starter) throws IOException {
    return cluster.machine(starter.number()).run(() -> starter.start(new Sum()));
  }

  void await(String what, Callable<Boolean> condition) throws Exception {
    Duration end = cluster.elapsed().plus(LIMIT);
    while (!condition.call()) {
      assertThat(cluster.elapsed()).as("waiting for " + what).isLessThan(end);
      cluster.runFor(Duration.ofMillis(10));
    }
  }

  /** Waits until the leader reports that each replica and memory has everything. */
  void awaitWhole(List<Member> members) throws Exception {
    await(
        "a whole group",
        () -> {
          for (Member member : members) {
            if (status(member).mayRestartNext()) {
              return true;
            }
          }
          return false;
        });
  }

  static <T> T get(Future<T> ofMember) throws Exception {
    return ofMember.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Appends commands one after another, and returns the last count. */
  static int add(Member member, int commands) throws Exception {
    int count = 0;
    for (int i = 0; i < commands; i++) {
      count = Integer.parseInt(get(member.log().append(Value.EMPTY)).asText());
    }
    return count;
  }

  static int count(Member member) throws Exception {
    return Integer.parseInt(get(member.log().read(Value.EMPTY)).asText());
  }

  static Replica replica(Member member) {
    return (Replica) member.log();
  }

  static ReplicaStatus status(Member member) throws Exception {
    return get(replica(member).status());
  }
}
