package org.remora.group.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.StateMachine;
import org.remora.group.GroupException;
import org.remora.tests.support.Seeds;

/** This module does not depend on {@code remora-checking}, not even in its tests. */
class MissingLiarsTest {
  @Test
  void aLiarNamesTheArtifactThatItNeeds(@TempDir Path directory) throws IOException {
    ByzantineGroup.createKeys(directory, 3, 1, new Random(Seeds.SEED));
    String text =
        """
        tls: {stores: .}
        memories: [{listen: "unix:m1"}]
        replicas: [{listen: "unix:p1"}, {listen: "unix:p2"}, {listen: "unix:p3"}]
        byzantine: {members: members, keys: .}
        """;
    ByzantineGroup group =
        ByzantineGroup.of(GroupFile.read(Files.writeString(directory.resolve("group.yaml"), text)));

    assertThatThrownBy(() -> group.joiner("twins", MissingLiarsTest::noTwin))
        .isInstanceOf(GroupException.class)
        .hasMessageContaining("org.remora:remora-checking");
  }

  private static StateMachine noTwin() {
    throw new AssertionError("no replica may start");
  }
}
