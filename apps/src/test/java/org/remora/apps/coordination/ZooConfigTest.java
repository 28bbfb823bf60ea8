package org.remora.apps.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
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
            line -> assertThat(line).isEqualTo("admin.enableServer: used"),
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
        .startsWith("{\"settings\":[{\"name\":\"admin.enableServer\",\"use\":\"used\",");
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
    assertThat(alone.data()).isEqualTo(directory.resolve("data"));
    assertThat(alone.log()).isEqualTo(directory.resolve("log"));
    assertThat(alone.value("fsync", Function.identity())).isEqualTo("none");
    assertThat(alone.value("connections-max", Function.identity())).isEqualTo("7");
    assertThat(alone.value("tick-millis", Function.identity())).isEqualTo("3000");
    ZooConfig member = ZooConfig.read(file, true);
    assertThat(member.has("clients")).isFalse();
    assertThat(member.has("store")).isFalse();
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
        "ssl.clientHostnameVerification=TRUE | ssl.clientHostnameVerification is not supported",
        "security.auth_to_local=RULE:[1:$1] | principals are not mapped by rules",
        "jute.maxbuffer=0x7fffffff | must have from 1024 to 67108864 bytes",
        "dynamicConfigFile=none.dynamic | none.dynamic does not exist",
        "maxClientCnxns=-2 | the connection limit must not be negative: -2"
      })
  void aMistakeIsToldInOneLine(String text, String message) throws IOException {
    Path file = write(text.replace("\\n", "\n"));
    Ran ran = Ran.remora("coordination --clients 0 --store none --config " + file);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err().lines().reduce("", (all, last) -> last)).contains(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "server.1=localhost:2888:3888;2182 | clients | tcp:0.0.0.0:2182",
        "server.1=a:2888:3888:participant;[::1]:2182 | clients | tcp:[::1]:2182",
        "server.1=a:2888:3888\\nclientPort=2183 | clients | tcp:0.0.0.0:2183",
        "minSessionTimeout=-1 | session-millis-min | 0",
        "maxClientCnxns=-1 | connections-max | 0",
        "admin.enableServer=true | admin | tcp:0.0.0.0:8080",
        "admin.serverPort=81\\nmetricsProvider.httpPort=82 | admin | tcp:0.0.0.0:82",
        "4lw.commands.whitelist=ruok, dump | four-letter-commands | ruok, dump"
      })
  void aValueMeansWhatItMeansToZooKeeper(String text, String key, String value) throws IOException {
    ZooConfig config = ZooConfig.read(write(text.replace("\\n", "\n")), false);
    config.require();
    assertThat(config.value(key, Function.identity())).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ISO-8859-1", "UTF-8"})
  void commentsAndAByteOrderMarkDoNotMatter(String encoding) throws IOException {
    String mark = encoding.equals("UTF-8") ? "\uFEFF" : "";
    Path file = directory.resolve("zoo.cfg");
    Files.writeString(file, mark + "tickTime=7\r\n# Größe\r\n", Charset.forName(encoding));
    assertThat(ZooConfig.read(file, false).answers())
        .map(String::valueOf)
        .containsExactly("tickTime: used");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16", "UTF-16LE", "x-UTF-16LE-BOM"})
  void utf16IsRefused(String encoding) throws IOException {
    Path file = directory.resolve("zoo.cfg");
    Files.writeString(file, "tickTime=7\r\n", Charset.forName(encoding));
    assertThatThrownBy(() -> ZooConfig.read(file, false)).hasMessageEndingWith("save it as UTF-8");
  }

  @Test
  void valuesAreReadAsZooKeeperReadsThem() throws IOException {
    assertThat(ZooConfig.read(write("superUser=Größe"), false).superUsers())
        .containsExactly("sasl:Gr\u00c3\u00b6\u00c3\u009fe");
  }

  @Test
  void aStoreUnderTheNameInUtf8IsFound() throws IOException {
    assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")));
    Path data = directory.resolve("größe");
    Path file = write("dataDir=" + data);
    assertThat(ZooConfig.read(file, false).data()).isNotEqualTo(data);
    Files.createDirectories(data.resolve("remora"));
    assertThat(ZooConfig.read(file, false).data()).isEqualTo(data);
  }

  @Test
  void aGroupTakesTheLargestRequestFromTheFile() throws IOException {
    ZooConfig member = ZooConfig.read(write("jute.maxbuffer=0xa00000"), true);
    assertThat(member.value("request-bytes-max", Integer::decode)).isEqualTo(10 << 20);
    assertThat(member.answers().getFirst().use()).isEqualTo(ZooSettings.Use.USED);
  }

  @Test
  void settingsThatAskForNothingMoreAreAccepted() throws IOException {
    Path file =
        write(
            """
            ssl.crl=false
            ssl.authProvider=x509
            DigestAuthenticationProvider.digestAlg=SHA1
            enforce.auth.enabled=true
            enforce.auth.schemes=digest, x509
            """);
    // The options are read before the import begins.
    assertThat(
            Ran.remora("coordination --clients 0 --store none --import none --config " + file)
                .err())
        .endsWith("none is not a directory\n");
    write("server.1=a:1:2\nserver.2=b:1:2");
    assertThat(Ran.remora("coordination --explain --config " + file).code()).isZero();
  }

  @Test
  void aDirectoryThatCannotBeReadIsNotTakenForAnEmptyOne() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.writeString(data.resolve("version-2"), "");
    Ran ran = Ran.remora("coordination --clients 0 --config " + write("dataDir=" + data));
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains("cannot look for ZooKeeper's data in " + data);
  }

  @Test
  void everySettingOfTheAdministratorsGuideIsKnown() throws IOException {
    try (InputStream names = ZooConfigTest.class.getResourceAsStream("settings-3.9.txt")) {
      List<String> all =
          List.of(new String(names.readAllBytes(), StandardCharsets.UTF_8).split("\\s+"));
      assertThat(all).hasSizeGreaterThan(150);
      assertThat(all)
          .filteredOn(name -> ZooSettings.answer(name, "1").reason().contains("unknown"))
          .isEmpty();
    }
  }

  @Test
  void aFileThatIsNotThereIsNamed() {
    Path file = directory.resolve("none.cfg");
    assertThatThrownBy(() -> ZooConfig.read(file, false)).hasMessage(file + " does not exist");
  }
}
