package org.remora.verbs;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Costs;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.remote.LocalLinks;
import org.remora.memory.remote.ProcessEnd;
import org.remora.memory.remote.RemoteMemories;
import org.remora.verbs.channel.PeerAuthentication;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a group on one machine: the processes are in this JVM, and reach the memories through an
 * RDMA card. Every read and write is one-sided and goes through the card, which also enforces the
 * permissions. Messages between the processes stay in this JVM.
 *
 * <p>The methods may be called from any thread. {@link #close} ends the threads and releases the
 * card's resources.
 */
public final class VerbsMachine implements RunningMachine {
  private static final Logger LOG = LoggerFactory.getLogger(VerbsMachine.class);
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
  private static final long CONNECT_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  /** The hosts of memories 1, 2, …; empty if the memories are hosted elsewhere. */
  private final List<MemoryHost> hosts = new ArrayList<>();

  private final int memories;
  private final List<VerbsProcess> processes = new ArrayList<>();

  private VerbsMachine(Settings settings) throws IOException {
    memories = settings.memories;
    LocalLinks links = new LocalLinks(settings.processes, Long.MAX_VALUE, LOG::warn);
    try {
      List<InetSocketAddress> addresses = new ArrayList<>(settings.hosts);
      IntFunction<PeerAuthentication> authentication = settings.authentication();
      for (int memory = settings.hosts.size() + 1; memory <= settings.memories; memory++) {
        MemoryHost host =
            settings
                .eachHost
                .apply(
                    MemoryHost.of(
                        memory, settings.processes, new InetSocketAddress(settings.address, 0)))
                .authentication(authentication.apply(settings.processes + memory))
                .start();
        hosts.add(host);
        addresses.add(host.address());
      }
      SplittableRandom random =
          settings.seed == null ? new SplittableRandom() : new SplittableRandom(settings.seed);
      for (int process = 1; process <= settings.processes; process++) {
        int self = process;
        processes.add(
            new VerbsProcess(
                process,
                settings.processes,
                settings.processes,
                settings.earlierRuns(),
                /* epoch= */ 0,
                settings.address,
                addresses,
                settings.used.get(process - 1),
                channel -> links.channel(self, channel),
                authentication.apply(process),
                random.split().split(),
                settings.signers == null ? null : settings.signers.apply(process),
                Tuning.DEFAULT));
      }
      processes.forEach(each -> links.add(each.self(), each.loop(), each.costs));
    } catch (IOException e) {
      processes.forEach(VerbsProcess::abandon);
      processes.clear();
      close();
      throw e;
    }
  }

  /**
   * The settings of a machine whose memories are hosted elsewhere: in other JVMs or on other
   * machines, each by a {@link MemoryHost}.
   *
   * @param hosts the addresses of memories 1, 2, …
   * @param address an address of an RDMA card of this machine
   */
  public static Settings of(int processes, List<InetSocketAddress> hosts, InetAddress address) {
    Settings settings = new Settings(processes, hosts.size(), address);
    settings.hosts = List.copyOf(hosts);
    return settings;
  }

  /**
   * The settings of a machine with its own memories, to be completed and built.
   *
   * @param address an address of an RDMA card of this machine
   */
  public static Settings of(int processes, int memories, InetAddress address) {
    return new Settings(processes, memories, address);
  }

  @Override
  public int processes() {
    return processes.size();
  }

  @Override
  public int memories() {
    return memories;
  }

  @Override
  public ProcessContext process(int number) {
    return verbs(number);
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if the memories are hosted elsewhere: those hosts define their
   *     regions
   */
  @Override
  public void define(int memory, Region region) {
    host(memory).define(region);
  }

  private MemoryHost host(int memory) {
    if (memory >= 1 && memory <= memories && hosts.isEmpty()) {
      throw new IllegalStateException(
          "memory "
              + memory
              + " is hosted elsewhere, so this VerbsMachine cannot control its host");
    }
    return hosts.get(memory - 1);
  }

  /** Crashes a process now: it takes no step after its current callback. */
  @Override
  public void crashProcess(int number) {
    verbs(number).loop().stop();
  }

  /**
   * Crashes a memory now: its host ends and answers nothing any more.
   *
   * @throws IllegalStateException if the memories are hosted elsewhere
   */
  @Override
  public void crashMemory(int number) {
    host(number).close();
  }

  /**
   * The reason why process {@code number} has stopped as if crashed: the exception that a callback
   * threw, or that a newer run of the process has replaced it. Empty if neither happened.
   */
  @Override
  public Optional<Throwable> failure(int number) {
    return verbs(number).failure();
  }

  /** The costs of process {@code number} so far. */
  @Override
  public Costs costs(int number) {
    return verbs(number).costs.sum();
  }

  /**
   * The work requests that process {@code number} has posted so far.
   *
   * @throws IllegalStateException unless called on that process's event loop
   */
  public WorkRequests workRequests(int number) {
    verbs(number).loop().check();
    return verbs(number).transport.workRequests();
  }

  /**
   * Stops every process after its current callback, waits a bounded time for the threads to end,
   * then stops every memory. A second call has no effect.
   */
  @Override
  public void close() {
    processes.forEach(process -> process.loop().stop());
    long deadline = System.nanoTime() + CLOSE_NANOS_MAX;
    for (VerbsProcess process : processes) {
      ProcessEnd.await(process.self(), process.loop(), deadline - System.nanoTime(), LOG::warn);
    }
    hosts.forEach(MemoryHost::close);
  }

  VerbsProcess verbs(int number) {
    return processes.get(number - 1);
  }

  /** The settings of a machine. Not thread-safe; {@link #build} may be called more than once. */
  public static final class Settings {
    private final int processes;
    private final int memories;
    private final InetAddress address;
    private List<InetSocketAddress> hosts = List.of();
    private @Nullable Long seed;
    private @Nullable IntFunction<Signer> signers;
    private @Nullable IntFunction<PeerAuthentication> authentication;
    private @Nullable EarlierRuns earlierRuns;
    private List<ProcessSet> used;

    /** Completes the settings of each host that the machine starts. */
    UnaryOperator<MemoryHost.Settings> eachHost = UnaryOperator.identity();

    private Settings(int processes, int memories, InetAddress address) {
      if (processes < 1 || memories < 0) {
        throw new IllegalArgumentException(
            "a machine needs at least 1 process and at least 0 memories, but was given "
                + processes
                + " processes and "
                + memories
                + " memories");
      }
      this.processes = processes;
      this.memories = memories;
      this.address = Objects.requireNonNull(address);
      used = Collections.nCopies(processes, ProcessSet.all(memories));
    }

    /**
     * The memories that each process connects to: {@link VerbsNode.Settings#onlyMemories}.
     *
     * @throws IllegalArgumentException if the machine lacks one of them
     */
    public Settings onlyMemories(IntFunction<ProcessSet> ofProcess) {
      used =
          IntStream.rangeClosed(1, processes)
              .mapToObj(process -> RemoteMemories.checked(ofProcess.apply(process), memories))
              .toList();
      return this;
    }

    /** The seed of the processes' coins; a random one by default. */
    public Settings seed(long seed) {
      this.seed = seed;
      return this;
    }

    /** Creates the signer of each process; by default there is none. */
    public Settings signers(IntFunction<Signer> signers) {
      this.signers = Objects.requireNonNull(signers);
      return this;
    }

    /**
     * Sets how processes and memory hosts authenticate each other when they connect. A machine that
     * hosts all of its memories generates a random secret by default, known to nobody outside. With
     * memories hosted elsewhere there is no default: use {@link PeerAuthentication#none} to trust
     * everybody on the network.
     *
     * @param members gives the authentication of member 1, 2, …: first the processes, then the
     *     memory hosts that belong to this machine
     */
    public Settings authentication(IntFunction<PeerAuthentication> members) {
      this.authentication = Objects.requireNonNull(members);
      return this;
    }

    /**
     * Whether these processes have run before with the same memories. By default there was no
     * earlier run if the machine hosts its memories, and it is unknown if they are hosted
     * elsewhere.
     */
    public Settings earlierRuns(EarlierRuns runs) {
      earlierRuns = Objects.requireNonNull(runs);
      return this;
    }

    private EarlierRuns earlierRuns() {
      if (earlierRuns != null) {
        return earlierRuns;
      }
      // Memories that are hosted elsewhere may hold what an earlier run has written.
      return hosts.isEmpty() ? EarlierRuns.NONE : EarlierRuns.UNKNOWN;
    }

    private IntFunction<PeerAuthentication> authentication() {
      if (authentication != null) {
        return authentication;
      }
      if (!hosts.isEmpty()) {
        throw new IllegalStateException(
            "hosts in other JVMs need authentication: call Settings.authentication");
      }
      byte[] drawn = new byte[32];
      new SecureRandom().nextBytes(drawn);
      Value secret = Value.of(drawn);
      return member -> PeerAuthentication.ofGroup(member, secret);
    }

    /**
     * Builds and starts a machine with these settings. If it hosts its memories, every process is
     * connected to all of them on return. Memories hosted elsewhere answer nothing until they are
     * reached.
     *
     * @throws IllegalStateException if the memories are hosted elsewhere and the {@link
     *     #authentication} is not set
     * @throws IOException if there is no card at the address, verbs cannot be used at all, or a
     *     process does not reach a memory of this machine in time
     */
    public VerbsMachine build() throws IOException {
      VerbsMachine machine = new VerbsMachine(this);
      machine.processes.forEach(VerbsProcess::start);
      if (hosts.isEmpty()) {
        long deadline = System.nanoTime() + CONNECT_NANOS_MAX;
        try {
          for (VerbsProcess process : machine.processes) {
            process.awaitMemories(deadline);
          }
        } catch (IOException e) {
          machine.close();
          throw e;
        }
      }
      return machine;
    }
  }
}
