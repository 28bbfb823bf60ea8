package org.remora.admin;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.PrometheusText;
import org.remora.log.FaultStatus;
import org.remora.log.Log;
import org.remora.log.LogStatus;

/**
 * Formats metrics in the text format of Prometheus. The Prometheus libraries are loaded at the
 * first request, so that they do not delay the start of a replica.
 */
final class MetricsPage {
  /** The content type of {@link #text}. */
  static final String TYPE = PrometheusText.CONTENT_TYPE;

  private static final int WAITING_MAX = 64;

  private final List<MeterBinder> figures;
  private final Log log;

  /** At most one thread, which ends when it is idle. Meters may be slow. */
  private final Executor thread =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(WAITING_MAX),
          task -> {
            Thread made = new Thread(task, "remora-metrics");
            made.setDaemon(true);
            return made;
          });

  private @Nullable PrometheusMeterRegistry registry;

  MetricsPage(List<MeterBinder> figures, Log log) {
    this.figures = figures;
    this.log = log;
  }

  CompletableFuture<String> text() {
    CompletableFuture<String> meters =
        CompletableFuture.completedFuture(this).thenApplyAsync(MetricsPage::scrape, thread);
    // Only the log for crash faults has meters of its own.
    return log.feature(FaultStatus.class)
        .map(faults -> meters.thenCombine(faults.report(), (text, now) -> text + gauges(now)))
        .orElse(meters);
  }

  private synchronized String scrape() {
    PrometheusMeterRegistry known = registry;
    if (known == null) {
      known = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
      for (MeterBinder each : figures) {
        each.bindTo(known);
      }
      registry = known;
    }
    return known.scrape(TYPE);
  }

  /** A figure that the crash log has too has the name of {@code ReplicaMetrics}. */
  private static String gauges(FaultStatus.Report report) {
    LogStatus status = report.summary();
    Map<String, Number> all = new LinkedHashMap<>();
    all.put("leads", status.leads() ? 1 : 0);
    all.put("serves", status.health().serves() ? 1 : 0);
    all.put("term", status.term());
    all.put("applied", status.applied());
    all.put("checkpoint", report.checkpoint());
    all.put("timeout_seconds", report.timeoutNanos() / 1e9);
    all.put("counts_as_faulty", report.countsAsFaulty() ? 1 : 0);
    all.put("liars", report.liars().size());
    all.put("replicas_silent", report.silentReplicas().size());
    all.put("memories_silent", report.silentMemories().size());
    all.put("memories_emptied", report.emptiedMemories().size());
    PrometheusText text = new PrometheusText();
    all.forEach(
        (name, value) ->
            text.gauge("remora_log_" + name, "process", Map.of(status.process(), value)));
    return text.toString();
  }
}
