package org.remora.ordering.msp;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.util.List;
import java.util.function.Function;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SigningIdentityTest {
  private static Issued root;
  private static Issued own;

  @TempDir Path folder;

  @BeforeAll
  static void issue() throws Exception {
    root = Issued.root("root");
    own = root.issue("CN=o1,OU=orderer");
  }

  @Test
  void readsFilesAsPeopleSaveThem() throws Exception {
    List<Function<String, byte[]>> editors =
        List.of(
            text -> text.getBytes(UTF_8),
            text -> ("\ufeff" + text.replace("\n", "\r\n")).getBytes(UTF_8),
            text -> ("Bag Attributes\n\n" + text.indent(4)).stripTrailing().getBytes(UTF_8));
    for (var editor : editors) {
      write("signcerts/cert.pem", editor.apply(own.pem().toStringUtf8()));
      write("keystore/priv_sk", editor.apply(own.keyPem()));
      SigningIdentity read = SigningIdentity.read("A", folder);
      assertThat(read.serialized()).isEqualTo(own.serialized());
      Identity identity = new Msps(List.of(root.msp().build()), false).identity(read.serialized());
      ByteString message = ByteString.copyFromUtf8("message");
      assertThat(identity.signed(message, read.sign(message))).isTrue();
    }
    write("signcerts/cert.pem", ("\ufeff" + own.pem().toStringUtf8()).getBytes(UTF_16LE));
    assertFails("save it as UTF-8");
  }

  @Test
  void findsItsSec1KeyAmongThoseOfEarlierEnrollments() throws Exception {
    var secret = ((ECPrivateKey) own.keys().getPrivate()).getS();
    var curve = SECObjectIdentifiers.secp256r1;
    String sec1 =
        Issued.pem("EC PARAMETERS", curve.getEncoded())
            + Issued.pem(
                "EC PRIVATE KEY",
                new org.bouncycastle.asn1.sec.ECPrivateKey(256, secret, curve).getEncoded());
    write("signcerts/.DS_Store", new byte[] {0, 1});
    write("signcerts/cert.pem", own.pem().toByteArray());
    write("keystore/1_sk", root.keyPem().getBytes(UTF_8));
    write("keystore/2_sk", sec1.getBytes(UTF_8));
    assertThat(SigningIdentity.read("A", folder).certificatePem()).isEqualTo(own.pem());
  }

  @Test
  void errorsNameTheFileAndTheCause() throws Exception {
    assertThatThrownBy(() -> SigningIdentity.read("A", folder.resolve("nothing")))
        .hasMessageContaining("nothing does not exist");
    assertFails("signcerts is missing");
    write("signcerts/cert.pem", own.certificate().getEncoded());
    assertFails("cert.pem: there is no certificate in PEM form");
    write("signcerts/cert.pem", own.pem().toByteArray());
    Files.createDirectory(folder.resolve("keystore"));
    assertFails("keystore has no private key for the certificate in signcerts (it is empty)");
    write("keystore/key", root.keyPem().getBytes(UTF_8));
    assertFails("key: the private key belongs to another certificate");
    write(
        "keystore/key",
        Issued.pem("EC PRIVATE KEY", new byte[32])
            .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n")
            .getBytes(UTF_8));
    assertFails("key: the private key is encrypted");
  }

  private void assertFails(String cause) {
    assertThatThrownBy(() -> SigningIdentity.read("A", folder))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(cause);
  }

  private void write(String name, byte[] content) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    Files.write(folder.resolve(name), content);
  }
}
