package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.OutputFile;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.RosterFiles;
import org.remora.group.config.Seat;

/** The files and the command that one machine of a group needs. */
final class MachineFiles {
  private MachineFiles() {}

  static List<Seat> seats(Group group) {
    try {
      return GroupFile.of(group).roster().seats(GroupFile.of(group));
    } catch (IllegalArgumentException e) {
      throw new BadInputException(group + ": " + e.getMessage());
    }
  }

  /** Writes the list of a crash group's machines beside the group file. */
  static Path save(Group group) {
    Path file = RosterFiles.beside(GroupFile.of(group)).orElseThrow();
    try {
      RosterFiles.save(GroupFile.of(group).roster(), file);
      return file;
    } catch (IOException e) {
      throw OutputFile.notWritable("the list of machines", file, OutputFile.reason(e));
    }
  }

  /** The files to copy, relative to the group file. They include no other member's key. */
  static List<String> of(Group group, int number) {
    GroupFile file = GroupFile.of(group);
    List<Path> files = new ArrayList<>(List.of(group.file()));
    List<String> holders = new ArrayList<>(List.of("process-" + number, "memory-" + number));
    if (group.toleratesLies()) {

      holders.add("client");
      files.addAll(file.byzantineFiles());
      files.addAll(ByzantineGroup.of(group).keyFilesOf(number));
    } else {
      files.add(RosterFiles.beside(file).orElseThrow());
    }
    files.addAll(file.credentials().secretFiles());
    file.credentials()
        .certificateFile("ca")
        .ifPresent(
            ca -> {
              files.add(ca);
              for (String name : holders) {
                files.addAll(
                    List.of(ca.resolveSibling(name + ".crt"), ca.resolveSibling(name + ".key")));
              }
            });
    Path base = group.file().toAbsolutePath().normalize().resolveSibling("");
    return files.stream()
        .map(each -> base.relativize(each.toAbsolutePath().normalize()).toString())
        .distinct()
        .toList();
  }

  /** The command that starts a machine, in the directory with its files. */
  static String command(Group group, int number) {
    return List.of("store", "coordination").contains(group.service().orElse("store"))
        ? "remora %s --group %s --number %s --with-memory"
            .formatted(
                Hosting.commandOf(group),
                CommandLineText.quoted("" + group.file().getFileName()),
                number)
        : "your program, as member " + number;
  }
}
