package org.remora.verbs.channel;

import java.io.IOException;
import java.net.InetAddress;
import java.util.Objects;

/**
 * The network that message channels ({@link RdmaChannel}) run over: TCP or RDMA. A program switches
 * between them by changing only the line that creates the transport:
 *
 * <pre>{@code
 * Transport transport = Transport.tcp(); // or Transport.rdma("mlx5_0")
 * try (RdmaSelector selector = transport.openSelector()) {
 *   RdmaChannel channel = selector.openChannel();
 *   channel.key().interestOps(RdmaSelectionKey.OP_CONNECT);
 *   channel.connect(new InetSocketAddress("10.0.0.1", 7000));
 *   ...
 * }
 * }</pre>
 */
public interface Transport {
  /** TCP sockets of this host. */
  static Transport tcp() {
    return new Transport() {
      @Override
      public RdmaSelector openSelector(ChannelOptions options) throws IOException {
        return SelectorCore.open(options, TcpFabric::new);
      }

      @Override
      public String toString() {
        return "tcp";
      }
    };
  }

  /**
   * RDMA SEND and RECV over a device of this host. The device and the native libraries are looked
   * up when a selector is opened, not here.
   *
   * @param device its name, such as {@code mlx5_0} or {@code rxe0}
   */
  static Transport rdma(String device) {
    Objects.requireNonNull(device);
    return rdma(device, () -> RdmaDevice.of(device));
  }

  /** Like {@link #rdma(String)}, for the device that has this IPv4 address. */
  static Transport rdma(InetAddress address) {
    String name = address.getHostAddress();
    return rdma(name, () -> new RdmaDevice(name, address));
  }

  private static Transport rdma(String name, RdmaDevice.Source device) {
    return new Transport() {
      @Override
      public RdmaSelector openSelector(ChannelOptions options) throws IOException {
        RdmaDevice found = device.find();
        return SelectorCore.open(options, selector -> new RdmaFabric(selector, found, options));
      }

      @Override
      public String toString() {
        return name;
      }
    };
  }

  /** Opens a selector with the {@linkplain ChannelOptions#DEFAULT default} limits. */
  default RdmaSelector openSelector() throws IOException {
    return openSelector(ChannelOptions.DEFAULT);
  }

  /**
   * Opens a selector.
   *
   * @throws IOException if this transport is not available on this host
   */
  RdmaSelector openSelector(ChannelOptions options) throws IOException;
}
