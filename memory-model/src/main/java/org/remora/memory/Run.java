package org.remora.memory;

import java.util.Comparator;

/**
 * Identifies one run (an incarnation) of a process, which lasts from a start of the process to its
 * end. This <em>run id</em> consists of an epoch and a session number. Two runs of one process must
 * never work at the same time. Permissions name processes, not runs, so they cannot enforce this
 * rule: a run that was only paused could still write with the rights of a run that started later.
 * The hosts that serve the memories enforce the rule as follows.
 *
 * <p><b>Order.</b> Run ids are ordered by {@link #epoch}, then by {@link #session}, which is
 * generated at random once per run. So the order is total, the same at every host, and valid even
 * if clocks are wrong. "Larger" and "smaller" below refer to this order.
 *
 * <p><b>Fence.</b> For each process, a host remembers the largest run id that it has admitted, and
 * refuses every smaller id from then on. The host records the id before it confirms the connection
 * to the process; a durable host records the id in its journal file. So a run with a smaller id
 * cannot disturb what the admitted run has done at a host, as long as the host keeps the memory's
 * contents. A host that has lost the contents has forgotten the id as well. But that host then
 * reports a new incarnation number, which tells every process that the old contents are gone.
 *
 * <p><b>Choice of the epoch.</b> A process that starts takes the wall clock as its epoch. It then
 * waits until more than half of the hosts have admitted its run id, and briefly for the others, but
 * at most for {@link #SETTLING_NANOS}. (A member with an empty store waits longer, because only the
 * hosts know its previous run.) During this wait it sends no operation and no message. If a host
 * refuses the id during this wait, the host replies with the epoch that it has recorded. The
 * process then takes a larger epoch, connects to all hosts again, and waits for all of them. That
 * is safe because the run has had no effect yet, so changing its id is the same as starting a new
 * run. After the wait the epoch stays fixed, and a refusal means that a run with a larger id
 * exists. The refused run then ends.
 *
 * <p>Three cases show why this works:
 *
 * <ul>
 *   <li>Suppose that the clock was set back. More than half of the hosts knew the previous run, and
 *       the new run asks more than half, so at least one host reports the previous run's epoch. (If
 *       that host has lost its contents and the others are late, or if fewer hosts can be reached
 *       in time, the new run may find out only after the wait that its epoch is the smaller one.
 *       Then the new run ends although it started later, and can be started again. The two runs
 *       never both continue.)
 *   <li>Suppose that two runs start at once. They may outbid each other's epoch several times
 *       before either begins to send. No host refuses the largest id that was ever chosen, and a
 *       run changes its id or ends only because of a larger id. So exactly one of the two runs
 *       continues.
 *   <li>Suppose that the run with the larger id has not reached some host yet. That host still
 *       serves the run with the smaller id. But algorithms rely on a majority of the hosts. Once a
 *       majority has admitted the larger id, every majority contains a host that refuses the
 *       smaller one.
 * </ul>
 *
 * <p><b>Hosts that lie.</b> If b hosts may lie ({@link ProcessContext#distrustMemories}), the run
 * waits for more than (m + b) / 2 hosts. It acts only on b + 1 refusals, and on the (b + 1)-th
 * largest of their epochs, so a correct host has recorded at least that one. After fewer refusals,
 * its wait has no time limit.
 *
 * @param epoch a number that is normally larger than the epoch of every previous run
 * @param session a random number that is unique to the run
 */
public record Run(long epoch, long session) implements Comparable<Run> {
  /** Stands for no run. It is smaller than the run of every process. */
  public static final Run NONE = new Run(0, 0);

  /** How long a process waits for a majority of the memories to admit its run. */
  public static final long SETTLING_NANOS = 2_000_000_000;

  /** The length of {@link #encode}. */
  public static final int BYTES = 2 * Long.BYTES;

  /**
   * The largest epoch. Honest runs stay far below it, so a larger epoch than theirs always exists.
   */
  public static final long EPOCH_MAX = 1L << 62;

  private static final int GENERATION_SHIFT = 48;

  private static final Comparator<Run> ORDER =
      Comparator.comparingLong(Run::epoch).thenComparingLong(Run::session);

  @Override
  public int compareTo(Run other) {
    return ORDER.compare(this, other);
  }

  /**
   * The first epoch of a machine that has so many predecessors under its number. The clock stays
   * below the next generation, and a run never outbids a later one.
   */
  public static long firstEpochOf(int generation) {
    return (long) generation << GENERATION_SHIFT;
  }

  /** Whether an epoch belongs to a machine that has replaced the one of this run. */
  public boolean isOfGenerationBefore(long other) {
    return epoch >>> GENERATION_SHIFT < other >>> GENERATION_SHIFT;
  }

  /** This run, with an epoch above {@code known}. */
  public Run above(long known) {
    return new Run(Math.min(EPOCH_MAX - 1, Math.max(epoch, known)) + 1, session);
  }

  /** The run as 16 bytes. */
  public Value encode() {
    return new ValueWriter().putLong(epoch).putLong(session).toValue();
  }

  /**
   * Reads a run from the bytes of {@link #encode}.
   *
   * @throws MalformedValueException if they are no run
   */
  public static Run decode(Value bytes) {
    ValueReader reader = new ValueReader(bytes);
    Run run = new Run(reader.takeLong(), reader.takeLong());
    reader.end();
    if (run.epoch < 0 || run.epoch > EPOCH_MAX) {
      throw new MalformedValueException(
          "the epoch (the number that orders the starts of a process) must be in 0.."
              + EPOCH_MAX
              + ", not "
              + run.epoch);
    }
    return run;
  }
}
