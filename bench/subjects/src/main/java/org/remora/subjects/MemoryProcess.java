package org.remora.subjects;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;

/** A memory host in its own JVM, for benchmarks. It exits with the JVM that started it. */
public record MemoryProcess(Process process, Endpoint endpoint) implements AutoCloseable {
  private static final List<String> JVM_OPTIONS =
      List.of("-XX:+UseSerialGC", "-Djava.net.preferIPv4Stack=true");

  /** Heap limits that let three hosts share a small machine. */
  private static final List<String> HEAP = List.of("-Xms256m", "-Xmx512m");

  static final String KEY_FILE = "group.key";

  /**
   * Hosts a memory until its standard input ends. Prints the address.
   *
   * @param args the number of the memory, the address to listen at, and the file with the group's
   *     key, in hexadecimal
   */
  public static void main(String[] args) throws IOException {
    byte[] key = HexFormat.of().parseHex(Files.readString(Path.of(args[2])).trim());
    try (MemoryHost host =
        MemoryHost.of(
                Integer.parseInt(args[0]), Endpoint.parse(args[1]), PreSharedKeys.ofGroup(key))
            .start()) {
      System.out.println(host.endpoint());
      while (System.in.read() >= 0) {
        // Ignore the input; only its end matters.
      }
    }
  }

  /**
   * Starts the hosts of memories 1, 2, … and waits until they listen.
   *
   * @param directory for the key, and for the Unix-domain sockets if they are used
   */
  static List<MemoryProcess> startAll(int count, Path directory, boolean unix, byte[] key)
      throws IOException {
    Path keyFile = directory.resolve(KEY_FILE);
    Files.writeString(keyFile, HexFormat.of().formatHex(key));
    List<Process> started = new ArrayList<>();
    for (int memory = 1; memory <= count; memory++) {
      String listen = unix ? "unix:" + directory.resolve("memory-" + memory) : "tcp:127.0.0.1:0";
      started.add(
          start(HEAP, MemoryProcess.class, String.valueOf(memory), listen, keyFile.toString()));
    }
    List<MemoryProcess> hosts = new ArrayList<>();
    for (Process each : started) {
      hosts.add(new MemoryProcess(each, Endpoint.parse(firstLine(each))));
    }
    return hosts;
  }

  /** Stops the host. */
  @Override
  public void close() {
    process.destroyForcibly();
  }

  /** Starts a program of this class path in its own JVM, with additional JVM options. */
  public static Process start(List<String> options, Class<?> program, String... args)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
    command.addAll(options);
    command.add("-cp");
    command.add(System.getProperty("java.class.path", ""));
    command.add(program.getName());
    command.addAll(List.of(args));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  private static String firstLine(Process process) throws IOException {
    // Do not close this reader: that would close the standard output of the other process.
    BufferedReader reader = process.inputReader(StandardCharsets.UTF_8);
    String line = reader.readLine();
    if (line == null) {
      throw new IOException("a memory host did not start");
    }
    return line;
  }

  /** An unused address: a port that was free a moment ago, or a path. */
  static Endpoint address(Path directory, boolean unix, String name) throws IOException {
    if (unix) {
      return Endpoint.unix(directory.resolve(name));
    }
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return Endpoint.tcp("127.0.0.1", socket.getLocalPort());
    }
  }
}
