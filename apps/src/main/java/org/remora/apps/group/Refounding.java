package org.remora.apps.group;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.remora.admin.AdminException;
import org.remora.admin.Backup;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.LossJson;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.coordination.CoordinationState;
import org.remora.group.Group;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;
import org.remora.memory.ProcessSet;
import org.remora.memory.disk.StateFile;
import org.remora.store.backup.Restoration;
import org.remora.store.machine.StoreBackup;

/**
 * {@code remora client restore FILE --on N,N}: chooses the first members of a restored crash log.
 */
final class Refounding {
  private Refounding() {}

  static int prepare(ClientCommand parent, Path backup, List<Integer> numbers)
      throws AdminException, InterruptedException {
    Group group = parent.group();
    Procedures.of(group).checkRefounding();
    List<Seat> seats = Succession.seats(group);
    if (!Seat.areWhole(seats)) {
      throw new BadInputException(
          "--on needs a replica and a memory on each machine: restore into a group from 'remora init'");
    } else if (numbers.isEmpty() || Set.copyOf(numbers).size() < numbers.size()) {
      throw new BadInputException("--on must name each machine once");
    }
    for (int number : numbers) {
      if (seats.get(group.number("--on", number, seats.size()) - 1).isRemoved()) {
        throw new BadInputException(
            "--on: machine "
                + number
                + " was removed"
                + (MachineList.of(group).restored() == null
                    ? ""
                    : ". If an earlier --on has left it out, put back the former list of machines"));
      }
    }
    check(group, backup);
    // Members that share this folder would refuse their own stores at their next start.
    if (parent.admin(group).statuses().stream().anyMatch(Optional::isPresent)) {
      throw new BadInputException("members of " + group + " still run: stop all of them first");
    }
    ProcessSet founders = ProcessSet.of(numbers.stream().mapToInt(Integer::intValue).toArray());
    MachineList next =
        MachineList.of(group)
            .foundedOn(group, founders, new SecureRandom().nextInt(1, Integer.MAX_VALUE));
    Path file = MachineFiles.save(group);
    Path kept = Path.of(file + "." + MachineList.of(group).version());
    try {
      MachineListFiles.save(MachineList.of(group), kept);
    } catch (IOException e) {
      throw OutputFile.notWritable("the former list", kept, OutputFile.reason(e));
    }
    MachineFiles.save(group.withMachines(next.text()));
    List<String> lines =
        new ArrayList<>(
            List.of(
                backup + " is intact. The former list of machines is kept as " + kept + ".",
                "Copy "
                    + file
                    + " to these machines, move their stores to a safe place, and start them:"));
    numbers.forEach(number ->
        lines.add(
            "  "
                + seats.get(number - 1).at().getHostString()
                + ": "
                + MachineFiles.command(group, seats.get(number - 1))));
    if (BackupAction.mayBeOwnProgram(group) && !isOfStore(backup)) {
      lines.add("The backup is not of the key-value store: start your own program instead.");
    }
    lines.add("Then run this command without --on, before any client writes.");
    lines.add("Copy the list to the clients too. Another run with --on writes another list.");
    return parent.print(
        object -> {
          object.writeBooleanProperty("restored", false);
          object.writeStringProperty("file", file.toString());
          LossJson.write("machines", numbers, object);
        },
        String.join(System.lineSeparator(), lines));
  }

  private static void check(Group group, Path backup) {
    try {
      if (isForStore(group, backup)) {
        new Restoration(backup, group.settings()).check();
      } else if (group.service().orElse("").equals("coordination")) {
        Backup.read(backup, new CoordinationState());
      } else {
        StateFile.open(backup).check();
      }
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  /** Whether the group runs the store. Where its file leaves that open, the backup tells. */
  static boolean isForStore(Group group, Path backup) {
    return BackupAction.isStore(group)
        && (!BackupAction.mayBeOwnProgram(group) || isOfStore(backup));
  }

  private static boolean isOfStore(Path backup) {
    try {
      StoreBackup.open(backup).check();
      return true;
    } catch (IOException damagedOrOfAnotherService) {
      return false;
    }
  }
}
