package org.remora.ordering.ledger;

import static org.remora.ordering.config.Blocks.hash;
import static org.remora.ordering.config.Blocks.isConfig;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockMetadata;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.IoErrors;
import org.remora.memory.remote.LogThrottle;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.ledger.LedgerStatus.State;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blocks of one channel at this orderer. It takes decided blocks, and shows them once they are
 * on the disk with enough signatures. It fetches missing and damaged blocks by itself.
 *
 * <p>Thread-safe. No public method touches the disk, so the log's event loop may call them. One
 * task at a time, the <em>writer</em>, does the work on a thread of {@link Ledgers}.
 */
public final class Ledger {
  /** The gRPC request header by which an orderer asks Deliver for blocks that are not shown yet. */
  public static final String VIEW_HEADER = "remora-view";

  /** All block numbers are below this. A ledger fails if it gets a higher one. */
  public static final long NUMBER_LIMIT = 1L << 36;

  static final String SIGNED_VIEW = "signed";
  static final String STORED_VIEW = "stored";

  private static final Logger LOG = LoggerFactory.getLogger(Ledger.class);

  /** A number of decided blocks, and the hash of the last one's header. */
  record Tip(long height, ByteString lastHash) {}

  /** The open files, and the parts that work on them. */
  private record Parts(
      BlockStore store, Signatures signatures, SignatureExchange exchange, CatchUp catchUp) {}

  private final Ledgers ledgers;
  private final ChannelKey key;
  private final BlockQueue queue;
  private final SkippedBlocks skipped;
  private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
  private final LogThrottle throttle = new LogThrottle();
  private final View shown = new View();
  private final View signed = new View();
  private final View stored = new View();
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();

  // Guarded by this.
  private Tip tip = new Tip(0, ByteString.EMPTY);
  private @Nullable ChannelConfig config;
  private long appliedHeight;
  private boolean isWorking;
  private boolean hasNews;
  private long stepBegan;

  private volatile @Nullable Parts parts;
  private volatile @Nullable LedgerStatus end;
  private volatile LedgerStatus status = new LedgerStatus(State.ONBOARDING, 0, "");
  private volatile boolean isClosing;
  private volatile String diskProblem = "";
  private volatile String damage = "";
  private volatile String delay = "";
  private volatile String stall = "";
  private volatile boolean lacksOnlySignatures;

  // Only the writer uses these.
  private @Nullable Future<?> fetching;
  private @Nullable Tip compared;
  private boolean mustRollBack;
  private long unrepairable = -1;
  private long retryAt = System.nanoTime();
  private long waitingSince = System.nanoTime();
  private long reportedHeights;
  private boolean wasBehind;
  private long behindSince;

  Ledger(Ledgers ledgers, ChannelKey key, boolean isStopped) {
    this.ledgers = ledgers;
    this.key = key;
    queue = new BlockQueue(ledgers.backlog);
    skipped = new SkippedBlocks(key.id());
    if (isStopped) {
      end = new LedgerStatus(State.REMOVED, 0, Ledgers.STOPPED);
      closed.complete(null);
    }
  }

  /**
   * Hands over a decided block. One that is stored already is compared, and the ledger fails if it
   * differs. Missing blocks below it are fetched.
   *
   * <p>If the blocks that wait for the disk fill their share of the heap, this method waits for the
   * disk; {@link #isBacklogged} warns long before. If the disk is full or fails, the block is
   * dropped instead, and fetched later.
   *
   * @param block header and data. The block of a join also has its metadata
   * @param newest the channel's configuration after this block
   */
  public void append(Block block, ChannelConfig newest) {
    long number = block.getHeader().getNumber();
    boolean fits = end == null && ledgers.awaitMemory();
    synchronized (this) {
      if (accept(number, newest) && fits) {
        queue.add(block);
      } else {
        queue.drop(number);
        raise(new Tip(number + 1, hash(block.getHeader())));
      }
    }
    wake();
  }

  /**
   * Reports blocks that a snapshot has skipped. Missing ones are fetched.
   *
   * @param height the number of decided blocks, at least 1
   * @param lastHash the hash of the last one's header
   * @param newest the channel's configuration after it
   */
  public void reach(long height, ByteString lastHash, ChannelConfig newest) {
    synchronized (this) {
      if (accept(height - 1, newest)) {
        raise(new Tip(height, lastHash));
      }
    }
    wake();
  }

  /**
   * Precedes a {@link #reach} whose skipped blocks count for {@link #lacksSkipped}. Earlier gaps do
   * not count, because the log has not waited for them, and perhaps no orderer can fill them.
   */
  public synchronized void requireUpTo(long height) {
    skipped.add(appliedHeight, height);
  }

  /** Whether a {@linkplain #requireUpTo required} block is not forced to the disk yet. */
  public boolean lacksSkipped() {
    return !skipped.isEmpty();
  }

  private synchronized boolean accept(long number, ChannelConfig newest) {
    config = newest;
    appliedHeight = number + 1;
    if (number < 0 || number >= NUMBER_LIMIT) {
      fail("block number " + Long.toUnsignedString(number) + " is too high", null);
    }
    return end == null;
  }

  private synchronized void raise(Tip higher) {
    tip = higher.height >= tip.height ? higher : tip;
  }

  /**
   * The blocks for a Deliver request.
   *
   * @param view the request's {@link #VIEW_HEADER}. Without it, or with an unknown value, these are
   *     the shown blocks. With {@code signed} they include those that have only this orderer's
   *     signature, and with {@code stored} all decided blocks on the disk
   */
  public Blocks blocks(@Nullable String view) {
    return SIGNED_VIEW.equals(view) ? signed : STORED_VIEW.equals(view) ? stored : shown;
  }

  /** The state, as of the writer's last step. The cause also names a disk that hangs since. */
  public LedgerStatus status() {
    LedgerStatus last = status;
    String slow = slowDisk();
    if (!slow.isEmpty()) {
      String cause = last.cause().isEmpty() ? slow : slow + "; " + last.cause();
      last = new LedgerStatus(last.state(), last.height(), cause);
    }
    return Objects.requireNonNullElse(end, last);
  }

  /** Why no envelope of this channel should be accepted now; empty if all may. */
  public Optional<String> refusal() {
    LedgerStatus now = status();
    // An update of the endpoints or of the readers may be the only way to get the signatures.
    boolean takesUpdates = now.state() == State.ONBOARDING && lacksOnlySignatures;
    if (now.state() != State.ACTIVE && !now.cause().isEmpty() && !takesUpdates) {
      return Optional.of("channel " + key.name() + " is not active here: " + now.cause());
    }
    return ledgers.refusal().or(() -> Optional.of(diskProblem).filter(text -> !text.isEmpty()));
  }

  /** Why the next block has waited 10 s for its signatures; empty if none has. */
  public String stall() {
    return stall;
  }

  /**
   * Why a reader should wait for the next block at another orderer: this one cannot write, or has
   * shown none of its decided blocks for 10 s. Empty otherwise.
   */
  public String delay() {
    String slow = slowDisk();
    return slow.isEmpty() ? delay : slow;
  }

  private String slowDisk() {
    return isBehind() && isWriterStuck() ? "the disk of " + directory() + " is too slow" : "";
  }

  /** A writer that waits for the disk cannot report that itself. */
  private synchronized boolean isWriterStuck() {
    return isWorking && ledgers.clock.advance(System.nanoTime()) - stepBegan > ledgers.timeoutNanos;
  }

  /** Whether a block that it was given is not shown yet. */
  public boolean isBehind() {
    return !queue.isEmpty() || shown.height < stored.height;
  }

  /** Whether so many blocks wait for the disk that envelopes should wait too. */
  public boolean isBacklogged() {
    return ledgers.isBacklogged();
  }

  /**
   * Calls a listener after each change of a height or of the status. It runs on the writer's
   * thread, so it must be short.
   *
   * @return removes the listener
   */
  public Runnable watch(Runnable listener) {
    watchers.add(listener);
    return () -> watchers.remove(listener);
  }

  /** Completes when all blocks that were appended so far are on the disk. */
  CompletableFuture<@Nullable Void> durable() {
    return queue.durable();
  }

  /**
   * Stops for good, and closes the files.
   *
   * @param failure fails the futures of {@link #durable}; null completes them
   */
  CompletableFuture<@Nullable Void> close(String cause, @Nullable IOException failure) {
    synchronized (this) {
      end = new LedgerStatus(State.REMOVED, shown.height, cause);
      isClosing = true;
    }
    queue.release(failure);
    wake();
    return closed;
  }

  /** Stops serving and writing. The log keeps its entries, since {@link #durable} now waits. */
  void fail(String cause, @Nullable Throwable bug) {
    synchronized (this) {
      if (end != null) {
        return;
      }
      end = new LedgerStatus(State.FAILED, shown.height, cause);
    }
    LOG.error("channel {} has failed at this orderer: {}", key.name(), cause, bug);
    wake();
  }

  static UnusableException contradiction(long number) {
    return new UnusableException(
        ("block %s on the disk is not the one that the log has decided. The files are of another"
                + " history and are unchanged: move the channel's directory to a safe place")
            .formatted(number));
  }

  void warn(Object subject, String text) {
    if (throttle.isDue(subject)) {
      LOG.warn("channel {}: {}", key.name(), text);
    }
  }

  boolean hasEnded() {
    return end != null;
  }

  synchronized Tip tip() {
    return tip;
  }

  synchronized ChannelConfig config() {
    return Objects.requireNonNull(config);
  }

  /** Queues a verified block. Waits while the writer is behind, or the disk is nearly full. */
  void addFetched(Block block) throws InterruptedException {
    while (ledgers.isNearlyFull()) {
      Thread.sleep(Ledgers.TICK_MILLIS);
    }
    queue.awaitRoom();
    queue.add(block);
    wake();
  }

  void awaitWritten() throws InterruptedException {
    queue.awaitWritten();
  }

  String diskProblem() {
    return diskProblem;
  }

  /** Makes the writer take another step. */
  synchronized void wake() {
    hasNews = true;
    if (!isWorking && !closed.isDone()) {
      isWorking = true;
      stepBegan = ledgers.clock.advance(System.nanoTime());
      ledgers.threads.execute(this::work);
    }
  }

  /** Wakes the writer if it waits for something that reports no change. */
  void tick() {
    LedgerStatus now = status;
    if (end == null
        && (now.state() != State.ACTIVE
            || !now.cause().isEmpty()
            || signed.height > now.height())) {
      wake();
    }
  }

  /** Wakes the writer if the file of blocks is lost. It waits for the disk. */
  void checkFile() throws IOException {
    Parts open = parts;
    if (end == null && open != null && !open.store.loss().isEmpty()) {
      wake();
    }
  }

  private synchronized boolean takeNews() {
    isWorking = hasNews && !closed.isDone();
    hasNews = false;
    stepBegan = ledgers.clock.advance(System.nanoTime());
    return isWorking;
  }

  private void work() {
    while (takeNews()) {
      ledgers.noteWork();
      try {
        if (end == null) {
          step();
        } else {
          shutDown();
        }
      } catch (UnusableException e) {
        fail(directory() + ": " + e.getMessage(), null);
      } catch (IOException | RuntimeException | Error e) {
        fail("an internal error: " + e, e);
      }
    }
  }

  private Path directory() {
    return ledgers.directory.resolve(key.directory());
  }

  private void step() throws IOException {
    if (System.nanoTime() - retryAt >= 0) {
      try {
        write(open());
      } catch (UnusableException e) {
        throw e;
      } catch (IOException e) {
        mustRollBack = true;
        retryAt = System.nanoTime() + ledgers.timeoutNanos / 10;
        diskProblem = "cannot write to " + directory() + ": " + IoErrors.reason(e);
        warn("write", diskProblem + ". Trying again");
        try {
          // At once: a restart would take the records of a failed force for written.
          rollBack();
        } catch (IOException again) {
          warn("cut", "cannot cut off the failed write either: " + IoErrors.reason(again));
        }
      }
    }
    report();
  }

  private void rollBack() throws IOException {
    Parts open = parts;
    if (mustRollBack && open != null) {
      open.exchange.close();
      open.store.rollBack();
      // Signing resumes at the store's signed height, which the rollback may have lowered.
      open.signatures.restart();
    }
    mustRollBack = false;
  }

  private Parts open() throws IOException {
    Parts open = parts;
    if (open == null) {
      BlockStore store = BlockStore.open(directory(), key.owner(ledgers.log), this::damaged);
      Signatures signatures = new Signatures(ledgers, store);
      open =
          new Parts(
              store,
              signatures,
              new SignatureExchange(ledgers, signatures, this::wake),
              new CatchUp(ledgers, this, store));
      parts = open;
    }
    return open;
  }

  private void damaged(String finding) {
    damage = finding;
    warn(finding, finding + ". The bytes stay in place, and lost blocks are fetched again");
    wake();
  }

  /** Stores and signs what there is, and announces it after one force. */
  private void write(Parts open) throws IOException {
    BlockStore store = open.store;
    rollBack();
    String loss = store.loss();
    if (!loss.isEmpty()) {
      diskProblem = loss; // A large file takes long to copy.
      report();
      store.repair();
    }
    Tip decided = tip();
    if (!decided.equals(compared) && decided.height > 0) {
      compare(store, decided.height - 1, decided.lastHash);
      compared = decided;
    }
    if (shown.height < store.signedHeight()) {
      // A start serves its blocks even if it cannot write.
      announce(open, 0);
    }
    if (ledgers.isFull()) {
      diskProblem = ledgers.fullDisk();
      return;
    }
    List<Block> batch = queue.batch();
    for (Block block : batch) {
      keep(open, block);
    }
    repairSignatures(open);
    if (!open.signatures.isWaiting()) {
      waitingSince = System.nanoTime();
    }
    boolean hasMore = open.signatures.sign();
    open.exchange.collect();
    hasMore &= open.signatures.complete();
    ledgers.rules.forceBeforeAnnouncing(store);
    hasMore |= skipped.removeStored(store);
    if (!batch.isEmpty()) {
      Block last = batch.get(batch.size() - 1);
      raise(new Tip(last.getHeader().getNumber() + 1, hash(last.getHeader())));
    }
    announce(open, batch.size());
    if (store.needsCheckpoint()) {
      report();
      store.checkpoint();
    }
    diskProblem = "";
    if (hasMore || !queue.isEmpty()) {
      wake();
    }
    if (tip().height > 0) {
      exchangeSignatures(open);
      if ((fetching == null || fetching.isDone()) && open.catchUp.gap(0) != null) {
        fetching = ledgers.threads.submit(open.catchUp);
      }
    }
  }

  private void keep(Parts open, Block block) throws IOException {
    long number = block.getHeader().getNumber();
    if (!compare(open.store, number, hash(block.getHeader()))) {
      if (number > 0) {
        compare(open.store, number - 1, block.getHeader().getPreviousHash());
      }
      open.store.add(block, isConfig(block));
    }
    if (open.store.nextUnsigned(number) == number) {
      try {
        open.signatures.repair(number, block.getMetadata());
      } catch (MissingException lowerBlockFirst) {
        unrepairable = -1;
      }
    }
  }

  /** Returns whether a block is stored. It must have this hash then. */
  private boolean compare(BlockStore store, long number, ByteString decided) throws IOException {
    try {
      if (store.has(number)
          && !ledgers.rules.isSameBlock(hash(store.head(number).getHeader()), decided)) {
        throw contradiction(number);
      }
      return store.has(number);
    } catch (MissingException damaged) {
      return false;
    }
  }

  /** Replaces damaged signatures where that needs no other orderer. */
  private void repairSignatures(Parts open) throws IOException {
    long number;
    try {
      while ((number = open.store.nextUnsigned(0)) != unrepairable && open.store.has(number)) {
        if (!open.signatures.repair(number, BlockMetadata.getDefaultInstance())) {
          unrepairable = number;
        }
      }
    } catch (MissingException lowerBlockFirst) {
      unrepairable = -1;
    }
  }

  /** Publishes the heights and the durability of all that is stored, which must be forced. */
  private void announce(Parts open, int blocks) {
    if (open.store.signedHeight() > shown.height || !open.signatures.isWaiting()) {
      waitingSince = System.nanoTime();
      stall = "";
    }
    stored.height = Math.max(stored.height, open.store.height());
    signed.height = Math.max(signed.height, open.signatures.height());
    shown.height = open.store.signedHeight();
    report();
    queue.written(blocks, open.store);
  }

  private void exchangeSignatures(Parts open) throws IOException {
    if (!open.signatures.isWaiting()) {
      return;
    }
    if (System.nanoTime() - waitingSince > ledgers.timeoutNanos) {
      // A connection may have died silently, or a certificate may have been replaced.
      waitingSince = System.nanoTime();
      stall = open.signatures.shortfall() + open.exchange.problems();
      warn("signatures", stall);
      open.exchange.close();
      open.signatures.restart();
      open.signatures.sign();
      wake();
    }
    open.exchange.connect(config(), shown.height);
  }

  /** Makes the status, and calls the watchers if anything has changed. */
  private void report() {
    Parts open = parts;
    State state = State.ONBOARDING;
    String cause = diskProblem;
    long decided = Math.max(stored.height, tip().height);
    if (open != null) {
      boolean hasGap = open.store.nextAbsent(shown.height) < decided;
      boolean hasLost =
          open.store.nextAbsent(0) < shown.height || open.store.nextUnsigned(0) != Ranges.NONE;
      // The history of a join is complete only when its signatures are checked.
      boolean isChecking = status.state() == State.ONBOARDING && signed.height < decided;
      state = hasGap || isChecking || decided == 0 ? State.ONBOARDING : State.ACTIVE;
      List<String> causes =
          new ArrayList<>(List.of(diskProblem, stall, open.signatures.unreadable()));
      if (hasGap || hasLost) {
        String fetch = open.catchUp.cause();
        causes.add(hasLost ? damage : "");
        causes.add(fetch.isEmpty() ? "fetching missing blocks" : fetch);
        causes.add(queue.hasDropped() ? "if no orderer has them, a restart replays them" : "");
      }
      causes.removeIf(String::isEmpty);
      lacksOnlySignatures = causes.equals(List.of(stall));
      Instant expiry = ledgers.credentials.signer().get().notAfter();
      if (!causes.isEmpty() && Instant.now().isAfter(expiry)) {
        // The other orderers refuse its requests then, and their answer has no cause.
        causes.add(0, "this orderer's signing certificate expired at " + expiry);
      }
      cause = String.join("; ", causes);
    }
    if (!wasBehind || shown.height > status.height()) {
      behindSince = ledgers.clock.advance(System.nanoTime());
    }
    wasBehind = shown.height < decided;
    boolean isLate =
        wasBehind && ledgers.clock.advance(System.nanoTime()) - behindSince > ledgers.timeoutNanos;
    delay = isLate || !diskProblem.isEmpty() ? cause : "";
    LedgerStatus now = new LedgerStatus(state, shown.height, cause);
    long heights = signed.height + stored.height;
    if (!now.equals(status) || heights != reportedHeights) {
      status = now;
      reportedHeights = heights;
      watchers.forEach(Runnable::run);
    }
  }

  private void shutDown() {
    boolean isLast = isClosing;
    boolean isKept = Ledgers.STOPPED.equals(status().cause());
    queue.discard();
    if (fetching != null) {
      fetching.cancel(true);
    }
    Parts open = parts;
    parts = null;
    try {
      if (open != null) {
        open.exchange.close();
        try (BlockStore store = open.store) {
          if (isKept) {
            store.repair(); // Closing frees the contents of a deleted file.
          }
        }
      }
    } catch (IOException e) {
      LOG.warn("cannot close the files in {}: {}", directory(), IoErrors.reason(e));
    } finally {
      if (isLast) {
        closed.complete(null);
      }
    }
    watchers.forEach(Runnable::run);
  }

  private final class View implements Blocks {
    volatile long height;

    @Override
    public long height() {
      return height;
    }

    @Override
    public ByteString read(long number, boolean headerOnly) throws IOException {
      Parts open = parts;
      if (open == null || end != null || number < 0 || number >= height) {
        throw new IOException(
            "block %s of channel %s is not available here. %s"
                .formatted(number, key.name(), status().cause())
                .strip());
      }
      RecordFile.Entry entry = open.store.block(number, !headerOnly);
      if (headerOnly && entry.kind() == RecordFile.CONFIG && this == shown) {
        entry = open.store.block(number, true);
      }
      Block head = Block.parseFrom(entry.head());
      // The writer adds the signatures to the store before it forgets its own.
      BlockMetadata own = this == shown ? null : open.signatures.own(number);
      ByteString metadata;
      if (this == stored
          && (number >= shown.height
              || (own == null && open.store.nextUnsigned(number) == number))) {
        // Catch-up needs no signatures, and its orderer may be the one that can replace lost ones.
        metadata = head.toBuilder().clearHeader().build().toByteString();
      } else if (own != null) {
        metadata = Block.newBuilder().setMetadata(own).build().toByteString();
      } else {
        metadata = open.store.signatures(number);
      }
      return head.toBuilder()
          .clearMetadata()
          .build()
          .toByteString()
          .concat(entry.body())
          .concat(metadata);
    }
  }
}
