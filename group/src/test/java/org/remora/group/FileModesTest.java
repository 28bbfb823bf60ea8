package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.group.config.GroupFile;
import org.remora.socket.Endpoint;

class FileModesTest {
  @TempDir Path directory;

  @Test
  void onlyTheOwnerReachesTheDataOfAMember() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-x---"));
    Endpoint any = Endpoint.tcp("127.0.0.1", 0);
    GroupFile group =
        GroupFile.of(
            Group.builder().key(new byte[32]).member(any, any).set("directory", directory).build());
    group.member(1).start(new Sum()).close();
    assertThat(mode(group.storeOf(1))).isEqualTo("rwx------");
    assertThat(mode(group.journalOf(1))).isEqualTo("rw-------");
    assertThat(mode(group.journalOf(1).getParent())).isEqualTo("rwx------");
    assertThat(mode(directory)).as("the operator's own directory").isEqualTo("rwxr-x---");
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
