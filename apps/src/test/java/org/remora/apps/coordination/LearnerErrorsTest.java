package org.remora.apps.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Ran;
import org.remora.apps.group.LearnerFile;
import org.remora.group.config.GroupFile;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/** Mistakes with learners, liars and rights. No member runs, and no file may be written. */
@Integration
class LearnerErrorsTest {
  @TempDir private static Path directory;

  @BeforeAll
  static void init() throws IOException {
    Ran.remora("init --service coordination --byzantine", directory + "/liars");
    Ran.remora("init --service coordination", directory + "/crash");
    Files.writeString(directory.resolve("liars/learners/typo.yaml"), "client: 2\nport: 2181\n");
    Files.writeString(
        directory.resolve("liars/learners/keyless.yaml"), "client: 7\nclients: \"0\"\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          liars | coordination                             | --number is needed, or --learner
          liars | coordination --learner shop              | known: app, keyless, typo
          liars | coordination --learner ../app            | a learner's name has up to 63
          liars | coordination --learner typo              | typo.yaml:2: unknown key port
          liars | coordination --learner keyless           | cannot load the key of client-7
          liars | coordination --learner app --number 1    | a learner is no replica
          liars | coordination --learner app --store x     | keeps nothing on disk
          liars | coordination --number 1 --await-import   | import, restore and export with --learner
          liars | coordination --number 1 --liar twins,slow | --liar takes one of twins,
          crash | coordination --learner app               | has no section 'byzantine'
          crash | coordination --number 1 --liar twins     | has no section 'byzantine'
          liars | client add-learner app                   | learner app exists already
          liars | client add-learner replica-1             | is neither replica-N nor client-N
          liars | client add-learner shop root             | is no identity: give
          liars | client add-learner shop --clients here   | --clients:
          liars | client remove-learner shop               | there is no learner shop
          liars | client allow replica-4 world:anyone      | allows only 1..3
          liars | client allow app digest:bob              | lacks the digest
          liars | client deny shop                         | there is no learner shop
          crash | client servers                           | this action needs a group with
          """)
  void aMistakeGetsOneLine(String group, String command, String message) throws IOException {
    long before = files();
    Ran ran = Ran.remora(command, "--group", directory + "/" + group + "/group.yaml");
    assertThat(ran.err()).contains(message).hasLineCount(1);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(files()).isEqualTo(before);
  }

  /** No replica runs, so a learner that called them first would wait for ever. */
  @Test
  @Timeout(60)
  void aLearnerWhosePortIsInUseDoesNotCallTheReplicas() throws IOException {
    Path file = directory.resolve("liars/group.yaml");
    InetSocketAddress at = LearnerFile.read(file, "app").clients();
    try (ServerSocket taken = new ServerSocket(0, 1, at.getAddress())) {
      String line = "coordination --learner app --clients " + taken.getLocalPort();
      Ran ran = Ran.remora(line, "--group", file.toString());
      assertThat(ran.err()).contains("if learner app runs already").hasLineCount(1);
      assertThat(ran.code()).isEqualTo(2);
    }
  }

  /** The replica lacks its key, so each command ends before it listens. */
  @Test
  @Timeout(60)
  void aReplicaWarnsIfTheAdministratorCallsAnotherPort(@TempDir Path own) throws IOException {
    Ran.remora("init --service coordination --byzantine", own.toString());
    Files.delete(own.resolve("keys/process-1.pem"));
    Path file = own.resolve("group.yaml");
    Files.writeString(
        file,
        Pattern.compile("admin: .*")
            .matcher(Files.readString(file))
            .replaceAll(found -> "admin: " + Ports.reserve()));
    int called = GroupFile.read(file).admin(1).orElseThrow().getPort();
    int moved = Ports.reserve();
    String line = "coordination --number 1 --admin ";

    try (ServerSocket forwarder = new ServerSocket(called, 1, InetAddress.getLoopbackAddress())) {
      assertThat(Ran.remora(line + moved, "--group", file.toString()).err())
          .containsSubsequence(
              "warning: --admin", ":" + moved, "calls", ":" + forwarder.getLocalPort())
          .contains("cannot load the key of process-1");
    }
    for (String same : new String[] {"" + moved, "" + called, "tcp:0.0.0.0:" + called}) {
      assertThat(Ran.remora(line + same, "--group", file.toString()).err())
          .contains("cannot load the key of process-1")
          .doesNotContain("warning");
    }
  }

  private static long files() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.count();
    }
  }
}
