package org.remora.admin;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.admin.http.Daemons;
import org.remora.admin.http.FailureText;
import org.remora.memory.ProcessSet;

/**
 * Downloads the same bytes from all 2f + 1 replicas at once, and writes each block to a file when f
 * + 1 of them have sent it. One of those is correct, and all correct replicas send the same bytes.
 * So Byzantine replicas cannot change, shorten, lengthen or delay the file. One block of each
 * replica is in memory at a time.
 */
final class AgreedDownload {
  /** The range of entries by which a repeated backup of a Byzantine group aims ahead of the log. */
  private static final long AHEAD_MIN = 8;

  private static final long AHEAD_MAX = 1 << 15;

  /** The first wait for the other replicas, once one has refused such a backup. */
  private static final long REFUSED_NANOS = 1_000_000_000;

  private static final int BLOCK_BYTES = 64 * 1024;
  private static final int REFUSAL_BYTES_MAX = 512;

  private final Map<Integer, CompletableFuture<HttpResponse<InputStream>>> answers;
  private final int needed;

  /** By replica, what it has sent for the current block. A short block is the last one. */
  private final Map<Integer, byte[]> offers = new HashMap<>();

  /** By replica, why it sends no more. */
  private final Map<Integer, String> ended = new TreeMap<>();

  /** How many replicas have answered 503, as during another backup, or could not be reached. */
  private final AtomicInteger busy = new AtomicInteger();

  private long block;
  private boolean over;

  /** Takes over the answers, by replica. */
  AgreedDownload(Map<Integer, CompletableFuture<HttpResponse<InputStream>>> answers) {
    this.answers = answers;
    needed = (answers.size() - 1) / 2 + 1;
  }

  /**
   * Writes the file, and ends all connections.
   *
   * @param patienceNanos the longest wait for a block
   * @param refusedNanos the longest wait for the first block once a replica has failed. The others
   *     may then be too few, if one of them is silent
   * @return false if a block did not get enough votes; see {@link #why}
   * @throws IOException if the file cannot be written
   */
  boolean writeTo(FileChannel file, LongConsumer progress, long patienceNanos, long refusedNanos)
      throws IOException, InterruptedException {
    try {
      for (int replica : answers.keySet()) {
        Daemons.thread("remora-backup-" + replica, () -> read(replica)).start();
      }
      while (true) {
        byte[] agreed = next(patienceNanos, refusedNanos);
        if (agreed == null) {
          return false;
        }
        for (ByteBuffer left = ByteBuffer.wrap(agreed); left.hasRemaining(); ) {
          file.write(left);
        }
        progress.accept(file.position());
        if (agreed.length < BLOCK_BYTES) {
          return true;
        }
      }
    } finally {
      end();
    }
  }

  private synchronized byte @Nullable [] next(long patienceNanos, long refusedNanos)
      throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      long most = 0;
      for (byte[] offer : List.copyOf(offers.values())) {
        long votes = offers.values().stream().filter(other -> Arrays.equals(offer, other)).count();
        if (votes >= needed) {
          offers.clear();
          block++;
          notifyAll();
          return offer;
        }
        most = Math.max(most, votes);
      }
      long limit = block == 0 && !ended.isEmpty() ? refusedNanos : patienceNanos;
      long left = limit - (System.nanoTime() - start);
      if (left <= 0 || most + answers.size() - offers.size() - ended.size() < needed) {
        return null;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  private void read(int replica) {
    String why;
    try {
      HttpResponse<InputStream> answer = Objects.requireNonNull(answers.get(replica)).get();
      if (answer.statusCode() == 503) {
        busy.incrementAndGet();
      }
      why = answer.statusCode() == 200 ? offerAll(replica, answer.body()) : refusal(answer.body());
    } catch (IOException | ExecutionException | InterruptedException | RuntimeException e) {
      if (e instanceof ExecutionException && !isOver()) {
        busy.incrementAndGet();
      }
      why = AdminClient.reason(e);
    }
    ended(replica, why);
  }

  private synchronized boolean isOver() {
    return over;
  }

  private static String refusal(InputStream body) throws IOException {
    return FailureText.line(new String(body.readNBytes(REFUSAL_BYTES_MAX), StandardCharsets.UTF_8));
  }

  private String offerAll(int replica, InputStream body) throws IOException, InterruptedException {
    for (long number = 0; ; number++) {
      byte[] bytes = body.readNBytes(BLOCK_BYTES);
      if (!offer(replica, number, bytes) || bytes.length < BLOCK_BYTES) {
        return "its backup ends too early";
      }
    }
  }

  /** Waits until the block is written; false if the download is over. */
  private synchronized boolean offer(int replica, long number, byte[] bytes)
      throws InterruptedException {
    if (number == block && !over) {
      offers.put(replica, bytes);
      notifyAll();
    }
    while (number >= block && !over) {
      wait();
    }
    return !over;
  }

  private synchronized void ended(int replica, String why) {
    if (!over) {
      ended.put(replica, why);
      notifyAll();
    }
  }

  /** What each replica did at the block that got too few votes. */
  synchronized String why() {
    List<String> all = new ArrayList<>();
    for (int replica : answers.keySet()) {
      String otherwise = offers.containsKey(replica) ? "too few confirm its backup" : "no answer";
      all.add("replica " + replica + ": " + ended.getOrDefault(replica, otherwise));
    }
    return String.join("; ", all);
  }

  private void end() throws IOException {
    synchronized (this) {
      over = true;
      notifyAll();
    }
    for (CompletableFuture<HttpResponse<InputStream>> answer : answers.values()) {
      answer.cancel(true);
      if (answer.isDone() && !answer.isCompletedExceptionally()) {
        answer.join().body().close(); // also frees a reader that waits for bytes
      }
    }
  }

  /**
   * Asks all replicas for the state after one entry. A correct replica refuses an entry that lacks
   * an answered command, so the choice of the entry affects only progress. Each attempt aims
   * further ahead, because a busy log may pass the entry before the requests arrive.
   */
  static void backup(AdminClient client, FileChannel out, LongConsumer progress)
      throws IOException, AdminException, InterruptedException {
    Duration patience = client.patience;
    long end = System.nanoTime() + patience.toNanos();
    ProcessSet removed = client.ports().removed();
    int[] replicas = client.ports().replicas().stream().toArray();
    long most = 0;
    long ahead = 0;
    long before = -1;
    for (long refusedNanos = REFUSED_NANOS; ; refusedNanos *= 2) {
      String why = "too few replicas answer: all of them could be Byzantine";
      Optional<Confirmed> confirmed = Confirmed.by(client.statuses(), removed);
      if (confirmed.isPresent()) {
        long applied = confirmed.get().applied();
        if (before >= 0) {
          ahead = Math.min(Math.max(2 * ahead + AHEAD_MIN, 2 * (applied - before)), AHEAD_MAX);
        }
        before = applied;
        Map<Integer, CompletableFuture<HttpResponse<InputStream>>> answers = new TreeMap<>();
        for (int replica : replicas) {
          answers.put(replica, client.calls.stream(replica, "/backup?entry=" + (applied + ahead)));
        }
        AgreedDownload download = new AgreedDownload(answers);
        refusedNanos = Math.min(refusedNanos, patience.toNanos());
        if (download.writeTo(out.truncate(0), progress, patience.toNanos(), refusedNanos)) {
          return;
        }
        why = download.why();
        if (download.busy.get() >= download.needed) {
          // The entry was not the cause. Aiming further would cost empty entries, and their
          // checkpoints.
          before = -1;
        }
        if (out.size() > most) {
          most = out.size();
          end = System.nanoTime() + patience.toNanos();
        }
      } else {
        refusedNanos = REFUSED_NANOS;
      }
      if (System.nanoTime() - end > 0) {
        throw new AdminException(
            "no backup that f + 1 replicas agree on in " + patience.toSeconds() + " s; " + why);
      }
      TimeUnit.MILLISECONDS.sleep(AdminClient.PAUSE_MILLIS);
    }
  }
}
