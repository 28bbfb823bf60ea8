package org.remora.group.config;

import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LogSettings.KeptBy;

/** The section {@code log} of a group file: the settings of the crash log and its heartbeats. */
record LogSection(LogSettings settings, HeartbeatOmega.Settings heartbeats, boolean setsPeriod) {
  /** Entries are also sent in messages, which have at most 1 MiB over RDMA. */
  private static final int RDMA_ENTRY_BYTES_MAX = 1_000_000;

  /** The room of a command in the smallest entry. Every service may rely on it. */
  private static final int COMMAND_BYTES_MIN = 1_090;

  /**
   * Polls, notices and retries follow a card's round trip of microseconds. The longest poll and the
   * timeouts stay those of sockets, because they cover disks and pauses of the JVM.
   */
  private static final LogSettings.Timing RDMA_TIMING =
      new LogSettings.Timing(
          200_000,
          LogSettings.Timing.NETWORK.pollNanosMax(),
          200_000,
          20_000,
          LogSettings.Timing.NETWORK.retryNanosMax(),
          LogSettings.Timing.NETWORK.resendNanos(),
          LogSettings.Timing.NETWORK.silenceNanos(),
          LogSettings.Timing.NETWORK.holdBackNanos());

  /**
   * Reads the section. A file without it has the defaults.
   *
   * @param firstReplicas the number of replicas that the log began with; 0 if none was added since
   */
  static LogSection of(YamlMap top, Transport transport, int memories, int firstReplicas) {
    LogSettings standard =
        LogSettings.of(1)
            .withTiming(transport == Transport.RDMA ? RDMA_TIMING : LogSettings.Timing.NETWORK)
            .withProcesses(firstReplicas)
            .withKeptBy(keptBy(top));
    HeartbeatOmega.Settings heartbeats = HeartbeatOmega.Settings.NETWORK;
    if (!top.has("log")) {
      return new LogSection(standard, heartbeats, false);
    }
    YamlMap log = top.map("log", FileSection.LOG);
    LogSettings settings =
        entries(log, ring(log, standard), memories)
            .withSnapshotBytesMax(
                log.longNumber("snapshot-bytes-max", standard.snapshotBytesMax()));
    if (transport == Transport.RDMA && settings.entryBytes() > RDMA_ENTRY_BYTES_MAX) {
      throw log.mistake("entry-bytes", "must be at most " + RDMA_ENTRY_BYTES_MAX + " over RDMA");
    }
    long micros = log.number("heartbeat-micros", (int) (heartbeats.periodNanos() / 1000));
    return new LogSection(
        settings, heartbeats.withPeriod(1000 * micros), log.has("heartbeat-micros"));
  }

  private static KeptBy keptBy(YamlMap top) {
    if (!top.has("kept-by")) {
      return KeptBy.MAJORITY;
    } else if (top.has("byzantine")) {
      throw top.mistake("kept-by", "only for the crash log");
    }
    return top.value(
        "kept-by",
        text ->
            switch (text) {
              case "majority" -> KeptBy.MAJORITY;
              case "leader" -> KeptBy.LEADER;
              default ->
                  throw new IllegalArgumentException("must be majority or leader, not " + text);
            });
  }

  private static LogSettings ring(YamlMap log, LogSettings standard) {
    try {
      return standard.withRing(
          log.number("ring", standard.ring()), log.number("window", standard.window()));
    } catch (IllegalArgumentException e) {
      throw log.mistake(log.has("window") ? "window" : "ring", String.valueOf(e.getMessage()));
    }
  }

  /**
   * Sets the size of entries, which must have room for the commands of a service and of the log
   * itself.
   */
  private static LogSettings entries(YamlMap log, LogSettings ringed, int memories) {
    int bytes = log.number("entry-bytes", ringed.entryBytes());
    int naming = Integer.BYTES + Long.BYTES * memories;
    int least = ringed.entryBytes() - ringed.commandBytes() + Math.max(COMMAND_BYTES_MIN, naming);
    try {
      if (bytes >= least) {
        return ringed.withEntryBytes(bytes);
      }
    } catch (IllegalArgumentException e) {
      throw log.mistake("entry-bytes", String.valueOf(e.getMessage()));
    }
    throw log.mistake(
        "entry-bytes", "must be at least " + least + " bytes for this group, not " + bytes);
  }
}
