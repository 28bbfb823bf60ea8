package org.remora.coordination.server;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.remora.coordination.state.Answer;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Rule;
import org.remora.coordination.state.Session;
import org.remora.coordination.state.StateObserver;
import org.remora.coordination.tree.Change;
import org.remora.coordination.wire.Identity;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.PortBudget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All clients of one coordination server. Sends them the answers and watch events that result from
 * applied log commands. Used on the event loop only.
 */
final class Clients implements StateObserver {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /**
   * Shortest time between two log messages with the same reason, since rejected clients keep
   * reconnecting.
   */
  private static final long CLOSED_NANOS = 10_000_000_000L;

  /** Counts of events since the start, for monitors. */
  static final class Counts {
    long connections;
    long failedLogins;
    long expiredSessions;
  }

  final Counts counts = new Counts();
  final Audit audit;
  private volatile String waitsFor = "";
  private long refusedAt = System.nanoTime() - CLOSED_NANOS;
  private volatile boolean cutOff;
  private String closedWhy = "";
  private long closedAt;
  private IntPredicate lease = timeoutMillis -> true;

  /** This server as the sender of commands. */
  final Origin self;

  final Passwords passwords;
  final ReplicatedState state;
  final Batches batches;
  final ServerSettings settings;
  private List<InetSocketAddress> servers;

  /** The bounds of all connections together. May be used on any thread. */
  final Budget budget;

  final Watches watches = new Watches(this::trimWatches);
  final Trace trace = new Trace();
  final Reads reads;
  final Reconfiguration reconfiguration;

  /** The traffic of all clients, including those that have disconnected. */
  final Traffic traffic = new Traffic(null);

  private final Set<Client> all = new LinkedHashSet<>();
  private final Map<Long, Client> bySession = new HashMap<>();

  /** The sessions of closed connections that were heard from since {@link #heard}. */
  private final Set<Long> heardLast = new LinkedHashSet<>();

  /** Clients whose next request must wait until there is room for it in {@link Batches}. */
  private final Set<Client> held = new LinkedHashSet<>();

  Clients(Log log, ReplicatedState state, Batches batches, ServerSettings settings) {
    budget =
        new Budget(
            new PortBudget(Integer.MAX_VALUE),
            PortBudget.heapPart(4),
            settings.requestBytesMax(),
            Platform.current()::nanoTime);
    self = log.origin();
    passwords = new Passwords(state);
    reconfiguration = new Reconfiguration(log, settings, state, batches);
    this.state = state;
    this.batches = batches;
    this.settings = settings;
    servers = settings.servers();
    reads = new Reads(state, watches);
    audit = new Audit(settings.audits());
  }

  /** Closes clients while their watches and logins take too much of the heap. */
  void trimWatches() {
    List<Budget.Account> evicted = budget.trimWatches();
    if (!evicted.isEmpty()) {
      all.stream()
          .filter(client -> evicted.contains(client.connection.account))
          .toList()
          .forEach(Client::close);
    }
  }

  /** Why no sessions are accepted yet; empty once they are. May be called on any thread. */
  String waitsFor() {
    return waitsFor;
  }

  void waitFor(String what) {
    waitsFor = what;
  }

  /** Logs that a client was refused because it has seen a later transaction than the last one. */
  void refusedAhead(Client client, long seen, long last) {
    refused(
        client,
        "it has seen transaction 0x%x, but the last one of this service is 0x%x."
                .formatted(seen, last)
            + " The service lacks changes, or the client comes from another service. Restart the"
            + " client to let it connect");
  }

  private void refused(Client client, String why) {
    long now = System.nanoTime();
    if (now - refusedAt >= CLOSED_NANOS) {
      refusedAt = now;
      LOG.warn("refusing the client {}: {}", client.connection, why);
    }
  }

  /** Whether this server may serve a client with this session, or with a new one. Logs why not. */
  boolean admits(Client client, long id, Value password) {
    if (!state.rights().admits(self)) {
      refused(client, "this server may not open sessions until 'remora client allow' permits that");
      return false;
    }
    Session session = state.session(id);
    if (session != null && !session.owner.equals(self) && session.accepts(password)) {
      refused(client, "its session belongs to " + session.owner + ", and cannot move here");
      return false;
    }
    return true;
  }

  /** Whether this server may assert the identities that a login has added. Logs why not. */
  boolean mayAssert(Client client, List<Identity> before, List<Identity> after) {
    for (Identity identity : after) {
      if (!before.contains(identity) && !state.rights().permits(self, identity)) {
        refused(
            client,
            "this server may not assert its identity of the scheme '"
                + identity.scheme()
                + "' until 'remora client allow' permits that");
        return false;
      }
    }
    return true;
  }

  /** Whether the replicas cannot expire a session with this time-out soon: {@link Rule#LEASE}. */
  boolean hasLease(int timeoutMillis) {
    return lease.test(timeoutMillis);
  }

  /** Sets the condition of {@link #hasLease}. Without one, a lease never ends. */
  void limitLeases(IntPredicate condition) {
    lease = condition;
  }

  /** Closes the connections whose sessions the replicas may expire soon. */
  void closeExpiring(Predicate<Client> which) {
    close(which, "the replicated log answers too slowly to keep their sessions from expiring");
  }

  /** The present client address of each server. */
  List<InetSocketAddress> servers() {
    return servers;
  }

  void setServers(List<InetSocketAddress> newest) {
    servers = newest;
    reconfiguration.use(newest);
  }

  Collection<Client> all() {
    return all;
  }

  /** Whether this server gets no answers from the log. May be called on any thread. */
  boolean isCutOff() {
    return cutOff;
  }

  /**
   * Records whether this server is cut off from the log, and closes the connections of the other
   * mode: normal ones when it is cut off, read-only ones when the log answers again.
   */
  void cutOff(boolean now) {
    cutOff = now;
    if (now) {
      close(client -> !client.isReadOnly(), "this server gets no answers from the replicated log");
    } else {
      close(Client::isReadOnly, "the replicated log is available again, so read-only mode ends");
    }
  }

  /** Adds a new connection. */
  void add(Client client) {
    all.add(client);
    counts.connections++;
  }

  /** Registers a client under its session. */
  void opened(Client client) {
    trace.session(client.session(), "is connected from " + client.connection);
    bySession.put(client.session(), client);
    trimWatches(); // each connection leaves less room for them
  }

  /** Calls {@link Client#proceed} once further requests may be added to the batches. */
  void hold(Client client) {
    held.add(client);
  }

  /** Lets held clients continue in turn, as long as there is room for their requests. */
  void proceedWithWrites() {
    while (!held.isEmpty() && !batches.isFull()) {
      Client next = held.iterator().next();
      held.remove(next);
      next.proceed(); // may hold it again, after the others
    }
  }

  /** Removes a client and its watches. */
  void closed(Client client) {
    all.remove(client);
    held.remove(client);
    bySession.remove(client.session(), client);
    watches.removeAll(client);
  }

  /**
   * Closes all connections, because this server may have missed changes or answers that clients
   * wait for. The clients reconnect to any server and set their watches again.
   */
  void closeAll(String why) {
    close(client -> true, why);
  }

  /** Closes the connections that have a session or have asked for one. Monitors stay connected. */
  void closeAllButNew(String why) {
    close(client -> !client.isNew(), why);
  }

  private void close(Predicate<Client> which, String why) {
    List<Client> chosen = all.stream().filter(which).toList();
    if (!chosen.isEmpty()) {
      long now = System.nanoTime();
      if (!why.equals(closedWhy) || now - closedAt > CLOSED_NANOS) {
        LOG.warn("closing the connections of {} clients: {}", chosen.size(), why);
        closedAt = now;
        closedWhy = why;
      }
      chosen.forEach(Client::close);
    }
  }

  /** A client has sent something since {@link #heard}, and its connection closes now. */
  void heardLast(long session) {
    if (state.session(session) != null) { // else there is nothing to keep alive
      heardLast.add(session);
    }
  }

  /** The sessions whose clients have sent something since the previous call. */
  List<Long> heard() {
    List<Long> heard = new ArrayList<>(heardLast);
    heardLast.clear();
    for (Client client : all) {
      // Reading from a held client may have paused, so its pings may not have been read.
      if (client.wasHeard()
          || held.contains(client)
          || (client.isOpen() && client.connection.account.waits())) {
        heard.add(client.session());
      }
    }
    return heard;
  }

  @Override
  public void begins(int server, Batch batch) {
    guard(() -> batches.begins(server, batch));
  }

  @Override
  public void changed(Change change) {
    guard(() -> watches.changed(change));
    long owner = change.node().birth().owner();
    if (owner != 0 && change.type() == Change.Type.DELETED && state.session(owner) == null) {
      guard(() -> audit.deletedWithSession(owner, change.path()));
    }
  }

  @Override
  public void answered(Origin sender, long run, int number, Answer answer) {
    if (sender.equals(self) || !state.trust().keeps(Rule.OWN_ANSWERS)) {
      guard(() -> batches.answered(run, number, answer));
    }
  }

  @Override
  public void ended(long session) {
    trace.session(session, "has ended");
    guard(() -> lost(session));
  }

  @Override
  public void moved(long session) {
    guard(() -> lost(session));
  }

  /** Closes the connection of a session, if it has one here. */
  void lost(long session) {
    Client client = bySession.get(session);
    if (client != null) {
      client.lost();
    }
  }

  @Override
  public void restored() {
    guard(() ->
        closeAll(
            "this server has caught up from a snapshot and may have skipped replies and watch"
                + " events, so its clients must reconnect"));
  }

  /**
   * Runs a task and catches its exceptions. A bug here must not reach the log: it would count as a
   * failure of the command, which other replicas have applied.
   */
  private void guard(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException bug) {
      LOG.error("closing all connections because of a bug", bug);
      List.copyOf(all).forEach(Client::close);
    }
  }
}
