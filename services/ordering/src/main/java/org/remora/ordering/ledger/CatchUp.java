package org.remora.ordering.ledger;

import static org.remora.ordering.config.Blocks.hash;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.Backoff;
import org.remora.ordering.config.Refusal;

/**
 * Fetches the blocks that a store lacks from other orderers, on a thread of its own.
 *
 * <p>A gap is filled from its upper end, where a decided block names the hash of the last missing
 * one. The headers of a span come first, and must chain up to that hash. Then each block of the
 * span must fit its header. So a source can withhold blocks, but no wrong one is ever stored, and
 * memory holds one span of hashes. The signatures are checked later, by {@link Signatures}.
 */
final class CatchUp implements Runnable {
  private static final int SPAN_MAX = 1024;

  /** A source earns this much time with each correct byte: it must send 4 MB a second. */
  static final long NANOS_PER_BYTE = 250;

  /** The blocks from {@code from} to before {@code to}, and the hash of the last one's header. */
  record Gap(long from, long to, ByteString lastHash) {}

  private final Ledgers ledgers;
  private final Ledger ledger;
  private final BlockStore store;
  private final Backoff backoff =
      new Backoff(
          TimeUnit.MILLISECONDS.toNanos(100),
          TimeUnit.SECONDS.toNanos(5),
          n -> ThreadLocalRandom.current().nextLong(n));
  private int span = SPAN_MAX;
  private int turn;
  private long timeout;
  private volatile String cause = "";

  CatchUp(Ledgers ledgers, Ledger ledger, BlockStore store) {
    this.ledgers = ledgers;
    this.ledger = ledger;
    this.store = store;
    timeout = ledgers.timeoutNanos;
  }

  /** Which blocks are being fetched, and why the last attempts failed. */
  String cause() {
    return cause;
  }

  /** Runs until no gap is left, or the thread is interrupted. */
  @Override
  public void run() {
    try {
      for (long from = 0; ; ) {
        Gap gap = gap(from);
        if (gap == null && from == 0) {
          return;
        } else if (gap == null) {
          TimeUnit.NANOSECONDS.sleep(backoff.next());
          from = 0;
        } else if (!fetchFromAny(gap)) {
          // Blocks that nobody has must not hold up the other gaps.
          from = gap.to;
        }
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      ledger.fail("fetching blocks has failed: " + e, e);
    }
  }

  /** The lowest gap from a number on. Blocks that have lost their signatures are a gap too. */
  @Nullable Gap gap(long from) throws IOException {
    while (true) {
      // The tip comes first, because the writer raises it after it has stored the blocks.
      Ledger.Tip tip = ledger.tip();
      long absent;
      long unsigned;
      long present;
      // A block that is added between these calls would give a gap without blocks.
      synchronized (store) {
        absent = store.nextAbsent(from);
        unsigned = store.nextUnsigned(from);
        present = store.nextPresent(absent);
      }
      try {
        if (unsigned < absent) {
          long to = unsigned + 1;
          while (to < Math.min(absent, unsigned + span) && store.nextUnsigned(to) == to) {
            to++;
          }
          return new Gap(unsigned, to, hash(store.head(to - 1).getHeader()));
        } else if (absent < tip.height() && tip.height() <= present) {
          return new Gap(absent, tip.height(), tip.lastHash());
        } else if (present == Ranges.NONE) {
          return null;
        }
        return new Gap(absent, present, store.head(present).getHeader().getPreviousHash());
      } catch (MissingException gapHasGrown) {
        if (ledger.hasEnded()) {
          return null;
        }
      }
    }
  }

  /** Asks one orderer after the other for the top of a gap. Returns whether one has sent it. */
  private boolean fetchFromAny(Gap gap) throws InterruptedException {
    Source.Orderers orderers = Source.Orderers.of(ledgers.credentials, List.of(ledger.config()));
    List<String> addresses = orderers.addresses();
    String missing = "fetching blocks " + gap.from + " to " + (gap.to - 1);
    if (!cause.startsWith(missing)) {
      cause = missing;
    }
    StringBuilder failures = new StringBuilder();
    boolean wasSlow = false;
    Gap top = new Gap(Math.max(gap.from, gap.to - span), gap.to, gap.lastHash);
    for (int left = addresses.size(); left > 0; left--) {
      turn %= addresses.size();
      String address = addresses.get(turn);
      try {
        fetch(orderers, address, top);
        span = Math.min(SPAN_MAX, 2 * span);
        backoff.reset();
        cause = "";
        return true;
      } catch (IOException | Refusal | TimeoutException e) {
        wasSlow |= e instanceof TimeoutException;
        failures.append("; ").append(address).append(": ").append(e.getMessage());
        ledger.warn(address, missing + " from " + address + " has failed: " + e.getMessage());
        turn++;
      }
    }
    String failed = missing + (addresses.isEmpty() ? "; the channel names no endpoint" : failures);
    if (ledger.lacksSkipped()) {
      failed += "; " + SkippedBlocks.ADVICE;
      ledger.warn("skipped", failed);
    }
    cause = failed;
    // Each orderer may have only a part of the span, or the network is slow for all.
    span = (int) Math.max(1, (top.to - top.from) / 2);
    timeout = wasSlow ? Math.min(2 * timeout, 16 * ledgers.timeoutNanos) : timeout;
    return false;
  }

  private void fetch(Source.Orderers orderers, String address, Gap gap)
      throws IOException, Refusal, TimeoutException, InterruptedException {
    boolean lacksOnlySignatures = store.has(gap.from);
    List<ByteString> hashes = new ArrayList<>();
    long deadline = System.nanoTime() + timeout;
    try (Source source = orderers.ask(address, Source.Kind.HEADERS, gap.from, gap.to - 1)) {
      for (long number = gap.from; number < gap.to; number++) {
        BlockHeader header = source.take(deadline).getHeader();
        if (number > gap.from) {
          check(number - 1, hashes.get(hashes.size() - 1), header.getPreviousHash());
        }
        hashes.add(hash(header));
      }
    }
    check(gap.to - 1, hashes.get(hashes.size() - 1), gap.lastHash);
    long left = timeout;
    try (Source source = orderers.ask(address, Source.Kind.BLOCKS, gap.from, gap.to - 1)) {
      for (ByteString decided : hashes) {
        long began = System.nanoTime();
        Block block = source.take(began + left);
        left -= System.nanoTime() - began;
        check(block.getHeader().getNumber(), hash(block.getHeader()), decided);
        ledgers.rules.checkData(block);
        left += NANOS_PER_BYTE * block.getData().getSerializedSize();
        // Nothing vouches for the metadata of block 0, so it is made anew.
        boolean isFirst = block.getHeader().getNumber() == 0;
        ledger.addFetched(isFirst ? block.toBuilder().clearMetadata().build() : block);
      }
    } finally {
      ledger.awaitWritten();
    }
    if (lacksOnlySignatures && store.nextUnsigned(gap.from) == gap.from) {
      throw new IOException("it has too few valid signatures of block " + gap.from);
    }
  }

  private void check(long number, ByteString fetched, ByteString named) throws IOException {
    if (!ledgers.rules.isDecided(fetched, named)) {
      throw new IOException("its block " + number + " is not of the decided chain");
    }
  }
}
