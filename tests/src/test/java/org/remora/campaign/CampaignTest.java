package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.apps.Main;
import org.remora.group.Command;
import org.remora.group.Service;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The campaign as an application uses it. */
class CampaignTest {
  /** Forgets its total at each restore. */
  static final class Till {
    static final Service<Till> SERVICE = Service.of(Till::new, Pay.class).afterRestore(_ -> {});

    final List<Integer> payments = new ArrayList<>();
    transient int total;

    record Pay(int amount) implements Command<Till, Integer> {
      @Override
      public Integer applyTo(Till till) {
        till.payments.add(amount);
        till.total += amount;
        return till.payments.size();
      }
    }
  }

  private static final Campaign<Till> TILL =
      Campaign.of(Till.SERVICE, random -> new Till.Pay(1 + random.nextInt(9)))
          .withInvariant(till -> till.total == till.payments.stream().mapToInt(each -> each).sum());

  @Search
  @Test
  @Slow
  void aCorrectServicePassesOnBothLogs() {
    Campaign<Jobs> jobs = Campaign.of(Jobs.SERVICE, Jobs::command).withInvariant(Jobs::addsUp);
    assertThat(jobs.run(Seeds.SEED, 2)).contains("Runs: 2;");
    assertThat(jobs.byzantine().run(Seeds.SEED, 1)).contains("Runs: 1;");
  }

  @Search
  @Test
  @Slow
  void aFailureNamesTheCommandAndTheCallThatRepeatsIt() {
    Throwable found = catchThrowable(() -> TILL.run(Seeds.SEED, 50));
    assertThat(found).hasMessageContainingAll("the invariant is false", "Pay[amount=");
    Matcher call = Pattern.compile("repeat\\((-?\\d+), \"(.*)\"\\)").matcher(found.getMessage());
    assertThat(call.find()).isTrue();
    assertThatThrownBy(() -> TILL.repeat(Long.parseLong(call.group(1)), call.group(2)))
        .hasMessageContaining("the invariant is false");
  }

  static final class Counter {
    static final Service<Counter> SERVICE = Service.of(Counter::new, Count.class, Refuse.class);
    static final AtomicInteger CALLS = new AtomicInteger();
    int count;

    record Count() implements Command<Counter, Integer> {
      @Override
      public Integer applyTo(Counter counter) {
        return counter.count + CALLS.incrementAndGet();
      }
    }

    record Refuse() implements Command<Counter, Integer> {
      @Override
      public Integer applyTo(Counter counter) {
        throw new ArithmeticException();
      }
    }
  }

  record Echo() implements Command<Counter, Value> {
    @Override
    public Value applyTo(Counter counter) {
      return Value.of("a");
    }
  }

  @Search
  @Test
  void aRunningClockAndARawResultAreNoFaults() {
    Service<Counter> timed =
        Service.of(Counter::new, Echo.class)
            .version(2, (counter, context) -> {})
            .withClockPeriod(Duration.ofSeconds(1));
    assertThatNoException()
        .isThrownBy(() -> Campaign.of(timed, random -> new Echo()).repeat(3, "IDLE"));
  }

  @Search
  @Test
  void differentResultsAreNamedWithTheirCommand() {
    assertThatThrownBy(
            () -> Campaign.of(Counter.SERVICE, random -> new Counter.Count()).repeat(1, ""))
        .hasMessageFindingMatch(
            "first Count.. with the result \\d+, and now at replica \\d Count.. with the result")
        .hasMessageContaining("static or transient fields");
  }

  @Search
  @Test
  void aMigrationThatBreaksTheInvariantIsNamed() {
    Campaign<Counter> migrated =
        Campaign.of(
                Counter.SERVICE.version(2, counter -> counter.count++),
                random -> new Counter.Refuse())
            .withInvariant(counter -> counter.count == 0);
    assertThatThrownBy(() -> migrated.repeat(1, ""))
        .hasMessageContainingAll("the invariant is false", "after a migration");
  }

  @Search
  @Test
  void anInvariantMayNeedAMigrationAndExceptionsAreListed() {
    Service<Counter> migrated =
        Service.of(Counter::new, Echo.class, Counter.Refuse.class)
            .version(2, counter -> counter.count++);
    Campaign<Counter> campaign =
        Campaign.of(migrated, random -> random.nextBoolean() ? new Echo() : new Counter.Refuse())
            .withInvariant(counter -> counter.count == 1);
    for (Campaign<Counter> each : List.of(campaign, campaign.byzantine())) {
      assertThat(each.run(2, 1)).endsWith("exceptions: [java.lang.ArithmeticException]");
    }
  }

  @Search
  @Test
  void anInvariantThatChangesTheStateIsFound() {
    assertThatThrownBy(() -> TILL.withInvariant(till -> till.payments.add(1)).repeat(1, ""))
        .hasMessageContaining("the invariant has changed the state");
  }

  @Search
  @Test
  void mistakesOfTheGeneratorAreNamed() {
    assertThatThrownBy(() -> Campaign.of(Counter.SERVICE, random -> null).run(1, 1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("the generator of commands has failed", "returned null");
    assertThatThrownBy(() -> Campaign.of(Counter.SERVICE, random -> new Echo()).run(1, 1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("the generator of commands has failed", "Echo");
  }

  @Search
  @Test
  @Slow
  void aCampaignOfNothingButRefusalsFails() {
    assertThatThrownBy(() -> Campaign.of(Counter.SERVICE, random -> new Counter.Refuse()).run(2, 1))
        .hasMessageContainingAll(
            "nothing was tested", "Refuse[] with the exception java.lang.ArithmeticException");
  }

  @Test
  void mistakesAreRefused() {
    assertThatThrownBy(() -> TILL.run(1, 0)).hasMessageContaining("at least one run");
    assertThatThrownBy(() -> TILL.repeat(1, "BRISQ")).hasMessageContaining("not BRISQ");
  }

  @Integration
  @ParameterizedTest
  @EnumSource
  void eachLayoutHasTheFileOfInit(Layout layout, @TempDir Path directory) throws IOException {
    boolean isTrial = layout == Layout.BYZANTINE_TRIAL;
    String options =
        isTrial
            ? ""
            : layout.isApart()
                ? " --hosts "
                    + hosts(1, layout.replicas)
                    + " --memory-hosts "
                    + hosts(layout.replicas + 1, layout.machines)
                : " --hosts "
                    + hosts(1, layout.machines)
                    + (layout.replicas < layout.machines ? " --replicas " + layout.replicas : "");
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed, true);
    String command = "init " + directory + (layout.byzantine ? " --byzantine" : "") + options;
    assertThat(Main.run(out, out, command.split(" ", -1))).as("%s", printed).isZero();
    assertThat(settings(layout.file(number -> hosts(number, number)), isTrial))
        .isEqualTo(settings(Files.readString(directory.resolve("group.yaml")), isTrial));
  }

  /**
   * The lines without comments, credentials, and the name and port of the service.
   *
   * @param isOnOneHost whether {@code init} chooses the ports. The store's port for clients is then
   *     its admin port too.
   */
  private static List<String> settings(String file, boolean isOnOneHost) {
    return file.lines()
        .map(line -> line.replaceFirst(" *#.*", "").replace("keys/members", "members"))
        .map(line -> isOnOneHost ? line.replaceFirst("tcp:.*| +admin:.*", "") : line)
        .filter(line -> !line.matches("|(id|service|key-file|tls| +stores| +clients):.*"))
        .toList();
  }

  private static String hosts(int first, int last) {
    return IntStream.rangeClosed(first, last)
        .mapToObj(number -> "192.0.2." + number)
        .collect(Collectors.joining(","));
  }
}
