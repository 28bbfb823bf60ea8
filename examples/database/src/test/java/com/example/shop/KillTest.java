package com.example.shop;

import static org.junit.jupiter.api.Assertions.*;

import java.io.*;
import java.nio.file.*;
import java.sql.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.*;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kills real processes under load, at moments from -Dseed, and then audits their files. */
class KillTest {
  static final int ROUNDS = Integer.getInteger("rounds", 50);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory; // has the members' logs
  final Random random = new Random(Long.getLong("seed", 1));
  final Map<Integer, Run> running = new TreeMap<>();
  final List<Run> runs = new ArrayList<>();
  final Map<String, String> answers = new ConcurrentHashMap<>();
  boolean byzantine;

  /** One process of a member. */
  class Run {
    final Process process;
    final Thread reader;
    final Set<String> said = ConcurrentHashMap.newKeySet();
    final AtomicInteger answered = new AtomicInteger();
    final boolean hadDatabase;

    Run(int member, boolean hadDatabase, boolean trapped) throws IOException {
      this.hadDatabase = hadDatabase;
      process = new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory,
              "-cp", System.getProperty("java.class.path"), Worker.class.getName(),
              directory.toString(), "" + byzantine, "" + member, "" + runs.size(), "" + trapped)
          .redirectError(ProcessBuilder.Redirect.appendTo(directory.resolve(member + ".log").toFile()))
          .start();
      reader = new Thread(() -> process.inputReader().lines().forEach(this::take));
      reader.start();
      runs.add(this);
      running.put(member, this);
    }

    void take(String line) {
      String[] words = line.split(" ");
      if (words.length == 4 && words[3].equals(".")) { // A kill may cut the last line.
        answers.put(words[1], words[2]);
        answered.incrementAndGet();
      } else {
        said.add(line);
      }
    }

    void kill() {
      process.toHandle().destroyForcibly(); // SIGKILL; unlike Process, the handle leaves the output readable
    }
  }

  @AfterEach
  void killAll() {
    runs.forEach(Run::kill);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theDatabasesAreExactAfterFiftyKills(boolean byzantine) throws Exception {
    this.byzantine = byzantine;
    Worker.group(directory, byzantine); // writes the keys
    List<Integer> all = IntStream.rangeClosed(1, Worker.members(byzantine)).boxed().toList();
    for (int member : all) new Run(member, false, false);
    awaitAnswers();

    for (int round = 1; round <= ROUNDS; round++) {
      if (round % 4 == 0) awaitAnswers(); // The other kills may hit a member that is still recovering.
      Thread.sleep(random.nextInt(1_200));
      int one = 1 + random.nextInt(all.size());
      if (round % 24 == 0) loseDatabase(one);
      List<Integer> victims = round % 5 == 0 ? all : List.of(one);
      kill(victims);
      for (int member : victims) new Run(member, round % 24 != 0, false);
    }
    awaitAnswers();
    tellAll("idle");
    tellAll("level");
    tellAll(null);
    for (Run run : running.values()) assertEquals(0, run.process.waitFor());

    List<String> moves = audit(1);
    for (int member : all) assertEquals(moves, audit(member), "the moves of member " + member);
    List<Run> restarts = runs.stream().filter(run -> run.hadDatabase && run.answered.get() > 0).toList();
    long loads = restarts.stream().filter(run -> run.said.contains("loading")).count();
    System.out.printf("%s log: %d processes killed, %d answers, %d moves; %d of %d completed restarts loaded a snapshot%n",
        byzantine ? "Byzantine" : "crash", runs.size() - all.size(), answers.size(), moves.size(), loads, restarts.size());
  }

  /** Deletes a database, and returns while a snapshot fills the new one. Repeats that until the store has a snapshot. */
  void loseDatabase(int member) throws IOException, InterruptedException {
    while (!running.get(member).said.contains("trapped")) {
      kill(List.of(member));
      for (String suffix : List.of("", "-wal", "-shm")) Files.deleteIfExists(directory.resolve(member + ".db" + suffix));
      Run run = new Run(member, false, true);
      await("a load at member " + member, () -> run.said.contains("trapped") || run.answered.get() > 100);
    }
  }

  /** Checks one database against the answers, and returns its moves. */
  List<String> audit(int member) throws SQLException {
    List<String> moves = new ArrayList<>();
    Map<String, Long> counts = new TreeMap<>();
    Map<String, String> results = new HashMap<>();
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve(member + ".db"))) {
      for (ResultSet row = database.createStatement().executeQuery("SELECT * FROM moves ORDER BY id"); row.next(); ) {
        long count = counts.merge(row.getString("item"), row.getLong("amount"), Long::sum);
        assertTrue(count >= 0, "a refused move was kept");
        assertNull(results.put(row.getString("remark"), "" + count), "a move was applied twice");
        moves.add(row.getLong("id") + " " + row.getString("remark"));
      }
      for (ResultSet row = database.createStatement().executeQuery("SELECT * FROM stock"); row.next(); ) {
        assertEquals(counts.remove(row.getString("item")), row.getLong("count"));
      }
    }
    assertEquals(Map.of(), counts);
    answers.forEach((remark, answer) -> assertEquals(answer, results.getOrDefault(remark, "refused"), remark));
    return moves;
  }

  void kill(List<Integer> members) throws InterruptedException {
    checkAlive();
    members.forEach(member -> running.get(member).kill());
    for (int member : members) {
      Run run = running.remove(member);
      run.process.waitFor();
      run.reader.join();
    }
  }

  void awaitAnswers() throws InterruptedException {
    for (Run run : running.values()) {
      int before = run.answered.get();
      await("answers at every member", () -> run.answered.get() > before);
    }
  }

  /** Sends each process a line, and waits for this reply unless it is null. */
  void tellAll(String reply) throws IOException, InterruptedException {
    for (Run run : running.values()) {
      run.process.getOutputStream().write('\n');
      run.process.getOutputStream().flush();
    }
    if (reply != null) await(reply, () -> running.values().stream().allMatch(run -> run.said.contains(reply)));
  }

  void await(String what, BooleanSupplier condition) throws InterruptedException {
    for (long start = System.nanoTime(); !condition.getAsBoolean(); Thread.sleep(10)) {
      checkAlive();
      assertTrue(System.nanoTime() - start < TimeUnit.MINUTES.toNanos(3), "waited for " + what + "; see " + directory);
    }
  }

  void checkAlive() {
    running.forEach((member, run) -> assertTrue(run.process.isAlive(), "member " + member + " has ended; see " + directory));
  }
}
