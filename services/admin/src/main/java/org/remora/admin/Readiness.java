package org.remora.admin;

import static org.remora.admin.text.Json.number;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.FailureText;
import org.remora.admin.text.Json;

/**
 * Checks whether an operator may restart the next server in a rolling restart of a group on the log
 * for crash faults. That is allowed if all replicas and memories of the group are running and up to
 * date.
 *
 * <p>The status reports of the replicas alone do not prove that: a memory that has just crashed
 * still counts as up to date until the next write. So the client first adds an entry to the log, by
 * opening a session. A replica or memory that has this entry was alive after the check began. Each
 * replica must also have the same history as the leader, up to that entry.
 */
final class Readiness {
  private final int asked;
  private long entry = -1;

  /**
   * Starts the check after the entry was added.
   *
   * @param asked the replica that answered the request for it, from 0; it has applied the entry
   */
  Readiness(int asked) {
    this.asked = asked;
  }

  /**
   * Describes what is missing, according to the statuses of all replicas in order; null if nothing
   * is.
   */
  @Nullable String missing(List<Optional<String>> statuses) {
    List<Map<String, Object>> all = statuses.stream().map(Json::fields).toList();
    if (entry < 0) {
      if (all.get(asked).isEmpty()) {
        return "replica " + (asked + 1) + " does not answer";
      }
      entry = number(all.get(asked), "applied");
    }
    Map<String, Object> leader =
        all.stream()
            .filter(each -> Boolean.TRUE.equals(each.get("leads")))
            .max((one, other) -> Long.compare(number(one, "term"), number(other, "term")))
            .orElse(null);
    if (leader == null) {
      return all.stream()
          .filter(Readiness::diskFails)
          .map(each -> health(number(each, "replica"), each))
          .findFirst()
          .orElse("no replica leads");
    }
    // A disk comes first, because it also makes the leader DEGRADED.
    for (long member : Json.numbers(leader, "replicas")) {
      if (member <= all.size() && diskFails(all.get((int) member - 1))) {
        return health(member, all.get((int) member - 1));
      }
    }
    for (long member : Json.numbers(leader, "replicas")) {
      if (member > all.size()) {
        return "replica " + member + " is a member, but this client does not know its address";
      }
      Map<String, Object> replica = all.get((int) member - 1);
      if (replica.isEmpty()) {
        return "replica " + member + " does not answer";
      } else if (!"UP".equals(replica.get("health"))) {
        return health(member, replica);
      } else if (number(replica, "applied") < entry) {
        return "replica " + member + " lacks entries";
      } else if (replica.containsKey("stored") && number(replica, "stored") < entry) {
        // A disk that hung while the group was idle shows in the health only a second later.
        return "replica " + member + " has not written all entries to its disk";
      } else if (!agree(leader, replica)) {
        return "the history of replica " + member + " is not known to equal the leader's";
      }
    }
    List<Long> acknowledged = Json.numbers(leader, "acknowledgedAt");
    for (long member : Json.numbers(leader, "memories")) {
      if (member > acknowledged.size()) {
        return "memory "
            + member
            + " is in the log's current membership, but not in the leader's group file";
      } else if (acknowledged.get((int) member - 1) < entry) {
        return "memory " + member + " lacks entries";
      }
    }
    return null;
  }

  private static boolean diskFails(Map<String, Object> replica) {
    return "DISK_FAILS".equals(replica.get("health"));
  }

  static String health(long number, Map<String, Object> replica) {
    String detail = replica.containsKey("detail") ? ": " + replica.get("detail") : "";
    return "replica " + number + " is " + FailureText.line(replica.get("health") + detail);
  }

  /** Whether one of two replicas has found their histories equal, up to the entry of this check. */
  private boolean agree(Map<String, Object> one, Map<String, Object> other) {
    return Math.max(agreed(one, other), agreed(other, one)) >= entry;
  }

  /** A replica whose history is incomplete cannot compare, and must not hold up the others. */
  private static long agreed(Map<String, Object> replica, Map<String, Object> with) {
    List<Long> all = Json.numbers(replica, "agreedUpTo");
    if (all.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long number = number(with, "replica");
    return number >= 1 && number <= all.size() ? all.get((int) number - 1) : 0;
  }

  /** The replica that has applied most, from 1. */
  static int furthest(List<Optional<String>> statuses) {
    List<Long> applied =
        statuses.stream()
            .map(status -> status.map(text -> number(Json.parse(text), "applied")).orElse(0L))
            .toList();
    return 1 + applied.indexOf(Collections.max(applied));
  }
}
