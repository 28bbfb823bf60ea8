package org.remora.subjects;

import java.util.Map;
import org.remora.bench.Contender;
import org.remora.memory.internal.Names;

/** Provides Remora's replicated log as a system to benchmark, in one variant per transport. */
public final class LogSubjects {
  private LogSubjects() {}

  /** The transports that can be measured. */
  public enum Way {
    /** Memories in the JVM of the replicas. */
    LOCAL,
    /** Unix-domain sockets. */
    UNIX,
    /** TCP on loopback. */
    TCP,
    /** An RDMA card of this machine. */
    RDMA
  }

  /** The state machines of whole members that can be measured. */
  public enum Machine {
    /** A hash of the commands' bytes, through {@code Member.log()}. */
    BYTES,
    /** The README's map, through {@code Replicated}. */
    TYPED,
    /** The same map, through a {@code Client}. */
    CLIENT
  }

  /**
   * Three members over sockets, or four that trust no machine, with a client that submits as a
   * program does: it never polls.
   *
   * @param disks whether they use the disk of the load, which must then have one
   */
  public static Contender service(Machine machine, Way way, MeasuredLog log, boolean disks) {
    return Contender.ofOwn(
        log.title
            + ", "
            + Names.of(machine)
            + (way == Way.UNIX ? ", Unix" : "")
            + (disks ? ", disks" : ", no disks"),
        log.serviceMembersText
            + " members with their default settings; latency measured at a "
            + (machine == Machine.CLIENT ? "client" : "member"),
        MembersSubject.class,
        Map.of(
            SocketLogSubject.TRANSPORT,
            Names.of(way),
            MembersSubject.MACHINE,
            machine.name(),
            MembersSubject.LOG,
            log.name(),
            MembersSubject.VOLATILE,
            Boolean.toString(!disks)));
  }

  /** Our log with memories behind this transport. */
  public static Contender over(Way way) {
    return switch (way) {
      case LOCAL ->
          Contender.ofOwn(
              "Remora, local",
              "memories in the same JVM; latency measured at the leader",
              LocalLogSubject.class,
              Map.of());
      case UNIX -> socket("Remora, Unix", "unix");
      case TCP -> socket("Remora, TCP", "tcp");
      case RDMA -> throw new IllegalArgumentException("RDMA needs overRdma");
    };
  }

  /**
   * Our log with its writes forced to a disk.
   *
   * @param stateMib the size of the state, and so of its snapshots, in MiB
   * @throws IllegalArgumentException for {@link Way#LOCAL}, whose memories have no journals
   */
  public static Contender durable(Way way, int stateMib) {
    if (way == Way.LOCAL) {
      throw new IllegalArgumentException("memories in the replicas' JVM have no journals");
    }
    Contender log =
        Contender.ofOwn(
            way == Way.TCP ? "Remora, TCP" : "Remora, Unix",
            "three members with their default settings; latency measured at the leader",
            MembersSubject.class,
            Map.of(
                SocketLogSubject.TRANSPORT,
                way == Way.TCP ? "tcp" : "unix",
                MembersSubject.STATE,
                Integer.toString(stateMib)));
    return log.withHeapMib(1024 + stateMib);
  }

  private static Contender socket(String name, String way) {
    return Contender.ofOwn(
        name,
        "each memory in its own JVM; latency measured at the leader",
        SocketLogSubject.class,
        Map.of(SocketLogSubject.TRANSPORT, way));
  }
}
