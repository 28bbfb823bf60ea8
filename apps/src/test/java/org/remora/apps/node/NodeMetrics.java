package org.remora.apps.node;

import java.util.List;

/** Gives the reference access to the metrics of a node. */
public final class NodeMetrics {
  private NodeMetrics() {}

  /** The page of metrics, without samples. */
  public static String page() {
    return NodePort.metricsText(List.of());
  }
}
