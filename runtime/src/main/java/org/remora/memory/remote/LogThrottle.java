package org.remora.memory.remote;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.remora.memory.platform.Platform;

/**
 * Rate-limits repeated log messages. The caller groups the messages by a key, the <em>subject</em>.
 * The first message of a subject is logged at once, and later messages at most once a minute.
 * Unauthenticated peers could cause any number of different subjects, so the number of subjects
 * that are logged per minute is limited too. Thread-safe.
 */
public final class LogThrottle {
  private static final long NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int SUBJECTS_MAX = 16;

  private final Map<Object, Long> logged = new HashMap<>();

  /** Creates a throttle that has logged nothing yet. */
  public LogThrottle() {}

  /** Whether to log a message of this subject now. If so, it counts as logged. */
  public synchronized boolean isDue(Object subject) {
    long now = Platform.current().nanoTime();
    logged.values().removeIf(at -> now - at >= NANOS);
    return logged.size() < SUBJECTS_MAX && logged.putIfAbsent(subject, now) == null;
  }
}
