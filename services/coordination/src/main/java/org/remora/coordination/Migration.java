package org.remora.coordination;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.migrate.DataDirectory;
import org.remora.coordination.migrate.Replay;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Records;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.Replica;
import org.remora.crash.log.SessionEndedException;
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
 * <p>The ZooKeeper server must be stopped during the import. Its files are only read.
 */
public final class Migration {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinationServer.class);

  private static final String REFUSED =
      "the service already has data and was not changed: ZooKeeper's data can only be imported into"
          + " a new service, before its first client connects";

  private static final long WAIT_NANOS = 1_000_000_000L;

  private static final long AWAIT_MILLIS = 200;

  private final boolean isElsewhere;
  private final Path data;
  private final Path log;
  private volatile String outcome = "";

  /**
   * Creates an import from the files of a server. Reads nothing yet.
   *
   * @param data the directory that {@code zoo.cfg} names as {@code dataDir}
   * @param log the directory that {@code zoo.cfg} names as {@code dataLogDir}; the same if it names
   *     none
   */
  public Migration(Path data, Path log) {
    this(false, data, log);
  }

  private Migration(boolean isElsewhere, Path data, Path log) {
    this.isElsewhere = isElsewhere;
    this.data = data;
    this.log = log;
  }

  /**
   * An import by another server of the group. This server waits for it, so that no client connects
   * before it is done.
   */
  public static Migration elsewhere() {
    return new Migration(true, Path.of(""), Path.of(""));
  }

  /** The service already has other data, or a client has connected first. It was not changed. */
  private static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
      super(message);
    }
  }

  /** Whether a directory has data files of a ZooKeeper server, intact or not. */
  public static boolean isPossible(Path data) {
    try {
      var unused = new DataDirectory(data, data);
      return true;
    } catch (IOException none) {
      return false;
    }
  }

  /** A human-readable description of the completed import; empty before. */
  public String outcome() {
    return outcome;
  }

  /**
   * Imports the data, unless an earlier run has done so: then the files are not needed any more.
   * Blocks until the log answers, so do not call this on the event loop.
   *
   * @param replica a replica of the service; no server may serve clients yet
   * @param settings of its log
   * @throws IOException if the files cannot be read, or the service has other data. The service is
   *     unchanged then, and the message is human-readable
   * @throws InterruptedIOException if the thread was interrupted; its interrupt flag stays set
   */
  public void run(Replica replica, LogSettings settings) throws IOException {
    try {
      while (isElsewhere && !isFilled(replica)) {
        Thread.sleep(AWAIT_MILLIS);
      }
      if (isElsewhere || isFilled(replica)) {
        return;
      }
      DataDirectory directory = new DataDirectory(data, log);
      Replay replay = directory.read();
      directory.notes().forEach(LOG::warn);
      String checked = checked(replay.isAsNoted());
      ReplicatedState state = replay.toState();
      String origin = data + ", up to transaction " + DataDirectory.hex(replay.zxid());
      while (!send(replica, settings, state, origin)) {
        LOG.info("a part of the import did not reach the replicated log; retrying the import");
      }
      outcome =
          "imported "
              + state.nodes()
              + " nodes and "
              + state.sessions().size()
              + " sessions from "
              + origin
              + checked;
    } catch (MalformedValueException damaged) {
      throw new IOException(data + " is damaged: " + damaged.getMessage(), damaged);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw (IOException) new InterruptedIOException("interrupted").initCause(e);
    } catch (ExecutionException e) {
      throw new IOException("the data could not be written to the log: " + e.getCause(), e);
    }
  }

  /**
   * Whether the service has already imported data of ZooKeeper. Throws an exception if it has other
   * data.
   */
  private boolean isFilled(Replica replica)
      throws IOException, ExecutionException, InterruptedException {
    ValueReader found = new ValueReader(replica.read(Value.BOTTOM).get());
    long zxid = found.takeLong();
    String origin = Records.takePath(found);
    if (origin.isEmpty()) {
      if (zxid != 0) {
        throw new RefusedException(REFUSED);
      }
      return false;
    }
    if (!isElsewhere) {
      requireSame(found.takeLong());
    }
    outcome = "the data were imported before, from " + origin;
    return true;
  }

  /**
   * Checks that ZooKeeper has written nothing since the import: this service would lack those
   * changes.
   */
  private void requireSame(long imported) throws IOException {
    DataDirectory directory;
    try {
      directory = new DataDirectory(data, log);
    } catch (IOException gone) {
      return; // the files are needed for the import only
    }
    if (directory.goesBeyond(imported)) {
      throw new RefusedException(
          "ZooKeeper has written to "
              + data
              + " since the import. To keep these changes, import into a new service. To continue"
              + " without them, move ZooKeeper's snapshot.* and log.* files elsewhere");
    }
  }

  private static String checked(@Nullable Boolean same) {
    return same == null
        ? ""
        : same
            ? "; the imported data match the digest that ZooKeeper recorded"
            : "; the imported data do not match the digest that ZooKeeper recorded: "
                + "compare the data with another ZooKeeper server's data";
  }

  /** Sends the state through the log. Returns false if it must be sent again. */
  private boolean send(Replica replica, LogSettings settings, ReplicatedState state, String origin)
      throws RefusedException, ExecutionException, InterruptedException {
    long series = new SecureRandom().nextLong();
    int number = 0;
    for (Iterator<Value> pieces = state.capture(); pieces.hasNext(); number++) {
      Value piece = pieces.next();
      Command command = new Command.ImportPiece(series, number, !pieces.hasNext(), origin, piece);
      Value batch = new Batch(series, System.currentTimeMillis(), List.of(command)).encode();
      Value answer = Value.EMPTY;
      for (Value fragment :
          Fragment.split(replica.process(), number, batch, settings.commandBytes())) {
        try {
          answer = append(replica, fragment);
        } catch (SessionEndedException unknown) {
          return isDone(replica, origin);
        }
      }
      int error = new ValueReader(answer).takeInt();
      if (error == Errors.NODE_EXISTS) {
        if (isDone(replica, origin)) {
          return true;
        }
        throw new RefusedException(REFUSED);
      }
      if (error != Errors.OK) {
        return false;
      }
    }
    return true;
  }

  private static boolean isDone(Replica replica, String origin)
      throws ExecutionException, InterruptedException {
    ValueReader found = new ValueReader(replica.read(Value.BOTTOM).get());
    return found.takeLong() != 0 && Records.takePath(found).equals(origin);
  }

  private static Value append(Replica replica, Value fragment)
      throws SessionEndedException, ExecutionException, InterruptedException {
    while (true) {
      try {
        return replica.append(fragment, WAIT_NANOS).get();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof SessionEndedException ended) {
          throw ended;
        }
        if (!(e.getCause() instanceof OverloadedException)) {
          throw e;
        }
        // The leader had no room. The command was not submitted, so it is safe to try again.
      }
    }
  }
}
