package org.remora.group.config;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.group.GroupException;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.Tuning;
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
      return byzantineMemory(file, byzantine, number, given);
    }
    int most = Math.max(REPLICAS_MAX, file.replicas().size());
    PeerAuthentication authentication =
        given.has("key-file")
            ? ofKey(given.path("key-file"), member)
            : authentication(file, member);
    MemoryHost.Settings settings =
        settings(number, processes, most, given, authentication)
            .growsTo(most)
            .group(file.id())
            .polledLocallyBy(number);
    return start(settings, file, number, given, file.memories().size() > 1);
  }

  private static Host byzantineMemory(
      GroupFile file, ByzantineGroup group, int number, MemorySettings given) throws IOException {
    int processes = file.firstReplicas();
    group.refuseEarlierMemory(number, name -> startFile(file, given, name));
    MemoryStart first = MemoryStart.prepare(file, group, number, given);
    MemoryHost.Settings settings =
        settings(number, processes, processes, given, authentication(file, processes + number))
            .definers(ProcessSet.none())
            .regions(List.of(group.region()))
            .firstStartFile(startFile(file, given, group.firstStartFile(number)));
    try {
      Host host = start(settings, file, number, given, file.memories().size() > 2);
      first.started();
      return host;
    } catch (RegionConflictException e) {
      throw Starts.ofAnotherLog(group, number, given, e);
    }
  }

  /**
   * The record of a memory's first start. Safety: a memory that began without a journal has it
   * beside the group file. Without that record, its first journal would pass for a memory that was
   * never written.
   */
  private static Path startFile(GroupFile file, MemorySettings given, String name) {
    return Files.exists(file.beside(name))
        ? file.beside(name)
        : Starts.besideMemory(file, given, name);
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
    Durability durability = given.durability().orElse(null);
    if (durability != null) {
      settings.store(durability.open(given.number(), false, null));
    }
    MemoryHost host = start(settings, given);
    try {
      // Members may be connected by now, but by default none of them may define regions.
      regions.forEach(host::define);
      return host;
    } catch (IllegalArgumentException e) {
      host.close();
      throw e;
    }
  }

  /**
   * Starts the memory of a group. {@code isRefilled} if the others can replace a damaged journal.
   */
  private static Host start(
      MemoryHost.Settings settings,
      GroupFile file,
      int number,
      MemorySettings given,
      boolean isRefilled)
      throws IOException {
    RdmaSection rdma = file.rdma();
    settings.tuning(tuning(rdma));
    if (rdma.answersFromRam()) {
      settings.answersFromRam();
    }
    Durability durability = given.durability().orElse(null);
    if (durability != null) {
      settings.store(durability.open(number, isRefilled, file.id()));
    } else if (rdma.demandsDisks()) {
      throw new GroupException(
          file
              + " has 'answer-from: disk', but memory "
              + number
              + " has no place on a disk: set 'directory', or 'answer-from: ram'");
    }
    return start(settings, given);
  }

  private static MemoryHost start(MemoryHost.Settings settings, MemorySettings given)
      throws IOException {
    try {
      return settings.start();
    } catch (IOException e) {
      throw noCard("memory", given.cardAddress().getHostString(), e);
    } catch (OutOfMemoryError e) {
      throw new IOException(
          "the memory's regions do not fit into this JVM: "
              + e.getMessage()
              + "; raise -XX:MaxDirectMemorySize",
          e);
    }
  }

  static Node process(
      GroupFile file,
      int self,
      @Nullable Signer signer,
      @Nullable LogIdentity identity,
      FirstEpoch epoch)
      throws IOException {
    VerbsNode.Group members =
        new VerbsNode.Group(addresses(file.replicas(), self), addresses(file.memories(), 0));
    try {
      VerbsNode.Settings settings =
          VerbsNode.of(self, members)
              .epoch(epoch.number(), epoch.isGuessed(), epoch::raised)
              .authentication(authentication(file, self))
              .hostsAfter(file.firstReplicas())
              .tuning(tuning(file.rdma()));
      if (identity != null) {
        settings.identity(identity);
      }
      return (signer == null
              ? settings
              : settings.signer(signer).onlyMemories(Starts.usedMemories(file)))
          .start();
    } catch (IOException e) {
      throw noCard("replica", String.valueOf(file.replicas().get(self - 1).host()), e);
    }
  }

  /**
   * The settings of a sparse cluster, from a file that has only the section {@code rdma}.
   *
   * @throws GroupException if the file is wrong
   */
  public static Tuning tuningOfSparse(Path file) {
    RdmaSection rdma = RdmaSection.of(YamlMap.read(file, Set.of("rdma")));
    if (rdma.isFast() || rdma.answersFromRam()) {
      throw new GroupException(
          file + ": a sparse cluster answers from its disks; remove 'profile' and 'answer-from'");
    }
    return tuning(rdma);
  }

  private static Tuning tuning(RdmaSection rdma) {
    Tuning tuning = rdma.isFast() ? Tuning.DEFAULT.withPollingCallers() : Tuning.DEFAULT;
    if (rdma.spinMicros() >= 0) {
      tuning = tuning.withSpinNanos(1_000L * rdma.spinMicros());
    }
    if (rdma.resendMicros() >= 0) {
      tuning = tuning.withResendNanos(1_000L * rdma.resendMicros());
    }
    if (rdma.serviceLevel() >= 0) {
      tuning = tuning.withServiceLevel(rdma.serviceLevel());
    }
    return rdma.trafficClass() < 0 ? tuning : tuning.withTrafficClass(rdma.trafficClass());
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
