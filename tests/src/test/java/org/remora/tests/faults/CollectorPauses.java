package org.remora.tests.faults;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/** Writes the long pauses of a process's garbage collector to its log, and finds them there. */
final class CollectorPauses {
  /** A leader may be silent for 650 ms, and its last heartbeat is older than the pause. */
  private static final long LONG_MILLIS = 500;

  /** The time in which a process that continues learns what has happened meanwhile. */
  private static final Duration NEAR = Duration.ofSeconds(2);

  private static final Pattern PAUSE = Pattern.compile("(\\S+) the collector has paused");

  private CollectorPauses() {}

  /** From now on, reports each long pause of this JVM on the standard error. */
  static void log() {
    for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      ((NotificationEmitter) collector)
          .addNotificationListener((collection, _) -> report(collection), null, null);
    }
  }

  private static void report(Notification collection) {
    var info = GarbageCollectionNotificationInfo.from((CompositeData) collection.getUserData());
    long millis = info.getGcInfo().getDuration();
    if (millis >= LONG_MILLIS) {
      // One write, so that no other line of the log gets into this one.
      System.err.print(
          "%s the collector has paused this process for %d ms%n".formatted(Instant.now(), millis));
    }
  }

  /** Whether the log has a long pause that ended at about that time. */
  static boolean endedNear(String log, Instant time) {
    return PAUSE
        .matcher(log)
        .results()
        .map(pause -> Duration.between(Instant.parse(pause.group(1)), time).abs())
        .anyMatch(distance -> distance.compareTo(NEAR) <= 0);
  }
}
