package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminException;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Terminal;
import org.remora.store.StoreClient;
import org.remora.store.backup.Restoration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The action {@code restore} of {@code remora client}. */
@Command(
    name = "restore",
    description =
        "Fills a new, running group from a backup. It is safe to repeat. With --on, prepares a"
            + " stopped crash group for that instead.",
    footer = {"", "Examples:", "  remora client --group new/group.yaml restore monday.backup"})
final class RestoreAction implements Callable<Integer> {
  @ParentCommand private ClientCommand parent;

  @Parameters(paramLabel = "FILE")
  private Path backup = Path.of("");

  @Option(
      names = "--on",
      split = ",",
      paramLabel = "N",
      description = "The machines on which the new log is founded.")
  private @Nullable List<Integer> founders;

  @Override
  public Integer call() {
    OrderingLimits.refuseBackup(parent.group());
    List<Integer> named = founders;
    return parent.answered(
        () -> named == null ? restore() : Refounding.prepare(parent, backup, named));
  }

  private int restore() throws AdminException, StoreClient.NoAnswerException, InterruptedException {
    try {
      String done = Procedures.of(parent.newest()).restore(parent, backup);
      return parent.print(object -> object.writeBooleanProperty("restored", true), done);
    } catch (IOException | Restoration.RefusedException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    } finally {
      Terminal.clear(parent.err());
    }
  }
}
