package org.remora.sim.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The disk loses what POSIX allows it to lose, and nothing else. */
final class SimDiskTest {
  private final SimDisk disk = new SimDisk(1);

  private FileChannel open(String name, OpenOption option) throws IOException {
    return FileChannel.open(disk.path(name), CREATE, WRITE, option);
  }

  private static ByteBuffer sectors(String letters) {
    return UTF_8.encode(letters.replaceAll("[a-z]", "$0".repeat(512)));
  }

  /** The files after many cuts, with one letter for each sector. */
  private List<String> outcomes() throws IOException {
    List<String> outcomes = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      List<String> files = new ArrayList<>();
      try (Stream<Path> all = Files.walk(disk.copyAfterPowerCut().path("/"))) {
        for (Path file : all.filter(Files::isRegularFile).toList()) {
          files.add(
              file + "=" + Files.readString(file).replaceAll("(.).{511}", "$1").replace('\0', '0'));
        }
      }
      outcomes.add(String.join(" ", files));
    }
    return outcomes;
  }

  @Test
  void unforcedSectorsAndSizesAreLostInAnyOrder() throws IOException {
    FileChannel file = open("f", WRITE);
    file.write(sectors("a"));
    disk.sync();
    file.write(sectors("bc"), 0);
    assertThat(outcomes()).containsOnly("/f=a", "/f=b", "/f=a0", "/f=b0", "/f=ac", "/f=bc");
    file.force(false);
    assertThat(outcomes()).containsOnly("/f=bc");
    file.truncate(512);
    assertThat(outcomes()).containsOnly("/f=bc", "/f=b");
  }

  @Test
  void aSynchronousWriteForcesOnlyItsOwnSectors() throws IOException {
    open("f", WRITE).write(sectors("a"));
    open("f", DSYNC).write(sectors("b"), 512);
    assertThat(outcomes()).containsOnly("", "/f=ab", "/f=0b");
  }

  @Test
  void namesAreLostInAnyOrderButARenameIsAtomic() throws IOException {
    Files.createFile(disk.path("a"));
    disk.sync();
    Files.move(disk.path("a"), disk.path("b"));
    Files.createFile(disk.path("c"));
    assertThat(outcomes()).containsOnly("/a=", "/b=", "/a= /c=", "/b= /c=");
    FileChannel.open(disk.path("/")).force(true);
    assertThat(outcomes()).containsOnly("/b= /c=");
  }

  @Test
  void aTemporaryFileReturnsOnlyEmpty() throws IOException {
    FileChannel temporary = open("t", WRITE);
    Files.delete(disk.path("t"));
    temporary.write(sectors("a"));
    assertThat(temporary.size()).isEqualTo(512);
    assertThat(outcomes()).containsOnly("", "/t=");
  }

  @Test
  void aNewDirectoryNeedsItsParentForced() throws IOException {
    Files.createFile(Files.createDirectories(disk.path("/d")).resolve("f"));
    FileChannel.open(disk.path("d")).force(true);
    assertThat(outcomes()).containsOnly("", "/d/f=");
  }

  @Test
  void aKillEndsHandlesAndLocksButKeepsTheCacheAndTheBootId() throws IOException {
    String boot = bootId();
    Path old = disk.path("f");
    FileChannel file = open("f", WRITE);
    file.write(sectors("a"));
    FileLock lock = file.lock();
    assertThatThrownBy(open("f", WRITE)::tryLock).isInstanceOf(OverlappingFileLockException.class);
    disk.kill();
    assertThat(lock.isValid()).isFalse();
    assertThatThrownBy(() -> file.force(true)).hasMessageContaining("has ended");
    assertThatThrownBy(() -> Files.delete(old)).hasMessageContaining("has ended");
    assertThat(open("f", WRITE).tryLock().isValid()).isTrue();
    assertThat(Files.readString(disk.path("f"))).startsWith("a");
    assertThat(outcomes()).contains("", "/f=0");
    assertThat(bootId()).isEqualTo(boot);
    disk.powerCut();
    assertThat(bootId()).isNotEqualTo(boot);
  }

  private String bootId() throws IOException {
    try (InputStream in = Files.newInputStream(disk.path("/proc/sys/kernel/random/boot_id"))) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  @Test
  void afterFailedForcesOnlyWritingAgainHelps() throws IOException {
    FileChannel file = open("f", WRITE);
    disk.sync();
    file.write(sectors("ab"));
    disk.fail(SimDisk.Operation.FORCE);
    for (int i = 0; i < 20; i++) {
      assertThatThrownBy(() -> file.force(true)).hasMessage("Input/output error");
    }
    disk.fail();
    file.write(sectors("b"), 512);
    file.force(true);
    assertThat(Files.readString(disk.path("f"))).startsWith("a");
    assertThat(outcomes()).containsOnly("/f=0b");
  }

  @Test
  void aFullDiskTakesWhatFitsAndCountsOpenFilesWithoutNames() throws IOException {
    disk.capacity(600);
    FileChannel file = open("f", WRITE);
    assertThat(file.write(sectors("ab"))).isEqualTo(600);
    Files.delete(disk.path("f"));
    assertThatThrownBy(() -> file.write(sectors("c"))).hasMessage("No space left on device");
    assertThat(file.write(sectors("c"), 0)).isEqualTo(512);
    file.close();
    assertThat(Files.getFileStore(disk.path("/")).getUsableSpace()).isEqualTo(600);
  }

  @Test
  void aHookCutsThePowerBeforeItsOperation() throws IOException {
    FileChannel file = open("f", DSYNC);
    file.write(sectors("a"), 1L << 40);
    disk.sync();
    disk.hook((operation, path) -> disk.powerCut());
    assertThatThrownBy(() -> file.truncate(0)).hasMessageContaining("has ended");
    assertThat(disk.usedBytes()).isEqualTo((1L << 40) + 512);
  }

  @Test
  void aSeedGivesTheSameOutcomesTwice() throws IOException {
    SimDiskTest twin = new SimDiskTest();
    for (String name : List.of("x", "y", "z")) {
      open(name, WRITE).write(sectors("ab"));
      twin.open(name, WRITE).write(sectors("ab"));
    }
    assertThat(outcomes()).isEqualTo(twin.outcomes());
  }

  @Test
  void pathsHaveTheSyntaxOfUnix() {
    assertThat(disk.path("a//./b/../../../c").normalize()).hasToString("../c");
    assertThat(disk.path("/a/b").relativize(disk.path("/a/c/d"))).hasToString("../c/d");
    assertThat(disk.path("/a").resolveSibling("")).hasToString("/");
    assertThat(disk.path("/a/b").endsWith("b")).isTrue();
    assertThat(disk.path("/a/b").startsWith("a")).isFalse();
  }
}
