package org.remora.apps.devices;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.Device;

/**
 * A port of an RDMA card of this machine. A text is {@code unknown} if the kernel does not give it.
 *
 * @param pciId the vendor's and the device's number
 * @param mtu the bytes of an RDMA packet
 */
public record LocalCard(
    String name,
    int port,
    String link,
    int mtu,
    String rate,
    String pciId,
    String firmware,
    String numaNode) {
  private static final String IPV4 = "::ffff:";
  private static final String UNKNOWN = "unknown";

  /**
   * Returns an address that a card has.
   *
   * @param given null for that of the first active RoCE port
   * @throws BadInputException if there is no such card
   */
  public static InetAddress require(@Nullable InetAddress given) {
    try (Connections connections = Connections.open()) {
      InetAddress address = given == null ? first() : given;
      connections.cardAt(address);
      return address;
    } catch (IOException e) {
      throw new BadInputException(
          "this machine has no usable RDMA card"
              + (given == null ? "" : " at " + given.getHostAddress())
              + " (see 'remora devices'): "
              + e.getMessage());
    }
  }

  private static InetAddress first() throws IOException {
    return InetAddress.getByName(
        Device.all().stream()
            .flatMap(device -> device.ports().stream())
            .filter(Device.Port::active)
            .flatMap(port -> port.addresses().stream())
            .filter(gid -> gid.startsWith(IPV4))
            .findFirst()
            .orElseThrow(
                () -> new IOException("no active port names an IPv4 address; use --address"))
            .substring(IPV4.length()));
  }

  /** The port with this address. On InfiniBand, ports do not know it: then all active ones. */
  public static List<LocalCard> at(InetAddress address) throws IOException {
    List<LocalCard> active = new ArrayList<>();
    for (Device device : Device.all()) {
      for (Device.Port port : device.ports()) {
        if (port.addresses().contains(IPV4 + address.getHostAddress())) {
          return List.of(of(device.name(), port));
        } else if (port.active()) {
          active.add(of(device.name(), port));
        }
      }
    }
    return List.copyOf(active);
  }

  private static LocalCard of(String name, Device.Port port) {
    String vendor = read(name, "device/vendor");
    return new LocalCard(
        name,
        port.number(),
        port.ethernet() ? "Ethernet" : "InfiniBand",
        port.mtu(),
        read(name, "ports/" + port.number() + "/rate"),
        vendor.equals(UNKNOWN) ? UNKNOWN : vendor + ":" + read(name, "device/device"),
        read(name, "fw_ver"),
        read(name, "device/numa_node"));
  }

  private static String read(String device, String file) {
    try {
      String text = Files.readString(Path.of("/sys/class/infiniband", device, file)).strip();
      return text.isEmpty() || text.equals("-1") ? UNKNOWN : text;
    } catch (IOException absent) {
      return UNKNOWN; // Cards in software lack these files, and containers may hide them.
    }
  }
}
