package org.remora.apps.common;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.remora.memory.files.FinalWrites;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Tells a long-running {@code remora} command to stop. A termination signal always triggers the
 * stop. Optionally, the end of standard input does too, so that a parent process can stop the
 * command by closing that stream.
 *
 * <p>The command calls {@link #close} once it has shut down. After a signal, a shutdown hook waits
 * a limited time for {@code close}, and then the JVM exits. The time for saving data does not
 * count.
 */
public final class Ending implements AutoCloseable {
  private static final long CLOSE_SECONDS_MAX = 10;

  private final CountDownLatch told = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);

  private final String command;
  private boolean interrupted;
  private boolean awaits;

  /** For the command that must stop; the name appears in its error message. */
  public Ending(CommandSpec spec) {
    command = spec.qualifiedName();
  }

  /**
   * Starts to wait for a signal, and for the end of standard input if {@code withInput}. Further
   * calls do nothing.
   */
  public void await(boolean withInput) {
    if (awaits) {
      return;
    }
    awaits = true;
    Runtime.getRuntime().addShutdownHook(new Thread(this::tellAndWait, "remora-end"));
    if (withInput) {
      Thread watch = new Thread(this::readInput, "remora-input");
      watch.setDaemon(true);
      watch.start();
    }
  }

  private void tellAndWait() {
    told.countDown();
    try {
      if (!awaitClose() && !(FinalWrites.closeHosts() && awaitClose())) {
        System.err.println(
            command
                + ": exiting by force, because the shutdown did not finish within "
                + CLOSE_SECONDS_MAX
                + " seconds");
        Runtime.getRuntime().halt(ExitCode.FAILS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitClose() throws InterruptedException {
    long seconds = 0;
    while (seconds < CLOSE_SECONDS_MAX && !ended.await(1, TimeUnit.SECONDS)) {
      seconds += FinalWrites.areRunning() ? 0 : 1;
    }
    return ended.getCount() == 0;
  }

  private void readInput() {
    try {
      // Ignore the input; only its end matters.
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // Treat an error like the end of the input.
      told.countDown();
    }
    told.countDown();
  }

  /** Waits up to a second. Returns whether the command must stop; an interrupt counts as well. */
  public boolean isTold() {
    return isTold(Duration.ofSeconds(1));
  }

  /** As {@link #isTold()}, but waits up to this time. */
  public boolean isTold(Duration wait) {
    try {
      return interrupted || told.await(wait.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      interrupted = true;
      return true;
    }
  }

  /** Called when the command has closed everything else. Restores an interrupt of the thread. */
  @Override
  public void close() {
    ended.countDown();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
