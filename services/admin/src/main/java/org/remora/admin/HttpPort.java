package org.remora.admin;

import static java.util.stream.Collectors.toSet;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.remora.group.config.Audit;
import org.remora.memory.platform.Calls;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.PortBudget;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.SilenceTimeout;
import org.remora.socket.ClientIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/1.1 server for a list of {@link Route}s, on one I/O thread of Netty. {@link AdminServer}
 * uses it; use it directly only for routes without a log. Thread-safe.
 *
 * <p>No client can block another, or use memory without a bound:
 *
 * <ul>
 *   <li>A request or an answer of any size may take as long as it moves at 2 KiB/s. A request may
 *       pause, or fall behind that rate, for 10 seconds. For the first request that time begins
 *       with the connection, and includes the TLS handshake. A slower request gets 408, or its
 *       connection is closed.
 *   <li>A connection is closed if its socket takes nothing of an answer for 20 seconds, or falls
 *       that far behind; or if its client sends no request for 60 seconds. The first two may take
 *       20 more seconds to notice.
 *   <li>There is one connection for each 256 KiB of heap, or 512 KiB with TLS, and at most 4,096.
 *       They take at most half of the open files that Linux allows the process. A further one
 *       replaces the one that has waited longest for its client, and an unauthenticated one first.
 *       The oldest TLS handshakes go last, up to a quarter of the connections.
 *   <li>While seven eighths of that many requests wait for their handlers, further ones get 503,
 *       except those for health and metrics.
 *   <li>Requests and answers of more than 4 KiB hold an eighth of the heap at most, unless there is
 *       only one. Beyond that, unauthenticated transfers and those a second behind are ended, and
 *       then new ones get 503.
 *   <li>A request line has at most 384 KiB. A request has at most 64 headers, with 16 KiB together.
 *       Beyond that it gets 431.
 *   <li>The requests of a connection are served one after the other.
 * </ul>
 */
public final class HttpPort implements AutoCloseable {
  /** The answer when a handler takes too long. */
  static final String NO_ANSWER_YET =
      "no answer yet: check that a leader and a majority of the memories are running, and see"
          + " the members' health in 'remora client status'";

  private static final Logger LOG = LoggerFactory.getLogger(HttpPort.class);
  static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long SWEEP_MILLIS = 200;
  private static final long CLOSE_SECONDS_MAX = 5;
  private static final byte TLS_HANDSHAKE = 22;

  /** One read of a socket. So much of its pipelined requests a connection keeps undecoded. */
  private static final int READ_BYTES_MAX = 16 * 1024;

  /** Requests and answers up to this size always have room. */
  static final int SMALL_BYTES = 4096;

  /** The heap of a connection with small requests, some of them pipelined. TLS doubles it. */
  private static final int CONNECTION_BYTES = 32 * 1024;

  /** The routes that are served when clients have taken all other connections. */
  private static final Set<String> PROBES = Set.of("/ready", "/health", "/healthz", "/metrics");

  /** The reasons of {@link PortBudget#refusals}. */
  private static final String CONNECTIONS = "connections";

  private static final String BYTES = "bytes";
  private static final String CREDENTIALS = "credentials";

  /** The limits that the class comment names, and the time after which a transfer is slow. */
  record Limits(
      int connections,
      long bytes,
      long requestNanos,
      long sendNanos,
      long idleNanos,
      long slowNanos) {
    static final Limits DEFAULT =
        new Limits(4096, PortBudget.heapPart(8), 10 * SECOND, 20 * SECOND, 60 * SECOND, SECOND);
  }

  final Access access;
  final Limits limits;
  final PortBudget budget;

  /** The header that names the machines to authenticated clients; empty for none. */
  volatile Supplier<String> machines = () -> "";

  /** Whether refusals are sent as JSON, and not as plain text. */
  final boolean refusesInJson;

  // Used on the I/O thread only.
  final Set<Connection> connections = new LinkedHashSet<>();

  /** The sum of {@link Connection#held}. */
  long held;

  /** How many connections wait for their handlers. */
  int working;

  /** The time for the handlers of routes that set none. */
  final SilenceTimeout handlers = new SilenceTimeout(2 * SECOND);

  private long refused;
  private long dateSecond;
  private String date = "";

  final Audit audit;
  private final String name;
  private final Map<String, Route> exact = new HashMap<>();
  private final Map<String, Route> below = new HashMap<>();
  private final @Nullable SSLContext tls;
  private final LongSupplier clock;
  private final LogThrottle throttle = new LogThrottle();
  private final List<InetSocketAddress> addresses = new ArrayList<>();

  /** Null in the simulator, where {@link #simulated} has the addresses. */
  private final @Nullable EventLoopGroup threads;

  private final List<Runnable> simulated = new ArrayList<>();

  /** Runs the computations of TLS handshakes, which would delay all other connections. */
  private final ExecutorService handshakes =
      Executors.newSingleThreadExecutor(new DefaultThreadFactory("remora-http-tls", true));

  HttpPort(
      String name,
      List<InetSocketAddress> listen,
      Access access,
      List<Route> routes,
      Limits limits,
      LongSupplier clock,
      boolean refusesInJson)
      throws IOException {
    if (listen.isEmpty()) {
      throw new IllegalArgumentException(name + " needs an address to listen on");
    }
    this.name = name;
    audit = new Audit(name);
    this.access = access;
    this.limits = limits;
    this.clock = clock;
    this.refusesInJson = refusesInJson;
    routes.forEach(route -> (route.hasRest ? below : exact).put(route.path, route));
    tls = access.serverContext().orElse(null);
    long fitting = PortBudget.heapPart(8) / CONNECTION_BYTES / (tls == null ? 1 : 2);
    budget = new PortBudget(Math.min(limits.connections, fitting));
    List.of(CONNECTIONS, BYTES, CREDENTIALS).forEach(reason -> budget.refused(reason, 0));
    Calls calls = Platform.current().calls().orElse(null);
    if (calls != null) {
      threads = null;
      for (InetSocketAddress address : listen) {
        simulated.add(calls.listen(address, request -> SimulatedHttp.serve(this, request)));
        addresses.add(address);
      }
      return;
    }
    boolean daemon = Thread.currentThread().isDaemon();
    threads =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("remora-http", daemon), NioIoHandler.newFactory());
    var _ =
        threads
            .next()
            .scheduleWithFixedDelay(this::sweep, SWEEP_MILLIS, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    for (InetSocketAddress address : listen) {
      bind(address);
    }
  }

  /**
   * Starts a server. Its thread keeps the JVM alive until {@link #close}, unless the calling thread
   * is a daemon.
   *
   * @param name begins each warning, such as "replica 1"
   * @param listen the addresses, each of which has all routes
   * @param routes of two routes with the same path, the later one counts
   * @throws IOException if it cannot listen on one of the addresses
   */
  public static HttpPort start(
      String name, List<InetSocketAddress> listen, Access access, List<Route> routes)
      throws IOException {
    return new HttpPort(
        name, listen, access, routes, Limits.DEFAULT, Platform.current()::nanoTime, false);
  }

  /**
   * As {@link #start}, for clients that expect only JSON. The text of every refusal is sent as the
   * field {@code error} of an object.
   */
  public static HttpPort startForJson(
      String name, List<InetSocketAddress> listen, Access access, List<Route> routes)
      throws IOException {
    return new HttpPort(
        name, listen, access, routes, Limits.DEFAULT, Platform.current()::nanoTime, true);
  }

  private void bind(InetSocketAddress address) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(threads)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.ALLOCATOR, new HeapAllocator())
            .childOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(64, 1024, READ_BYTES_MAX))
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(
          "cannot listen on "
              + AdminClient.authority(address)
              + ": "
              + (address.isUnresolved() ? "unknown host" : bound.cause().getMessage()),
          bound.cause());
    }
    addresses.add((InetSocketAddress) bound.channel().localAddress());
  }

  /** The first address at which it listens, with the port that the system chose. */
  public InetSocketAddress address() {
    return addresses.get(0);
  }

  /** Ends all connections, and frees the addresses. It may be called again. */
  @Override
  public synchronized void close() {
    simulated.forEach(Runnable::run);
    if (threads == null || threads.isShuttingDown()) {
      return;
    }
    EventLoop loop = threads.next();
    if (!loop.inEventLoop()) {
      // Answers that are ready are sent first.
      loop.submit(() -> {}).awaitUninterruptibly(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
    }
    var ended = threads.shutdownGracefully(0, CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
    if (!loop.inEventLoop()) {
      ended.awaitUninterruptibly(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
    }
    handshakes.shutdownNow();
    budget.close();
  }

  long now() {
    return clock.getAsLong();
  }

  /** The value of the header {@code Date}. It is formatted once a second. */
  String date() {
    Instant time = Instant.now();
    if (time.getEpochSecond() != dateSecond) {
      dateSecond = time.getEpochSecond();
      date = DateFormatter.format(Date.from(time));
    }
    return date;
  }

  /** Checks the deadlines now, and waits for that. For tests that move the clock. */
  void awaitSweep() {
    Objects.requireNonNull(threads).submit(this::sweep).syncUninterruptibly();
  }

  private void sweep() {
    long now = now();
    try {
      List.copyOf(connections).forEach(connection -> connection.expire(now));
    } catch (RuntimeException | Error e) { // Netty would never run this task again.
      LOG.error("closing late HTTP connections has failed", e);
    }
  }

  private void accept(Channel channel) {
    if (budget.isFull()) {
      budget.refused(CONNECTIONS, 1);
      if (throttle.isDue(CONNECTIONS)) {
        LOG.warn(
            "{} has reached its limit of {} HTTP connections, which follows the heap and 'ulimit"
                + " -n' (client at {})",
            name,
            budget.limit(),
            channel.remoteAddress());
      }
      Object host = busiestHost();
      if (!evict(each -> each.host.equals(host)) && !evict(any -> true)) {
        var _ = channel.close();
        return;
      }
    }
    if (budget.isCrowded()) {
      channel.config().setOption(ChannelOption.SO_SNDBUF, PortBudget.SEND_BUFFER_BYTES);
    }
    if (tls != null) {
      channel.pipeline().addLast(new TlsDetector(tls));
    }
    connections.add(new Connection(this, channel));
    budget.count(connections.size());
  }

  /**
   * Whether a handler may get a further request. Connections that wait for a handler are never
   * replaced, so without this limit a log that does not answer would shut out the probes.
   */
  boolean mayWork(Route route) {
    int limit = budget.limit();
    if (working < limit - limit / 8 || PROBES.contains(route.pattern())) {
      return true;
    }
    budget.refused(CONNECTIONS, 1);
    return false;
  }

  /**
   * The host with the most connections. A lying member has the clients' certificate, and would
   * otherwise displace every new client in its handshake. Only connections without credentials
   * count while they are many.
   */
  private Object busiestHost() {
    List<Connection> strangers =
        connections.stream().filter(each -> !each.isAuthenticated()).toList();
    Map<Object, Integer> counts = new HashMap<>();
    (strangers.size() > connections.size() / 4 ? strangers : connections)
        .forEach(each -> counts.merge(each.host, 1, Integer::sum));
    return Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** Closes other connections while too many bytes are held; false if that is not enough. */
  boolean makeRoomForBytes(Connection needy) {
    while (needy.held() > SMALL_BYTES && held > limits.bytes && held > needy.held()) {
      long slow = now() - limits.slowNanos;
      budget.refused(BYTES, 1);
      // A client without credentials must not end the transfer of one that has them.
      if (!evict(
          other ->
              !other.equals(needy)
                  && other.held() > SMALL_BYTES
                  && (!other.isAuthenticated()
                      || (needy.isAuthenticated() && other.since() - slow <= 0)))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Closes the candidate that has waited longest for its client; false if there is none. A few new
   * connections go last, or each would be replaced by the next before it can show credentials. So
   * do the oldest TLS handshakes, or none would end while the replaced clients keep reconnecting.
   */
  private boolean evict(Predicate<Connection> candidate) {
    long now = now();
    Predicate<Connection> isNew = each -> each.isNew() && now - each.since() < limits.slowNanos;
    int few = connections.size() / 4;
    boolean fewAreNew = connections.stream().filter(isNew).count() <= few;
    Set<Connection> oldestHandshakes =
        connections.stream().filter(Connection::isInHandshake).limit(few).collect(toSet());
    Predicate<Connection> goesLast =
        each -> (fewAreNew && isNew.test(each)) || oldestHandshakes.contains(each);
    Optional<Connection> found =
        connections.stream()
            .filter(each -> each.state() != Connection.State.WORKING && candidate.test(each))
            .min(
                Comparator.comparing(goesLast::test)
                    .thenComparing(Connection::isAuthenticated)
                    .thenComparingLong(each -> each.since() - now));
    found.ifPresent(Connection::close);
    return found.isPresent();
  }

  /**
   * The route of a request whose headers have arrived.
   *
   * @param proven the client that the connection's certificate or an equal token has proven; null
   *     for none
   * @throws HttpException if there is none, or the client lacks its credentials or role
   */
  Route route(Request request, @Nullable ClientIdentity proven, Object from) {
    ClientIdentity client =
        proven != null
            ? proven
            : access.client(request.header("Authorization").orElse(null)).orElse(null);
    // For each request, because a connection may outlive a revocation.
    boolean isRevoked = client != null && access.revoked.test(client.id());
    request.client = isRevoked ? null : client;
    String first = request.firstSegment();
    Route route = request.restLength() > 0 ? below.get(first) : null;
    if (route == null && request.restLength() <= 1) {
      route = exact.get(first);
    }
    if (request.client == null && !(route == null ? isForMonitors() : route.open)) {
      if (isRevoked) {
        String why = "the credential of " + client + " is revoked";
        audit.refused(client, why);
        throw new HttpException(403, why);
      }
      throw unauthenticated(from);
    }

    if (route == null) {
      throw new HttpException(404, "unknown request: " + request.method() + " " + request.path());
    } else if (!route.open) {
      request.demand(route.role);
    }
    return route;
  }

  /** Lets a route answer a complete request. An administrative one is logged before its effect. */
  CompletableFuture<Response> handle(Route route, Request request, Object from) {
    ClientIdentity client = request.client;
    if (route.isAudited && client != null) {
      if (route.path.equals("/restore")) { // Its pieces and polls differ only in their queries.
        audit.piece(client, "the restore of " + request.path());
      } else {
        audit.action(client, request.line() + " from " + from);
      }
    }
    return route.handler.handle(request);
  }

  /** Monitors have no credentials, so a port that serves them tells them that a path is unknown. */
  private boolean isForMonitors() {
    return exact.values().stream().anyMatch(each -> each.open && each.pattern().equals("/metrics"));
  }

  private HttpException unauthenticated(Object from) {
    refused++;
    budget.refused(CREDENTIALS, 1);
    if (throttle.isDue("refused")) {
      LOG.warn(
          "{} has refused {} requests that lacked {}; the latest request came from {}",
          name,
          refused,
          tls == null ? "a valid token" : access.isForeign ? "a client certificate" : "TLS",
          from);
    }
    return new HttpException(
        401,
        tls == null
            ? "the token is missing or wrong"
            : access.isForeign
                ? "this request needs https and a client certificate from a trusted authority"
                : "this group uses TLS: connect with https and the client's certificate");
  }

  /** Logs an event at most once a minute for each cause, because any client can repeat it. */
  void warn(String event, Channel with, @Nullable Throwable why) {
    String cause = why == null ? "" : ": " + cause(why);
    if (throttle.isDue(event + cause)) {
      LOG.warn("{} {} (client at {}){}", name, event, with.remoteAddress(), cause);
    }
  }

  static String cause(Throwable why) {
    return why instanceof ClosedChannelException
        ? "the client closed the connection, as it does at its timeout or its end."
            + " Its own output has the reason"
        : AdminClient.reason(why);
  }

  /** Begins TLS if the first byte asks for it. Other connections reach only the open routes. */
  private final class TlsDetector extends ByteToMessageDecoder {
    private final SSLContext context;

    TlsDetector(SSLContext context) {
      this.context = context;
    }

    @Override
    protected void decode(ChannelHandlerContext own, ByteBuf bytes, List<Object> out) {
      if (bytes.getByte(bytes.readerIndex()) != TLS_HANDSHAKE) {
        own.pipeline().remove(this);
        return;
      }
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      if (access.isForeign) {
        engine.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
        engine.setWantClientAuth(true);
      } else {
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        engine.setNeedClientAuth(true);
      }
      // Without the check, the work for replaced connections would pile up before that of new ones.
      Executor unlessClosed =
          task ->
              handshakes.execute(() -> {
                if (own.channel().isOpen()) {
                  task.run();
                }
              });
      SslHandler handler = new SslHandler(engine, unlessClosed);
      handler.setHandshakeTimeoutMillis(0); // the connection has a deadline
      own.pipeline().replace(this, "tls", handler);
    }
  }
}
