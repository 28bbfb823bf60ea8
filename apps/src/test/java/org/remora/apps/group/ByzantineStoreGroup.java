package org.remora.apps.group;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.remora.apps.Main;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/** Three memories and three replicas of the Byzantine log, a JVM each, and the keys of a client. */
final class ByzantineStoreGroup implements AutoCloseable {
  static final int MEMBERS = 3;

  private static final List<String> MEMORY_JVM = List.of("-Xmx192m");

  /** A small heap is enough for a small store. A replica that exhausts it must not go unnoticed. */
  private static final List<String> REPLICA_JVM = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");

  private final Cluster processes;
  private final List<Integer> doors = new ArrayList<>();
  private final Path file;
  private int compilerLevel = 1;

  /** Starts the group, with all its files in this directory. */
  ByzantineStoreGroup(Path directory) throws Exception {
    this(directory, "");
    try {
      startAll();
    } catch (IOException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Only writes the files of a group, with more lines in the section {@code byzantine}. */
  ByzantineStoreGroup(Path directory, String lines) throws Exception {
    processes = new Cluster(directory);
    Files.writeString(directory.resolve("password"), "remora\n");
    Files.copy(certificate("client"), directory.resolve("client.p12"));
    StringBuilder text =
        new StringBuilder(
            """
            tls:
              stores: .
              password-file: password
            byzantine:
              members: members
              keys: .
              administrator: 1
            """);
    text.append(lines).append("memories:\n");
    List<PrivateKey> keys = new ArrayList<>();
    for (int m = 1; m <= MEMBERS; m++) {
      Files.copy(certificate("memory-" + m), directory.resolve("memory-" + m + ".p12"));
      text.append("  - listen: unix:m").append(m).append('\n');
    }
    text.append("replicas:\n");
    for (int p = 1; p <= MEMBERS; p++) {
      Files.copy(certificate("process-" + p), directory.resolve("process-" + p + ".p12"));
      keys.add(PrivateKey.generate());
      KeyFiles.save(keys.get(p - 1), directory.resolve("process-" + p + ".pem"));
      doors.add(Ports.reserve());
      text.append("  - listen: unix:p").append(p);
      text.append("\n    clients: ").append(doors.get(p - 1)).append('\n');
    }
    keys.add(PrivateKey.generate());
    KeyFiles.save(keys.get(MEMBERS), directory.resolve("client-1.pem"));
    new Membership(keys.stream().map(PrivateKey::publicKey).toList())
        .save(directory.resolve("members"));
    file = Files.writeString(directory.resolve("group.yaml"), text);
  }

  /**
   * Starts the group with the optimising compiler. Without it, TLS is too slow for large values.
   */
  void startOptimised() throws IOException {
    compilerLevel = 4;
    startAll();
  }

  void startAll() throws IOException {
    for (int m = 1; m <= MEMBERS; m++) {
      run("m" + m, MEMORY_JVM, "memory", "--number", String.valueOf(m));
    }
    for (int p = 1; p <= MEMBERS; p++) {
      start(p);
    }
    for (int number = 1; number <= MEMBERS; number++) {
      processes.awaitReady("m" + number);
      processes.awaitReady("p" + number);
    }
  }

  /** The group file. */
  Path file() {
    return file;
  }

  /** The port of replica p for clients. */
  int door(int p) {
    return doors.get(p - 1);
  }

  Process memory(int m) {
    return processes.process("m" + m);
  }

  Process replica(int p) {
    return processes.process("p" + p);
  }

  /** Starts replica p again, and waits until it serves clients. */
  void restart(int p, String... options) throws IOException {
    start(p, options);
    processes.awaitReady("p" + p);
  }

  /** Kills memory m and starts it again. It has no store, so it is empty then. */
  void emptyMemory(int m) throws IOException {
    processes.restart("m" + m);
    processes.awaitReady("m" + m);
  }

  private void start(int p, String... options) throws IOException {
    List<String> all =
        new ArrayList<>(
            List.of("replica", "--until-input-ends", "--faults=byzantine", "--number=" + p));
    all.addAll(List.of(options));
    run("p" + p, REPLICA_JVM, all.toArray(String[]::new));
  }

  private void run(String name, List<String> jvm, String... arguments) throws IOException {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--group", file.toString()));
    List<String> options = new ArrayList<>(jvm);
    options.add("-XX:TieredStopAtLevel=" + compilerLevel);
    options.add("-Djava.net.preferIPv4Stack=true");
    processes.start(name, Processes.java(options, Main.class.getName(), all));
  }

  static Path certificate(String name) throws URISyntaxException {
    return Path.of(
        Objects.requireNonNull(ByzantineStoreGroup.class.getResource("/tls/" + name + ".p12"))
            .toURI());
  }

  @Override
  public void close() {
    processes.close();
  }
}
