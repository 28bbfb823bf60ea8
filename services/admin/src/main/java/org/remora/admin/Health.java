package org.remora.admin;

import java.util.Optional;
import org.remora.log.LogStatus;

/**
 * The health of a log and its service together.
 *
 * @param word the name of the log's health, or {@link #WAITING}
 * @param detail as {@link LogStatus#detail}, or what the service waits for
 */
record Health(String word, boolean serves, String detail) {
  /** The log serves, but the service does not. */
  static final String WAITING = "WAITING";

  static Health of(LogStatus log, Optional<String> serviceWaitsFor) {
    return log.health().serves() && serviceWaitsFor.isPresent()
        ? new Health(WAITING, false, serviceWaitsFor.get())
        : new Health(log.health().name(), log.health().serves(), log.detail());
  }

  Response response() {
    return Response.text(serves ? 200 : 503, word.equals(WAITING) ? word + ": " + detail : word);
  }
}
