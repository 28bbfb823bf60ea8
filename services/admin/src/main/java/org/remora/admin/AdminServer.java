package org.remora.admin;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.embedded.EmbeddedService;
import org.remora.admin.metrics.MetricsPage;
import org.remora.crash.log.CapturedState;
import org.remora.group.Member;
import org.remora.group.StateLimit;
import org.remora.group.spi.Supervision;
import org.remora.log.Log;
import org.remora.log.internal.MemberName;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.socket.TlsSecurity;

/**
 * The admin port of one member, for any service on either log. Thread-safe.
 *
 * <pre>
 * GET  /health                 200 if the member serves, else 503; the body names its health
 * GET  /ready                  the same without authentication, for probes
 * GET  /status                 200 and the status as JSON
 * GET  /metrics                200 and figures in the text format of Prometheus
 * POST /members/CHANGE/NUMBER  200; CHANGE is add-replica, remove-replica, add-memory
 *                              or remove-memory
 * GET  /machines               at a {@link Member} of the crash log: its list of machines
 * POST /machines/CHANGE        likewise: the machine's number, and then the list. CHANGE is add,
 *                              admit/N, replace/N, move/N or remove/N; the parameters are host,
 *                              card and port. {@link MachineClient} calls it
 * POST /lead                   200 once this replica leads
 * POST /log?ring=N             200: sets the size of the log's ring buffer; the
 *                              parameters window and entry-bytes work likewise
 * GET  /backup                 200 and the whole state, as {@link Backup} reads it
 * GET  /backup?stale           on the crash log: this replica's own state, without a majority
 * GET  /backup?entry=N         on the Byzantine log instead: the state after entry N, or 409
 * PUT  /restore/HASH?offset=N  a piece of the backup that has this SHA-256 hash
 * POST /restore/HASH           restores it: 202 meanwhile, then 200 or 409. {@link Backup#restore}
 *                              calls both
 * GET  /accept-loss            200 and a report on lost data, in JSON
 * POST /accept-loss?entry=N    200: continues the log, giving up all entries after N
 * POST /upgrade-service/V      at a typed service: 200 once the group runs version V, or 409. Each
 *                              further /N is a replica that the switch does not wait for
 * POST /reset-time/MILLIS      likewise: sets the agreed time back. MILLIS is the caller's time
 * POST /revoke/NAME/ID         at a {@link Member}: 200 once it has stored that revocation
 * POST /sessions               200 and the number of a new session, which takes an entry
 * POST /requests               at a Byzantine {@link Member}: answers a {@link SignedClient}
 * GET  /successions/…          likewise: the ends of earlier logs, after a replacement
 * </pre>
 *
 * <p>The routes after {@code /metrics} answer 501 if the log lacks the feature. Status 503 means
 * that the member had no answer in time; the client should ask again, or ask another member. A
 * request without the credentials of {@link Access} gets 401, and one with too low a role or a
 * revoked credential 403. A monitor may get health, status, metrics, machines and successions.
 * {@link HttpPort} names the limits.
 */
public final class AdminServer implements AutoCloseable {
  private final HttpPort port;
  private final RestoreRoute restores;

  private AdminServer(HttpPort port, RestoreRoute restores) {
    this.port = port;
    this.restores = restores;
  }

  /**
   * Starts the admin port of a member, with the address and the credentials of its group.
   *
   * @throws IOException if it cannot listen there
   * @throws IllegalArgumentException if the group gives the member no {@code admin} address
   */
  public static AdminServer start(Member member) throws IOException {
    return of(member).start();
  }

  /** Prepares the admin port of a member, with its metrics and its group's address, if any. */
  public static Builder of(Member member) {
    Builder builder = new Builder(member.log(), Access.ofReplica(member.group(), member.number()));
    member.group().boundAdmin(member.number()).ifPresent(builder::listen);
    builder.page.add(member);
    Supervision supervision = Supervision.of(member);
    builder.status.supervision = supervision;
    builder.route(RevocationRoute.of(supervision));
    if (supervision.service().isPresent()) {
      new ServiceRoutes(member, supervision, builder.rules).all().forEach(builder::route);
    }
    member.stateLimit().ifPresent(builder::stateLimit);
    builder.store = member.group().storeOf(member.number());
    builder.restore(file -> {
      member.restore(file);
      return "the group has restored the backup";
    });
    builder.member = member;
    builder.routes.addAll(
        builder.rules.routes(member, builder.access, header -> builder.machines = header));
    return builder;
  }

  /** Prepares the admin port of a log that was started without a {@link Member}. */
  public static Builder of(Log log, InetSocketAddress listen, Access access) {
    return new Builder(log, access).listen(listen);
  }

  /** Where it listens, with the port that the system chose. */
  public InetSocketAddress address() {
    return port.address();
  }

  /** Ends all connections, and frees the address. The member goes on. */
  @Override
  public void close() {
    port.close();
    restores.close();
  }

  /**
   * Collects what a service adds to the admin port. The functions that it is given must not block.
   * Not thread-safe, and not to be changed after {@link #start}.
   */
  public static final class Builder {
    private final Log log;
    private final PortRules rules;
    private Access access;
    private volatile String machines = "";
    final List<InetSocketAddress> addresses = new ArrayList<>();
    final MetricsPage page;

    /** Null before {@link #start}. */
    @Nullable AdminServer started;

    private final List<Route> routes = new ArrayList<>();
    private final List<String> open = new ArrayList<>();
    private final MemberStatus status;
    private @Nullable Path store;
    private @Nullable Member member;
    private Backup.Restorer restorer =
        file -> {
          throw new IOException("this service cannot restore a backup");
        };

    Builder(Log log, Access access) {
      this.log = log;
      status = new MemberStatus(log);
      page = new MetricsPage("process", log.process());
      status.certificates = page::validities;
      this.access = access;
      rules = PortRules.of(log);
    }

    /** Listens at this address, in place of any other. */
    public Builder listen(InetSocketAddress address) {
      addresses.clear();
      return alsoListen(address);
    }

    /** Serves all routes at this address too, unless it has that address already. */
    public Builder alsoListen(InetSocketAddress address) {
      if (!addresses.contains(address)) {
        addresses.add(address);
      }
      return this;
    }

    /** Admits these credentials in place of the group's. */
    public Builder access(Access other) {
      access = other;
      return this;
    }

    /** Adds the size and the limit of the state to {@code /status} and {@code /metrics}. */
    void stateLimit(StateLimit state) {
      status.stateLimit = state;
      metrics(registry -> {
        Gauge.builder("remora.state.bytes", state::size)
            .description("The estimated heap that the replicated state takes")
            .register(registry);
        Gauge.builder(
                "remora.state.limit.bytes",
                () -> state.bytes().stream().asDoubleStream().findAny().orElse(Double.NaN))
            .description("The size beyond which the state refuses to grow; NaN without a limit")
            .register(registry);
      });
    }

    /**
     * Lets health and metrics warn of the end of a certificate, as they do for the group's.
     *
     * @param validity such as {@link TlsSecurity#validity}. It must not block
     */
    public Builder certificate(String name, Supplier<TlsSecurity.Validity> validity) {
      page.addCertificate(name, validity);
      return this;
    }

    /** Adds meters to {@code /metrics}. */
    public Builder metrics(MeterBinder figures) {
      page.add(figures);
      return this;
    }

    /** Begins {@code /metrics} with whole lines in the text format of Prometheus. */
    public Builder metricsText(Supplier<CompletableFuture<String>> lines) {
      page.beginWith(lines);
      return this;
    }

    /**
     * Adds the size of a service's own file or directory to {@code /metrics}, with the free space
     * there.
     *
     * @param name the value of the label {@code files}
     * @throws IllegalArgumentException if that name is taken
     */
    public Builder metricsOfFiles(String name, Path path) {
      page.addFiles(name, path);
      return this;
    }

    /**
     * Adds fields of the state machine to {@code /status}.
     *
     * @param question is asked as by {@link Log#readStale}
     * @param fields makes fields of the answer; their values are texts, booleans, numbers or lists
     *     of numbers
     */
    public Builder status(Value question, Function<Value, Map<String, Object>> fields) {
      status.question = question;
      status.fields = fields;
      return this;
    }

    /**
     * Lets the service veto its log's health. While there is a reason, a member whose log serves
     * has the health WAITING, and {@code /health} answers 503 with that reason. Any thread may ask.
     */
    public Builder waitsFor(Supplier<Optional<String>> reason) {
      status.waitsFor = reason;
      return this;
    }

    /**
     * As {@link #waitsFor}, for a reason that is in the state machine.
     *
     * @param reason gets the answer to the question of {@link #status}; without one it is not
     *     called
     */
    public Builder stateWaitsFor(Function<Value, Optional<String>> reason) {
      status.stateWaitsFor = reason;
      return this;
    }

    /** Makes {@code /backup} from this state, in place of the state machine's captured one. */
    public Builder backup(Supplier<CompletableFuture<CapturedState>> state) {
      return route(Backup.route(request -> state.get()));
    }

    /** Lets {@code remora client restore} fill the service. A typed service needs no restorer. */
    public Builder restore(Backup.Restorer ofService) {
      restorer = Objects.requireNonNull(ofService);
      return this;
    }

    /** Adds a route. It replaces any earlier one with the same path, also a built-in one. */
    public Builder route(Route route) {
      routes.add(route);
      return this;
    }

    /**
     * Makes the routes with these paths, such as {@code /metrics}, {@linkplain Route#open open}.
     */
    public Builder open(String... paths) {
      open.addAll(List.of(paths));
      return this;
    }

    /**
     * Starts to serve, as by {@link HttpPort#start}. It replaces a port at the same address that
     * the member has opened by itself.
     *
     * @throws IOException if it cannot listen
     * @throws IllegalArgumentException if there is no address, or an open path has no route
     */
    public AdminServer start() throws IOException {
      String name = MemberName.of(log);
      if (addresses.isEmpty()) {
        throw new IllegalArgumentException(
            name + " has no admin port: give it 'admin: PORT' in the group");
      }
      page.measure(log, now -> status.health(now).thenApply(Health::word), rules::progressMetrics);
      List<Route> all = new ArrayList<>(new LogRoutes(log, rules).all());
      all.add(
          Route.of("GET", "/health", request -> status.health())
              .needs(ClientIdentity.Role.MONITOR));
      all.add(Route.of("GET", "/ready", request -> status.health()).open());
      all.add(
          Route.of("GET", "/status", request -> status.json()).needs(ClientIdentity.Role.MONITOR));
      all.add(page.route());
      RestoreRoute restores =
          new RestoreRoute(
              log,
              store != null && Files.isDirectory(store) ? store : null,
              restorer,
              (backup, signature) -> rules.acceptsRestore(member, backup, signature));
      all.add(restores.route());
      all.addAll(routes);
      for (String path : open) {
        if (all.stream().noneMatch(route -> route.pattern().equals(path))) {
          throw new IllegalArgumentException("there is no route " + path + " to open");
        }
      }
      all.replaceAll(route -> open.contains(route.pattern()) ? route.open() : route);
      EmbeddedService.giveWay(log, addresses);
      HttpPort port = HttpPort.start(name, addresses, access, all);
      port.machines = () -> machines;
      page.add(port.budget);
      started = new AdminServer(port, restores);
      return started;
    }
  }
}
