package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.machine.MachineTrial;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** A typed service in the simulator, correct and with the bugs that its encoding cannot prevent. */
@Search
@Slow
class ServiceTrialTest {
  private static final Service<Jobs> JOBS =
      Service.of(Jobs::new, Submit.class, Waiting.class).afterRestore(_ -> {});

  static final class Jobs {
    final Deque<String> waiting = new ArrayDeque<>();
    final Set<String> payloads = new HashSet<>();
    transient int submitted;
  }

  record Submit(String payload, String bug) implements Command<Jobs, String> {
    @Override
    public String applyTo(Jobs jobs) {
      jobs.waiting.add(payload);
      jobs.payloads.add(payload);
      return switch (bug) {
        case "clock" -> Instant.now().toString();
        case "hash" -> String.join("", jobs.payloads);
        case "transient" -> "job " + ++jobs.submitted;
        default -> "job " + jobs.waiting.size();
      };
    }
  }

  record Waiting() implements Query<Jobs, Set<String>> {
    @Override
    public Set<String> answer(Jobs jobs) {
      return jobs.payloads;
    }
  }

  private static Trial trial(String bug) {
    List<String> payloads = List.of("a", "q", "A", "Q"); // all in one bucket
    return MachineTrial.of(
        JOBS::machine,
        random -> JOBS.encode(new Submit(payloads.get(random.nextInt(4)), bug)),
        random -> JOBS.encode(new Waiting()));
  }

  @Test
  void theCorrectServicePasses() {
    Trials.of(Seeds.SEED, 30).check(trial("none"));
  }

  @ParameterizedTest
  @CsvSource({
    "clock, depends on a clock",
    "hash, depends on the order of a hash table",
    "transient, the snapshot lacks a part of the state"
  })
  void aPlantedBugIsNamed(String bug, String cause) {
    assertThat(trial(bug).find(Seeds.SEED, 10).orElseThrow().report()).contains(cause);
  }
}
