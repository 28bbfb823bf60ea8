package org.remora.campaign;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The Byzantine log bounds a pause in timeouts, and its timeout stays long for minutes after slow
 * disks or links.
 */
final class GrownTimeout {
  private static final Pattern REPORTED = Pattern.compile("the timeout has grown to (\\d+) ms");

  private GrownTimeout() {}

  /**
   * The time to serve a request beside some faulty machines: {@code usual}, or 2b + 2 of the
   * longest timeout that a correct replica reports. Call it before these faults begin, so that they
   * cannot lengthen their own bound.
   */
  static Duration bound(CampaignRun run, List<Machine> faulty, Duration usual) {
    if (!run.group.layout.byzantine) {
      return usual;
    }
    long millis =
        run.group.replicas().stream()
            .filter(each -> !each.isFaulty && !faulty.contains(each))
            .flatMap(each -> run.status(each).stream())
            .flatMap(status -> REPORTED.matcher(status.detail()).results())
            .mapToLong(found -> Long.parseLong(found.group(1)))
            .max()
            .orElse(0);
    return Duration.ofMillis(Math.max(usual.toMillis(), (2L * faulty.size() + 2) * millis));
  }
}
