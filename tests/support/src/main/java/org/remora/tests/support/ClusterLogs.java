package org.remora.tests.support;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Adds the logs of a test's {@link Cluster}s to its failure. JUnit finds it as a service. */
public final class ClusterLogs implements BeforeEachCallback, AfterEachCallback {
  @Override
  public void beforeEach(ExtensionContext test) {
    Cluster.CLOSED.clear();
  }

  @Override
  public void afterEach(ExtensionContext test) {
    for (String logs : Cluster.CLOSED) {
      test.getExecutionException()
          .ifPresent(
              failure -> failure.addSuppressed(new AssertionError("the processes:\n" + logs)));
    }
  }
}
