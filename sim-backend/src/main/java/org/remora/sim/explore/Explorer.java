package org.remora.sim.explore;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;

/**
 * A model checker that explores every execution of a small system of processes and memories (a
 * world). It tries all orders of these events: a request takes effect at a memory, an answer or a
 * message arrives, or a timer expires. The world is asynchronous: every event may be delayed for
 * ever.
 *
 * <p>The processes run the production code. If several executions differ only in the order of
 * events that commute, only one of these executions is explored. The comment of {@link World} says
 * which one, and proves that no outcome is missed.
 *
 * <p>Optionally, crashes are events too: a memory crashes, or a process crashes in the middle of a
 * step. Without this option the search still covers the outcomes of all crashes, because the
 * surviving processes cannot tell a crash from an endless delay. {@code World} and {@code
 * LazyOrders} give the full argument. An {@link Adversary} describes what Byzantine processes may
 * do.
 *
 * <p>If the search visits all states, its verdict does not depend on the number of worker threads.
 * With several workers, however, the reported numbers of states and transitions may vary from run
 * to run. Use one worker for numbers that always repeat. These are the possible differences:
 *
 * <ul>
 *   <li>If two answers or messages can arrive in either order with the same result, only one order
 *       is explored: the order that a worker saw first. In rare cases that changes the number of
 *       states.
 *   <li>If a bound on the depth cuts the search off, the number of transitions varies. The reason
 *       is that the shortest known path to a state depends a little on the order in which the
 *       workers reach that state. If such a search also uses the reduction for majority reads
 *       ({@link #readsMajorities}), the number of states varies too, by a few in a million.
 *   <li>If there are several violations, a different one may be found first.
 * </ul>
 *
 * <p>Not thread-safe. Each setter returns this object.
 */
public final class Explorer {
  /** Separates the decisions of a process's runs; see {@link #restarts}. */
  public static final String NEXT_RUN = "\n";

  private final Settings settings;

  private Explorer(int processes, int memories, Program program) {
    if (processes < 1 || memories < 0) {
      throw new IllegalArgumentException(
          "the number of processes must be positive and the number of memories must not be"
              + " negative, but they are "
              + processes
              + " and "
              + memories);
    }
    settings = new Settings(processes, memories, Objects.requireNonNull(program));
  }

  /** A world of so many memories and so many processes, which all run {@code program}. */
  public static Explorer of(int processes, int memories, Program program) {
    return new Explorer(processes, memories, program);
  }

  /** The regions of every memory. */
  public List<Region> regions() {
    return settings.regions;
  }

  /** Sets the regions of every memory; none by default. */
  public Explorer regions(List<Region> regions) {
    settings.regions = List.copyOf(regions);
    return this;
  }

  /** Sets whether memories enforce permissions; by default they do. */
  public Explorer enforcement(RegionTable.Enforcement enforcement) {
    settings.enforcement = Objects.requireNonNull(enforcement);
    return this;
  }

  /** Sets the properties to check; none by default. */
  public Explorer properties(List<Property> properties) {
    settings.properties = List.copyOf(properties);
    return this;
  }

  /**
   * Sets how many timers of each process may expire; 0 by default. Expiries that change nothing do
   * not count.
   */
  public Explorer expiriesMax(int expiries) {
    Arrays.fill(settings.expiriesMax, expiries);
    return this;
  }

  /** Lets timers expire without a bound; for programs that poll. */
  public Explorer expiriesUnbounded() {
    return expiriesMax(Integer.MAX_VALUE);
  }

  /** Sets the behaviour of the Byzantine processes. They do not run the program. */
  public Explorer adversary(Adversary adversary) {
    settings.adversary = Objects.requireNonNull(adversary);
    return this;
  }

  /**
   * Sets how often each process may decide; once by default. Properties apply to the last
   * decisions. An execution ends when all processes have decided this often.
   */
  public Explorer decisionsMax(int decisions) {
    settings.decisionsMax = decisions;
    return this;
  }

  /** Sets how many timers of process {@code process} may expire. */
  public Explorer expiriesMax(int process, int expiries) {
    settings.expiriesMax[process - 1] = expiries;
    return this;
  }

  /**
   * Restarts process {@code process} once, at any time, with the same number and without its state.
   * {@link org.remora.memory.ProcessContext#earlierRuns} reports the restart to its program.
   *
   * <p>Operations of the previous run that are in flight at a memory take effect there before the
   * first operation of the new run, or never. A new run that decides another value than the
   * previous one is a violation, whatever the properties are. In schedules the restart appears as
   * the expiry of the process's first timer, which does not count against the bound on expiries.
   *
   * <p>If a process may decide several times, a new run may decide something else. Properties then
   * see the last decision of each run, as text, with {@link #NEXT_RUN} in between.
   *
   * <p>Not together with crash events, majority reads, or an adversary that has moves or controls
   * this process.
   */
  public Explorer restarts(int process) {
    settings.restarting = Objects.checkIndex(process - 1, settings.processes) + 1;
    settings.staysActive = false;
    return this;
  }

  /**
   * Restarts process {@code process} once, at any time, while its earlier run may stay active for
   * any length of time. This is a paused process that wakes after its replacement has started. Use
   * it in place of {@link #restarts}, with the same restrictions.
   *
   * <p>Each memory and each process refuses the earlier run once the new one has reached it, as
   * {@link org.remora.memory.ProcessContext#earlierRuns} promises. Until then it serves the earlier
   * run.
   *
   * <p>With n processes, the new run has the number n + 1 in schedules, in traces and in the
   * decisions that properties see. Each of the two runs has the process's bound on expiries.
   */
  public Explorer replaces(int process) {
    restarts(process);
    settings.staysActive = true;
    return this;
  }

  /**
   * Lets memories and processes serve an earlier run as if no new one had started. This breaks the
   * model, to show that a program depends on fencing and that its properties notice.
   */
  public Explorer unfenced() {
    settings.fenced = false;
    return this;
  }

  /**
   * Sets how many processes and memories may crash in events of their own; none by default. Not
   * together with an adversary.
   */
  public Explorer crashesMax(int processCrashes, int memoryCrashes) {
    settings.processCrashesMax = processCrashes;
    settings.memoryCrashesMax = memoryCrashes;
    return this;
  }

  /**
   * Uses the symmetry between memories: of several states that differ only in the numbering of the
   * memories, one is explored. {@link #run} checks that the program treats all memories alike, and
   * throws if it does not. Has no effect if processes crash in events of their own.
   */
  public Explorer memoriesAlike() {
    return memoriesAlike(true);
  }

  /** Sets whether to use the symmetry between memories, as {@link #memoriesAlike()} does. */
  public Explorer memoriesAlike(boolean alike) {
    settings.memoriesAlike = alike;
    return this;
  }

  /**
   * Explores a read at a majority of memories by its possible results, not by all orders of the
   * answers. This saves most states where an adversary chooses the values that are read. {@code
   * MajorityReads}, {@code SpentReads} and {@code PastAnswers} prove that nothing is missed,
   * provided that the program obeys these rules:
   *
   * <ul>
   *   <li>It reads a range of registers at several memories at once, and continues with the answers
   *       of as many as it needs. Which memories these are, and the order of their answers, make no
   *       difference. It looks at no other answer.
   *   <li>It continues when it has enough answers to everything that it has asked for. Until then
   *       the answers do not influence anything else that it does. If no other process notices that
   *       it continues, it is as if it had not read.
   *   <li>A read whose answer is no longer needed delays only the next read of the same registers
   *       at that memory. No read is refused.
   * </ul>
   */
  public Explorer readsMajorities() {
    settings.readsMajorities = true;
    return this;
  }

  /** Sets how often the execution may switch from one process to another; unbounded by default. */
  public Explorer switchesMax(int switches) {
    settings.switchesMax = switches;
    return this;
  }

  /** Sets the largest number of events in an execution, at most 32,767; unbounded by default. */
  public Explorer depthMax(int events) {
    if (events > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "the depth limit (events per execution) must be at most " + Short.MAX_VALUE);
    }
    settings.depthMax = events;
    return this;
  }

  /**
   * Sets the approximate number of states after which the search gives up; unbounded by default.
   */
  public Explorer statesMax(long states) {
    settings.statesMax = states;
    return this;
  }

  /**
   * Sets the memory limit in bytes; 1 GiB by default, enough for some 20 million states. The table
   * of states, the states still to be explored and an estimate for the automata count. At the limit
   * the search ends without being exhausted.
   */
  public Explorer bytesMax(long bytes) {
    settings.bytesMax = bytes;
    return this;
  }

  /** Sets the number of threads; one for each core by default. */
  public Explorer workers(int workers) {
    if (workers < 1) {
      throw new IllegalArgumentException("the explorer needs at least one worker, not " + workers);
    }
    settings.workers = workers;
    return this;
  }

  /** Sets a listener that receives the progress about once a second. */
  public Explorer progress(Consumer<Progress> progress) {
    settings.progress = Objects.requireNonNull(progress);
    return this;
  }

  /**
   * Explores only the executions that begin with the given schedule. For states too deep for a
   * search from the start. Such a search says nothing about the rest of the world. A violation
   * within the schedule is reported too.
   *
   * @param schedule the schedule of a {@link Counterexample}, or the beginning of one; empty by
   *     default, for the whole world
   */
  public Explorer after(String schedule) {
    settings.beginning = schedule.strip();
    return this;
  }

  /**
   * Runs the exploration.
   *
   * @throws IllegalArgumentException if the schedule given to {@link #after} is impossible in this
   *     world
   */
  public Report run() {
    World world = world();
    Execution begun = new Execution(world, null);
    happen(world, begun, settings.beginning);
    Symmetry symmetry =
        new Symmetry(world, !settings.memoriesAlike || settings.processCrashesMax > 0);
    Search search = new Search(world, symmetry, begun);
    search.run();
    Search.Found found = search.found();
    if (found == null) {
      // States were left out under assumptions, so check these now: a violation could be among
      // those states. After a violation no check is needed, because the execution found is
      // possible in any case.
      symmetry.check(settings.workers > 1);
      world.ignoredReads.check();
    }
    return search.report(found == null ? Optional.empty() : Optional.of(shrunk(world, found)));
  }

  /**
   * Runs one execution again.
   *
   * @param schedule the schedule of a {@link Counterexample}
   * @return the property that it breaks, if any, and its trace
   * @throws IllegalArgumentException if the schedule is impossible in this world
   */
  public Counterexample replay(String schedule) {
    World world = world();
    Tracer tracer = new Tracer(world);
    Execution execution = new Execution(world, tracer);
    happen(world, execution, schedule.strip());
    execution.end();
    return counterexample(execution, tracer);
  }

  private static void happen(World world, Execution execution, String schedule) {
    for (String event : schedule.isEmpty() ? new String[0] : schedule.split("\\s+", -1)) {
      if (execution.broken() != null) {
        return; // An execution ends with its first violation.
      }
      int parsed = ScheduleText.parse(world, execution.state(), event);
      if (parsed < 0 || !execution.happen(parsed)) {
        throw new IllegalArgumentException(
            "\"" + event + "\" cannot happen after \"" + execution.schedule() + "\"");
      }
    }
  }

  World world() {
    settings.check();
    return new World(settings);
  }

  private static Counterexample shrunk(World world, Search.Found found) {
    Tracer tracer = new Tracer(world);
    return counterexample(Execution.of(world, Shrinker.shrink(world, found), tracer), tracer);
  }

  private static Counterexample counterexample(Execution execution, Tracer tracer) {
    String broken = execution.broken();
    return new Counterexample(broken == null ? "" : broken, execution.schedule(), tracer.trace());
  }
}
