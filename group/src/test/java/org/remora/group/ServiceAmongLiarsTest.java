package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.tests.support.Search;

/** The senders of a typed service on the Byzantine log, and its backup from the stores. */
class ServiceAmongLiarsTest {
  private static final Service<Jobs> GUARDED =
      Jobs.SERVICE.withSenders(
          (sender, command, jobs) -> !(command instanceof Jobs.Edit) || sender.number() == 1);

  @TempDir private Path directory;

  @Test
  void aMemberCannotGiveTheCommandsOfAnother() throws Exception {
    try (var group = TestGroup.of(3, GUARDED).seed(1).byzantine().start()) {
      group.member(2).submit(new Jobs.Submit("a")).get();
      group.member(1).submit(new Jobs.Edit(1, "b")).get();
      assertThatThrownBy(() -> group.member(2).submit(new Jobs.Edit(1, "forged")).get())
          .hasCauseInstanceOf(CommandFailedException.class)
          .hasMessageContaining("does not take this Edit from replica 2");
      assertThat(group.member(3).read(new Jobs.Payload(1)).get()).isEqualTo("b");
    }
  }

  @Test
  void allRulesMustAllowACommandButTheCrashLogAsksNone() {
    StateMachine machine =
        GUARDED.forClientsOnly().withComparator("any", Comparator.naturalOrder()).machine();
    ServiceTest.apply(GUARDED, machine, new Jobs.Submit("a"));
    machine.apply(Origin.client(1), 2, GUARDED.encode(new Jobs.Edit(1, "b")));
    for (Origin other : List.of(Origin.replica(1), Origin.client(2))) {
      assertThatThrownBy(() -> machine.apply(other, 3, GUARDED.encode(new Jobs.Edit(1, "c"))))
          .isInstanceOf(SecurityException.class);
    }
    assertThat(ServiceTest.ask(GUARDED, machine, new Jobs.Payload(1))).isEqualTo("b");
  }

  @Search
  @Test
  void aBackupFromTheStoresFoundsANewGroup() throws Exception {
    Group file;
    try (var group =
        TestGroup.of(3, GUARDED).byzantine().directory(directory.resolve("old")).start()) {
      for (int i = 1; i <= 43; i++) {
        group.member(2).submit(new Jobs.Submit("job " + i)).get();
      }
      group.member(3).read(new Jobs.Waiting()).get();
      group.member(1).read(new Jobs.Waiting()).get();
      file = group.any().group();
    }
    Map<Path, String> before = contents();
    assertThat(before.keySet()).anyMatch(path -> path.toString().contains("snapshot-"));
    Path backup = directory.resolve("backup");
    try (OutputStream out = Files.newOutputStream(backup)) {
      OfflineBackup made = OfflineBackup.write(file, GUARDED.machine(), List.of(), out);
      assertThat(made.unread()).as("%s", made).isZero();
    }
    assertThat(contents()).isEqualTo(before);

    var other = TestGroup.of(3, ServiceTest.First.SERVICE).seed(1).byzantine().restoreFrom(backup);
    assertThatThrownBy(() -> other.start().close())
        .hasMessageContaining("is not a backup of this service");
    try (var group = TestGroup.of(3, GUARDED).seed(1).byzantine().restoreFrom(backup).start()) {
      assertThat(group.any().submit(new Jobs.Submit("next")).get()).isEqualTo(44);
      group.restartAll();
      assertThat(group.any().read(new Jobs.Waiting()).get()).hasSize(44);
    }
  }

  @Search
  @Test
  void aLearnerFollowsTheSwitchAndOneThatStartsLaterHasItsState() throws Exception {
    try (var group = TestGroup.of(3, Tills.One.SERVICE).byzantine().productionSizes().start()) {
      LearnerStarter starter = group.any().group().learner(1);
      try (var learner = starter.start(Tills.Two.SERVICE)) {
        assertThat(learner.submit(new Tills.Two.Add(-1)).get().sum()).isEqualTo(-1);
        group.upgradeAll(Tills.Two.SERVICE);
        assertThat(learner.submit(new Tills.Two.Bonus()).get()).isEqualTo(999);
        assertThatThrownBy(learner.submit(new Tills.Two.Add(-1))::get)
            .hasCauseInstanceOf(Tills.Two.Negative.class);
      }
      try (var learner = starter.start(Tills.Two.SERVICE)) {
        assertThat(learner.read(new Tills.Two.Adds()).get()).isOne();
      }
    }
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> found = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory.resolve("old"))) {
      for (Path file : files.toList()) {
        found.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
    }
    return found;
  }
}
