package org.remora.group;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.LossRecovery;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.Replica;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;

/** Members that start with damaged or incomplete stores. */
@Integration
class DamageTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final String FIRST_RECORDS = "records-0000000000000000001";

  static final class Counter {
    long count;
  }

  record Add() implements Command<Counter, Long> {
    @Override
    public Long applyTo(Counter counter) {
      return ++counter.count;
    }
  }

  private static final Service<Counter> COUNTER = Service.of(Counter::new, Add.class);

  @TempDir Path folder;
  private final List<Member> started = new ArrayList<>();

  @AfterEach
  void end() {
    started.forEach(Member::close);
  }

  private GroupBuilder group(int members) {
    GroupBuilder group =
        Group.builder().key(new byte[32]).set("log.ring", 64).set("log.window", 16);
    for (int n = 1; n <= members; n++) {
      group.member(Endpoint.unix(folder.resolve("p" + n)), Endpoint.unix(folder.resolve("m" + n)));
    }
    return group;
  }

  private Replicated<Counter> start(Group group, int number) throws IOException {
    Replicated<Counter> member = group.member(number).withMemory(true).start(COUNTER);
    started.add(member);
    return member;
  }

  private static long add(Replicated<Counter> member, int times) throws Exception {
    member.awaitReady(LONG);
    long count = 0;
    for (int i = 0; i < times; i++) {
      count = member.submit(new Add()).get(60, SECONDS);
    }
    return count;
  }

  private static byte[] flip(Path file, int at) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[at] ^= 1;
    Files.write(file, bytes);
    return bytes;
  }

  /** Waits until the member says that the log is blocked, and fails if it serves instead. */
  private static LossReport awaitLoss(Member member) throws Exception {
    LossRecovery recovery = member.log().feature(LossRecovery.class).orElseThrow();
    while (true) {
      assertThat(member.log().summary().get(60, SECONDS).leads()).as("it serves").isFalse();
      LossReport report = recovery.loss().get(60, SECONDS);
      if (report.loss() == LossReport.Loss.MEMORIES || report.loss() == LossReport.Loss.LOG) {
        return report;
      }
      Thread.sleep(10);
    }
  }

  @Test
  void bothStoresOfAMemberAreRepairedFromTheOthersAndKept() throws Exception {
    Group group = group(3).directory(folder).build();
    List<Replicated<Counter>> members = List.of(start(group, 1), start(group, 2), start(group, 3));
    add(members.get(2), 150); // more than the memories keep
    members.get(2).close();
    Path own = folder.resolve("member-3");
    byte[] records = flip(own.resolve("replica").resolve(FIRST_RECORDS), 200);
    byte[] journal = flip(own.resolve("memory"), 200);

    Replicated<Counter> third = start(group, 3);
    assertThat(add(third, 1)).isEqualTo(151);
    while (!isAllWell(List.of(members.get(0), members.get(1), third))) {
      Thread.sleep(10);
    }
    members.get(0).close();
    assertThat(add(third, 1)).as("with the memories 2 and 3").isEqualTo(152);
    assertThat(own.resolve("replica/damaged-1." + FIRST_RECORDS)).hasBinaryContent(records);
    assertThat(own.resolve("memory.damaged-1")).hasBinaryContent(journal);
  }

  private static boolean isAllWell(List<Member> members) throws Exception {
    for (Member member : members) {
      if (((Replica) member.log()).status().get(60, SECONDS).mayRestartNext()) {
        return true;
      }
    }
    return false;
  }

  /** One member, whose memory has no store. It has counted to 3 and was stopped. */
  private Group alone() throws Exception {
    Group group =
        group(1).set("directory", "none").set("replicas.1.store", folder.resolve("store")).build();
    try (Replicated<Counter> member = start(group, 1)) {
      add(member, 3);
    }
    return group;
  }

  @Test
  void aCleanStopDoesNotAcceptALoss() throws Exception {
    Group group = alone();
    Files.delete(folder.resolve("store/closed")); // as after a crash
    try (Member member = start(group, 1)) {
      awaitLoss(member);
    }
    Replicated<Counter> member = start(group, 1);
    member.log().feature(LossRecovery.class).orElseThrow().acceptLoss(awaitLoss(member).newest());
    assertThat(add(member, 1)).isEqualTo(4);
    member.close();
    assertThat(add(start(group, 1), 1)).as("whole again").isEqualTo(5);
  }

  /** An empty log would deny everything that was acknowledged. */
  @Test
  void aReplicaThatDamageHasLeftNothingBeginsNoNewLog() throws Exception {
    Group group = alone();
    flip(folder.resolve("store").resolve(FIRST_RECORDS), 30);
    Files.deleteIfExists(folder.resolve("store/identity")); // as earlier releases left it
    for (int run = 0; run < 2; run++) {
      try (Member member = start(group, 1)) {
        assertThat(awaitLoss(member).loss()).isEqualTo(LossReport.Loss.LOG);
      }
    }
  }
}
