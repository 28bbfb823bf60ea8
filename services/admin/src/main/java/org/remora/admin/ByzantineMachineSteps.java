package org.remora.admin;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.Json;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.NoteSignatures;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.log.internal.HealthDetails;
import org.remora.memory.ProcessSet;
import org.remora.memory.platform.Platform;

/** Makes each change of a Byzantine group as its administrator, by a {@link Succession}. */
final class ByzantineMachineSteps extends MachineSteps {
  /** The most epochs that one call of {@link #lead} ends. */
  private static final int LEAD_ATTEMPTS = 3;

  ByzantineMachineSteps(Group group, AdminClient admin) {
    super(group, admin);
  }

  @Override
  Group refresh() throws InterruptedException {
    return moveTo(Succession.newest(group));
  }

  @Override
  int add(boolean isMemory, Location location) throws AdminException, InterruptedException {
    if (Succession.arrivedAt(administered(), isMemory, location) == 0) {
      succeed(Succession.addition(group, isMemory, location));
    }
    return Succession.arrivedAt(group, isMemory, location);
  }

  @Override
  void admit(String machine) {}

  @Override
  void replace(String machine, Location location) throws AdminException, InterruptedException {
    Optional<Replacement> planned = Succession.replacement(administered(), machine, location);
    if (planned.isPresent()) {
      succeed(planned.get());
    }
  }

  @Override
  void move(int number, Location location) throws AdminException, InterruptedException {
    replace(Integer.toString(number), location); // A successor has new stores.
  }

  @Override
  void remove(String machine) throws AdminException, InterruptedException {
    if (!Succession.isRemoved(administered(), machine)) {
      succeed(Succession.removal(group, machine));
    }
    try (SignedClient client = administrator()) {
      client.clients(); // Every service answers this, once the successor has begun.
    } catch (AdminException e) {
      throw new AdminException(
          "machine "
              + machine
              + " is removed, but the others do not answer yet: "
              + e.getMessage());
    }
  }

  @Override
  boolean lead(int replica) throws AdminException, InterruptedException {
    int faults = Succession.faults(administered());
    long end = Platform.current().nanoTime() + admin.patience.toNanos();
    Set<Long> tried = new HashSet<>();
    try (SignedClient client = administrator()) {
      while (true) {
        List<Optional<String>> statuses = admin.statuses();
        Confirmed now = Confirmed.by(statuses, group.removed()).orElse(new Confirmed(0, 0, 0));
        ProcessSet serving = serving(statuses);
        String why = "too few replicas serve";
        if (statuses.stream()
                .flatMap(Optional::stream)
                .filter(status -> status.contains(HealthDetails.EPOCH_IS_DUE))
                .count()
            > faults) {
          why = HealthDetails.EPOCH_IS_DUE; // That would undo this command at once.
        } else if (now.leader() == replica) {
          return !tried.isEmpty();
        } else if (!serving.contains(replica)) {
          why = "it does not serve" + admin.silence(replica).map(cause -> ": " + cause).orElse("");
        } else if (now.leader() > 0 && serving.size() > faults) {
          why = "the others do not keep it as their leader";
          // Each attempt deposes a leader, so a liar that refuses to lead must not get many.
          if (tried.add(now.term()) && tried.size() > LEAD_ATTEMPTS) {
            throw new AdminException("replica " + replica + " does not lead: " + why);
          }
          client.requestLead(
              ByzantineGroup.of(group).ofClient(Succession.administrator(group)),
              now.term(),
              replica,
              serving);
        }
        AdminCalls.pause(end, "replica " + replica + " does not lead: " + why);
      }
    }
  }

  @Override
  int liars() {
    return Succession.faults(group);
  }

  @Override
  Map<String, String> authorize(String path, int replica) {
    return Map.of(
        RestoreRoute.SIGNATURE,
        NoteSignatures.signOrder(group, RestoreRoute.signed(path, replica)));
  }

  @Override
  String restore(RestoreClient backup) throws IOException, AdminException, InterruptedException {
    return backup.atAllReplicas(group);
  }

  private static ProcessSet serving(List<Optional<String>> statuses) {
    return ProcessSet.of(
        IntStream.rangeClosed(1, statuses.size())
            .filter(p -> serves(Json.fields(statuses.get(p - 1))))
            .toArray());
  }

  /** The newest Byzantine group. No key is generated without that of its administrator. */
  private Group administered() throws InterruptedException {
    var _ = Succession.administrator(group);
    return refresh();
  }

  private SignedClient administrator() {
    return SignedClient.of(group, Succession.administrator(group), admin.patience);
  }

  private Group moveTo(Group next) {
    if (!next.equals(group)) {
      group = next;
      admin = AdminClient.of(next, next.admins(), 1, admin.patience);
    }
    return next;
  }

  /** Ends a Byzantine log, unless its successor would have to wait for the changed machine. */
  private void succeed(Replacement planned) throws AdminException, InterruptedException {
    int number = planned.replica();
    int memory = planned.memory() == null ? 0 : planned.memory().number();
    Replacement change =
        planned.adds()
            ? planned
            : planned.revoking(
                number == 0 ? revoker.keysOfMemory(group, memory) : revoker.keysOf(group, number));
    Group next = Successions.after(group, change);
    int memories = Succession.quorum(next);
    boolean isWhole = isWhole();
    // Checkpoints, and the note that could undo this change, need n − f replicas. The replica of a
    // whole machine stands for its memory.
    int correct = next.replicas().size() - next.removed().size() - Succession.faults(next);
    int needed = isWhole ? Math.max(memories, correct) : correct;
    long end = Platform.current().nanoTime() + admin.patience.toNanos();
    while (true) {
      List<Optional<String>> statuses = admin.statuses();
      ProcessSet others =
          ProcessSet.of(
              serving(statuses).stream()
                  .filter(p -> p != number)
                  .filter(p -> isWhole || reached(statuses.get(p - 1), memory) >= memories)
                  .toArray());
      if (others.size() >= needed) {
        break;
      }
      // The members may still be starting after an earlier change, or have ended this log.
      if (!Succession.newest(group).equals(group)) {
        throw new AdminException("another change came first; run the command again");
      }
      AdminCalls.pause(
          end,
          "the group would need %s besides machine %s, but only %s serve; nothing was changed"
              .formatted(
                  needed + (isWhole ? " machines" : " replicas with " + memories + " memories"),
                  change.machine(),
                  others.stream().boxed().toList()));
    }
    moveTo(Succession.end(group, change, admin.patience));
  }

  /** How many memories count for a replica, besides one. */
  private long reached(Optional<String> status, int besides) {
    Map<String, Object> fields = Json.parse(status.orElseThrow());
    return ProcessSet.all(group.memories().size()).without(group.removedMemories()).stream()
        .filter(memory -> memory != besides && counts(fields, memory))
        .count();
  }

  @Override
  @Nullable String lack(
      int number, boolean hasMemory, Map<String, Object> own, Map<String, Object> leader) {
    return (!hasMemory || counts(own, number)) && Boolean.FALSE.equals(own.get("countsAsFaulty"))
        ? null
        : ", and does not count yet";
  }

  @Override
  boolean hasMemory(int number) throws AdminException, InterruptedException {
    return statuses().stream().filter(status -> serves(status) && counts(status, number)).count()
        > Succession.faults(group);
  }
}
