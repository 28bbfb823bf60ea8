package org.remora.verbs.channel;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.CancelledKeyException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.platform.PortBudget;
import org.remora.memory.platform.Threads;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.LinkChannels;
import org.remora.memory.remote.LinkDemand;
import org.remora.memory.remote.LinkInbox;
import org.remora.memory.remote.LinkOutbox;
import org.remora.memory.remote.LinkOwner;
import org.remora.memory.remote.LinkRefusals;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.NamedAddress;
import org.remora.verbs.channel.LinkConnection.Delivery;
import org.remora.verbs.channel.LinkConnection.LinkPeer;
import org.remora.verbs.nic.PathOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries messages between one process and processes in other JVMs, and so implements its {@link
 * Links}. Each pair of processes has one connection, which is a message channel over any {@link
 * Transport}. The process with the higher number connects, and reconnects when the connection
 * breaks. As a fallback, the process with the lower number also connects, once it has had no
 * connection for {@link Settings#greetingMillis}. The fallback is needed after a restart of the
 * lower-numbered process, because the other process may still be trying the address from before the
 * restart. One thread serves all connections, unless they are {@link #polledByLoop}.
 *
 * <p>Guarantees: between processes that do not crash, each message arrives exactly once, even if a
 * connection breaks in between, and messages of one sender arrive in order. The sender named with a
 * message is the process that {@link PeerAuthentication} verified when the connection was set up.
 *
 * <p>Unacknowledged messages to a peer may occupy at most {@link Settings#bytesMax} bytes. Beyond
 * that limit, messages to the peer are dropped, as in the socket backend. The limit is meant for
 * peers that are down. Set it high enough that a slow but live peer never reaches it.
 *
 * <p>A restarted process counts as a new peer. Each start of a process is called a {@link Run}. The
 * new run receives the messages that the earlier run had not acknowledged. Once a peer has accepted
 * the new run, the peer refuses the earlier run, even if that run was merely paused and is still
 * alive. The peer then delivers nothing from the earlier run, and sends nothing to it. The earlier
 * run stops when more than half of the other processes have refused it.
 */
public final class ChannelLinks implements AutoCloseable {
  /**
   * Limits and timeouts.
   *
   * @param channels the limits of the underlying channels
   * @param bytesMax the most bytes of unacknowledged messages to one peer, and of messages from one
   *     sender that wait here for a receiver
   * @param greetingMillis the time limit for two processes to authenticate each other
   * @param retryMillis the longest wait before the first attempt to reconnect; doubled each time,
   *     up to 64 times as much
   */
  public record Settings(
      ChannelOptions channels, long bytesMax, int greetingMillis, int retryMillis) {
    /** At most 64 MiB for each peer, as over sockets. */
    public static final Settings DEFAULT =
        new Settings(ChannelOptions.DEFAULT, 64L << 20, 5_000, 10);

    /** Checks the limits. */
    public Settings {
      Objects.requireNonNull(channels);
      if (bytesMax < 0 || greetingMillis < 1 || retryMillis < 1) {
        throw new IllegalArgumentException(
            bytesMax < 0
                ? "bytesMax must be at least 0, not " + bytesMax
                : greetingMillis < 1
                    ? "greetingMillis must be at least 1, not " + greetingMillis
                    : "retryMillis must be at least 1, not " + retryMillis);
      }
      if (channels.messageBytesMax() < Authentication.PROOF_BYTES_MAX + 64) {
        throw new IllegalArgumentException(
            "messageBytesMax is too small for the handshake: the minimum is "
                + (Authentication.PROOF_BYTES_MAX + 64));
      }
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(ChannelLinks.class);

  /** Most unauthenticated connections, per process of the group. */
  private static final int PENDING_PER_PROCESS = 4;

  private final int self;
  private volatile int processes;
  private final PeerAuthentication authentication;
  private final Executor process;
  private final Settings settings;
  private final RdmaSelector selector;
  private final RdmaServerChannel server;
  private final Thread thread;
  private final LinkChannels channels;
  private final @Nullable RdmaFabric rdma;
  private volatile @Nullable LinkPoller poller;

  /**
   * Guards the fields below. Lock order: a holder may take the selector's lock, but not the other
   * way round. Over RDMA it is the selector's lock, so that a poller needs only one.
   */
  private final ReentrantLock lock;

  private volatile LinkPeer[] peers;
  private final LinkRefusals refusals;

  /** The unauthenticated connections with their remote addresses, the oldest first. */
  private final Map<LinkConnection, Object> pending = new LinkedHashMap<>();

  /** The addresses of the start. */
  private List<InetSocketAddress> given = List.of();

  /** By number, the peers that the thread looks after. On demand, only those that were in use. */
  private final Map<Integer, NamedAddress> addresses = new ConcurrentSkipListMap<>();

  /** This run of the process; set by {@link #start}, as is what to do when it is replaced. */
  private Run run = Run.NONE;

  private Runnable replaced = () -> {};
  private volatile boolean closed;
  LinkConnection.@Nullable Logs logs;
  final LogThrottle throttle = new LogThrottle();
  private BiConsumer<Integer, InetAddress> sources = (peer, source) -> {};

  /** The peers whose connection has ended since the last round of the links' thread. */
  private final Queue<Integer> broken = new ConcurrentLinkedQueue<>();

  private ChannelLinks(
      Transport transport,
      int self,
      int processes,
      InetSocketAddress address,
      PeerAuthentication authentication,
      Executor process,
      Settings settings)
      throws IOException {
    if (self < 1 || self > processes) {
      throw new IllegalArgumentException("process " + self + " is not in 1.." + processes);
    }
    this.self = self;
    this.processes = processes;
    this.authentication = Objects.requireNonNull(authentication);
    this.process = Objects.requireNonNull(process);
    this.settings = settings;
    channels = new Channels();
    refusals = new LinkRefusals(processes);
    peers = new LinkPeer[processes + 1];
    for (int p = 0; p <= processes; p++) {
      peers[p] = new LinkPeer(self, p, settings);
    }
    selector = transport.openSelector(settings.channels());
    rdma =
        selector instanceof SelectorCore core && core.fabric instanceof RdmaFabric fabric
            ? fabric
            : null;
    lock = rdma == null ? new ReentrantLock() : rdma.selector.lock;
    try {
      server = selector.openServer().bind(address);
    } catch (IOException | RuntimeException e) {
      selector.close();
      throw e;
    }
    server.key().interestOps(RdmaSelectionKey.OP_ACCEPT);
    thread = new Thread(this::run, "remora-links-" + self);
    thread.setDaemon(true);
  }

  /**
   * Opens the links of process {@code self} of {@code processes}. They listen at {@code address} at
   * once, but connect to nobody before {@link #start}.
   *
   * @param process the process's event loop: runs tasks one at a time, in order
   * @throws IOException if the transport or the address is not available
   */
  public static ChannelLinks open(
      Transport transport,
      int self,
      int processes,
      InetSocketAddress address,
      PeerAuthentication authentication,
      Executor process,
      Settings settings)
      throws IOException {
    return new ChannelLinks(transport, self, processes, address, authentication, process, settings);
  }

  /**
   * Refuses processes that name another {@linkplain org.remora.memory.internal.LogIdentity log}.
   * Call it before {@link #start}. The links' thread calls the arguments, which must not block.
   *
   * @param own the identity of this process
   * @param met gets the number and the identity of each process that this one has connected to
   */
  public void checkLog(LongSupplier own, BiConsumer<Integer, Long> met) {
    logs = new LinkConnection.Logs(Objects.requireNonNull(own), Objects.requireNonNull(met));
  }

  /**
   * Reports each authenticated peer's address to a listener that never blocks. Call it before
   * {@link #start}.
   */
  public void onPeerAddress(BiConsumer<Integer, InetAddress> listener) {
    sources = Objects.requireNonNull(listener);
  }

  /**
   * Connects to another process only from a message to it until 10 s after the last one. Messages
   * to a process that is unreachable for that time are lost, so the algorithm must repeat them.
   * Call it before the start. It holds for the processes that the group has now.
   */
  public void connectOnDemand() {
    Stream.of(peers).forEach(peer -> peer.demand = new LinkDemand(true, peer.outbox));
  }

  /**
   * Leaves the polling of the card to the process's event loop, which must use the result from now
   * on. The loop's executor must only queue its tasks.
   *
   * @param path the options of the RDMA connections
   * @return empty, without effect, if the transport is not RDMA
   * @throws IllegalStateException if this method or {@link #start} was called before
   */
  @SuppressWarnings("exports") // only the processes of this module call it
  public Optional<LinkPoller> polledByLoop(PathOptions path) {
    if (poller != null || thread.getState() != Thread.State.NEW) {
      throw new IllegalStateException("polledByLoop may be called only once, before start");
    }
    if (rdma != null) {
      rdma.polledByLoop(Objects.requireNonNull(path));
      poller = new LinkPoller(rdma.selector, rdma, this::serve);
    }
    return Optional.ofNullable(poller);
  }

  /** The address where these links listen. */
  public InetSocketAddress localAddress() {
    return Objects.requireNonNull(server.localAddress());
  }

  /**
   * Starts to connect to the others.
   *
   * @param all the addresses of all processes, by number, including this one
   * @throws IllegalStateException if this was called before
   */
  public void start(List<InetSocketAddress> all) {
    start(
        all,
        Authentication.newRun(),
        () ->
            LOG.error(
                "process {} was started again, so this older run closes its connections"
                    + " to the other processes",
                self));
  }

  /**
   * Starts to connect to the others, as a run that the process has numbered itself. The links end
   * when the others know a newer one.
   *
   * @param all the addresses of all processes, by number, including this one
   * @param run this run of the process
   * @param replaced called by the links' thread when they end for that reason; it must not wait for
   *     anything
   * @throws IllegalStateException if this was called before
   */
  public void start(List<InetSocketAddress> all, Run run, Runnable replaced) {
    if (all.size() != processes) {
      throw new IllegalArgumentException(
          all.size() + " addresses were given for " + processes + " processes");
    }
    lock.lock();
    try {
      if (!given.isEmpty()) {
        throw new IllegalStateException("the links were already started");
      }
      given = List.copyOf(all);
      for (int to = 1; to <= processes; to++) {
        LinkDemand demand = peers[to].demand;
        if (demand == null || !demand.isIdle(System.nanoTime())) {
          var _ = address(to);
        }
      }
      this.run = Objects.requireNonNull(run);
      this.replaced = Objects.requireNonNull(replaced);
      long now = System.nanoTime();
      for (int to = self + 1; to <= processes; to++) {
        leaveToPeer(peers[to], now);
      }
    } finally {
      lock.unlock();
    }
    thread.start();
  }

  /**
   * One channel of the links; every call returns the same object. Call it on the process's event
   * loop.
   */
  public Links links(int channel) {
    return channels.channel(channel);
  }

  /**
   * Calls a peer at another address; with null, no longer at all. The number after the last adds a
   * peer. Call it on the event loop. A later {@link #start} must get the new address too.
   */
  public void relocate(int number, @Nullable InetSocketAddress address) {
    channels.growTo(number);
    locked(() -> move(number, address));
    selector.wakeup();
  }

  private NamedAddress address(int peer) {
    return addresses.computeIfAbsent(peer, any -> NamedAddress.of(given.get(peer - 1)));
  }

  private void move(int number, @Nullable InetSocketAddress address) {
    if (number == processes + 1) {
      LinkPeer[] more = Arrays.copyOf(peers, number + 1);
      more[number] = new LinkPeer(self, number, settings);
      peers = more;
      processes = number;
      refusals.growTo(number);
    }
    if (address != null && !given.isEmpty()) {
      addresses.put(number, NamedAddress.of(address));
    }
    peers[number].isDisconnected = address == null;
    peers[number].hasMoved = true;
  }

  /** The number of connected and authenticated peers. */
  public int connectedPeers() {
    lock.lock();
    try {
      int count = 0;
      for (LinkPeer peer : peers) {
        count += peer.connection == null ? 0 : 1;
      }
      return count;
    } finally {
      lock.unlock();
    }
  }

  /** Closes all connections and ends the thread. No more messages are received. */
  @Override
  public void close() {
    runDeferred();
    closed = true;
    selector.close();
    if (Thread.currentThread() != thread) {
      Threads.awaitEnd(thread, TimeUnit.SECONDS.toNanos(10));
    }
  }

  // Called by connections.

  int self() {
    return self;
  }

  int processes() {
    return processes;
  }

  Settings settings() {
    return settings;
  }

  Run currentRun() {
    return run;
  }

  LinkInbox inboxOf(int peer) {
    return peers[peer].inbox;
  }

  /** Called when a peer proves that it knows a newer run of this process. */
  void refusedBy(int peer) {
    if (refusals.refusedBy(peer) && !closed) {
      closed = true;
      replaced.run();
    }
  }

  Value prove(Value transcript) {
    return authentication.prove(transcript);
  }

  boolean verify(int peer, Value transcript, Value proof) {
    return authentication.verify(peer, transcript, proof);
  }

  LinkOutbox outboxOf(int peer) {
    return peers[peer].outbox;
  }

  /** The process's side of the links; called on the event loop. */
  private final class Channels extends LinkChannels {
    Channels() {
      super(
          self,
          processes,
          LinkOwner.of(process),
          settings.channels().messageBytesMax() - LinkMessage.DATA_HEADER_BYTES,
          settings.bytesMax(),
          LOG::warn);
    }

    @Override
    protected void transmit(int to, int channel, Value message) {
      submit(() -> {
        LinkPeer peer = peers[to];
        if (peer.demand != null && peer.demand.sent(System.nanoTime()) && peer.connection == null) {
          peer.retryAt = System.nanoTime();
          peer.lostAt = peer.retryAt;
          if (!given.isEmpty()) {
            var _ = address(to);
          }
          selector.wakeup();
        }
        if (peer.outbox.add(channel, message)) {
          flushTo(to);
        }
      });
    }

    @Override
    protected long unreachableNanos(int to) {
      return peers[to].connection != null ? 0 : Math.max(1, System.nanoTime() - peers[to].lostAt);
    }
  }

  /** Runs a step of the event loop under the lock. */
  private void submit(Runnable step) {
    LinkPoller known = poller;
    if (known == null) {
      locked(step);
    } else {
      known.submit(step);
    }
  }

  private void runDeferred() {
    LinkPoller known = poller;
    if (known != null) {
      locked(known::runDeferred);
    }
  }

  private void locked(Runnable step) {
    lock.lock();
    try {
      step.run();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Writes as much to a peer as the channel accepts; the rest follows when it is writable again.
   */
  void flushTo(int to) {
    LinkPeer peer = peers[to];
    LinkConnection connection = peer.connection;
    if (connection == null || closed) {
      return;
    }
    try {
      boolean all = connection.flush(peer.outbox, peer.inbox.received());
      if (all && peer.inbox.isAcknowledgementDue()) {
        all = connection.acknowledge(peer.inbox.acknowledge());
      }
      connection.await(all);
    } catch (IOException | CancelledKeyException broken) {
      // The key is now readable, so the links' thread finds the cause.
      LOG.debug("writing to a peer failed", broken);
    }
  }

  /**
   * Called when the peer of a connection is authenticated: the connection replaces the previous
   * one.
   *
   * @return false if the peer claims to have received messages that were never sent
   */
  boolean proved(LinkConnection connection, LinkMessage.Proof proof) {
    LinkPeer peer = peers[connection.peer];
    if (!peer.outbox.resume(proof.received())) {
      return false;
    }
    pending.remove(connection);
    LinkConnection before = peer.connection;
    if (before != null) {
      before.channel.close();
    }
    refusals.admittedBy(connection.peer);
    InetSocketAddress source = connection.channel.remoteAddress();
    if (peer.attempt == connection) {
      address(connection.peer).reached();
    } else if (source != null) {
      address(connection.peer).learn(source.getAddress());
      sources.accept(connection.peer, source.getAddress());
    }
    peer.inbox.admit(connection.run(), proof.next());
    peer.connection = connection;
    peer.heardAt = System.nanoTime();
    peer.attempt = null;
    peer.backoff.reset();
    peer.retryAt = System.nanoTime() + peer.backoff.next();
    flushTo(connection.peer);
    return true;
  }

  // The thread.

  private void run() {
    try {
      while (!closed) {
        long millis = connectAll();
        selector.select(millis);
        for (RdmaSelectionKey key : List.copyOf(selector.selectedKeys())) {
          selector.selectedKeys().remove(key);
          if (key.channel() instanceof RdmaServerChannel) {
            acceptAll();
          } else if (poller == null) {
            serve(key);
          } else {
            // The loop must not submit later messages before this thread has submitted its own.
            locked(() -> serve(key));
          }
        }
        runDeferred();
        locked(this::dropLateHandshakes);
        reportBreaks();
      }
    } catch (IOException | RuntimeException | Error end) {
      // Closing cancels all keys and closes all channels, including the one in use just now.
      if (closed) {
        LOG.trace("closed", end);
      } else {
        LOG.error("process {} can no longer exchange messages with the other processes", self, end);
        if (!(end instanceof RejectedExecutionException)) {
          // Ends the process. Otherwise it would look alive, and nobody would restart it.
          process.execute(() -> {
            throw new IllegalStateException("the thread of the links has failed: " + end, end);
          });
        }
      }
    } finally {
      selector.close();
    }
  }

  /**
   * Starts the connection attempts that are due; returns the milliseconds until the next one may
   * be.
   */
  private long connectAll() throws IOException {
    long millis;
    lock.lock();
    try {
      millis = pending.isEmpty() ? Long.MAX_VALUE : settings.greetingMillis();
      long now = System.nanoTime();
      for (int to : addresses.keySet()) {
        LinkPeer peer = peers[to];
        if (peer.hasMoved) {
          peer.hasMoved = false;
          Stream.of(peer.connection, peer.attempt).filter(Objects::nonNull).forEach(this::drop);
        }
        if (peer.demand != null) {
          millis = Math.min(millis, settings.greetingMillis());
          if (peer.connection != null
              && peer.demand.isIdle(now)
              && now - peer.heardAt > LinkDemand.LINGER_NANOS) {
            drop(peer.connection);
          }
        }
        if (to != self
            && !peer.isDisconnected
            && peer.connection == null
            && peer.attempt == null
            && (peer.demand == null || peer.demand.connects(now, peer.lostAt))) {
          long wait = peer.retryAt - now;
          if (wait <= 0) {
            connect(to, peer, now);
            wait = TimeUnit.MILLISECONDS.toNanos(settings.retryMillis());
          }
          millis = Math.min(millis, 1 + TimeUnit.NANOSECONDS.toMillis(wait));
        }
      }
    } finally {
      lock.unlock();
    }
    return Math.max(millis, 1);
  }

  private void connect(int to, LinkPeer peer, long now) throws IOException {
    peer.retryAt = now + peer.backoff.next();
    if (to > self) {
      leaveToPeer(peer, now);
    }
    RdmaChannel channel = selector.openChannel();
    LinkConnection connection = new LinkConnection(this, channel, to, deadline(now));
    channel.key().attach(connection);
    channel.key().interestOps(RdmaSelectionKey.OP_CONNECT);
    try {
      channel.connect(address(to).get());
      peer.attempt = connection;
      addPending(connection);
    } catch (IOException e) {
      LOG.debug("connecting to process {} failed", to, e);
      channel.close();
    }
  }

  /** Gives a peer with a higher number the time to make the connection itself. */
  private void leaveToPeer(LinkPeer peer, long now) {
    // On demand the peer may have nothing to send, so the pause only keeps both from calling at
    // once.
    peer.retryAt =
        peer.demand == null
            ? deadline(now)
            : now + TimeUnit.MILLISECONDS.toNanos(settings.greetingMillis()) / 20;
  }

  private long deadline(long now) {
    return now + TimeUnit.MILLISECONDS.toNanos(settings.greetingMillis());
  }

  /** Serves a ready connection, on the links' thread or on the polling loop. */
  private void serve(RdmaSelectionKey key) {
    LinkConnection connection = (LinkConnection) Objects.requireNonNull(key.attachment());
    List<Delivery> deliveries = new ArrayList<>();
    lock.lock();
    try {
      String problem = connection.serve(deliveries);
      if (!deliveries.isEmpty() && peers[connection.peer].demand != null) {
        peers[connection.peer].heardAt = System.nanoTime();
      }
      if (problem != null) {
        LOG.debug("process {} ends a connection to {}: {}", self, connection.peer, problem);
        drop(connection);
      }
    } catch (IOException e) {
      LOG.debug("a connection to a peer broke", e);
      drop(connection);
    } finally {
      lock.unlock();
    }
    // Outside the lock unless the caller holds it, because the executor is foreign code.
    for (Delivery delivery : deliveries) {
      process.execute(() -> {
        channels.arrived(delivery.data().channel(), delivery.from(), delivery.data().payload());
        // Releasing it only now limits what the peer can send ahead of the event loop.
        if (poller == null) {
          delivery.lent().close();
        } else {
          submit(delivery.lent()::close);
        }
      });
    }
  }

  private void acceptAll() throws IOException {
    for (RdmaChannel channel = server.accept(); channel != null; channel = server.accept()) {
      LinkConnection connection = new LinkConnection(this, channel, 0, deadline(System.nanoTime()));
      lock.lock();
      try {
        if (pending.size() >= PENDING_PER_PROCESS * processes) {
          // An address that floods this process evicts its own connections.
          PortBudget.greediest(pending.entrySet(), Map.Entry::getValue, each -> 1)
              .ifPresent(oldest -> drop(oldest.getKey()));
        }
        addPending(connection);
      } finally {
        lock.unlock();
      }
      channel.key().attach(connection);
      channel.key().interestOps(RdmaSelectionKey.OP_READ);
    }
  }

  private void addPending(LinkConnection connection) {
    InetSocketAddress remote = connection.channel.remoteAddress(); // null if it has ended already
    pending.put(connection, remote == null ? "" : remote.getAddress());
  }

  private void drop(LinkConnection connection) {
    connection.channel.close();
    pending.remove(connection);
    if (connection.peer != 0) {
      LinkPeer peer = peers[connection.peer];
      if (peer.connection == connection) {
        peer.lostAt = System.nanoTime(); // first, because unreachableNanos takes no lock
        peer.connection = null;
        broken.add(connection.peer);
        selector.wakeup(); // the links' thread reports the break and reconnects
        if (connection.peer > self) {
          leaveToPeer(peer, System.nanoTime());
        }
      }
      if (peer.attempt == connection) {
        peer.attempt = null;
      }
    }
  }

  /** Outside the lock, because the executor is foreign code. */
  private void reportBreaks() {
    while (!broken.isEmpty()) {
      int peer = broken.remove();
      process.execute(() -> channels.broken(peer));
    }
  }

  private void dropLateHandshakes() {
    long now = System.nanoTime();
    for (LinkConnection stranger : new ArrayList<>(pending.keySet())) {
      if (stranger.deadlineNanos - now <= 0) {
        drop(stranger);
      }
    }
  }
}
