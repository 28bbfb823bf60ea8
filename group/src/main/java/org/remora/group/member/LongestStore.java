package org.remora.group.member;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.OfflineBackup;
import org.remora.group.config.MachineList;
import org.remora.group.config.Ownership;
import org.remora.group.service.ServiceCore;
import org.remora.group.service.ServiceMachine;
import org.remora.memory.disk.DivergedFiles;
import org.remora.memory.disk.StateFile;
import org.remora.memory.disk.StoreCheck;

/** Makes an {@link OfflineBackup} of a crash log, from the store that has the most entries. */
public final class LongestStore {
  private LongestStore() {}

  /**
   * As {@link OfflineBackup#write}. Each path is a replica's store, its member's directory, or the
   * directory above that.
   */
  public static OfflineBackup write(
      Group group,
      StateMachine machine,
      List<Path> stores,
      OutputStream out,
      MachineList.Rules rules)
      throws IOException {
    List<String> notes = new ArrayList<>();
    Map<Path, StoreCheck> usable = new LinkedHashMap<>();
    for (Path path : stores.stream().flatMap(named -> membersIn(group, named)).toList()) {
      Path store = Files.isDirectory(path.resolve("replica")) ? path.resolve("replica") : path;
      try {
        StoreCheck check = StoreCheck.of(store);
        notes.addAll(check.damage());
        requireUsable(group, check);
        if (new DivergedFiles(store).resolution().isPresent()) {
          throw new IOException("'remora resolve' has rejected its state: start its member first");
        }
        usable.put(store.toRealPath(), check);
        notes.add(store + " ends at entry " + check.last());
      } catch (IOException e) {
        notes.add("skipped " + path + ": " + e.getMessage());
      }
    }
    List<String> logs =
        usable.values().stream()
            .map(StoreCheck::log)
            .filter(log -> !log.isEmpty())
            .distinct()
            .toList();
    if (usable.isEmpty() || (logs.size() > 1 && rules.backsUpOneLog())) {
      notes.add(
          0,
          usable.isEmpty()
              ? "no store can be used"
              : "the stores belong to different logs " + logs + ", so name those of one");
      throw new GroupException(String.join("; ", notes));
    }
    StoreCheck longest =
        Collections.max(usable.values(), Comparator.comparingLong(StoreCheck::last));
    ServiceCore.of(machine).ifPresent(ServiceCore::join);
    try {
      longest.read(ReplicatedLog.replay(machine, group.settings()));
    } catch (IOException | RuntimeException e) {
      throw new GroupException("cannot apply the longest store to this service: " + e);
    }
    StateFile.write(out, longest.log(), longest.last(), ServiceMachine.captureOffline(machine));
    notes.add("Later entries may have existed, so answered commands may be missing.");
    long intact = usable.values().stream().filter(check -> check.damage().isEmpty()).count();
    return new OfflineBackup(
        longest.last(), false, (int) Math.max(0, group.replicas().size() - intact), notes);
  }

  /** The members' directories in a directory; without any, that directory itself. */
  private static Stream<Path> membersIn(Group group, Path directory) {
    List<Path> members =
        IntStream.rangeClosed(1, group.replicas().size())
            .mapToObj(number -> directory.resolve("member-" + number))
            .filter(Files::isDirectory)
            .toList();
    return members.isEmpty() ? Stream.of(directory) : members.stream();
  }

  private static void requireUsable(Group group, StoreCheck check) throws IOException {
    // After 'restore --on', the stores from before it have the id of the group file.
    if (!check.log().isEmpty()
        && !check.log().startsWith(Ownership.nameOf(group) + "-")
        && !check.log().startsWith("%08x-".formatted(MachineList.of(group).group()))) {
      throw new IOException("it belongs to log " + check.log() + " of another group");
    } else if (check.barred().isPresent()) {
      throw new IOException("it is barred: " + check.barred().get());
    } else if (check.last() == 0) {
      throw new IOException("it has no entries");
    }
  }
}
