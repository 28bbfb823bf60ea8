package org.remora.verbs;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.remora.verbs.nic.Device;

/**
 * Reports whether this machine can use RDMA verbs. It lists the machine's cards, and the problems
 * that must be solved first.
 *
 * @param devices the cards
 * @param lockableBytes how many bytes the process may lock in memory; -1 for no limit; 0 if unknown
 * @param problems the reasons why verbs cannot be used; empty if they can
 */
@SuppressWarnings("exports") // only the command lists the devices
public record Readiness(List<Device> devices, long lockableBytes, List<Problem> problems) {
  /** The least that a memory with a few regions and its processes need. */
  private static final long LOCKABLE_ENOUGH = 64L << 20;

  /** Raises the limit on locked memory. */
  static final String LOCK_MORE =
      "run 'ulimit -l unlimited'; to make that permanent, set memlock to unlimited in"
          + " /etc/security/limits.conf, or LimitMEMLOCK=infinity in a systemd unit";

  /** A memory of the crash log with its default ring, for three replicas, and room for buffers. */
  private static final long LOCKABLE_FOR_A_LOG = 1L << 30;

  private static final Path DEVICES = Path.of("/sys/class/infiniband");

  /** The vendor number of Mellanox, now NVIDIA, on the PCI bus. */
  private static final String MELLANOX = "0x15b3";

  /** The vendor number of Amazon. */
  private static final String AMAZON = "0x1d0f";

  /** Makes cards of this vendor place packets in any order, with the drivers of MLNX_OFED 4. */
  private static final String RELAXED = "MLX5_RELAXED_PACKET_ORDERING_ON";

  private static final int MTU_BEST = 4_096;
  private static final String IPV4 = "::ffff:";

  /**
   * A reason why verbs cannot be used.
   *
   * @param what the problem
   * @param fix commands or steps that solve it
   */
  public record Problem(String what, String fix) {}

  /** Copies the lists. */
  public Readiness {
    devices = List.copyOf(devices);
    problems = List.copyOf(problems);
  }

  /** Checks this machine. Reports problems in the result and never throws because of them. */
  public static Readiness check() {
    List<Problem> problems = new ArrayList<>();
    List<Device> devices = List.of();
    long lockable = 0;
    try {
      devices = Device.all();
      lockable = Device.lockableBytes();
    } catch (IOException e) {
      problems.add(
          new Problem(
              String.valueOf(e.getMessage()),
              "install libibverbs1 librdmacm1 ibverbs-providers; if you build from source, also"
                  + " install gcc libibverbs-dev librdmacm-dev and rebuild"));
      return new Readiness(devices, lockable, problems);
    }
    if (devices.isEmpty()) {
      problems.add(
          new Problem(
              "there is no RDMA device",
              "if this machine has an RDMA card, load its driver and ib_uverbs. Otherwise emulate"
                  + " one with 'modprobe rdma_rxe' and 'rdma link add rxe0 type rxe netdev NAME'."
                  + " Or run tests/soft-roce/run,"
                  + " which needs no card and no driver on this machine"));
    } else if (devices.stream().allMatch(device -> unsuitable(device).isPresent())) {
      devices.forEach(device -> problems.add(unsuitable(device).orElseThrow()));
    } else if (devices.stream().noneMatch(Readiness::isUp)) {
      problems.add(
          new Problem(
              "no port of an RDMA card is usable: a port must be active, and an Ethernet port"
                  + " needs an IPv4 address",
              "run 'ip link set NAME up' and 'ip addr add ADDRESS/24 dev NAME'"));
    }
    if (!Files.exists(Path.of("/dev/infiniband/rdma_cm"))) {
      problems.add(
          new Problem(
              "the RDMA connection manager is missing (/dev/infiniband/rdma_cm)",
              "modprobe rdma_ucm"));
    }
    if (lockable >= 0 && lockable < LOCKABLE_ENOUGH) {
      problems.add(
          new Problem(
              "the limit on locked memory is only " + (lockable >> 10) + " KiB", LOCK_MORE));
    }
    String relaxed = System.getenv(RELAXED);
    if (relaxed != null && !relaxed.isEmpty()) {
      problems.add(
          new Problem(
              "writes may land out of order: the environment variable " + RELAXED + " is set",
              "unset " + RELAXED));
    }
    if (problems.isEmpty()) {
      for (Device device : devices) {
        if (unsuitable(device).isEmpty()) {
          tryOut(device, problems);
        }
      }
    }
    return new Readiness(devices, lockable, problems);
  }

  /**
   * Whether a port can be used: it is active and, on Ethernet, has an IPv4 address. On InfiniBand
   * the address belongs to another interface than the card's port.
   */
  static boolean isUp(Device device) {
    return device.ports().stream()
        .anyMatch(port ->
            port.active()
                && (!port.ethernet()
                    || port.addresses().stream().anyMatch(gid -> gid.startsWith(IPV4))));
  }

  private static Optional<Problem> unsuitable(Device device) {
    return unsuitable(DEVICES.resolve(device.name()));
  }

  /** The reason why Remora can never use the card that has this directory in sysfs. */
  static Optional<Problem> unsuitable(Path card) {
    String why;
    if (text(card.resolve("node_type")).endsWith("RNIC")) {
      why = " uses iWARP, which connects only one queue pair for each connection";
    } else if (AMAZON.equals(text(card.resolve("device/vendor")))) {
      why = " is an EFA card, which has no reliable connections";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        new Problem(card.getFileName() + why, "use RoCE v2 or InfiniBand, or the transport tcp"));
  }

  /**
   * An IPv4 address of the card that has this directory in sysfs. On InfiniBand the port does not
   * know it, because it belongs to an interface of IPoIB on the same device.
   */
  static Optional<InetAddress> addressOverInfiniBand(Path card) throws IOException {
    return NetworkInterface.networkInterfaces()
        .filter(each -> Files.exists(card.resolve("device/net").resolve(each.getName())))
        .flatMap(NetworkInterface::inetAddresses)
        .filter(Inet4Address.class::isInstance)
        .findFirst();
  }

  /** Uses a card as a memory's host and its processes do. */
  private static void tryOut(Device device, List<Problem> problems) {
    Optional<String> address =
        device.ports().stream()
            .filter(port -> port.active() && port.ethernet())
            .flatMap(port -> port.addresses().stream())
            .filter(gid -> gid.startsWith(IPV4))
            .findFirst();
    try {
      Optional<InetAddress> found =
          address.isPresent()
              ? Optional.of(InetAddress.getByName(address.get().substring(IPV4.length())))
              : addressOverInfiniBand(DEVICES.resolve(device.name()));
      if (found.isPresent()) {
        CardTrial.run(found.get());
      }
    } catch (IOException e) {
      problems.add(
          new Problem(
              device.name() + " cannot be used: " + e.getMessage(),
              "allow this user to read and write /dev/infiniband; check the card with rping; see"
                  + " also dmesg"));
    }
  }

  /**
   * Finds problems that are not fatal: slow settings, missing features that only some programs
   * need, and risks that cannot be checked on this machine alone.
   */
  public List<Problem> advice() {
    List<Problem> advice = new ArrayList<>();
    if (lockableBytes >= LOCKABLE_ENOUGH && lockableBytes < LOCKABLE_FOR_A_LOG) {
      advice.add(
          new Problem(
              "the limit on locked memory is %d MiB, too little for a crash log with the default ring"
                  .formatted(lockableBytes >> 20),
              LOCK_MORE));
    }
    for (Device device : devices) {
      unsuitable(device).filter(problem -> !problems.contains(problem)).ifPresent(advice::add);
      if (device.ports().stream().anyMatch(port -> port.active() && !port.ethernet())) {
        advice.add(
            new Problem(
                device.name() + " may place writes out of order if the subnet has adaptive routing",
                "set rdma.service-level to a level without it: for OpenSM, one that ar_sl_mask lacks"));
      }
      if (!device.atomics()) {
        advice.add(
            new Problem(
                device.name() + " has no atomic operations",
                "Remora's algorithms work without RDMA atomic operations; but if your program uses"
                    + " compare-and-swap, every card must support them"));
      }
      if (device.ports().stream()
          .anyMatch(port -> port.active() && port.ethernet() && port.mtu() < MTU_BEST)) {
        advice.add(
            new Problem(
                device.name() + " sends small packets",
                "run 'ip link set NAME mtu 4200', and set the same MTU on the switch and the"
                    + " other machines"));
      }
      if (MELLANOX.equals(text(DEVICES.resolve(device.name()).resolve("device/vendor")))) {
        advice.add(
            new Problem(
                "the firmware of "
                    + device.name()
                    + " may reorder writes, and Remora cannot read the firmware's settings.",
                "Check by hand: (1) 'mlxconfig -d PCI-ADDRESS query PCI_WR_ORDERING' must not show"
                    + " force_relax; (2) 'mlxreg -d"
                    + " PCI-ADDRESS --reg_name ROCE_ACCL --get' must show"
                    + " adaptive_routing_forced_en 0; (3) run 'remora devices --probe'"));
      }
    }
    return List.copyOf(advice);
  }

  private static String text(Path file) {
    try {
      return Files.exists(file) ? Files.readString(file).strip() : "";
    } catch (IOException e) {
      return ""; // some files of a device cannot be read in containers
    }
  }
}
