package org.remora.group.config;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Host;
import org.remora.memory.LogIdentity;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.VerbsNode;
import org.remora.verbs.channel.PeerAuthentication;

/** Starts memories and processes on RDMA cards. */
@SuppressWarnings("exports") // the command requires the verbs backend
public final class Rdma {
  /**
   * The number of replicas to which a group can grow while a memory behind an RDMA card runs. The
   * host reserves room in its completion queue for each.
   */
  private static final int REPLICAS_MAX = 64;

  private Rdma() {}

  static Host memory(GroupFile file, int number, MemorySettings given) throws IOException {
    int processes = file.firstReplicas();
    int member = processes + number;
    ByzantineGroup byzantine = file.byzantine();
    if (byzantine != null) {
      MemoryHost.Settings settings =
          settings(number, processes, processes, given, authentication(file, member))
              .definers(ProcessSet.none())
              .regions(List.of(byzantine.region()))
              .firstStartFile(Starts.besideMemory(file, given, byzantine.firstStartFile(number)));
      Path earlier = Starts.besideMemory(file, given, byzantine.earlierStartFile(number));
      // A log of protocol version 2 cannot take up an emptied memory.
      return start(
          Files.exists(earlier) ? settings.incarnationFile(earlier) : settings, given, List.of());
    }
    int most = Math.max(REPLICAS_MAX, file.replicas().size());
    PeerAuthentication authentication =
        given.has("key-file")
            ? ofKey(given.path("key-file"), member)
            : authentication(file, member);
    return start(
        settings(number, processes, most, given, authentication).growsTo(most).group(file.id()),
        given,
        List.of());
  }

  /**
   * The settings of a host.
   *
   * @param most the most processes that its group may get
   */
  public static MemoryHost.Settings settings(
      int number, int processes, int most, MemorySettings given, PeerAuthentication peers) {
    MemoryHost.Settings settings =
        MemoryHost.of(number, processes, given.cardAddress()).authentication(peers);
    given.checkRdma();
    settings.definers(given.definers(most));
    given.limit("bytes-max", Long.MAX_VALUE, settings::bytesMax);
    given.limit("regions-max", 1 << 20, n -> settings.regionsMax((int) n));
    return settings;
  }

  /**
   * Starts a host that defines these regions itself.
   *
   * @throws IllegalArgumentException if the regions exceed its limits
   */
  public static MemoryHost start(
      MemoryHost.Settings settings, MemorySettings given, List<Region> regions) throws IOException {
    MemoryHost host;
    try {
      host = settings.start();
    } catch (IOException e) {
      throw noCard("memory", given.cardAddress().getHostString(), e);
    }
    try {
      // Members may be connected by now, but by default none of them may define regions.
      regions.forEach(host::define);
      return host;
    } catch (IllegalArgumentException e) {
      host.close();
      throw e;
    }
  }

  static Node process(
      GroupFile file, int self, @Nullable Signer signer, @Nullable LogIdentity identity)
      throws IOException {
    VerbsNode.Group members =
        new VerbsNode.Group(addresses(file.replicas(), self), addresses(file.memories(), 0));
    try {
      VerbsNode.Settings settings =
          VerbsNode.of(self, members)
              .authentication(authentication(file, self))
              .hostsAfter(file.firstReplicas());
      if (identity != null) {
        settings.identity(identity);
      }
      return (signer == null ? settings : settings.signer(signer)).start();
    } catch (IOException e) {
      throw noCard("replica", String.valueOf(file.replicas().get(self - 1).host()), e);
    }
  }

  /** The key of a group, for one of its members. */
  public static PeerAuthentication ofKey(Path file, int member) {
    return PeerAuthentication.ofGroup(member, Value.of(Secrets.key(file)));
  }

  /**
   * The credentials of a member.
   *
   * @param member the number of a replica, or {@link GroupFile#firstReplicas} plus that of a
   *     memory. An added replica may have the same as a memory: such a group has one secret for all
   *     members anyway
   */
  private static PeerAuthentication authentication(GroupFile file, int member) {
    ByzantineGroup signing = file.byzantine();
    return signing != null
        ? PeerAuthentication.signed(signing.ofMember(member))
        : PeerAuthentication.ofGroup(member, Value.of(file.key().orElseThrow()));
  }

  private static IOException noCard(String what, String host, IOException e) {
    return new IOException(
        "cannot start a %s on the RDMA card at %s: %s; see remora devices"
            .formatted(what, host, e.getMessage()),
        e);
  }

  /** Resolves only the own address. The name of a member that is down may not exist. */
  private static List<InetSocketAddress> addresses(List<Endpoint> endpoints, int own)
      throws IOException {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      boolean isOwn = addresses.size() + 1 == own;
      InetSocketAddress address =
          isOwn
              ? new InetSocketAddress(endpoint.host(), endpoint.port())
              : InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port());
      if (isOwn && address.isUnresolved()) {
        throw new IOException("cannot resolve the address " + endpoint);
      }
      addresses.add(address);
    }
    return addresses;
  }
}
