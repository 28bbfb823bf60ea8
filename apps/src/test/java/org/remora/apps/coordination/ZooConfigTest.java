package org.remora.apps.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Ran;

class ZooConfigTest {
  @TempDir private Path directory;

  private Path write(String text) throws IOException {
    return Files.writeString(directory.resolve("zoo.cfg"), text);
  }

  @Test
  void everySettingHasAnAnswer() throws IOException {
    write(
        """
        tickTime=3000
        initLimit = 5
        autopurge.purgeInterval=24
        admin.enableServer=false
        colour=blue
        """);
    Ran ran = Ran.remora("coordination --explain --config " + directory.resolve("zoo.cfg"));
    assertThat(ran.code()).isZero();
    assertThat(ran.out().lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("admin.enableServer: not supported, --admin"),
            line -> assertThat(line).startsWith("autopurge.purgeInterval: not needed, "),
            line ->
                assertThat(line)
                    .isEqualTo(
                        "colour: not supported, this setting is unknown to Remora and to ZooKeeper 3.9"),
            line -> assertThat(line).startsWith("initLimit: not needed, "),
            line -> assertThat(line).isEqualTo("tickTime: used"));
    assertThat(
            Ran.remora("coordination --explain --json --config " + directory.resolve("zoo.cfg"))
                .out())
        .startsWith("{\"settings\":[{\"name\":\"admin.enableServer\",\"use\":\"not supported\",");
  }

  @Test
  void whatItSaysIsUsed() throws IOException {
    Files.createDirectories(directory.resolve("data/version-2"));
    Files.writeString(directory.resolve("data/version-2/snapshot.0"), "");
    Path file =
        write(
            """
            dataDir=%1$s/data
            dataLogDir=%1$s/log
            clientPort=2182
            maxClientCnxns=7
            forceSync=no
            """
                .formatted(directory));
    ZooConfig alone = ZooConfig.read(file, false);
    alone.require();
    assertThat(alone.value("clients", Function.identity())).isEqualTo("tcp:0.0.0.0:2182");
    assertThat(alone.path("store")).isEqualTo(directory.resolve("data/remora"));
    assertThat(alone.path("import")).isEqualTo(directory.resolve("data"));
    assertThat(alone.path("import-log")).isEqualTo(directory.resolve("log"));
    assertThat(alone.value("fsync", Function.identity())).isEqualTo("none");
    assertThat(alone.value("connections-max", Function.identity())).isEqualTo("7");
    assertThat(alone.has("tick-millis")).isFalse();
    ZooConfig member = ZooConfig.read(file, true);
    assertThat(member.has("clients")).isFalse();
    assertThat(member.has("import")).isFalse();
    assertThat(member.has("connections-max")).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ssl.crl=true | ssl.crl is not supported, ",
        "secureClientPort=0 | --tls-clients needs --tls-store",
        "secureClientPort=0\\nssl.keyStore.location=none.p12 | none.p12: no such file",
        "sessionRequireClientSASLAuth=true | clients must log in with SASL (--require-auth), but no"
            + " users are set",
        "enforce.auth.enabled=true | unknown authentication scheme",
        "server.1=a:1:2\\nserver.2=b:1:2 | configures several servers",
        "tickTime=soon | tickTime must be a number, not soon",
        "maxClientCnxns=-1 | the connection limit must not be negative: -1"
      })
  void aMistakeIsToldInOneLine(String text, String message) throws IOException {
    Path file = write(text.replace("\\n", "\n"));
    Ran ran = Ran.remora("coordination --clients 0 --store none --config " + file);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err().lines().reduce("", (all, last) -> last)).contains(message);
  }

  @Test
  void aFileThatIsNotThereIsNamed() {
    Path file = directory.resolve("none.cfg");
    assertThatThrownBy(() -> ZooConfig.read(file, false)).hasMessage(file + " does not exist");
  }
}
