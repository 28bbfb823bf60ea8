package org.remora.group.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.memory.files.IncarnationFile;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Seeds;

/** Whether the memory of a Byzantine group counts as new, with a folder and a volume. */
class MemoryStartTest {
  private final SimDisk disk = new SimDisk(Seeds.SEED);
  private final Path folder = disk.path("/etc");
  private final Path member = disk.path("/volume/member-1");

  /** The incarnation of the journal on the present volume. */
  private long incarnation = 1L << 60;

  private final List<Replacement> changes = new ArrayList<>();

  @BeforeEach
  void writeGroup() throws IOException {
    ByzantineGroup.createKeys(folder, 3, 1, new Random(Seeds.SEED));
    Files.writeString(
        folder.resolve("group.yaml"),
        """
        tls: {stores: .}
        memories: [{listen: "tcp:m:1"}]
        replicas: [{listen: "tcp:p:1"}, {listen: "tcp:p:2"}, {listen: "tcp:p:3"}]
        byzantine: {members: members, keys: ., administrator: 1}
        """);
    Files.createDirectories(member);
  }

  private void makeFolderReadOnly() {
    disk.hook((operation, path) -> {
      if (operation == SimDisk.Operation.CREATE && path.startsWith(folder)) {
        throw new AccessDeniedException(path.toString());
      }
    });
  }

  private void emptyVolume() throws IOException {
    Files.move(member, disk.path("/lost-" + incarnation++));
    Files.createDirectories(member);
  }

  /** Takes the steps of a host's start. */
  private boolean startsAsFirst() throws IOException {
    GroupFile file = GroupFile.read(folder.resolve("group.yaml"));
    for (Replacement change : changes) {
      file = Successions.after(file, change);
    }
    Path journal = ByzantineGroup.of(file).storeAt(member.resolve("memory"));
    var given = new MemorySettings(List.of(new SettingSource.Options().with("store", journal)));
    MemoryStart start = MemoryStart.prepare(file, ByzantineGroup.of(file), 1, given);
    Files.writeString(journal, "");
    long reported = IncarnationFile.reported(start.record(), 1, incarnation);
    start.started();
    return reported == incarnation;
  }

  @Test
  void theFolderRemembersAMemoryWhoseVolumeIsLost() throws IOException {
    assertThat(startsAsFirst()).isTrue();
    assertThat(startsAsFirst()).isTrue();
    emptyVolume();

    assertThat(startsAsFirst()).isFalse();
    assertThat(startsAsFirst()).isFalse();

    Files.createFile(member.resolve("memory-1.new"));
    assertThat(startsAsFirst()).isTrue();
    assertThat(startsAsFirst()).isTrue();
  }

  @Test
  void aSuccessorBeginsOnNoLostVolumeButThatOfItsNewMemory() throws IOException {
    makeFolderReadOnly();
    assertThat(startsAsFirst()).isFalse();
    changes.add(new Replacement(2, PrivateKey.generate().publicKey(), Map.of(), null, Set.of()));
    assertThat(startsAsFirst()).isTrue();
    emptyVolume();
    assertThat(startsAsFirst()).isFalse();

    emptyVolume();
    changes.add(
        new Replacement(0, null, Map.of(), new Replacement.Memory(1, null, null), Set.of()));
    assertThat(startsAsFirst()).isTrue();
  }

  @Test
  void withAReadOnlyFolderAMemoryIsNewOnlyOnRequest() throws IOException {
    makeFolderReadOnly();
    assertThat(startsAsFirst()).isFalse();
    assertThat(startsAsFirst()).isFalse();

    Files.createFile(member.resolve("memory-1.new"));
    assertThat(startsAsFirst()).isTrue();
    assertThat(startsAsFirst()).isTrue();

    emptyVolume();
    assertThat(startsAsFirst()).isFalse();
  }
}
