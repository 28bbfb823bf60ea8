package org.remora.verbs.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

@Integration
class LinksOnDemandTest {
  private final BlockingQueue<Value> arrived = new LinkedBlockingQueue<>();

  private ChannelLinks open(int self, ExecutorService loop) throws IOException {
    ChannelLinks links =
        ChannelLinks.open(
            Transport.tcp(),
            self,
            2,
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            PeerAuthentication.ofGroup(self, Value.of(new byte[32])),
            loop,
            ChannelLinks.Settings.DEFAULT);
    links.connectOnDemand();
    loop.execute(() -> links.links(0).onReceive((from, message) -> arrived.add(message)));
    return links;
  }

  @Test
  void anIdleLinkClosesAndBothEndsMayOpenItAtOnce() throws Exception {
    ExecutorService loop = Executors.newSingleThreadExecutor();
    try (ChannelLinks one = open(1, loop);
        ChannelLinks two = open(2, loop)) {
      List.of(one, two)
          .forEach(each -> each.start(List.of(one.localAddress(), two.localAddress())));
      loop.execute(() -> one.links(0).send(2, Value.of("first")));
      assertThat(arrived.take()).isEqualTo(Value.of("first"));
      await("the end of the idle link")
          .until(() -> one.connectedPeers() + two.connectedPeers() == 0);

      loop.execute(() -> one.links(0).send(2, Value.of("to")));
      loop.execute(() -> two.links(0).send(1, Value.of("fro")));
      assertThat(List.of(arrived.take(), arrived.take()))
          .containsExactlyInAnyOrder(Value.of("to"), Value.of("fro"));
    } finally {
      loop.shutdownNow();
    }
  }
}
