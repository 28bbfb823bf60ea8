package org.remora.socket;

import static org.remora.socket.SettingChecks.positive;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.files.FinalWrites;
import org.remora.memory.files.IncarnationFile;
import org.remora.memory.files.KeptNotes;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.metrics.DiskMetrics;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Threads;
import org.remora.memory.platform.Worker;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.LogThrottle;
import org.remora.socket.host.HostMemory;
import org.remora.socket.host.HostState;
import org.remora.socket.host.Recovery;
import org.remora.socket.journal.FullException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server that gives processes remote access to a memory over sockets, as a network card does
 * under RDMA. Authenticated processes read and write the memory's regions. The host enforces each
 * region's permission, and the policy that says how this permission may change. It runs no
 * application code.
 *
 * <p>Each connection has its own thread, which blocks in the socket's read. This design had the
 * shortest round trip of all that were measured.
 *
 * <p>When a process connects again, the host admits the new connection only after the last
 * operation of the old connection has ended. So once the process learns that its new connection is
 * established, nothing that it sent over the old connection takes effect any more. {@link
 * org.remora.memory.Outcome#UNKNOWN} relies on that.
 *
 * <p>A restarted host has lost its contents, unless {@link Settings#durable} is set. A host that
 * has lost its contents reports a new {@link #incarnation} number. A client that knew the previous
 * incarnation does not use the new one: it treats the memory as crashed. An algorithm that can cope
 * with an emptied memory may ask for a new client, with {@link org.remora.memory.Memory#successor}.
 *
 * <p>Methods may be called from any thread.
 */
public final class MemoryHost implements Host {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);
  private static final long CLOSE_MILLIS_MAX = 5_000;
  private static final long SWEEP_MILLIS = 500;

  /** How many bytes one connection reads or writes in one system call, at most. */
  private static final int SCRATCH_BYTES = 64 * 1024;

  final HostMemory memory;
  final LogThrottle throttle = new LogThrottle();

  private final int number;
  private final Security security;
  private final boolean durable;
  private final HostState state;
  private final Endpoint endpoint;
  private final ServerSocketChannel listener;
  private final Acceptor acceptor;
  private final Selector selector;
  private final Platform platform = Platform.current();
  private final Worker worker;
  private final KeptNotes notes;

  /**
   * Runs the connections. Later connections reuse the threads of earlier ones, because ending a
   * thread takes the system long, and the connection of a crashed process ends just when another
   * process is about to take its place.
   */
  private final ExecutorService threads;

  private volatile boolean closing;
  private volatile @Nullable Throwable failure;

  private MemoryHost(Settings settings) throws IOException {
    durable = settings.durability != null;
    number = settings.number;
    security = settings.security;
    listener = settings.listen.listen();
    long incarnation;
    try {
      memory = load(settings);
    } catch (IOException | RuntimeException e) {
      listener.close();
      throw e;
    }
    try {
      long recovered =
          memory.journal == null ? Authentication.unique() : memory.journal.incarnation();
      // Before the first connection is served, so that no process can define one of them first.
      for (Region region : settings.regions) {
        keep(region);
      }
      if (settings.incarnationFile != null) {
        // After the other checks, so that a start that fails is not recorded.
        IncarnationFile.check(settings.incarnationFile, number, recovered);
      }
      incarnation =
          settings.firstStartFile == null
              ? recovered
              : IncarnationFile.reported(settings.firstStartFile, number, recovered);
      endpoint = settings.listen.of(listener);
      selector = platform.sockets().openSelector();
      listener.register(selector, SelectionKey.OP_ACCEPT);
    } catch (IOException | RuntimeException e) {
      memory.close();
      listener.close();
      throw e;
    }
    state =
        new HostState(
            number,
            incarnation,
            settings.firstStartFile != null,
            memory,
            settings.connectionsMax,
            settings.frameBytesMax,
            settings.definers,
            throttle);
    state.restrictTo(settings.group == null ? 0 : LogIdentity.ofGroup(settings.group));

    notes = KeptNotes.watch(settings.incarnationFile, settings.firstStartFile);
    threads = Threads.pool("remora-memory-" + number + "-connection");
    acceptor = new Acceptor(listener, this::serve, "memory " + number, LOG);
    worker = platform.start("remora-memory-" + number, this::step);
    // A simulated host that is killed is never closed, so it would stay registered.
    if (durable && !platform.isSimulated()) {
      FinalWrites.add(this);
    }
  }

  /** The memory, with the contents of its journal if it has one. */
  private static HostMemory load(Settings settings) throws IOException {
    return settings.durability == null
        ? settings.emptyMemory()
        : Recovery.load(
            settings::emptyMemory,
            settings.durability,
            settings.number,
            settings.replacesDamagedJournal,
            settings.group);
  }

  /** Creates the settings of a host of memory {@code number}. */
  public static Settings of(int number, Endpoint listen, Security security) {
    return new Settings(number, listen, security);
  }

  @Override
  @SuppressWarnings("exports") // only the admin port reads them
  public Optional<DiskMetrics> diskMetrics() {
    return Optional.ofNullable(memory.journal).map(journal -> journal.metrics);
  }

  /** The number of the memory. */
  @Override
  public int number() {
    return number;
  }

  /** The endpoint at which it listens, with the port that the system chose. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /**
   * The number of this incarnation of the memory. It changes when contents are lost, all or some.
   */
  @Override
  public long incarnation() {
    return state.incarnation();
  }

  /**
   * Defines a region on behalf of the host. Without effect if an identical one is defined.
   *
   * @throws IllegalArgumentException if a different region has that id, or this one exceeds a limit
   * @throws UncheckedIOException if the journal cannot keep it
   */
  @Override
  public void define(Region region) {
    try {
      keep(region);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void keep(Region region) throws IOException {
    try {
      memory.define(region);
    } catch (FullException full) {
      throw new IOException(
          "region " + region.name() + " could not be defined: " + full.getMessage());
    }
    memory.settle();
  }

  /**
   * The reason why the host has stopped by itself, as if crashed. Empty while it runs, and after
   * {@link #close}.
   */
  @Override
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  @Override
  public String hang() {
    String hang = memory.journal == null ? "" : memory.journal.hang();
    return hang.isEmpty() ? notes.trouble() : hang;
  }

  /** Counters since the start of the host. */
  public HostCounts counts() {
    return state.counts();
  }

  /**
   * Ends the host: it answers nothing any more, and its contents are lost unless it is durable. A
   * durable host waits without a time limit until its journal is closed. Without effect the second
   * time.
   */
  @Override
  public void close() {
    closing = true;
    selector.wakeup();
    worker.awaitEnd(durable ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS_MAX));
    FinalWrites.remove(this);
  }

  private long step() {
    try {
      if (!closing) {
        selector.selectedKeys().clear();
        memory.inspect();
        if (!acceptor.acceptWhile(() -> !closing)) {
          LockSupport.parkNanos(Acceptor.REST_NANOS);
        }
        selector.select(state.sweep() || durable ? SWEEP_MILLIS : 0);
        return 0;
      }
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
      LOG.error("memory {} no longer accepts connections", number, e);
    }
    end();
    return Worker.END;
  }

  private void end() {
    closing = true;
    state.closeAll(CLOSE_MILLIS_MAX / 2);
    threads.shutdown();
    notes.close();
    FinalWrites.run(memory::close);
    try {
      listener.close();
      selector.close();
      endpoint.removeFile();
    } catch (IOException e) {
      LOG.warn("memory {}: cannot close or remove the listening socket at {}", number, endpoint, e);
    }
  }

  private void serve(SocketChannel channel) throws IOException {
    state.accepted();
    channel.configureBlocking(true);
    Endpoint.tune(channel);
    Object origin = Acceptor.origin(channel);
    ByteBuffer scratch = ByteBuffer.allocateDirect(SCRATCH_BYTES);
    Worker.Steps connection = state.add(Pipes.accepted(channel, scratch, security), origin);
    if (platform.isSimulated()) {
      platform.start("remora-memory-" + number + "-connection", connection);
    } else {
      threads.execute(() -> {
        while (connection.step() != Worker.END) {
          // Each step blocks in the socket.
        }
      });
    }
  }

  /** The settings of a host. Not thread-safe. */
  public static final class Settings {
    private final int number;
    private final Endpoint listen;
    private final Security security;
    private int regionsMax = 1_024;
    private long bytesMax = 1L << 30;
    private int connectionsMax = 256;
    private int frameBytesMax = 16 << 20;
    private @Nullable ProcessSet definers;
    private @Nullable Durability durability;
    private @Nullable Path incarnationFile;
    private @Nullable Path firstStartFile;
    private List<Region> regions = List.of();
    private boolean replacesDamagedJournal;
    private @Nullable Integer group;

    private Settings(int number, Endpoint listen, Security security) {
      this.number = Identity.memory(number).number();
      this.listen = Objects.requireNonNull(listen);
      this.security = Objects.requireNonNull(security);
    }

    /**
     * The processes that may define regions; every authenticated process by default. The others may
     * only repeat definitions that exist.
     */
    public Settings definers(ProcessSet processes) {
      definers = Objects.requireNonNull(processes);
      return this;
    }

    /**
     * Regions that the host defines itself before it serves any process; none by default. Needed
     * where processes may be Byzantine: a process that defines another's region first, and
     * differently, can write there. In that case pass {@link ProcessSet#none} to {@link #definers}
     * too, unless processes define further regions.
     */
    public Settings regions(List<Region> defined) {
      regions = List.copyOf(defined);
      return this;
    }

    /**
     * Keeps the contents, with their permissions and incarnation, after the host has ended. By
     * default nothing is kept.
     */
    public Settings durable(Durability kept) {
      durability = Objects.requireNonNull(kept);
      return this;
    }

    /**
     * Lets the host start empty, as a new incarnation, if its journal is damaged. It logs the
     * damage, and keeps the file as {@code FILE.damaged-N}. Use this only where processes fill an
     * emptied memory again, as those of the crash log do. By default {@link #start} fails.
     */
    public Settings replacesDamagedJournal() {
      replacesDamagedJournal = true;
      return this;
    }

    private HostMemory emptyMemory() {
      return new HostMemory(regionsMax, bytesMax, frameBytesMax);
    }

    /**
     * Makes {@link #start} fail if the memory has lost its contents since its first start. The file
     * records that start. {@link IncarnationFile} says which algorithms need this.
     */
    public Settings incarnationFile(Path file) {
      incarnationFile = Objects.requireNonNull(file);
      return this;
    }

    /**
     * The id of the memory's group, or 0 for a group without one; see {@link LogIdentity}. {@link
     * #start} then fails on the journal of another group. With an id, the host also refuses the
     * processes of other groups while it is empty.
     */
    public Settings group(int id) {
      group = id;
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

    /** How many regions there may be, 1,024 by default. */
    public Settings regionsMax(int regions) {
      regionsMax = positive("regionsMax", regions);
      return this;
    }

    /** How many bytes all regions may hold together, 1 GiB by default. */
    public Settings bytesMax(long bytes) {
      bytesMax = positive("bytesMax", bytes);
      return this;
    }

    /** How many processes may be connected at once, 256 by default. */
    public Settings connectionsMax(int connections) {
      connectionsMax = positive("connectionsMax", connections);
      return this;
    }

    /** The longest frame in bytes, 16 MiB by default. */
    public Settings frameBytesMax(int bytes) {
      if (bytes < 1_024) {
        throw new IllegalArgumentException("frameBytesMax must be at least 1024, not " + bytes);
      }
      frameBytesMax = bytes;
      return this;
    }

    /**
     * Starts a host with these settings.
     *
     * @throws IOException if it cannot listen at its endpoint or use its journal, or if the {@link
     *     #incarnationFile} forbids the start; the message says why
     * @throws IllegalArgumentException if one of its {@link #regions} exceeds a limit, or the
     *     journal holds a different region of that id
     */
    public MemoryHost start() throws IOException {
      return new MemoryHost(this);
    }
  }
}
