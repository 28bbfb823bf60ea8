package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * README's map goes from an earlier release to this one, member by member, while it takes commands.
 */
public final class TypedUpgrade {
  private static final String PROGRAM =
      Path.of("../examples/replicated-map/src/main/java/ReplicatedMap.java")
          .toAbsolutePath()
          .toString();

  /** A member logs this when the group has begun to have versions. */
  private static final String VERSIONED = "runs version 1\n";

  private final Jvms jvms;
  private final Path today;
  private final Path earlier;
  private final int size;
  private final Jvm[] members;
  private int count;

  /** Creates the directory, and a group of the earlier release in it. */
  private TypedUpgrade(Jvms jvms, Path directory, Path earlier, boolean byzantine, int size)
      throws Exception {
    this.jvms = jvms;
    this.earlier = earlier;
    this.size = size;
    today = Files.createDirectory(directory);
    members = new Jvm[size + 1];
    jvms.remora(earlier, "init group --members " + size + (byzantine ? " --byzantine" : ""))
        .awaitExit(0);
    Path file = directory.resolve("group/group.yaml");
    Files.writeString(
        file,
        Files.readString(file).replaceFirst("(?m)^byzantine:.*", "$0\n  checkpoint-entries: 8"));
    Files.writeString(
        directory.resolve("simplelogger.properties"),
        "org.slf4j.simpleLogger.defaultLogLevel=info");
  }

  /**
   * Upgrades a release whose services have no versions. The group gets them with the last member.
   *
   * @param earlier the classes of that release
   */
  public static void fromUnversioned(Path directory, Path earlier, boolean byzantine)
      throws Exception {
    try (Jvms jvms = new Jvms(directory)) {
      TypedUpgrade group = new TypedUpgrade(jvms, directory, earlier, byzantine, 3);
      group.upgradeAllButTheLast();
      assertThat(group.members[1].errors() + group.members[2].errors()).doesNotContain(VERSIONED);
      group.restart(group.today, 3);
      assertThat(group.members[3].errors()).contains(VERSIONED);
      group.restartAll(group.today);
    }
  }

  /** Upgrades release 0.4 or a later one. A Byzantine group has four machines, and trusts none. */
  public static void fromVersioned(Path directory, Path earlier, boolean byzantine)
      throws Exception {
    try (Jvms jvms = new Jvms(directory)) {
      TypedUpgrade group = new TypedUpgrade(jvms, directory, earlier, byzantine, byzantine ? 4 : 3);
      group.upgradeAllButTheLast();
      group.restart(group.today, group.size);
      group.restartAll(group.today);
    }
  }

  /** The last member crashes after each step, and restarts among more upgraded ones. */
  private void upgradeAllButTheLast() throws Exception {
    restartAll(earlier);
    for (int number = 1; number < size; number++) {
      restart(today, number);
      restart(earlier, size);
    }
  }

  private void restartAll(Path classes) throws Exception {
    restart(classes, IntStream.rangeClosed(1, size).toArray());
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
      assertThat(members[1 + i % size].ask("key=" + (count + 1)))
          .isEqualTo("was " + (count == 0 ? null : "" + count));
    }
  }
}
