package org.remora.admin;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.Daemons;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.hash.Sha256;
import org.remora.socket.ClientIdentity;
import org.slf4j.LoggerFactory;

/**
 * Receives a backup from {@link RestoreClient} into a temporary file, and lets the service restore
 * it. The path has the file's SHA-256 hash and length, with a hyphen between them. Each request may
 * be repeated, and a newer backup displaces the former one.
 */
final class RestoreRoute implements AutoCloseable {
  static final int CHUNK_BYTES = 256 << 10;

  /** Has the administrator's signature of {@link #signed}, in a Byzantine group. */
  static final String SIGNATURE = "Remora-Signature";

  static final int UNDER_WAY = 202;
  static final int REFUSED = 409;
  static final int NOT_UPLOADED = 412;

  private static final String PREFIX = ".restore-";

  private final Log log;
  private final @Nullable Path directory;
  private final Backup.Restorer restorer;
  private final BiPredicate<String, String> isSigned;

  /** Uses the file, and owns all other fields. */
  private final ExecutorService disk = Executors.newSingleThreadExecutor(RestoreRoute::thread);

  private final MessageDigest digest = Sha256.create();
  private String current = "";
  private long bytes;
  private @Nullable Path file;
  private @Nullable FutureTask<String> restore;

  /**
   * Creates no file yet.
   *
   * @param directory that of the replica's store; null for the system's temporary one
   * @param isSigned checks the signature of a text
   */
  RestoreRoute(
      Log log,
      @Nullable Path directory,
      Backup.Restorer restorer,
      BiPredicate<String, String> isSigned) {
    this.log = log;
    this.directory = directory;
    this.restorer = restorer;
    this.isSigned = isSigned;
  }

  private static Thread thread(Runnable work) {
    return Daemons.thread("remora-restore", work);
  }

  /** Names the replica, or a liar could use the signature that it got at the others. */
  static String signed(String order, int replica) {
    return order + " at replica " + replica;
  }

  Route route() {
    return Route.of("PUT POST", "/restore/*", this::handle)
        .needs(ClientIdentity.Role.ADMINISTRATOR)
        .parameters("offset")
        .body("a piece of a backup", () -> CHUNK_BYTES)
        .timeout(Duration.ofSeconds(30));
  }

  private CompletableFuture<Response> handle(Request request) {
    String wanted = request.rest();
    if (request.method().equals("PUT")) {
      return onDisk(request, () -> receive(wanted, request));
    }
    // A restore has no time limit, so the client must learn that the log does not serve.
    return onDisk(request, () -> progress(wanted))
        .thenCombine(
            log.summary(),
            (answer, now) ->
                answer.code() == UNDER_WAY && !now.health().serves()
                    ? Response.text(503, now.health() + ": " + now.detail())
                    : answer);
  }

  private CompletableFuture<Response> onDisk(Request request, Callable<Response> work) {
    return CompletableFuture.supplyAsync(
        () -> {
          String signature = request.header(SIGNATURE).orElse("");
          if (!isSigned.test(signed(request.rest(), log.process()), signature)) {
            return Response.text(403, "only the administrator may restore a backup");
          }
          try {
            return work.call();
          } catch (Exception e) {
            discard();
            return Response.text(REFUSED, "cannot keep the backup for its restore: " + e);
          }
        },
        disk);
  }

  private Response receive(String wanted, Request request) throws IOException {
    String offset = request.parameters().getOrDefault("offset", Value.EMPTY).asText();
    if (!offset.matches("0|[1-9][0-9]{0,17}")) {
      return Response.text(400, "offset must be the number of bytes before this piece");
    }
    if (!wanted.matches("[0-9a-f]{64}-[0-9]{1,18}")
        || Long.parseLong(offset) + request.body().length()
            > Long.parseLong(wanted.substring(wanted.indexOf('-') + 1))) {
      return Response.text(400, "the path must have the file's hash and its whole length");
    }
    if (offset.equals("0") && !(wanted.equals(current) && restore != null)) {
      begin(wanted);
    }
    if (!wanted.equals(current) || Long.parseLong(offset) > bytes) {
      return Response.text(NOT_UPLOADED, "an earlier piece is missing");
    }
    if (Long.parseLong(offset) == bytes && file != null && restore == null) {
      try (FileChannel out = FileChannel.open(file, StandardOpenOption.APPEND)) {
        for (var piece = request.body().asBuffer(); piece.hasRemaining(); ) {
          bytes += out.write(piece);
        }
      }
      digest.update(request.body().asBuffer());
    }
    return Response.text(200, Long.toString(bytes));
  }

  private void begin(String wanted) throws IOException {
    discard();
    if (directory == null) {
      file = Files.createTempFile(PREFIX, "");
    } else {
      try (var left = Files.newDirectoryStream(directory, PREFIX + "*")) { // by a killed run
        for (Path each : left) {
          Files.delete(each);
        }
      }
      file = Files.createTempFile(directory, PREFIX, "");
    }
    current = wanted;
  }

  private Response progress(String wanted) throws Exception {
    Path whole = file;
    if (restore == null && whole != null && wanted.equals(current) && isComplete()) {
      restore = new FutureTask<>(() -> run(whole));
      thread(restore).start();
    }
    if (restore == null || whole == null || !wanted.equals(current)) {
      return Response.text(NOT_UPLOADED, "this replica does not have that backup");
    }
    if (!restore.isDone()) {
      return Response.text(UNDER_WAY, "under way");
    }
    try {
      return Response.text(200, restore.get().replace(whole.toString(), "the backup"));
    } catch (ExecutionException e) {
      Throwable why =
          e.getCause() instanceof UncheckedIOException io ? io.getCause() : e.getCause();
      String text = why == null ? "" : why.getMessage() == null ? why.toString() : why.getMessage();
      return Response.text(REFUSED, text.replace(whole.toString(), "the backup"));
    } finally {
      discard(); // A repeat sends the file again, and the service then knows the outcome.
    }
  }

  private boolean isComplete() throws CloneNotSupportedException {
    return name((MessageDigest) digest.clone(), bytes).equals(current);
  }

  /** A file's name in the path. */
  static String name(MessageDigest ofContents, long bytes) {
    return HexFormat.of().formatHex(ofContents.digest()) + "-" + bytes;
  }

  /** Deletes the file also if the client is gone, and never asks for the outcome. */
  private String run(Path whole) throws IOException, InterruptedException {
    try {
      return restorer.restore(whole);
    } finally {
      delete(whole);
    }
  }

  private void discard() {
    if (restore != null) {
      restore.cancel(true);
    }
    if (file != null) {
      delete(file);
    }
    restore = null;
    file = null;
    current = "";
    bytes = 0;
    digest.reset();
  }

  private static void delete(Path uploaded) {
    try {
      Files.deleteIfExists(uploaded);
    } catch (IOException e) {
      LoggerFactory.getLogger(AdminServer.class).warn("cannot delete {}: {}", uploaded, "" + e);
    }
  }

  @Override
  public synchronized void close() {
    if (!disk.isShutdown()) {
      disk.execute(this::discard);
      disk.shutdown();
    }
  }
}
