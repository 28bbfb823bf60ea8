package org.remora.apps.bench;

import static org.remora.apps.common.BadInputException.refuseIf;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ConstantConverter;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.apps.common.Terminal;
import org.remora.apps.devices.BareWrite;
import org.remora.apps.devices.LocalCard;
import org.remora.bench.Contender;
import org.remora.bench.Load;
import org.remora.bench.Operation;
import org.remora.bench.Peer;
import org.remora.bench.Run;
import org.remora.checking.adversary.Liar;
import org.remora.memory.internal.Names;
import org.remora.subjects.ByzantineSubject;
import org.remora.subjects.FailoverBench;
import org.remora.subjects.LogSubjects;
import org.remora.subjects.MeasuredLog;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remora bench} command: measures replicated logs side by side. */
@Command(
    name = "bench",
    description =
        "Measures a replicated log of three replicas. The benchmark 'log' compares latency and"
            + " throughput with other logs and with baselines (a thread hand-off, a socket echo),"
            + " each in its own JVM. The benchmark 'failover' measures the time from killing the"
            + " leader until a new leader has appended a command.",
    footer = {
      "",
      "In 'bench log', one client submits a new command whenever an earlier one completes. The"
          + " systems take turns in each round (--rounds), and the tables show the medians.",
      "Exit code: 0 if every measurement finished, no command failed and the replicas of each log"
          + " agreed; 1 if not.",
      "",
      "Examples:",
      "  remora bench log --seconds 2",
      "  remora bench log --durable --against all",
      "  remora bench log --service typed,bytes --durable --reads --follower --rate 5000",
      "  remora bench log --over rdma,tcp --byzantine",
      "  remora bench failover"
    })
public final class BenchCommand extends Subcommand {
  private static final int OUTSTANDING_MAX = 4096;
  private static final int RATE_MAX = 10_000_000;
  private static final int BYTES_MAX = 1 << 15;
  private static final int STATE_MIB_MAX = 1 << 16;
  private static final int KILLS_MAX = 10_000;
  private static final int MISSES_MAX = 1_000;

  @Parameters(
      paramLabel = "NAME",
      description = "The benchmark to run: 'log' (latency and throughput) or 'failover'.",
      converter = BenchmarkConverter.class)
  private Benchmark benchmark = Benchmark.LOG;

  @Option(
      names = "--against",
      split = ",",
      paramLabel = "PEER",
      description =
          "Other logs to measure: microraft, jgroups-raft, aeron-cluster, sofajraft, ratis, or"
              + " all. MicroRaft has no durable log.",
      converter = PeersConverter.class)
  private List<Peers> against = List.of();

  @Option(
      names = "--over",
      split = ",",
      paramLabel = "WAY",
      description =
          "For 'bench log': where Remora's memories run. With 'local', they run in the replicas'"
              + " JVM. With 'unix' or 'tcp', they run in their own JVMs behind sockets. With"
              + " 'rdma', they run in the replicas' JVM behind an RDMA card (default"
              + " local,unix,tcp; with --durable, tcp).",
      converter = WayConverter.class)
  private List<LogSubjects.Way> over = List.of();

  @Option(
      names = "--address",
      paramLabel = "ADDRESS",
      description =
          "For --over rdma: the IPv4 address of the card (default: that of the first active RoCE"
              + " port). To measure between machines, use 'remora qualify'.")
  private @Nullable InetAddress address;

  @Option(
      names = "--durable",
      description =
          "For 'bench log': every log forces each command to the disk before it answers. The table"
              + " also shows the longest waits, the bytes that the disk has written for each"
              + " command, the resident memory, and how many compactions and snapshots of Remora's"
              + " members fell into a measurement.")
  private boolean durable;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "For --durable: a directory on the disk to measure (default: the system's temporary"
              + " directory). The files that the benchmark makes there are deleted.")
  private @Nullable Path directory;

  @Option(
      names = "--state-mib",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "For --durable: the size of the state of Remora's crash log in MiB, which its replicas"
              + " write into their snapshots (default ${DEFAULT-VALUE}).")
  private int stateMib;

  @Option(
      names = "--byzantine",
      description =
          "For 'bench log': also measures logs that tolerate a Byzantine replica. These are"
              + " Remora's Byzantine log with three trusted memories, the same with four of which"
              + " one may lie ('untrusted'; not over rdma),"
              + " Hybster (three replicas) and PBFT (four). Hybster"
              + " is measured twice: once with its trusted counters in the replicas' JVM, and once"
              + " with each counter in a separate JVM. Each log is measured with every transport"
              + " given in --over. With --durable, and over rdma, only Remora's is measured.")
  private boolean byzantine;

  @Option(
      names = "--liar",
      split = ",",
      paramLabel = "NAME",
      description =
          "For 'bench log': also measures Remora's Byzantine log when its initial leader is"
              + " Byzantine. NAME is that leader's behaviour, for example 'silent', 'equivocates'"
              + " or 'floods'.")
  private List<Liar> liars = List.of();

  @Option(
      names = "--service",
      split = ",",
      paramLabel = "MACHINE",
      description =
          "For 'bench log': measures three members as a program starts them, in place of Remora's"
              + " other rows. With 'typed' they run a map of 1,000 keys as a Service, and with"
              + " 'bytes' a StateMachine. With 'client', a Client calls that map. --byzantine adds four"
              + " untrusted members of the Byzantine log. With --durable, each"
              + " group is measured with and without disks.",
      converter = MachineConverter.class)
  private List<LogSubjects.Machine> services = List.of();

  @Option(names = "--reads", description = "For --service: also measures linearizable reads.")
  private boolean reads;

  @Option(
      names = "--follower",
      description = "For --service: also measures at a member that does not lead.")
  private boolean follower;

  @Option(
      names = "--rate",
      split = ",",
      paramLabel = "N",
      description =
          "For 'bench log': also measures with N commands a second, which are due at fixed times."
              + " A latency counts from that time, so it includes the client's own delay.")
  private List<Integer> rates = List.of();

  @Option(
      names = "--outstanding",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,64",
      description = "How many commands are outstanding at once (default ${DEFAULT-VALUE}).")
  private List<Integer> outstanding = List.of();

  @Option(
      names = "--bytes",
      split = ",",
      paramLabel = "N",
      defaultValue = "64,1024",
      description = "The size of a command in bytes, at least 8 (default ${DEFAULT-VALUE}).")
  private List<Integer> bytes = List.of();

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "How many rounds are measured, each with newly started groups (default"
              + " ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      defaultValue = "10",
      description =
          "The warm-up time of each JVM before it is measured, in seconds (default"
              + " ${DEFAULT-VALUE}). The result has the speed in each 5 seconds of it.")
  private double warmUp;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "4",
      description = "How long each measurement takes (default ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--plot",
      paramLabel = "FILE.svg",
      description = "Draws a chart of the median latencies and the throughputs.")
  private @Nullable Path plot;

  @Option(
      names = "--kills",
      paramLabel = "N",
      defaultValue = "20",
      description =
          "For 'bench failover': how many times the leader is killed (default ${DEFAULT-VALUE}).")
  private int kills;

  @Option(
      names = "--heartbeat-micros",
      paramLabel = "N",
      defaultValue = "1000",
      description =
          "For 'bench failover': the period of the heartbeats, in microseconds (default"
              + " ${DEFAULT-VALUE}).")
  private int heartbeatMicros;

  @Option(
      names = "--misses",
      paramLabel = "N",
      defaultValue = "4",
      description =
          "For 'bench failover': the number of missed heartbeat periods after which a leader is"
              + " replaced (default ${DEFAULT-VALUE}).")
  private int misses;

  @Option(
      names = "--unix",
      description = "For 'bench failover': uses Unix-domain sockets instead of TCP on loopback.")
  private boolean unix;

  @Option(
      names = "--unrehearsed",
      description =
          "For 'bench failover': skips the warm-up. By default, replicas run their leader-change"
              + " code at start-up to warm up the JVM, as 'remora replica' does.")
  private boolean unrehearsed;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  BenchCommand() {}

  /** The available benchmarks. */
  enum Benchmark {
    LOG,
    FAILOVER
  }

  /** Parses the name of a benchmark. */
  static final class BenchmarkConverter extends ConstantConverter<Benchmark> {
    BenchmarkConverter() {
      super(Benchmark.class, "benchmark");
    }
  }

  /** Parses where the memories of Remora are. */
  static final class WayConverter extends ConstantConverter<LogSubjects.Way> {
    WayConverter() {
      super(LogSubjects.Way.class, "transport");
    }
  }

  /** Parses the state machine of {@code --service}. */
  static final class MachineConverter extends ConstantConverter<LogSubjects.Machine> {
    MachineConverter() {
      super(LogSubjects.Machine.class, "service");
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    check();
    @Nullable OutputFile picture = OutputFile.of("--plot", plot);
    if (benchmark == Benchmark.FAILOVER) {
      return failover();
    }
    List<Contender> contenders = ownContenders();
    if (over.contains(LogSubjects.Way.RDMA)) {
      contenders.addAll(overRdma());
    }
    Path built = peersDirectory();
    peers(built).forEach(peer -> contenders.add(peer.contender(built, durable)));
    BenchResult result = new BenchResult(contenders, measure(contenders));
    out().print(json ? result.json() + "\n" : result.text(durable));
    out().flush();
    if (picture != null) {
      picture.write(result.plot());
    }
    return result.isComplete() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private List<Contender> ownContenders() {
    if (services.isEmpty()) {
      return durable ? withDisks() : withoutDisks();
    }
    List<Contender> contenders = new ArrayList<>();
    for (LogSubjects.Way way : withoutCard(LogSubjects.Way.TCP)) {
      for (MeasuredLog log : logs()) {
        for (boolean disks : durable ? List.of(false, true) : List.of(false)) {
          services.forEach(
              machine -> contenders.add(LogSubjects.service(machine, way, log, disks)));
        }
      }
    }
    if (durable && !against.isEmpty()) {
      contenders.add(Contender.durableFloor());
    }
    return contenders;
  }

  private List<MeasuredLog> logs() {
    return byzantine ? List.of(MeasuredLog.values()) : List.of(MeasuredLog.CRASH);
  }

  private List<Contender> overRdma() {
    InetAddress card = LocalCard.require(address);
    List<Contender> contenders = new ArrayList<>(List.of(BareWrite.floor(card)));
    logs().forEach(log -> contenders.add(log.overRdma(card, stateMib)));
    return contenders;
  }

  /** The transports of {@code --over}, or else the standard ones, that need no card. */
  private List<LogSubjects.Way> withoutCard(LogSubjects.Way... standard) {
    return (over.isEmpty() ? List.of(standard) : over)
        .stream().filter(way -> way != LogSubjects.Way.RDMA).toList();
  }

  private List<Contender> withoutDisks() {
    List<LogSubjects.Way> ways = withoutCard(LogSubjects.Way.values());
    List<Contender> contenders = new ArrayList<>(Contender.floors());
    ways.forEach(way -> contenders.add(LogSubjects.over(way)));
    for (LogSubjects.Way way : ways) {
      if (byzantine) {
        ByzantineSubject.contenders(way).forEach(contenders::add);
      }
      liars.forEach(liar -> contenders.add(ByzantineSubject.with(liar, way)));
    }
    return contenders;
  }

  private List<Contender> withDisks() {
    List<Contender> contenders = new ArrayList<>(List.of(Contender.durableFloor()));
    for (LogSubjects.Way way : withoutCard(LogSubjects.Way.TCP)) {
      logs().forEach(log -> contenders.addAll(log.durable(way, stateMib)));
    }
    return contenders;
  }

  /** The directory for durable logs. On a file system in RAM, forcing would cost nothing. */
  public static Path disk(@Nullable Path directory) throws IOException {
    Path disk = directory == null ? Path.of(System.getProperty("java.io.tmpdir", ".")) : directory;
    if (!Files.isDirectory(disk) || !Files.isWritable(disk)) {
      throw new BadInputException("--directory: " + disk + " is not a writable directory");
    }
    if (Set.of("tmpfs", "ramfs").contains(Files.getFileStore(disk).type())) {
      throw new BadInputException(disk + " is in RAM; name a directory on a disk with --directory");
    }
    return disk;
  }

  private int failover() throws IOException, InterruptedException {
    List<FailoverBench.Failover> failovers = new ArrayList<>();
    long terms;
    try (FailoverBench bench =
        new FailoverBench(
            new FailoverBench.Settings(unix, heartbeatMicros, misses, !unrehearsed))) {
      progress("starting");
      terms = bench.settle();
      for (int kill = 1; kill <= kills; kill++) {
        progress("kill " + kill + " of " + kills);
        failovers.add(bench.kill());
      }
    } catch (IOException e) {
      progress("");
      // Not a bug: the machine is too slow for this detector, or a process that was started has
      // died.
      err().println("remora bench: " + e.getMessage());
      return ExitCode.FAILS;
    }
    progress("");
    FailoverReport report = new FailoverReport(failovers, terms);
    out().print(json ? report.json() + "\n" : report.text());
    return ExitCode.HOLDS;
  }

  private void check() {
    boolean rdma = over.contains(LogSubjects.Way.RDMA);
    refuseIf(address != null && !rdma, "--address needs --over rdma");
    refuseIf(
        rdma && benchmark == Benchmark.FAILOVER,
        "--over rdma is for 'bench log'; 'remora qualify' measures a failover over RDMA");
    refuseIf(rdma && !liars.isEmpty(), "--over rdma cannot be combined with --liar");
    refuseIf(
        (directory != null || stateMib != 0) && !durable,
        "--directory and --state-mib need --durable");
    checkService();
    refuseIf(
        stateMib < 0 || stateMib > STATE_MIB_MAX, "--state-mib must be in 0.." + STATE_MIB_MAX);
    refuseIf(
        durable
            && (benchmark != Benchmark.LOG
                || over.contains(LogSubjects.Way.LOCAL)
                || !liars.isEmpty()),
        "--durable is for 'bench log' over tcp or unix or rdma, and"
            + " cannot be combined with --liar");
    refuseIf(
        kills < 1 || kills > KILLS_MAX || misses < 1 || misses > MISSES_MAX,
        "--kills must be in 1.." + KILLS_MAX + ", --misses in 1.." + MISSES_MAX);
    refuseIf(
        heartbeatMicros < 100 || heartbeatMicros > 1_000_000,
        "--heartbeat-micros must be in 100..1000000");
    refuseIf(
        outstanding.stream().anyMatch(n -> n < 1 || n > OUTSTANDING_MAX),
        "--outstanding must be in 1.." + OUTSTANDING_MAX);
    refuseIf(
        bytes.stream().anyMatch(n -> n < Long.BYTES || n > BYTES_MAX),
        "--bytes must be in " + Long.BYTES + ".." + BYTES_MAX);
    // Written so that NaN fails, too.
    refuseIf(
        rounds < 1 || !(seconds >= 0.1 && seconds <= 3600) || !(warmUp >= 0 && warmUp <= 3600),
        "--rounds must be at least 1, --seconds in 0.1..3600, --warm-up in 0..3600");
  }

  private void checkService() {
    refuseIf((reads || follower) && services.isEmpty(), "--reads and --follower need --service");
    refuseIf(
        benchmark != Benchmark.LOG && !(services.isEmpty() && rates.isEmpty()),
        "--service and --rate are for 'bench log'");
    refuseIf(
        !services.isEmpty()
            && (over.contains(LogSubjects.Way.LOCAL)
                || over.contains(LogSubjects.Way.RDMA)
                || !liars.isEmpty()
                || stateMib != 0),
        "--service runs over tcp or unix, and cannot be combined with --liar or --state-mib");
    refuseIf(
        rates.stream().anyMatch(n -> n < 1 || n > RATE_MAX), "--rate must be in 1.." + RATE_MAX);
  }

  /**
   * Measures every contender in every round, so that a temporary disturbance affects all of them.
   * Every second round runs backwards, so that none always follows the same one.
   */
  private List<List<Run>> measure(List<Contender> contenders)
      throws IOException, InterruptedException {
    List<Operation> operations =
        Stream.of(Operation.values())
            .filter(kind -> (reads || !kind.reads()) && (follower || !kind.isAtFollower()))
            .toList();
    Path disk = durable ? disk(directory) : null;
    Load load = new Load(operations, outstanding, rates, bytes, warmUp, seconds, disk);
    List<List<Run>> runs = new ArrayList<>();
    contenders.forEach(contender -> runs.add(new ArrayList<>()));
    for (int round = 1; round <= rounds; round++) {
      for (int turn = 0; turn < contenders.size(); turn++) {
        int i = round % 2 == 1 ? turn : contenders.size() - 1 - turn;
        progress("round " + round + " of " + rounds + ": " + contenders.get(i).name());
        runs.get(i).add(Run.of(contenders.get(i), load));
      }
    }
    progress("");
    return runs;
  }

  private void progress(String what) {
    Terminal.progress(err(), "%s", what);
  }

  /** The directory of the peers' modules, which the start script sets. */
  private static Path peersDirectory() {
    return Path.of(System.getProperty("remora.peers", "bench"));
  }

  private Set<Peer> peers(Path directory) {
    Set<Peer> peers = EnumSet.noneOf(Peer.class);
    for (Peers named : against) {
      List<Peer> able = named.all().stream().filter(p -> !durable || p.hasDurableLog()).toList();
      if (able.isEmpty()) {
        throw new BadInputException(
            named.all().get(0).commandName() + " has no durable log, which --durable needs");
      }
      peers.addAll(able);
    }
    for (Peer peer : peers) {
      if (!peer.isBuilt(directory)) {
        throw new BadInputException(
            peer.commandName()
                + " is not built under "
                + directory
                + "; build the systems for --against with ./mvnw -q -Ppeers -DskipTests package");
      }
    }
    return peers;
  }

  /** The peers that one word of {@code --against} names. */
  record Peers(List<Peer> all) {}

  static final class PeersConverter implements ITypeConverter<Peers> {
    @Override
    public Peers convert(String text) {
      if (text.equals("all")) {
        return new Peers(List.of(Peer.values()));
      }
      List<String> known = Names.all(Peer.class);
      if (!known.contains(text)) {
        throw new BadInputException(
            "--against: unknown system "
                + text
                + "; choose 'all' or one of "
                + String.join(", ", known));
      }
      return new Peers(List.of(Names.constant(Peer.class, text)));
    }
  }
}
