package org.remora.verbs;

import static org.remora.verbs.MemoryHost.PENDING_MAX;
import static org.remora.verbs.MemoryHost.PROCESSES_MAX;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.FramedMemory;
import org.remora.memory.LogIdentity;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.disk.IncarnationFile;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.RegionCodec;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CardFailedException;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.Device;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a {@link MemoryHost} that runs on its event loop: it admits connections, answers
 * their messages, and revokes keys. Other threads may only use the loop, the final values, {@link
 * #counts} and {@link #failure()}.
 */
final class HostServer {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  private static final int BACKLOG = 128;

  /** Time limit for a connection to authenticate. */
  private static final long PROOF_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  final int number;

  /** The host serves processes 1 to this number. */
  private final int processes;

  /** The largest process that a region may name. */
  private final int namedMax;

  private final PeerAuthentication authentication;
  private final Tuning tuning;

  /**
   * Identifies this run of the host. A process that reconnects compares it, and so never mistakes
   * the empty registers of a restarted host for those it knew.
   */
  final long incarnation;

  private final Connections connections = Connections.open();
  private final long listening;
  private final Card card;
  private final CompletionQueue queue;
  final InetSocketAddress address;
  final EventLoop loop;

  // The fields from here on belong to the loop.
  /**
   * Generates the initial packet sequence numbers, which no other member may be able to predict.
   */
  private final SecureRandom random = new SecureRandom();

  /** The authenticated processes, by number. */
  private final @Nullable HostPeer[] peers;

  /**
   * The newest run of each process that was admitted, by number. Like the regions, it is lost when
   * the host ends; its successor is another incarnation of the memory.
   */
  private final Run[] runs;

  /** The identity of the memory's log, or only of its group; see {@link LogIdentity}. */
  private long log;

  private final LogThrottle throttle = new LogThrottle();
  private final PendingHandshakes<HostPeer> pending = new PendingHandshakes<>(PENDING_MAX);

  /** All connections, authenticated or not, by connection id and by generation. */
  private final Map<Long, HostPeer> peersById = new HashMap<>();

  private final Map<Integer, HostPeer> peersByGeneration = new HashMap<>();
  private final HostedRegions regions;
  private final Map<CompletableFuture<Void>, Boolean> untold = new HashMap<>();
  private int generations;

  /** How many bytes this JVM may lock in memory; -1 for no limit. */
  private final long lockable = Device.lockableBytes();

  /** The processes that were reported as beyond {@link #processes}. */
  private final BitSet beyond = new BitSet();

  /** Whether the regions were reported as too large for that. */
  private boolean overLimit;

  // Written on the loop, read by any thread.
  private final AtomicLong admitted = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong superseded = new AtomicLong();
  private final AtomicLong malformed = new AtomicLong();
  private final AtomicLong permissionChanges = new AtomicLong();
  private volatile @Nullable Throwable failure;

  HostServer(MemoryHost.Settings settings) throws IOException {
    tuning = settings.tuning;
    connections.use(tuning.path());
    number = settings.number;
    processes = Math.max(settings.processes, settings.growsTo);
    // A group that grows has regions with room for processes that it may never have.
    namedMax = settings.growsTo == 0 ? processes : Math.max(processes, RegionCodec.PROCESSES_MAX);
    authentication = settings.authentication();
    log = LogIdentity.ofGroup(settings.group);
    InetSocketAddress at = settings.at;
    peers = new HostPeer[processes + 1];
    runs = new Run[processes + 1];
    Arrays.fill(runs, Run.UNNUMBERED);
    long id = 0;
    CompletionQueue made = null;
    try {
      id = connections.listen(at, BACKLOG);
      address = connections.localAddress(id);
      card = connections.card(id);
      regions =
          new HostedRegions(
              card.hasAtomics(), settings.definers, settings.bytesMax, settings.regionsMax);
      made = CompletionQueue.of(card, 64 + (processes + PENDING_MAX) * 4 * Mailbox.SLOTS);
      settings.regions.forEach(region -> regions.add(region, FramedMemory.framed(region)));
      long drawn = Authentication.unique();
      if (settings.incarnationFile != null) {
        // After the other checks, so that a start that fails is not recorded.
        IncarnationFile.check(settings.incarnationFile, number, drawn);
      }
      incarnation =
          settings.firstStartFile == null
              ? drawn
              : IncarnationFile.reported(settings.firstStartFile, number, drawn);
      loop =
          new CardWaiter(
                  "remora-memory-" + number, new Serving(), connections, made, tuning.spinNanos())
              .loop;
    } catch (IOException e) {
      if (made != null) {
        made.close();
      }
      if (id != 0) {
        connections.destroy(id, null);
      }
      connections.close();
      throw e;
    }
    listening = id;
    queue = made;
  }

  void start() {
    if (lockable >= 0) {
      LOG.info(
          "the host of memory {} may lock at most {} MiB of RAM (ulimit -l). Large regions may"
              + " exceed this limit, because a region counts once for each of the up to {}"
              + " processes that access it. To raise the limit: {}",
          number,
          lockable >> 20,
          processes,
          Readiness.LOCK_MORE);
    }
    checkLimit();
    loop.start();
  }

  @Nullable Throwable failure() {
    return failure;
  }

  HostCounts counts() {
    return new HostCounts(
        admitted.get(), refused.get(), superseded.get(), malformed.get(), permissionChanges.get());
  }

  /** Defines a region of the host's own. Completes {@code told} when the processes are notified. */
  void define(Region region, Region framed, CompletableFuture<Void> told) {
    if (regions.get(region.id()) != null) {
      told.completeExceptionally(
          new RegionConflictException("region " + region.id() + " is defined already"));
      return;
    }
    untold.put(told, true);
    regions.add(region, framed);
    checkLimit();
    tellAll();
    settleUntold();
  }

  /** Lets definitions stop waiting for the processes that have not taken their messages. */
  void stopWaiting() {
    for (HostPeer peer : peers) {
      if (peer != null && peer.isAwaited()) {
        peer.keptWaiting();
      }
    }
    settleUntold();
  }

  /** See {@link MemoryHost#breakWayOf}. */
  void breakWayOf(int process) {
    HostPeer peer = peers[process];
    if (peer != null) {
      attempt(peer, peer::breakWay);
    }
  }

  /** See {@link MemoryHost#toldTo}. */
  int toldTo(int process) {
    HostPeer peer = peers[process];
    return peer == null ? 0 : peer.toldCount();
  }

  /** Notifies the connected processes of every region that changed for them. */
  private void tellAll() {
    for (HostPeer peer : peers) {
      if (peer != null) {
        attempt(peer, peer::tellWhatChanged);
      }
    }
  }

  /**
   * Warns if the kernel will not lock the regions for all processes. It counts a region once for
   * each of them, so the first ones connect, and the last ones never can.
   */
  private void checkLimit() {
    long needed = lockable < 0 || overLimit ? 0 : regions.lockedBytes(processes);
    if (needed > lockable && lockable >= 0) {
      overLimit = true;
      LOG.warn(
          "memory {} needs {} MiB of locked RAM (each region counts once for each"
              + " process that may access the region),"
              + " but may lock only"
              + " {} MiB: not all processes will connect. To raise the limit: {}",
          number,
          (needed >> 20) + 1,
          lockable >> 20,
          Readiness.LOCK_MORE);
    }
  }

  private void settleUntold() {
    if (untold.isEmpty()) {
      return;
    }
    for (HostPeer peer : peers) {
      if (peer != null && peer.isAwaited()) {
        return;
      }
    }
    untold.keySet().forEach(told -> told.complete(null));
    untold.clear();
  }

  /** Runs a step for a peer. If it fails, only that peer is dropped. */
  private void attempt(HostPeer peer, Step step) {
    try {
      step.run();
    } catch (IOException
        | BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException e) {
      if (!(e instanceof IOException)) {
        malformed.incrementAndGet();
      }
      LOG.info("memory {} drops process {}: {}", number, peer.process, e.toString());
      drop(peer);
    }
  }

  @FunctionalInterface
  private interface Step {
    void run() throws IOException;
  }

  private void drop(HostPeer peer) {
    peersById.remove(peer.id);
    peersByGeneration.remove(peer.generation);
    pending.remove(peer);
    peer.calm();
    if (peers[peer.process] == peer) {
      peers[peer.process] = null;
    }
    try {
      peer.close();
    } catch (IOException e) {
      LOG.warn("memory {}: cannot release the resources of process {}", number, peer.process, e);
    }
    settleUntold();
  }

  private void admit(ConnectionEvent request) {
    Handshake.Hello hello = Handshake.hello(request.privateData());
    if (hello == null
        || hello.memory() != number
        || hello.process() < 1
        || hello.process() > processes) {
      if (hello != null && hello.memory() == number && hello.process() > processes) {
        warnOfBeyond(hello.process());
      } else {
        LOG.info(
            "memory {} refuses a connection request that is malformed or meant for another memory",
            number);
      }
      refuse(request.id());
      return;
    }
    HostPeer peer = null;
    try {
      HostPeer unproven =
          new HostPeer(
              connections,
              card,
              queue,
              regions,
              hello,
              incarnation,
              request.id(),
              freeGeneration());
      peer = unproven;
      peersById.put(peer.id, peer);
      peersByGeneration.put(peer.generation, peer);
      HostPeer leaving = pending.admit(peer, connections.remoteAddress(peer.id).getAddress());
      if (leaving != null) {
        LOG.info(
            "memory {} has too many unauthenticated connections and drops one of them", number);
        drop(leaving);
      }
      peer.accept(loop.after(PROOF_NANOS_MAX, () -> attempt(unproven, HostServer::late)));
    } catch (IOException e) {
      LOG.warn("memory {} cannot accept the connection of process {}", number, hello.process(), e);
      if (peer == null) {
        giveBack(request.id());
      } else {
        drop(peer);
      }
    }
  }

  /** Warns once of each process that tries to connect, and is not one of {@link #processes}. */
  private void warnOfBeyond(int process) {
    if (process <= PROCESSES_MAX && !beyond.get(process)) {
      beyond.set(process);
      LOG.warn(
          "memory {} refuses process {}: the memory's host serves only processes"
              + " 1 to {}. Start the host with a larger"
              + " --processes, or with the group file that the processes use",
          number,
          process,
          processes);
    }
  }

  private static void late() throws IOException {
    throw new IOException("the peer did not authenticate in time");
  }

  private int freeGeneration() {
    // The loop ends: far fewer generations are in use than exist.
    do {
      generations = (generations + 1) & WorkId.GENERATION_MASK;
    } while (peersByGeneration.containsKey(generations));
    return generations;
  }

  /**
   * Handles the first message of a connection. A valid proof makes this the connection of its
   * process, unless it is of another log, or a newer run of it was admitted. Anything else ends it.
   */
  private void prove(HostPeer peer, ByteBuffer in) throws IOException {
    if (peer.isRefused()) {
      throw new IOException("the peer kept sending after its handshake was rejected");
    }
    Long named = Handshake.takeLog(in);
    Value proof = Handshake.take(in, Handshake.PROVE);
    Value covered = Handshake.withLog(peer.transcript(true), named);
    if (!authentication.verify(peer.process, covered, proof)) {
      refused.incrementAndGet();
      throw new IOException("the peer failed to authenticate as process " + peer.process);
    }
    boolean foreign = named != null && !admitsLog(peer.process, named);
    Long own = named == null ? null : log;
    Value transcript = Handshake.withLog(Handshake.withLog(peer.transcript(false), named), own);
    if (foreign) { // before its run can replace another
      refused.incrementAndGet();
      peer.refuseLog(authentication.prove(transcript), log);
      return;
    }
    Run newest = runs[peer.process];
    if (peer.run().compareTo(newest) < 0) {
      refused.incrementAndGet();
      LOG.info(
          "memory {} refuses process {}: a newer run of that process has already connected",
          number,
          peer.process);
      Value refusal = Authentication.refusal(transcript, newest.epoch());
      peer.refuse(newest.epoch(), authentication.prove(refusal), own);
      return;
    }
    pending.remove(peer);
    peer.calm();
    runs[peer.process] = peer.run();
    HostPeer before = peers[peer.process];
    if (before != null) {
      // A process has one connection. The old queue pairs end before the new ones begin, so every
      // access in flight on them has either taken effect or never will. The answer to OPEN tells
      // the process that this point is reached. Safety: if the old connection is of an earlier run,
      // this is the fence. An answer before it would let the earlier run write after the newer one
      // was admitted.
      drop(before);
      superseded.incrementAndGet(); // counted once the old connection has ended
    }
    peers[peer.process] = peer;
    peer.proven(authentication.prove(transcript), own);
    admitted.incrementAndGet();
  }

  /** Checks the log of a process. A memory without a log joins the first one that is named. */
  private boolean admitsLog(int process, long theirs) {
    if (!LogIdentity.admits(log, theirs)) {
      // A process without a store is refused until it has met most of its memories.
      if (!LogIdentity.admits(theirs, log) && throttle.isDue(process)) {
        LOG.warn(
            "memory {} refuses process {}: it belongs to {}, but the memory to {}",
            number,
            process,
            LogIdentity.describe(theirs),
            LogIdentity.describe(log));
      }
      return false;
    }
    if (theirs != log && LogIdentity.isLog(theirs)) {
      log = theirs;
      LOG.info("memory {} now belongs to {}", number, LogIdentity.describe(log));
    }
    return true;
  }

  /** Refuses a connection request. If the sender has already left, the host goes on. */
  private void refuse(long id) {
    refused.incrementAndGet();
    try {
      connections.reject(id, Handshake.refused(number, processes));
    } catch (IOException e) {
      LOG.debug("memory {}: cannot reject a connection request", number, e);
    }
    giveBack(id);
  }

  private void giveBack(long id) {
    try {
      connections.destroy(id, null);
    } catch (IOException e) {
      LOG.warn("memory {}: cannot free the resources of an RDMA connection request", number, e);
    }
  }

  private void message(HostPeer peer, ByteBuffer in) throws IOException {
    if (!peer.isProven()) {
      prove(peer, in);
      return;
    }
    switch (in.get()) {
      case HostMessages.OPEN -> {
        int pairNumber = in.getInt();
        int sequence = in.getInt();
        peer.open(pairNumber, sequence, random.nextInt(1 << 24), tuning.path().timeout());
      }
      case HostMessages.LOG -> {
        var unused = admitsLog(peer.process, in.getLong()); // if not, the process disconnects
        peer.name(log);
      }
      case HostMessages.ASK -> {
        int ticket = in.getInt();
        peer.tell(HostMessages.TELL, ticket, in.getInt(), true);
      }
      case HostMessages.KEYS -> {
        int ticket = in.getInt();
        int region = in.getInt();
        peer.grantKeys(region, in.getLong());
        peer.tell(HostMessages.TELL, ticket, region, true);
      }
      case HostMessages.WISH -> {
        int ticket = in.getInt();
        int region = in.getInt();
        boolean counted = wish(peer.process, region, in.getLong());
        if (peers[peer.process] == peer) {
          peer.tell(HostMessages.CHANGED, ticket, region, counted);
        }
      }
      case HostMessages.CHANGE -> {
        int ticket = in.getInt();
        int region = in.getInt();
        boolean changed =
            change(peer.process, region, HostMessages.takePermission(in, PROCESSES_MAX));
        if (peers[peer.process] == peer) {
          peer.tell(HostMessages.CHANGED, ticket, region, changed);
        }
      }
      case HostMessages.DEFINE -> {
        int region = in.getInt();
        Region described = HostMessages.takeRegion(in, PROCESSES_MAX);
        if (described.id() != region) {
          throw new IllegalArgumentException(
              "the request to define a region contains two different region numbers");
        }
        int before = regions.numbers().size();
        byte how =
            HostedRegions.isForMore(described, namedMax)
                ? HostMessages.TOO_FEW
                : regions.defineFor(peer.process, described);
        if (how != HostMessages.DONE) {
          LOG.warn(
              "memory {} (serving processes 1 to {}) refuses to define region {} for process {}: {}",
              number,
              processes,
              region,
              peer.process,
              HostMessages.refusal(how) + regions.difference(described));
        }
        if (regions.numbers().size() > before) {
          checkLimit();
          tellAll();
        }
        if (peers[peer.process] == peer) {
          peer.defined(region, how);
        }
      }
      default -> throw new IllegalArgumentException("the process sent an unknown kind of message");
    }
  }

  private boolean change(int process, int id, Permission asked) {
    HostedRegions.Hosted region = regions.get(id);
    if (region == null || !region.region.legalChange().isLegal(process, region.permission, asked)) {
      return false;
    }
    permissionChanges.incrementAndGet();
    Permission before = region.permission;
    region.permission = asked;
    // Safety: a revoked right must not outlive the acknowledgement. So first the old key of every
    // process whose rights change becomes invalid, and the accesses in flight under it end.
    for (HostPeer peer : peers) {
      if (peer != null
          && HostedRegions.rights(before, peer.process) != region.rights(peer.process)) {
        attempt(peer, () -> peer.revoke(id));
      }
    }
    return true;
  }

  /** Records a wish for an epoch; false if the region has no fence for that process. */
  private boolean wish(int process, int id, long epoch) {
    HostedRegions.Hosted region = regions.get(id);
    if (region == null || !region.isFenced()) {
      return false;
    }
    long before = region.epoch();
    boolean counted = regions.fences.wish(process, id, epoch).isPresent();
    if (region.epoch() != before) {
      permissionChanges.incrementAndGet();
      // Safety: all keys of the old epoch end before any process learns of the new one. Otherwise a
      // write of the old epoch could land after a read of the new one.
      for (HostPeer peer : peers) {
        if (peer != null) {
          attempt(peer, () -> peer.revoke(id));
        }
      }
    }
    return counted;
  }

  private final class Serving implements CardWaiter.Service {
    @Override
    public void failed(Throwable bug) {
      failure = bug;
      if (bug instanceof CardFailedException) {
        LOG.error(
            "memory {} stops after a fatal error, and processes will see it as crashed: {}",
            number,
            bug.getMessage());
      } else {
        LOG.error(
            "memory {} stops after an unexpected exception, and processes will see it as crashed",
            number,
            bug);
      }
    }

    @Override
    public void event(ConnectionEvent event) {
      switch (event.type()) {
        case CONNECT_REQUEST -> admit(event);
        case DISCONNECTED, CONNECT_ERROR, UNREACHABLE, REJECTED, DEVICE_REMOVAL -> {
          HostPeer peer = peersById.get(event.id());
          if (peer != null) {
            drop(peer);
          }
        }
        default -> {
          // The other events need no action.
        }
      }
    }

    @Override
    public void completed(long work, int status, int bytes) {
      HostPeer peer = peersByGeneration.get(WorkId.generation(work));
      if (peer == null) {
        return;
      }
      attempt(
          peer,
          () -> {
            if (status != CompletionQueue.SUCCESS) {
              throw new IOException("the connection broke with completion status " + status);
            }
            int slot = WorkId.index(work);
            if (WorkId.kind(work) == WorkId.SENT) {
              peer.sent(slot);
              settleUntold();
            } else {
              message(peer, peer.mailbox.received(slot, bytes));
              // The message may have ended this connection.
              if (peersByGeneration.get(peer.generation) == peer) {
                peer.mailbox.release(slot);
              }
            }
          });
    }

    @Override
    public void flush() {
      // Messages are posted at once, so nothing is left to post here.
    }

    @Override
    public void ended() {
      for (HostPeer peer : new ArrayList<>(peersById.values())) {
        try {
          drop(peer);
        } catch (IllegalStateException e) {
          // A card that has failed may refuse even this. The others still have to be ended.
          LOG.error(
              "memory {}: cannot drop a connection during shutdown: {}", number, e.toString());
        }
      }
      untold.keySet().forEach(told -> told.complete(null));
      try {
        connections.destroy(listening, null);
        connections.close();
        queue.close();
      } catch (IOException e) {
        LOG.warn("memory {}: cannot release all resources", number, e);
      }
    }
  }
}
