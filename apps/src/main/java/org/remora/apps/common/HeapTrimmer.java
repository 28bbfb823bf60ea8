package org.remora.apps.common;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import javax.management.NotificationEmitter;

/**
 * Makes the serial collector collect its old generation whenever that has doubled. By itself it
 * enlarges the generation up to its maximum first, so a member's memory would follow its writes.
 */
public final class HeapTrimmer {
  private static final long BYTES_MIN = 64 << 20;

  private HeapTrimmer() {}

  /** Begins for this JVM. Does nothing with another collector. */
  public static void start() {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getName().equals("Tenured Gen")) {
        ((NotificationEmitter) ManagementFactory.getMemoryMXBean())
            .addNotificationListener((_, _) -> collect(pool), null, null);
        watch(pool);
      }
    }
  }

  private static void collect(MemoryPoolMXBean old) {
    System.gc();
    watch(old);
  }

  private static void watch(MemoryPoolMXBean old) {
    long used = old.getUsage().getUsed();
    old.setUsageThreshold(Math.min(used + Math.max(used, BYTES_MIN), old.getUsage().getMax()));
  }
}
