package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.remora.group.Site.add;
import static org.remora.group.Site.count;
import static org.remora.group.Site.get;
import static org.remora.group.Site.replica;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.LossReport;
import org.remora.group.config.StoreReport;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;

/**
 * Two of three machines lose their disks. The memory of the third has the last commands, but its
 * replica's store lacks them. The ring holds the whole log, or begins after that store's end.
 */
@Search
@ParameterizedClass(name = "seed {0}, ring {1}")
@MethodSource("runs")
@OneThread
class AcceptedLossTest {
  private static final int STORED = 5;
  private static final int ANSWERED = 25;

  private final Site site;
  private final int ring;
  private final List<Member> members = new ArrayList<>();

  AcceptedLossTest(long seed, int ring) {
    site = new Site(seed);
    this.ring = ring;
  }

  static Stream<Arguments> runs() {
    return Site.seeds().boxed().flatMap(seed -> Stream.of(arguments(seed, 8), arguments(seed, 64)));
  }

  @OneThread
  @AfterEach
  void stopAll() {
    members.forEach(Member::close);
    members.clear();
  }

  private Group group(int number) {
    Path data = site.path(number, "data");
    return site.group(3)
        .set("log.ring", ring)
        .set("log.window", 2)
        .directory(data)
        .build(data.getFileSystem());
  }

  private void loseDisksExcept(int survivor) throws Exception {
    for (int n = 1; n <= 3; n++) {
      members.add(site.start(group(n).member(n)));
    }
    Member other = members.get(survivor % 3);
    add(other, STORED);
    site.cluster.runFor(Duration.ofSeconds(2));
    site.cluster
        .machine(survivor)
        .onDisk((operation, path) -> {
          if (operation == SimDisk.Operation.WRITE && path.toString().contains("/replica")) {
            throw new IOException("No space left on device");
          }
        });
    add(other, ANSWERED - STORED);
    site.cluster.runFor(Duration.ofMillis(100));
    members.clear();
    for (int n = 1; n <= 3; n++) {
      site.cluster.machine(n).kill();
      site.cluster.machine(n).onDisk((operation, path) -> {});
      if (n != survivor) {
        Files.move(site.path(n, "data"), site.path(n, "lost"));
      }
    }
  }

  private void acceptLoss(int survivor) throws Exception {
    site.cluster.runFor(Duration.ofSeconds(3));
    LossReport report = get(replica(members.get(survivor - 1)).loss());
    assertThat(report.loss()).isIn(LossReport.Loss.MEMORIES, LossReport.Loss.ENTRIES);
    members.forEach(member -> replica(member).acceptLoss(report.newest()));
  }

  /** An empty replica may find the first entry, which names memories that are gone. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theLogGoesOn(int survivor) throws Exception {
    loseDisksExcept(survivor);
    for (int n = 1; n <= 3; n++) {
      members.add(site.start(group(n).member(n)));
    }
    acceptLoss(survivor);
    int count = add(members.get(0), 1);
    assertThat(count).isGreaterThan(STORED);
    for (Member member : members) {
      assertThat(count(member)).isEqualTo(count);
    }
    stopAll();
    for (int n = 1; n <= 3; n++) {
      assertThat(StoreReport.of(site.path(n, "data/member-" + n + "/replica")).keptAside())
          .isEmpty();
    }
  }

  /** The entries in that memory say of each other that they are decided. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aMemoryThatReturnsLaterBringsNoLostEntryBack(int survivor) throws Exception {
    loseDisksExcept(survivor);
    for (int n = 1; n <= 3; n++) {
      members.add(site.start(group(n).member(n).withMemory(n != survivor)));
    }
    acceptLoss(survivor);
    assertThat(add(members.get(0), 1)).isEqualTo(STORED + 1);

    var memory = site.cluster.machine(survivor).run(() -> group(survivor).startMemory(survivor));
    try (memory) {
      site.cluster.runFor(Duration.ofSeconds(5));
      for (int added = 2; added <= ANSWERED; added++) {
        assertThat(add(members.get(added % 3), 1)).isEqualTo(STORED + added);
      }
      for (Member member : members) {
        assertThat(count(member)).isEqualTo(STORED + ANSWERED);
      }
    }
  }
}
