package com.example.locks;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** Runs a piece of work on one machine at a time, under a lock of Apache Curator. */
public final class Turns {
  private final InterProcessMutex lock;

  /** Programs whose clients connect to the same servers take turns. */
  public Turns(CuratorFramework client) {
    lock = new InterProcessMutex(client, "/turns");
  }

  /** Connects to servers, for example {@code localhost:2181}. */
  public static CuratorFramework connect(String servers) {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(servers, new ExponentialBackoffRetry(100, 5));
    client.start();
    return client;
  }

  /**
   * Does the work and returns its result; empty if another program was at work for all of the time
   * that this one would wait.
   */
  public <T> Optional<T> take(long waitMillis, Callable<T> work) throws Exception {
    if (!lock.acquire(waitMillis, TimeUnit.MILLISECONDS)) {
      return Optional.empty();
    }
    try {
      return Optional.of(work.call());
    } finally {
      lock.release();
    }
  }

  /** Takes a turn of five seconds; the argument names the servers. */
  public static void main(String[] args) throws Exception {
    try (CuratorFramework client = connect(args[0])) {
      System.out.println("waiting for the lock at /turns");
      Optional<String> done =
          new Turns(client)
              .take(
                  60_000,
                  () -> {
                    System.out.println("working");
                    Thread.sleep(5_000);
                    return "done";
                  });
      System.out.println(done.orElse("timed out: the lock did not become free within 60 seconds"));
    }
  }
}
