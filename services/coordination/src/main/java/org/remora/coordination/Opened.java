package org.remora.coordination;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the resources that a constructor has opened so far. If a later step of the constructor
 * fails, {@link #close} closes them in reverse order.
 */
final class Opened {
  private static final Logger LOG = LoggerFactory.getLogger(Opened.class);

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  <T extends AutoCloseable> T add(T resource) {
    resources.push(resource);
    return resource;
  }

  /** Called when all steps have succeeded: {@link #close} then closes nothing. */
  void keep() {
    resources.clear();
  }

  void close() {
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("cannot close a resource after a failed start", e);
      }
    }
  }
}
