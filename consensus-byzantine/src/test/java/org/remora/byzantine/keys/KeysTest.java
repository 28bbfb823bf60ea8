package org.remora.byzantine.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** Tests Ed25519 signatures, and the files that store keys and memberships. */
class KeysTest {
  private static final Value MESSAGE = Value.of("message");

  @TempDir Path folder;

  @Test
  void whatOneSignsAllVerify() {
    PrivateKey first = PrivateKey.generate();
    PrivateKey second = PrivateKey.generate();
    Membership membership = new Membership(List.of(first.publicKey(), second.publicKey()));
    Provider jdk = Security.getProvider("SunEC");
    for (Ed25519 implementation :
        List.of(Ed25519.bouncyCastle(), Ed25519.of(jdk), Ed25519.best())) {
      Signer signer = new Ed25519Signer(implementation, 1, first, membership);
      Signer other = new Ed25519Signer(Ed25519.bouncyCastle(), 2, second, membership);
      Value signature = signer.sign(MESSAGE);
      assertThat(other.verify(1, MESSAGE, signature)).isTrue();
      assertThat(signer.verify(1, MESSAGE, signature)).isTrue();
      for (int process : new int[] {-1, 0, 2, 3}) {
        assertThat(signer.verify(process, MESSAGE, signature)).isFalse();
      }
      assertThat(signer.verify(1, Value.of("massage"), signature)).isFalse();
      for (int length = 0; length < 70; length++) {
        assertThat(signer.verify(1, MESSAGE, Value.of(new byte[length]))).isFalse();
      }
    }
  }

  @Test
  void aVerifierNeedsNoKeyAndSignsNothing() {
    PrivateKey key = PrivateKey.generate();
    Membership membership = new Membership(List.of(key.publicKey()));
    Signer signer = new Ed25519Signer(Ed25519.bouncyCastle(), 1, key, membership);
    Signer verifier = Ed25519Signer.verifier(Ed25519.bouncyCastle(), membership);
    assertThat(verifier.group()).isEqualTo(signer.group());
    assertThat(verifier.verify(1, MESSAGE, signer.sign(MESSAGE))).isTrue();
    assertThatThrownBy(() -> verifier.sign(MESSAGE)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void oneImplementationSignsWithSeveralKeysInTurn() {
    Ed25519 shared = Ed25519.bouncyCastle();
    byte[] message = MESSAGE.toBytes();
    PrivateKey first = PrivateKey.generate();
    PrivateKey second = PrivateKey.generate();
    for (PrivateKey key : List.of(first, first, second, first)) {
      byte[] signature = shared.sign(key.seed(), message);
      assertThat(shared.verify(key.publicKey().bytes(), message, signature)).isTrue();
      assertThat(signature).isEqualTo(Ed25519.bouncyCastle().sign(key.seed(), message));
    }
  }

  @Test
  void aProviderThatFailsTheSelfTestIsRefused() {
    Provider without = Security.getProvider("SUN");
    assertThatThrownBy(() -> Ed25519.of(without))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("provider SUN does not implement Ed25519 correctly: ");
    Ed25519 yes =
        new Ed25519() {
          @Override
          public String name() {
            return "yes";
          }

          @Override
          public byte[] sign(byte[] seed, byte[] message) {
            return Ed25519.bouncyCastle().sign(seed, message);
          }

          @Override
          public boolean verify(byte[] publicKey, byte[] message, byte[] signature) {
            return true;
          }
        };
    assertThat(SelfTest.failure(yes)).isEqualTo("it accepts an invalid signature");
    assertThat(SelfTest.failure(Ed25519.bouncyCastle())).isNull();
  }

  @Test
  void aSignerOfAKeyThatIsNotItsOwnIsRefused() {
    PrivateKey key = PrivateKey.generate();
    Membership membership = new Membership(List.of(PrivateKey.generate().publicKey()));
    assertThatThrownBy(() -> new Ed25519Signer(Ed25519.bouncyCastle(), 1, key, membership))
        .hasMessage(
            "the private key does not match the public key listed for process 1 in the membership");
  }

  @Test
  void keysSurviveTheirFiles() throws IOException {
    PrivateKey key = PrivateKey.generate();
    Path secret = folder.resolve("1.pem");
    Path open = folder.resolve("1.pub");
    KeyFiles.save(key, secret);
    KeyFiles.save(key.publicKey(), open);
    assertThat(KeyFiles.loadPrivate(secret)).isEqualTo(key);
    assertThat(KeyFiles.loadPublic(open)).isEqualTo(key.publicKey());
    assertThat(Files.getPosixFilePermissions(secret))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(key.toString()).doesNotContain(Files.readAllLines(secret).get(1));
    assertThatThrownBy(() -> KeyFiles.save(key, secret)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> KeyFiles.loadPrivate(open)).hasMessageContaining("BEGIN PRIVATE KEY");
    Files.writeString(open, "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n");
    assertThatThrownBy(() -> KeyFiles.loadPublic(open))
        .hasMessage(open + ": not an Ed25519 public key");
  }

  @Test
  void aMembershipSurvivesItsFile() throws IOException {
    Membership membership =
        new Membership(
            List.of(PrivateKey.generate().publicKey(), PrivateKey.generate().publicKey()));
    Path file = folder.resolve("members");
    membership.save(file);
    assertThat(Membership.load(file)).isEqualTo(membership);
  }

  @Test
  void aSavedMembershipHasFormat2AndOneWithoutThatLineFormat1() throws IOException {
    Path file = folder.resolve("members");
    new Membership(List.of(PrivateKey.generate().publicKey())).save(file);
    assertThat(Membership.format(file)).isEqualTo(2);
    Files.writeString(file, Files.readString(file).replace("format 2", ""));
    assertThat(Membership.format(file)).isOne();
  }

  @ParameterizedTest
  @CsvSource({"UTF-16", "UTF-16LE", "windows-1252"})
  void anotherEncodingIsRefused(Charset charset) throws IOException {
    Path members = Files.writeString(folder.resolve("members"), "# größer\n", charset);
    assertThatThrownBy(() -> Membership.load(members))
        .hasMessage(members + ": the file is not text in UTF-8; save it as UTF-8");
  }

  @Test
  void filesThatAnEditorHasSavedWithAByteOrderMarkStillLoad() throws IOException {
    PrivateKey key = PrivateKey.generate();
    Membership membership = new Membership(List.of(key.publicKey()));
    Path secret = folder.resolve("1.pem");
    Path members = folder.resolve("members");
    KeyFiles.save(key, secret);
    membership.save(members);
    for (Path file : List.of(secret, members)) {
      Files.writeString(file, "\uFEFF" + Files.readString(file).replace("\n", "\r\n"));
    }
    assertThat(KeyFiles.loadPrivate(secret)).isEqualTo(key);
    assertThat(Membership.load(members)).isEqualTo(membership);
  }

  @ParameterizedTest
  @CsvSource({
    "'1 KEY1\n2', 'line 2: expected a process number and a public key'",
    "'# members\n\nx KEY1', 'line 3: a process number must be from 1 to 4096, not \"x\"'",
    "'0 KEY1', 'line 1: a process number must be from 1 to 4096, not \"0\"'",
    "'1 KEY1\n1 KEY2', 'line 2: process 1 has a key already'",
    "'1 KEY1\n2 KEY1', 'line 2: duplicate public key: it is already listed for process 1'",
    "'1 ?', 'line 1: the key is not Base64'",
    "'1 AAAA', 'line 1: not an Ed25519 public key'",
    "'1 KEY1\n3 KEY2', '2 processes are listed, but there is no public key for process 2'",
    "'# nobody', 'no process'",
    "'format 3\n1 KEY1', 'has format 3, but this release reads 1 to 2'",
  })
  void anErrorInAMembershipNamesTheLine(String content, String message) throws IOException {
    Path file = folder.resolve("members");
    Files.writeString(
        file,
        content
            .replace("KEY1", PrivateKey.ofSeed(new byte[32]).publicKey().toString())
            .replace("KEY2", PrivateKey.generate().publicKey().toString()));
    assertThatThrownBy(() -> Membership.load(file))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message);
  }
}
