package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.AdminServer;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.release.Release;
import org.remora.store.machine.KeyValueStore;
import org.remora.tests.support.Integration;

/** The releases in {@code client status}, with members over sockets in this JVM. */
@Integration
class ReleaseStatusTest {
  private final Deque<AutoCloseable> open = new ArrayDeque<>();

  @AfterEach
  void stop() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"init", "init --byzantine"})
  void eachReplicaNamesItsReleaseAndThoseOfTheConnectedOnes(String init, @TempDir Path directory)
      throws Exception {
    assertThat(Ran.remora(init, directory.toString()).code()).isZero();
    Path file = directory.resolve("group.yaml");
    for (int number = 1; number <= 3; number++) {
      Member member = Group.read(file).member(number).withMemory(true).start(new KeyValueStore());
      open.push(member);
      open.push(AdminServer.of(member).start());
    }
    String version = '"' + Release.CURRENT.version() + '"';
    String two = "\"release\":V,\"replicaReleases\":{\"1\":V,\"2\":V".replace("V", version);

    awaitLines(file, two + ",\"3\":" + version + "},\"featuresSince\":{\"limits\":", 3);
    open.pop().close();
    open.pop().close();
    awaitLines(file, two + "}", 2);
  }

  private static void awaitLines(Path file, String text, int count) throws Exception {
    await(count + " statuses with " + text)
        .until(
            () -> Ran.remora("client status --group", file.toString()).out(),
            out -> out.lines().filter(line -> line.contains(text)).count() == count);
  }
}
