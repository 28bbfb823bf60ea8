package org.remora.admin.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import org.remora.admin.text.PrometheusText;

/**
 * Micrometer's registry for Prometheus. It is called by reflection, because Micrometer 1.13 moved
 * it to another package and the application chooses the version.
 */
record PrometheusMeters(MeterRegistry registry) {
  static PrometheusMeters create() {
    try {
      try {
        return from("io.micrometer.prometheusmetrics");
      } catch (ClassNotFoundException before113) {
        return from("io.micrometer.prometheus");
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "the meters need io.micrometer:micrometer-registry-prometheus 1.12 or later", e);
    }
  }

  private static PrometheusMeters from(String place) throws ReflectiveOperationException {
    Class<?> config = Class.forName(place + ".PrometheusConfig");
    return new PrometheusMeters(
        Class.forName(place + ".PrometheusMeterRegistry")
            .asSubclass(MeterRegistry.class)
            .getConstructor(config)
            .newInstance(config.getField("DEFAULT").get(null)));
  }

  /** All meters in the text format of Prometheus. */
  String text() {
    try {
      Object text =
          registry
              .getClass()
              .getMethod("scrape", String.class)
              .invoke(registry, PrometheusText.CONTENT_TYPE);
      // Version 1.12 ends each list of labels with a comma.
      return text.toString().replaceAll("(?m),(} \\S+)$", "$1");
    } catch (ReflectiveOperationException e) {
      Throwable why = e.getCause() == null ? e : e.getCause();
      throw new IllegalStateException("Micrometer cannot write the meters: " + why, why);
    }
  }
}
