package org.remora.apps.group;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.socket.HostCounts;
import org.remora.socket.MemoryHost;
import org.remora.socket.Security;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * Starts the memory host for the {@code remora memory} command. There is one implementation for
 * sockets and one for RDMA. Each also provides the details that the command prints about its host.
 */
public interface HostedMemory {
  /**
   * The number of replicas to which a group can grow while a memory behind an RDMA card runs. The
   * host reserves room in its completion queue for each.
   */
  int RDMA_REPLICAS = 64;

  /**
   * Starts a memory of a group, over the group's transport.
   *
   * @param given its settings, with its entry in the group file
   */
  static HostedMemory start(GroupFile file, int number, MemorySettings given) throws IOException {
    ByzantineGroup byzantine = file.byzantine();
    if (file.transport() == Transport.RDMA) {
      int processes = file.firstReplicas();
      int member = processes + number;
      return Verbs.start(
          number,
          processes,
          byzantine == null ? Math.max(RDMA_REPLICAS, file.group().processes().size()) : 0,
          given,
          given.has("key-file") && byzantine == null
              ? Secrets.member(given.path("key-file"), member)
              : file.ofMember(member),
          byzantine == null ? null : new OfByzantineLog(file, byzantine, number, given));
    }
    boolean own = given.has("key-file") || given.has("tls-store");
    Security security = own ? given.security() : file.ofMemory(number);
    MemoryHost.Settings settings = MemoryHost.of(number, given.listen(), security);
    given.complete(settings);
    if (byzantine != null) {
      OfByzantineLog log = new OfByzantineLog(file, byzantine, number, given);
      settings.regions(List.of(log.region())).definers(ProcessSet.none());
      settings.incarnationFile(log.incarnationFile());
    }
    return new Sockets(settings.start());
  }

  /**
   * The additional settings of a memory of the Byzantine log.
   *
   * @param region is defined by the host. Otherwise a liar could define it first, and differently
   * @param incarnationFile keeps the host from starting after a loss of its contents. Otherwise a
   *     replica that starts later could count the empty memory, and miss a decided entry
   */
  record OfByzantineLog(Region region, Path incarnationFile) {
    OfByzantineLog(GroupFile file, ByzantineGroup group, int number, MemorySettings given) {
      this(
          group.log().region(),
          given.has("store")
              ? given.path("store").resolveSibling(group.incarnationFile(number))
              : file.beside(group.incarnationFile(number)));
    }
  }

  /** Writes the fields of the object that is printed at the start. */
  void started(JsonGenerator generator) throws IOException;

  /** Writes the fields of the object that is printed at the end. */
  void counted(JsonGenerator generator) throws IOException;

  /** The address, for display. */
  String listens();

  /** The counters, for display. */
  String did();

  /** The running host. */
  Host host();

  /** A memory behind sockets. */
  record Sockets(MemoryHost host) implements HostedMemory {
    @Override
    public void started(JsonGenerator generator) throws IOException {
      generator.writeStringField("listen", host.endpoint().toString());
      generator.writeStringField("incarnation", Long.toHexString(host.incarnation()));
    }

    @Override
    public void counted(JsonGenerator generator) throws IOException {
      HostCounts counts = host.counts();
      generator.writeNumberField("accepted", counts.accepted());
      generator.writeNumberField("admitted", counts.admitted());
      generator.writeNumberField("refused", counts.refused());
      generator.writeNumberField("malformed", counts.malformed());
      generator.writeNumberField("superseded", counts.superseded());
      generator.writeNumberField("operations", counts.operations());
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
          + counts.refused()
          + " refused, "
          + counts.superseded()
          + " replaced by a newer connection, "
          + counts.malformed()
          + " closed for malformed messages";
    }
  }

  /** A memory behind an RDMA card. */
  record Verbs(org.remora.verbs.MemoryHost host) implements HostedMemory {
    /**
     * Starts a host, which may define regions itself.
     *
     * @param growsTo the most processes that the group may get; 0 if it cannot grow
     */
    static HostedMemory start(
        int number,
        int processes,
        int growsTo,
        MemorySettings given,
        PeerAuthentication authentication,
        @Nullable OfByzantineLog byzantine) {
      InetSocketAddress address = given.cardAddress();
      org.remora.verbs.MemoryHost.Settings settings =
          org.remora.verbs.MemoryHost.of(number, processes, address).authentication(authentication);
      if (growsTo > 0) {
        settings.growsTo(growsTo);
      }
      given.complete(settings, Math.max(processes, growsTo));
      List<Region> regions = HostDefined.regions(given);
      if (byzantine != null) {
        regions = List.of(byzantine.region());
        settings.definers(ProcessSet.none()).incarnationFile(byzantine.incarnationFile());
      }
      try {
        org.remora.verbs.MemoryHost host = settings.start();
        // Members may be connected by now, but by default none of them may define regions.
        regions.forEach(host::define);
        return new Verbs(host);
      } catch (IllegalArgumentException e) {
        throw new BadInputException("--define: " + e.getMessage());
      } catch (IOException e) {
        throw new BadInputException(
            "cannot start a memory on the RDMA card at "
                + address.getHostString()
                + ": "
                + e.getMessage()
                + "; see remora devices");
      }
    }

    @Override
    public void started(JsonGenerator generator) throws IOException {
      generator.writeStringField("listen", listens());
      generator.writeStringField("incarnation", Long.toHexString(host.incarnation()));
    }

    @Override
    public void counted(JsonGenerator generator) throws IOException {
      org.remora.verbs.HostCounts counts = host.counts();
      generator.writeNumberField("admitted", counts.admitted());
      generator.writeNumberField("refused", counts.refused());
      generator.writeNumberField("malformed", counts.malformed());
      generator.writeNumberField("superseded", counts.superseded());
      generator.writeNumberField("permissionChanges", counts.permissionChanges());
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
          + counts.refused()
          + " refused, "
          + counts.superseded()
          + " replaced by a newer connection, "
          + counts.malformed()
          + " closed for malformed messages";
    }
  }
}
