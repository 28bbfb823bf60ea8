package org.remora.apps.plan;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Terminal;
import org.remora.topology.BadGraphException;
import org.remora.topology.Effort;
import org.remora.topology.ExactTolerance;
import org.remora.topology.GraphFiles;
import org.remora.topology.Plan;
import org.remora.topology.PlanJson;
import org.remora.topology.Reinforcement;
import org.remora.topology.Seed;
import org.remora.topology.Zones;
import org.remora.topology.picture.GraphPicture;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options that {@code remora plan} and its planning subcommands share: limits on how long the
 * planner computes, the random seed, and the output files.
 */
final class PlanOutput {
  private static final Pattern OTHER_PICTURE =
      Pattern.compile("(?i)\\.(png|jpe?g|gif|webp|bmp|pdf|eps)$");

  /** The command that has these options. */
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--output",
      paramLabel = "FILE",
      description =
          "Where to write the plan, as .json, .csv, .dot or .graphml. Only .json includes the"
              + " proofs of crash tolerance.")
  private @Nullable Path file;

  @Option(
      names = "--picture",
      paramLabel = "FILE.svg",
      description =
          "Writes an SVG picture of the plan to this file: each link for up to 100 nodes, else a"
              + " matrix of the links between zones.")
  private @Nullable Path picture;

  @Mixin private LossOptions losses = new LossOptions();

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description =
          "The seed for all random choices; by default a new random one. To reproduce a plan,"
              + " pass its seed. Some proofs of crash tolerance assume that the links are random."
              + " They hold only if the seed has at least 32 random hexadecimal digits. A shorter"
              + " seed is accepted, but those proofs then do not apply.",
      converter = SeedConverter.class)
  private @Nullable Seed seed;

  @Option(
      names = "--exact-nodes",
      paramLabel = "N",
      defaultValue = "64",
      description =
          "Computes the exact crash tolerance for graphs of up to N nodes; N is at "
              + "most 128 (default 64).")
  private int exactNodes;

  @Option(
      names = "--exact-seconds",
      paramLabel = "S",
      defaultValue = "0",
      description =
          "Stops the search for the exact crash tolerance after S seconds, and reports the bounds"
              + " found so far. By default the search stops after it has examined 20 million"
              + " subproblems.")
  private int exactSeconds;

  @Option(
      names = "--attack-steps",
      paramLabel = "K",
      defaultValue = "0",
      description =
          "The number of steps in the search for a small set of nodes whose crash stops consensus."
              + " More steps may find a smaller set. The default depends on the size of the graph.")
  private long attackSteps;

  private final List<String> notes = new ArrayList<>();

  /**
   * Reports what was left out or guessed when a file was read, on one line of stderr and in the
   * JSON report.
   */
  void note(Path read, List<String> found) {
    notes.addAll(GraphOption.note(spec.commandLine().getErr(), read, found));
  }

  Seed seed() {
    return seed == null ? Seed.random() : seed;
  }

  /** Parses a seed. */
  static final class SeedConverter implements ITypeConverter<Seed> {
    @Override
    public Seed convert(String text) {
      try {
        return Seed.parse(text);
      } catch (BadGraphException e) {
        throw new BadInputException(String.valueOf(e.getMessage()));
      }
    }
  }

  boolean isJson() {
    return json;
  }

  Effort effort() {
    Effort effort = Effort.standard().tell(this::progress).attack(attackSteps);
    ExactTolerance.Progress limit = effort.exact();
    if (exactSeconds > 0) {
      long start = System.nanoTime();
      limit = (visited, below) -> System.nanoTime() - start < exactSeconds * 1_000_000_000L;
    }
    ExactTolerance.Progress goOn = limit;
    return effort.solve(
        exactNodes,
        (visited, below) -> {
          if (visited % 5_000_000 == 0) {
            progress(
                "computing the exact crash tolerance: "
                    + visited / 1_000_000
                    + " million subproblems so far; the tolerance is at most "
                    + below);
          }
          return goOn.goOn(visited, below);
        });
  }

  /** Shows the current step if there is a terminal. */
  void progress(String step) {
    Terminal.progress(spec.commandLine().getErr(), "%s …", step);
  }

  /** Checks that the output files can be written, before planning, which may take long. */
  void check() {
    if (exactNodes < 0 || exactSeconds < 0 || attackSteps < 0) {
      throw new BadInputException(
          "--exact-nodes, --exact-seconds and --attack-steps must not be negative");
    }
    if (file != null) {
      GraphFiles.checkName(file);
      var _ = new OutputFile("--output", file);
    }
    if (picture != null && OTHER_PICTURE.matcher(picture.toString()).find()) {
      throw new BadInputException(
          "--picture writes SVG only: let the name end in .svg, not " + picture.getFileName());
    }
    var _ = OutputFile.of("--picture", picture);
  }

  /** Checks the options that depend on the cluster, also before planning. */
  void check(int nodes, @Nullable Zones zones) {
    losses.check(nodes, zones);
  }

  /** Refuses the options that are about a single plan, for a command that makes several. */
  void checkForSeveralPlans() {
    if (file != null || picture != null || losses.isGiven()) {
      throw new BadInputException(
          "--output, --picture, --lost-machines and --lost-zones need a single plan: use 'remora plan'");
    }
    check();
  }

  /** Prints the plan, and writes the requested files. */
  void tell(Plan plan, double seconds) {
    tell(plan, null, null, seconds);
  }

  /**
   * Prints the plan, and writes the requested files. The report includes links that would increase
   * the tolerance, and what {@code extra} adds.
   */
  void tell(
      Plan made,
      @Nullable Reinforcement reinforcement,
      PlanText.@Nullable Extra extra,
      double seconds) {
    long start = System.nanoTime();
    progress("counting the crashes that are survived beside lost machines");
    Plan plan = made.withLosses(losses.report(made));
    Terminal.clear(spec.commandLine().getErr());
    print(plan, reinforcement, extra, seconds + (System.nanoTime() - start) / 1e9);
    if (file != null) {
      GraphFiles.write(plan, file);
    }
    if (picture != null) {
      new OutputFile("--picture", picture).write(GraphPicture.svg(plan, reinforcement));
    }
  }

  private void print(
      Plan plan,
      @Nullable Reinforcement reinforcement,
      PlanText.@Nullable Extra extra,
      double seconds) {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(
          JsonText.object(generator -> {
            PlanJson.writeSummary(plan, generator);
            PlanText.writeDeployable(plan, generator);
            PlanText.writeZones(plan, generator);
            PlanText.writeWorst(plan, generator);
            PlanText.writeReinforcement(reinforcement, generator);
            if (extra != null) {
              extra.write(generator);
            }
            generator.writeNumberProperty("seconds", seconds);
            JsonArrays.strings(generator, "notes", notes);
          }));
    } else {
      if (extra != null) {
        extra.print(out);
      }
      PlanText.print(out, plan, reinforcement, extra, seconds);
    }
    out.flush();
  }
}
