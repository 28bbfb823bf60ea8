package org.remora.apps.devices;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.BadValueException;
import org.remora.apps.common.ExitCode;
import org.remora.verbs.CardProbe;
import org.remora.verbs.MemoryHost;
import picocli.CommandLine.ITypeConverter;

/**
 * The client ({@code remora devices --probe}) and the server ({@code --serve}) that test the RDMA
 * cards between two machines.
 */
final class DeviceProbe {
  private DeviceProbe() {}

  /** Hosts the memory of probes until the command is interrupted. */
  static int serve(InetSocketAddress at, PrintWriter out) {
    try (MemoryHost host = CardProbe.serve(at)) {
      String listens = at.getHostString() + ":" + host.address().getPort();
      out.println("ready; run this on the other machine: remora devices --probe " + listens);
      out.flush();
      new CountDownLatch(1).await();
    } catch (IOException e) {
      throw new BadInputException("--serve " + name(at) + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.HOLDS;
  }

  /**
   * Checks the cards of this machine and of a host.
   *
   * @param from an address of this machine's card; null for the one that leads to the host
   * @param seconds how long the checks last together
   */
  static int run(
      InetSocketAddress host,
      @Nullable InetAddress from,
      int seconds,
      boolean json,
      PrintWriter out)
      throws IOException {
    String address = name(host);
    List<CardProbe.Check> checks = new ArrayList<>();
    try {
      InetAddress card = from == null ? cardTowards(host) : from;
      if (!json) {
        out.println("probing the RDMA cards at " + card.getHostAddress() + " and " + address);
        out.flush();
      }
      CardProbe.run(
          host,
          card,
          TimeUnit.SECONDS.toNanos(seconds) / CardProbe.CHECKS,
          check -> {
            checks.add(check);
            if (!json) {
              out.println(text(check));
              out.flush();
            }
          });
    } catch (IOException e) {
      throw new BadInputException(
          "--probe "
              + address
              + ": "
              + e.getMessage()
              + "; make sure that 'remora devices --serve' runs at that address, and check both"
              + " machines with 'remora devices'");
    }
    boolean holds = checks.stream().allMatch(CardProbe.Check::holds);
    out.println(
        json
            ? json(checks, holds)
            : holds
                ? "these RDMA cards can be used: they passed all checks of the behaviour that the"
                    + " algorithms require"
                : "these RDMA cards failed a check, so do not use them with their current settings;"
                    + " see \"Write order\" in docs/RDMA.md");
    return holds ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private static String text(CardProbe.Check check) {
    String verdict = check.samples() == 0 ? "absent" : check.holds() ? "holds" : "BROKEN";
    String counted =
        check.samples() == 0
            ? ""
            : check.samples() + " samples, " + check.violations() + " violations";
    String more = check.measured();
    return verdict
        + ": "
        + check.property()
        + ": "
        + counted
        + (counted.isEmpty() || more.isEmpty() ? "" : "; ")
        + more;
  }

  private static String json(List<CardProbe.Check> checks, boolean holds) {
    return JsonText.object(object -> {
      object.writeBooleanProperty("holds", holds);
      JsonText.write(Map.of("checks", checks), object);
    });
  }

  /** This machine's address on the route to a host. Nothing is sent. */
  private static InetAddress cardTowards(InetSocketAddress host) throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(host);
      return socket.getLocalAddress();
    }
  }

  private static String name(InetSocketAddress address) {
    return address.getHostString()
        + (address.getPort() == CardProbe.PORT ? "" : ":" + address.getPort());
  }

  /** Resolves HOST or HOST:PORT. */
  static final class HostConverter implements ITypeConverter<InetSocketAddress> {
    @Override
    public InetSocketAddress convert(String text) {
      int colon = text.lastIndexOf(':');
      String host = colon < 0 ? text : text.substring(0, colon);
      int port = CardProbe.PORT;
      if (colon >= 0) {
        try {
          port = Integer.parseInt(text.substring(colon + 1));
        } catch (NumberFormatException e) {
          port = -1;
        }
      }
      if (host.isEmpty() || port < 0 || port > 0xFFFF) {
        throw new BadValueException(": not an address such as 10.0.0.1 or 10.0.0.1:7099");
      }
      InetSocketAddress address = new InetSocketAddress(host, port);
      if (address.isUnresolved()) {
        throw new BadValueException(": unknown host " + host);
      }
      return address;
    }
  }
}
