package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * README's map goes from an earlier release to this one, member by member, while it takes commands.
 */
public final class TypedUpgrade {
  private static final String PROGRAM =
      Path.of("../examples/replicated-map/src/main/java/ReplicatedMap.java")
          .toAbsolutePath()
          .toString();

  private final Jvms jvms;
  private final Jvm[] members = new Jvm[4];
  private int count;

  private TypedUpgrade(Jvms jvms) {
    this.jvms = jvms;
  }

  /** Runs in an empty directory; {@code earlier} has the classes of that release. */
  public static void run(Path directory, Path earlier, boolean byzantine) throws Exception {
    try (Jvms jvms = new Jvms(directory)) {
      jvms.remora(earlier, "init group" + (byzantine ? " --byzantine" : "")).awaitExit(0);
      Path file = directory.resolve("group/group.yaml");
      Files.writeString(
          file,
          Files.readString(file).replaceFirst("(?m)^byzantine:.*", "$0\n  checkpoint-entries: 8"));
      Files.writeString(
          directory.resolve("simplelogger.properties"),
          "org.slf4j.simpleLogger.defaultLogLevel=info");
      new TypedUpgrade(jvms).upgrade(earlier, directory);
    }
  }

  private void upgrade(Path earlier, Path today) throws Exception {
    restart(earlier, 1, 2, 3);
    restart(today, 1);
    restart(earlier, 3);
    restart(today, 2);
    restart(earlier, 3);
    assertThat(members[1].errors() + members[2].errors()).doesNotContain("runs version 1\n");
    restart(today, 3);
    assertThat(members[3].errors()).contains("runs version 1\n");
    restart(today, 1, 2, 3);
  }

  private void restart(Path classes, int... numbers) throws Exception {
    for (int number : numbers) {
      if (members[number] != null) {
        members[number].kill();
      }
      members[number] = jvms.start(classes, PROGRAM, "group/group.yaml", "" + number);
    }
    for (int number : numbers) {
      assertThat(members[number].readLine()).startsWith("ready");
    }
    for (int i = 0; i < 60; i++, count++) {
      assertThat(members[1 + i % 3].ask("key=" + (count + 1)))
          .isEqualTo("was " + (count == 0 ? null : "" + count));
    }
  }
}
