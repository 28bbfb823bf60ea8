package org.remora.ordering;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one {@link Orderer}. Begin with {@link #of}. Immutable.
 *
 * @param directory holds the blocks of all channels; it is created if it is missing
 * @param mspId the name of this orderer's organisation in the channels' configurations
 * @param msp the MSP folder with the identity that signs blocks, as Fabric's tools write it
 * @param clients the gRPC port for Broadcast and Deliver
 * @param participation the port for {@code osnadmin}; null for none
 * @param operations Fabric's operations port; null for none
 * @param fetching the certificate that this orderer presents to other orderers, and authorities of
 *     theirs beside those in the channels; null for the certificate of {@code clients}
 * @param sources orderers to fetch blocks from beside a channel's endpoints, as {@code host:port}
 * @param reserveBytes the free space of {@code directory} below which envelopes are refused
 * @param limits sizes and times of requests
 * @param cutsEarly whether a block is cut as soon as the previous one is on its way, without
 *     waiting for the channel's {@code BatchTimeout}
 * @param checksExpiry whether clients with an expired certificate are refused
 * @param assumesStopped whether the caller vouches that a joined channel's other ordering service
 *     orders nothing any more. Otherwise a join needs evidence of that; see {@link Orderer#join}
 * @param clusterCertificate a PEM file with a further certificate by which Raft-type channels may
 *     list this orderer; null for none
 */
public record OrdererSettings(
    Path directory,
    String mspId,
    Path msp,
    Port clients,
    @Nullable Port participation,
    @Nullable Port operations,
    @Nullable Tls fetching,
    List<String> sources,
    long reserveBytes,
    Limits limits,
    boolean cutsEarly,
    boolean checksExpiry,
    boolean assumesStopped,
    @Nullable Path clusterCertificate) {
  /** Checks that nothing is missing. */
  public OrdererSettings {
    Objects.requireNonNull(directory);
    Objects.requireNonNull(mspId);
    Objects.requireNonNull(msp);
    Objects.requireNonNull(clients);
    Objects.requireNonNull(limits);
    sources = List.copyOf(sources);
  }

  /**
   * Settings with the default limits, a reserve of 256 MiB, and with no port but that for clients.
   */
  public static OrdererSettings of(Path directory, String mspId, Path msp, Port clients) {
    return new OrdererSettings(
        directory,
        mspId,
        msp,
        clients,
        null,
        null,
        null,
        List.of(),
        256 << 20,
        Limits.DEFAULT,
        false,
        true,
        true,
        null);
  }

  /** These settings with a port for {@code osnadmin}. */
  public OrdererSettings withParticipation(Port port) {
    return with(copy -> copy.participation = port);
  }

  /** These settings with an operations port. */
  public OrdererSettings withOperations(Port port) {
    return with(copy -> copy.operations = port);
  }

  /** These settings with other files for connections to other orderers. */
  public OrdererSettings withFetching(Tls tls) {
    return with(copy -> copy.fetching = tls);
  }

  /** These settings with further orderers to fetch blocks from. */
  public OrdererSettings withSources(List<String> addresses) {
    return with(copy -> copy.sources = addresses);
  }

  /** These settings with another reserve on the disk. */
  public OrdererSettings withReserveBytes(long bytes) {
    return with(copy -> copy.reserveBytes = bytes);
  }

  /** These settings with other limits. */
  public OrdererSettings withLimits(Limits other) {
    return with(copy -> copy.limits = other);
  }

  /** These settings with or without early cuts. */
  public OrdererSettings withCutsEarly(boolean early) {
    return with(copy -> copy.cutsEarly = early);
  }

  /** These settings with or without the check of expiry, which the Byzantine log needs. */
  public OrdererSettings withChecksExpiry(boolean checks) {
    return with(copy -> copy.checksExpiry = checks);
  }

  /** These settings with or without the assumption that other ordering services have stopped. */
  public OrdererSettings withAssumesStopped(boolean assumes) {
    return with(copy -> copy.assumesStopped = assumes);
  }

  /** These settings with the certificate of Fabric's separate cluster port. */
  public OrdererSettings withClusterCertificate(Path file) {
    return with(copy -> copy.clusterCertificate = file);
  }

  /** These settings with another address for clients. */
  OrdererSettings withClientsAt(InetSocketAddress listen) {
    return with(copy -> copy.clients = new Port(listen, clients.tls()));
  }

  private OrdererSettings with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new OrdererSettings(
        directory,
        mspId,
        msp,
        copy.clients,
        copy.participation,
        copy.operations,
        copy.fetching,
        copy.sources,
        copy.reserveBytes,
        copy.limits,
        copy.cutsEarly,
        copy.checksExpiry,
        copy.assumesStopped,
        copy.clusterCertificate);
  }

  /** A mutable copy of the optional settings. */
  private final class Copy {
    Port clients = clients();
    @Nullable Port participation = participation();
    @Nullable Port operations = operations();
    @Nullable Tls fetching = fetching();
    List<String> sources = sources();
    long reserveBytes = reserveBytes();
    Limits limits = limits();
    boolean cutsEarly = cutsEarly();
    boolean checksExpiry = checksExpiry();
    boolean assumesStopped = assumesStopped();
    @Nullable Path clusterCertificate = clusterCertificate();
  }

  /**
   * An address to listen on.
   *
   * @param listen with port 0 the system chooses one
   * @param tls null for plain text
   */
  public record Port(InetSocketAddress listen, @Nullable Tls tls) {}

  /**
   * The PEM files of a port. Renewed files are used without a restart.
   *
   * @param certificate the server's certificate, followed by those of intermediate authorities
   * @param key its private key
   * @param clientAuthorities the authorities of clients' certificates. The gRPC port also trusts
   *     the TLS authorities of all organisations in its channels
   * @param mutual whether every client must present a certificate. Without it, the participation
   *     API and {@code /logspec} still demand one
   */
  public record Tls(Path certificate, Path key, List<Path> clientAuthorities, boolean mutual) {
    /** Copies the list. */
    public Tls {
      clientAuthorities = List.copyOf(clientAuthorities);
    }
  }

  /**
   * Sizes and times of requests. All must be positive.
   *
   * @param messageBytes the largest gRPC message that is received
   * @param joinBytes the largest request of the participation API
   * @param timeWindow how far the timestamp of a Deliver request may be from this machine's clock
   * @param clientPingMin the shortest interval at which a client may ping
   * @param ping the time without traffic after which the server pings a client
   * @param pingTimeout the time after which an unanswered ping ends the connection
   */
  public record Limits(
      int messageBytes,
      int joinBytes,
      Duration timeWindow,
      Duration clientPingMin,
      Duration ping,
      Duration pingTimeout) {
    /** 100 MiB, 100 MiB, 15 minutes, 60 seconds, 2 hours and 20 seconds. */
    public static final Limits DEFAULT =
        new Limits(
            100 << 20,
            100 << 20,
            Duration.ofMinutes(15),
            Duration.ofSeconds(60),
            Duration.ofHours(2),
            Duration.ofSeconds(20));

    /** Refuses a limit that is not positive, with an {@link IllegalArgumentException}. */
    public Limits {
      if (messageBytes <= 0 || joinBytes <= 0) {
        throw new IllegalArgumentException("the size limits of an orderer must be positive");
      }
      for (Duration each : List.of(timeWindow, clientPingMin, ping, pingTimeout)) {
        if (each.isNegative() || each.isZero()) {
          throw new IllegalArgumentException("the times of an orderer must be positive: " + each);
        }
      }
    }
  }
}
