package org.remora.ordering.network;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Block;
import org.remora.memory.Value;
import org.remora.ordering.network.Organization.Role;

/**
 * A Fabric network with new keys: the organisation {@code OrdererMSP} ({@code orderer.test}) with
 * its orderers and an administrator, and {@code OrgMSP} ({@code org.test}) with a peer, an
 * administrator and a user. It is for development, because one program has all keys. Thread-safe.
 */
public final class DevelopmentNetwork {
  private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1");

  private final List<InetSocketAddress> endpoints;

  /** One for all orderers, or one for each. */
  private final List<Organization> ordering;

  private final Organization application = Organization.create("Org", "org.test", false);
  private final List<Enrollment> orderers = new ArrayList<>();
  private final List<Enrollment> ordererAdmins = new ArrayList<>();
  private final Enrollment peer = application.enroll("peer0", Role.PEER, hosts("peer0.org.test"));
  private final Enrollment admin = application.enroll("Admin", Role.ADMIN, List.of());
  private final Enrollment user = application.enroll("User1", Role.CLIENT, List.of());

  private DevelopmentNetwork(List<InetSocketAddress> endpoints, List<Organization> ordering) {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("a network needs at least one orderer");
    }
    this.endpoints = List.copyOf(endpoints);
    this.ordering = ordering;
    ordering.forEach(each -> ordererAdmins.add(each.enroll("Admin", Role.ADMIN, List.of())));
    for (int n = 1; n <= endpoints.size(); n++) {
      orderers.add(enroll(ordererOrganization(n), n, endpoints.get(n - 1).getHostString()));
    }
  }

  static Enrollment enroll(Organization own, int number, String host) {
    String name = "o" + number;
    return own.enroll(name, Role.ORDERER, hosts(name + "." + own.domain(), host));
  }

  private static List<String> hosts(String... own) {
    return Stream.concat(Stream.of(own), LOOPBACK.stream()).distinct().toList();
  }

  /**
   * Generates a network in memory.
   *
   * @param endpoints the address of each orderer for clients and peers. Names are not resolved
   * @throws IllegalArgumentException if there is none
   */
  public static DevelopmentNetwork generate(List<InetSocketAddress> endpoints) {
    return new DevelopmentNetwork(
        endpoints, List.of(Organization.create("Orderer", "orderer.test", true)));
  }

  /**
   * As {@link #generate}, but orderer N has an organisation of its own: {@code OrdererNMSP} ({@code
   * ordererN.test}). An update of the orderers then needs most of their administrators.
   */
  public static DevelopmentNetwork consortium(List<InetSocketAddress> endpoints) {
    return new DevelopmentNetwork(
        endpoints,
        IntStream.rangeClosed(1, endpoints.size())
            .mapToObj(n -> Organization.create("Orderer" + n, "orderer" + n + ".test", true))
            .toList());
  }

  /** The addresses of the orderers. */
  public List<InetSocketAddress> endpoints() {
    return endpoints;
  }

  /** The organisation of the orderers; in a consortium, of the first. */
  public Organization ordererOrganization() {
    return ordering.get(0);
  }

  /** The organisation of an orderer, from 1. */
  public Organization ordererOrganization(int number) {
    return ordering.get(ordering.size() == 1 ? 0 : number - 1);
  }

  /** The organisation of the peer and the user. */
  public Organization applicationOrganization() {
    return application;
  }

  /** An orderer, from 1. That number is also its id in a BFT channel. */
  public Enrollment orderer(int number) {
    return orderers.get(number - 1);
  }

  /** The administrator of the orderers, who may change a channel's batch sizes and orderers. */
  public Enrollment ordererAdmin() {
    return ordererAdmins.get(0);
  }

  /** The peer. It may read a channel, but not write to it. */
  public Enrollment peer() {
    return peer;
  }

  /** The administrator of the peer's organisation. */
  public Enrollment admin() {
    return admin;
  }

  /** A user, who may read and write. */
  public Enrollment user() {
    return user;
  }

  /** Makes block 0 of a new channel of all organisations. Each call gives another block. */
  public Block genesis(ChannelProfile profile) {
    return new Genesis(this, profile).block();
  }

  /** The texts of all files, by their relative paths in the layout of {@code cryptogen}. */
  public Map<String, String> files() {
    Map<String, String> files = new LinkedHashMap<>();
    ordering.forEach(each -> files.putAll(each.files()));
    files.putAll(application.files());
    return files;
  }

  /** The {@link #files}, and block 0 of a new channel as {@code NAME.block}. */
  public Map<String, Value> filesWith(ChannelProfile channel) {
    Map<String, Value> all = new LinkedHashMap<>();
    files().forEach((name, text) -> all.put(name, Value.of(text)));
    all.put(channel.name() + ".block", Value.of(genesis(channel).toByteArray()));
    return all;
  }

  /** Whether one of the {@link #files} holds a private key. */
  public static boolean isSecret(String path) {
    return path.endsWith("_sk") || path.endsWith(".key");
  }

  /**
   * Writes the {@link #files} below a directory. Only the owner can read the private keys.
   *
   * @throws IOException also if a file exists; it is left unchanged
   */
  public void writeTo(Path directory) throws IOException {
    for (Map.Entry<String, String> each : files().entrySet()) {
      Path file = directory.resolve(each.getKey());
      Files.createDirectories(file.resolveSibling(""));
      String mode = isSecret(each.getKey()) ? "rw-------" : "rw-r--r--";
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode)));
      Files.writeString(file, each.getValue());
    }
  }
}
