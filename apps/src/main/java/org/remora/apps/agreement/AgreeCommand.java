package org.remora.apps.agreement;

import static org.remora.apps.agreement.WorldOptions.check;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.ConstantConverter;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.RangeConverter;
import org.remora.apps.common.Subcommand;
import org.remora.bench.Run;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.checking.PbftAlgorithm;
import org.remora.checking.SimAgreement;
import org.remora.crash.ConsensusObjects;
import org.remora.crash.Neighbourhoods;
import org.remora.group.config.Transport;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.testing.Flights;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code remora agree} command: runs one instance of consensus, and reports the result. */
@Command(
    name = "agree",
    description = {
      "Runs one instance of consensus and reports the decided value, which processes decided it,"
          + " when, and at what cost.",
      ""
    },
    footer = {
      "",
      "Exit code: 0 if all live processes have decided, and the decisions satisfy agreement and",
      "validity; 1 if not; 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  Decide in one round trip, with two processes and three memories:",
      "    remora agree --algorithm protected-memory-paxos --processes 2 --memories 3 \\",
      "        --propose red,blue",
      "  The same, but process 1 and memory 3 crash before the first decision:",
      "    remora agree --algorithm protected-memory-paxos --processes 2 --memories 3 \\",
      "        --propose red,blue --crash-process 1@1.5 --crash-memory 3@0 --trace crash.svg",
      "  Run on threads in this JVM instead of in the simulator:",
      "    remora agree --algorithm aligned-paxos --backend local --json",
      "  Over Unix-domain sockets:",
      "    remora agree --algorithm protected-memory-paxos --transport unix",
    })
public final class AgreeCommand extends Subcommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(10);
  private static final int TIMEOUT_SECONDS_MAX = 3_600;
  private static final int PROCESSES_DEFAULT = 3;
  private static final int MEMORIES_DEFAULT = 3;
  private static final AgreePlan.Backend SIM = AgreePlan.Backend.SIM;

  @Mixin private WorldOptions world;

  @Option(
      names = "--backend",
      paramLabel = "NAME",
      description =
          "sim: the simulator, in virtual time (the default). The others run in real time, with"
              + " processes as threads of this JVM: local, with memories in this JVM; socket, with"
              + " memories behind sockets on loopback; verbs, with memories behind an RDMA card.",
      converter = BackendConverter.class)
  private AgreePlan.@Nullable Backend backend;

  @Option(
      names = "--transport",
      paramLabel = "NAME",
      description =
          "The transport, as for 'remora replica': tcp, unix or rdma. tcp and unix (Unix-domain"
              + " sockets) imply --backend socket; rdma implies --backend verbs.")
  private @Nullable Transport transport;

  @Option(
      names = "--address",
      paramLabel = "ADDRESS",
      description =
          "The IP address of the RDMA card, for --transport rdma or --backend verbs. The command"
              + " 'remora devices' lists the addresses.")
  private @Nullable InetAddress address;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description =
          "How many seconds to wait for the decision; 10 by default. Not for --backend sim.",
      converter = TimeoutConverter.class)
  private @Nullable Duration timeout;

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description =
          "Writes the events of a simulated run to FILE. If the name ends in .svg, the file is a"
              + " space-time diagram. If it ends in .html, it is a page to step through the run."
              + " If it ends in .jsonl, it has one JSON object per event.")
  private @Nullable Path trace;

  @Option(names = "--json", description = "Prints the report as one JSON object.")
  private boolean json;

  AgreeCommand() {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    AgreePlan plan = plan(world, backend());
    List<String> notes = world.note(err());
    Flights latencies = latency();
    Duration patience = timeout();
    @Nullable InetAddress card = card(plan);
    check(trace == null || plan.backend() == SIM, "--trace works only with --backend sim");
    AgreeReport report =
        plan.backend() == SIM ? simulate(plan, latencies) : run(plan, patience, card);
    out()
        .print(
            json ? AgreeJson.render(report, notes) : AgreeText.render(report, repeat(plan.seed())));
    return report.holds() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  /** The backend that {@code --backend} names, or that {@code --transport} implies. */
  private AgreePlan.Backend backend() {
    if (transport == null) {
      return backend == null ? SIM : backend;
    }
    AgreePlan.Backend implied =
        transport == Transport.RDMA ? AgreePlan.Backend.VERBS : AgreePlan.Backend.SOCKET;
    if (backend != null && backend != implied) {
      throw new BadInputException(
          String.format(
              "--transport %s implies --backend %s, not %s; give only one of the two options",
              Names.of(transport), Names.of(implied), Names.of(backend)));
    }
    return implied;
  }

  /** Runs in real time. Unix-domain sockets lie in a temporary directory. */
  private AgreeReport run(AgreePlan plan, Duration patience, @Nullable InetAddress card)
      throws IOException, InterruptedException {
    if (transport != Transport.UNIX) {
      return RunningAgreement.run(plan, patience, card, null);
    }
    Path sockets;
    try {
      sockets = Files.createTempDirectory("remora-agree-");
    } catch (IOException e) {
      throw new BadInputException("cannot create a directory for the sockets: " + e.getMessage());
    }
    try {
      return RunningAgreement.run(plan, patience, card, sockets);
    } finally {
      Run.delete(sockets);
    }
  }

  private AgreeReport simulate(AgreePlan plan, Flights latencies) {
    if (trace == null) {
      return SimAgreement.run(plan, latencies, null);
    }
    return TraceFile.simulate(plan, latencies, trace);
  }

  /** The run that the options describe. */
  static AgreePlan plan(WorldOptions world, AgreePlan.Backend backend) {
    String algorithm = world.algorithm();
    boolean simulated = backend == SIM;
    check(
        !world.anyByzantine() || AgreeAlgorithm.isByzantine(algorithm),
        String.format(
            "--byzantine: %s tolerates crashes only, so no process can be Byzantine", algorithm));
    @Nullable Neighbourhoods given = world.graph(simulated);
    @Nullable ConsensusObjects objects = world.objects();
    @Nullable Boolean sharedCoin = world.sharedCoin();
    @Nullable Integer wanted = world.processes(simulated);
    int count =
        given != null
            ? given.processes()
            : wanted != null
                ? wanted
                : Math.max(PROCESSES_DEFAULT, world.smallest().bounds().processFactor() + 1);
    @Nullable Long givenSeed = world.seed();
    // Small, so that it is easy to type.
    long seed = givenSeed == null ? new SplittableRandom().nextInt(1_000_000) : givenSeed;
    AgreeAlgorithm runs =
        world.isHybrid()
            ? AgreeAlgorithm.Hybrid.over(
                given == null ? Neighbourhoods.complete(count) : given,
                objects == null ? ConsensusObjects.COMPARE_AND_SWAP : objects,
                sharedCoin == null || sharedCoin,
                seed)
            : AgreeAlgorithm.led(algorithm, count);
    if (backend == AgreePlan.Backend.VERBS && runs instanceof AgreeAlgorithm.Byzantine byzantine) {
      runs = byzantine.onCard();
    } else if (backend == AgreePlan.Backend.VERBS && runs instanceof AgreeAlgorithm.Hybrid hybrid) {
      runs = hybrid.onCard(seed);
    } else if (!simulated && runs instanceof PbftAlgorithm) {
      runs = new PbftAlgorithm(TimeUnit.SECONDS.toNanos(1));
    }
    @Nullable Integer givenMemories = world.memories(count);
    int memories =
        givenMemories != null ? givenMemories : runs.usesMemories() ? MEMORIES_DEFAULT : 0;
    @Nullable List<Value> proposals = world.proposals(count, runs.valueBytes());
    @Nullable List<Integer> priorities = world.priorities(count);
    AgreePlan plan =
        new AgreePlan(
            runs,
            backend,
            count,
            memories,
            proposals == null ? WorldOptions.numbered(count) : proposals,
            priorities == null ? List.of() : priorities,
            world.byzantine(count),
            world.processCrashes(count),
            world.memoryCrashes(memories),
            seed);
    check(plan.brokenProcessBound().isEmpty(), plan.brokenProcessBound());
    return plan;
  }

  private @Nullable InetAddress card(AgreePlan plan) {
    boolean verbs = plan.backend() == AgreePlan.Backend.VERBS;
    check(
        verbs || address == null, "--address works only with --backend verbs or --transport rdma");
    check(
        !verbs || address != null,
        (transport == null ? "--backend verbs" : "--transport rdma")
            + " needs the --address of an RDMA card; see 'remora devices'");
    return address;
  }

  private Flights latency() {
    @Nullable Flights kind = world.latency();
    check(kind == null || backend() == SIM, "--latency works only with --backend sim");
    return kind == null ? Flights.ONE_DELAY : kind;
  }

  private Duration timeout() {
    check(
        timeout == null || backend() != SIM,
        "--timeout cannot be used with --backend sim, which runs in virtual time");
    return timeout == null ? TIMEOUT_DEFAULT : timeout;
  }

  /** The command line that repeats this run. */
  private String repeat(long chosenSeed) {
    List<String> words = new ArrayList<>(spec.root().commandLine().getParseResult().originalArgs());
    if (world.seed() == null) {
      words.add("--seed");
      words.add(Long.toString(chosenSeed));
    }
    return CommandLineText.of(words).orElse("run the same command with --seed " + chosenSeed);
  }

  /** Parses the name of a backend. */
  static final class BackendConverter extends ConstantConverter<AgreePlan.Backend> {
    BackendConverter() {
      super(AgreePlan.Backend.class, "backend");
    }
  }

  /** Parses the seconds of the timeout. */
  static final class TimeoutConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String seconds) {
      return Duration.ofSeconds(new RangeConverter(1, TIMEOUT_SECONDS_MAX).convert(seconds));
    }
  }
}
