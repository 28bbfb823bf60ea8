package org.remora.apps.group;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.byzantine.keys.PublicKey;
import org.remora.coordination.ServerRights;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Successions;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.files.TemporaryParts;

/**
 * Ends a group that runs the Byzantine log, and writes its final state to a file. A new group, the
 * successor, starts from that file.
 *
 * @param from the group that ends
 * @param to its successor
 * @param name the name of the successor's group file; clients of the old group are told this name
 * @param state the file for the final state
 */
record HandOver(ByzantineGroup from, ByzantineGroup to, String name, OutputFile state) {
  /**
   * Checks both groups first, because the end of a log cannot be undone.
   *
   * @throws BadInputException if the hand-over is not possible
   */
  static HandOver of(Group file, Path next) {

    ByzantineGroup from = ClientKeys.administered(file);
    Group successor = Group.readAsWritten(next, null);
    ByzantineGroup to = successor.toleratesLies() ? ByzantineGroup.of(successor) : null;
    if (!replicasOf(successor).equals(replicasOf(file))) {
      OrderingLimits.refuseSuccessor(file); // The channels know their orderers by number.
    }
    if (to == null || !to.succeeds(from)) {
      throw new BadInputException(
          next
              + " is not configured as the successor of the running group. Its section 'byzantine'"
              + " needs two settings: 'succeeds', the path of the running group's configuration"
              + " file, and 'state', the path where the final state is to be written");
    }
    String service = file.service().orElse(null);
    if (service != null && !successor.service().orElse(service).equals(service)) {
      throw new BadInputException(
          next + " needs 'service: " + service + "', because no other service can read the state");
    }
    if (Files.exists(to.stateFile())) {
      throw OutputFile.notWritable("state", to.stateFile(), "it exists already");
    }
    return new HandOver(
        from, to, String.valueOf(next.getFileName()), new OutputFile("state", to.stateFile()));
  }

  private static ProcessSet replicasOf(Group group) {
    return ProcessSet.all(group.replicas().size()).without(group.removed());
  }

  /**
   * Ends the log and writes its state, which is on the disk when this returns. Returns the file.
   */
  Path run(Group group, SignedClient administrator, Duration timeout)
      throws AdminException, InterruptedException {
    checkKeys(group, timeout);
    Path file = state.path().toAbsolutePath();
    // A database may be larger than the heap.
    Queue<List<Value>> attempts = new ConcurrentLinkedQueue<>();
    Supplier<List<Value>> lists =
        () -> {
          List<Value> chunks = new TemporaryParts(file);
          attempts.add(chunks);
          return chunks;
        };
    try {
      Successions.keepState(
          administrator.handOver(to.log(), to.verifier().group(), name, lists), file);
    } catch (IOException | UncheckedIOException e) {
      throw OutputFile.notWritable(
          "state",
          file,
          (e instanceof IOException failed ? OutputFile.reason(failed) : e.getMessage())
              + ". The old group accepts no more commands: keep its processes running, and run"
              + " 'remora client hand-over' again");
    } finally {
      attempts.forEach(List::clear);
    }
    return state.path();
  }

  /**
   * Refuses a successor whose list of members has a replaced key, or would have no effect. It
   * inherits every change of the table of clients, and those count more than its own list. Also
   * refuses a new key for a client with rights in the coordination service, because those rights
   * belong to the client's number.
   *
   * @throws AdminException if the clients or their rights cannot be read, unless the log has ended
   *     already
   */
  private void checkKeys(Group group, Duration timeout)
      throws AdminException, InterruptedException {
    SortedMap<Integer, PublicKey> table;
    Map<Origin, List<String>> rights = Map.of();
    SignedClient reader = SignedClient.of(group, from.log().administrator(), timeout);
    try (reader) {
      table = reader.clients();
      if (group.service().orElse("").equals("coordination")) {
        rights = ServerRights.parse(reader.read(ServerRights.QUESTION));
      }
    } catch (AdminException e) {
      if (reader.isHandedOver()) {
        return; // A repeated hand-over only fetches the state.
      }
      throw new AdminException(
          "cannot check the group's clients, so this command has changed nothing: "
              + e.getMessage());
    }
    for (int replica = 1; replica <= to.log().processes(); replica++) {
      if (from.hasRetired(to.verifier().key(replica))) {
        throw new BadInputException(
            name + " lists a replaced key for replica " + replica + "; give it a new one");
      }
    }
    for (int client = 1; client <= to.log().clients(); client++) {
      Value first = from.verifier().key(from.log().processes() + client);
      Value listed = to.verifier().key(to.log().processes() + client);
      Value now = table.containsKey(client) ? table.get(client).toValue() : Value.EMPTY;
      boolean isNoAdministrator = client == to.log().administrator() && now.length() == 0;
      // The members take a new administrator's key from that list.
      if (client == to.log().administrator()
          && client != from.log().administrator()
          && !isNoAdministrator
          && !now.equals(first)
          && listed.equals(first)) {
        throw new BadInputException(name + " must list the present key of its administrator");
      }
      if (!now.equals(first)
          && !listed.equals(now)
          && (!listed.equals(first) || isNoAdministrator)) {
        throw new BadInputException(
            name
                + " lists a key for client "
                + client
                + " that would have no effect, because the successor inherits the clients that were added, removed or"
                + " given new keys. Keep the old clients in its 'members', and use 'remora client add-client' or 'rekey-client'");
      }
      List<String> inherited = rights.getOrDefault(Origin.client(client), List.of());
      if (!inherited.isEmpty() && !listed.equals(now) && !listed.equals(first)) {
        throw new BadInputException(
            ("%s lists a new key for client %d, which would inherit the right to assert %s. Keep"
                    + " the old key in its 'members' and use 'remora client rekey-client', or first"
                    + " run 'remora client deny client-%d'")
                .formatted(name, client, String.join(" ", inherited), client));
      }
    }
  }
}
