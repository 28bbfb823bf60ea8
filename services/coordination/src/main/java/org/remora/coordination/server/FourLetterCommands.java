package org.remora.coordination.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Answers ZooKeeper's four-letter commands, such as {@code stat}, with which operators and some
 * clients query the status of a server. Used on the event loop.
 */
final class FourLetterCommands {
  /**
   * The ZooKeeper release whose protocol this server speaks. Clients read it to find out which
   * requests are supported.
   */
  private static final String VERSION = "3.9.5-remora, built on 2026-01-01 00:00 UTC";

  /**
   * Operators use these words to check whether a server works. So they fail while the log does not
   * answer.
   */
  private static final Set<String> ASK_THE_LOG = Set.of("srvr", "stat", "mntr", "cons", "dump");

  private final Clients clients;
  private final SessionTracker tracker;
  private final ProcessContext process;
  private final IntSupplier port;
  private final int servers;
  private final long startedAt = System.nanoTime();

  FourLetterCommands(
      ProcessContext process, Clients clients, SessionTracker tracker, IntSupplier port) {
    this.process = process;
    this.clients = clients;
    this.tracker = tracker;
    this.port = port;
    servers = process.processes();
  }

  /** Sends the text and closes the connection. */
  void answer(Client client, String word, Value argument) {
    if (word.equals("dirs")) {
      // On another thread, because a slow disk must not hold up the log.
      var unused =
          CompletableFuture.supplyAsync(this::stores)
              .thenAcceptAsync(text -> send(client, text), process::execute);
    } else {
      send(client, text(word, argument));
    }
  }

  private static void send(Client client, String text) {
    client.connection().send(ByteBuffer.wrap(text.getBytes(UTF_8)));
    client.close();
  }

  private String stores() {
    ServerSettings settings = clients.settings();
    try {
      return "datadir_size: "
          + bytes(settings.replicaStore())
          + "\nlogdir_size: "
          + bytes(settings.memoryStore())
          + "\n";
    } catch (IOException | UncheckedIOException e) {
      return "cannot determine the size of the data on disk: " + e + "\n";
    }
  }

  /** The size of a file, or of the files in a directory. One that was just deleted counts as 0. */
  private static long bytes(@Nullable Path store) throws IOException {
    if (store == null) {
      return 0;
    }
    try (Stream<Path> files = Files.isDirectory(store) ? Files.list(store) : Stream.of(store)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private String text(String word, Value argument) {
    if (!tracker.serves() && ASK_THE_LOG.contains(word)) {
      return "This ZooKeeper instance is not currently serving requests\n";
    }
    return switch (word) {
      case "ruok" -> "imok";
      case "isro" -> clients.isCutOff() ? "ro" : "rw";
      case "srvr" -> version() + server();
      case "stat" -> version() + "Clients:\n" + connections(false) + "\n" + server();
      case "cons" -> connections(true) + "\n";
      case "mntr" -> monitor();
      case "envi" -> environment();
      case "conf" -> configuration();
      case "dump" -> ephemerals();
      case "wchs" -> watchSummary();
      case "wchc" -> watchesByClient();
      case "wchp" -> watchesByPath();
      case "gtmk" -> Long.toString(clients.trace().mask);
      case "stmk" -> {
        clients.trace().mask = new ValueReader(argument).takeLong();
        yield Long.toString(clients.trace().mask);
      }
      case "srst" -> {
        clients.traffic().reset();
        yield "Server stats reset.\n";
      }
      case "crst" -> {
        clients.all().forEach(client -> client.traffic().reset());
        yield "Connection stats reset.\n";
      }
      default -> word + " is not executed because it is not in the whitelist.\n";
    };
  }

  private static String version() {
    return "Zookeeper version: " + VERSION + "\n";
  }

  private String mode() {
    return servers == 1 ? "standalone" : tracker.leads() ? "leader" : "follower";
  }

  private static String decimal(double value) {
    return String.format(Locale.ROOT, "%.4f", value);
  }

  private String server() {
    Traffic traffic = clients.traffic();
    return "Latency min/avg/max: "
        + traffic.millisMin()
        + "/"
        + decimal(traffic.millisMean())
        + "/"
        + traffic.millisMax()
        + "\nReceived: "
        + traffic.framesReceived()
        + "\nSent: "
        + traffic.framesSent()
        + "\nConnections: "
        + clients.all().size()
        + "\nOutstanding: "
        + clients.batches().size()
        + "\nZxid: 0x"
        + Long.toHexString(clients.state().zxid())
        + "\nMode: "
        + mode()
        + "\nNode count: "
        + clients.state().nodes()
        + "\n";
  }

  private String connections(boolean detailed) {
    StringBuilder text = new StringBuilder();
    for (Client client : clients.all()) {
      Traffic traffic = client.traffic();
      text.append(' ')
          .append(client.connection())
          .append(client.isOpen() ? "[1](queued=0,recved=" : "[0](queued=0,recved=")
          .append(traffic.framesReceived())
          .append(",sent=")
          .append(traffic.framesSent());
      if (detailed && client.isOpen()) {
        text.append(",sid=0x")
            .append(Long.toHexString(client.session()))
            .append(",to=")
            .append(client.timeoutMillis())
            .append(",minlat=")
            .append(traffic.millisMin())
            .append(",avglat=")
            .append((long) traffic.millisMean())
            .append(",maxlat=")
            .append(traffic.millisMax());
      }
      text.append(")\n");
    }
    return text.toString();
  }

  /** The figures of {@code mntr}: numbers and texts. */
  Map<String, Object> figures() {
    Map<String, Object> values = new TreeMap<>();
    values.put("version", VERSION);
    values.put("server_state", mode());
    values.put("num_alive_connections", clients.all().size());
    values.put("outstanding_requests", clients.batches().size());
    Traffic traffic = clients.traffic();
    values.put("min_latency", traffic.millisMin());
    values.put("avg_latency", new BigDecimal(decimal(traffic.millisMean())));
    values.put("max_latency", traffic.millisMax());
    values.put("packets_received", traffic.framesReceived());
    values.put("packets_sent", traffic.framesSent());
    values.put("znode_count", clients.state().nodes());
    values.put("watch_count", clients.watches().data.size() + clients.watches().children.size());
    values.put("global_sessions", clients.state().sessions().size());
    values.put(
        "ephemerals_count",
        clients.state().sessions().stream().mapToInt(each -> each.ephemerals.size()).sum());
    Node root = clients.state().root();
    values.put("approximate_data_size", root.data().length() + root.children().bytes());
    values.put("uptime", (System.nanoTime() - startedAt) / 1_000_000);
    values.put("batches_appended", clients.batches().appended());
    return values;
  }

  private String monitor() {
    StringBuilder text = new StringBuilder();
    figures().forEach((name, value) -> text.append("zk_" + name + "\t" + value + "\n"));
    return text.toString();
  }

  private static String environment() {
    StringBuilder text = new StringBuilder("Environment:\nzookeeper.version=" + VERSION + "\n");
    for (String name : new String[] {"java.version", "java.vendor", "os.name", "os.arch"}) {
      text.append(name + "=" + System.getProperty(name) + "\n");
    }
    return text.toString();
  }

  private String configuration() {
    ServerSettings settings = clients.settings();
    Value members = Tree.get(clients.state().root(), Paths.CONFIG).data();
    return "clientPort="
        + port.getAsInt()
        + "\ntickTime="
        + settings.tickMillis()
        + "\nmaxClientCnxns="
        + settings.connectionsPerAddress()
        + "\nminSessionTimeout="
        + settings.timeoutMillis(0)
        + "\nmaxSessionTimeout="
        + settings.timeoutMillis(Integer.MAX_VALUE)
        + "\nserverId="
        + (servers == 1 ? 0 : process.self())
        + "\n"
        + (members.length() == 0 ? "" : "membership: \n" + members.asText());
  }

  private String ephemerals() {
    StringBuilder text = new StringBuilder();
    StringBuilder sessions = new StringBuilder();
    int owners = 0;
    for (Session session : clients.state().sessions()) {
      sessions.append("0x" + Long.toHexString(session.id) + "\t" + session.timeoutMillis + "ms\n");
      if (!session.ephemerals.isEmpty()) {
        owners++;
        append(text, "0x" + Long.toHexString(session.id) + ":", session.ephemerals);
      }
    }
    return "SessionTracker dump:\nGlobal Sessions("
        + clients.state().sessions().size()
        + "):\n"
        + sessions
        + "ephemeral nodes dump:\nSessions with Ephemerals ("
        + owners
        + "):\n"
        + text;
  }

  private static void append(StringBuilder text, String head, Collection<String> lines) {
    text.append(head).append('\n');
    lines.forEach(line -> text.append('\t').append(line).append('\n'));
  }

  private Map<String, Set<String>> watches(boolean byClient) {
    Map<String, Set<String>> all = new TreeMap<>();
    for (WatchTable<Client> table : List.of(clients.watches().data, clients.watches().children)) {
      table
          .allByWatcher()
          .forEach(
              (client, paths) -> {
                String id = "0x" + Long.toHexString(client.session());
                for (String path : paths) {
                  all.computeIfAbsent(byClient ? id : path, none -> new TreeSet<>())
                      .add(byClient ? path : id);
                }
              });
    }
    return all;
  }

  private String watchSummary() {
    WatchTable<Client> data = clients.watches().data;
    WatchTable<Client> children = clients.watches().children;
    Set<Client> watchers = new HashSet<>(data.allByWatcher().keySet());
    watchers.addAll(children.allByWatcher().keySet());
    Set<String> paths = new HashSet<>(data.paths());
    paths.addAll(children.paths());
    return watchers.size()
        + " connections watching "
        + paths.size()
        + " paths\nTotal watches:"
        + (data.size() + children.size())
        + "\n";
  }

  private String watchesByClient() {
    StringBuilder text = new StringBuilder();
    watches(true).forEach((client, paths) -> append(text, client, paths));
    return text.toString();
  }

  private String watchesByPath() {
    StringBuilder text = new StringBuilder();
    watches(false).forEach((path, owners) -> append(text, path, owners));
    return text.toString();
  }
}
