package org.remora.verbs;

import java.io.IOException;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.remora.verbs.access.SpinBudget;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.PathOptions;
import org.remora.verbs.nic.QueuePair;

/**
 * Adapts a {@link VerbsNode} or a {@link MemoryHost} to its machine and network. The members of a
 * group may differ in these settings. Only the service level can affect safety. Immutable.
 */
public final class Tuning {
  private static final long SPIN_NANOS_MAX = 1_000_000_000;
  private static final long RESEND_NANOS_MIN = 8_000;
  private static final long RESEND_NANOS_MAX = 60_000_000_000L;

  /** A card's resend time is this many nanoseconds times a power of two. */
  private static final long RESEND_UNIT = 4_096;

  /** The exponents of 67 ms and of 1.07 s. */
  private static final int RESEND_OF_CARDS = 14;

  private static final int RESEND_OF_SOFTWARE = 18;
  private static final int SERVICE_LEVEL_MAX = 15;

  /**
   * Resends after 67 ms, or after 1.07 s on Soft-RoCE. Uses the system's traffic class and service
   * level. Spins for 50 µs, or for 15 µs on at most four processors, where a spinning thread often
   * delays the thread that it waits for.
   */
  public static final Tuning DEFAULT =
      new Tuning(
          SpinBudget.FEW_PROCESSORS ? 15_000 : 50_000,
          OptionalInt.empty(),
          OptionalInt.empty(),
          OptionalInt.empty(),
          false);

  private final long spinNanos;

  /** The exponent of the resend time; empty to choose it by the card. */
  private final OptionalInt timeout;

  private final OptionalInt trafficClass;
  private final OptionalInt serviceLevel;
  private final boolean callersPoll;

  private Tuning(
      long spinNanos,
      OptionalInt timeout,
      OptionalInt trafficClass,
      OptionalInt serviceLevel,
      boolean callersPoll) {
    this.callersPoll = callersPoll;
    this.spinNanos = spinNanos;
    this.timeout = timeout;
    this.trafficClass = trafficClass;
    this.serviceLevel = serviceLevel;
  }

  /**
   * Sets how long an event loop polls the card after its last work, before it sleeps. A time above
   * the period of the heartbeats keeps one processor busy for each loop. On at most four
   * processors, a loop skips most spins while they rarely find work.
   *
   * @throws IllegalArgumentException unless it is between 0 and one second
   */
  public Tuning withSpinNanos(long nanos) {
    if (nanos < 0 || nanos > SPIN_NANOS_MAX) {
      throw new IllegalArgumentException(
          "the spin time must be between 0 and 1 second, not " + nanos + " ns");
    }
    return new Tuning(nanos, timeout, trafficClass, serviceLevel, callersPoll);
  }

  /**
   * Sets how long the card waits for an acknowledgement before it sends a packet again. After seven
   * such waits the connection breaks, and the process reconnects. The time is rounded up to 4.096
   * µs times a power of two; a card may enforce a higher minimum. On Soft-RoCE, a short time also
   * breaks the connection of a process that pauses with full receive buffers.
   *
   * @throws IllegalArgumentException unless it is between 8 µs and 60 seconds
   */
  public Tuning withResendNanos(long nanos) {
    if (nanos < RESEND_NANOS_MIN || nanos > RESEND_NANOS_MAX) {
      throw new IllegalArgumentException(
          "the resend time must be between 8 microseconds and 60 seconds, not " + nanos + " ns");
    }
    int exponent = Long.SIZE - Long.numberOfLeadingZeros((nanos - 1) / RESEND_UNIT);
    return new Tuning(spinNanos, OptionalInt.of(exponent), trafficClass, serviceLevel, callersPoll);
  }

  /**
   * Sets the traffic class, by which RoCE switches choose a priority. It is the whole byte of the
   * IP header: four times the DSCP, plus the ECN bits. The connecting end chooses it for both
   * directions, so a memory host answers in the class of each process.
   *
   * @throws IllegalArgumentException unless it is between 0 and 255
   */
  public Tuning withTrafficClass(int trafficClass) {
    PathOptions checked = new PathOptions(RESEND_OF_CARDS, OptionalInt.of(trafficClass));
    return new Tuning(spinNanos, timeout, checked.trafficClass(), serviceLevel, callersPoll);
  }

  /**
   * Sets InfiniBand's service level for reads and writes, in place of the subnet manager's choice.
   * Choose one without adaptive routing, which lets writes land out of order. It applies to what
   * this end sends, so set it for processes and hosts alike.
   *
   * @throws IllegalArgumentException unless it is between 0 and 15
   */
  public Tuning withServiceLevel(int level) {
    if (level < 0 || level > SERVICE_LEVEL_MAX) {
      throw new IllegalArgumentException(
          "the service level must be between 0 and 15, not " + level);
    }
    return new Tuning(spinNanos, timeout, trafficClass, OptionalInt.of(level), callersPoll);
  }

  /**
   * Lets a thread that waits for a future of a node {@linkplain VerbsNode#poll poll} for the spin
   * time before it blocks. An answer within that time then wakes no thread.
   *
   * <p>The state machine and all callbacks may then run on that thread, with its locks and
   * thread-local values. Do not interrupt it, because that closes the files that they use. Its last
   * call may delay the next message of another member by a millisecond.
   */
  public Tuning withPollingCallers() {
    return new Tuning(spinNanos, timeout, trafficClass, serviceLevel, true);
  }

  boolean callersPoll() {
    return callersPoll;
  }

  /** How long an event loop polls without work before it sleeps. */
  public long spinNanos() {
    return spinNanos;
  }

  /** The resend time, after rounding. Unless one was set, this is the default for Soft-RoCE. */
  public long resendNanos() {
    return RESEND_UNIT << path().timeout();
  }

  /** The traffic class; empty for the system's default. */
  public OptionalInt trafficClass() {
    return trafficClass;
  }

  /** These settings, with the resend time that suits a card unless one was set. */
  Tuning on(Card card) throws IOException {
    return timeout.isPresent() || card.isSoftware()
        ? this
        : withResendNanos(RESEND_UNIT << RESEND_OF_CARDS);
  }

  PathOptions path() {
    return new PathOptions(timeout.orElse(RESEND_OF_SOFTWARE), trafficClass);
  }

  /** Prepares a queue pair for reads and writes. Returns the timeout for its connection. */
  int prepare(QueuePair pair) {
    serviceLevel.ifPresent(pair::useServiceLevel);
    return path().timeout();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Tuning that
        && spinNanos == that.spinNanos
        && timeout.equals(that.timeout)
        && trafficClass.equals(that.trafficClass)
        && serviceLevel.equals(that.serviceLevel)
        && callersPoll == that.callersPoll;
  }

  @Override
  public int hashCode() {
    return Objects.hash(spinNanos, timeout, trafficClass, serviceLevel, callersPoll);
  }

  @Override
  public String toString() {
    OptionalInt chosen = trafficClass();
    return "spin %s ns, resend %s ns, traffic class %s"
            .formatted(spinNanos, resendNanos(), chosen.isPresent() ? chosen.getAsInt() : "default")
        + (serviceLevel.isPresent() ? ", service level " + serviceLevel.getAsInt() : "")
        + (callersPoll ? ", callers poll" : "");
  }
}
