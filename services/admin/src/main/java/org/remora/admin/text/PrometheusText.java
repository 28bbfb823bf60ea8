package org.remora.admin.text;

import java.util.Map;
import java.util.StringJoiner;

/**
 * Builds a page in the text format of Prometheus, with exactly the given names. Micrometer would
 * append suffixes that the dashboards of ZooKeeper and Fabric do not know.
 */
public final class PrometheusText {
  /** The content type of such a page. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private final StringBuilder text = new StringBuilder();

  /** Begins the samples of a counter, gauge, histogram or summary. */
  public PrometheusText type(String name, String type) {
    text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
    return this;
  }

  /** Adds a sample, with its labels in the order of the map. */
  public PrometheusText sample(String name, Map<String, String> labels, Number value) {
    StringJoiner all = new StringJoiner(",", "{", "}").setEmptyValue("");
    labels.forEach((label, is) -> all.add(label + "=\"" + escaped(is) + '"'));
    text.append(name).append(all).append(' ').append(value).append('\n');
    return this;
  }

  private static String escaped(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  /** Adds a gauge without labels. */
  public void gauge(String name, Number value) {
    type(name, "gauge").sample(name, Map.of(), value);
  }

  /** Adds a gauge with one sample for each value of a label. */
  public void gauge(String name, String label, Map<?, ? extends Number> values) {
    type(name, "gauge");
    values.forEach((key, value) -> sample(name, Map.of(label, String.valueOf(key)), value));
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
