package org.remora.sim.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.sim.disk.SimDisk;

/**
 * A machine of a {@link SimCluster}, with a disk, a network card, a wall clock and one process. The
 * settings may change at any time, and outlast restarts. Used on the cluster's thread only.
 */
public final class SimMachine {
  private static final long LOOPBACK_NANOS = 5_000;
  private static final Instant BEGINNING = Instant.parse("2030-01-01T00:00:00Z");

  final SimCluster cluster;
  boolean isOff;
  boolean isIsolated;
  boolean isUnreachable;
  long pausedUntil;
  long refusesThreadsUntil;

  private final int number;
  private final SimDisk disk;

  /** The time at which the link to each machine has sent all that it was given. */
  private final Map<SimMachine, Long> sendsUntil = new HashMap<>();

  private @Nullable SimPlatform process;
  private long bytesPerSecond = 125_000_000;
  private long latencyNanos = 100_000;
  private long forceNanos = 500_000;
  private long hangsUntil;
  private int moves;
  private String staleHost = "";
  private long staleUntil;
  private long bytesReceived;

  private Duration clockError = Duration.ZERO;
  private SimDisk.Hook hook = (operation, path) -> {};

  /**
   * Code that runs on a machine.
   *
   * @param <T> its result
   */
  public interface Program<T> {
    /** Runs the code. */
    T run() throws IOException;
  }

  SimMachine(SimCluster cluster, int number) {
    this.cluster = cluster;
    this.number = number;
    disk = new SimDisk(cluster.random.nextLong());
    disk.hook(this::beforeDisk);
  }

  /** The numeric address of this machine. It exists only in the cluster. */
  public String host() {
    return (moves == 0 ? "192.0.2." : "198.18." + moves % 256 + ".") + number;
  }

  /** The host name of this machine. It exists only in the cluster. */
  public String name() {
    return "machine-" + number + ".invalid";
  }

  /**
   * Kills the process, and gives the machine a new {@link #host}. The former address is silent from
   * now on.
   *
   * @param stale the time for which the other machines get their present answer for the {@link
   *     #name}
   */
  public void move(Duration stale) {
    kill();
    staleHost = cachedHost();
    staleUntil = cluster.now + SimCluster.nanos(stale);
    moves++;
  }

  String cachedHost() {
    return cluster.now < staleUntil ? staleHost : host();
  }

  /** The disk. Use {@link #onDisk}, {@link #kill} and {@link #powerCut} in place of its own. */
  public SimDisk disk() {
    return disk;
  }

  /**
   * Runs code in the machine's process, which starts if there is none. Members that the code starts
   * are simulated, if they have TCP addresses at a {@link #host} or {@link #name}, and paths on the
   * {@link #disk}.
   */
  public <T> T run(Program<T> program) throws IOException {
    cluster.checkThread();
    if (process == null) {
      process = new SimPlatform(this);
      isOff = false;
      cluster.retransmit();
    }
    Platform previous = SimPlatform.switchTo(process);
    try {
      return program.run();
    } finally {
      SimPlatform.switchTo(previous);
    }
  }

  /** Whether the process was started, and has not crashed since. */
  public boolean isRunning() {
    return process != null;
  }

  /**
   * Ends the process as {@code kill -9} does: connections are reset, and no written byte is lost.
   */
  public void kill() {
    cluster.note(this, () -> isOff ? "power cut" : "killed");
    disk.kill();
    SimPlatform ended = process;
    process = null;
    if (ended != null) {
      ended.crash();
    }
  }

  /**
   * Ends the machine: the others hear only silence, and the disk loses or tears unforced writes.
   */
  public void powerCut() {
    isOff = true;
    disk.powerCut();
    kill();
  }

  /** Whether all packets from and to other machines are held back. */
  public void isolate(boolean isolated) {
    isIsolated = isolated;
    cluster.retransmit();
  }

  /**
   * Whether the connections that other machines open to this one carry nothing, as behind a
   * firewall. This machine's own connections still work.
   */
  public void unreachable(boolean unreachable) {
    isUnreachable = unreachable;
    cluster.retransmit();
  }

  /**
   * The speed of the links to other machines: 1 Gbit/s and 0.1 ms by default, in each direction. A
   * link has the worse figures of its two ends.
   */
  public void links(long bytesPerSecond, Duration latency) {
    if (bytesPerSecond < 1) {
      throw new IllegalArgumentException("the bandwidth must be positive, not " + bytesPerSecond);
    }
    this.bytesPerSecond = bytesPerSecond;
    latencyNanos = SimCluster.nanos(latency);
  }

  /** How many bytes other machines have sent to this one, without the headers of packets. */
  public long bytesReceived() {
    return bytesReceived;
  }

  /** The mean time of a forced write; 0.5 ms by default. */
  public void forceTime(Duration time) {
    forceNanos = SimCluster.nanos(time);
  }

  /** Makes each thread that uses the disk wait until this time has passed. */
  public void hangDisk(Duration time) {
    hangsUntil = cluster.now + SimCluster.nanos(time);
  }

  /** Stops all threads for a time, as a long garbage collection does. */
  public void pause(Duration time) {
    pausedUntil = cluster.now + SimCluster.nanos(time);
  }

  /**
   * Lets no thread start for a time, as a limit on processes does. Running threads go on. As on a
   * real machine, the refused ones start once the limit has ended.
   */
  public void refuseThreads(Duration time) {
    refusesThreadsUntil = cluster.now + SimCluster.nanos(time);
  }

  /** Replaces the code that runs before each operation of the disk. It may crash the machine. */
  public void onDisk(SimDisk.Hook before) {
    hook = Objects.requireNonNull(before);
  }

  /** Sets how far the wall clock is ahead; negative if it is behind. */
  public void clockError(Duration ahead) {
    clockError = Objects.requireNonNull(ahead);
  }

  /** The time on the wall clock. A right clock begins with the year 2030. */
  public Instant wallClock() {
    return BEGINNING.plusNanos(cluster.time()).plus(clockError);
  }

  private void beforeDisk(SimDisk.Operation operation, Path path) throws IOException {
    cluster.note(this, () -> operation + " " + path);
    cluster.spend(Duration.ofNanos(hangsUntil - cluster.time()));
    if (operation == SimDisk.Operation.FORCE) {
      cluster.spend(Duration.ofNanos(forceNanos / 2 + cluster.random.nextLong(forceNanos + 1)));
    }
    hook.before(operation, path);
  }

  /** Puts a packet on the link to a machine, and returns the time of its arrival. */
  long transmit(SimMachine to, int bytes) {
    if (equals(to)) {
      return cluster.now + LOOPBACK_NANOS;
    }
    long sent =
        Math.max(cluster.now, sendsUntil.getOrDefault(to, 0L))
            + bytes * 1_000_000_000L / Math.min(bytesPerSecond, to.bytesPerSecond);
    sendsUntil.put(to, sent);
    to.bytesReceived += bytes;

    long latency = Math.max(latencyNanos, to.latencyNanos);
    return sent + latency + cluster.random.nextLong(latency / 4 + 1);
  }

  @Override
  public String toString() {
    return "machine " + number;
  }
}
