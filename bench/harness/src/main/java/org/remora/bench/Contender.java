package org.remora.bench;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Describes a system to benchmark, and how to start its JVM. Each such system gets a row in the
 * table of results.
 *
 * @param name the name in the table
 * @param path a description, for that table, of how a command reaches the replicas
 * @param subject the class name of the {@link Subject}
 * @param classPath the entries of the JVM's class path
 * @param jvmOptions more options of the JVM
 * @param options the options for {@link Subject#start}
 */
public record Contender(
    String name,
    String path,
    String subject,
    List<Path> classPath,
    List<String> jvmOptions,
    Map<String, String> options) {
  /** Copies the collections. */
  public Contender {
    classPath = List.copyOf(classPath);
    jvmOptions = List.copyOf(jvmOptions);
    options = Map.copyOf(options);
  }

  /**
   * The floors: lower bounds for the latency on this machine. Their JVMs have the class path of
   * this one.
   */
  public static List<Contender> floors() {
    return List.of(
        ofOwn(
            "floor: hand-off",
            "one thread passes the command to another, without replication",
            HandOffFloor.class,
            Map.of()),
        ofOwn("floor: TCP echo", "blocking sockets on loopback", EchoFloor.class, Map.of()));
  }

  /** The same with a heap of this fixed size, in place of its own options of the JVM. */
  public Contender withHeapMib(int mib) {
    List<String> heap = List.of("-Xms" + mib + "m", "-Xmx" + mib + "m");
    return new Contender(name, path, subject, classPath, heap, options);
  }

  /** The floor of durable logs: one round trip and one forced write. */
  public static Contender durableFloor() {
    return ofOwn(
        "floor: forced echo",
        "a TCP echo whose server forces the bytes to the disk before it answers",
        EchoFloor.class,
        Map.of());
  }

  /** A subject that is on this JVM's class path. */
  public static Contender ofOwn(
      String name, String path, Class<? extends Subject> subject, Map<String, String> options) {
    return new Contender(
        name,
        path,
        subject.getName(),
        Peer.entries(System.getProperty("java.class.path", "")),
        // A fixed heap. While a heap grows, the JVM stops for seconds to touch the new pages.
        List.of("-Xmx1g"),
        options);
  }
}
