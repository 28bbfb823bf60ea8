package org.remora.apps.common;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A command with {@code --help} and {@code --version}, whose help keeps the order of the options.
 */
@Command(
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    sortSynopsis = false,
    usageHelpWidth = 100)
public abstract class Subcommand implements Callable<Integer> {
  /** Set by picocli before the command runs. */
  @Spec protected CommandSpec spec;

  /** Creates the command. */
  protected Subcommand() {}

  /** Standard output. */
  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** Standard error. */
  protected final PrintWriter err() {
    return spec.commandLine().getErr();
  }
}
