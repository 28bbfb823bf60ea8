package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.Access;
import org.remora.apps.Ran;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Secrets;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;
import org.remora.store.StoreSecurity;

class GroupFileTest {
  private static final String GOOD =
      """
      key-file: group.key
      memories:
        - listen: tcp:127.0.0.1:7101
        - listen: unix:memory-2
          bytes-max: 1000000
        - listen: tcp:127.0.0.1:7103
          spare: true
      replicas:
        - listen: tcp:127.0.0.1:7201
          clients: tcp:127.0.0.1:7301
      log:
        ring: 256
        window: 8
      """;

  @TempDir private Path folder;

  @Test
  void tellsWhoTakesPart() throws IOException {
    GroupFile file = GroupFile.read(file(GOOD));

    assertThat(file.group().memories()).hasSize(3);
    // Every reader of the file finds the same socket, whatever its working directory.
    assertThat(file.group().memories().get(1)).isEqualTo(Endpoint.unix(folder.resolve("memory-2")));
    assertThat(file.members().memories()).isEqualTo(ProcessSet.of(1, 2));
    assertThat(file.members().replicas()).isEqualTo(ProcessSet.of(1));
    assertThat(file.settings().ring()).isEqualTo(256);
    assertThat(file.clients()).hasSize(1);
  }

  @Test
  void theLimitOfSnapshotsMayBeLarge() throws IOException {
    assertThat(GroupFile.read(file(GOOD)).settings().snapshotBytesMax()).isEqualTo(Long.MAX_VALUE);
    String limited = GOOD + "  snapshot-bytes-max: 100000000000\n";
    assertThat(GroupFile.read(file(limited)).settings().snapshotBytesMax())
        .isEqualTo(100_000_000_000L);
  }

  @Test
  void tellsWhoWasAdded() throws IOException {
    String replica = "  - listen: tcp:127.0.0.1:720%d\n    clients: 730%d\n    added: true\n";
    GroupFile file =
        GroupFile.read(
            file(GOOD.replace("log:", replica.formatted(2, 2) + replica.formatted(3, 3) + "log:")));

    assertThat(file.group().processes()).hasSize(3);
    assertThat(file.members().replicas()).isEqualTo(ProcessSet.of(1));
    assertThat(file.settings().processes()).isEqualTo(1);
  }

  /** The others' numbers would change. */
  @Test
  void whoWasAddedComesLast() throws IOException {
    String later = "    added: true\n  - listen: unix:later\n    clients: 7302\nlog:";

    Ran ran = Ran.remora("client --group", file(GOOD.replace("log:", later)).toString(), "status");

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err())
        .contains(":11: added: in the list 'replicas', the entries marked 'added' must come last");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "window: 8            | window: 800          | :13: window: expected 1 <= window <= ring",
        "window: 8            | entry-bytes: 600     | :13: entry-bytes: must be at least"
            + " 1119 bytes for this"
            + " group",
        "window: 8            | entry-bytes: 999999999 | :13: entry-bytes: an entry must have from 30 to",
        "window: 8            | snapshot-bytes-max: 0 | :13: snapshot-bytes-max: must be at least 1, not 0",
        "window: 8            | window: many         | :13: window must be a number, not many",
        "bytes-max: 1000000   | bytes: 1             | :5: unknown key bytes; known: bind, bytes-max,",
        "key-file: group.key  | other: x             | :1: unknown key other; known: bind, byzantine,",
        "key-file: group.key  | tls: x               | :1: expected a map, with lines of"
            + " the form key: value",
        "ring: 256            | rings: 256           | :12: unknown key rings; known: entry-bytes,",
        "spare: true          | spare: yes           | :7: spare: must be true or false, not yes",
        "tcp:127.0.0.1:7103   | tcp:127.0.0.1        | :6: listen: an address is tcp:HOST:PORT",
        "tcp:127.0.0.1:7301   | unix:clients         | :10: clients: the address for clients must"
            + " be PORT",
        "clients: tcp         | store: none #        | :9: clients is missing",
        "key-file: group.key  | key-file: 'group.key | :14: found unexpected end of stream",
        "replicas:            | others:              | :8: unknown key others",
      })
  void tellsTheLineOfTheMistake(String good, String bad, String message) throws IOException {
    Path file = file(GOOD.replace(good, bad));

    Ran ran = Ran.remora("client --group", file.toString(), "status");

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains(message).hasLineCount(1);
  }

  /** Otherwise a power failure could lose entries that the memories no longer hold. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "bytes-max: 1000000 | false",
        "store: m           | true",
        "'store: m\n    fsync: each' | true",
        "'store: m\n    fsync: none' | false",
      })
  void replicasForceTheirStoresIfAMemoryDoes(String memory, boolean forces) throws IOException {
    Path file = file(GOOD.replace("bytes-max: 1000000", memory));
    assertThat(GroupFile.read(file).forcesStores()).isEqualTo(forces);
  }

  /** Reported to every member before it starts anything. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "pigeons | x                  | x                  | :14: transport: must be tcp, unix or"
            + " rdma, not",
        "tcp     | x                  | x                  | :4: listen: transport tcp needs"
            + " tcp:HOST:PORT, not unix:memory-2",
        "unix    | x                  | x                  | :3: listen: transport unix needs"
            + " unix:PATH, not tcp:127.0.0.1:7101",
        "rdma    | x                  | x                  | :4: listen: transport rdma needs"
            + " tcp:HOST:PORT",
        "rdma    | bytes-max: 1000000 | connections-max: 9 | :5: connections-max: not supported with"
            + " transport rdma",
        "rdma    | key-file: group.key | tls: {}           | :1: tls: protects only the clients"
            + " with transport rdma; add 'key-file'",
        "rdma    | ring: 256           | entry-bytes: 1000001 | :12: entry-bytes: must be"
            + " at most 1000000",
      })
  void tellsWhatATransportCannotDo(String transport, String good, String bad, String message)
      throws IOException {
    String text = good.equals("x") ? GOOD : GOOD.replace("unix:memory-2", "tcp:127.0.0.1:7102");
    Path file = file(text.replace(good, bad) + "transport: " + transport + "\n");

    for (String command : List.of("memory", "replica")) {
      Ran ran = Ran.remora(command + " --number 1 --group", file.toString());
      assertThat(ran.code()).isEqualTo(2);
      assertThat(ran.err()).contains(message).hasLineCount(1);
    }
  }

  /** The option takes precedence over the file. No card has this address, or there is none. */
  @ParameterizedTest
  @ValueSource(strings = {"memory", "replica"})
  void withoutAnRdmaCard(String command) throws IOException {
    Files.writeString(folder.resolve("group.key"), "00".repeat(32));
    String listen = GOOD.replace("unix:memory-2", "tcp:127.0.0.1:7102");
    Path file = file(listen.replace("127.0.0.1", "192.0.2.1") + "transport: tcp\n");

    Ran ran = Ran.remora(command + " --number 1 --transport rdma --group", file.toString());

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err())
        .contains(
            "cannot start a " + command + " on the RDMA card at 192.0.2.1: ",
            "; see remora devices")
        .hasLineCount(1);
  }

  @Test
  void aKeyThatIsTooShort() throws IOException {
    Path file = file(GOOD);
    Files.writeString(folder.resolve("group.key"), "00ff\n");

    Ran ran = Ran.remora("replica --number 1 --group", file.toString());

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains("group.key: a key of 2 bytes").hasLineCount(1);
  }

  /** A text in place of a key, of which the message shows nothing. */
  @Test
  void aKeyThatIsNotHexadecimal() throws IOException {
    Path file = file(GOOD);
    Files.writeString(folder.resolve("group.key"), "correct horse battery staple");

    Ran ran = Ran.remora("replica --number 1 --group", file.toString());

    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err())
        .contains("must be hexadecimal; create a key with: openssl rand -hex 32")
        .doesNotContain("horse")
        .hasLineCount(1);
  }

  /** As Windows saves texts, and as its PowerShell redirects them. */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void filesWithAByteOrderMark(String charset) throws IOException {
    String mark = "\uFEFF";
    Path file = folder.resolve("group.yaml");
    Files.writeString(file, mark + GOOD.replace("\n", "\r\n"), Charset.forName(charset));
    Files.writeString(
        folder.resolve("group.key"), mark + "00".repeat(32) + "\r\n", Charset.forName(charset));

    assertThat(StoreSecurity.of(Access.ofClient(GroupFile.read(file))).token()).hasSize(64);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "windows-1252"})
  void anotherEncodingWithoutAMarkIsRefused(String charset) throws IOException {
    Path file = folder.resolve("group.yaml");
    Files.writeString(file, GOOD + "# größer\n", Charset.forName(charset));
    assertThat(Ran.remora("client --group", file.toString(), "status").err())
        .contains("group.yaml: the file is not text in UTF-8; save it as UTF-8")
        .hasLineCount(1);
  }

  @Test
  void aPasswordMayBeginLikeAnArchive() throws IOException {
    assertThat(Secrets.password(Files.writeString(folder.resolve("password"), "BZh91\n")))
        .isEqualTo("BZh91");
  }

  @Test
  void aFileWithZeroBytesIsRefused() throws IOException {
    Path file = file(GOOD + "\0");
    assertThat(Ran.remora("client --group", file.toString(), "status").err())
        .contains("group.yaml: the file is not text")
        .hasLineCount(1);
  }

  @Test
  void aChangeOfMembersThatCannotBe() throws IOException {
    String file = file(GOOD).toString();
    Ran unknown = Ran.remora("client --group", file, "members", "fly", "1");
    assertThat(unknown.code()).isEqualTo(2);
    assertThat(unknown.err()).contains("unknown change fly; known: add-replica").hasLineCount(1);
    Ran nobody = Ran.remora("client --group", file, "members", "add-replica", "2");
    assertThat(nobody.code()).isEqualTo(2);
    assertThat(nobody.err()).contains("NUMBER is 2, but ", " allows only 1..1").hasLineCount(1);
  }

  @Test
  void aFileThatCannotBeRead() throws IOException {
    Path none = folder.resolve("none.yaml");
    assertThat(Ran.remora("client --group", none.toString(), "status"))
        .isEqualTo(new Ran(2, "", "remora client status: " + none + ": no such file\n"));
    Path deep = Files.writeString(folder.resolve("deep.yaml"), "[".repeat(99_999));
    assertThat(Ran.remora("client --group", deep.toString(), "status"))
        .isEqualTo(
            new Ran(2, "", "remora client status: " + deep + ": the YAML is nested too deep\n"));
  }

  private Path file(String text) throws IOException {
    return Files.writeString(folder.resolve("group.yaml"), text);
  }
}
