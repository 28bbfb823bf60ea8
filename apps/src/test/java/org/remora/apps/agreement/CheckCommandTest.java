package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Main;
import org.remora.apps.Ran;
import org.remora.apps.common.ExitCode;
import org.remora.checking.AgreeAlgorithm;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

@Slow
class CheckCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    return Main.run(new PrintWriter(out), new PrintWriter(err), args);
  }

  private int check(String command) {
    return run(("check --algorithm " + command).split(" ", -1));
  }

  @Test
  void anExhaustedWorldIsReported() {
    assertThat(check("disk-paxos --exhaustive --memories 2 --json")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString())
        .containsPattern("\"states\":\\d{3},")
        .containsPattern("\"revisits\":\\d{3},\"schedules\":\\d+,\"peakBytes\":\\d+,")
        .contains("\"exhausted\":true,\"violations\":0,\"property\":null,\"schedule\":null");
  }

  @Test
  void aMutationIsFoundAndReplays(@TempDir Path folder) throws Exception {
    Path picture = folder.resolve("x.svg");
    String mutant = "disk-paxos --exhaustive --mutation skip-final-read";
    assertThat(check(mutant + " --trace " + picture)).isEqualTo(ExitCode.FAILS);
    assertThat(Files.readString(picture)).contains("<svg").contains("decides v1");
    assertThat(out.toString()).contains("agreement is violated").contains("decides v2");
    Matcher schedule = Pattern.compile("--replay '([^']+)'").matcher(out.toString());
    assertThat(schedule.find()).isTrue();
    String[] again = ("check --algorithm " + mutant + " --replay X").split(" ", -1);
    again[again.length - 1] = schedule.group(1);
    out.getBuffer().setLength(0);
    assertThat(run(again)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).startsWith("agreement is violated").contains("decides v2");
    // Another rule broken: the same order of events, but nobody has decided at its end.
    again[5] = "decide-on-minority";
    out.getBuffer().setLength(0);
    assertThat(run(again)).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).startsWith("no violation");
    again = Arrays.copyOf(again, again.length + 1);
    again[again.length - 1] = "--json";
    out.getBuffer().setLength(0);
    assertThat(run(again)).isEqualTo(ExitCode.HOLDS);
    assertThat(Ran.flat(out.toString())).containsEntry("violations", 0L).containsKey("schedule");
  }

  /** The disk is full, say. */
  @Search
  @ParameterizedTest
  @ValueSource(strings = {"--exhaustive --mutation skip-final-read", "--mutation skip-phase-1"})
  void whatIsFoundIsToldEvenIfItCannotBeDrawn(String hunt, @TempDir Path folder)
      throws IOException {
    Path full = Files.createSymbolicLink(folder.resolve("x.svg"), Path.of("/dev/full"));
    assertThat(check("disk-paxos " + hunt + " --trace " + full)).isEqualTo(ExitCode.BAD_INPUT);
    assertThat(out.toString()).contains("--replay '");
    assertThat(err.toString()).contains("x.svg cannot be written: ").hasLineCount(1);
  }

  @Search
  @Test
  void theBroadcastIsExplored(@TempDir Path folder) throws Exception {
    Path picture = folder.resolve("x.svg");
    String mutant = "robust-backup --exhaustive --mutation deliver-without-l2";
    assertThat(check(mutant + " --trace " + picture)).isEqualTo(ExitCode.FAILS);
    assertThat(Files.readString(picture)).contains("<svg");
    assertThat(out.toString())
        .startsWith("robust-backup (its broadcast), 3 processes, 1 memories: ")
        .contains("totality is violated");
    assertThat(replay(mutant)).isEqualTo(ExitCode.FAILS);
  }

  /** Runs the execution again that was found. */
  private int replay(String command) {
    Matcher schedule = Pattern.compile("--replay '([^']+)'").matcher(out.toString());
    assertThat(schedule.find()).isTrue();
    String[] again = ("check --algorithm " + command + " --replay X").split(" ", -1);
    again[again.length - 1] = schedule.group(1);
    out.getBuffer().setLength(0);
    return run(again);
  }

  @Test
  void hybridBenOrIsExplored() {
    String mutant = "hybrid-ben-or --exhaustive --mutation invent-values";
    assertThat(check(mutant)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString())
        .startsWith("hybrid-ben-or (two rounds), 2 processes, 2 memories: ")
        .contains("validity is violated");
    assertThat(replay(mutant)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).startsWith("validity is violated");
  }

  @Test
  void anEmptiedMemoryThatVotesAgainIsFound() {
    assertThat(check("hybrid-ben-or --exhaustive --mutation use-emptied-memories"))
        .isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("agreement is violated");
  }

  /** A path, whose middle has crashed. */
  @Search
  @Test
  void hybridBenOrIsExploredOverAGraph(@TempDir Path folder) throws Exception {
    Path graph = Files.writeString(folder.resolve("path.csv"), "node_a,node_b\n1,2\n2,3\n");
    String world = "hybrid-ben-or --exhaustive --crash-process 2@0 --json --graph " + graph;
    assertThat(check(world)).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString())
        .containsPattern("\"processes\":3,\"memories\":3,\"retries\":null,\"states\":\\d{5,},")
        .contains("\"exhausted\":true,\"violations\":0");
    assertThat(check(world + " --mutation flip-anyway")).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("\"property\":\"agreement\"");
  }

  @Search
  @Test
  void cheapQuorumIsExploredWithAByzantineLeader() {
    assertThat(check("cheap-quorum --exhaustive --faulty-processes 1 --json"))
        .isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).contains("\"retries\":null,\"states\":", "\"exhausted\":true");
  }

  @Test
  void whatFollowsABeginningIsExplored() {
    List<String> words =
        new ArrayList<>(List.of("check", "--algorithm", "protected-memory-paxos", "--exhaustive"));
    words.addAll(List.of("--processes", "3", "--crash-process", "1@0", "--after", "p2 p2>m1"));
    assertThat(run(words.toArray(String[]::new))).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).contains("exhausted").contains("no violation");
  }

  @Test
  void theLowerBoundIsShown() {
    assertThat(check("protected-memory-paxos --exhaustive --ignore-permissions --json"))
        .isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("\"property\":\"agreement\"");
  }

  @Test
  void aDepthThatCutsOffIsSaid() {
    assertThat(check("protected-memory-paxos --exhaustive --depth 9")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).contains("not exhausted").contains("no violation");
  }

  @Test
  void randomExecutionsAreRunAndAFindNamesItsSeed() {
    assertThat(check("paxos --runs 50 --json")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).contains("\"runs\":50,\"violations\":0");
    out.getBuffer().setLength(0);
    assertThat(check("paxos --runs 20000 --mutation keep-own-value")).isEqualTo(ExitCode.FAILS);
    Matcher seed = Pattern.compile("--seed (\\d+)").matcher(out.toString());
    assertThat(seed.find()).isTrue();
    assertThat(check("paxos --runs 1 --mutation keep-own-value --seed " + seed.group(1)))
        .isEqualTo(ExitCode.FAILS);
  }

  @ParameterizedTest
  @CsvSource({
    "x, unknown algorithm x",
    "x, 'fast-and-robust, pbft, log'",
    "log --mutation x, unknown mutation x; known: decide-on-minority",
    "log --degree 4 --coin local, '--degree, --coin cannot be combined with --algorithm log'",
    "log --crash-process 1@0, --crash-process needs --processes",
    "log --faulty-processes 1, --faulty-processes needs --processes",
    "log --processes 2 --crash-process 1@0 --crash-process 2@0, crashes every replica",
    "log --replay p9, unknown or repeated field of a plan: p9",
    "log --exhaustive --processes 3, log with --exhaustive needs --processes 2",
    "log --exhaustive --mutation adopt-first, --exhaustive supports only these values of"
        + " --mutation",
    "log --exhaustive --seed 5, --seed cannot be combined with --exhaustive",
    "paxos --mutation x, unknown mutation x",
    "paxos --mutation count-messages, unknown mutation count-messages; known: skip-phase-1",
    "paxos --exhaustive --runs 5, --runs cannot be combined with --exhaustive",
    "paxos --depth 5, need --exhaustive",
    "disk-paxos --exhaustive --memories 0, needs at least one memory",
    "paxos --exhaustive --replay p9, cannot happen after",
    "paxos --replay p9, unknown or repeated field of a plan: p9",
    "paxos --exhaustive --seed 5, --seed cannot be combined with --exhaustive",
    "paxos --exhaustive --after p9, --after: \"p9\" cannot happen after",
    "paxos --after p1, need --exhaustive",
    "paxos --exhaustive --faulty-processes 1, --exhaustive already explores every crash",
    "paxos --exhaustive --crash-process 1@1, --crash-process after time 0 cannot be combined",
    "cheap-quorum --exhaustive --retries 1, --retries does not apply to cheap-quorum",
    "cheap-quorum --exhaustive --processes 3 --faulty-processes 2, at most one",
    "robust-backup --exhaustive --faulty-processes 0, must be at least 1 to check robust-backup",
    "fast-and-robust --exhaustive, --exhaustive does not support fast-and-robust",
    "hybrid-ben-or --exhaustive --coin local, --coin cannot be combined with --exhaustive",
    "hybrid-ben-or --exhaustive --memories 1, has one memory per process",
    "paxos --exhaustive --degree 1, --degree applies only to hybrid-ben-or",
    "robust-backup --exhaustive --processes 1, at least one process must be correct",
    "paxos --exhaustive --processes 5, at most 4 processes and 5 memories",
    "paxos --mutation panic-without-revoking, unknown mutation panic-without-revoking; known: skip",
    "cheap-quorum --mutation skip-phase-1, unknown mutation skip-phase-1; known: panic-without",
    "paxos --byzantine 1:liar --propose a, '--byzantine, --propose need --processes'",
    "paxos --processes 3 --byzantine 1:silent, unknown behaviour silent; known: liar",
    "disk-paxos --faulty-memories 1, --faulty-memories needs --memories",
    "paxos --processes 3 --faulty-processes 3, --faulty-processes must be a number from 0 to 2",
    "paxos --processes 2 --byzantine 1:liar --crash-process 2@1, at least one process must be"
        + " correct",
    "paxos --processes 3 --byzantine 1:liar --faulty-processes 1, so these options cannot be combined with",
    "hybrid-ben-or --degree 4, --degree needs --processes",
    "paxos --collude, '--collude needs an algorithm that tolerates Byzantine faults, not paxos'",
    "log --collude, '--collude needs an algorithm that tolerates Byzantine faults, not log'",
    "cheap-quorum --collude --exhaustive, --exhaustive cannot be combined with --collude",
    "hybster --processes 7, --processes cannot be combined with --algorithm hybster",
    "hybster --replay n=5, a plan needs all of the fields",
    "paxos --trace x.jsonl, --trace: the name x.jsonl does not end in .svg",
    "paxos --trace /nowhere/x.svg, /nowhere/x.svg cannot be written: there is no such directory",
    "paxos --exhaustive --trace /nowhere/x.svg, --trace: /nowhere/x.svg cannot be written",
  })
  void badInputIsOneLine(String command, String line) {
    assertThat(check(command)).isEqualTo(ExitCode.BAD_INPUT);
    assertThat(err.toString()).startsWith("remora check: ").contains(line).hasLineCount(1);
  }

  @Search
  @ParameterizedTest
  @MethodSource("algorithms")
  void everyAlgorithmIsSampled(String algorithm) {
    assertThat(check(algorithm + " --runs 3 --json")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString())
        .startsWith("{\"algorithm\":\"" + algorithm + "\",\"mutation\":null,\"runs\":3,")
        .contains("\"violations\":0,", "\"property\":null,\"seed\":null,\"schedule\":null,");
  }

  @ParameterizedTest
  @MethodSource("algorithms")
  void theHelpDescribesEveryAlgorithm(String algorithm) {
    assertThat(run("check", "--help")).isZero();
    assertThat(out.toString()).containsPattern("\n +" + algorithm + "  +\\w");
  }

  @Test
  void aRunWithoutAViolationSaysWhatItSaw() {
    assertThat(check("paxos --runs 5")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString())
        .containsPattern(
            "5 runs: a liar was heard in 0, a process decided in 5, one restarted in \\d")
        .contains("no violation");
  }

  @Search
  @ParameterizedTest
  @ValueSource(
      strings = {
        "robust-backup",
        "preferential-paxos",
        "cheap-quorum",
        "fast-and-robust",
        "byzantine-log",
        "pbft",
        "hybster"
      })
  void colludingLiarsAreHeardAndBreakNothing(String algorithm) {
    assertThat(check(algorithm + " --collude --runs 30 --json --seed " + Seeds.SEED))
        .as(out::toString)
        .isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).containsPattern("\"runs\":30,.*\"liarHeard\":[123]\\d,");
  }

  @Test
  void tooManyColludingLiarsBreakALog() {
    String plan =
        "n=6 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=p1:colluding-twins,p2:colluding-twins"
            + " splits=hold:200000:1.2.3.5/1.2.4.6 checkpoint-every=4 timeout-delays=80";
    assertThat(run("check", "--algorithm", "pbft", "--replay", plan)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("at position 1, others have");
  }

  @Test
  void afterTheLargestSeedComesTheSmallest() {
    assertThat(check("paxos --runs 9 --seed " + (Long.MAX_VALUE - 1))).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString()).contains("paxos: 9 random executions");
  }

  static List<String> algorithms() {
    List<String> all = new ArrayList<>(AgreeAlgorithm.names());
    all.add("log");
    return all;
  }

  @Search
  @Test
  void theLogIsExplored() {
    assertThat(check("log --exhaustive --json")).isEqualTo(ExitCode.HOLDS);
    assertThat(out.toString())
        .containsPattern("\"states\":\\d{4,},")
        .contains("\"exhausted\":true,\"violations\":0");
    out.getBuffer().setLength(0);
    String mutant = "log --exhaustive --mutation read-without-probe";
    assertThat(check(mutant)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString())
        .startsWith("log, 2 processes, 1 memories")
        .contains("reads is violated");
    assertThat(replay(mutant)).isEqualTo(ExitCode.FAILS);
  }

  @Search
  @Test
  void aViolationOfTheLogIsFoundAndReplays() {
    String mutant = "log --processes 2 --memories 3 --mutation read-before-permission";
    assertThat(check(mutant)).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("the failing execution was minimized");
    assertThat(replay(mutant)).isEqualTo(ExitCode.FAILS);
  }

  /** The limit on events only saves time. */
  @Search
  @ParameterizedTest
  @ValueSource(
      strings = {
        "robust-backup --byzantine 1:lie-in-history --processes 3 --memories 1"
            + " --events 300 --mutation history-unchecked",
        "protected-memory-paxos --processes 2 --memories 3 --ignore-permissions",
        "hybrid-ben-or --processes 4 --mutation decide-on-half",
        "aligned-paxos --processes 3 --memories 3 --byzantine 2:liar",
      })
  void whatIsBrokenIsFoundAndItsSeedAndItsLineReplay(String broken) {
    assertThat(check(broken + " --runs 20000")).isEqualTo(ExitCode.FAILS);
    Matcher found = Pattern.compile("--seed (\\d+)\n.*--replay '([^']+)'").matcher(out.toString());
    assertThat(found.find()).as(out.toString()).isTrue();
    assertThat(check(broken + " --runs 1 --seed " + found.group(1))).isEqualTo(ExitCode.FAILS);
    List<String> replay = new ArrayList<>(List.of(("check --algorithm " + broken).split(" ")));
    replay.add("--replay");
    replay.add(found.group(2));
    out.getBuffer().setLength(0);
    assertThat(run(replay.toArray(String[]::new))).isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("disagreement");
  }

  @Search
  @Test
  void aFastPathWithoutRevocationIsFoundAndReplays() {
    whatIsBrokenIsFoundAndItsSeedAndItsLineReplay(
        "fast-and-robust --processes 3 --memories 3 --mutation panic-without-revoking");
  }

  @Test
  void aSampledCounterexampleIsDrawn(@TempDir Path folder) throws Exception {
    Path picture = folder.resolve("x.svg");
    assertThat(check("paxos --processes 3 --byzantine 3:liar --trace " + picture))
        .isEqualTo(ExitCode.FAILS);
    assertThat(Files.readString(picture)).contains("<svg").contains("decides lie1");
  }

  @Search
  @Test
  void aRunThatIsStuckIsAViolation() {
    assertThat(
            check(
                "robust-backup --processes 3 --memories 3 --byzantine 2:silent --crash-process 3@0"
                    + " --events 50000 --runs 1"))
        .isEqualTo(ExitCode.FAILS);
    assertThat(out.toString()).contains("no termination (LIMIT), decided {}");
  }

  @Test
  void aLiveProcessRestartsBesideCrashedOnes() {
    String world = "paxos --exhaustive --processes 3 --crash-process 1@0 --mutation vote-again";
    assertThat(check(world)).as("%s%s", out, err).isEqualTo(ExitCode.HOLDS);
    assertThat(check(world + " --crash-process 2@0 --replay p3\tt3")).isEqualTo(ExitCode.HOLDS);
  }
}
