package org.remora.apps.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.admin.HttpPort;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ConstantConverter;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OpenFiles;
import org.remora.apps.common.RangeConverter;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Hosting;
import org.remora.crash.Consensus;
import org.remora.group.GroupException;
import org.remora.group.config.ListenAddress;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code remora node}: runs nodes of a plan, and prints their decisions. */
@Command(
    name = "node",
    description = {
      "Runs a node of a planned cluster, which agrees on values by hybrid-ben-or.",
      "The node consists of a process and a memory, and runs until it is terminated. It takes part"
          + " in the decisions of 'remora cluster'. It also joins one numbered instance, a single"
          + " decision beside those, and prints its value."
    },
    footer = {
      "",
      "Exit code: 0 after --linger; 1 after --timeout, or if a node fails; 2 for bad usage or bad",
      "input.",
      "",
      "Examples:",
      "  Plan five nodes, and run three of them in one JVM:",
      "    remora plan --nodes 5 --degree 2 --output plan.json",
      "    remora plan deploy plan.json",
      "    remora node --plan plan.json --number 1-3",
      "  One numbered instance:",
      "    remora node --plan plan.json --number 1-3 --propose red --linger 0",
      "  A memory that outlives its process:",
      "    remora node --plan plan.json --number 4 --only memory",
      "    remora node --plan plan.json --number 4 --only process",
    })
public final class NodeCommand extends Subcommand {
  private static final Pattern RANGE = Pattern.compile("(\\d{1,9})(?:-(\\d{1,9}))?");
  private static final long REPORT_SECONDS = 10;

  /** About so many processes exchange messages with one that starts. */
  private static final int PEERS = 48;

  private static final int SECONDS_MAX = 999_999_999;

  /** A part of a node. */
  enum Part {
    PROCESS,
    MEMORY
  }

  @Option(
      names = "--plan",
      paramLabel = "FILE",
      required = true,
      description =
          "The cluster's first plan. The files of 'remora plan deploy' must lie beside it.")
  private Path plan = Path.of("plan.json");

  @Option(
      names = "--number",
      paramLabel = "N",
      required = true,
      description =
          "The number of the node, from 1. A list such as 1-5,9 runs several in this JVM.")
  private String numbers = "";

  @Option(
      names = "--propose",
      paramLabel = "VALUE",
      description =
          "The value to propose in the instance, of at most 1,024 bytes. Without it the node adopts the first value"
              + " that it receives. At least one running node must propose.")
  private @Nullable String proposal;

  @Option(
      names = "--instance",
      paramLabel = "K",
      description =
          "Which instance to take part in, 1 (the default) to 500. Each is made only once.")
  private @Nullable Integer instance;

  @Option(
      names = "--only",
      paramLabel = "PART",
      description = "Runs only the 'process' or only the 'memory' of the node.",
      converter = PartConverter.class)
  private @Nullable Part only;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "Where the nodes keep their state; plan.data for plan.json by default. A node that has"
              + " lost its state needs 'remora cluster change --replace'.")
  private @Nullable Path directory;

  @Option(
      names = "--admin",
      paramLabel = "ADDRESS",
      description =
          "Serves /status, /health and /metrics over HTTP, without authentication: at PORT for this machine only, or at tcp:HOST:PORT.")
  private @Nullable String admin;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description =
          "Ends after so many seconds without a decision in the numbered instance; those of 'remora cluster' do not count. It also limits the wait of a first start. Leave it out for a node that is to keep running.")
  private @Nullable Integer timeout;

  @Option(
      names = "--linger",
      paramLabel = "SECONDS",
      description =
          "Ends so many seconds after the decision. Until then it tells nodes that start late.")
  private @Nullable Integer linger;

  @Option(names = "--json", description = "Prints one JSON object for each start and decision.")
  private boolean json;

  private final List<SparseNode> nodes = new CopyOnWriteArrayList<>();

  /** The decision of each node, once it is printed; empty unless an option asks for it. */
  private final List<CompletableFuture<Void>> decisions = new ArrayList<>();

  NodeCommand() {}

  @Override
  @SuppressWarnings("try") // the port only has to be open
  public Integer call() {
    checkOptions();
    InetSocketAddress address = adminAddress();
    try (Ending ending = new Ending(spec)) {
      try {
        Deployment deployment = new Deployment(plan);
        SparseCluster cluster = deployment.read();
        start(cluster, directory == null ? deployment.directory() : directory);
        try (HttpPort port = address == null ? null : NodePort.start(address, nodes)) {
          ending.await(false);
          return await(ending);
        }
      } catch (SocketTimeoutException e) {
        say(String.valueOf(e.getMessage()));
        return ExitCode.FAILS;
      } catch (GroupException | IOException e) {
        throw new BadInputException(String.valueOf(e.getMessage()));
      } finally {
        nodes.forEach(SparseNode::stopProcess);
        nodes.forEach(SparseNode::close);
      }
    }
  }

  private void checkOptions() {
    if (only == Part.MEMORY && (usesInstance() || admin != null)) {
      throw new BadInputException(
          "--propose, --instance, --timeout, --linger and --admin need a process, but --only memory runs"
              + " none");
    }
    if (proposal != null) {
      var _ = checked("--propose", proposal);
    }
    RangeConverter.within("--instance", instance(), 1, SparseCluster.INSTANCES_MAX);
    RangeConverter.within("--timeout", timeout == null ? 1 : timeout, 1, SECONDS_MAX);
    RangeConverter.within("--linger", linger == null ? 0 : linger, 0, SECONDS_MAX);
  }

  static Value checked(String name, String text) {
    Value value = Value.of(text);
    if (value.length() > SparseCluster.VALUE_BYTES_MAX) {
      throw new BadInputException(
          String.format(
              "%s: a value may have %,d bytes at most, not %,d",
              name, SparseCluster.VALUE_BYTES_MAX, value.length()));
    }
    return value;
  }

  private @Nullable InetSocketAddress adminAddress() {
    try {
      return admin == null ? null : ListenAddress.forClients(admin);
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--admin: " + e.getMessage());
    }
  }

  /** Whether an option asks for the decision of the numbered instance. */
  private boolean usesInstance() {
    return proposal != null || instance != null || timeout != null || linger != null;
  }

  private int instance() {
    return instance == null ? 1 : instance;
  }

  private NavigableSet<Integer> numbers(int count) {
    NavigableSet<Integer> chosen = new TreeSet<>();
    for (String item : numbers.split(",", -1)) {
      Matcher range = RANGE.matcher(item.strip());
      if (!range.matches()) {
        throw new BadInputException(
            "--number must be a number or a list such as 1-5,9, not " + numbers);
      }
      int first = RangeConverter.within("--number", Integer.parseInt(range.group(1)), 1, count);
      int last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
      RangeConverter.within("--number: the end of " + item, last, first, count);
      for (int number = first; number <= last; number++) {
        chosen.add(number);
      }
    }
    return chosen;
  }

  private void start(SparseCluster cluster, Path state) throws IOException {
    NavigableSet<Integer> chosen = numbers(cluster.nodes());
    if (usesInstance() && cluster.generation() == 0 && !cluster.hasInstances()) {
      throw new BadInputException(
          "--propose, --instance, --timeout and --linger need a cluster of at most 1,000 nodes; use 'remora cluster propose'");
    }
    long files = 0;
    int peers = usesInstance() ? cluster.nodes() - 1 : Math.min(cluster.nodes() - 1, PEERS);
    for (int number : chosen) {
      int members = cluster.graph().size(number);
      files += only == Part.PROCESS || cluster.isOverRdma() ? 0 : members;
      files += only == Part.MEMORY ? 0 : members + 2L * peers;
    }
    OpenFiles.need(
        "these nodes",
        files + (long) OpenFiles.OF_NODE * chosen.size(),
        "run fewer nodes in one JVM");
    for (int number : chosen) {
      SparseNode.Settings settings = cluster.node(number, state);
      if (only != null) {
        settings = only == Part.MEMORY ? settings.onlyMemory() : settings.onlyProcess();
      }
      if (timeout != null) {
        settings = settings.firstStartTimeout(Duration.ofSeconds(timeout));
      }
      nodes.add(settings.start());
    }
    for (SparseNode node : nodes) {
      boolean joins = only != Part.MEMORY && (usesInstance() || node.cluster().hasInstances());
      Consensus part = joins ? node.join(instance()) : null;
      printStart(node.cluster(), node.number());
      if (part != null) {
        CompletableFuture<Value> decided =
            proposal == null ? part.decision() : part.propose(Value.of(proposal));
        var printed = decided.thenAccept(value -> printDecision(node.number(), value));
        if (usesInstance()) {
          decisions.add(printed);
        }
      }
    }
  }

  private int await(Ending ending) {
    long start = System.nanoTime();
    long undecidedUntil = 0;
    long reported = 0;
    while (!ending.isTold()) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
      SparseNode undecided = null;
      for (int i = 0; i < nodes.size(); i++) {
        Throwable failure = nodes.get(i).failure().orElse(null);
        if (failure == null && i < decisions.size()) {
          try {
            decisions.get(i).getNow(null);
            undecided = undecided != null || decisions.get(i).isDone() ? undecided : nodes.get(i);
          } catch (CompletionException e) {
            failure = e.getCause();
          }
        }
        if (failure != null) {
          say("node " + nodes.get(i).number() + " has stopped: " + failure.getMessage());
          if (!nodes.get(i).hasLeft() || nodes.size() == 1 || usesInstance()) {
            return ExitCode.FAILS;
          }
          nodes.remove(i).close(); // The others go on.
          break;
        }
      }
      if (undecided != null) {
        undecidedUntil = seconds + 1;
        boolean late = timeout != null && seconds >= timeout;
        if (late || seconds >= 2 * reported + REPORT_SECONDS) {
          reported = seconds;
          sayWhyUndecided(undecided.cluster(), undecided, seconds);
        }
        if (late) {
          return ExitCode.FAILS;
        }
      } else if (linger != null && seconds - Math.max(1, undecidedUntil) >= linger) {
        break;
      }
    }
    return ExitCode.HOLDS;
  }

  private void sayWhyUndecided(SparseCluster cluster, SparseNode node, long seconds) {
    // A process that has stopped meanwhile reaches nothing.
    SparseNode.Reach reach = node.reach().exceptionally(ended -> new SparseNode.Reach(0, 0)).join();
    say(
        String.format(
            "node %d has no decision after %d s in numbered instance %d. It reaches %d of %d processes,"
                + " and %d of its %d memories. %s. Decisions of 'remora cluster' do not count here: for"
                + " those, leave out --propose, --instance, --timeout and --linger",
            node.number(),
            seconds,
            instance(),
            reach.processes(),
            cluster.nodes(),
            reach.memories(),
            cluster.graph().size(node.number()),
            cluster.hasInstances()
                ? "A decision needs a proposal, and "
                    + (cluster.nodes() / 2 + 1)
                    + " nodes with a live memory and a voting process of their own or at a neighbour"
                : "After a change of plan, an instance only reports its earlier decision"));
  }

  private void printStart(SparseCluster cluster, int number) {
    String process = only == Part.MEMORY ? null : text(cluster, cluster.processes(), number);
    String memory = only == Part.PROCESS ? null : text(cluster, cluster.memories(), number);
    Hosting.say(
        out(),
        json
            ? JsonText.object(object -> {
              object.writeNumberProperty("node", number);
              object.writeStringProperty("process", process);
              object.writeStringProperty("memory", memory);
            })
            : "node "
                + number
                + " listens:"
                + (process == null ? "" : " process at " + process + (memory == null ? "" : ","))
                + (memory == null ? "" : " memory at " + memory));
  }

  private static String text(SparseCluster cluster, List<Endpoint> addresses, int number) {
    String address = addresses.get(number - 1).toString();
    return cluster.isOverRdma() ? address.replaceFirst("tcp", "rdma") : address;
  }

  private void printDecision(int number, Value value) {
    Hosting.say(
        out(),
        json
            ? JsonText.object(object -> {
              object.writeNumberProperty("node", number);
              object.writeNumberProperty("instance", instance());
              object.writeStringProperty("decision", value.asText());
            })
            : "node " + number + " decided: " + value.asText().replaceAll("\\p{Cc}", "?"));
  }

  private void say(String line) {
    Hosting.say(err(), spec.qualifiedName() + ": " + line);
  }

  /** Parses the name of a part. */
  static final class PartConverter extends ConstantConverter<Part> {
    PartConverter() {
      super(Part.class, "part");
    }
  }
}
