package org.remora.verbs;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.files.FinalWrites;
import org.remora.memory.files.IncarnationFile;
import org.remora.memory.files.KeptNotes;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.metrics.DiskMetrics;
import org.remora.memory.registers.FramedMemory;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.channel.PeerAuthentication;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host of one memory. Its CPU only sets up connections and decides on permission changes; the
 * network card executes every read and write. With a {@linkplain Settings#store store} it also
 * copies the accessed registers to its disk.
 *
 * <p>Each process has its own protection domain here. A region is registered in that domain with
 * exactly the process's rights, or not at all if the process has no rights. A remote key (rkey)
 * that a process steals or guesses belongs to another domain and is therefore worthless.
 *
 * <p>A connecting process sends its process number. It must prove that identity ({@link
 * PeerAuthentication}) before anything is registered for it. The host proves its own identity too.
 * Identities are numbers. If the host was started for n processes, process p has the identity p,
 * and the host of memory k has the identity n + k. At most {@value #PENDING_MAX} connections may be
 * unauthenticated at once, each for a bounded time. Until a process's proof is verified, an
 * existing connection of the same process stays untouched.
 *
 * <p>Each start of a process begins a new {@link Run}, and the host serves only the newest one. The
 * host closes the queue pairs of the earlier run before it answers the newer run, and refuses the
 * earlier run from then on.
 *
 * <p>The methods may be called from any thread.
 */
public final class MemoryHost implements Host {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);
  private static final long DEFINE_SECONDS_MAX = 5;
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** Most connections that may be unauthenticated at once. */
  static final int PENDING_MAX = 32;

  /** The most that the owner field of a {@link WorkId} can distinguish. */
  static final int PROCESSES_MAX = 0xFFFF;

  private final HostServer server;
  private final @Nullable MemoryStore store;
  private final KeptNotes notes;

  private MemoryHost(HostServer server, @Nullable MemoryStore store, KeptNotes notes) {
    this.notes = notes;
    this.store = store;
    this.server = server;
  }

  /**
   * Starts a host of memory {@code number} for processes 1 to {@code processes}, without regions.
   *
   * @param at an address of a card of this machine; port 0 for any free port
   * @param authentication authenticates the processes, and this host as member {@code processes +
   *     number}; {@link PeerAuthentication#none} only on a private network
   * @throws IOException if there is no card, or the address is taken
   */
  public static MemoryHost listen(
      int number, int processes, InetSocketAddress at, PeerAuthentication authentication)
      throws IOException {
    return of(number, processes, at).authentication(authentication).start();
  }

  /** The settings of a host as in {@link #listen}, to be completed and started. */
  public static Settings of(int number, int processes, InetSocketAddress at) {
    return new Settings(number, processes, at);
  }

  /** The settings of a host. Not thread-safe. */
  public static final class Settings {
    final int number;
    final int processes;
    final InetSocketAddress at;
    private @Nullable PeerAuthentication authentication;
    ProcessSet definers = ProcessSet.none();
    long bytesMax = 1L << 30;
    int regionsMax = 1_024;
    @Nullable Path incarnationFile;
    @Nullable Path firstStartFile;
    List<Region> regions = List.of();
    int growsTo;
    int expected = PROCESSES_MAX;
    int group;
    Tuning tuning = Tuning.DEFAULT;
    @Nullable MemoryStore store;
    boolean fromRam;
    int localProcess;

    private Settings(int number, int processes, InetSocketAddress at) {
      if (number < 1 || processes < 1 || processes > PROCESSES_MAX) {
        throw new IllegalArgumentException(
            number < 1
                ? "the number of a memory must be at least 1, not " + number
                : "a memory host must serve 1 to "
                    + PROCESSES_MAX
                    + " processes, not "
                    + processes);
      }
      this.number = number;
      this.processes = processes;
      this.at = Objects.requireNonNull(at);
    }

    /**
     * Sets how the host authenticates the processes, and itself as member {@code processes +
     * number}. There is no default: {@link PeerAuthentication#none} accepts every claimed identity
     * and is only for a private network.
     */
    public Settings authentication(PeerAuthentication how) {
      authentication = Objects.requireNonNull(how);
      return this;
    }

    PeerAuthentication authentication() {
      PeerAuthentication known = authentication;
      if (known == null) {
        throw new IllegalStateException(
            "no authentication is configured for the processes that connect to this memory host:"
                + " call Settings.authentication");
      }
      return known;
    }

    /**
     * Lets processes be added to the group while the host runs: it serves processes 1 to {@code
     * processesMax}, and accepts regions that name more. The host stays member {@code processes +
     * number}, which the processes learn from {@link VerbsNode.Settings#hostsAfter}.
     *
     * @throws IllegalArgumentException if that is less than the host's processes, or more than
     *     65535
     */
    public Settings growsTo(int processesMax) {
      if (processesMax < processes || processesMax > PROCESSES_MAX) {
        throw new IllegalArgumentException(
            "growsTo (the maximum number of processes in the group) must be in "
                + processes
                + ".."
                + PROCESSES_MAX
                + ", not "
                + processesMax);
      }
      growsTo = processesMax;
      return this;
    }

    /**
     * How many of its processes the host expects to be connected at once; by default all. It warns
     * of a limit on locked memory only if that is too low for so many. It reserves room on the card
     * for twice as many, at least for 256, and refuses further processes.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public Settings expectsProcesses(int connected) {
      if (connected < 1) {
        throw new IllegalArgumentException(
            "a memory host must expect at least 1 process, not " + connected);
      }
      expected = connected;
      return this;
    }

    /**
     * The id of the memory's group; by default 0, for none. With an id, the host refuses the
     * processes of other groups also before it has {@linkplain
     * org.remora.memory.internal.LogIdentity joined a log}.
     */
    public Settings group(int id) {
      group = id;
      return this;
    }

    /** The spin time, resend time and service level; {@link Tuning#DEFAULT} by default. */
    public Settings tuning(Tuning chosen) {
      tuning = Objects.requireNonNull(chosen);
      return this;
    }

    /**
     * Keeps the contents, permissions and incarnation in a store; by default nothing is kept. A
     * write completes only after the host has forced its register to the store, and so does a read
     * that finds it earlier. {@code org.remora.socket.Durability.open} provides one. The host
     * closes it, also if {@link #start} fails.
     */
    @SuppressWarnings("exports") // only the group calls it
    public Settings store(MemoryStore kept) {
      store = Objects.requireNonNull(kept);
      return this;
    }

    /**
     * Lets operations complete without the {@link #store}, and so without the host's processor. The
     * registers are saved by {@link MemoryHost#close}. After a crash the memory starts empty, as a
     * new incarnation.
     */
    public Settings answersFromRam() {
      fromRam = true;
      return this;
    }

    /**
     * Lets a process poll the memory without the card, if it runs in this JVM. This applies to
     * {@link org.remora.memory.Memory#readRangeFrom} with a lowest number other than 0, which may
     * then miss a write that the card has only just acknowledged. A follower of the crash log
     * tolerates that.
     */
    public Settings polledLocallyBy(int process) {
      localProcess = process;
      return this;
    }

    /** The processes that may define regions; none by default. */
    public Settings definers(ProcessSet processes) {
      definers = Objects.requireNonNull(processes);
      return this;
    }

    /** Limit on the total bytes of the regions that processes define; 1 GiB by default. */
    public Settings bytesMax(long bytes) {
      bytesMax = bytes;
      return this;
    }

    /** Processes may define regions only while the memory has fewer than this; 1024 by default. */
    public Settings regionsMax(int regions) {
      regionsMax = regions;
      return this;
    }

    /**
     * Makes {@link #start} fail if the memory has lost its contents since its first start, as it
     * does at every restart without a store. The file records that start. {@link IncarnationFile}
     * says which algorithms need this.
     */
    public Settings incarnationFile(Path file) {
      incarnationFile = Objects.requireNonNull(file);
      return this;
    }

    /**
     * Records the memory's first start in a file. If the memory has lost its contents since, it
     * starts and {@linkplain org.remora.memory.Memory#hasRestarted reports that}. The Byzantine log
     * needs this, so that it never begins anew on emptied memories.
     */
    public Settings firstStartFile(Path file) {
      firstStartFile = Objects.requireNonNull(file);
      return this;
    }

    /**
     * Defines these regions before the first process connects; none by default.
     *
     * @throws IllegalArgumentException if one is too large, or two have the same id
     */
    public Settings regions(List<Region> defined) {
      if (defined.stream().map(Region::id).distinct().count() < defined.size()) {
        throw new IllegalArgumentException("two regions have the same id");
      }
      defined.forEach(MemoryHost::framed);
      regions = List.copyOf(defined);
      return this;
    }

    /**
     * Starts a host with these settings.
     *
     * @throws IllegalStateException if the {@link #authentication} is not set
     * @throws IOException if there is no card, the address is taken, or the {@link
     *     #incarnationFile} forbids the start
     */
    public MemoryHost start() throws IOException {
      HostServer server;
      try {
        server = new HostServer(this);
      } catch (IOException | RuntimeException | OutOfMemoryError e) {
        if (store != null) {
          store.close();
        }
        throw e;
      }
      server.start();
      MemoryHost host =
          new MemoryHost(server, store, KeptNotes.watch(incarnationFile, firstStartFile));
      if (store != null) {
        FinalWrites.add(host);
      }
      return host;
    }
  }

  /** The number of the memory. */
  @Override
  public int number() {
    return server.number;
  }

  /** The address where processes connect. */
  public InetSocketAddress address() {
    return server.address;
  }

  /**
   * The number of this incarnation of the memory. It changes when contents are lost, all or some.
   */
  @Override
  public long incarnation() {
    return server.incarnation;
  }

  /**
   * The reason why the host has stopped as if crashed, for example because its card has failed.
   * Empty while it runs, and after {@link #close} unless that could not save the contents.
   */
  @Override
  public Optional<Throwable> failure() {
    return Optional.ofNullable(server.failure());
  }

  @Override
  public String hang() {
    String hang = store == null ? "" : store.hang();
    return hang.isEmpty() ? notes.trouble() : hang;
  }

  /** The counters so far. */
  public HostCounts counts() {
    return server.counts();
  }

  @Override
  public Map<String, Long> cardEvents() {
    HostCounts counts = counts();
    return Map.of(
        "admitted", counts.admitted(),
        "refused", counts.refused(),
        "superseded", counts.superseded(),
        "malformed", counts.malformed(),
        "replaced", server.replacedPairs.get());
  }

  /**
   * Defines a region, and waits a bounded time until the connected processes are notified.
   *
   * @throws IllegalArgumentException if a region of that id exists, or the region is too large
   */
  @Override
  public void define(Region region) {
    var _ = framed(region);
    CompletableFuture<Void> told = new CompletableFuture<>();
    server.loop.put(() -> server.changes.define(region, told));
    try {
      // Bounded: a process that is not notified in time asks when it needs the region.
      told.get(DEFINE_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw new IllegalArgumentException(refused.getMessage(), refused);
      }
      throw new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      LOG.info(
          "memory {}: timed out announcing the new region {}; processes that missed the"
              + " announcement will ask for the region when they need it",
          server.number,
          region.id());
      // Wait only once for a process that takes no messages, not again for every region.
      server.loop.put(server.changes::stopWaiting);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  static Region framed(Region region) {
    Region framed = FramedMemory.framed(region);
    if (HostedRegions.isTooLarge(framed)) {
      throw new IllegalArgumentException("region " + region.name() + " is too large");
    }
    return framed;
  }

  /**
   * Ends the host: after this returns it answers nothing. It waits until its store has all
   * contents.
   */
  @Override
  public void close() {
    server.loop.stop();
    notes.close();
    while (!server.loop.awaitEnd(CLOSE_NANOS_MAX)) {
      if (store == null) {
        LOG.warn("memory {}: the host's thread did not stop in time", server.number);
        return;
      }
      LOG.info("memory {} is still writing to its disk", server.number);
    }
    FinalWrites.remove(this);
  }

  /**
   * Breaks the queue pair of a process's reads and writes but not the one of its messages, as a
   * failing card or network may do.
   */
  void breakWayOf(int process) {
    CompletableFuture<Void> broken = new CompletableFuture<>();
    server.loop.put(() -> {
      server.breakWayOf(process);
      broken.complete(null);
    });
    broken.orTimeout(DEFINE_SECONDS_MAX, TimeUnit.SECONDS).join();
  }

  /** The number of regions that the host remembers having described to a process. */
  int toldTo(int process) {
    CompletableFuture<Integer> count = new CompletableFuture<>();
    server.loop.put(() -> count.complete(server.toldTo(process)));
    return count.orTimeout(DEFINE_SECONDS_MAX, TimeUnit.SECONDS).join();
  }

  @Override
  @SuppressWarnings("exports") // only the admin port reads them
  public Optional<DiskMetrics> diskMetrics() {
    return Optional.ofNullable(store).flatMap(MemoryStore::diskMetrics);
  }
}
