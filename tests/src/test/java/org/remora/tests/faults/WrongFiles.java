package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.config.StoreReport;
import org.remora.memory.Value;
import org.remora.memory.files.JournalNote;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.Processes;

/**
 * The moves of the {@link FaultCampaignTest} that give a member damaged, old or foreign files. The
 * member must recover by itself, or refuse with the cause and destroy nothing. After a refusal the
 * operator does what the message says, and moves the store away.
 */
final class WrongFiles {
  /** So many that the other group's log is the longer one in the first rounds. */
  private static final int OTHER_ENTRIES = 1_500;

  /** Enough answers to overwrite the ring, although clients share entries and also read. */
  private static final int RING_ANSWERS = 300;

  private final Path directory;
  private final StoreCluster cluster;
  private final StoreLoad load;
  private final StoreWitness witness;
  private final SplittableRandom random;
  private final IntFunction<Path> journals;

  /** The settings that the other group has in addition to its members. */
  private final String otherSettings;

  WrongFiles(
      Path directory,
      StoreCluster cluster,
      StoreLoad load,
      StoreWitness witness,
      SplittableRandom random,
      IntFunction<Path> journals,
      String otherSettings) {
    this.directory = directory;
    this.cluster = cluster;
    this.load = load;
    this.witness = witness;
    this.random = random;
    this.journals = journals;
    this.otherSettings = otherSettings;
  }

  /** A replica or a memory. */
  final class Part {
    private final boolean isReplica;
    private final int number;
    private final Path store;

    /** The length of its log when it was last launched. */
    private int logged;

    private Part(boolean isReplica, int number, Path store) {
      this.isReplica = isReplica;
      this.number = number;
      this.store = store;
    }

    private Process process() {
      return isReplica ? cluster.replica(number) : cluster.memory(number);
    }

    private void kill() throws InterruptedException {
      Processes.kill(process());
    }

    private void killOrEnd() throws InterruptedException {
      if (random.nextBoolean()) {
        kill();
      } else {
        Processes.terminate(process());
      }
    }

    private String log() throws IOException {
      return cluster.logged((isReplica ? "p" : "m") + number);
    }

    /** The lines that it has logged since its launch. */
    private String said() throws IOException {
      return log().substring(logged);
    }

    /** Starts it; false if it refuses to start. */
    private boolean starts() throws Exception {
      logged = log().length();
      if (isReplica) {
        cluster.launchReplica(number);
      } else {
        cluster.launchMemory(number);
      }
      return cluster.starts((isReplica ? "p" : "m") + number);
    }

    private void start() throws Exception {
      assertThat(starts()).as("%s starts", store).isTrue();
    }

    private void awaitRefusal(String cause) throws Exception {
      assertThat(process().waitFor(120, TimeUnit.SECONDS)).as("the end of %s", store).isTrue();
      assertThat(process().exitValue()).isBetween(1, 2);
      assertThat(said()).containsPattern(cause).doesNotContain("this is a bug");
      System.out.println("  refused: " + said().lines().reduce("", (first, last) -> last));
    }

    private void startEmpty() throws Exception {
      StoreFiles.delete(store);
      start();
    }
  }

  Part replica(int number) {
    return new Part(true, number, directory.resolve("replica-" + number + ".store"));
  }

  Part memory(int number) {
    return new Part(false, number, journals.apply(number));
  }

  private void goOn(int answersMax) throws Exception {
    load.awaitAnswers(random.nextInt(answersMax));
    witness.write();
  }

  void flipBit(Part part) throws Exception {
    part.killOrEnd();
    goOn(100);
    assertThat(StoreReport.of(part.store).problems()).as("before the flip").isEmpty();
    Value flipped = Value.of(Files.readAllBytes(StoreFiles.flipBit(part.store, random)));
    List<Value> before = StoreFiles.contents(part.store);
    StoreReport report = StoreReport.of(part.store);
    System.out.println("  " + report.state() + " " + report.problems());
    if (!part.starts()) {
      part.awaitRefusal("format|is damaged");
      assertThat(report.problems()).isNotEmpty();
      assertThat(StoreFiles.contents(part.store).equals(before)).as("unchanged").isTrue();
      part.startEmpty();
    } else if (report.state() != StoreReport.State.INTACT) {
      assertThat(part.said()).contains("damaged-1");
      boolean isKept = false;
      for (Path file : keptAside(part)) {
        isKept |= StoreFiles.contents(file).contains(flipped);
        Files.delete(file);
      }
      assertThat(isKept).as("the damaged file is kept").isTrue();
    }
  }

  private static List<Path> keptAside(Part part) throws IOException {
    Path folder = part.isReplica ? part.store : part.store.getParent();
    return List.of(folder.toFile().list()).stream()
        .filter(name -> name.contains("damaged-"))
        .map(folder::resolve)
        .toList();
  }

  /** While it runs. A memory writes its journal again; a replica at the latest after a restart. */
  void deleteStore(Part part) throws Exception {
    Path gone = part.store.resolveSibling("gone");
    StoreFiles.delete(Files.move(part.store, gone));
    load.awaitAnswers(RING_ANSWERS);
    goOn(100);
    part.killOrEnd();
    part.start();
    for (Path file : keptAside(part)) {
      Files.delete(file);
    }
  }

  /** Copies the stores of running parts at one moment, as a snapshot of their machine does. */
  private void snapshot(List<Part> parts, IntFunction<Path> to) throws Exception {
    for (Part part : parts) {
      Processes.pause(part.process());
    }
    for (int i = 0; i < parts.size(); i++) {
      StoreFiles.copy(parts.get(i).store, to.apply(i));
    }
    for (Part part : parts) {
      Processes.resume(part.process());
    }
  }

  /** Another replica has the same log, so its store is as good. A journal names its memory. */
  void giveStoreOf(Part other, Part part) throws Exception {
    part.killOrEnd();
    snapshot(List.of(other), i -> part.store);
    goOn(100);
    if (part.isReplica) {
      part.start();
      return;
    }
    List<Value> before = StoreFiles.contents(part.store);
    assertThat(part.starts()).isFalse();
    part.awaitRefusal("is not a journal of memory " + part.number + ", but of memory");
    assertThat(StoreFiles.contents(part.store).equals(before)).as("unchanged").isTrue();
    part.startEmpty();
  }

  /** The other group has the same key and the same settings. */
  void giveStoreOfOtherGroup(Part part) throws Exception {
    String ours = cluster.status(cluster.awaitLeader()).orElseThrow().log();
    part.killOrEnd();
    StoreFiles.copy(otherStore(part), part.store);
    StoreReport before = StoreReport.of(part.store);
    assertThat(before.log()).isNotEmpty().isNotEqualTo(ours);
    if (part.starts() && !part.isReplica) {
      // Without an id in the group file, a memory cannot know that it is the wrong one.
      await("a line with both logs").until(() -> namesBoth(before.log(), ours));
      goOn(RING_ANSWERS);
      Processes.terminate(part.process());
    } else {
      part.awaitRefusal("belongs to log " + before.log());
    }
    StoreReport after = StoreReport.of(part.store);
    assertThat(after.problems()).isEmpty();
    assertThat(after.log()).isEqualTo(before.log());
    assertThat(after.lastEntry()).isEqualTo(before.lastEntry());
    goOn(100);
    part.startEmpty();
  }

  private boolean namesBoth(String one, String other) {
    return replicasLogged().lines().anyMatch(line -> line.contains(one) && line.contains(other));
  }

  private String replicasLogged() {
    StringBuilder all = new StringBuilder();
    for (int member : cluster.members()) {
      try {
        all.append(cluster.logged("p" + member));
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
    return all.toString();
  }

  /** Runs the other group once, in this JVM. */
  private Path otherStore(Part part) throws Exception {
    Path other = directory.resolve("other");
    if (!Files.exists(other)) {
      Files.copy(directory.resolve("key"), Files.createDirectory(other).resolve("key"));
      StringBuilder memories = new StringBuilder("memories:\n");
      StringBuilder replicas = new StringBuilder("replicas:\n");
      for (int n = 1; n <= 4; n++) {
        memories.append("  - {listen: 'unix:m" + n + "', store: memory-" + n + ", fsync: none}\n");
        replicas.append("  - {listen: 'unix:p" + n + "', store: replica-" + n + "}\n");
      }
      String members = memories.toString() + replicas;
      Group group =
          Group.read(
              Files.writeString(
                  other.resolve("group.yaml"), "key-file: key\n" + members + otherSettings));
      try (Member one = start(group, 1);
          Member two = start(group, 2);
          Member three = start(group, 3);
          Member four = start(group, 4)) {
        one.awaitReady(Duration.ofMinutes(2));
        for (int i = 1; i <= OTHER_ENTRIES; i++) {
          Value command = StoreCommand.set("witness-" + i, Value.of("foreign")).encode();
          one.log().append(command).get(120, TimeUnit.SECONDS);
        }
        for (Member member : List.of(two, three, four)) {
          member.log().read(Value.of("witness-1")).get(120, TimeUnit.SECONDS);
        }
      }
    }
    return other.resolve((part.isReplica ? "replica-" : "memory-") + part.number);
  }

  private static Member start(Group group, int number) throws IOException {
    return group.member(number).withMemory(true).start(new KeyValueStore());
  }

  /**
   * Restores a machine from an older copy. If {@code down} has parts, they miss everything after
   * the copy, and the {@code third} machine dies as soon as it has noticed the restore. Then only
   * the restored memory would stand between the others and a second history.
   */
  void restoreOlderCopy(List<Part> machine, List<Part> down, List<Part> third) throws Exception {
    IntFunction<Path> copies = i -> directory.resolve("copy-" + i);
    snapshot(machine, copies);
    killAll(down);
    goOn(RING_ANSWERS);
    Part memory = machine.get(0);
    // The replica goes first, so that the leader that sees the newer contents survives.
    killAll(machine.subList(1, machine.size()));
    cluster.awaitMemory(memory.number);
    memory.kill();
    for (int i = 0; i < machine.size(); i++) {
      StoreFiles.copy(copies.apply(i), machine.get(i).store);
      StoreFiles.delete(copies.apply(i));
    }
    // The whole machine went back, so no newer note lets the host notice.
    Files.deleteIfExists(JournalNote.beside(memory.store));
    String warning = "memory " + memory.number + " went back";
    int known = replicasLogged().split(warning, -1).length;
    memory.start();
    await(warning).until(() -> replicasLogged().split(warning, -1).length > known);
    killAll(third);
    startAll(down);
    startAll(machine.subList(1, machine.size()));
    if (!third.isEmpty()) {
      TimeUnit.SECONDS.sleep(2); // time for the two machines to serve what they must not
      startAll(third);
    }
  }

  private static void killAll(List<Part> parts) throws InterruptedException {
    for (Part part : parts) {
      part.kill();
    }
  }

  private static void startAll(List<Part> parts) throws Exception {
    for (Part part : parts) {
      part.start();
    }
  }
}
