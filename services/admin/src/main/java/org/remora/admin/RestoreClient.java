package org.remora.admin;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.remora.admin.AdminClient.Answer;
import org.remora.admin.http.FailureText;
import org.remora.admin.signed.Succession;
import org.remora.group.Group;
import org.remora.group.config.NoteSignatures;
import org.remora.memory.disk.StateFile;
import org.remora.memory.hash.Sha256;

/** Sends a backup to {@link RestoreRoute}, and waits for its restore. */
final class RestoreClient {
  private static final long POLL_MILLIS = 100;
  private static final byte[] NO_BODY = {};

  private final AdminClient admin;
  private final Path file;
  private final LongConsumer progress;
  private final String name;

  /** By replica; empty on the crash log. */
  private final Map<Integer, Map<String, String>> headers = new HashMap<>();

  /** Reads and checks the whole file. */
  RestoreClient(AdminClient admin, Path file, LongConsumer progress) throws IOException {
    this.admin = admin;
    this.file = file;
    this.progress = progress;
    StateFile.open(file).check();
    MessageDigest digest = Sha256.create();
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
      long bytes = in.transferTo(OutputStream.nullOutputStream());
      name = RestoreRoute.name(digest, bytes);
    }
  }

  /** One replica is enough on the crash log. */
  String atAnyReplica() throws IOException, AdminException, InterruptedException {
    Answer health =
        admin.send("GET", "/health", NO_BODY, Map.of(), code -> code == 200 || code == 503);
    return at(health.replica());
  }

  /** Among liars all get the file, and f + 1 must confirm. */
  String atAllReplicas(Group group) throws IOException, AdminException, InterruptedException {
    var _ = Succession.administrator(group);
    int count = group.replicas().size();
    for (int replica = 1; replica <= count; replica++) {
      String signature = NoteSignatures.signRestore(group, RestoreRoute.signed(name, replica));
      headers.put(replica, Map.of(RestoreRoute.SIGNATURE, signature));
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      CompletionService<String> replicas = new ExecutorCompletionService<>(threads);
      for (int replica = 1; replica <= count; replica++) {
        int number = replica;
        if (!group.removed().contains(number)) {
          var unusedFuture = replicas.submit(() -> at(number));
        }
      }
      return agreed(replicas, count - group.removed().size(), Succession.faults(group));
    } finally {
      threads.shutdownNow();
    }
  }

  /** The lines of the replicas are not believed, because the first one may be a liar's. */
  private static String agreed(CompletionService<String> replicas, int count, int faults)
      throws IOException, AdminException, InterruptedException {
    List<String> refusals = new ArrayList<>();
    List<String> silences = new ArrayList<>();
    for (int done = 0; done <= faults; ) {
      try {
        var _ = replicas.take().get();
        done++;
      } catch (ExecutionException e) {
        Throwable why = e.getCause() == null ? e : e.getCause();
        (why instanceof IOException ? refusals : silences).add(String.valueOf(why.getMessage()));
      }
      if (refusals.size() > faults) {
        throw new IOException(String.join("; ", refusals));
      } else if (refusals.size() + silences.size() >= count - faults) {
        throw new AdminException("the backup is not restored yet: " + String.join("; ", silences));
      }
    }
    return "the group has restored the backup";
  }

  private String at(int replica) throws IOException, AdminException, InterruptedException {
    while (true) {
      Answer answer = call(replica, "POST", "", NO_BODY);
      if (answer.code() == 200) {
        return FailureText.line(answer.text());
      } else if (answer.code() == RestoreRoute.NOT_UPLOADED) {
        upload(replica);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private void upload(int replica) throws IOException, AdminException, InterruptedException {
    MessageDigest digest = Sha256.create();
    long sent = 0;
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
      for (byte[] piece = in.readNBytes(RestoreRoute.CHUNK_BYTES);
          piece.length > 0;
          piece = in.readNBytes(RestoreRoute.CHUNK_BYTES)) {
        if (call(replica, "PUT", "?offset=" + sent, piece).code() != 200) {
          return; // The replica has restarted.
        }
        sent += piece.length;
        progress.accept(sent);
      }
    }
    if (!RestoreRoute.name(digest, sent).equals(name)) {
      throw new IOException(file + " has changed while it was sent");
    }
  }

  private Answer call(int replica, String method, String query, byte[] body)
      throws IOException, AdminException, InterruptedException {
    Answer answer =
        admin.calls.sendTo(
            replica,
            method,
            "/restore/" + name + query,
            body,
            headers.getOrDefault(replica, Map.of()));
    if (answer.code() == 404) {
      throw new IOException("replica " + replica + " takes no backups");
    } else if (answer.code() >= 400 && answer.code() != RestoreRoute.NOT_UPLOADED) {
      throw new IOException("replica " + replica + " refuses: " + FailureText.line(answer.text()));
    }
    return answer;
  }
}
