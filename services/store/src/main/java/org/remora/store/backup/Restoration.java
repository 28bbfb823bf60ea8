package org.remora.store.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.Replica;
import org.remora.crash.log.SessionEndedException;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.disk.StateFile;
import org.remora.store.StoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.RestoreCommand;
import org.remora.store.machine.StoreBackup;

/**
 * Restores a backup into the empty store of a new group of replicas. One replica reads the backup
 * file and appends it to the replicated log in pieces. All replicas apply these pieces. No client
 * can use the store between the first piece and the last. Not thread-safe.
 *
 * <p>The replicas need no special start-up mode, because the order of the log settles all races. If
 * a client's write reaches the log before the first piece, all replicas refuse the backup. If
 * replicas append different backups, the backup that reaches the log first is restored.
 *
 * <p>Appending a piece twice is harmless. So several replicas may append the same file
 * concurrently. If a replica stops while it appends the file, it begins again with the first piece
 * after its restart.
 *
 * <p>The file is read piece by piece, and no replica needs a snapshot from another replica. So only
 * the replicas' heaps and the store's limit bound the size of the backup.
 */
public final class Restoration {
  /** The number of commands in flight. */
  private static final int WINDOW = 32;

  /** The largest series. {@link StoreServer} has room for it next to the number of a session. */
  static final int SERIES_MAX = (1 << 22) - 1;

  private static final long WAIT_NANOS = 1_000_000_000L;

  private final Path path;
  private final int entryBytes;
  private final int commandBytes;
  private final int series = 1 + new SecureRandom().nextInt(SERIES_MAX);
  private @Nullable StoreBackup checked;

  /** Creates a restoration from a file, without reading it yet. */
  public Restoration(Path path, LogSettings settings) {
    this(path, settings.entryBytes(), settings.commandBytes());
  }

  /**
   * As above, for any log.
   *
   * @param entryBytes the setting {@code entry-bytes} of the group, for messages
   * @param commandBytes the most bytes of a command
   */
  public Restoration(Path path, int entryBytes, int commandBytes) {
    this.path = path;
    this.entryBytes = entryBytes;
    this.commandBytes = commandBytes;
  }

  /** The store was not restored, and nothing was changed. The message is human-readable. */
  public static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
      super(message);
    }
  }

  /**
   * Reads the whole file.
   *
   * @throws IOException if it is damaged or not a backup, or has a value that is too large for this
   *     group; the message is human-readable
   */
  public void check() throws IOException {
    StoreBackup backup = StoreBackup.open(path);
    int most = backup.check().entryBytesMax();
    int room = roomIn(backup);
    if (most > room) {
      throw new IOException(
          path
              + " contains a value that does not fit in a log entry:"
              + " entry-bytes in the group file must be at least "
              + (entryBytes + most - room)
              + ", not "
              + entryBytes);
    }
    checked = backup;
  }

  private int roomIn(StoreBackup backup) {
    return commandBytes - RestoreCommand.HEADER_BYTES - backup.id().length();
  }

  /**
   * Restores the store as soon as the log makes progress, unless that was done before. Returns at
   * once. Must be called only once.
   *
   * @return completes with a human-readable line when the store is restored; exceptionally with
   *     {@link RefusedException} if the store has other contents, with {@link IOException} if the
   *     file cannot be restored, or with the error that stopped the replica
   */
  public CompletableFuture<String> start(Log replica) {
    CompletableFuture<String> done = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                done.complete(run(replica));
              } catch (ExecutionException e) {
                done.completeExceptionally(e.getCause());
              } catch (Throwable e) { // passed to the waiting caller
                done.completeExceptionally(e);
              }
            },
            "remora-restore");
    thread.setDaemon(true);
    thread.start();
    return done;
  }

  /** As {@link #start(Log)}. */
  public CompletableFuture<String> start(Replica replica) {
    return start((Log) replica);
  }

  private String run(Log replica)
      throws IOException, RefusedException, ExecutionException, InterruptedException {
    KeyValueStore.Summary found = KeyValueStore.Summary.decode(replica.read(Value.BOTTOM).get());
    if (!found.isNew() && !found.restoring()) {
      if (!isRestored(found)) {
        throw refused();
      }
      return "the store was already restored from this backup; nothing to do";
    }
    return send(command -> replica.append(command, WAIT_NANOS), WINDOW);
  }

  /**
   * Checks the file, appends all its pieces, and waits for their results. The replicas of the
   * Byzantine store take no commands from each other, so there a client calls this method.
   *
   * @param log appends a command, and returns the store's result
   * @param window the most commands in flight
   * @return a human-readable line
   * @throws IOException as {@link #check}, or if the backup exceeds the store's limit
   * @throws RefusedException if the store has other contents
   * @throws ExecutionException with the cause why a command got no result
   */
  public String send(Function<Value, CompletableFuture<Value>> log, int window)
      throws IOException, RefusedException, ExecutionException, InterruptedException {
    if (checked == null) {
      check();
    }
    StoreBackup backup = Objects.requireNonNull(checked);
    try (StateFile.Parts parts = backup.file().parts()) {
      Value original = parts.next();
      Queue<Sent> sent = new ArrayDeque<>();
      // On a thin link a full window would make every command time out.
      int most = 1;
      while (parts.hasNext()) {
        for (Value content : pieces(parts.next(), roomIn(backup))) {
          while (sent.size() >= most) {
            Sent oldest = sent.remove();
            await(oldest);
            boolean prompt = System.nanoTime() - oldest.since < WAIT_NANOS;
            most = Math.max(1, Math.min(window, prompt ? most + 1 : most - 1));
          }
          sent.add(new Sent(log, new RestoreCommand(series, backup.id(), false, content)));
        }
      }
      while (!sent.isEmpty()) {
        await(sent.remove());
      }
      // Send this piece last, since it says that all others were applied.
      await(new Sent(log, new RestoreCommand(series, backup.id(), true, original)));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return "the store was restored from "
        + path
        + ", which has all changes up to entry "
        + backup.file().number()
        + " of the original log"
        + (backup.file().log().isEmpty() ? "" : " " + backup.file().log());
  }

  /** Whether a store was restored from this file. If the file is gone, any backup counts. */
  private boolean isRestored(KeyValueStore.Summary store) {
    try {
      return store.backup().equals(StoreBackup.open(path).id());
    } catch (IOException gone) {
      // A restarted service does not need the file any more, and must not fail without it.
      return !store.backup().isBottom();
    }
  }

  private RefusedException refused() {
    return new RefusedException(
        "the log already has data and was not changed: "
            + path
            + " can only be restored into a new group");
  }

  /** Splits the entries of a part into pieces that fit into a command. */
  private static List<Value> pieces(Value part, int bytesMax) {
    List<Value> pieces = new ArrayList<>();
    ValueWriter piece = new ValueWriter();
    int bytes = 0;
    for (Map.Entry<String, Value> entry : KeyValueStore.entries(part).entrySet()) {
      if (bytes + StoreBackup.bytes(entry) > bytesMax) {
        pieces.add(piece.toValue());
        piece = new ValueWriter();
        bytes = 0;
      }
      piece.putValue(Value.of(entry.getKey())).putValue(entry.getValue());
      bytes += StoreBackup.bytes(entry);
    }
    pieces.add(piece.toValue());
    return pieces;
  }

  /** A command in flight. */
  private static final class Sent {
    private final Function<Value, CompletableFuture<Value>> log;
    private final Value command;
    private final long since = System.nanoTime();
    private CompletableFuture<Value> answer;

    Sent(Function<Value, CompletableFuture<Value>> log, RestoreCommand piece) {
      this.log = log;
      command = piece.encode();
      answer = log.apply(command);
    }
  }

  private void await(Sent sent)
      throws IOException, RefusedException, ExecutionException, InterruptedException {
    while (true) {
      try {
        if (KeyValueStore.Result.refusal(sent.answer.get()).isPresent()) {
          throw new IOException(
              path
                  + " exceeds the limit of the state, so the restore is incomplete. Raise the members' heaps or 'state-limit', and repeat it");
        }
        if (!KeyValueStore.Result.decode(sent.answer.get()).done()) {
          throw refused();
        }
        return;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof OverloadedException)
            && !(e.getCause() instanceof SessionEndedException)) {
          throw e;
        }
        // The command was not sent, or its fate is unknown. Sending it again is harmless.
        sent.answer = sent.log.apply(sent.command);
      }
    }
  }

  /**
   * Checks a backup, restores it into a crash log, and waits for that. It fits {@code
   * AdminServer.Builder.restore}, which lets {@code remora client restore} fill a running store.
   *
   * @return a line for the operator
   */
  public static String restore(Path file, Log log) throws IOException, InterruptedException {
    int header = LogSettings.of(1).entryBytes() - LogSettings.of(1).commandBytes();
    Restoration restoration =
        new Restoration(file, log.commandBytes() + header, log.commandBytes());
    restoration.check();
    try {
      return restoration.start(log).get();
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    }
  }
}
