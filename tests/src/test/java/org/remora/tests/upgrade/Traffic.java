package org.remora.tests.upgrade;

/** Clients that use a service without a break, and remember its answers. */
public interface Traffic extends AutoCloseable {
  /** Waits for more answers. The clients of this replica, counted from 1, are among them. */
  void awaitProgress(int replica) throws Exception;

  /**
   * Stops the clients, and checks that all replicas have each answered change exactly once.
   *
   * @return the number of answers
   */
  long verify() throws Exception;

  @Override
  void close();
}
