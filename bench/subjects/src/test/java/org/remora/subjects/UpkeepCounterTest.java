package org.remora.subjects;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.bench.Digest;
import org.remora.bench.Upkeep;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

class UpkeepCounterTest {
  @TempDir private Path directory;

  /** A small ring, because a journal is compacted when it is several times its contents. */
  @Integration
  @Test
  void countsTheCompactionsAndSnapshotsOfAMember() throws Exception {
    Group group =
        Group.builder()
            .key(new byte[32])
            .directory(directory)
            .member(free(), free())
            .set("log.ring", 8)
            .set("log.window", 4)
            .set("memories.1.fsync", "none")
            .build();
    try (Member member = group.member(1).withMemory(true).start(new DigestMachine(new Digest()))) {
      Value command = Value.of(new byte[60_000]);
      member.log().append(command).get();
      UpkeepCounter counter = new UpkeepCounter(List.of(member));
      Upkeep seen = counter.count();
      assertThat(seen.compactions()).isZero();

      for (int i = 0; i < 10_000 && (seen.compactions() == 0 || seen.snapshots() == 0); i++) {
        member.log().append(command).get();
        seen = counter.count();
      }

      assertThat(seen.compactions()).isPositive();
      assertThat(seen.snapshots()).isPositive();
    }
  }

  private static Endpoint free() {
    return Endpoint.tcp("127.0.0.1", Ports.reserve());
  }
}
