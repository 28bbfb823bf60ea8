package org.remora.group;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.remora.byzantine.log.tools.SharedHistory;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.MachineList;
import org.remora.group.config.StoreReport;
import org.remora.group.database.DatabaseMachine;
import org.remora.group.member.LongestStore;
import org.remora.group.service.ServiceMachine;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.disk.StateFile;
import org.remora.memory.disk.StoreCheck;

/**
 * A backup made from the stores of stopped replicas. It needs no memory and no private key, and
 * changes no store. On the Byzantine log it trusts no single store. On the crash log one is enough,
 * and the longest counts; the memories may have had later entries than any store.
 *
 * @param entry the last entry that f + 1 stores share, or on the crash log that any has. The backup
 *     is the state after it
 * @param hasMore whether a store has entries that the backup lacks, or the log has a successor.
 *     Answered commands may be among them
 * @param unread the number of replicas whose stores were missing, unusable or damaged. They may
 *     have had more
 * @param notes lines for users, about each store and about what may be missing
 */
public record OfflineBackup(long entry, boolean hasMore, int unread, List<String> notes) {
  /** Copies the list. */
  public OfflineBackup {
    notes = List.copyOf(notes);
  }

  /**
   * Writes a backup, in the format of {@link StateFile}.
   *
   * @param machine as at the replicas, in its initial state. It has the state of the backup
   *     afterwards
   * @param stores one directory from each replica; empty for those that the group names on this
   *     machine
   * @param out gets the backup, and stays open
   * @throws GroupException if too few stores can be used, they are of different crash logs, or they
   *     end during a restore
   * @throws IOException if writing fails
   */
  public static OfflineBackup write(
      Group group, StateMachine machine, List<Path> stores, OutputStream out) throws IOException {
    ProcessSet all = ProcessSet.all(group.replicas().size());
    if (!group.toleratesLies()) {
      List<Path> named = stores.isEmpty() ? storesOf(group, all) : stores;
      return LongestStore.write(group, machine, named, out, MachineList.Rules.KEPT);
    }
    List<Path> named = stores.isEmpty() ? storesOf(group, all.without(group.removed())) : stores;
    ByzantineGroup keys = ByzantineGroup.of(group);
    ProcessSet replicas = keys.log().replicas();
    SharedHistory history = new SharedHistory(keys.log(), keys.verifier());
    List<String> notes = new ArrayList<>();
    List<Read> used = new ArrayList<>();

    for (Path path : named) {
      try {
        Path store = stores.isEmpty() ? keys.storeAt(path) : path;
        StoreCheck check = StoreCheck.of(store);
        notes.addAll(check.damage());
        history.add(recovery -> StoreReport.read(check, recovery));
        used.add(new Read(store, check.damage().isEmpty()));
      } catch (IOException | UncheckedIOException | MalformedValueException e) {
        notes.add("skipped " + path + ": " + e.getMessage());
      }
    }
    SharedHistory.Result result;
    try {
      result = history.applyTo(StateLimit.amongLiars(machine, replicas), keys.beginning());
    } catch (IllegalStateException
        | IllegalArgumentException
        | UncheckedIOException
        | MalformedValueException e) {
      notes.add(0, String.valueOf(e.getMessage()));
      throw new GroupException(String.join("; ", notes));
    }
    StateFile.write(
        out, keys.log().region().name(), result.entry(), ServiceMachine.captureOffline(machine));
    return report(result, used, replicas, notes);
  }

  /**
   * As the other method, for a service in a database.
   *
   * @param empty a new database with the service's tables, and not that of a member. It has the
   *     rows of the backup afterwards, and stays open
   * @throws IOException also if that database is not empty
   */
  @SuppressWarnings("try") // The resource only has to be closed.
  public static <D extends Database> OfflineBackup write(
      Group group, DatabaseService<D> service, D empty, List<Path> stores, OutputStream out)
      throws IOException {
    DatabaseMachine machine = service.machine(empty);
    try (AutoCloseable views = machine::close) {
      // No group has this name, so a member's database is refused.
      machine.open(
          new DatabaseMachine.Place(
              "an offline backup", () -> "", false, Archive.NONE, null, () -> {}));
      if (machine.position() > 0) {
        throw new IOException("the database for a backup must be empty");
      }
      machine.core().join();
      return write(group, machine, stores, out);
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (Exception | LinkageError e) {
      throw new IOException("cannot make the backup: " + e.getMessage(), e);
    }
  }

  private static List<Path> storesOf(Group group, ProcessSet replicas) {
    return replicas.stream().mapToObj(group::storeOf).filter(Objects::nonNull).toList();
  }

  private record Read(Path store, boolean isIntact) {}

  private static OfflineBackup report(
      SharedHistory.Result result, List<Read> used, ProcessSet replicas, List<String> notes) {
    Set<Integer> unread = new TreeSet<>(replicas.stream().boxed().toList());
    boolean hasMore = false;
    for (int i = 0; i < used.size(); i++) {
      SharedHistory.Holding held = result.holdings().get(i);
      hasMore |= held.more() > 0;
      if (used.get(i).isIntact) {
        unread.remove(held.replica());
      }
      notes.add(
          used.get(i).store
              + " (replica "
              + held.replica()
              + ") ends at entry "
              + held.last()
              + (held.more() == 0
                  ? ""
                  : "; the backup lacks "
                      + held.more()
                      + " of its entries, "
                      + held.moreDecided()
                      + " of them noted as decided"));
    }
    notes.add(
        hasMore
            ? "A store has more than the backup, so answered commands may be missing."
            : "No store that was read has more than the backup.");
    if (!unread.isEmpty()) {
      notes.add("The stores of replicas " + unread + " were not read in full, and may have more.");
    }
    if (result.hasSuccessor()) {
      notes.add("This log has ended. Later commands are in the stores of its successor.");
    }
    return new OfflineBackup(
        result.entry(), hasMore || result.hasSuccessor(), unread.size(), notes);
  }
}
