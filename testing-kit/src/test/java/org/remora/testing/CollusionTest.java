package org.remora.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Clock;
import org.remora.memory.LegalChange;
import org.remora.memory.Links;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Tests the splits of plans, the colluding liars, and the counts of a passing test. */
class CollusionTest {
  private static final Worlds WORLDS =
      Worlds.of(4, 2).processes(3, 7).byzantine(Worlds.minority(), Behaviours.all());
  private static final Trial ECHO = Trial.of(Echo::new).worlds(WORLDS);
  private static final String HEAD = "n=3 m=1 seed=1 flights=one-delay order=in-time faults=- ";

  /** A program on channel 1 whose processes log what they receive, as "time to<from message". */
  private record Chat(BiConsumer<ProcessContext, Value> speak, List<String> log)
      implements Program {
    @Override
    public List<Region> regions(int n, int m) {
      return List.of(register(n));
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      links(process)
          .onReceive((from, message) ->
              log.add(
                  process.clock().now() / Clock.DELAY_NANOS
                      + " "
                      + process.self()
                      + "<"
                      + from
                      + " "
                      + message));
      speak.accept(process, input);
    }
  }

  private static Region register(int n) {
    return Region.of(1, "r", 1, 64, Permission.soleWriter(1, n), LegalChange.NEVER);
  }

  private static Links links(ProcessContext process) {
    return process.links(1, Value::toString);
  }

  private static List<String> heard(String plan, BiConsumer<ProcessContext, Value> speak) {
    Trial trial =
        Trial.of(() -> new Chat(speak, new ArrayList<>())).inputs((any, p) -> Value.of("v"));
    return ((Chat) trial.run(trial.parse(HEAD + plan)).program()).log();
  }

  private static void firstSpeaks(ProcessContext process, Value input) {
    if (process.self() == 1) {
      links(process).broadcast(input);
    }
  }

  @Test
  void aSeedMeansTheSameWithAndWithoutColluders() {
    List<Behaviour> others = new ArrayList<>(Behaviours.all());
    others.removeAll(Behaviours.colluding());
    Worlds earlier = WORLDS.byzantine(Worlds.minority(), others);
    for (long seed = 1; seed <= 200; seed++) {
      assertThat(WORLDS.draw(seed).toString()).isEqualTo(earlier.draw(seed).toString());
    }
    assertThat(
            Worlds.of(3, 3)
                .processes(3, 5)
                .memories(1, 3)
                .byzantine(Worlds.minority(), Behaviours.all())
                .memoryCrashes(Worlds.minority())
                .adversarial(60)
                .draw(208))
        .hasToString(
            "n=4 m=3 seed=208 flights=uneven order=adversarial:20 faults=m1@6829 byzantine=p1:two-faced");
  }

  private static List<Plan> searched(Worlds worlds) {
    List<Plan> plans = new ArrayList<>();
    Trial.of(() -> new Chat(CollusionTest::firstSpeaks, new ArrayList<>()))
        .worlds(worlds)
        .require(Requirement.holds("recorded", run -> plans.add(run.plan())))
        .search(Seeds.SEED, 150);
    return plans;
  }

  @Search
  @Test
  @Slow
  void aSearchRepeatsKeepsTheBoundsAndRunsEverySeed() {
    List<Plan> plans = searched(WORLDS);

    assertThat(plans).hasSize(300).isEqualTo(searched(WORLDS)).allMatch(WORLDS::contains);
    assertThat(plans).allMatch(plan -> ECHO.parse(plan.toString()).equals(plan));
    assertThat(plans.subList(0, 150)).noneMatch(plan -> plan.splits().isEmpty());
    assertThat(plans.subList(150, 300))
        .isEqualTo(LongStream.range(0, 150).mapToObj(i -> WORLDS.draw(Seeds.SEED + i)).toList());
    // A variation keeps the seed of its parent.
    assertThat(plans.subList(0, 150).stream().map(Plan::seed).distinct()).hasSizeLessThan(150);
  }

  @Search
  @Test
  void synchronousWorldsDelayNoCorrectProcess() {
    assertThat(searched(WORLDS.adversarial(0)).stream().flatMap(plan -> plan.splits().stream()))
        .isNotEmpty()
        .allMatch(split -> split.kind() == Plan.Split.Kind.OPEN);
  }

  @ParameterizedTest
  @CsvSource({
    "'open:9000:1.2/3', 1",
    "'hold:9000:1.2/3', 10",
    "'hold:2000:1.2/3,hold:5000:1.3/2', 3",
    "'hold:4000:1.2.3:3', 5",
    "'late:2000:1.2/3,hold:5000:1.3/2', 8"
  })
  void aHeldMessageArrivesOnce(String splits, int time) {
    assertThat(heard("byzantine=- splits=" + splits, CollusionTest::firstSpeaks))
        .containsExactly("1 1<1 v", "1 2<1 v", time + " 3<1 v");
  }

  @Test
  void aTimeoutOfTheAlgorithmBeginsTheNextSplit() {
    List<String> log =
        heard(
            "byzantine=- splits=late:90000:1.2/3,late:90000:1.3/2",
            (process, input) -> {
              firstSpeaks(process, input);
              process.clock().after(20_000, () -> firstSpeaks(process, Value.of("again")));
            });

    assertThat(log).contains("1 2<1 v", "21 3<1 again", "111 3<1 v", "111 2<1 again");
  }

  @Test
  void aDeafProcessIsHeardAndGetsItsMessagesSomeRoundsLater() {
    List<String> log =
        heard(
            "byzantine=- splits=late:90000:1.2.3:1.3+2,open:90000:1.2.3,open:90000:1.2.3",
            (process, input) -> {
              firstSpeaks(process, input);
              process.clock().after(20_000, () -> firstSpeaks(process, Value.of("again")));
              process.clock().after(40_000, () -> firstSpeaks(process, Value.of("last")));
            });

    assertThat(log).contains("1 2<1 v", "21 3<1 again", "41 3<1 v").doesNotContain("1 3<1 v");
  }

  @Test
  void eachSideHearsItsOwnStory() {
    assertThat(
            heard(
                "byzantine=p1:colluding-twins splits=open:9000:1.2/1.3",
                CollusionTest::firstSpeaks))
        .contains("1 2<1 v", "1 3<1 w1")
        .doesNotContain("1 3<1 v", "1 2<1 w1");
  }

  @Test
  void eachSideReadsItsOwnStoryInOneRegister() {
    List<String> read = new ArrayList<>();
    heard(
        "byzantine=p1:colluding-twins splits=open:9000:1.2/1.3",
        (process, input) -> {
          if (process.self() == 1) {
            process.memory(1).write(register(3), 0, input, outcome -> {});
          } else {
            process.memory(1).read(register(3), 0, (outcome, value) -> read.add(value.asText()));
          }
        });

    assertThat(read).containsExactly("v", "w1");
  }

  @Test
  void anImpostorSpeaksInAnotherRoleButLeavesNoRecordsThere() {
    List<String> log =
        heard(
            "byzantine=p3:colluding-impostor splits=open:9000:1.2.3",
            (process, input) -> links(process).send(2, Value.of("I am " + process.self())));

    assertThat(log)
        .contains("1 2<3 I am 1", "1 2<1 I am 1")
        .allMatch(line -> line.startsWith("1 2<"));
  }

  @Test
  void anImpostorPlaysNoRoleOnAProgramThatAllRunsShare() {
    Chat shared =
        new Chat(
            (process, input) -> links(process).send(2, Value.of("I am " + process.self())),
            new ArrayList<>());
    Trial trial = Trial.of(() -> shared).inputs((any, p) -> Value.of("v"));

    trial.run(trial.parse(HEAD + "byzantine=p3:colluding-impostor splits=open:9000:1.2.3"));

    assertThat(shared.log()).contains("1 2<3 I am 3").doesNotContain("1 2<3 I am 1");
  }

  @Test
  void aTweakedMessageCarriesAValidSignature() {
    Set<Integer> rounds = new TreeSet<>();
    Trial trial =
        Trial.of(() ->
            new Chat(
                (process, input) -> {
                  Value round = new ValueWriter().putInt(7).toValue();
                  Value signature = process.signer().sign(round);
                  firstSpeaks(
                      process, new ValueWriter().putBytes(round).putBytes(signature).toValue());
                  links(process)
                      .onReceive((from, message) -> {
                        if (process.self() > 1
                            && process
                                .signer()
                                .verify(
                                    1,
                                    message.slice(0, 4),
                                    message.slice(4, message.length() - 4))) {
                          rounds.add(new ValueReader(message).takeInt());
                        }
                      });
                },
                new ArrayList<>()));
    for (long seed = 1; seed <= 10; seed++) {
      trial.run(trial.parse(HEAD + "byzantine=p1:colluding-tweaks").withSeed(seed));
    }

    assertThat(rounds).contains(6, 7, 8);
  }

  @Test
  void aUsersBehaviourCanCallAColluder() {
    Plan plan = Plan.of(3, 0, 1).withByzantine(1, Behaviour.of("mine", Behaviours.TWINS::start));

    assertThat(ECHO.counterexample(plan).orElseThrow().wrong())
        .isEqualTo("decided: {2=[v1], 3=[w1]}");
  }

  @ParameterizedTest
  @CsvSource({
    "hold:5:1.4/2, does not exist",
    "hold:5:1.m2/2, does not exist",
    "hold:0:1/2, positive duration",
    "hold:5:1/2/3/1, 1 to 3 sides",
    "hold:5:0/1, cannot parse",
    "hold:5:1..2, cannot parse",
    "cut:5:1/2, cannot parse",
    "open:5:1.2:2, cannot have deaf",
    "hold:5:1.2:4, does not exist",
    "hold:5:1/2+1, only a late split",
    "hold:1/2, cannot parse"
  })
  void aBadSplitIsRefused(String split, String message) {
    assertThatThrownBy(() -> ECHO.parse(HEAD + "byzantine=- splits=" + split))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "faults=- byzantine=-, 0, 1, 0",
    "faults=- byzantine=p1:silent, 0, 0, 0",
    "faults=- byzantine=p1:colluding-twins, 1, 1, 0",
    "faults=restart:p2@500+0 byzantine=-, 0, 1, 1"
  })
  void aRunSaysWhatItSaw(String words, int heard, int decided, int restarted) {
    Run run = ECHO.run(ECHO.parse(HEAD.replace("faults=- ", words)));

    assertThat(run.seen()).isEqualTo(new Trial.Seen(1, heard, decided, restarted, false));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLiarsWriteIsHeardOnlyIfItIsRead(boolean reads) {
    Trial trial =
        Trial.of(() ->
            new Chat(
                (process, input) -> {
                  if (process.self() == 1) {
                    process.memory(1).write(register(3), 0, input, outcome -> {});
                  } else if (reads) {
                    process.memory(1).read(register(3), 0, (outcome, value) -> {});
                  }
                },
                new ArrayList<>()));

    assertThat(trial.run(trial.parse(HEAD + "byzantine=p1:colluding-twins")).seen().liarHeard())
        .isEqualTo(reads ? 1 : 0);
  }

  @Test
  void aTestWithoutAnyDecisionFailsIfItChecksDecisions() {
    Trial mute = Trial.of(() -> new Chat(CollusionTest::firstSpeaks, new ArrayList<>()));

    assertThatThrownBy(() -> Trials.of(1, 20).check(mute))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("no process decided in any run")
        .hasMessageEndingWith(
            "20 runs: a liar was heard in 0, a process decided in 0, one restarted in 0");
    Trials.of(1, 20)
        .check(
            mute.require(
                Requirement.holds("spoken", run -> ((Chat) run.program()).log().size() == 3)));
  }
}
