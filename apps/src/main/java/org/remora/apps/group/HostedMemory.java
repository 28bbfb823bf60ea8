package org.remora.apps.group;

import java.io.IOException;
import org.remora.admin.text.JsonText;
import org.remora.memory.Host;
import org.remora.socket.HostCounts;
import org.remora.socket.MemoryHost;
import tools.jackson.core.JsonGenerator;

/** The details that {@code remora memory} prints about its host, over sockets or over RDMA. */
interface HostedMemory {
  static HostedMemory of(Host host) {
    return host instanceof MemoryHost sockets
        ? new Sockets(sockets)
        : new Verbs((org.remora.verbs.MemoryHost) host);
  }

  /** Writes the fields of the object that is printed at the end. */
  void counted(JsonGenerator generator) throws IOException;

  /** The address, for display. */
  String listens();

  /** The counters, for display. */
  String did();

  /** The running host. */
  Host host();

  private static String closed(long refused, long superseded, long malformed) {
    return "%s refused, %s replaced by a newer connection, %s closed for malformed messages"
        .formatted(refused, superseded, malformed);
  }

  /** A memory behind sockets. */
  record Sockets(MemoryHost host) implements HostedMemory {
    @Override
    public void counted(JsonGenerator generator) throws IOException {
      JsonText.write(host.counts(), generator);
    }

    @Override
    public String listens() {
      return host.endpoint().toString();
    }

    @Override
    public String did() {
      HostCounts counts = host.counts();
      return counts.operations()
          + " operations; "
          + counts.accepted()
          + " connections: "
          + counts.admitted()
          + " admitted, "
          + closed(counts.refused(), counts.superseded(), counts.malformed());
    }
  }

  /** A memory behind an RDMA card. */
  record Verbs(org.remora.verbs.MemoryHost host) implements HostedMemory {
    @Override
    public void counted(JsonGenerator generator) throws IOException {
      org.remora.verbs.HostCounts counts = host.counts();
      generator.writeNumberProperty("admitted", counts.admitted());
      generator.writeNumberProperty("refused", counts.refused());
      generator.writeNumberProperty("malformed", counts.malformed());
      generator.writeNumberProperty("superseded", counts.superseded());
      generator.writeNumberProperty("permissionChanges", counts.permissionChanges());
    }

    @Override
    public String listens() {
      return host.address().getAddress().getHostAddress() + ":" + host.address().getPort();
    }

    @Override
    public String did() {
      org.remora.verbs.HostCounts counts = host.counts();
      return counts.permissionChanges()
          + " changes of permission; "
          + counts.admitted()
          + " connections were admitted, "
          + closed(counts.refused(), counts.superseded(), counts.malformed());
    }
  }
}
