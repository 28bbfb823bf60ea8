package org.remora.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Processes;

/** Runs programs in a {@link Cluster}. */
final class Jvms implements AutoCloseable {
  private final Path directory;
  private final Cluster processes;
  private int started;

  /** The JVMs run in this directory. */
  Jvms(Path directory) {
    this.directory = directory;
    processes = new Cluster(directory);
  }

  /** Starts the {@code remora} command. The arguments are separated by spaces. */
  Jvm remora(String arguments) throws IOException {
    return start(directory, "org.remora.apps.Main", arguments.split(" ", -1));
  }

  /** Starts a main class. Its class path is that of this JVM, and {@code classes}. */
  Jvm start(Path classes, String main, String... arguments) throws IOException {
    String path = classes + File.pathSeparator + System.getProperty("java.class.path");
    ProcessBuilder program =
        Processes.java(List.of("-Xmx128m", "-cp", path), main, List.of(arguments));
    String name = "jvm-" + ++started;
    return new Jvm(processes, name, processes.start(name, program.directory(directory.toFile())));
  }

  @Override
  public void close() {
    processes.close();
  }

  /** One child JVM. */
  record Jvm(Cluster cluster, String name, Process process) {
    String readLine() throws IOException {
      return cluster.nextLine(name).orElseThrow(() -> new AssertionError(name + " has ended"));
    }

    void writeLine(String line) {
      new PrintWriter(process.outputWriter(UTF_8), true).println(line);
    }

    String ask(String line) throws IOException {
      writeLine(line);
      return readLine();
    }

    /** Waits until a replica has started. Its first line names its port for clients. */
    InetSocketAddress awaitClientAddress() throws IOException {
      String line = readLine();
      Matcher port = Pattern.compile("127\\.0\\.0\\.1:(\\d+)").matcher(line);
      assertThat(port.find()).as(line).isTrue();
      return new InetSocketAddress(
          InetAddress.getLoopbackAddress(), Integer.parseInt(port.group(1)));
    }

    /** Waits for the end with this exit code, and returns the remaining output. */
    String awaitExit(int code) throws InterruptedException {
      String printed = process.inputReader(UTF_8).lines().collect(joining("\n"));
      assertThat(process.waitFor()).as(printed).isEqualTo(code);
      return printed;
    }

    /** Sends SIGTERM, and waits for the end. */
    void stop() throws InterruptedException {
      Processes.terminate(process);
    }

    void kill() {
      cluster.kill(name);
    }

    String errors() throws IOException {
      return cluster.log(name);
    }
  }
}
