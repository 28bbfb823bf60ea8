package org.remora.ordering.msp;

import static org.remora.ordering.msp.MspException.require;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hyperledger.fabric.protos.common.MSPRole.MSPRoleType;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.FabricNodeOUs;
import org.hyperledger.fabric.protos.msp.FabricOUIdentifier;
import org.jspecify.annotations.Nullable;

/**
 * The X.509 membership service provider of one organisation, by the rules that Fabric applies from
 * the channel capability V1_4_3 on. Immutable.
 */
final class Msp {
  /** The most certificates, revocation lists or units in each list of an MSP. */
  private static final int LIST_MAX = 100;

  /** An organisational unit under a chain of authorities; under any if that hash is empty. */
  private record Unit(String name, ByteString certifiers) {}

  private record NodeUnit(MSPRoleType role, Unit unit) {}

  /** Whether one of its certificates or revocation lists is {@link Certificate#isRare rare}. */
  final boolean isRare;

  private final FabricMSPConfig config;
  private final String id;
  private final boolean allowsEd25519;
  private final String signatureHash;
  private final String identifierHash;
  private final Authorities authorities;
  private final Authorities tlsAuthorities;
  private final List<RevocationList> lists = new ArrayList<>();
  private final Set<Unit> requiredUnits = new HashSet<>();

  /** Empty unless node OUs are enabled. */
  private final List<NodeUnit> nodeUnits = new ArrayList<>();

  private final Set<ByteString> admins = new HashSet<>();

  Msp(FabricMSPConfig config, boolean allowsEd25519) throws MspException {
    this.config = config;
    this.id = config.getName();
    this.allowsEd25519 = allowsEd25519;
    require(!id.isEmpty(), "it has no name");
    require(config.getRootCertsCount() > 0, "it has no root certificate");
    // Each peer would look for the private key, and compare the expiry with its own clock.
    require(!config.hasSigningIdentity(), "it contains a signing identity");
    for (Object field : config.getAllFields().values()) {
      require(
          !(field instanceof List<?> list) || list.size() <= LIST_MAX,
          "one of its lists has more than " + LIST_MAX + " entries");
    }
    signatureHash =
        switch (config.getCryptoConfig().getSignatureHashFamily()) {
          case "", "SHA2" -> "SHA-256";
          case "SHA3" -> "SHA3-256";
          default -> throw new MspException("its signature hash family is neither SHA2 nor SHA3");
        };
    identifierHash =
        switch (config.getCryptoConfig().getIdentityIdentifierHashFunction()) {
          case "", "SHA256" -> "SHA-256";
          case "SHA384" -> "SHA-384";
          case "SHA3_256" -> "SHA3-256";
          case "SHA3_384" -> "SHA3-384";
          default -> throw new MspException("its hash function for identifiers is unknown");
        };
    for (ByteString list : config.getRevocationListList()) {
      lists.add(RevocationList.parse(list));
    }
    authorities =
        new Authorities(config.getRootCertsList(), config.getIntermediateCertsList(), lists);
    for (ByteString pem : config.getRootCertsList()) {
      Certificate root = Certificate.parse(pem);
      require(root.mayBeRoot(), "its root " + root + " is not self-signed, or may not sign");
    }
    // Peers cannot load an MSP with invalid TLS authorities.
    tlsAuthorities =
        new Authorities(config.getTlsRootCertsList(), config.getTlsIntermediateCertsList(), lists);
    List<Certificate> all = new ArrayList<>(authorities.all());
    all.addAll(tlsAuthorities.all());
    for (ByteString pem : config.getAdminsList()) {
      all.add(Certificate.parse(pem));
    }
    isRare = all.stream().anyMatch(c -> c.isRare) || lists.stream().anyMatch(list -> list.isRare);
    for (FabricOUIdentifier unit : config.getOrganizationalUnitIdentifiersList()) {
      require(!unit.getCertificate().isEmpty(), "an organisational unit has no certificate");
      requiredUnits.add(unit(unit));
    }
    addNodeUnits(config.getFabricNodeOus());
    addAdmins(config.getAdminsList());
  }

  private void addNodeUnits(FabricNodeOUs nodes) throws MspException {
    if (nodes.hasClientOuIdentifier()) {
      nodeUnits.add(new NodeUnit(MSPRoleType.CLIENT, unit(nodes.getClientOuIdentifier())));
    }
    if (nodes.hasPeerOuIdentifier()) {
      nodeUnits.add(new NodeUnit(MSPRoleType.PEER, unit(nodes.getPeerOuIdentifier())));
    }
    if (nodes.hasAdminOuIdentifier()) {
      nodeUnits.add(new NodeUnit(MSPRoleType.ADMIN, unit(nodes.getAdminOuIdentifier())));
    }
    if (nodes.hasOrdererOuIdentifier()) {
      nodeUnits.add(new NodeUnit(MSPRoleType.ORDERER, unit(nodes.getOrdererOuIdentifier())));
    }
    // Peers check the certificates of disabled units too.
    if (!nodes.getEnable()) {
      nodeUnits.clear();
    }
  }

  private void addAdmins(List<ByteString> certificates) throws MspException {
    require(
        !certificates.isEmpty() || nodeUnits.stream().anyMatch(n -> n.role == MSPRoleType.ADMIN),
        "it has neither an administrator's certificate nor a node OU for administrators");
    for (ByteString pem : certificates) {
      Identity admin = identity(pem);
      if (nodeUnits.isEmpty()) {
        require(admin.isValid(), "its administrator is " + admin);
      } else {
        Set<MSPRoleType> roles = nodeRoles(admin.certificate);
        require(
            roles.contains(MSPRoleType.CLIENT) || roles.contains(MSPRoleType.ADMIN),
            "its administrator " + admin + " is in neither the clients' nor the admins' node OU");
      }
      admins.add(Authorities.normalized(authorities.chain(admin.certificate), 0));
    }
  }

  private Unit unit(FabricOUIdentifier unit) throws MspException {
    ByteString pem = unit.getCertificate();
    return new Unit(
        unit.getOrganizationalUnitIdentifier(),
        pem.isEmpty() ? ByteString.EMPTY : certifiers(authorities.chainOfAuthority(pem), 0));
  }

  private ByteString certifiers(List<Certificate> chain, int from) {
    ByteString all = ByteString.EMPTY;
    for (int i = from; i < chain.size(); i++) {
      all = all.concat(Authorities.normalized(chain, i));
    }
    return ByteString.copyFrom(VerifyingKey.digest(identifierHash, all));
  }

  /** The identity with this certificate, which must have a chain to a root. */
  Identity identity(ByteString pem) throws MspException {
    Certificate certificate = Certificate.parse(pem);
    // Stored entries of release 0.3 with such a creator were refused, and a replay must do the
    // same.
    // That release had no rare MSP. No migration can drop the entries, because they are signed.
    if (certificate.isRare && !isRare) {
      throw new MspException(
          "the certificate "
              + certificate
              + " has a BMPString, a NumericString, P-224 or an unusual URI, and its MSP has none");
    }
    List<Certificate> chain = authorities.chain(certificate);
    ByteString normalized = Authorities.normalized(chain, 0);
    ByteString certifiers = certifiers(chain, 1);
    String defect = defect(chain, certifiers);
    Set<MSPRoleType> roles = EnumSet.noneOf(MSPRoleType.class);
    if (defect == null) {
      roles.add(MSPRoleType.MEMBER);
      roles.addAll(nodeRoles(certificate));
    }
    // As in Fabric, a listed administrator keeps that role even if it is revoked.
    if (admins.contains(normalized)) {
      roles.add(MSPRoleType.ADMIN);
    }
    return new Identity(id, signatureHash, certificate, normalized, certifiers, roles, defect);
  }

  /** Checks the rules of peers that the constructor leaves out. See {@link Flaws}. */
  void checkForPeers() throws MspException {
    for (RevocationList list : lists) {
      refuse(Flaws.ofList(list));
    }
    checkForPeers(authorities, config.getRootCertsList(), config.getIntermediateCertsList());
    checkForPeers(
        tlsAuthorities, config.getTlsRootCertsList(), config.getTlsIntermediateCertsList());
    FabricNodeOUs nodes = config.getFabricNodeOus();
    List<FabricOUIdentifier> units = new ArrayList<>(config.getOrganizationalUnitIdentifiersList());
    units.add(nodes.getClientOuIdentifier());
    units.add(nodes.getPeerOuIdentifier());
    units.add(nodes.getAdminOuIdentifier());
    units.add(nodes.getOrdererOuIdentifier());
    for (FabricOUIdentifier unit : units) {
      if (!unit.getCertificate().isEmpty()) {
        List<Certificate> chain = authorities.chainOfAuthority(unit.getCertificate());
        require(
            chain.size() == 1 || !authorities.hasAuthoritiesBelow(chain.get(0)),
            "the OU '%s' names the intermediate authority %s, which has another one below it"
                .formatted(unit.getOrganizationalUnitIdentifier(), chain.get(0)));
      }
    }
    for (ByteString pem : config.getAdminsList()) {
      Certificate admin = Certificate.parse(pem);
      checkForPeers(admin);
      // Peers find no OU in such a certificate.
      require(
          !admin.isAuthority && !authorities.hasAuthoritiesBelow(authorities.chain(admin).get(1)),
          "its administrator "
              + admin
              + " is an authority, or its issuer has authorities below it");
    }
  }

  private static void checkForPeers(
      Authorities all, List<ByteString> roots, List<ByteString> intermediates) throws MspException {
    for (Certificate authority : all.all()) {
      refuse(all.flaw(authority));
    }
    Set<ByteString> issued = new HashSet<>();
    for (ByteString pem : roots) {
      Certificate root = Certificate.parse(pem);
      if (!root.subject.equals(root.issuer) || !root.isSignedBy(root)) {
        issued.add(root.der);
      }
    }
    for (ByteString pem : intermediates) {
      Certificate both = Certificate.parse(pem);
      // Peers find one chain that ends at it, and one that goes on.
      require(!issued.contains(both.der), both + " is both a root and an intermediate authority");
    }
  }

  /** Checks that peers read the certificate of an identity, and find the same chain. */
  void checkForPeers(Certificate certificate) throws MspException {
    refuse(authorities.flaw(certificate));
  }

  /** Whether one of its TLS authorities has issued a certificate. */
  boolean hasIssuedTls(ByteString pem) {
    return tlsAuthorities.all().stream().anyMatch(each -> Certificate.isIssuedBy(pem, each));
  }

  private static void refuse(@Nullable String flaw) throws MspException {
    if (flaw != null) {
      throw new MspException(flaw);
    }
  }

  private Set<MSPRoleType> nodeRoles(Certificate certificate) {
    Set<MSPRoleType> roles = EnumSet.noneOf(MSPRoleType.class);
    for (NodeUnit node : nodeUnits) {
      if (certificate.units.contains(node.unit.name)) {
        roles.add(node.role);
      }
    }
    return roles;
  }

  private @Nullable String defect(List<Certificate> chain, ByteString certifiers) {
    Certificate certificate = chain.get(0);
    if (certificate.isAuthority) {
      return "an authority's certificate is no identity";
    } else if (certificate.key instanceof VerifyingKey.Rsa) {
      return "Fabric allows RSA keys for authorities only";
    } else if (certificate.key instanceof VerifyingKey.Edwards && !allowsEd25519) {
      return "Ed25519 keys need the channel capability V3_0";
    } else if (authorities.hasAuthoritiesBelow(chain.get(1))) {
      return "its issuer has intermediate authorities, and only those may issue identities";
    } else if (authorities.isRevoked(chain)) {
      return "its certificate is revoked";
    } else if (!requiredUnits.isEmpty()
        && certificate.units.stream()
            .noneMatch(name -> requiredUnits.contains(new Unit(name, certifiers)))) {
      return "it is in none of the MSP's organisational units";
    }
    Map<String, ByteString> issuers = new HashMap<>();
    nodeUnits.forEach(node -> issuers.put(node.unit.name, node.unit.certifiers));
    int count = 0;
    for (String name : certificate.units) {
      ByteString issuer = issuers.get(name);
      if (issuer != null) {
        if (!issuer.isEmpty() && !issuer.equals(certifiers)) {
          return "the node OU '" + name + "' belongs to another authority";
        }
        count++;
      }
    }
    return nodeUnits.isEmpty() || count == 1 ? null : "it must be in one node OU, not in " + count;
  }
}
