package org.remora.tests.zookeeper;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.StandardLockInternalsDriver;
import org.apache.curator.framework.recipes.locks.TestInterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Slow;

/**
 * Curator's tests of its mutex. Two of them have races inside the client, and are replaced here.
 */
@Slow
public class CuratorMutexTest extends TestInterProcessMutex {
  private static final String LOCK = "/kept-lock";

  /**
   * A lock on a persistent node outlives its session, and the next session releases it.
   *
   * <p>Curator's version expires the session inside the client and retries once, after 1 ms. It
   * fails if the client's event thread has not run by then, also with ZooKeeper's own server. This
   * version closes the session and opens another before it goes on.
   */
  @Test
  @Override
  public void testPersistentLock() throws Exception {
    try (CuratorFramework client =
        CuratorFrameworkFactory.newClient(server.getConnectString(), new RetryOneTime(1))) {
      client.start();
      InterProcessMutex lock = new InterProcessMutex(client, LOCK, new PersistentNodes());
      assertTrue(lock.acquire(30, SECONDS));
      List<String> held = client.getChildren().forPath(LOCK);
      assertEquals(1, held.size());

      ZooKeeper first = client.getZookeeperClient().getZooKeeper();
      client.getZookeeperClient().reset();
      assertEquals(held, client.getChildren().forPath(LOCK));
      assertNotEquals(
          first.getSessionId(), client.getZookeeperClient().getZooKeeper().getSessionId());

      lock.release();
      assertEquals(List.of(), client.getChildren().forPath(LOCK));
    }
  }

  /**
   * A thread takes its lock three times, and another gets it only after the third release.
   *
   * <p>In Curator's version the holder releases after 10 s, and the other thread gives up after 10
   * s. It fails if the release comes first. This version releases after the other has given up.
   */
  @Test
  @Override
  public void testReentrant2Threads() throws Exception {
    ExecutorService other = Executors.newSingleThreadExecutor();
    try (CuratorFramework client =
        CuratorFrameworkFactory.newClient(server.getConnectString(), new RetryOneTime(1))) {
      client.start();
      InterProcessMutex lock = new InterProcessMutex(client, LOCK);
      for (int i = 0; i < 3; i++) {
        assertTrue(lock.acquire(30, SECONDS));
      }
      for (int i = 0; i < 3; i++) {
        assertFalse(other.submit(() -> lock.acquire(1, SECONDS)).get());
        assertTrue(lock.isOwnedByCurrentThread());
        lock.release();
      }
      assertFalse(lock.isAcquiredInThisProcess());
      assertTrue(other.submit(() -> lock.acquire(30, SECONDS)).get());
    } finally {
      other.shutdownNow();
    }
  }

  private static final class PersistentNodes extends StandardLockInternalsDriver {
    @Override
    public String createsTheLock(CuratorFramework client, String path, byte[] data)
        throws Exception {
      return client
          .create()
          .creatingParentsIfNeeded()
          .withProtection()
          .withMode(CreateMode.PERSISTENT)
          .forPath(path);
    }
  }
}
