package org.remora.ordering.network;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.hyperledger.fabric.protos.msp.FabricCryptoConfig;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.FabricNodeOUs;
import org.hyperledger.fabric.protos.msp.FabricOUIdentifier;
import org.hyperledger.fabric.protos.msp.MSPConfig;

/**
 * An organisation with node OUs: an authority for signatures, one for TLS, and the files of all
 * that it has enrolled. Thread-safe.
 */
public final class Organization {
  private static final Duration LIFETIME = Duration.ofDays(3_650);

  /** The authorities begin this much earlier, so that they can issue expired certificates. */
  private static final Duration PAST = Duration.ofDays(365);

  /** Certificates begin this much earlier, because the clocks of machines may differ. */
  private static final Duration SKEW = Duration.ofHours(1);

  /** The role of an enrollment. Its name in lower case is the certificate's OU. */
  public enum Role {
    /** An application's user. */
    CLIENT("Client", "users"),
    /** A peer. */
    PEER("Peer", "peers"),
    /** An administrator. */
    ADMIN("Admin", "users"),
    /** An orderer. */
    ORDERER("Orderer", "orderers");

    private final String title;
    private final String folder;

    Role(String title, String folder) {
      this.title = title;
      this.folder = folder;
    }

    private String unit() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final String name;
  private final String domain;
  private final String folder;
  private final Instant created = Instant.now();
  private final Authority signing;
  private final Authority tls;
  private final Map<String, String> files = new LinkedHashMap<>();

  private Organization(
      String name, String domain, String folder, Authority signing, Authority tls) {
    this.name = name;
    this.domain = domain;
    this.folder = folder;
    this.signing = signing;
    this.tls = tls;
    files.put(folder + "/ca/ca." + domain + "-cert.pem", authority());
    files.put(folder + "/ca/priv_sk", signing.own().key());
    files.put(folder + "/tlsca/tlsca." + domain + "-cert.pem", tlsAuthority());
    files.put(folder + "/tlsca/priv_sk", tls.own().key());
    addMsp(folder + "/msp");
  }

  /**
   * Creates an organisation with new keys. Its authorities are valid from a year ago, for ten years
   * from now.
   *
   * @param name its name in a channel's configuration; its MSP id is this name followed by {@code
   *     MSP}
   * @param domain ends the names of its certificates and folders, such as {@code org.test}
   * @param ofOrderers whether its folder is among those of the orderers' organisations
   */
  public static Organization create(String name, String domain, boolean ofOrderers) {
    Instant now = Instant.now();
    return new Organization(
        name,
        domain,
        folder(domain, ofOrderers),
        new Authority(domain, "ca." + domain, now.minus(PAST), now.plus(LIFETIME)),
        new Authority(domain, "tlsca." + domain, now.minus(PAST), now.plus(LIFETIME)));
  }

  /** An organisation of orderers, with the authorities that it has in a written network. */
  static Organization ofOrderers(Path network, String name, String domain) throws IOException {
    String folder = folder(domain, true);
    Path own = network.resolve(folder);
    return new Organization(
        name, domain, folder, read(own, "ca", domain), read(own, "tlsca", domain));
  }

  private static Authority read(Path folder, String kind, String domain) throws IOException {
    Path own = folder.resolve(kind);
    return new Authority(own.resolve(kind + "." + domain + "-cert.pem"), own.resolve("priv_sk"));
  }

  static String folder(String domain, boolean ofOrderers) {
    return "crypto/" + (ofOrderers ? "orderer" : "peer") + "Organizations/" + domain;
  }

  String domain() {
    return domain;
  }

  /** Its name in a channel's configuration. */
  public String name() {
    return name;
  }

  /** The id of its MSP. */
  public String mspId() {
    return name + "MSP";
  }

  /** The certificate of its authority for signatures, in PEM. */
  public String authority() {
    return signing.own().certificate();
  }

  /** The certificate of its authority for TLS, in PEM. */
  public String tlsAuthority() {
    return tls.own().certificate();
  }

  /** As the other {@code enroll}, with certificates that are valid for ten years. */
  public Enrollment enroll(String shortName, Role role, List<String> hosts) {
    return enroll(shortName, role, hosts, created.minus(SKEW), created.plus(LIFETIME));
  }

  /**
   * Issues the certificates of a node or user, and adds their files. These replace the files of an
   * earlier enrollment with that name.
   *
   * @param shortName such as {@code peer0} or {@code User1}; the domain is appended
   * @param hosts the host names and IP addresses in its TLS certificate
   * @param from the beginning of both certificates; at most a year ago
   * @param until their end, which may be in the past
   */
  public synchronized Enrollment enroll(
      String shortName, Role role, List<String> hosts, Instant from, Instant until) {
    boolean isNode = role == Role.PEER || role == Role.ORDERER;
    String fullName = shortName + (isNode ? "." : "@") + domain;
    String own = folder + "/" + role.folder + "/" + fullName;
    Authority.Pair signer = signing.signer(fullName, role.unit(), from, until);
    Authority.Pair ofTls = tls.tls(fullName, hosts, from, until);
    addMsp(own + "/msp");
    files.put(own + "/msp/signcerts/" + fullName + "-cert.pem", signer.certificate());
    files.put(own + "/msp/keystore/priv_sk", signer.key());
    files.put(own + "/tls/ca.crt", tlsAuthority());
    files.put(own + (isNode ? "/tls/server.crt" : "/tls/client.crt"), ofTls.certificate());
    files.put(own + (isNode ? "/tls/server.key" : "/tls/client.key"), ofTls.key());
    return new Enrollment(
        mspId(), own, signer.certificate(), signer.key(), ofTls.certificate(), ofTls.key());
  }

  private void addMsp(String msp) {
    String authorityFile = "cacerts/ca." + domain + "-cert.pem";
    StringBuilder units = new StringBuilder("NodeOUs:\n  Enable: true\n");
    for (Role role : Role.values()) {
      units.append("  ").append(role.title).append("OUIdentifier:\n");
      units.append("    Certificate: ").append(authorityFile).append('\n');
      units.append("    OrganizationalUnitIdentifier: ").append(role.unit()).append('\n');
    }
    files.put(msp + "/" + authorityFile, authority());
    files.put(msp + "/tlscacerts/tlsca." + domain + "-cert.pem", tlsAuthority());
    files.put(msp + "/config.yaml", units.toString());
  }

  /** The texts of its files so far, by their paths relative to the directory of the network. */
  public synchronized Map<String, String> files() {
    return new LinkedHashMap<>(files);
  }

  /** The value {@code MSP} of this organisation in a channel's configuration. */
  public MSPConfig msp() {
    FabricMSPConfig config =
        FabricMSPConfig.newBuilder()
            .setName(mspId())
            .addRootCerts(ByteString.copyFromUtf8(authority()))
            .addTlsRootCerts(ByteString.copyFromUtf8(tlsAuthority()))
            .setCryptoConfig(
                FabricCryptoConfig.newBuilder()
                    .setSignatureHashFamily("SHA2")
                    .setIdentityIdentifierHashFunction("SHA256"))
            .setFabricNodeOus(
                FabricNodeOUs.newBuilder()
                    .setEnable(true)
                    .setClientOuIdentifier(unit(Role.CLIENT))
                    .setPeerOuIdentifier(unit(Role.PEER))
                    .setAdminOuIdentifier(unit(Role.ADMIN))
                    .setOrdererOuIdentifier(unit(Role.ORDERER)))
            .build();
    return MSPConfig.newBuilder().setConfig(config.toByteString()).build();
  }

  private FabricOUIdentifier unit(Role role) {
    return FabricOUIdentifier.newBuilder()
        .setCertificate(ByteString.copyFromUtf8(authority()))
        .setOrganizationalUnitIdentifier(role.unit())
        .build();
  }
}
