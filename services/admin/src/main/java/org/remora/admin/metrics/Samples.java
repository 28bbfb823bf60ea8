package org.remora.admin.metrics;

import java.util.Map;
import java.util.function.Function;
import org.remora.admin.text.PrometheusText;
import org.remora.memory.metrics.Histogram;

/** Writes metrics that are named {@code remora_…}, each with its help text. */
final class Samples {
  private static final String PREFIX = "remora_";

  private final PrometheusText text = new PrometheusText();

  Samples gauge(String name, String help, Number value) {
    text.family(PREFIX + name, "gauge", help).sample(PREFIX + name, Map.of(), value);
    return this;
  }

  Samples flag(String name, String help, boolean value) {
    return gauge(name, help, value ? 1 : 0);
  }

  Samples counter(String name, String help, Number value) {
    text.family(PREFIX + name, "counter", help).sample(PREFIX + name, Map.of(), value);
    return this;
  }

  Samples histogram(String name, String help, Histogram value) {
    text.family(PREFIX + name, "histogram", help).histogram(PREFIX + name, Map.of(), value);
    return this;
  }

  /** One sample for each key, which is the value of the label. */
  <T> Samples gauges(
      String name, String help, String label, Map<String, T> all, Function<T, Number> value) {
    text.family(PREFIX + name, "gauge", help);
    all.forEach((key, each) -> text.sample(PREFIX + name, Map.of(label, key), value.apply(each)));
    return this;
  }

  Samples counters(String name, String help, String label, Map<String, Long> all) {
    text.family(PREFIX + name, "counter", help);
    all.forEach((key, each) -> text.sample(PREFIX + name, Map.of(label, key), each));
    return this;
  }

  <T> Samples histograms(
      String name, String help, String label, Map<String, T> all, Function<T, Histogram> value) {
    text.family(PREFIX + name, "histogram", help);
    all.forEach(
        (key, each) -> text.histogram(PREFIX + name, Map.of(label, key), value.apply(each)));
    return this;
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
