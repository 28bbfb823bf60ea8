package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.remora.group.Member;
import org.remora.group.TestGroup;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.cluster.SimCluster;
import org.remora.tests.disk.Damage;

/**
 * A group of three in which one file is damaged at the worst time.
 *
 * <ol>
 *   <li>The <em>absent</em> member is down while the two others answer commands.
 *   <li>These two end at once, and a file of one of them, the <em>victim</em>, is damaged.
 *   <li>The absent member and the victim start, and get requests. They are a majority.
 *   <li>The third member starts.
 * </ol>
 *
 * <p>No answered command may be lost, all members must have one history, and the group must then
 * survive the loss of the third member.
 */
final class DamageRun {
  /** The way in which the two members end. */
  enum End {
    STOP,
    KILL,
    POWER_CUT
  }

  private final Random random;
  private final Workload workload = new StoreWorkload();
  private final History history = new History(workload);
  private final TestGroup<Member> group;
  private final SimCluster cluster;
  private final int absent;
  private final int victim;
  private final int third;
  private final Map<String, byte[]> older = new TreeMap<>();
  private final List<String> story = new ArrayList<>();
  private long commands;
  private long answered;

  /** Plays the first step, and ends the two members. */
  DamageRun(long seed, boolean byzantine, End end) throws IOException, InterruptedException {
    random = new Random(new SplittableRandom(seed).nextLong());
    absent = 1 + random.nextInt(3);
    victim = 1 + (absent + random.nextInt(2)) % 3;
    third = 6 - absent - victim;
    var builder = TestGroup.of(3, () -> history.new Replica(() -> {})).seed(seed);
    if (byzantine) {
      builder.byzantine();
    }
    if (random.nextInt(3) == 0) {
      builder.productionSizes();
    }
    story.add("seed %d, %s, absent %d, victim %d".formatted(seed, end, absent, victim));
    group = builder.start();
    cluster = group.simulation();
    work(absent);
    cluster.runFor(Duration.ofSeconds(2));
    if (random.nextBoolean()) { // The older files are then those of a stopped member.
      group.stop(victim);
    }
    for (String name : files()) {
      older.put(name, Files.readAllBytes(path(name)));
    }
    if (!cluster.machine(victim).isRunning()) {
      group.restart(victim);
      work(victim);
    }
    group.kill(absent);
    work(random.nextBoolean() ? victim : third);
    // No disk can tell the loss of its very last writes from a power cut. The notes need this time.
    cluster.runFor(Duration.ofMillis(1_200));
    for (int number : List.of(victim, third)) {
      if (end == End.STOP) {
        group.stop(number);
      } else if (end == End.POWER_CUT) {
        cluster.machine(number).powerCut();
      }
      group.kill(number);
    }
  }

  /** A file or directory of the victim. */
  Path path(String name) {
    return cluster.machine(victim).disk().path("/data/member-" + victim).resolve(name);
  }

  /** The names of the victim's files. */
  List<String> files() throws IOException {
    Path own = path("");
    try (Stream<Path> all = Files.walk(own)) {
      return all.filter(Files::isRegularFile)
          .map(file -> file.toString().substring(own.toString().length() + 1))
          .sorted()
          .toList();
    }
  }

  void inflict(Damage damage, String name) throws IOException {
    story.add(damage + " " + name);
    damage.inflict(path(name), older.get(name), Integer.MAX_VALUE, random);
    cluster.machine(victim).disk().sync();
    if (name.endsWith("identity") && damage != Damage.DELETED && damage != Damage.OLDER) {
      // Nobody knows whose store this is. The operator does as the message says.
      assertThatThrownBy(() -> group.restart(victim)).hasMessageContaining("move that file away");
      group.kill(victim);
      Files.delete(path(name));
    }
  }

  /** Plays the last two steps, and judges the history. */
  void finish() {
    try (group) {
      group.restart(absent);
      cluster.runFor(Duration.ofMillis(random.nextInt(2_000)));
      group.restart(victim);
      List<CompletableFuture<?>> early =
          List.of(read(absent), read(victim), submit(absent), submit(victim));
      cluster.runUntil(
          () -> early.stream().allMatch(CompletableFuture::isDone), Duration.ofSeconds(5));
      group.restart(third);
      for (int number = 1; number <= 3; number++) {
        await(submit(number));
        await(read(number));
      }
      group.await(
          "a whole group",
          () ->
              Stream.of(1, 2, 3)
                  .allMatch(
                      n -> group.member(n).log().summary().join().health() == LogStatus.Health.UP));
      group.kill(third);
      await(submit(victim));
      await(read(absent));
      assertThat(history.violations).isEmpty();
    } catch (Exception | AssertionError e) {
      throw new AssertionError(story + ": " + e.getMessage() + "\n" + history.violations, e);
    }
  }

  private void work(int number) throws InterruptedException {
    for (int left = 1 + random.nextInt(30); left > 0; left--) {
      await(submit(number));
    }
  }

  private void await(CompletableFuture<?> request) throws InterruptedException {
    group.await("an answer", request::isDone);
    request.join();
  }

  private CompletableFuture<?> submit(int number) {
    Value command = workload.command(number, cluster.machine(number).wallClock(), random);
    Value numbered = new ValueWriter().putLong(++commands).putBytes(command).toValue();
    return observed(group.member(number).log().append(numbered));
  }

  private CompletableFuture<?> read(int number) {
    return observed(group.member(number).log().read(Value.EMPTY));
  }

  private CompletableFuture<?> observed(CompletableFuture<Value> answer) {
    long before = answered;
    return answer.thenAccept(
        position -> {
          history.require(
              position.word() >= before, "answered " + position.word() + " after " + before);
          answered = Math.max(answered, position.word());
        });
  }
}
