package org.remora.verbs;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.LogThrottle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the connections of a process in step with its {@link LogIdentity}. On the event loop. */
final class LogCheck {
  private static final Logger LOG = LoggerFactory.getLogger(VerbsProcess.class);

  /** The shortest time between two questions to the memories. */
  private static final long ASK_NANOS = 250_000_000;

  private final VerbsProcess process;
  private final Runnable nameLog;
  private final LogThrottle throttle = new LogThrottle();
  private @Nullable LogIdentity identity;
  private volatile long log;
  private long askAt = Long.MIN_VALUE;

  /** A check that is off. {@code nameLog} exchanges the identities with all connected memories. */
  LogCheck(VerbsProcess process, Runnable nameLog) {
    this.process = process;
    this.nameLog = nameLog;
  }

  /** Turns the check on; before the process starts. */
  void use(LogIdentity ofProcess) {
    identity = ofProcess;
    log = ofProcess.value();
    ofProcess.onChange(() -> {
      if (log != ofProcess.value()) {
        log = ofProcess.value();
        // In a task of its own, because the change may come from a message of a memory.
        process.execute(nameLog);
      }
    });
  }

  boolean isOn() {
    return identity != null;
  }

  /** The identity of the process; from any thread. */
  long log() {
    return log;
  }

  /** An authenticated memory has named its identity. */
  void metMemory(int memory, long theirs) {
    Objects.requireNonNull(identity).metMemory(memory, theirs, process.clock().now());
    check("memory " + memory + " at " + process.host(memory), theirs);
  }

  /** The process at another process's address has named its identity; from any thread. */
  void metProcess(int number, long theirs) {
    process.execute(() -> {
      Objects.requireNonNull(identity).metProcess(number, theirs, process.clock().now());
      check("process " + number, theirs);
    });
  }

  private void check(String member, long theirs) {
    if (LogIdentity.admits(theirs, log)) {
      return;
    }
    long now = process.clock().now();
    String why = Objects.requireNonNull(identity).refusal(log, theirs, now);
    if (!why.isEmpty() && throttle.isDue(member)) {
      LOG.warn("process {}: {} {}", process.self(), member, why);
    }
    if (!LogIdentity.isLog(log) && now >= askAt) {
      // The other memories may have joined that member's log since this process connected.
      askAt = now + ASK_NANOS;
      process.execute(nameLog);
    }
  }
}
