package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.memory.Host;
import org.remora.tests.support.Integration;

/** The host of a Byzantine group's memory refuses the store of another log. */
@Integration
class ForeignMemoryTest {
  @Test
  void anEditedMembersFileIsRefusedAndTheStoreIsKept(@TempDir Path directory) throws Exception {
    try (ByzantineStoreGroup group = new ByzantineStoreGroup(directory, "directory: data\n")) {
      GroupFile before = GroupFile.read(group.file());
      long incarnation;
      try (Host host = Starts.memory(before, 1, List.of())) {
        incarnation = host.incarnation();
      }
      Path file = directory.resolve("members");
      byte[] original = Files.readAllBytes(file);
      List<PublicKey> keys = new ArrayList<>(Membership.load(file).keys());
      keys.add(PrivateKey.generate().publicKey());
      Files.delete(file);
      new Membership(keys).save(file);

      Ran refused = Ran.remora("memory --number 1 --group " + group.file());
      assertThat(refused.code()).isEqualTo(2);
      assertThat(refused.err())
          .hasLineCount(1)
          .contains(
              "belongs to another log",
              before.byzantine().log().region().name(),
              GroupFile.read(group.file()).byzantine().log().region().name());

      Files.write(file, original);
      try (Host host = Starts.memory(GroupFile.read(group.file()), 1, List.of())) {
        assertThat(host.incarnation()).isEqualTo(incarnation);
      }
    }
  }
}
