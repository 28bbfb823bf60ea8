package org.remora.memory.platform;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortBudgetTest {
  private final PortBudget.Descriptors process = new PortBudget.Descriptors(1024);

  @Test
  void thePortsOfAProcessLeaveAQuarterOfItsDescriptors() {
    PortBudget first = new PortBudget(4096, process);
    PortBudget second = new PortBudget(4096, process);
    PortBudget third = new PortBudget(4096, process);
    first.count(511);
    assertThat(first.isFull()).isFalse();
    first.count(512);
    assertThat(first.isFull()).isTrue();
    assertThat(second.limit()).isEqualTo(256);
    second.count(256);
    assertThat(third.limit()).isEqualTo(PortBudget.SPARE);

    first.close();
    first.count(100); // a connection that ends late
    assertThat(third.limit()).isEqualTo(512);
    assertThat(new PortBudget(3, process).limit()).isEqualTo(3);
  }

  @Test
  void theSoftLimitCounts(@TempDir Path directory) throws IOException {
    Path limits = directory.resolve("limits");
    assertThat(PortBudget.openFilesMax(limits)).isEqualTo(Integer.MAX_VALUE);
    Files.writeString(
        limits, "Max processes  7  8  processes\nMax open files  1024  4096  files\n");
    assertThat(PortBudget.openFilesMax(limits)).isEqualTo(1024);
    Files.writeString(limits, "Max open files  unlimited  unlimited  files\n");
    assertThat(PortBudget.openFilesMax(limits)).isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void theHostWithTheMostConnectionsLosesItsOldest() {
    assertThat(evicted("a1", "b1", "b2", "b3")).isEqualTo("b1");
    assertThat(evicted("a1", "a2")).isEqualTo("a1");
    assertThat(evicted("b1", "a1", "a2", "b2")).isEqualTo("b1");
  }

  private static String evicted(String... connections) {
    return PortBudget.greediest(List.of(connections), each -> each.charAt(0), each -> 1)
        .orElseThrow();
  }

  @Test
  void manySmallConnectionsOfAHostOutweighALargeOne() {
    List<String> connections = List.of("a----", "b-", "b--", "b++");
    assertThat(PortBudget.greediest(connections, each -> each.charAt(0), String::length))
        .contains("b--");
  }
}
