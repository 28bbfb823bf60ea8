package org.remora.ordering.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.SigningIdentity;

class DevelopmentNetworkTest {
  private static final DevelopmentNetwork NETWORK =
      DevelopmentNetwork.generate(
          List.of("a.test", "::1", "127.0.0.1", "d.test", "e.test").stream()
              .map(host -> InetSocketAddress.createUnresolved(host, 7050))
              .toList());

  @TempDir static Path directory;

  @BeforeAll
  static void write() throws IOException {
    NETWORK.writeTo(directory);
  }

  @Test
  void aChannelHasItsProfileAndOnlyClientsWrite() throws Exception {
    ChannelProfile profile =
        ChannelProfile.raft("one").withBatch(10, 9_000, 800).withTimeout(Duration.ofSeconds(2));
    ChannelConfig config = ChannelConfig.ofBlock(NETWORK.genesis(profile));
    assertThat(config.consensusType()).isEqualTo("etcdraft");
    assertThat(config.endpoints()).startsWith("a.test:7050", "[::1]:7050").hasSize(5);
    assertThat(
            List.of(
                config.maxMessageCount(), config.absoluteMaxBytes(), config.preferredMaxBytes()))
        .containsExactly(10L, 9_000L, 800L);
    assertThat(config.batchTimeout()).hasSeconds(2);
    assertThat(Admission.check(config, message(NETWORK.user()), Instant.now())).isSameAs(config);
    assertThatThrownBy(() -> Admission.check(config, message(NETWORK.peer()), Instant.now()))
        .isInstanceOf(Refusal.class)
        .hasMessageContaining("Writers");
  }

  @Test
  void aBlockOfFiveOrderersNeedsThreeSignatures() throws Exception {
    ChannelConfig config = ChannelConfig.ofBlock(NETWORK.genesis(ChannelProfile.bft("one")));
    List<Identity> signers = new ArrayList<>();
    for (int number = 5; number >= 1; number--) {
      SigningIdentity orderer = signer(NETWORK.orderer(number));
      assertThat(config.consenterId(orderer)).hasValue(number);
      signers.add(config.identity(orderer.serialized()));
      assertThat(BlockSignatures.suffice(config, signers)).isEqualTo(signers.size() >= 3);
    }
  }

  @Test
  void aKeyHasItsPublicPointForGnuTls() throws IOException {
    byte[] key = decoded("server.key");
    assertThat(decoded("server.crt"))
        .containsSequence(Arrays.copyOfRange(key, key.length - 65, key.length));
  }

  private static byte[] decoded(String name) throws IOException {
    String pem = Files.readString(NETWORK.orderer(1).tls(directory).resolve(name));
    return Base64.getMimeDecoder().decode(pem.replaceAll("-.*-", ""));
  }

  @Test
  void keysAreSecretAndNothingIsOverwritten() throws IOException {
    for (Map.Entry<String, String> file : NETWORK.files().entrySet()) {
      if (file.getValue().contains("PRIVATE KEY")) {
        assertThat(Files.getPosixFilePermissions(directory.resolve(file.getKey())))
            .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      }
    }
    assertThat(NETWORK.orderer(1).tls(directory).resolve("server.key"))
        .hasContent(NETWORK.orderer(1).tlsKey());
    assertThatThrownBy(() -> NETWORK.writeTo(directory))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  private static SigningIdentity signer(Enrollment enrollment) throws IOException {
    return SigningIdentity.read(enrollment.mspId(), enrollment.msp(directory));
  }

  private static ParsedEnvelope message(Enrollment from) throws IOException, Refusal {
    return ParsedEnvelope.of(
        ParsedEnvelope.sign(
            signer(from),
            HeaderType.MESSAGE,
            "one",
            ByteString.copyFromUtf8("hello"),
            Instant.now(),
            ByteString.EMPTY));
  }
}
