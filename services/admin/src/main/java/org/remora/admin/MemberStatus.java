package org.remora.admin;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.internal.DetailedStatus;
import org.remora.group.StateLimit;
import org.remora.group.config.Credentials;
import org.remora.group.spi.Supervision;
import org.remora.log.FaultStatus;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.remora.memory.release.Release;
import org.remora.socket.ClientIdentity;
import org.remora.socket.TlsSecurity;

/**
 * The health and the status of a member, for any service on either log. {@code /health}, {@code
 * /ready}, {@code /status} and {@code /metrics} all take them from here. {@link
 * AdminServer.Builder} sets and explains the fields.
 */
final class MemberStatus {
  static final String PROGRAM_VERSION = "programVersion";
  static final String UPGRADE = "upgrade";
  static final String FEATURES = "featuresSince";

  /** After so long, the log's own answer would be too late for the port. */
  private static final long BLOCKED_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  /** Null for a log without a member. */
  @Nullable Supervision supervision;

  Supplier<Map<String, TlsSecurity.Validity>> certificates = Map::of;
  Supplier<Optional<String>> waitsFor = Optional::empty;
  @Nullable Value question;
  @Nullable StateLimit stateLimit;
  @Nullable Function<Value, Optional<String>> stateWaitsFor;
  Function<Value, Map<String, Object>> fields = answer -> Map.of();

  private final Log log;

  MemberStatus(Log log) {
    this.log = log;
  }

  CompletableFuture<Response> health() {
    long blocked = supervision == null ? 0 : supervision.blockedNanos();
    if (blocked >= BLOCKED_NANOS_MAX) {
      String why =
          "its event loop has been blocked for "
              + TimeUnit.NANOSECONDS.toSeconds(blocked)
              + " s: a command, a query or a callback does not return";
      return CompletableFuture.completedFuture(new Health(Health.WAITING, false, why).response());
    }
    return log.summary().thenCompose(this::health).thenApply(Health::response);
  }

  CompletableFuture<Health> health(LogStatus status) {
    Value asked = stateWaitsFor == null ? null : question;
    return asked != null && status.health().serves()
        ? log.readStale(asked).thenApply(answer -> health(status, answer))
        : CompletableFuture.completedFuture(health(status, null));
  }

  /** The answer is that to the {@link #question}; null without one. */
  private Health health(LogStatus status, @Nullable Value answer) {
    Optional<String> ofState =
        answer == null || stateWaitsFor == null ? Optional.empty() : stateWaitsFor.apply(answer);
    Map<String, TlsSecurity.Validity> all = new TreeMap<>(certificates.get());
    Optional<String> ending = firstWarning(all.values(), Instant.MAX);
    // A replica needs these only to call others.
    all.remove(ClientIdentity.SHARED);
    all.remove(Credentials.OF_MEMBERS);
    // The log goes on over its open connections, but a new one is refused.
    Optional<String> expired =
        firstWarning(all.values(), Instant.ofEpochMilli(Platform.current().currentTimeMillis()));
    Health health = Health.of(status, waitsFor.get().or(() -> ofState).or(() -> expired));
    String trouble = supervision == null ? "" : supervision.taskTrouble();
    trouble = trouble.isEmpty() ? ending.orElse("") : trouble;
    return trouble.isEmpty() || !health.word().equals(LogStatus.Health.UP.name())
        ? health
        : new Health(LogStatus.Health.DEGRADED.name(), true, trouble);
  }

  private static Optional<String> firstWarning(
      Collection<TlsSecurity.Validity> all, Instant endsBefore) {
    return all.stream()
        .filter(each -> !each.warning().isEmpty() && each.until().isBefore(endsBefore))
        .min(Comparator.comparing(TlsSecurity.Validity::until))
        .map(TlsSecurity.Validity::warning);
  }

  private Map<String, Object> fields(@Nullable Value answer) {
    Map<String, Object> all = new LinkedHashMap<>(answer == null ? Map.of() : fields.apply(answer));
    if (stateLimit != null) {
      all.put("stateBytes", stateLimit.size());
      stateLimit.bytes().ifPresent(bytes -> all.put("stateLimitBytes", bytes));
    }
    // A service may have had fields of these names before the host had them.
    all.putIfAbsent("release", Release.CURRENT.version());
    Optional.ofNullable(supervision)
        .flatMap(Supervision::service)
        .ifPresent(service -> add(service, all));
    log.feature(ReleaseExchange.class)
        .ifPresent(exchange -> {
          all.putIfAbsent("replicaReleases", exchange.versions());
          all.putIfAbsent(FEATURES, exchange.features().since());
        });
    return all;
  }

  private static void add(Supervision.Service service, Map<String, Object> fields) {
    fields.putIfAbsent("serviceVersion", service.version());
    fields.putIfAbsent(PROGRAM_VERSION, service.programVersion());
    if (!service.upgrade().isEmpty()) {
      fields.putIfAbsent(UPGRADE, service.upgrade());
    }
    if (service.timeMillis() > 0) {
      fields.putIfAbsent("agreedTime", Instant.ofEpochMilli(service.timeMillis()).toString());
    }
  }

  CompletableFuture<Response> json() {
    return log.feature(DetailedStatus.class)
        .map(each -> each.stored().thenCompose(stored -> json(each, stored, question)))
        .or(() -> log.feature(FaultStatus.class).map(this::json))
        .orElseGet(() ->
            question == null
                ? log.summary().thenApply(now -> json(now, null))
                : log.summary().thenCombine(log.readStale(question), this::json))
        .thenApply(json -> Response.json(200, json));
  }

  private String json(LogStatus now, @Nullable Value answer) {
    return StatusJson.of(now, health(now, answer), fields(answer));
  }

  private CompletableFuture<String> json(FaultStatus faults) {
    return question == null
        ? faults.report().thenApply(now -> json(now, null))
        : faults.report(question, this::json);
  }

  private String json(FaultStatus.Report now, @Nullable Value answer) {
    return StatusJson.of(now, health(now.summary(), answer), fields(answer));
  }

  /** The status and the service's fields are of one moment, so that replicas can be compared. */
  private CompletableFuture<String> json(
      DetailedStatus detailed, long stored, @Nullable Value asked) {
    CompletableFuture<Function<LogStatus, String>> json =
        asked == null
            ? detailed.status().thenApply(now -> json(now, stored, null))
            : detailed.status(asked, (now, answer) -> json(now, stored, answer));
    // A replica that differs from another one answers no question, but must still say so.
    return json.thenCompose(with -> log.summary().thenApply(with))
        .exceptionallyCompose(failure ->
            log.summary()
                .thenCompose(all ->
                    asked != null && all.health() == LogStatus.Health.CUT_OFF
                        ? json(detailed, stored, null)
                        : CompletableFuture.failedFuture(failure)));
  }

  private Function<LogStatus, String> json(ReplicaStatus now, long stored, @Nullable Value answer) {
    return all -> StatusJson.of(now, stored, health(all, answer), fields(answer));
  }
}
