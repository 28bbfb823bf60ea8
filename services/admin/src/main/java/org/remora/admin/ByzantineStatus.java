package org.remora.admin;

import static org.remora.admin.text.Json.number;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.Json;
import org.remora.admin.text.JsonText;
import org.remora.memory.ProcessSet;

/**
 * Judges the statuses of a group in which f of 2f + 1 replicas may lie. A replica is believed only
 * about itself, and a fact about the group needs f + 1 replicas.
 */
final class ByzantineStatus {
  /** The highest entry in the first complete set of statuses; −1 before that. */
  private long entry = -1;

  private final ProcessSet removed;

  ByzantineStatus(ProcessSet removed) {
    this.removed = removed;
  }

  private int faults(List<Optional<String>> statuses) {
    return (statuses.size() - removed.size() - 1) / 2;
  }

  /**
   * A status as it is safe to show: one line of valid JSON, which names the replica that was asked.
   * Empty if the answer is no such status.
   */
  static Optional<String> checked(int replica, String answer) {
    try {
      Map<String, Object> fields = Json.parse(answer);
      return number(fields, "replica") == replica
          ? Optional.of(JsonText.object(json -> JsonText.write(fields, json)))
          : Optional.empty();
    } catch (UncheckedIOException invalid) {
      return Optional.empty();
    }
  }

  /** What f + 1 replicas confirm; empty if fewer have answered. */
  Optional<AdminClient.Confirmed> confirmed(List<Optional<String>> statuses) {
    int needed = faults(statuses) + 1;
    List<Map<String, Object>> all =
        statuses.stream().flatMap(Optional::stream).map(Json::parse).toList();
    if (all.size() < needed) {
      return Optional.empty();
    }
    long[] applied = all.stream().mapToLong(each -> number(each, "applied")).sorted().toArray();
    long reached = Math.max(0, applied[applied.length - needed]);
    for (Map<String, Object> one : all) {
      long leader = number(one, "leader");
      long term = number(one, "term");
      long votes =
          all.stream()
              .filter(each -> number(each, "leader") == leader && number(each, "term") == term)
              .count();
      if (leader > 0 && leader <= statuses.size() && votes >= needed) {
        return Optional.of(new AdminClient.Confirmed((int) leader, term, reached));
      }
    }
    return Optional.of(new AdminClient.Confirmed(0, 0, reached));
  }

  /** The replicas that f + 1 replicas report as proven Byzantine. Each accuser counts once. */
  List<Integer> liars(List<Optional<String>> statuses) {
    List<List<Long>> accusations =
        statuses.stream()
            .flatMap(Optional::stream)
            .map(status -> Json.numbers(Json.parse(status), "liars"))
            .toList();
    int faults = faults(statuses);
    return IntStream.rangeClosed(1, statuses.size())
        .filter(p -> accusations.stream().filter(all -> all.contains((long) p)).count() > faults)
        .boxed()
        .toList();
  }

  /**
   * Describes why the next replica may not be restarted yet; null if it may. Every replica must
   * reach the highest entry that any of them had. So a liar can delay that moment, as it could by
   * silence, but cannot hide a correct replica that is behind.
   */
  @Nullable String missing(List<Optional<String>> statuses) {
    Map<Integer, Map<String, Object>> all = new TreeMap<>();
    for (int replica : ProcessSet.all(statuses.size()).without(removed).stream().toArray()) {
      if (statuses.get(replica - 1).isEmpty()) {
        return "replica " + replica + " does not answer";
      }
      all.put(replica, Json.parse(statuses.get(replica - 1).orElseThrow()));
    }
    if (entry < 0) {
      entry = all.values().stream().mapToLong(each -> number(each, "applied")).max().orElseThrow();
    }
    for (Map.Entry<Integer, Map<String, Object>> answer : all.entrySet()) {
      int replica = answer.getKey();
      Map<String, Object> status = answer.getValue();
      if (!"UP".equals(status.get("health"))) {
        return Readiness.health(replica, status);
      } else if (number(status, "applied") < entry) {
        return "replica " + replica + " lacks entry " + entry + ", which another replica reports";
      }
    }
    return confirmed(statuses).orElseThrow().leader() == 0
        ? "no majority of the replicas names the same leader"
        : null;
  }
}
