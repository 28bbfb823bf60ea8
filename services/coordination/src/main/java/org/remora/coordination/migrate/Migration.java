package org.remora.coordination.migrate;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.tree.AccessRules;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Records;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.Replica;
import org.remora.crash.log.SessionEndedException;
import org.remora.log.Log;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports the data of a ZooKeeper server into a new coordination service, through its log: nodes
 * with their data, versions, access lists and sequence numbers, and the clients' sessions. To
 * clients it looks like a restart of ZooKeeper: they continue their sessions. The session of a
 * client that does not return times out, and its ephemeral nodes are deleted.
 *
 * <p>A backup of a coordination service is restored in the same way: {@link #ofBackup}.
 *
 * <p>The ZooKeeper server must be stopped during the import. Its files are only read.
 */
public final class Migration {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinationServer.class);

  private static final String REFUSED =
      "the service already has data and was not changed: data can only be imported into"
          + " a new service, before its first client connects";

  private static final long WAIT_NANOS = 1_000_000_000L;

  private static final long AWAIT_MILLIS = 200;

  private static final String BACKUP = "the backup ";

  /** Loads a backup of a coordination service. */
  @FunctionalInterface
  public interface BackupReader {
    /**
     * Restores a new state from a file.
     *
     * @throws IOException if the file is no intact backup; the message is human-readable
     */
    void read(Path file, CoordinationState into) throws IOException;
  }

  /** This server's part in filling the service. */
  private enum Role {
    IMPORTS,
    RESTORES,
    AWAITS,
    /** No import was requested, but this server has ZooKeeper's files. */
    CHECKS
  }

  /** A {@code dataDir} and its {@code dataLogDir}. */
  private record Source(Path data, Path log) {}

  private final Role role;

  /** ZooKeeper's files, or twice the backup; null if this server has neither. */
  private final @Nullable Source source;

  private final @Nullable BackupReader backups;

  /** This server's own files of ZooKeeper, if they are not the source; otherwise null. */
  private final @Nullable Source own;

  private final boolean acceptsDoubt;
  private volatile String outcome = "";

  /**
   * Creates an import from the files of a server. Reads nothing yet.
   *
   * @param data the directory that {@code zoo.cfg} names as {@code dataDir}
   * @param log the directory that {@code zoo.cfg} names as {@code dataLogDir}; the same if it names
   *     none
   */
  public Migration(Path data, Path log) {
    this(Role.IMPORTS, new Source(data, log), null, null, false);
  }

  private Migration(
      Role role,
      @Nullable Source source,
      @Nullable BackupReader backups,
      @Nullable Source own,
      boolean acceptsDoubt) {
    this.own = own;
    this.role = role;
    this.source = source;
    this.backups = backups;
    this.acceptsDoubt = acceptsDoubt;
  }

  /**
   * An import by another server of the group. This server waits for it, so that no client connects
   * before it is done.
   */
  public static Migration elsewhere() {
    return new Migration(Role.AWAITS, null, null, null, false);
  }

  /**
   * As {@link #elsewhere()}, at a server with ZooKeeper's files of its own. It fails if they have
   * transactions that the import lacks.
   */
  public static Migration elsewhere(Path data, Path log) {
    return new Migration(Role.AWAITS, new Source(data, log), null, null, false);
  }

  /** No import, at a server with ZooKeeper's files. It fails if the service would start empty. */
  public static Migration notRequested(Path data, Path log) {
    return new Migration(Role.CHECKS, new Source(data, log), null, null, false);
  }

  /** Fills a new service from a backup of a coordination service. Reads nothing yet. */
  public static Migration ofBackup(Path file, BackupReader reader) {
    return new Migration(Role.RESTORES, new Source(file, file), reader, null, false);
  }

  /**
   * This import, also if the files may lack changes: if a log file is missing or damaged, or the
   * result does not match ZooKeeper's digest.
   */
  public Migration anyway() {
    return new Migration(role, source, backups, own, true);
  }

  /**
   * This import, at a server that has other files of ZooKeeper too. It fails if those have later
   * transactions than the imported data.
   */
  public Migration notOlderThan(Path data, Path log) {
    return new Migration(role, source, backups, new Source(data, log), acceptsDoubt);
  }

  /** Whether a directory has data files of a ZooKeeper server, intact or not. */
  public static boolean isPossible(Path data) {
    try {
      return hasFiles(data, data);
    } catch (IOException unknown) {
      return Files.isDirectory(data); // an import then reports why it cannot be read
    }
  }

  /**
   * Whether a {@code dataDir} or its {@code dataLogDir} has data files, intact or not.
   *
   * @throws IOException if one exists but cannot be read
   */
  public static boolean hasFiles(Path data, Path log) throws IOException {
    return DataDirectory.hasFiles(data) || DataDirectory.hasFiles(log);
  }

  /**
   * The last transaction in a server's files. Of several servers, import the one with the highest.
   *
   * @throws IOException if there are no files, or they cannot be read
   */
  public static long lastTransaction(Path data, Path log) throws IOException {
    return new DataDirectory(data, log).last();
  }

  /** A human-readable description of the completed import; empty before. */
  public String outcome() {
    return outcome;
  }

  /** Why clients are not served while {@link #run} runs. */
  public String purpose() {
    return switch (role) {
      case IMPORTS -> "waiting for the import of ZooKeeper's data";
      case RESTORES -> "waiting for the import of a backup";
      case AWAITS -> "waiting for the import by another server (--import or --restore)";
      case CHECKS -> "waiting for the log to show whether an import has taken place";
    };
  }

  /** As {@link #run(Log, CoordinationSettings)}, with the default settings. */
  public void run(Replica replica, LogSettings settings) throws IOException {
    run(replica, CoordinationSettings.DEFAULT);
  }

  /**
   * Imports the data, unless an earlier run has done so: then the files are not needed any more.
   * Blocks until the log answers, so do not call this on the event loop.
   *
   * @param log a replica of the service; no client may have connected yet
   * @param settings of the servers; no node may be larger than their largest request
   * @throws IOException if the files cannot be read or may be incomplete, or the service has other
   *     data. The service is unchanged then, and the message is human-readable
   * @throws InterruptedIOException if the thread was interrupted; its interrupt flag stays set
   */
  public void run(Log log, CoordinationSettings settings) throws IOException {
    try {
      Content content = Content.of(log);
      while (role == Role.AWAITS && content.isEmpty()) {
        Thread.sleep(AWAIT_MILLIS);
        content = Content.of(log);
      }
      if (content.isEmpty()) {
        fill(log, Objects.requireNonNull(source), settings);
      } else {
        compare(content);
      }
    } catch (MalformedValueException damaged) {
      String name = source == null ? "the service's state" : source.data.toString();
      throw new IOException(name + " is damaged: " + damaged.getMessage(), damaged);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw (IOException) new InterruptedIOException("interrupted").initCause(e);
    } catch (ExecutionException e) {
      throw new IOException("the data could not be written to the log: " + e.getCause(), e);
    }
  }

  /**
   * The answer to {@link ReplicatedState#query}.
   *
   * @param origin the source of the imported data; empty if there was no import
   * @param imported the last transaction of the import
   */
  private record Content(long zxid, String origin, long imported) {
    static Content of(Log log) throws ExecutionException, InterruptedException {
      ValueReader found = new ValueReader(log.read(Value.EMPTY).get());
      return new Content(found.takeLong(), Records.takePath(found), found.takeLong());
    }

    boolean isEmpty() {
      return zxid == 0 && origin.isEmpty();
    }
  }

  /** Checks that a service with data lacks nothing that this server's files have. */
  private void compare(Content content) throws IOException {
    if (content.origin.isEmpty()) {
      if (role != Role.CHECKS) {
        throw new IOException(REFUSED);
      }
      outcome =
          "the service has data of its own; ZooKeeper's data in "
              + Objects.requireNonNull(source).data
              + " were never imported";
      return;
    }
    // The files are needed for the import only, so they may be gone.
    if (source != null && role == Role.RESTORES) {
      if (!content.origin.startsWith(BACKUP)
          || (Files.exists(source.data) && readBackup(source).zxid() != content.imported)) {
        throw new IOException(REFUSED);
      }
    } else {
      requireNothingLater(source, content.imported, content.origin);
    }
    requireNothingLater(own, content.imported, content.origin);
    outcome = "the data were imported before, from " + content.origin;
  }

  private static void requireNothingLater(@Nullable Source files, long imported, String origin)
      throws IOException {
    if (files == null || !hasFiles(files.data, files.log)) {
      return;
    }
    Path data = Files.exists(files.data) ? files.data : files.log;
    long last = lastTransaction(data, Files.exists(files.log) ? files.log : data);
    if (last > imported) {
      throw new IOException(
          "ZooKeeper has written to %s up to transaction %s, but this service gets its data from %s."
                  .formatted(files.log, DataDirectory.hex(last), origin)
              + " To keep the later changes, import these files into a new service. To continue"
              + " without them, move ZooKeeper's snapshot.* and log.* files elsewhere");
    }
  }

  private ReplicatedState readBackup(Source backup) throws IOException {
    CoordinationState copy = new CoordinationState();
    Objects.requireNonNull(backups).read(backup.data, copy);
    return copy.replicated().forAnotherService();
  }

  private void fill(Log log, Source from, CoordinationSettings settings)
      throws IOException, ExecutionException, InterruptedException {
    if (role == Role.CHECKS) {
      throw new IOException(
          "the service would start empty, although ZooKeeper has data in "
              + from.data
              + ": give --import to one server and --await-import to the others. To start empty,"
              + " remove dataDir and dataLogDir from the configuration");
    }
    List<String> remarks = new ArrayList<>();
    ReplicatedState state = role == Role.RESTORES ? readBackup(from) : readFiles(from, remarks);
    requireFits(state, settings.requestBytesMax());
    remarkOnSchemes(state, remarks);
    String origin =
        (role == Role.RESTORES ? BACKUP : "")
            + from.data
            + ", up to transaction "
            + DataDirectory.hex(state.zxid());
    requireNothingLater(own, state.zxid(), origin);
    while (!send(log, state, origin)) {
      LOG.info("a part of the import did not reach the replicated log; retrying the import");
    }
    remarks.add(
        0,
        "imported %s nodes and %s sessions from %s"
            .formatted(state.nodes(), state.sessions().size(), origin));
    outcome = String.join("; ", remarks);
  }

  private ReplicatedState readFiles(Source from, List<String> remarks) throws IOException {
    DataDirectory directory = new DataDirectory(from.data, from.log);
    if (!directory.hasLog()) {
      doubt(
          from.log + " has no log.* file, so all changes after the snapshot are missing",
          "set --import-log to the server's dataLogDir",
          remarks);
    }
    Replay replay = directory.read();
    for (String gap : directory.gaps()) {
      doubt(gap, "import the files of another server", remarks);
    }
    remarks.addAll(directory.notes());
    if (directory.lastLogged() > replay.zxid()) {
      throw new IOException("ZooKeeper is still writing to " + from.log + ": stop it first");
    }
    Boolean matches = replay.isAsNoted();
    if (matches != null && matches) {
      remarks.add("the imported data match the digest that ZooKeeper recorded");
    } else if (matches != null) {
      doubt(
          "the data in " + from.data + " do not match the digest that ZooKeeper recorded",
          "import the files of another server",
          remarks);
    }
    return replay.toState();
  }

  private void doubt(String fact, String advice, List<String> remarks) throws IOException {
    if (!acceptsDoubt) {
      throw new IOException(fact + ": " + advice + ", or accept that with --import-anyway");
    }
    remarks.add(fact);
  }

  private static void requireFits(ReplicatedState state, int bytesMax) throws IOException {
    String path = Tree.largest(state.root());
    int bytes = Tree.get(state.root(), path).data().length();
    if (bytes > bytesMax) {
      throw new IOException(
          "the node %s has %s bytes, but a request may have at most %s: set --request-bytes-max to"
                  .formatted(path.isEmpty() ? "/" : path, bytes, bytesMax)
              + " ZooKeeper's jute.maxbuffer");
    }
  }

  /** Access lists may name schemes of a site's own authentication providers. */
  private static void remarkOnSchemes(ReplicatedState state, List<String> remarks) {
    Map<String, String> unknown = new TreeMap<>();
    Tree.walk(
        "",
        state.root(),
        (path, node) -> {
          for (Access access : node.access()) {
            String scheme = access.who().scheme();
            if (!scheme.equals("world")
                && !scheme.equals("ip")
                && !AccessRules.PROVEN.contains(scheme)) {
              unknown.putIfAbsent(scheme, path.isEmpty() ? "/" : path);
            }
          }
        });
    unknown.forEach((scheme, path) ->
        remarks.add(
            "no client can log in with the scheme %s, which the access list of %s names"
                .formatted(scheme, path)));
  }

  /** Sends the state through the log. Returns false if it must be sent again. */
  private static boolean send(Log replica, ReplicatedState state, String origin)
      throws IOException, ExecutionException, InterruptedException {
    long series = new SecureRandom().nextLong();
    int number = 0;
    for (Iterator<Value> pieces = state.capture(); pieces.hasNext(); number++) {
      Value piece = pieces.next();
      Command command = new Command.ImportPiece(series, number, !pieces.hasNext(), origin, piece);
      Value batch = new Batch(series, System.currentTimeMillis(), List.of(command)).encode();
      Value answer = Value.EMPTY;
      List<Value> fragments =
          Fragment.split(replica.process(), number, batch, replica.commandBytes());
      // Another batch of this server, or a late one of its previous run, may displace a piece. On a
      // slow log, a running server's rounds would do so for ever. Fragments that are sent together
      // leave no time for that, but the log may reorder them. So the attempts alternate.
      for (boolean together = false; answer.length() == 0; together = !together) {
        try {
          answer = append(replica, fragments, together);
        } catch (SessionEndedException unknown) {
          return isDone(replica, origin);
        }
      }
      int error = new ValueReader(answer).takeInt();
      if (error == Errors.NO_AUTH) {
        throw new IOException(
            "nothing was imported: this server needs the right 'super' for that, which the"
                + " administrator gives with 'remora client allow'");
      }
      if (error == Errors.QUOTA_EXCEEDED) {
        throw new IOException(
            "nothing was imported: the data need "
                + state.stateLimit().size()
                + " bytes, which exceeds the limit of the state. Raise the members' heaps or 'state-limit'");
      }
      if (error == Errors.NODE_EXISTS) {
        if (isDone(replica, origin)) {
          return true;
        }
        throw new IOException(REFUSED);
      }
      if (error != Errors.OK) {
        return false;
      }
    }
    return true;
  }

  private static boolean isDone(Log replica, String origin)
      throws ExecutionException, InterruptedException {
    return Content.of(replica).origin.equals(origin);
  }

  /** The answer to the last fragment; empty if the batch has not taken effect. */
  private static Value append(Log replica, List<Value> fragments, boolean together)
      throws SessionEndedException, ExecutionException, InterruptedException {
    Queue<Future<Value>> sent = new ArrayDeque<>();
    Value answer = Value.EMPTY;
    for (Iterator<Value> rest = fragments.iterator(); rest.hasNext(); ) {
      sent.add(replica.append(rest.next(), WAIT_NANOS));
      while (!sent.isEmpty() && !(together && rest.hasNext())) {
        answer = await(sent.remove());
      }
    }
    return answer;
  }

  private static Value await(Future<Value> answer)
      throws SessionEndedException, ExecutionException, InterruptedException {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SessionEndedException ended) {
        throw ended;
      }
      if (!(e.getCause() instanceof OverloadedException)) {
        throw e;
      }
      // The leader had no room. The command was not submitted, so it is safe to try again.
      return Value.EMPTY;
    }
  }
}
