package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.tests.verbs.Pair;
import org.remora.verbs.channel.PeerAuthentication;

/** Tests a host that expects only a few of its 1,000 processes. It runs on the played card. */
public class CrowdedHost {
  @Test
  void admitsNoMoreProcessesThanItHasRoomFor() throws Exception {
    List<RawPeer> peers = new ArrayList<>();
    try (MemoryHost host =
        MemoryHost.of(1, 1_000, new InetSocketAddress(Pair.address(), 0))
            .authentication(PeerAuthentication.none())
            .expectsProcesses(3)
            .regions(List.of(Region.ofWords(1, "word", 1, Permission.open(1), LegalChange.NEVER)))
            .start()) {
      for (int process = 1; process <= 256; process++) {
        peers.add(member(host, process));
      }
      assertThatIOException().isThrownBy(() -> member(host, 1_000));
      assertThat(host.counts().refused()).isEqualTo(1);

      peers.add(member(host, 7)); // in place of its earlier connection
      peers.remove(0).close();
      await("the place of process 1").until(() -> host.toldTo(1), told -> told == 0);
      peers.add(member(host, 1_000));
    } finally {
      for (RawPeer peer : peers) {
        peer.close();
      }
    }
  }

  @Test
  void countsLockedMemoryForTheExpectedProcesses() throws IOException {
    HostedRegions regions = new HostedRegions(true, ProcessSet.none(), 0, 0, false);
    var settings = MemoryHost.of(1, 1_000, new InetSocketAddress(Pair.address(), 0));
    regions.define(
        Region.of(1, "wide", 10, 2_000, Permission.open(1_000), LegalChange.NEVER),
        new HostJournal(settings, null, regions));
    long once = regions.get(1).bytes.capacity();
    assertThat(regions.lockedBytes(1_000, 3)).isEqualTo(3 * once);
    assertThat(regions.lockedBytes(1_000, 1_000)).isEqualTo(1_000 * once);
  }

  private static RawPeer member(MemoryHost host, int process) throws IOException {
    return RawPeer.member(host.address(), process, 1, PeerAuthentication.none());
  }
}
