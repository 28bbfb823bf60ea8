package org.remora.coordination.state;

import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;

/**
 * The fault model of a group: its replicas, how many of them may lie, and its administrator. It
 * must be equal at all servers.
 *
 * @param replicas the number of replicas; 0 for the crash log, on which no server lies
 * @param administrator the number of the client that sets the {@link Rights}; 0 for none
 * @param log the number of the Byzantine log, which differs from that of its predecessor
 * @param broken the rule that a test disables; null for none
 * @param limitsServers whether each server has only a share of the {@link StateQuota}
 */
public record Trust(
    int replicas, int administrator, int log, @Nullable Rule broken, boolean limitsServers) {
  /** The model of the crash log. */
  public static final Trust FULL = new Trust(0, 0, 0, null);

  /** A model whose servers have no limits of their own. */
  public Trust(int replicas, int administrator, int log, @Nullable Rule broken) {
    this(replicas, administrator, log, broken, false);
  }

  /** Whether servers may lie. */
  public boolean toleratesLies() {
    return replicas > 0;
  }

  /** True, unless a test has disabled the rule. */
  public boolean keeps(Rule rule) {
    return rule != broken;
  }

  boolean isAdministrator(Origin sender) {
    return sender.kind() == Origin.Kind.CLIENT && sender.number() == administrator;
  }

  /** Whether the clock and the votes of a sender count. */
  boolean isWitness(Origin sender) {
    return sender.kind() == Origin.Kind.REPLICA || !keeps(Rule.REPLICAS_ONLY);
  }

  /** The highest number that f + 1 replicas have reached; 0 if fewer have reported one. */
  long confirmed(NavigableMap<Integer, Long> reports, Rule quorum) {
    int faults = keeps(quorum) ? (replicas - 1) / 2 : 0;
    return reports.values().stream()
        .sorted(Comparator.reverseOrder())
        .skip(faults)
        .findFirst()
        .orElse(0L);
  }

  /** The code of a server: positive for a replica, negative for a client, 0 if it is trusted. */
  static int code(Origin server) {
    return server.kind() == Origin.Kind.CLIENT ? -server.number() : server.number();
  }

  /**
   * The server with a {@link #code}.
   *
   * @throws MalformedValueException if there is none
   */
  static Origin server(int code) {
    if (code == Integer.MIN_VALUE) {
      throw new MalformedValueException("invalid number of a server: " + code);
    }
    return code == 0 ? Origin.TRUSTED : code > 0 ? Origin.replica(code) : Origin.client(-code);
  }

  static void putReports(RecordWriter writer, NavigableMap<Integer, Long> reports) {
    writer.putInt(reports.size());
    reports.forEach((replica, number) -> writer.putInt(replica).putLong(number));
  }

  static NavigableMap<Integer, Long> takeReports(ValueReader reader) {
    NavigableMap<Integer, Long> reports = new TreeMap<>();
    for (int left = Records.takeCount(reader); left > 0; left--) {
      reports.put(reader.takeInt(), reader.takeLong());
    }
    return reports;
  }
}
