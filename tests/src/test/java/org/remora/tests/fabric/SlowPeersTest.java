package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.fabric.Messages.FOREVER;
import static org.remora.tests.fabric.Messages.at;
import static org.remora.tests.fabric.Messages.range;
import static org.remora.tests.support.Await.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.AtomicBroadcastGrpc;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.Group;
import org.remora.tests.faults.Crowd;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;
import org.remora.tests.upgrade.GroupDirectory;

/** Crowds of slow clients meet an orderer that has a heap of 128 MiB. */
@Integration
@EnabledOnOs(OS.LINUX)
@Timeout(600)
@Slow
class SlowPeersTest {
  private static final int HOSTS = 40;

  @TempDir Path directory;

  @ParameterizedTest(name = "ulimit -n {0}")
  @ValueSource(ints = {8192, 512})
  @SuppressWarnings("try") // a crowd only has to be there
  void aNewClientIsServed(int openFiles) throws Exception {
    GroupDirectory files = new GroupDirectory(directory.resolve("group"));
    GroupDirectory.remora("init", files.path().toString(), "--service=ordering", "--members=1");
    InetSocketAddress server = Group.read(files.file()).clients().get(0);
    Network network = Network.read(files.path(), "demo", List.of(server.getPort()));
    ProcessBuilder java =
        Processes.java(
            List.of("-Xmx128m", "-XX:NewRatio=3", "-XX:+ExitOnOutOfMemoryError"),
            "org.remora.apps.Main",
            List.of(
                "ordering",
                "--group=" + files.file(),
                "--number=1",
                "--with-memory",
                "--join=" + files.path().resolve("demo.block")));
    java.command().addAll(0, List.of("sh", "-c", "ulimit -n $0 && exec \"$@\"", "" + openFiles));
    List<ManagedChannel> peers = new ArrayList<>();
    try (Cluster cluster = new Cluster(directory);
        Channel channel = new Channel(network)) {
      cluster.start("orderer", java.redirectErrorStream(true));
      channel.awaitBlock(channel.orderer(1), 0);
      channel.awaitAccepted(channel.orderer(1), channel.transaction(1_000_000));
      channel.awaitBlock(channel.orderer(1), 1);

      byte[] hello = Arrays.copyOf(new byte[] {22, 3, 1, 64, 0}, 16_000); // most of a TLS record
      try (Crowd writers = new Crowd(server, number -> hello)) {
        serveNewClient(network, cluster);
      }
      for (int host = 0; host < HOSTS; host++) {
        peers.add(connect(server, network, Crowd.address(host)));
      }
      // The readers take no block. The watchers wait for the next one, and do not take it either.
      for (boolean reads : List.of(true, false)) {
        long first = reads ? 1 : channel.height(channel.orderer(1));
        Envelope seek = channel.seek(range(at(first), FOREVER));
        AtomicInteger ended = new AtomicInteger();
        for (int number = 0; number < Crowd.SIZE; number++) {
          follow(peers.get(number % HOSTS), seek, ended);
        }
        await("the refusal of most streams")
            .showing(cluster::logs)
            .until(ended::get, count -> count > Crowd.SIZE / 2);
        serveNewClient(network, cluster);
      }
      cluster.assertAllRun();
      assertThat(cluster.log("orderer")).doesNotContain("Too many open files", "OutOf");
    } finally {
      peers.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static ManagedChannel connect(
      InetSocketAddress server, Network network, InetSocketAddress from) throws IOException {
    return NettyChannelBuilder.forAddress(
            server,
            TlsChannelCredentials.newBuilder()
                .trustManager(network.tlsAuthority().toFile())
                .build())
        .flowControlWindow(16 * 1024)
        .localSocketPicker(
            new NettyChannelBuilder.LocalSocketPicker() {
              @Override
              public SocketAddress createSocketAddress(SocketAddress to, io.grpc.Attributes all) {
                return from;
              }
            })
        .build();
  }

  private static void follow(ManagedChannel peer, Envelope seek, AtomicInteger ended) {
    ClientCall<Envelope, DeliverResponse> call =
        peer.newCall(AtomicBroadcastGrpc.getDeliverMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(io.grpc.Status status, Metadata trailers) {
            ended.incrementAndGet();
          }
        },
        new Metadata());
    call.sendMessage(seek);
  }

  /** The client repeats a request that gets RESOURCE_EXHAUSTED, as that status asks. */
  private static void serveNewClient(Network network, Cluster cluster) throws Exception {
    try (Channel channel = new Channel(network)) {
      Client orderer = channel.orderer(1);
      await("an accepted envelope")
          .showing(cluster::logs)
          .until(
              () -> orderer.broadcast(List.of(channel.transaction(100_000))),
              answers -> answers.size() == 1 && answers.get(0).getStatus() == Status.SUCCESS);
      await("a large block")
          .showing(cluster::logs)
          .until(
              () -> orderer.deliver(channel.seek(range(at(1), at(1)))).status(),
              Status.SUCCESS::equals);
    }
  }
}
