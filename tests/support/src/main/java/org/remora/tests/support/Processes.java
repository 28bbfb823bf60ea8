package org.remora.tests.support;

import java.io.IOException;
import java.io.InputStream;

/** Starts other programs so that their warnings reach the report of the test, not the console. */
public final class Processes {
  private Processes() {}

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
