package org.remora.apps.devices;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.Subcommand;
import org.remora.verbs.Readiness;
import org.remora.verbs.nic.Device;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.core.JsonGenerator;

/**
 * The {@code remora devices} command: shows what this machine offers for RDMA, and what is missing.
 */
@Command(
    name = "devices",
    description = {
      "Shows the RDMA devices of this machine, what is missing, and how to fix it.",
      "With --serve on one machine and --probe on another, it tests whether "
          + "their cards behave as the algorithms require."
    },
    footer = {
      "",
      "Exit code: 0 if Remora can use RDMA, 1 if something is missing or the cards fail a check",
      "of --probe, 2 if the other machine is unreachable.",
      "",
      "Examples:",
      "  remora devices"
    })
public final class DevicesCommand extends Subcommand {
  @Option(
      names = "--serve",
      paramLabel = "ADDRESS",
      description =
          "Hosts a memory for --probe until interrupted. ADDRESS is the address of an RDMA card."
              + " The port is 7099 unless ADDRESS names one, as in 10.0.0.1:7100.",
      converter = DeviceProbe.HostConverter.class)
  private @Nullable InetSocketAddress serve;

  @Option(
      names = "--probe",
      paramLabel = "HOST",
      description =
          "Tests the RDMA cards of this machine and of HOST, which must run 'remora devices"
              + " --serve'. The tests cover the order of writes, atomic 8-byte words,"
              + " compare-and-swap, and the revocation of permissions.",
      converter = DeviceProbe.HostConverter.class)
  private @Nullable InetSocketAddress probe;

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      description =
          "With --probe: the IP address of this machine's card; by default the "
              + "address from which HOST is reached.")
  private @Nullable InetAddress from;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "40",
      description = "With --probe: how long the checks last; ${DEFAULT-VALUE} by default.")
  private int seconds;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  DevicesCommand() {}

  @Override
  public Integer call() throws IOException {
    PrintWriter out = out();
    if (serve != null && probe != null) {
      throw new BadInputException(
          "--serve cannot be combined with --probe: use --serve on one machine"
              + " and --probe on another");
    }
    if (seconds < 1) {
      throw new BadInputException("--seconds must be at least 1");
    }
    if (serve != null) {
      return DeviceProbe.serve(serve, out);
    }
    if (probe != null) {
      return DeviceProbe.run(probe, from, seconds, json, out);
    }
    Readiness readiness = Readiness.check();
    if (json) {
      out.println(json(readiness));
    } else {
      text(readiness, out);
    }
    return readiness.problems().isEmpty() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private static void text(Readiness readiness, PrintWriter out) {
    for (Device device : readiness.devices()) {
      out.printf(
          "%s: %s queue pairs, %s memory regions, atomics: %s, memory windows: %s%n",
          device.name(),
          device.queuePairsMax(),
          device.memoryRegionsMax(),
          device.atomics() ? "yes" : "no",
          device.windows() ? "yes" : "no");
      for (Device.Port port : device.ports()) {
        out.printf(
            "  port %s: %s, %s, MTU %s, %s%n",
            port.number(),
            port.active() ? "active" : "down",
            port.ethernet() ? "Ethernet" : "InfiniBand",
            port.mtu(),
            String.join(" ", port.addresses()));
      }
    }
    if (!readiness.devices().isEmpty()) {
      long bytes = readiness.lockableBytes();
      out.println("lockable memory: " + (bytes < 0 ? "unlimited" : (bytes >> 10) + " KiB"));
    }
    for (Readiness.Problem problem : readiness.problems()) {
      out.println("missing: " + problem.what());
      out.println("    fix: " + problem.fix());
    }
    for (Readiness.Problem advice : readiness.advice()) {
      out.println("note: " + advice.what());
      out.println("    " + advice.fix());
    }
  }

  private static String json(Readiness readiness) {
    return JsonText.object(object -> {
      object.writeBooleanProperty("ready", readiness.problems().isEmpty());
      object.writeNumberProperty("lockableBytes", readiness.lockableBytes());
      JsonArrays.objects(object, "devices", readiness.devices(), device -> write(device, object));
      JsonText.write(Map.of("problems", readiness.problems()), object);
      JsonText.write(Map.of("notes", readiness.advice()), object);
    });
  }

  private static void write(Device device, JsonGenerator generator) throws IOException {
    generator.writeStringProperty("name", device.name());
    generator.writeNumberProperty("queuePairsMax", device.queuePairsMax());
    generator.writeNumberProperty("memoryRegionsMax", device.memoryRegionsMax());
    generator.writeNumberProperty("registeredBytesMax", device.registeredBytesMax());
    generator.writeNumberProperty("readsMax", device.readsMax());
    generator.writeBooleanProperty("atomics", device.atomics());
    generator.writeBooleanProperty("memoryWindows", device.windows());
    JsonArrays.objects(
        generator,
        "ports",
        device.ports(),
        port -> {
          generator.writeNumberProperty("number", port.number());
          generator.writeBooleanProperty("active", port.active());
          generator.writeBooleanProperty("ethernet", port.ethernet());
          generator.writeNumberProperty("mtu", port.mtu());
          JsonArrays.strings(generator, "addresses", port.addresses());
        });
  }
}
