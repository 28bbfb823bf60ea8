package org.remora.apps.qualify;

import static org.remora.apps.common.BadInputException.refuseIf;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.remora.apps.bench.BenchCommand;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.apps.common.Terminal;
import org.remora.apps.common.Version;
import org.remora.bench.Run;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code remora qualify} command. */
@Command(
    name = "qualify",
    description = {
      "Checks and measures the RDMA cards of a group's machines.",
      "Run it on the machine of each replica, with the same options. It runs the conformance"
          + " suites, probes all pairs of cards, restarts a memory, and measures a bare write, revocations, and both"
          + " logs with a failover, over RDMA and TCP. It uses no data and no port of the group."
    },
    footer = {
      "",
      "Exit code: 0 if all checks pass, 1 if one fails or a machine is lost, 2 if a machine does not",
      "show up, has no card, or has other options.",
      "",
      "Examples:",
      "  remora qualify --group group.yaml --number 1 --output report.json",
      "  remora qualify --group group.yaml --number 1 --seconds 0.1 --region-mib 1"
    })
public final class QualifyCommand extends Subcommand {
  /** A memory has 1 GiB for all its regions. */
  private static final int REGION_MIB_MAX = 1_000;

  @Option(
      names = "--group",
      required = true,
      paramLabel = "FILE",
      description = "The group file. Its replicas' hosts are the addresses of the cards.")
  private Path group = Path.of("");

  @Option(
      names = "--number",
      required = true,
      paramLabel = "N",
      description = "The number of this machine's replica, from 1.")
  private int number;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "3",
      description =
          "How long each check and measurement takes at least (default ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--region-mib",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,16,256",
      description = "The sizes of the regions to revoke, in MiB (default ${DEFAULT-VALUE}).")
  private List<Integer> regionMib = List.of();

  @Option(
      names = "--durable",
      description = "The logs answer from their disks, even if the group's answer from RAM.")
  private boolean durable;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "A directory on the disk to measure (default: that of the group's data if it exists,"
              + " else that of its file). The files that the command makes there are deleted.")
  private @Nullable Path directory;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      defaultValue = "7900",
      description = "The first port to use; each machine takes three (default ${DEFAULT-VALUE}).")
  private int port;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      defaultValue = "120",
      description =
          "How long a machine may be missing, or a log may answer nothing (default"
              + " ${DEFAULT-VALUE}).")
  private int waitSeconds;

  @Option(
      names = "--timeout-millis",
      paramLabel = "N",
      description = "The timeout of the Byzantine log, in place of the group's or the default.")
  private @Nullable Integer timeoutMillis;

  @Option(
      names = "--allow-torn-words",
      description =
          "Reports torn 8-byte words, but does not fail for them. Only for Soft-RoCE on an emulated"
              + " processor, which copies byte by byte.")
  private boolean allowTornWords;

  @Option(names = "--output", paramLabel = "FILE", description = "Also writes the report as JSON.")
  private @Nullable Path output;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  QualifyCommand() {}

  @Override
  public Integer call() throws Exception {
    check();
    @Nullable OutputFile file = OutputFile.of("--output", output);
    Site site = new Site(group, number, port);
    durable |= site.answersFromDisks();
    if (directory != null && !durable) {
      throw new BadInputException(
          "--directory needs --durable, because the group answers from RAM");
    }
    PrintWriter err = err();
    FutureTask<Report> run = new FutureTask<>(() -> qualify(site, err));
    // A signal interrupts the run, which then deletes its files and notifies the other machines.
    try (Ending ending = new Ending(spec)) {
      ending.await(false);
      Thread thread = new Thread(run, "remora-qualify");
      thread.start();
      while (!run.isDone()) {
        if (ending.isTold(Duration.ofMillis(100))) {
          run.cancel(true);
        }
      }
      thread.join();
    }
    Terminal.clear(err);
    if (run.isCancelled()) {
      return ExitCode.FAILS;
    }
    Report report;
    try {
      report = run.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
    PrintWriter out = out();
    if (json) {
      out.print(report.json());
    } else {
      report.print(out);
    }
    out.flush();
    if (file != null) {
      file.write(report.json());
    }
    return report.passes() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private Report qualify(Site site, PrintWriter err) throws IOException, InterruptedException {
    Map<String, String> tuning = site.tuning();
    if (timeoutMillis != null) {
      tuning.put("byzantine.timeout-millis", timeoutMillis.toString());
    }
    Settings settings =
        new Settings(
            new Version().getVersion()[0],
            seconds,
            waitSeconds,
            regionMib,
            durable,
            allowTornWords,
            tuning);
    Path disk = directory == null ? site.disk() : directory;
    Path files;
    try {
      files =
          durable
              ? Files.createTempDirectory(BenchCommand.disk(disk), "remora-qualify-")
              : Files.createTempDirectory("remora-qualify-");
    } catch (IOException e) {
      throw new BadInputException("cannot make a temporary directory: " + e);
    }
    try (Meeting meeting = site.meet(waitSeconds)) {
      return new Qualification(site, settings, meeting, step -> Terminal.progress(err, "%s", step))
          .run(files.toAbsolutePath());
    } finally {
      Run.delete(files);
    }
  }

  private void check() {
    // Written so that NaN fails, too.
    refuseIf(!(seconds >= 0.01 && seconds <= 3600), "--seconds must be in 0.01..3600");
    refuseIf(
        timeoutMillis != null && (timeoutMillis < 1 || timeoutMillis > 60_000),
        "--timeout-millis must be in 1..60000");
    refuseIf(waitSeconds < 1, "--wait must be at least 1");
    refuseIf(
        regionMib.stream().anyMatch(mib -> mib < 1 || mib > REGION_MIB_MAX),
        "--region-mib must be in 1.." + REGION_MIB_MAX);
  }
}
