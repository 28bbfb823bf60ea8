package org.remora.coordination.server;

import static java.util.concurrent.CompletableFuture.supplyAsync;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.remora.coordination.server.Traffic.Series;
import org.remora.coordination.tree.Footprint;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.internal.DetailedStatus;
import org.remora.log.Log;
import org.remora.memory.ProcessContext;
import org.remora.memory.platform.Platform;

/**
 * Collects the figures of a coordination server under the names that ZooKeeper gives them in {@code
 * mntr} and for Prometheus. Figures of things that this service lacks are left out.
 */
final class Figures {
  /**
   * The ZooKeeper release whose protocol this server speaks. Clients read it to find out which
   * requests are supported.
   */
  static final String VERSION = "3.9.5-remora, built on 2026-01-01 00:00 UTC";

  /** The mode of a single server. */
  static final String STANDALONE = "standalone";

  private final ProcessContext process;
  private final Log log;
  private final Clients clients;
  private final SessionTracker tracker;
  private final Platform platform = Platform.current();
  private final long startedAt = platform.nanoTime();

  Figures(ProcessContext process, Log log, Clients clients, SessionTracker tracker) {
    this.process = process;
    this.log = log;
    this.clients = clients;
    this.tracker = tracker;
  }

  int self() {
    return log.process();
  }

  boolean isAlone() {
    return tracker.mode().equals(STANDALONE);
  }

  long uptimeMillis() {
    return Traffic.millis(platform.nanoTime() - startedAt);
  }

  <T> CompletableFuture<T> inBackground(Supplier<T> work) {
    return platform.isSimulated() ? supplyAsync(work, process::execute) : supplyAsync(work);
  }

  /** All figures: numbers and texts. May be called on any thread; completes on the event loop. */
  CompletableFuture<Map<String, Object>> collect() {
    // Counting file descriptors takes too long for the event loop.
    return inBackground(Figures::ofProcess)
        .thenComposeAsync(
            values -> {
              addOwn(values);
              DetailedStatus details = log.feature(DetailedStatus.class).orElse(null);
              return isAlone() || details == null
                  ? CompletableFuture.completedFuture(values)
                  : details.status().thenApply(status -> addGroup(values, status));
            },
            process::execute);
  }

  private static Map<String, Object> ofProcess() {
    Map<String, Object> values = new TreeMap<>();
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      values.put("open_file_descriptor_count", system.getOpenFileDescriptorCount());
      values.put("max_file_descriptor_count", system.getMaxFileDescriptorCount());
    }
    return values;
  }

  private void addOwn(Map<String, Object> values) {
    values.put("version", VERSION);
    values.put("server_state", tracker.mode());
    values.put("uptime", uptimeMillis());
    values.put("num_alive_connections", clients.all().size());
    values.put("connection_request_count", clients.counts.connections);
    Budget budget = clients.budget;
    values.putAll(budget.port.refusals());
    values.put("connection_bytes", budget.bytes());
    values.put("connection_bytes_limit", budget.bytesMax);
    values.put("auth_failed_count", clients.counts.failedLogins);
    values.put("stale_sessions_expired", clients.counts.expiredSessions);
    values.put("outstanding_requests", clients.batches.size());
    values.put("batches_appended", clients.batches.appended());
    Traffic traffic = clients.traffic;
    addLatency(values, "latency", traffic.latency);
    addSummary(values, "readlatency", traffic.reads);
    addSummary(values, "updatelatency", traffic.writes);
    values.put("packets_received", traffic.received.count);
    values.put("packets_sent", traffic.sent.count);
    values.put("bytes_received_count", traffic.received.sum);
    values.put("response_bytes", traffic.sent.sum);
    values.put("last_client_response_size", traffic.sent.last);
    values.put("min_client_response_size", traffic.sent.min);
    values.put("max_client_response_size", traffic.sent.max);
    values.put("znode_count", clients.state.nodes());
    values.put("watch_count", clients.watches.data.size() + clients.watches.children.size());
    values.put("global_sessions", clients.state.sessions().size());
    values.put("local_sessions", 0);
    values.put(
        "ephemerals_count",
        clients.state.sessions().stream().mapToInt(each -> each.ephemerals.size()).sum());
    values.put("approximate_data_size", Footprint.ofData(clients.state.root()));
  }

  static void addLatency(Map<String, Object> values, String name, Series nanos) {
    values.put("min_" + name, Traffic.millis(nanos.min));
    values.put("avg_" + name, Traffic.meanMillis(nanos));
    values.put("max_" + name, Traffic.millis(nanos.max));
  }

  private static void addSummary(Map<String, Object> values, String name, Series nanos) {
    addLatency(values, name, nanos);
    values.put("cnt_" + name, nanos.count);
    values.put("sum_" + name, BigDecimal.valueOf(nanos.sum / 1_000, 3));
  }

  private Map<String, Object> addGroup(Map<String, Object> values, ReplicaStatus status) {
    boolean leads = "leader".equals(values.get("server_state"));
    String role = leads ? "leading" : "following";
    values.put(
        "peer_state",
        status.leader() == 0
            ? "looking - election"
            : role + (status.transferring() ? " - synchronization" : " - broadcast"));
    values.put("quorum_size", status.configuration().replicas().stream().count());
    if (leads) {
      // Every server appends in each round, so a stopped follower soon falls below this entry.
      long settled = Math.max(1, tracker.appliedEarlier());
      long synced =
          status.configuration().replicas().stream()
              .filter(other -> other != status.process() && other <= status.appliedBy().size())
              .filter(other -> status.appliedBy().get(other - 1) >= settled)
              .count();
      values.put("learners", synced);
      values.put("followers", synced); // its name before release 3.6
      values.put("synced_followers", synced);
      // Observers report themselves as followers, and a sync is an ordinary entry of the log.
      values.put("synced_observers", 0);
      values.put("synced_non_voting_followers", 0);
      values.put("pending_syncs", 0);
      values.put("leader_uptime", Traffic.millis(tracker.ledNanos()));
    }
    return values;
  }
}
