package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.remora.crash.Omega;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.state.StoredState;
import org.remora.memory.Archive;
import org.remora.memory.Machine;
import org.remora.memory.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Starts the replicas of a log that tolerates crashes [Mu20]. To survive f_P crashes of processes
 * and f_M crashes of memories, a log needs n ≥ f_P + 1 processes and m ≥ 2·f_M + 1 memories.
 *
 * <p>Which method to call:
 *
 * <ul>
 *   <li>{@link #start} in an application, once per process; {@link #starter} for an archive, a
 *       listener or other options. Only these two check that all replicas have the same settings.
 *   <li>{@link #install} for all replicas of a machine in one JVM, for example in a test.
 *   <li>{@code join} if the caller defines the regions and runs Ω itself, for example in a
 *       simulator.
 * </ul>
 *
 * <p>Safety depends neither on the leader detector nor on timing. The log makes progress while a
 * majority of the memories is alive and at least one live replica has not fallen too far behind to
 * catch up from the memories, which keep only recent entries. Under {@link
 * LogSettings.KeptBy#MAJORITY} a majority of the replicas must keep up. A process may restart after
 * a crash under its old process number; the memories then refuse its operations from before the
 * restart. The process's state is lost unless it has an archive, which keeps the state on disk.
 *
 * <p>A memory that restarts without its contents counts as a new <em>incarnation</em> of that
 * memory. The log can use such a memory again if the backend can tell incarnations apart ({@link
 * org.remora.memory.Memory#incarnation}). To recognize later restarts, a log on such a backend
 * lists the initial incarnations in its first entry. A new log therefore begins only when all of
 * its memories have answered. The maximum entry size must leave room for the list of incarnations,
 * at 8 bytes per memory.
 */
public final class ReplicatedLog {
  private ReplicatedLog() {}

  /** The region that every memory must hold. */
  public static Region region(LogSettings settings, int processes) {
    return new Layout(settings, processes).region;
  }

  /**
   * The region that every memory must hold before a log is given other settings, where processes
   * cannot define regions themselves ({@link Replica#resize}).
   *
   * @param settings the new ones
   * @param changes how many such changes the log will have seen, with this one
   */
  public static Region regionAfter(LogSettings settings, int processes, int changes) {
    return new Layout(settings, processes, changes).region;
  }

  /**
   * The index of the entry that a value holds in a register of a memory; 0 if the value is no
   * entry, or the region is not that of a log. For tools that read a memory's journal.
   */
  public static long entryIn(Region region, Value register) {
    Entry entry = region.name().equals("log") ? Entry.decode(register) : null;
    return entry == null ? 0 : entry.index();
  }

  /** All processes and all memories. */
  public static Configuration everybody(int processes, int memories) {
    return new Configuration(0, ProcessSet.all(processes), ProcessSet.all(memories));
  }

  /**
   * Starts a replica on one process of a group, with all processes and memories as the members:
   * defines the regions, starts a failure detector, and joins. The replica logs its events.
   */
  public static Replica start(Node node, StateMachine machine, LogSettings settings) {
    return starter(node, machine, settings).start();
  }

  /** As {@link #start}, with more options. */
  public static ReplicaStarter starter(Node node, StateMachine machine, LogSettings settings) {
    return new ReplicaStarter(node, machine, settings);
  }

  /**
   * Starts the replica of one process. The region must be defined at every memory. All replicas
   * must start with equal settings, except for the timing, and with an equal configuration.
   *
   * @param listener is notified of the replica's events
   */
  public static Replica join(
      ProcessContext process,
      Omega omega,
      StateMachine machine,
      LogSettings settings,
      Configuration begin,
      ReplicaListener listener) {
    return join(process, omega, machine, settings, begin, listener, Archive.NONE);
  }

  /**
   * As above, with an archive: this replica keeps its state there, and starts with the state that
   * it finds. So the log survives the end of all replicas at once, if the last leader restarts with
   * its archive, and a majority of the memories has its contents.
   *
   * @param archive to be closed by the caller, after the replica has closed
   */
  public static Replica join(
      ProcessContext process,
      Omega omega,
      StateMachine machine,
      LogSettings settings,
      Configuration begin,
      ReplicaListener listener,
      Archive archive) {
    return joinUnder(
        process, omega, machine, settings, begin, listener, archive, LogRules.KEPT, false);
  }

  /** As above, with all processes and memories as the members. */
  public static Replica join(
      ProcessContext process, Omega omega, StateMachine machine, LogSettings settings) {
    return join(
        process,
        omega,
        machine,
        settings,
        everybody(process.processes(), process.memories()),
        new ReplicaListener() {});
  }

  /**
   * Defines the region at every memory of a machine and starts a replica on every process.
   *
   * @param omegas Ω at processes 1, 2, …
   * @param machines makes the state machine of process 1, 2, …
   * @return the replicas of processes 1, 2, …
   */
  public static List<Replica> install(
      Machine machine,
      List<? extends Omega> omegas,
      IntFunction<? extends StateMachine> machines,
      LogSettings settings) {
    machine.defineEverywhere(region(settings, machine.processes()));
    List<Replica> replicas = new ArrayList<>();
    for (int p = 1; p <= machine.processes(); p++) {
      Replica replica = join(machine.process(p), omegas.get(p - 1), machines.apply(p), settings);
      replica.definesBy(machine::defineAtMajority);
      replicas.add(replica);
    }
    return replicas;
  }

  /**
   * For {@code remora-checking}: as {@link #join}, under any rules.
   *
   * @param held whether the replica waits for its {@code Admission}
   */
  @SuppressWarnings("exports") // for remora-checking alone
  public static Replica joinUnder(
      ProcessContext process,
      Omega omega,
      StateMachine machine,
      LogSettings settings,
      Configuration begin,
      ReplicaListener listener,
      Archive archive,
      LogRules rules,
      boolean held) {
    if (process.memories() == 0) {
      throw new IllegalArgumentException("a log needs at least one memory");
    }
    LogCore core =
        new LogCore(
            process,
            Objects.requireNonNull(omega),
            Objects.requireNonNull(machine),
            settings,
            begin,
            Objects.requireNonNull(listener),
            Objects.requireNonNull(archive),
            rules);
    if (process instanceof Machine node) {
      core.state.region().definesBy(node::defineAtMajority);
    }
    if (held) {
      core.hold();
    } else {
      process.execute(core::start);
    }
    return new Replica(process, core);
  }

  /**
   * A reader that applies the store of a stopped replica to a state machine in its initial state.
   * It throws if it cannot read the store, or if a recorded outcome differs.
   *
   * @param settings those that the log began with
   */
  public static Archive.Recovery replay(StateMachine machine, LogSettings settings) {
    return new StoredState(machine, settings);
  }
}
