package org.remora.verbs.channel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/** Runs the channel conformance suites over RDMA, in the virtual machine with Soft-RoCE. */
@SoftRoce
@Slow
final class RdmaChannelTest {
  private static Transport device() {
    return Transport.rdma(System.getProperty("remora.rdma.device", "rxe0"));
  }

  private static InetSocketAddress deviceAddress() {
    return new InetSocketAddress(System.getProperty("remora.rdma.address", "10.77.0.1"), 0);
  }

  /** Whatever was opened is given back to the kernel: queue pairs, memory, domains, ids. */
  @Test
  @SuppressWarnings("JUnitMethodInvoked") // These tests are the load.
  void nothingIsLeftAtTheKernel() throws Exception {
    String before = settledResources();
    Channels channels = new Channels();
    channels.closeDeliversWhatWasWritten();
    channels.bothEndsCloseAtOnce();
    channels.aRefusedConnectionIsAnEvent();
    assertThat(resources()).as("in use meanwhile").isNotEqualTo(before);
    channels.nothingLeaks();
    assertThat(settledResources()).isEqualTo(before);
  }

  /** What is given back by threads and processes that have just been told to end is given back. */
  private static String settledResources() throws Exception {
    String last;
    String now = resources();
    do {
      last = now;
      Thread.sleep(1_000);
      now = resources();
    } while (!now.equals(last));
    return now;
  }

  /** Such as "0: rxe0: pd 1 cq 1 qp 1 cm_id 0 mr 0 ctx 1 srq 0". */
  private static String resources() throws Exception {
    Process process =
        new ProcessBuilder("rdma", "resource", "show").redirectErrorStream(true).start();
    String shown = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(shown).isZero();
    // A context stays with the process, as does what the kernel's own services use.
    return shown.replaceAll("ctx [0-9]+", "");
  }

  @Nested
  final class Channels extends ChannelConformance {
    @Override
    protected Transport transport() {
      return device();
    }

    @Override
    protected InetSocketAddress anyPort() {
      return deviceAddress();
    }

    @Override
    protected int many() {
      return 20;
    }
  }

  @Nested
  final class Selectors extends SelectorConformance {
    @Override
    protected Transport transport() {
      return device();
    }

    @Override
    protected InetSocketAddress anyPort() {
      return deviceAddress();
    }
  }

  @Nested
  @Nightly
  final class HostilePeers extends HostilePeerConformance {
    @Override
    protected Transport transport() {
      return device();
    }

    @Override
    protected InetSocketAddress anyPort() {
      return deviceAddress();
    }

    @Override
    Fabric fabric(SelectorCore selector, ChannelOptions options) throws IOException {
      return new RdmaFabric(selector, RdmaDevice.of(device().toString()), options);
    }

    @Override
    protected int spoiled() {
      return 30;
    }
  }

  @Nested
  final class ProcessLinks extends LinksConformance {
    @Override
    protected Transport transport() {
      return device();
    }

    @Override
    protected InetSocketAddress anyPort() {
      return deviceAddress();
    }

    @Override
    Fabric fabric(SelectorCore selector, ChannelOptions options) throws IOException {
      return new RdmaFabric(selector, RdmaDevice.of(device().toString()), options);
    }
  }
}
