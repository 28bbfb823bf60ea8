package org.remora.socket;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Costs;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.memory.remote.LocalLinks;
import org.remora.memory.remote.ProcessEnd;
import org.remora.socket.local.LocalMemory;
import org.remora.socket.local.LocalProcess;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the participants of an algorithm (the processes) and their shared memories in this JVM, in
 * real time. This is the default backend for embedding Remora in an application. Each process has
 * its own thread. All processes use the memories concurrently, and operations wait for each other
 * only within one region of one memory.
 *
 * <p>The methods may be called from any thread. {@link #close} ends the threads.
 */
public final class LocalMachine implements RunningMachine {
  private static final Logger LOG = LoggerFactory.getLogger(LocalMachine.class);
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private final List<LocalMemory> memories = new ArrayList<>();
  private final List<LocalProcess> processes = new ArrayList<>();

  private LocalMachine(Settings settings) {
    for (int memory = 1; memory <= settings.memories; memory++) {
      memories.add(new LocalMemory(memory));
    }
    SplittableRandom random =
        settings.seed == null ? new SplittableRandom() : new SplittableRandom(settings.seed);
    LocalLinks links = new LocalLinks(settings.processes, settings.inboxBytesMax, LOG::warn);
    for (int process = 1; process <= settings.processes; process++) {
      processes.add(
          new LocalProcess(
              settings.processes,
              process,
              random.split(),
              settings.signers == null ? null : settings.signers.apply(process),
              memories,
              links,
              settings.callerRuns));
    }
  }

  /** Creates the settings of a machine with that many processes and memories. */
  public static Settings of(int processes, int memories) {
    return new Settings(processes, memories);
  }

  @Override
  public int processes() {
    return processes.size();
  }

  @Override
  public int memories() {
    return memories.size();
  }

  @Override
  public ProcessContext process(int number) {
    return local(number);
  }

  @Override
  public void define(int memory, Region region) {
    memories.get(memory - 1).table.define(region);
  }

  /** Crashes a process now: it takes no step after its current callback. */
  @Override
  public void crashProcess(int number) {
    local(number).loop.stop();
  }

  /**
   * Crashes a memory now: it answers nothing any more, not even operations that have taken effect.
   */
  @Override
  public void crashMemory(int number) {
    memories.get(number - 1).crash();
  }

  /**
   * The exception that a callback of process {@code number} threw; empty if none did. A program
   * that throws is broken, and its next step is unpredictable, so its process stops as if crashed.
   */
  @Override
  public Optional<Throwable> failure(int number) {
    return local(number).loop.failure();
  }

  /** The costs of process {@code number} so far. */
  @Override
  public Costs costs(int number) {
    return local(number).costs.sum();
  }

  /**
   * Runs the work of process {@code number} on the calling thread. Without work it waits for some,
   * {@code nanosMax} nanoseconds at most; 0 only checks. This is for a thread that has nothing else
   * to do until its answers come. The tasks that it submits between two calls run together, in the
   * next call.
   *
   * <p>Only one thread at a time can do so. For another thread, and in the first call in a row,
   * this may return at once. When the calls end, the process's own thread resumes within a
   * millisecond. Callbacks that run here run under the locks that the caller holds.
   *
   * @return whether there was anything to run
   * @throws IllegalStateException if it is called by a callback of that process
   */
  public boolean poll(int number, long nanosMax) {
    if (nanosMax < 0) {
      throw new IllegalArgumentException("nanosMax must not be negative: " + nanosMax);
    }
    return local(number).loop.help(nanosMax);
  }

  /**
   * Stops every process after its current callback, and waits a bounded time for the threads to
   * end. Without effect the second time. A callback may call it; its own thread ends with that
   * callback.
   */
  @Override
  public void close() {
    processes.forEach(process -> process.loop.stop());
    long deadline = System.nanoTime() + CLOSE_NANOS_MAX;
    for (LocalProcess process : processes) {
      ProcessEnd.await(process.self(), process.loop, deadline - System.nanoTime(), LOG::warn);
    }
  }

  LocalProcess local(int number) {
    return processes.get(number - 1);
  }

  /** The settings of a machine. Not thread-safe; {@link #build} may be called more than once. */
  public static final class Settings {
    private final int processes;
    private final int memories;
    private @Nullable Long seed;
    private @Nullable IntFunction<Signer> signers;
    private long inboxBytesMax = 64L << 20;
    private boolean callerRuns;

    private Settings(int processes, int memories) {
      SettingChecks.machineSize(processes, memories);
      this.processes = processes;
      this.memories = memories;
    }

    /** The seed of the coins; random by default. */
    public Settings seed(long seed) {
      this.seed = seed;
      return this;
    }

    /** Creates the signer of each process; none by default. */
    public Settings signers(IntFunction<Signer> signers) {
      this.signers = Objects.requireNonNull(signers);
      return this;
    }

    /**
     * How many bytes of one sender's messages may wait at one receiver, 64 MiB by default. Further
     * messages are dropped. A receiver that takes its messages never comes near the limit.
     */
    public Settings inboxBytesMax(long bytes) {
      inboxBytesMax = SettingChecks.positive("inboxBytesMax", bytes);
      return this;
    }

    /**
     * Lets an application thread that calls {@link ProcessContext#execute} run the task itself, and
     * the work that follows from it, if the process's event loop is idle. That saves waking another
     * thread, which takes many times as long as the task.
     *
     * <p>Callbacks still run one at a time, and each sees the effects of the previous one, but they
     * run on any calling thread. So a task must not wait for the calling thread, nor for a lock
     * whose holder calls execute. The same holds for code that depends on a future which the task
     * completes. For that reason this is off by default. Timers stay with the process's own thread,
     * and so do messages, unless a calling thread finds them in the inbox.
     */
    public Settings callerRuns() {
      callerRuns = true;
      return this;
    }

    /** Builds and starts a machine with these settings. */
    public LocalMachine build() {
      LocalMachine machine = new LocalMachine(this);
      machine.processes.forEach(process -> process.loop.start());
      return machine;
    }
  }
}
