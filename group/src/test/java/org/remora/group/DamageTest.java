package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.group.Site.add;
import static org.remora.group.Site.get;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/** Members that start with damaged or incomplete stores. */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource("org.remora.group.Site#seeds")
@OneThread
class DamageTest {

  private static final String FIRST_RECORDS = "records-0000000000000000001";

  private final Site site;

  DamageTest(long seed) {
    site = new Site(seed);
  }

  private GroupBuilder group(int members) {
    return site.group(members).set("log.ring", 64).set("log.window", 16);
  }

  private static byte[] flip(Path file, int at) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[at] ^= 1;
    Files.write(file, bytes);
    return bytes;
  }

  /** Waits until the member says that the log is blocked, and fails if it serves instead. */
  private LossReport awaitLoss(Member member) throws Exception {
    LossRecovery recovery = member.log().feature(LossRecovery.class).orElseThrow();
    site.await(
        "a loss",
        () -> {
          assertThat(get(member.log().summary()).leads()).as("it serves").isFalse();
          LossReport.Loss loss = get(recovery.loss()).loss();
          return loss == LossReport.Loss.MEMORIES || loss == LossReport.Loss.LOG;
        });
    return get(recovery.loss());
  }

  @Test
  void bothStoresOfAMemberAreRepairedFromTheOthersAndKept() throws Exception {
    GroupBuilder group = group(3);
    List<Member> members =
        List.of(site.start(group, 1), site.start(group, 2), site.start(group, 3));
    add(members.get(2), 150); // more than the memories keep
    members.get(2).close();
    Path own = site.path(3, "data/member-3");
    byte[] records = flip(own.resolve("replica").resolve(FIRST_RECORDS), 200);
    byte[] journal = flip(own.resolve("memory"), 200);

    Member third = site.start(group, 3);
    assertThat(add(third, 1)).isEqualTo(151);
    site.awaitWhole(List.of(members.get(0), members.get(1), third));
    members.get(0).close();
    assertThat(add(third, 1)).as("with the memories 2 and 3").isEqualTo(152);
    assertThat(own.resolve("replica/damaged-1." + FIRST_RECORDS)).hasBinaryContent(records);
    assertThat(own.resolve("memory.damaged-1")).hasBinaryContent(journal);
  }

  /** One member, whose memory has no store. It has counted to 3 and was stopped. */
  private GroupBuilder alone() throws Exception {
    GroupBuilder group = group(1).set("directory", "none").set("replicas.1.store", "/store");
    try (Member member = site.start(group, 1)) {
      add(member, 3);
    }
    return group;
  }

  @Test
  void aCleanStopDoesNotAcceptALoss() throws Exception {
    GroupBuilder group = alone();
    Files.delete(site.path(1, "store/closed")); // as after a crash
    try (Member member = site.start(group, 1)) {
      awaitLoss(member);
    }
    Member member = site.start(group, 1);
    member.log().feature(LossRecovery.class).orElseThrow().acceptLoss(awaitLoss(member).newest());
    assertThat(add(member, 1)).isEqualTo(4);
    member.close();
    assertThat(add(site.start(group, 1), 1)).as("whole again").isEqualTo(5);
  }

  /** An empty log would deny everything that was acknowledged. */
  @Test
  void aReplicaThatDamageHasLeftNothingBeginsNoNewLog() throws Exception {
    GroupBuilder group = alone();
    flip(site.path(1, "store").resolve(FIRST_RECORDS), 30);
    Files.deleteIfExists(site.path(1, "store/identity")); // as earlier releases left it
    for (int run = 0; run < 2; run++) {
      try (Member member = site.start(group, 1)) {
        assertThat(awaitLoss(member).loss()).isEqualTo(LossReport.Loss.LOG);
      }
    }
  }
}
