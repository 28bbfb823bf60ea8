package org.remora.apps.node;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.LossJson;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.RangeConverter;
import org.remora.crash.HybridSequence.Entry;
import org.remora.group.GroupException;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.NodeStatus;
import org.remora.group.sparse.SparseClient;
import org.remora.group.sparse.SparseCluster;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import tools.jackson.core.JsonGenerator;

/** {@code remora cluster}: uses and changes the running nodes of a plan. */
@Command(
    name = "cluster",
    description =
        "Proposes values to the running nodes of a plan, reads their decisions, and changes the plan.",
    sortOptions = false,
    usageHelpWidth = 100,
    synopsisSubcommandLabel = "ACTION",
    footer = {
      "",
      "Exit code: 0 on success; 1 without an answer or a decision in time; 2 for bad usage or bad input, or if a node refuses a change, for example because too few processes run.",
      "",
      "Examples:",
      "  remora cluster --plan plan.json propose red",
      "  remora cluster --plan plan.json decisions"
    })
public final class ClusterCommand implements Runnable {
  private static final String TWO_JVMS =
      "        with --only memory and again with --only process, so that the memory outlives a crash";

  @Spec private CommandSpec spec;

  @Option(
      names = "--plan",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "The cluster's first plan, beside the files of 'remora plan deploy'. Required.")
  private @Nullable Path plan;

  @Option(
      names = "--node",
      scope = ScopeType.INHERIT,
      paramLabel = "N",
      description = "Asks only this node.")
  private @Nullable Integer node;

  @Option(
      names = "--timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "SECONDS",
      defaultValue = "10",
      description = "The longest wait for an answer (default ${DEFAULT-VALUE}).")
  private int timeout;

  @Option(names = "--json", scope = ScopeType.INHERIT, description = "Prints one JSON object.")
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Prints this help.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean help;

  ClusterCommand() {}

  @Override
  public void run() {
    throw new BadInputException(
        "an action is missing: propose, decisions, status, change or accept-loss; see --help");
  }

  private Deployment files() {
    if (plan == null) {
      throw new BadInputException("--plan is needed: cluster --plan FILE ACTION");
    }
    return new Deployment(plan);
  }

  private interface Action {
    int run(SparseClient client) throws IOException, InterruptedException, TimeoutException;
  }

  /** {@code advice} follows a timeout. */
  private int ask(String advice, Action action) {
    RangeConverter.within("--timeout", timeout, 1, Integer.MAX_VALUE);
    try (SparseClient client = connect(files().read())) {
      return action.run(client);
    } catch (TimeoutException e) {
      spec.commandLine().getErr().println("remora cluster: " + e.getMessage() + "; " + advice);
      return ExitCode.FAILS;
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(OutputFile.reason(e)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.FAILS;
    }
  }

  private SparseClient connect(SparseCluster cluster) throws IOException {
    ProcessSet asked =
        node == null
            ? ProcessSet.all(cluster.nodes())
            : ProcessSet.of(RangeConverter.within("--node", node, 1, cluster.nodes()));
    return cluster.client(asked, Duration.ofSeconds(timeout));
  }

  /**
   * The cluster's present plan. A client may miss the few running nodes of a large cluster, so then
   * all are asked.
   */
  private SparseCluster newest(SparseClient client)
      throws IOException, InterruptedException, TimeoutException {
    try {
      return client.cluster();
    } catch (TimeoutException none) {
      int[] running =
          node != null
              ? new int[0]
              : client.statuses().keySet().stream().mapToInt(each -> each).toArray();
      if (running.length == 0) {
        throw none;
      }
      try (SparseClient few =
          files().read().client(ProcessSet.of(running), Duration.ofSeconds(timeout))) {
        return few.cluster();
      }
    }
  }

  private SortedMap<Integer, NodeStatus> statuses(SparseCluster cluster)
      throws IOException, InterruptedException {
    try (SparseClient client = connect(cluster)) {
      return client.statuses();
    }
  }

  private int print(JsonText.Fields fields, List<String> lines) {
    PrintWriter out = spec.commandLine().getOut();
    (json ? List.of(JsonText.object(fields)) : lines).forEach(out::println);
    out.flush();
    return ExitCode.HOLDS;
  }

  private static void write(Entry entry, JsonGenerator object) throws IOException {
    object.writeNumberProperty("index", entry.index());
    object.writeStringProperty("value", entry.changesPlan() ? null : entry.value().asText());
    if (entry.isLost()) {
      object.writeBooleanProperty("lost", true);
    }
  }

  private static String line(Entry entry) {
    return "decision "
        + entry.index()
        + (entry.changesPlan()
            ? (entry.isLost() ? " is lost" : " changes the plan")
            : ": " + entry.value().asText().replaceAll("\\p{Cc}", "?"));
  }

  @Command(
      name = "propose",
      description = "Lets the cluster decide a value of at most 1,024 bytes, and prints its index.",
      footer = {"", "Examples:", "  remora cluster --plan plan.json propose red"})
  int propose(@Parameters(paramLabel = "VALUE") String text) {
    Value value = NodeCommand.checked("VALUE", text);
    return ask(
        "the value may still be decided. See 'remora cluster status'",
        client -> {
          Entry entry = client.propose(value);
          return print(object -> write(entry, object), List.of(line(entry)));
        });
  }

  @Command(
      name = "decisions",
      description = "Prints the decisions that one node has learned, in order.",
      footer = {"", "Examples:", "  remora cluster --plan plan.json decisions --after 100"})
  int decisions(
      @Option(
              names = "--after",
              paramLabel = "INDEX",
              description = "Leaves out the decisions up to this one.")
          long after) {
    if (after < 0) {
      throw new BadInputException("--after must be at least 0, not " + after);
    }
    return ask(
        "is a node running?",
        client -> {
          List<Entry> all = new ArrayList<>();
          for (List<Entry> page = client.decisions(after);
              !page.isEmpty();
              page = client.decisions(after + all.size())) {
            all.addAll(page);
          }
          return print(
              object -> JsonArrays.objects(object, "decisions", all, entry -> write(entry, object)),
              all.stream().map(ClusterCommand::line).toList());
        });
  }

  @Command(
      name = "status",
      description =
          "Prints the state of each node, and notes a changed plan beside the first one. Exits with 1 unless a node could decide.",
      footer = {"", "Examples:", "  remora cluster --plan plan.json status"})
  int status() {
    return ask(
        "is a node running?",
        first -> {
          SparseCluster cluster = newest(first);
          save(cluster);
          SortedMap<Integer, NodeStatus> all = statuses(cluster);
          List<Integer> silent =
              ProcessSet.all(cluster.nodes()).stream()
                  .filter(each -> !all.containsKey(each) && (node == null || node == each))
                  .boxed()
                  .toList();
          List<String> lines = new ArrayList<>(all.values().stream().map(NodePort::line).toList());
          if (!silent.isEmpty()) {
            lines.add("no answer: " + list(silent));
          }
          print(
              object -> {
                NodePort.write(all.values(), object);
                LossJson.write("noAnswer", silent, object);
              },
              lines);
          return all.values().stream().anyMatch(status -> status.health().serves())
              ? ExitCode.HOLDS
              : ExitCode.FAILS;
        });
  }

  private static String list(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private void save(SparseCluster cluster) {
    try {
      files().save(cluster);
    } catch (IOException e) {
      throw OutputFile.notWritable(
          "the cluster's present plan", files().current(), OutputFile.reason(e));
    }
  }

  @Command(
      name = "change",
      description =
          "Lets the cluster decide on another plan, or on new machines for some nodes. The running nodes follow by themselves. If it is interrupted, run it again.",
      sortOptions = false,
      footer = {
        "",
        "Examples:",
        "  remora cluster --plan plan.json change --replace 3",
        "  remora cluster --plan plan.json change next.json --listen tcp:{name}:7400"
      })
  int change(
      @Parameters(
              paramLabel = "NEXT",
              arity = "0..1",
              description = "The next plan, as from 'remora plan grow'.")
          @Nullable Path next,
      @Option(
              names = "--replace",
              split = ",",
              paramLabel = "N",
              description = "The nodes that get a new machine, without a directory; such as 3,7.")
          @Nullable List<Integer> replaced,
      @Option(
              names = "--listen",
              paramLabel = "PATTERN",
              description =
                  "The addresses of added and replaced nodes, as for 'remora plan deploy'. Without it, replaced nodes keep theirs.")
          @Nullable String listen) {
    if (next == null && replaced == null) {
      throw new BadInputException("change needs a next plan, or --replace");
    }
    int[] numbers =
        replaced == null
            ? new int[0]
            : replaced.stream()
                .mapToInt(
                    each -> RangeConverter.within("--replace", each, 1, SparseCluster.NODES_MAX))
                .toArray();
    SparseCluster before = files().read();
    SparseCluster after = files().next(next, ProcessSet.of(numbers), listen);
    return ask(
        "the change may still be decided. Run the same command again",
        client -> {
          Entry entry;
          try {
            entry = client.change(after);
          } catch (GroupException refusal) {
            SparseCluster now = client.cluster();
            save(now);
            throw now.generation() <= before.generation()
                ? refusal
                : new GroupException(
                    "the plan was changed meanwhile, and "
                        + files().current()
                        + " has it now ("
                        + refusal.getMessage()
                        + "). Repeat the command if you still want this change");
          }
          save(after);
          List<Integer> arriving = after.arrivals(before).stream().boxed().toList();
          List<String> lines =
              new ArrayList<>(
                  List.of(
                      "decision %s changes to plan %s, with %s nodes"
                          .formatted(entry.index(), after.generation(), after.nodes())));
          if (!arriving.isEmpty()) {
            Deployment all = files();
            lines.add(toCopy(all));
            lines.add(
                "  run:  remora node --plan "
                    + CommandLineText.quoted("" + all.plan())
                    + " --number N, for N in "
                    + list(arriving));
            lines.add(TWO_JVMS);
          }
          return print(
              object -> {
                object.writeNumberProperty("index", entry.index());
                object.writeNumberProperty("plan", after.generation());
                object.writeStringProperty("file", "" + files().current());
                LossJson.write("start", arriving, object);
              },
              lines);
        });
  }

  /** Refuses a plan that some node has left, because the later plan may have further nodes. */
  private void requireNewest(SparseCluster cluster, SortedMap<Integer, NodeStatus> all)
      throws IOException, InterruptedException, TimeoutException {
    NodeStatus ahead =
        all.values().stream().max(Comparator.comparingInt(NodeStatus::plan)).orElse(null);
    if (ahead == null || ahead.plan() <= cluster.generation()) {
      return;
    }
    try (SparseClient client =
        cluster.client(ProcessSet.of(ahead.node()), Duration.ofSeconds(timeout))) {
      save(client.cluster());
    }
    throw new BadInputException(
        "plan %s is outdated: node %s has plan %s, with %s nodes, and %s has it now. Start those that are left, and run this again"
            .formatted(
                cluster.generation(),
                ahead.node(),
                ahead.plan(),
                ahead.nodes(),
                files().current()));
  }

  private static String toCopy(Deployment all) {
    return Stream.of(all.plan(), all.addresses(), all.key(), all.current(), all.inherited())
        .filter(Files::exists)
        .map(Path::toString)
        .collect(Collectors.joining(" ", "  copy: ", ""));
  }

  @Command(
      name = "accept-loss",
      description =
          "Gives a new cluster the decisions that the running nodes still have, after the loss of too many machines. It changes nothing at these nodes.",
      footer = {"", "Examples:", "  remora cluster --plan plan.json accept-loss second.json"})
  int acceptLoss(
      @Parameters(
              paramLabel = "NEW",
              description = "The plan of the new cluster, after 'remora plan deploy'.")
          Path next) {
    if (node != null) {
      throw new BadInputException("accept-loss must ask all nodes, so leave out --node");
    }
    Deployment heir = new Deployment(next);
    var _ = heir.read();
    if (heir.key()
        .toAbsolutePath()
        .normalize()
        .equals(files().key().toAbsolutePath().normalize())) {
      throw new BadInputException("the new cluster needs a plan with another name");
    }
    return ask(
        "start the nodes that are left, and run this again",
        first -> {
          SparseCluster cluster = newest(first);
          SortedMap<Integer, NodeStatus> all = statuses(cluster);
          requireNewest(cluster, all);
          ProcessSet running =
              ProcessSet.of(all.keySet().stream().mapToInt(each -> each).toArray());
          try (SparseClient client = cluster.client(running, Duration.ofSeconds(timeout))) {
            List<Entry> entries = client.salvage();
            long lost = entries.stream().filter(Entry::isLost).count();
            if (all.values().stream().anyMatch(status -> status.health().serves())) {
              throw new BadInputException(
                  "the cluster has all its decisions, and can go on; use 'change --replace' for lost machines");
            } else if (2 * all.size() <= cluster.nodes()
                && all.values().stream().anyMatch(status -> 2 * status.voters() > status.nodes())) {
              throw new BadInputException(
                  "most memories run, so start their processes too: those may have further decisions");
            }
            heir.inherit(entries);
            return print(
                object -> {
                  object.writeNumberProperty("nodes", all.size());
                  object.writeNumberProperty("index", entries.size());
                  object.writeNumberProperty("lost", lost);
                  object.writeStringProperty("file", "" + heir.inherited());
                },
                List.of(
                    "%s of %s nodes have answered. Of the first %s decisions, %s are lost. If the other nodes had later ones, those are lost."
                        .formatted(all.size(), cluster.nodes(), entries.size(), lost),
                    "Only the nodes of plan %s were asked. If a machine has a later plan, run this there instead."
                        .formatted(cluster.generation()),
                    "Stop all nodes of the old cluster for good. Then, for each node of the new one:",
                    toCopy(heir),
                    "  run:  remora node --plan "
                        + CommandLineText.quoted("" + next)
                        + " --number N",
                    TWO_JVMS));
          }
        });
  }
}
