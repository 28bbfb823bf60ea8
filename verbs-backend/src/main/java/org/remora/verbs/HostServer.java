package org.remora.verbs;

import static org.remora.verbs.MemoryHost.PENDING_MAX;
import static org.remora.verbs.MemoryHost.PROCESSES_MAX;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.files.IncarnationFile;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.platform.PortBudget;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RegionCodec;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.verbs.access.Registrations;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CardFailedException;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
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

  /** A host has room for so many of its processes, even if it expects fewer. */
  private static final int ROOM_MIN = 256;

  /** Time limit for a connection to authenticate. */
  private static final long PROOF_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  final int number;

  /** The host serves processes 1 to this number. */
  private final int processes;

  /** So many processes are expected to be connected at once. */
  final int expected;

  /** The most processes that are connected at once. The completion queue has room for no more. */
  private final int connectedMax;

  /** The largest process that a region may name. */
  private final int namedMax;

  private final PeerAuthentication authentication;
  private final Tuning tuning;

  /**
   * Identifies the contents of the memory. A process that reconnects compares it, and so never
   * mistakes the empty registers of a restarted host for those it knew.
   */
  volatile long incarnation;

  private final boolean reportsRestarts;

  private final int localProcess;

  private final Connections connections = Connections.open();
  private final long listening;
  private final Card card;
  private final boolean keepsSpares;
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
   * The newest run of each process that was admitted, by number. It is kept for as long as the
   * regions.
   */
  private final Run[] runs;

  /** The identity of the memory's log, or only of its group; see {@link LogIdentity}. */
  private long log;

  private final LogThrottle throttle = new LogThrottle();

  /** The unauthenticated connections with their remote addresses, the oldest first. */
  private final Map<HostPeer, InetAddress> pending = new LinkedHashMap<>();

  /** All connections, authenticated or not, by connection id and by generation. */
  private final Map<Long, HostPeer> peersById = new HashMap<>();

  private final Map<Integer, HostPeer> peersByGeneration = new HashMap<>();
  private final HostedRegions regions;
  private final HostJournal journal;

  /** Null unless the host answers from its disk. */
  private final @Nullable NoticeServer notices;

  private final OpenPace pace = new OpenPace();

  final RegionChanges changes;
  private int generations;
  private boolean hasToldOrder;

  /** The processes that were reported as beyond {@link #processes}. */
  private final BitSet beyond = new BitSet();

  // Written on the loop, read by any thread.
  private final AtomicLong admitted = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong superseded = new AtomicLong();
  private final AtomicLong malformed = new AtomicLong();
  final AtomicLong replacedPairs = new AtomicLong();

  private volatile @Nullable Throwable failure;

  HostServer(MemoryHost.Settings settings) throws IOException {
    number = settings.number;
    reportsRestarts = settings.firstStartFile != null;
    processes = Math.max(settings.processes, settings.growsTo);
    expected = Math.min(processes, settings.expected);
    connectedMax = Math.min(processes, Math.max(2 * expected, ROOM_MIN));
    // A group that grows has regions with room for processes that it may never have.
    namedMax = settings.growsTo == 0 ? processes : Math.max(processes, RegionCodec.PROCESSES_MAX);
    authentication = settings.authentication();
    localProcess = settings.localProcess;
    MemoryStore store = settings.store;
    log = store == null || store.log() == 0 ? LogIdentity.ofGroup(settings.group) : store.log();
    InetSocketAddress at = settings.at;
    peers = new HostPeer[processes + 1];
    runs = new Run[processes + 1];
    Arrays.setAll(runs, process -> store == null ? Run.NONE : store.run(process));
    long id = 0;
    CompletionQueue made = null;
    NoticeServer noticeServer = null;
    boolean noticed = store != null && !settings.fromRam;
    try {
      id = connections.listen(at, BACKLOG);
      address = connections.localAddress(id);
      card = connections.card(id);
      tuning = settings.tuning.on(card);
      connections.use(tuning.path());
      keepsSpares = Registrations.allowsSpares(card);
      regions =
          new HostedRegions(
              card.hasAtomics(),
              settings.definers,
              settings.bytesMax,
              settings.regionsMax,
              noticed);
      made = CompletionQueue.of(card, 64 + (connectedMax + PENDING_MAX) * 4 * Mailbox.SLOTS);
      journal = new HostJournal(settings, store, regions);
      changes = new RegionChanges(this, peers, regions, journal);
      for (Region region : settings.regions) {
        regions.define(region, journal);
      }
      long drawn = store == null ? Authentication.unique() : store.incarnation();
      if (settings.incarnationFile != null) {
        // After the other checks, so that a start that fails is not recorded.
        IncarnationFile.check(settings.incarnationFile, number, drawn);
      }
      incarnation =
          settings.firstStartFile == null
              ? drawn
              : IncarnationFile.reported(settings.firstStartFile, number, drawn);
      if (noticed) {
        noticeServer = new NoticeServer(settings, card, connectedMax, regions, journal, this::stop);
      }
      loop =
          new CardWaiter(
                  "remora-memory-" + number,
                  new Serving(),
                  connections,
                  address.getAddress(),
                  made,
                  tuning.spinNanos())
              .loop;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (noticeServer != null) {
        noticeServer.close();
      }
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
    notices = noticeServer;
  }

  void start() {
    changes.reportLimit();
    if (notices != null) {
      notices.start();
    }
    loop.start();
    loop.put(() -> journal.watch(loop));
  }

  /** Stops the host as if it had crashed; for any thread. */
  private void stop(Throwable why) {
    loop.put(() -> {
      throw why instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(why);
    });
  }

  @Nullable Throwable failure() {
    return failure != null ? failure : journal.unsaved;
  }

  HostCounts counts() {
    return new HostCounts(
        admitted.get(),
        refused.get(),
        superseded.get(),
        malformed.get(),
        changes.permissionChanges.get());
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

  /** Runs a step for a peer. If it fails, only that peer is dropped. */
  void attempt(HostPeer peer, Step step) {
    try {
      step.run();
    } catch (IOException
        | BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException e) {
      drop(peer, e);
    }
  }

  private boolean isConnected(HostPeer peer) {
    return peersByGeneration.get(peer.generation) == peer;
  }

  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  private void drop(HostPeer peer, Exception why) {
    if (isConnected(peer)) {
      if (!(why instanceof IOException)) {
        malformed.incrementAndGet();
      }
      LOG.info("memory {} drops process {}: {}", number, peer.process, why.toString());
      drop(peer);
    }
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
    changes.settleUntold();
  }

  private void admit(ConnectionEvent request) {
    Protocol other = Handshake.otherProtocol(request.privateData());
    if (other != null) {
      if (throttle.isDue("protocol")) {
        LOG.warn("memory {} refuses a process: {}", number, other.mismatch());
      }
      refuse(request.id());
      return;
    }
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
              journal,
              notices,
              (failed, why) -> loop.put(() -> drop(failed, why)),
              domain -> new Registrations(domain, loop, keepsSpares),
              hello,
              incarnation,
              request.id(),
              freeGeneration());
      peer = unproven;
      peersById.put(peer.id, peer);
      peersByGeneration.put(peer.generation, peer);
      InetAddress origin = connections.remoteAddress(peer.id).getAddress();
      if (pending.size() >= PENDING_MAX) {
        LOG.info(
            "memory {} has too many unauthenticated connections and drops one of them", number);
        // An address that floods the host evicts its own connections.
        PortBudget.greediest(pending.entrySet(), Map.Entry::getValue, each -> 1)
            .ifPresent(oldest -> drop(oldest.getKey()));
      }
      pending.put(peer, origin);
      peer.accept(loop.after(PROOF_NANOS_MAX, () -> attempt(unproven, HostServer::late)));
    } catch (IOException e) {
      // This also happens if the process has given up its attempt meanwhile.
      LOG.warn(
          "memory {} cannot accept the connection of process {}: {}",
          number,
          hello.process(),
          e.getMessage());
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
    if (peers[peer.process] == null && peersById.size() - pending.size() >= connectedMax) {
      refused.incrementAndGet();
      if (throttle.isDue("room")) {
        LOG.warn(
            "memory {} refuses process {}: it has room for {} connected processes. Restart it with"
                + " settings that expect more",
            number,
            peer.process,
            connectedMax);
      }
      throw new IOException("the host has no room for another process");
    }
    journal.record(store -> store.setRun(peer.process, peer.run()));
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
    if (peer.process == localProcess) {
      peer.showRegions();
    }
    peer.proven(authentication.prove(transcript), own);
    admitted.incrementAndGet();
  }

  /** Checks the log of a process. A memory without a log joins the first one that is named. */
  private boolean admitsLog(int process, long theirs) throws IOException {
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
      journal.record(store -> store.setLog(theirs));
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

  /** Handles the messages of a peer in their order, as fast as its pace allows. */
  private void handleInbox(HostPeer peer) throws IOException {
    // A message may end this connection.
    while (isConnected(peer) && !peer.inbox.isEmpty()) {
      HostPeer.Received next = peer.inbox.element();
      ByteBuffer in = peer.mailbox.received(next.slot(), next.bytes());
      boolean opens = peer.isProven() && in.get(0) == HostMessages.OPEN;
      long wait = opens ? pace.waitNanos(peer.process, loop.now()) : 0;
      if (wait > 0) {
        var _ = loop.after(wait, () -> attempt(peer, () -> handleInbox(peer)));
        return;
      }
      message(peer, in);
      peer.inbox.remove();
      if (isConnected(peer)) {
        peer.mailbox.release(next.slot());
      }
    }
  }

  private void open(HostPeer peer, ByteBuffer in) throws IOException {
    int pairNumber = in.getInt();
    int sequence = in.getInt();
    journal.opens();
    long began = loop.now();

    if (peer.isOpened()) {
      replacedPairs.incrementAndGet();
    }
    peer.open(pairNumber, sequence, random.nextInt(1 << 24), tuning);
    if (!hasToldOrder) {
      hasToldOrder = true;
      LOG.info(
          "memory {}: the card's driver {} that the bytes of a write land in order",
          number,
          peer.placesInOrder() ? "confirms" : "does not tell");
    }
    pace.charge(peer.process, began, loop.now());
  }

  private void message(HostPeer peer, ByteBuffer in) throws IOException {
    if (!peer.isProven()) {
      prove(peer, in);
      return;
    }
    switch (in.get()) {
      case HostMessages.OPEN -> open(peer, in);
      case HostMessages.RETIRE -> retire(peer.process, in.getInt(), in.getLong());
      case HostMessages.LOG -> {
        var _ = admitsLog(peer.process, in.getLong()); // if not, the process disconnects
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
        boolean counted = changes.wish(peer.process, region, in.getLong());
        if (peers[peer.process] == peer) {
          peer.tell(HostMessages.CHANGED, ticket, region, counted);
        }
      }
      case HostMessages.CHANGE -> {
        int ticket = in.getInt();
        int region = in.getInt();
        boolean changed =
            changes.change(peer.process, region, HostMessages.takePermission(in, PROCESSES_MAX));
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
        byte how = changes.defineFor(peer.process, described, namedMax);
        if (peers[peer.process] == peer) {
          peer.defined(region, how);
        }
      }
      default -> throw new IllegalArgumentException("the process sent an unknown kind of message");
    }
  }

  /**
   * Begins a new incarnation with the same contents, because a process has found that this one went
   * back.
   */
  private void retire(int process, int region, long retired) throws IOException {
    if (retired == incarnation
        && (regions.mayRetire(process, region) || regions.fences.confirmsRollback(process, region))
        && journal.persistence() != Persistence.NONE) {
      LOG.warn(
          "memory {} went back: process {} misses writes that it had acknowledged. Its store is an"
              + " older copy, or its disk lost writes. It continues as a new incarnation",
          number,
          process);
      // Outside the journal's lock: the notice server takes its own lock first.
      List.copyOf(peersById.values()).forEach(this::drop);
      journal.record(store -> {
        long renewed = store.renew();
        incarnation = reportsRestarts ? IncarnationFile.restarted(renewed) : renewed;
      });
    }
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
    public void completed(long work, int status, int bytes, int immediate) {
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
              changes.settleUntold();
            } else {
              peer.inbox.add(new HostPeer.Received(slot, bytes));
              if (peer.inbox.size() == 1) { // else a timer is set
                handleInbox(peer);
              }
            }
          });
    }

    @Override
    public void flush() {
      // The host posts each message at once.
    }

    @Override
    public void ended() {
      boolean isStill = failure == null;
      for (HostPeer peer : new ArrayList<>(peersById.values())) {
        try {
          drop(peer);
        } catch (IllegalStateException e) {
          // A card that has failed may refuse even this. The others still have to be ended.
          isStill = false;
          LOG.error(
              "memory {}: cannot drop a connection during shutdown: {}", number, e.toString());
        }
      }
      changes.endWaits();
      try (notices) { // before the journal closes
        connections.destroy(listening, null);
        connections.close();
        queue.close();
      } catch (IOException e) {
        LOG.warn("memory {}: cannot release all resources", number, e);
      } finally {
        journal.close(isStill);
      }
    }
  }
}
