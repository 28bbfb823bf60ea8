package org.remora.tests.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts and signals single processes. A {@link Cluster} owns several. */
public final class Processes {
  private Processes() {}

  /**
   * The command for a JVM that starts cheaply, with the class path of this one.
   *
   * @param options further options of the JVM. They override the defaults, also {@code -cp}
   */
  public static ProcessBuilder java(List<String> options, String main, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"));
    if (!options.contains("-cp")) {
      command.addAll(List.of("-cp", System.getProperty("java.class.path", "")));
    }
    command.addAll(options);
    command.add(main);
    command.addAll(arguments);
    return new ProcessBuilder(command);
  }

  /** Sends SIGKILL, and waits for the end. */
  public static void kill(Process process) {
    process.destroyForcibly().onExit().join();
  }

  /** Sends SIGTERM, as an operator would, and waits for the end. */
  public static void terminate(Process process) throws InterruptedException {
    process.toHandle().destroy(); // Process.destroy would also close its input and output
    process.waitFor();
  }

  /** Sends SIGSTOP. */
  public static void pause(Process process) throws IOException, InterruptedException {
    signal(process, "STOP");
  }

  /** Sends SIGCONT. */
  public static void resume(Process process) throws IOException, InterruptedException {
    signal(process, "CONT");
  }

  private static void signal(Process process, String name)
      throws IOException, InterruptedException {
    // The id of a process that has ended may belong to another one by now.
    if (!process.isAlive()
        || start(new ProcessBuilder("kill", "-" + name, "" + process.pid())).waitFor() != 0) {
      throw new AssertionError("cannot send SIG" + name + " to " + process);
    }
  }

  /** Starts a program, and copies its standard error to {@code System.err} until it ends. */
  public static Process start(ProcessBuilder program) throws IOException {
    Process process = program.start();
    Thread copier = new Thread(() -> copyErrors(process), "errors of " + process.pid());
    copier.setDaemon(true);
    copier.start();
    return process;
  }

  private static void copyErrors(Process process) {
    try (InputStream errors = process.getErrorStream()) {
      errors.transferTo(System.err);
    } catch (IOException closed) {
      // Killing a process closes its streams.
      System.err.println("the errors of process " + process.pid() + " end here: " + closed);
    }
  }
}
