package org.remora.group.sparse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.Neighbourhoods;
import org.remora.group.GroupException;
import org.remora.group.config.InputFile;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.files.DurableFiles;
import org.remora.socket.Endpoint;
import org.remora.topology.BadGraphException;
import org.remora.topology.CompactGraph;
import org.remora.topology.GraphFiles;

/**
 * A plan with the files that its nodes need. For {@code plan.json} these lie beside it: {@code
 * plan.addresses.csv} with the columns {@code number,name,process,memory}, and {@code plan.key}
 * with a secret in hexadecimal. Any graph file of the planner can stand for the plan. After a
 * change of plan these files stay as they are, and {@code plan.current} has the plan that holds.
 *
 * @param plan the file of the plan
 */
public record Deployment(Path plan) {
  /** The pattern of addresses for a trial on one machine. */
  public static final String LOOPBACK = "tcp:127.0.0.1:7400";

  private static final Pattern HOST_AND_PORT = Pattern.compile("(tcp|rdma):(.+):(\\d{1,5})");
  private static final String RDMA = "rdma:";
  private static final String TCP = "tcp:";
  private static final int KEY_BYTES = 32;
  private static final int KEY_FILE_BYTES_MAX = 4_096;
  private static final int PORT_MAX = 65_535;

  /** The longest path of a Unix-domain socket that Linux and macOS both take. */
  private static final int SOCKET_PATH_BYTES_MAX = 102;

  private record Addresses(String process, String memory) {}

  /** The file of the nodes' addresses. */
  public Path addresses() {
    return beside(".addresses.csv");
  }

  /** The file of the cluster's key. */
  public Path key() {
    return beside(".key");
  }

  /** The default directory for the state of the nodes: {@code plan.data} for {@code plan.json}. */
  public Path directory() {
    return beside(".data");
  }

  /**
   * The file with the plan that holds after a change: {@code plan.current} for {@code plan.json}.
   */
  public Path current() {
    return beside(".current");
  }

  /**
   * Writes {@link #current}, for new nodes and for clients.
   *
   * @param decided a cluster whose plan is decided
   */
  public void save(SparseCluster decided) throws IOException {
    if (decided.generation() > 0 && decided.generation() > read().generation()) {
      NodeDirectory.writePlan(decided, current());
    }
  }

  /**
   * The cluster of these files under another plan, as {@link SparseCluster#next}.
   *
   * @param next the next plan, such as one of {@code plan grow}; null keeps the graph. If a file of
   *     addresses lies beside it, all nodes get those
   * @param replaced the nodes that get a new machine
   * @param pattern as in {@link #write}, for added and replaced nodes. With null, replaced nodes
   *     keep their addresses
   * @throws GroupException if a file or the pattern cannot be used, or a node would change its
   *     number
   */
  public SparseCluster next(@Nullable Path next, ProcessSet replaced, @Nullable String pattern) {
    SparseCluster now = read();
    Deployment other = next == null ? null : new Deployment(next);
    GraphFiles.GraphFile file = other == null ? null : other.graph();
    List<String> names = file == null ? now.names() : file.labels();
    SparseCluster.checkSize(names.size());
    boolean hasAddresses = other != null && Files.exists(other.addresses());
    if (other != null && hasAddresses && pattern != null) {
      throw new GroupException(
          other.addresses() + " has the addresses, so no pattern can give them");
    }
    List<Addresses> given =
        other != null && hasAddresses
            ? other.readAddresses(names)
            : pattern == null ? List.of() : assigned(names, pattern);
    List<Endpoint> processes = new ArrayList<>();
    List<Endpoint> memories = new ArrayList<>();
    for (int node = 1; node <= names.size(); node++) {
      boolean isNew = node > now.nodes() || replaced.contains(node);
      String name = node > now.nodes() ? "" : now.names().get(node - 1);
      if (!isNew && !name.isEmpty() && !name.equals(names.get(node - 1))) {
        throw new GroupException(
            "node %s is %s, but %s in %s. A node keeps its number, unless it is replaced"
                .formatted(node, name, names.get(node - 1), next));
      } else if (hasAddresses || (isNew && pattern != null)) {
        Addresses at = given.get(node - 1);
        if (at.process.startsWith(RDMA) != now.isOverRdma()
            || at.memory.startsWith(RDMA) != now.isOverRdma()) {
          throw new GroupException(
              "a cluster keeps its transport: either all addresses begin with rdma:, or none");
        }
        processes.add(endpoint(at.process));
        memories.add(endpoint(at.memory));
      } else if (node > now.nodes()) {
        throw new GroupException("node " + node + " is new, and needs addresses (--listen)");
      } else {
        processes.add(now.processes().get(node - 1));
        memories.add(now.memories().get(node - 1));
      }
    }
    Neighbourhoods graph = file == null ? now.graph() : neighbourhoods(file.graph());
    return now.next(graph, processes, memories, replaced)
        .from(names, now.files().orElseThrow(), now.inherited());
  }

  /**
   * The file that {@link #inherit} writes: {@code plan.inherited}. If it exists, every node and
   * client needs it.
   */
  public Path inherited() {
    return beside(".inherited");
  }

  /**
   * Lets the cluster of these files begin with the decisions of another one. Nodes of that cluster,
   * and nodes without the file, cannot connect to it.
   *
   * @param decisions from {@link SparseClient#salvage}
   * @throws GroupException if the files cannot be read, or a node has started from them
   */
  public void inherit(List<Entry> decisions) throws IOException {
    for (int i = 0; i < decisions.size(); i++) {
      if (decisions.get(i).index() != i + 1) {
        throw new IllegalArgumentException("the list lacks decision " + (i + 1));
      }
    }
    if (read().generation() > 0 || Files.exists(starts()) || Files.exists(directory())) {
      throw new GroupException(
          "the cluster of " + plan + " has run already; deploy a plan with a new name");
    }
    InheritedDecisions.write(inherited(), decisions);
  }

  /** The folder that notes the first starts of nodes on this machine. */
  Path starts() {
    return beside(".started");
  }

  /** The optional file with the section {@code rdma}. */
  Path rdmaSettings() {
    return beside(".rdma.yaml");
  }

  private Path beside(String ending) {
    return plan.resolveSibling(
        String.valueOf(plan.getFileName()).replaceFirst("\\.[^.]*$", "") + ending);
  }

  /** The graph of a plan for Hybrid Ben-Or. Node i of the plan is process i + 1. */
  @SuppressWarnings("exports") // callers bring the optional module of that type
  public static Neighbourhoods neighbourhoods(CompactGraph graph) {
    int[][] neighbours = new int[graph.nodes()][];
    for (int node = 0; node < graph.nodes(); node++) {
      neighbours[node] = new int[graph.degree(node)];
      for (int i = 0; i < neighbours[node].length; i++) {
        neighbours[node][i] = graph.neighbour(node, i) + 1;
      }
    }
    return Neighbourhoods.of(neighbours);
  }

  /**
   * Writes the addresses, and a new key that only the owner may read. A key that exists is kept.
   *
   * @param pattern {@code tcp:HOST:PORT}, {@code rdma:HOST:PORT} or {@code unix:DIRECTORY}. In
   *     HOST, <code>{name}</code> and <code>{number}</code> stand for those of the node. Each node
   *     takes the next two ports of its host, from PORT on
   * @return the cluster that the files describe
   * @throws GroupException if the plan or the pattern cannot be used, or there is a file with other
   *     addresses; nothing is written then
   * @throws IOException if a file cannot be written
   */
  public SparseCluster write(String pattern) throws IOException {
    GraphFiles.GraphFile graph = graph();
    SparseCluster.checkSize(graph.graph().nodes());
    List<Addresses> nodes = assigned(graph.labels(), pattern);
    StringBuilder table = new StringBuilder("number,name,process,memory\n");
    for (int i = 0; i < nodes.size(); i++) {
      String name = graph.labels().get(i);
      // The name only guards against a stale file. A spreadsheet might take others for formulas.
      table.append(i + 1).append(',').append(name.matches("\\p{L}[\\p{L}\\d._-]*") ? name : "");
      table.append(',').append(quoted(nodes.get(i).process));
      table.append(',').append(quoted(nodes.get(i).memory)).append('\n');
    }
    byte[] text = table.toString().getBytes(UTF_8);
    if (Files.exists(addresses()) && !Arrays.equals(Files.readAllBytes(addresses()), text)) {
      throw new GroupException(addresses() + " has other addresses; delete it to replace them");
    }
    byte[] secret = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(secret);
    SparseCluster cluster = cluster(graph, nodes, Files.exists(key()) ? readKey() : secret);
    if (!Files.exists(key())) {
      Files.createFile(key(), DurableFiles.ownerOnly(key()));
      Files.writeString(key(), HexFormat.of().formatHex(secret) + "\n");
    }
    if (!Files.exists(addresses())) {
      Files.write(addresses(), text, CREATE_NEW);
    }
    return cluster;
  }

  private static String quoted(String cell) {
    return cell.matches("[^,;|\"\\s]*") ? cell : '"' + cell.replace("\"", "\"\"") + '"';
  }

  private static List<Addresses> assigned(List<String> names, String pattern) {
    Matcher parts = HOST_AND_PORT.matcher(pattern);
    boolean unix = pattern.startsWith("unix:") && pattern.length() > "unix:".length();
    if (!unix && !parts.matches()) {
      throw new GroupException(
          "the addresses must be tcp:HOST:PORT, rdma:HOST:PORT or unix:DIRECTORY, not " + pattern);
    }
    List<Addresses> nodes = new ArrayList<>();
    Map<String, Integer> nodesOfHost = new HashMap<>();
    for (int number = 1; number <= names.size(); number++) {
      if (unix) {
        Path folder = Path.of(pattern.substring("unix:".length())).toAbsolutePath().normalize();
        nodes.add(new Addresses(socket(folder, "p" + number), socket(folder, "m" + number)));
        continue;
      }
      String host =
          parts
              .group(2)
              .replace("{number}", Integer.toString(number))
              .replace("{name}", names.get(number - 1));
      if (!host.matches("[\\w.-]+|\\[[\\w:.%]+]") || host.matches("\\d+")) {
        throw new GroupException(
            "node " + number + " would get the host '" + host + "', which is no name or address");
      }
      int before = nodesOfHost.merge(host, 1, Integer::sum) - 1;
      int port = Integer.parseInt(parts.group(3)) + 2 * before;
      if (port < 1 || port + 1 > PORT_MAX) {
        throw new GroupException(
            "node "
                + number
                + " would get the ports "
                + port
                + " and "
                + (port + 1)
                + ", but ports are 1 to "
                + PORT_MAX);
      }
      String prefix = parts.group(1) + ":" + host + ":";
      nodes.add(new Addresses(prefix + port, prefix + (port + 1)));
    }
    return nodes;
  }

  private static String socket(Path folder, String name) {
    Path path = folder.resolve(name);
    if (!Files.isDirectory(folder)) {
      throw new GroupException("there is no directory " + folder + " for the sockets");
    }
    if (path.toString().getBytes(UTF_8).length > SOCKET_PATH_BYTES_MAX) {
      throw new GroupException(
          "the path of a socket may have " + SOCKET_PATH_BYTES_MAX + " bytes at most: " + path);
    }
    return "unix:" + path;
  }

  /**
   * Reads the plan, the addresses and the key, and the {@link #current} plan if there is one.
   *
   * @throws GroupException if a file is missing or wrong; the message names the file and the line
   */
  public SparseCluster read() {
    GraphFiles.GraphFile graph = graph();
    SparseCluster.checkSize(graph.graph().nodes());
    for (Path file : List.of(addresses(), key())) {
      if (!Files.exists(file)) {
        throw new GroupException(
            file
                + " is missing. For a cluster that has run, name its first plan, also after a"
                + " change of plan, and copy that plan's files from a node. Only for a new cluster,"
                + " run 'remora plan deploy "
                + plan
                + "' once, and copy its files to every node");
      }
    }
    SparseCluster first = cluster(graph, readAddresses(graph.labels()), readKey());
    try {
      return NodeDirectory.readPlan(first, current()).orElse(first);
    } catch (IOException e) {
      throw new GroupException("cannot read " + current() + ": " + e);
    }
  }

  private List<Addresses> readAddresses(List<String> names) {
    Map<Integer, Addresses> nodes = new TreeMap<>();
    reading(
        addresses(),
        () -> {
          GraphFiles.readCsv(
              addresses(), (line, header, row) -> add(nodes, names, line, header, row));
          return nodes;
        });
    for (int number = 1; number <= names.size(); number++) {
      if (!nodes.containsKey(number)) {
        throw new GroupException(addresses() + " has no row for node " + number + " of the plan");
      }
    }
    return List.copyOf(nodes.values());
  }

  private void add(
      Map<Integer, Addresses> nodes,
      List<String> names,
      int line,
      List<String> header,
      List<String> row) {
    Map<String, String> cells = new HashMap<>();
    for (int i = 0; i < header.size(); i++) {
      cells.put(header.get(i).strip().toLowerCase(Locale.ROOT), row.get(i).strip());
    }
    String digits = cells.get("number");
    String process = cells.get("process");
    String memory = cells.get("memory");
    if (digits == null || process == null || memory == null) {
      throw new GroupException(addresses() + " needs the columns number, process and memory");
    }
    String where = addresses() + ", line " + line + ": ";
    int number = digits.matches("\\d{1,9}") ? Integer.parseInt(digits) : 0;
    if (number < 1 || number > names.size()) {
      throw new GroupException(
          where + "the plan has the nodes 1 to " + names.size() + ", not '" + digits + "'");
    }
    String name = cells.getOrDefault("name", "");
    if (!name.isEmpty() && !name.equals(names.get(number - 1))) {
      throw new GroupException(
          where + "node " + number + " of the plan is " + names.get(number - 1) + ", not " + name);
    }
    for (String address : List.of(process, memory)) {
      try {
        var _ = endpoint(address);
      } catch (IllegalArgumentException e) {
        throw new GroupException(
            where
                + "an address is tcp:HOST:PORT, rdma:HOST:PORT or unix:PATH, not '"
                + address
                + "'");
      }
    }
    if (nodes.put(number, new Addresses(process, memory)) != null) {
      throw new GroupException(where + "node " + number + " has a row already");
    }
  }

  private SparseCluster cluster(GraphFiles.GraphFile graph, List<Addresses> nodes, byte[] secret) {
    // Safety: a node without the inherited decisions would decide their indices again.
    InheritedDecisions inherited = InheritedDecisions.read(inherited());
    byte[] key =
        new ValueWriter().putBytes(Value.of(secret)).putBytes(inherited.hash()).toValue().toBytes();
    boolean rdma = nodes.get(0).process.startsWith(RDMA);
    for (Addresses node : nodes) {
      if (node.process.startsWith(RDMA) != rdma || node.memory.startsWith(RDMA) != rdma) {
        throw new GroupException(addresses() + ": either all addresses begin with rdma:, or none");
      }
    }
    Neighbourhoods shared = neighbourhoods(graph.graph());
    List<Endpoint> processes = nodes.stream().map(node -> endpoint(node.process)).toList();
    List<Endpoint> memories = nodes.stream().map(node -> endpoint(node.memory)).toList();
    try {
      return SparseCluster.first(shared, processes, memories, key, rdma)
          .from(graph.labels(), new Deployment(plan.toAbsolutePath()), inherited);
    } catch (GroupException e) {
      throw new GroupException(addresses() + ": " + e.getMessage());
    }
  }

  private static Endpoint endpoint(String address) {
    return Endpoint.parse(
        address.startsWith(RDMA) ? TCP + address.substring(RDMA.length()) : address);
  }

  private byte[] readKey() {
    String digits = InputFile.read(key(), KEY_FILE_BYTES_MAX).replaceAll("\\s", "");
    if (!digits.matches("\\p{XDigit}{32,1024}") || digits.length() % 2 != 0) {
      throw new GroupException(key() + " must hold a key of 16 to 512 bytes, in hexadecimal");
    }
    return HexFormat.of().parseHex(digits);
  }

  private GraphFiles.GraphFile graph() {
    return reading(plan, () -> GraphFiles.read(plan));
  }

  private static <T> T reading(Path file, Supplier<T> reader) {
    try {
      return reader.get();
    } catch (BadGraphException e) {
      throw new GroupException(String.valueOf(e.getMessage()));
    } catch (UncheckedIOException e) {
      throw new GroupException("cannot read " + file + ": " + e.getCause());
    }
  }
}
