package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.OutputFile;
import org.remora.group.Group;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;

/** The files and the command that one machine of a group needs. */
final class MachineFiles {
  private MachineFiles() {}

  /** Writes the list of a crash group's machines beside the group file. */
  static Path save(Group group) {
    Path file = MachineListFiles.beside(group).orElseThrow();
    try {
      MachineListFiles.save(MachineList.of(group), file);
      return file;
    } catch (IOException e) {
      throw OutputFile.notWritable("the list of machines", file, OutputFile.reason(e));
    }
  }

  /**
   * As {@link #save}, if the log has decided a list. The change must be finished in a read-only
   * folder too, so a failure is only a warning.
   */
  static void saveOrWarn(Group group, PrintWriter err) {
    try {
      if (MachineList.of(group).version() > 0) {
        save(group);
      }
    } catch (BadInputException e) {
      err.println(
          "warning: "
              + e.getMessage()
              + ". Put a copy there: each replica has the list in its store, as the file .machines");
      err.flush();
    }
  }

  /** The command that starts a machine, in the directory with its files. */
  static String command(Group group, Seat machine) {
    String file = CommandLineText.quoted("" + group.file().getFileName());
    int number = machine.number();
    if (!machine.hasReplica()) {
      return "remora memory --group " + file + " --number " + number;
    }
    return List.of("store", "coordination", "ordering").contains(group.service().orElse("store"))
        ? "remora %s --group %s --number %s%s"
            .formatted(
                Hosting.commandOf(group), file, number, machine.hasMemory() ? " --with-memory" : "")
        : "your program, as member " + number;
  }
}
