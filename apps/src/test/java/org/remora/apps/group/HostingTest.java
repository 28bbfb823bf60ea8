package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.group.Group;
import org.remora.socket.Endpoint;
import picocli.CommandLine;

/** The option with which one systemd unit runs every layout. */
class HostingTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"127.0.0.2, true", "127.0.0.1, true", "127.0.0.9, false"})
  void aReplicaHostsItsMemoryOnlyIfThatIsOnItsMachine(String host, boolean hosts) {
    Group group =
        Group.builder()
            .key(new byte[32])
            .directory(directory)
            .member(Endpoint.tcp("127.0.0.2", 7200), Endpoint.tcp(host, 7100))
            .replica(Endpoint.tcp("127.0.0.3", 7200))
            .build();
    Hosting hosting = CommandLine.populateCommand(new Hosting(), "--auto-memory");
    assertThat(hosting.member(group, 1).hostsMemory()).isEqualTo(hosts);
    assertThat(hosting.member(group, 2).hostsMemory()).isFalse();
  }
}
