package org.remora.group.writes;

/**
 * What an instruction or a call may do. To <em>throw</em> is to run a {@code throw} statement. To
 * <em>fail</em> is to end with any exception, also one of the JVM or the JDK.
 *
 * @param writes whether it may change an object that has existed before
 * @param throwsLate whether it may throw after such a change of its own
 * @param failsLate whether it may fail after one
 */
record Effect(
    boolean writes, boolean mayThrow, boolean mayFail, boolean throwsLate, boolean failsLate) {
  static final Effect NONE = new Effect(false, false, false, false, false);
  static final Effect READ = new Effect(false, false, true, false, false);
  static final Effect THROW = new Effect(false, true, true, false, false);

  /** Either fails or makes its one change. */
  static final Effect WRITE = new Effect(true, false, true, false, false);

  /** May fail between its changes. */
  static final Effect WRITES = new Effect(true, false, true, false, true);

  static final Effect UNKNOWN = new Effect(true, true, true, true, true);

  Effect or(Effect other) {
    return new Effect(
        writes || other.writes,
        mayThrow || other.mayThrow,
        mayFail || other.mayFail,
        throwsLate || other.throwsLate,
        failsLate || other.failsLate);
  }

  /** This effect after an earlier change. */
  Effect late() {
    return new Effect(writes, mayThrow, mayFail, mayThrow, mayFail);
  }
}
