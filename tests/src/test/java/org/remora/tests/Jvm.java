package org.remora.tests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.remora.tests.support.Processes;

/** A program in its own JVM. The test exchanges lines of text with it, and can kill it. */
public final class Jvm implements AutoCloseable {
  private static final long SECONDS_MAX = 240;

  /** What stands for the end of its output. */
  private static final String END = "\0";

  private final Process process;
  private final PrintWriter in;
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  private Jvm(Process process) {
    this.process = process;
    in = new PrintWriter(process.getOutputStream(), false, StandardCharsets.UTF_8);
    Thread reader = new Thread(this::read, "lines of " + process.pid());
    reader.setDaemon(true);
    reader.start();
  }

  /** Starts a class that has a main method. */
  public static Jvm start(Class<?> program, Object... arguments) throws IOException {
    return start(program.getName(), arguments);
  }

  /** Starts a program: the name of a class, or a source file. */
  public static Jvm start(String program, Object... arguments) throws IOException {
    List<String> options = new ArrayList<>(List.of("-Xmx128m"));
    String card = System.getProperty("remora.rdma.address");
    if (card != null) {
      options.add("-Dremora.rdma.address=" + card);
    }
    List<String> words = Stream.of(arguments).map(Object::toString).toList();
    return start(Processes.java(options, program, words));
  }

  /** Starts any program, such as a shell. */
  public static Jvm start(ProcessBuilder program) throws IOException {
    return new Jvm(Processes.start(program));
  }

  /** The running processes that it has started. */
  public List<ProcessHandle> descendants() {
    return process.descendants().toList();
  }

  private void read() {
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = out.readLine(); line != null; line = out.readLine()) {
        lines.add(line);
      }
    } catch (IOException e) {
      // Closed with the process, which was killed: the end all the same.
      lines.add("its output broke off: " + e.getMessage());
    } finally {
      lines.add(END);
    }
  }

  /** Sends a line to its standard input. */
  public void say(String line) {
    in.println(line);
    in.flush();
  }

  /** The rest of the next line that begins so; others before it are passed over. */
  public String await(String prefix) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_MAX);
    while (true) {
      String line = lines.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (line == null || line.equals(END)) {
        throw new AssertionError(
            (line == null ? "no line" : "the end, and no line") + " that begins with " + prefix);
      }
      if (line.startsWith(prefix)) {
        return line.substring(prefix.length());
      }
    }
  }

  /** Waits for its own end; its exit code. */
  public int awaitEnd() throws InterruptedException {
    if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
      throw new AssertionError("it does not end");
    }
    return process.exitValue();
  }

  /** Asks it to end, as an operator does. */
  public void terminate() {
    process.toHandle().destroy(); // that of the process itself closes its output
  }

  /** By the signal that cannot be caught. */
  public void kill() throws InterruptedException {
    int code = process.destroyForcibly().waitFor();
    if (code != 128 + 9) {
      throw new AssertionError("it had ended before, with " + code);
    }
  }

  @Override
  public void close() {
    Processes.kill(process);
  }
}
