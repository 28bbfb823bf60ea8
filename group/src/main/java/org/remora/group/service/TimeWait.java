package org.remora.group.service;

/**
 * What a member has seen while it waited for the agreed time. It tells a wrong clock from a slow
 * log and from absent replicas. Times are milliseconds. Used on the event loop.
 */
final class TimeWait {
  /** So many reports, in at least so many seconds, show that the log goes on. */
  private static final int REPORTS_MIN = 5;

  private final long since;
  private int reports;
  private long slowestReport;

  /** How often the agreed time has advanced. */
  private int steps;

  private long leastLag = Long.MAX_VALUE;
  private boolean hasPassedAny;

  TimeWait(long since) {
    this.since = since;
  }

  /** A report was applied, so long after it was sent. */
  void reported(long millis) {
    reports++;
    slowestReport = Math.max(slowestReport, millis);
  }

  void stepped() {
    steps++;
  }

  void lagged(long millis) {
    leastLag = Math.min(leastLag, millis);
  }

  /** The time has become recent enough for the commands that had waited longest. */
  void passed() {
    hasPassedAny = true;
  }

  boolean hasReports() {
    return reports > 0;
  }

  boolean hasLasted(long now) {
    return now - since >= REPORTS_MIN * 1000L;
  }

  /**
   * Whether the log has gone on. While it stands still, a lag says nothing about the clocks.
   *
   * @param needsOthers whether the time must have advanced too, which shows that others report
   */
  boolean hasSeenProgress(boolean needsOthers) {
    return reports >= REPORTS_MIN && (!needsOthers || steps >= REPORTS_MIN);
  }

  /**
   * Whether right clocks can explain the lag. A report and the answer to it each take their time
   * through the log, and a tick until they are seen.
   *
   * @param knowsLatency false at a learner, which sends no report that it could time
   */
  boolean mayBeLatency(boolean knowsLatency) {
    long explained = ClockReporter.LAG_MILLIS_MAX + 2 * slowestReport + ClockReporter.BUSY_MILLIS;
    return hasPassedAny && (!knowsLatency || leastLag < explained);
  }
}
