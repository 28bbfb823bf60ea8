package org.remora.apps.plan;

import java.io.UncheckedIOException;
import java.util.concurrent.Callable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Version;
import org.remora.topology.BadGraphException;
import picocli.CommandLine.Command;

/**
 * The common base of {@code remora plan} and its subcommands. It reports a {@link
 * BadGraphException} as bad input.
 */
@Command(
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    usageHelpWidth = 100)
abstract class PlanTask implements Callable<Integer> {

  /** Runs the command. Returns the exit code. */
  abstract int run();

  @Override
  public final Integer call() {
    try {
      return run();
    } catch (BadGraphException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    } catch (UncheckedIOException e) {
      throw new BadInputException("cannot read or write a file: " + e.getMessage());
    }
  }
}
