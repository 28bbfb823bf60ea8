package org.remora.ordering.generated;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.FabricNodeOUs;
import org.hyperledger.fabric.protos.msp.FabricOUIdentifier;
import org.hyperledger.fabric.protos.msp.SerializedIdentity;

/** An MSP with its authorities and an administrator. One of the certificates may deviate. */
final class Organisation {
  static final List<String> HOLDERS =
      List.of("root", "issuing", "listed", "signer", "TLS root", "list");

  final FabricMSPConfig.Builder msp = FabricMSPConfig.newBuilder();
  final Holder tlsRoot;
  final Holder issuing;

  /** An administrator by its OU. */
  final Holder signer;

  private final Choices choices;
  private final String deviant;
  private final String id;
  private final Holder root;

  /** The authority above {@link #issuing}. */
  private Holder upper;

  Organisation(Choices choices, String id) throws GeneralSecurityException, IOException {
    this.choices = choices;
    this.id = id;
    deviant = choices.of("of", HOLDERS.toArray(String[]::new));
    String limit = choices.of("constraint", "+org.test", "+.org.test", "-a.org.test", "-.org.test");
    byte[] constraints =
        limit.isEmpty()
            ? Asn1.NONE
            : Holder.constraints(
                limit.startsWith("+") ? 0xa0 : 0xa1, Asn1.text(0x82, limit.substring(1)));
    root = new Holder(choices("root"), id + " root", null, null, constraints);
    tlsRoot = new Holder(choices("TLS root"), id + " TLS", null, null);
    msp.setName(id).addRootCerts(root.pem).addTlsRootCerts(tlsRoot.pem);
    String levels = choices.of("intermediates", "1", "2");
    upper = root;
    if (levels.equals("2")) {
      upper = plain("upper", null, root);
      msp.addIntermediateCerts(upper.pem);
    }
    if (levels.isEmpty() && !deviant.equals("issuing")) {
      issuing = root;
    } else {
      issuing = new Holder(choices("issuing"), id + " issuing", null, upper);
      msp.addIntermediateCerts(issuing.pem);
    }
    signer = new Holder(choices("signer"), id + " signer", "admin", issuing);
    addUnits();
    addAdministrator();
    addRevocations();
    changeLists();
  }

  private Choices choices(String holder) {
    return deviant.equals(holder) ? choices : choices.ordinary();
  }

  Holder plain(String name, String unit, Holder issuer)
      throws GeneralSecurityException, IOException {
    return new Holder(choices.ordinary(), id + " " + name, unit, issuer);
  }

  ByteString serialized(Holder holder) {
    return SerializedIdentity.newBuilder()
        .setMspid(id)
        .setIdBytes(holder.pem)
        .build()
        .toByteString();
  }

  private ByteString authority(String subject) {
    return switch (choices.of(subject, "root", "upper", "issuing", "TLS", "junk")) {
      case "root" -> root.pem;
      case "upper" -> upper.pem;
      case "issuing" -> issuing.pem;
      case "TLS" -> tlsRoot.pem;
      case "junk" -> ByteString.copyFromUtf8("junk");
      default -> ByteString.EMPTY;
    };
  }

  private void addUnits() {
    ByteString required = authority("OU");
    if (!required.isEmpty() || choices.has("OU without certificate")) {
      msp.addOrganizationalUnitIdentifiers(unit(choices.any("admin", "sales"), required));
    }
    ByteString named = authority("node OU");
    FabricNodeOUs.Builder nodes = msp.getFabricNodeOusBuilder().setEnable(true);
    nodes.setClientOuIdentifier(unit("client", named));
    nodes.setPeerOuIdentifier(unit("peer", ByteString.EMPTY));
    nodes.setAdminOuIdentifier(
        unit("admin", choices.random.nextBoolean() ? named : ByteString.EMPTY));
    nodes.setOrdererOuIdentifier(unit("orderer", ByteString.EMPTY));
    switch (choices.of("node OUs", "off", "none", "empty", "no admin", "equal", "nameless")) {
      case "off" -> nodes.setEnable(false);
      case "none" -> msp.clearFabricNodeOus();
      case "empty" -> nodes.clear().setEnable(true);
      case "no admin" -> nodes.clearAdminOuIdentifier();
      case "equal" -> nodes.setPeerOuIdentifier(unit("admin", root.pem));
      case "nameless" -> nodes.setPeerOuIdentifier(unit("", ByteString.EMPTY));
      default -> {}
    }
  }

  private static FabricOUIdentifier.Builder unit(String name, ByteString authority) {
    return FabricOUIdentifier.newBuilder()
        .setOrganizationalUnitIdentifier(name)
        .setCertificate(authority);
  }

  private void addAdministrator() throws GeneralSecurityException, IOException {
    String kind = choices.of("admin", "signer", "client", "peer", "of upper", "stranger", "root");
    if (kind.equals("signer") || kind.equals("root")) {
      msp.addAdmins(kind.equals("root") ? root.pem : signer.pem);
    } else if (!kind.isEmpty() || deviant.equals("listed")) {
      Holder issuer = kind.equals("of upper") ? upper : issuing;
      String unit = kind.equals("client") || kind.equals("peer") ? kind : "admin";
      msp.addAdmins(
          new Holder(
                  choices("listed"),
                  id + " listed",
                  unit,
                  kind.equals("stranger") ? tlsRoot : issuer)
              .pem);
    }
  }

  private void addRevocations() throws GeneralSecurityException, IOException {
    Choices list = choices("list");
    switch (choices.of("revoked", "signer", "issuing", "by stranger")) {
      case "signer" -> msp.addRevocationList(issuing.revoke(list, signer));
      case "issuing" -> msp.addRevocationList(upper.revoke(list, issuing));
      case "by stranger" -> msp.addRevocationList(plain("other", null, null).revoke(list, signer));
      default -> {
        if (deviant.equals("list")) {
          msp.addRevocationList(issuing.revoke(list, tlsRoot));
        }
      }
    }
  }

  private void changeLists() throws GeneralSecurityException, IOException {
    switch (choices.of(
        "lists",
        "no root",
        "root twice",
        "renewed root",
        "renewed issuing",
        "other root",
        "issuing as root",
        "root as intermediate",
        "cross-signed",
        "orphan",
        "leaf as root",
        "no TLS",
        "TLS intermediate",
        "TLS orphan",
        "TLS in both",
        "TLS issued root",
        "no name",
        "signing identity",
        "second chain",
        "second chain without usage")) {
      case "no root" -> msp.clearRootCerts();
      case "root twice" -> msp.addRootCerts(root.pem);
      case "renewed root" -> msp.addRootCerts(plain("root#2", null, null).pem);
      case "renewed issuing" -> msp.addIntermediateCerts(plain("issuing#2", null, upper).pem);
      case "other root" -> msp.addRootCerts(plain("other", null, null).pem);
      case "issuing as root" -> msp.addRootCerts(issuing.pem);
      case "root as intermediate" -> msp.addIntermediateCerts(root.pem);
      case "cross-signed" -> {
        Holder other = plain("other", null, null);
        msp.addRootCerts(other.pem).addIntermediateCerts(plain("root#2", null, other).pem);
      }
      case "orphan" -> msp.addIntermediateCerts(plain("orphan", null, tlsRoot).pem);
      case "leaf as root" -> msp.addTlsRootCerts(signer.pem);
      case "no TLS" -> msp.clearTlsRootCerts();
      case "TLS intermediate" -> msp.addTlsIntermediateCerts(plain("sub", null, tlsRoot).pem);
      case "TLS orphan" -> msp.addTlsIntermediateCerts(plain("sub", null, root).pem);
      case "TLS in both" -> {
        Holder sub = plain("sub", null, tlsRoot);
        msp.addTlsRootCerts(sub.pem).addTlsIntermediateCerts(sub.pem);
        msp.addTlsIntermediateCerts(plain("below", null, sub).pem);
      }
      case "TLS issued root" -> msp.addTlsRootCerts(plain("sub", null, root).pem);
      case "no name" -> msp.clearName();
      case "signing identity" -> msp.getSigningIdentityBuilder().setPublicSigner(signer.pem);
      case "second chain" -> addSecondTlsRoot("key usage=03020204");
      case "second chain without usage" -> addSecondTlsRoot("key usage=030100");
      default -> {}
    }
    msp.getCryptoConfigBuilder()
        .setSignatureHashFamily(choices.of("hash family", "SHA2", "SHA3", "MD5"))
        .setIdentityIdentifierHashFunction(choices.of("id hash", "SHA384", "SHA3_256", "SHA512"));
  }

  private void addSecondTlsRoot(String deviation) throws GeneralSecurityException, IOException {
    Choices one = new Choices(choices.random, Set.of(deviation), 0);
    msp.addTlsRootCerts(new Holder(one, id + " TLS#2", null, null).pem);
    msp.addTlsIntermediateCerts(plain("sub", null, tlsRoot).pem);
  }
}
