package org.remora.checking.machine;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.checking.adversary.Liar;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** A small map with planted bugs: each is found at once and named, and the correct map passes. */
@Slow
class MachineTrialTest {
  /** Each bug, with a pattern for the beginning of its report. */
  enum Bug {
    RESTORE_DROPS_THE_LAST_KEY("restore loses or changes something: a machine restored the snap"),
    RESTORE_DOES_NOT_CLEAR("restore keeps a part of the former state"),
    SNAPSHOT_LACKS_THE_COUNTER("the snapshot lacks a part of the state"),
    RESULT_HAS_THE_TIME("the state machine depends on a clock.*their results differ after entry"),
    STATE_HAS_THE_TIME("the state machine depends on a clock.*their states differ after entry"),
    RESULT_IN_IDENTITY_ORDER("the state machine depends on the order of a hash table: two new"),
    RESULT_IN_HASH_ORDER("the state machine depends on the order of a hash table, which restore"),
    QUERY_WRITES("a query or capture changes the state"),
    THROWS_AFTER_A_CHANGE("apply throws .*IllegalStateException after it has changed the state"),
    CAPTURE_IS_NO_COPY("two captures of one state differ, or the parts of a capture change"),
    ALLOCATES_BY_INPUT("apply throws java.lang.OutOfMemoryError");

    final String report;

    Bug(String report) {
      this.report = report;
    }
  }

  /** A key without a hash code of its own. */
  private static final class Key {
    final String name;

    Key(String name) {
      this.name = name;
    }
  }

  /** A command adds its key, or removes it if it is there. */
  private static final class Keys implements StateMachine {
    private final Bug bug;
    private final AtomicLong seconds;
    private final Map<String, Long> map;
    private long changes;

    Keys(Bug bug, AtomicLong seconds) {
      this.bug = bug;
      this.seconds = seconds;
      map = bug == Bug.RESULT_IN_HASH_ORDER ? new HashMap<>() : new TreeMap<>();
    }

    @Override
    public Value apply(long index, Value command) {
      String key = command.asText();
      if (!key.matches("[a-z]")) {
        if (bug == Bug.ALLOCATES_BY_INPUT) {
          return Value.of(new byte[Integer.MAX_VALUE - key.length() % 2]);
        }
        if (key.isEmpty()) {
          throw new AssertionError("no bytes"); // both logs take it as the result
        }
        throw new IllegalArgumentException("no key");
      }
      changes++;
      if (map.remove(key) == null) {
        map.put(key, bug == Bug.STATE_HAS_THE_TIME ? System.currentTimeMillis() : index);
      } else if (bug == Bug.THROWS_AFTER_A_CHANGE) {
        throw new IllegalStateException("it was there");
      }
      String keys = String.join("", map.keySet());
      if (bug == Bug.RESULT_IN_IDENTITY_ORDER) {
        Set<Key> set = new HashSet<>(map.keySet().stream().map(Key::new).toList());
        keys = set.stream().map(each -> each.name).collect(joining());
      }
      long time = bug == Bug.RESULT_HAS_THE_TIME ? System.currentTimeMillis() : seconds.get();
      return Value.of(changes + " " + keys + " " + time);
    }

    @Override
    public Value query(Value key) {
      if (bug == Bug.QUERY_WRITES) {
        map.putIfAbsent(key.asText(), 0L);
      }
      return Value.of(String.valueOf(map.get(key.asText())));
    }

    @Override
    public Value snapshot() {
      StringBuilder text = new StringBuilder();
      text.append(bug == Bug.SNAPSHOT_LACKS_THE_COUNTER ? 0 : changes);
      new TreeMap<>(map).forEach((key, value) -> text.append(" " + key + value));
      return Value.of(text.toString());
    }

    @Override
    public Iterator<Value> capture() {
      return bug == Bug.CAPTURE_IS_NO_COPY
          ? Stream.of(this).map(Keys::snapshot).iterator()
          : StateMachine.super.capture();
    }

    @Override
    public void restore(Value snapshot) {
      String[] words = snapshot.asText().split(" ", -1);
      changes = Long.parseLong(words[0]);
      if (bug != Bug.RESTORE_DOES_NOT_CLEAR) {
        map.clear();
      }
      for (int i = 1; i < words.length - (bug == Bug.RESTORE_DROPS_THE_LAST_KEY ? 1 : 0); i++) {
        map.put(words[i].substring(0, 1), Long.parseLong(words[i].substring(1)));
      }
    }
  }

  private final AtomicLong seconds = new AtomicLong();

  private Trial trial(Bug bug) {
    List<String> keys = List.of("a", "b", "c", "q", "r", "s"); // a and q share a bucket
    return MachineTrial.of(
        () -> new Keys(bug, seconds),
        random -> Value.of(keys.get(random.nextInt(keys.size()))),
        random -> Value.of(keys.get(random.nextInt(keys.size()))));
  }

  @ParameterizedTest
  @EnumSource(value = Bug.class, names = "ALLOCATES_BY_INPUT", mode = EnumSource.Mode.EXCLUDE)
  void aBugIsNamedWithinTenRuns(Bug bug) {
    Counterexample found = trial(bug).find(Seeds.SEED, 10).orElseThrow();

    assertThat(found.report()).containsPattern("^replication is broken: " + bug.report);
  }

  @Search
  @Test
  void anErrorForTheBytesOfALiarIsFound() {
    Counterexample found = trial(Bug.ALLOCATES_BY_INPUT).hunt(Seeds.SEED, 300).orElseThrow();

    assertThat(found.report()).contains(Bug.ALLOCATES_BY_INPUT.report, "damages-commands");
  }

  @Search
  @Test
  void aSlowClockIsFoundByALaterRun() {
    Trial trial = trial(null);
    assertThat(trial.find(Seeds.SEED, 1)).isEmpty();

    seconds.incrementAndGet();

    assertThat(trial.find(Seeds.SEED + 1, 1).orElseThrow().report())
        .contains("depends on a clock", "the commands of the first run");
  }

  @Search
  @Test
  void theReportNamesTheReplicasThatDifferAndItsPlanRepeatsIt() {
    Trial trial = trial(Bug.RESULT_IN_IDENTITY_ORDER);
    Counterexample found = trial.hunt(Seeds.SEED, 10).orElseThrow();

    assertThat(trial.counterexample(trial.parse(found.plan().toString()))).isPresent();
    assertThat(found.report())
        .containsPattern("log, the results of replicas . and . differ after entry \\d+");
  }

  @Search
  @Test
  void theCorrectMapPassesAndBothLogsRestoreItAndEveryLiarRuns() {
    Trial trial = trial(null);
    Set<String> seen = new TreeSet<>();
    int runs = 300;
    int finished = 0;
    for (int i = 0; i < runs; i++) {
      Plan plan = trial.worlds().draw(Seeds.SEED + i);
      Run run = trial.run(plan);
      assertThat(trial.counterexample(run)).isEmpty();
      MachineProgram program = (MachineProgram) run.program();
      finished += run.isSettled() ? 1 : 0;
      plan.byzantine().values().forEach(liar -> seen.add(liar.name()));
      if (program.history().restores() > 0) {
        seen.add(program.isByzantine() ? "Byzantine restore" : "crash restore");
      }
    }
    assertThat(finished).isGreaterThan(runs * 9 / 10);
    assertThat(seen)
        .contains("Byzantine restore", "crash restore", "damages-commands")
        .filteredOn(name -> name.startsWith("log-"))
        .hasSize(Liar.values().length);
  }
}
