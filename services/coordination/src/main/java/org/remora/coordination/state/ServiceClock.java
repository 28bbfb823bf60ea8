package org.remora.coordination.state;

import java.util.NavigableMap;
import java.util.TreeMap;
import org.remora.coordination.wire.RecordWriter;
import org.remora.log.Origin;
import org.remora.memory.ValueReader;

/**
 * The replicated clock, in milliseconds since 1970. Every batch carries a reading of a clock. A
 * trusted reading sets the time. Among liars, the replicas' readings give an agreed time, and that
 * limits the time of each batch.
 */
public final class ServiceClock {
  /** Among liars, the time of a change is at most this much after the agreed time. */
  public static final long AHEAD_MILLIS_MAX = 30_000;

  /** If a trusted reading is older than the current time by more than this, that time was wrong. */
  private static final long CORRECTION_MILLIS = 60_000;

  private final Trust trust;

  /** The newest reading of each replica. */
  private NavigableMap<Integer, Long> readings = new TreeMap<>();

  private long agreed;

  /** The time of the changes of the current batch. */
  long stamp;

  ServiceClock(Trust trust) {
    this.trust = trust;
  }

  /** Among liars, a time that the clock of a correct replica has reached; 0 at first. */
  public long agreed() {
    return agreed;
  }

  /** The time of the last batch; 0 at first. */
  public long stamp() {
    return stamp;
  }

  /** Takes the reading in a batch of a trusted server. */
  void set(long reading) {
    // The servers' clocks differ, and that must not make time go back. But if a clock was far
    // ahead and has been corrected, this time must go back with it.
    if (reading > stamp || reading < stamp - CORRECTION_MILLIS) {
      stamp = reading;
    }
  }

  /** Takes the reading in a batch of a server that may lie. */
  void report(Origin sender, long reading) {
    if (trust.isWitness(sender)) {
      readings.put(Trust.code(sender), reading);
      long confirmed = trust.confirmed(readings, Rule.CLOCK_QUORUM);
      agreed = trust.keeps(Rule.CLOCK_NEVER_FALLS) ? Math.max(agreed, confirmed) : confirmed;
    }
    stamp =
        trust.keeps(Rule.BOUNDED_STAMPS)
            ? Math.max(agreed, Math.min(reading, agreed + AHEAD_MILLIS_MAX))
            : reading;
  }

  void forgetReadings() {
    readings.clear();
  }

  /** Writes the part that exists only among liars. */
  void encode(RecordWriter writer) {
    Trust.putReports(writer.putLong(agreed), readings);
  }

  void restore(ValueReader reader) {
    agreed = reader.takeLong();
    readings = Trust.takeReports(reader);
  }
}
