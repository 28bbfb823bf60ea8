package org.remora.apps.agreement;

import static org.remora.apps.agreement.WorldOptions.check;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadValueException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.RangeConverter;
import org.remora.apps.common.Subcommand;
import org.remora.apps.common.Terminal;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.Campaign;
import org.remora.checking.CampaignConfigurations;
import org.remora.checking.CampaignState;
import org.remora.checking.Evidence;
import org.remora.checking.Hunt;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** The {@code remora campaign} command: runs random executions of all algorithms for hours. */
@Command(
    name = "campaign",
    description = {
      "Runs random executions of every algorithm for hours, with many group sizes and every"
          + " adversary, and prints a summary. The campaign may be stopped at any time. With"
          + " --state, the next run continues where it stopped.",
      ""
    },
    footer = {
      "",
      "The column \"aborted\" counts the runs in which a process gave up without deciding.",
      "",
      "Exit code: 0 if all properties held in every run so far, 1 if not, 2 for bad usage or bad",
      "input.",
      "",
      "Examples:",
      "  Run overnight; to resume later, run the same command again:",
      "    remora campaign --hours 8 --state campaign.json",
      "  Show the results so far:",
      "    remora campaign --hours 0 --state campaign.json",
    })
public final class CampaignCommand extends Subcommand {
  private static final Pattern HOURS = Pattern.compile("\\d{1,5}(\\.\\d{1,6})?");

  @Option(
      names = "--hours",
      paramLabel = "H",
      description =
          "Stops after H hours, such as 0.5. The default is 1 hour, or no time limit if --runs is"
              + " given.",
      converter = HoursConverter.class)
  private @Nullable Duration hours;

  @Option(
      names = "--runs",
      paramLabel = "N",
      description =
          "Stops when every configuration has run N seeds. Seeds that are recorded "
              + "in --state count too.",
      converter = RangeConverter.Positive.class)
  private @Nullable Integer runs;

  @Option(
      names = "--state",
      paramLabel = "FILE",
      description =
          "Saves the progress in FILE, and continues from it. Creates the file if it is missing.")
  private @Nullable Path file;

  @Option(
      names = "--algorithm",
      paramLabel = "NAME",
      description =
          "Runs only this algorithm; repeat the option for several. By default all " + "nine run.")
  private List<String> algorithms = new ArrayList<>();

  @Option(
      names = "--mutation",
      paramLabel = "NAME",
      description =
          "Breaks a safety rule, to test that the campaign finds a violation; see 'remora check"
              + " --help'.")
  private @Nullable String mutation;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description =
          "The first seed for each configuration that has not been run yet; 1 by default. A"
              + " configuration that has been run before continues after its last seed.")
  private long seed = 1;

  @Option(names = "--json", description = "Prints the summary as one JSON object.")
  private boolean json;

  CampaignCommand() {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    long nanos = nanos();
    long runsMax = runs == null ? Long.MAX_VALUE : runs;
    Map<String, Hunt> hunts = hunts();
    CampaignState state = file == null ? new CampaignState() : CampaignFile.read(file);
    long begin = System.nanoTime();
    Campaign campaign =
        new Campaign(
            hunts,
            state,
            this::save,
            seed,
            runsMax,
            begin + nanos,
            now -> progress(now, System.nanoTime() - begin));
    try {
      campaign.run(Runtime.getRuntime().availableProcessors());
    } catch (IOException e) {
      throw OutputFile.notWritable("--state", String.valueOf(file), OutputFile.reason(e));
    } finally {
      Terminal.clear(err());
    }
    CampaignSummary summary = CampaignSummary.of(state);
    out().print(json ? summary.json() : summary.text());
    return summary.violations() == 0 ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private void save(CampaignState state) throws IOException {
    if (file != null) {
      CampaignFile.write(file, state);
    }
  }

  /** The configurations to run, by their options. */
  private Map<String, Hunt> hunts() {
    List<String> known = AgreeAlgorithm.names();
    for (String algorithm : algorithms) {
      check(
          known.contains(algorithm),
          "unknown algorithm " + algorithm + "; known: " + String.join(", ", known));
    }
    // Parse all options first, so that errors are reported before anything runs.
    Map<String, Hunt> hunts = new LinkedHashMap<>();
    for (String algorithm : algorithms.isEmpty() ? known : algorithms) {
      for (String options : CampaignConfigurations.of(algorithm)) {
        String all = mutation == null ? options : options + " --mutation " + mutation;
        hunts.put(all, HuntOptions.parse(Evidence.words(all)).hunt());
      }
    }
    return hunts;
  }

  private long nanos() {
    if (hours == null) {
      return TimeUnit.HOURS.toNanos(runs == null ? 1 : 1_000_000);
    }
    return hours.toNanos();
  }

  private void progress(CampaignState state, long nanos) {
    long done = 0;
    long violations = 0;
    for (Map.Entry<String, CampaignState.Progress> each : state.configurations().entrySet()) {
      done += each.getValue().sum().runs();
      violations += each.getValue().violations();
    }
    Terminal.progress(
        err(),
        "%,d runs, %,d violations, %d:%02d h",
        done,
        violations,
        TimeUnit.NANOSECONDS.toHours(nanos),
        TimeUnit.NANOSECONDS.toMinutes(nanos) % 60);
  }

  static final class HoursConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      if (!HOURS.matcher(text).matches()) {
        throw new BadValueException("a number such as 8 or 0.5", text);
      }
      BigDecimal hour = BigDecimal.valueOf(TimeUnit.HOURS.toNanos(1));
      return Duration.ofNanos(new BigDecimal(text).multiply(hour).longValue());
    }
  }
}
