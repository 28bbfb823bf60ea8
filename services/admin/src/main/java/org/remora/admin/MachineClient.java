package org.remora.admin;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.admin.http.FailureText;
import org.remora.admin.signed.Succession;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Replacement;
import org.remora.group.config.Seat;
import org.remora.group.config.Successions;
import org.remora.memory.ProcessSet;

/**
 * Changes the {@link Machines} of a group through its admin ports, for any service. Each change may
 * be repeated. Not thread-safe.
 *
 * <p>On the Byzantine log it needs the administrator's key, and writes the keys of a new machine
 * beside that. It throws a {@link GroupException} for a change that the group cannot have.
 */
public final class MachineClient {
  /** The most epochs that one call of {@link #lead} ends. */
  private static final int LEAD_ATTEMPTS = 3;

  private AdminClient admin;
  private Group group;
  private Revoker revoker =
      (of, number) -> Successions.certificatesOf(of, Succession.seat(of, Integer.toString(number)));

  /** The entry that the awaited machine must reach; −1 before it has answered. */
  private long goal = -1;

  /** Uses a client of this group. */
  public MachineClient(Group group, AdminClient admin) {
    this.group = group;
    this.admin = admin;
  }

  /** Names the TLS keys that a Byzantine group is to refuse after a machine has left. */
  @FunctionalInterface
  public interface Revoker {
    /** The hashes of all TLS keys of a machine, as {@code TlsSecurity.keyHash} gives them. */
    Set<String> keysOf(Group group, int machine);

    /** The same for a machine with only a memory; by default from the group's directory. */
    default Set<String> keysOfMemory(Group group, int memory) {
      return Successions.certificatesOf(group, Succession.seat(group, Seat.nameOfMemory(memory)));
    }
  }

  /** Uses a revoker, in place of the certificates that the group's directory has for a machine. */
  public MachineClient revoking(Revoker other) {
    revoker = other;
    return this;
  }

  /** The group, with all changes that the client has heard of. It asks only if it lacks one. */
  public Group group() throws AdminException, InterruptedException {
    if (admin.ports().version() > GroupFile.of(group).roster().version()) {
      refresh();
    }
    return group;
  }

  /** Asks a replica for the machines. One of an earlier release knows of no change. */
  public Group refresh() throws AdminException, InterruptedException {
    if (group.toleratesLies()) {
      return moveTo(Succession.newest(group));
    }
    AdminClient.Answer answer =
        admin.send("GET", "/machines", new byte[0], Map.of(), code -> code == 200 || code == 404);
    group = answer.code() == 200 ? group.withMachines(answer.text()) : group;
    return group;
  }

  /** As {@link Machines#add}. */
  public int add(Location location) throws AdminException, InterruptedException {
    if (!group.toleratesLies()) {
      return change("add" + query(location));
    }
    if (Succession.arrivedAt(administered(), location) == 0) {
      succeed(Succession.addition(group, location));
    }
    return Succession.arrivedAt(group, location);
  }

  /** As {@link Machines#admit}. A Byzantine group needs no such step. */
  public void admit(int number) throws AdminException, InterruptedException {
    if (!group.toleratesLies()) {
      change("admit/" + number);
    }
  }

  /** As {@link Machines#replace}. */
  public void replace(int number, Location location) throws AdminException, InterruptedException {
    replace(Integer.toString(number), location);
  }

  /**
   * As {@link Machines#replace} for a number, and as {@link Machines#replaceMemory} for a name such
   * as {@code memory-2}.
   */
  public void replace(String machine, Location location)
      throws AdminException, InterruptedException {
    if (!machine.matches("(memory-)?-?[0-9]+")) {
      throw new IllegalArgumentException("a machine is named NUMBER or memory-NUMBER");
    }
    if (!group.toleratesLies()) {
      change(
          (machine.startsWith("memory-") ? "replace-memory/" : "replace/")
              + machine.replaceFirst("^memory-", "")
              + query(location));
      return;
    }
    Optional<Replacement> planned = Succession.replacement(administered(), machine, location);
    if (planned.isPresent()) {
      succeed(planned.get());
    }
  }

  /** As {@link Machines#move}. */
  public void move(int number, Location location) throws AdminException, InterruptedException {
    if (group.toleratesLies()) {
      replace(number, location); // A successor has new stores.
    } else {
      change("move/" + number + query(location));
    }
  }

  /** As {@link Machines#remove}. */
  public void remove(int number) throws AdminException, InterruptedException {
    if (!group.toleratesLies()) {
      change("remove/" + number);
      return;
    }
    if (!administered().removed().contains(number)) {
      succeed(Succession.removal(group, number));
    }
    try (SignedClient client = administrator()) {
      client.clients(); // Every service answers this, once the successor has begun.
    } catch (AdminException e) {
      throw new AdminException(
          "machine " + number + " is removed, but the others do not answer yet: " + e.getMessage());
    }
  }

  /**
   * Makes a replica the leader, on either log; false if it led already.
   *
   * @throws AdminException if it does not answer, or does not become the leader
   */
  public boolean lead(int replica) throws AdminException, InterruptedException {
    group.number("the number of the replica", replica, refresh().replicas().size());
    if (!group.toleratesLies()) {
      return AdminClient.of(group, group.admins(), 1, admin.patience).lead(replica);
    }
    int faults = Succession.faults(administered());
    long end = System.nanoTime() + admin.patience.toNanos();
    Set<Long> tried = new HashSet<>();
    try (SignedClient client = administrator()) {
      while (true) {
        List<Optional<String>> statuses = admin.statuses();
        Confirmed now = Confirmed.by(statuses, group.removed()).orElse(new Confirmed(0, 0, 0));
        ProcessSet serving = serving(statuses);
        String why = "too few replicas serve";
        if (now.leader() == replica) {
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
        pause(end, "replica " + replica + " does not lead: " + why);
      }
    }
  }

  private static void pause(long end, String failure) throws AdminException, InterruptedException {
    if (System.nanoTime() - end > 0) {
      throw new AdminException(failure);
    }
    TimeUnit.MILLISECONDS.sleep(AdminClient.PAUSE_MILLIS);
  }

  private static ProcessSet serving(List<Optional<String>> statuses) {
    return ProcessSet.of(
        IntStream.rangeClosed(1, statuses.size())
            .filter(
                p -> statuses.get(p - 1).map(Json::parse).filter(MachineClient::serves).isPresent())
            .toArray());
  }

  private static boolean serves(Map<String, Object> status) {
    return List.of("UP", "DEGRADED").contains(String.valueOf(status.get("health")));
  }

  /** The newest Byzantine group. No key is generated without that of its administrator. */
  private Group administered() throws AdminException, InterruptedException {
    var unused = Succession.administrator(group);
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
    // The replica of a whole machine stands for its memory.
    int needed = isWhole ? memories : Succession.faults(next) + 1;
    long end = System.nanoTime() + admin.patience.toNanos();
    while (true) {
      List<Optional<String>> statuses = admin.statuses();
      ProcessSet others =
          ProcessSet.of(
              serving(statuses).stream()
                  .filter(p -> p != number)
                  .filter(p -> isWhole || reached(statuses.get(p - 1), memory) >= memories)
                  .toArray());
      if (others.size() >= needed) {
        if (change.resize() != null) {
          requireRelease(
              others.stream()
                  .mapToObj(p -> Json.parse(statuses.get(p - 1).orElseThrow()))
                  .toList());
        }
        break;
      }
      // The members may still be starting after an earlier change, or have ended this log.
      if (!Succession.newest(group).equals(group)) {
        throw new AdminException("another change came first; run the command again");
      }
      pause(
          end,
          "the group would need %s besides machine %s, but only %s serve; nothing was changed"
              .formatted(
                  needed + (isWhole ? " machines" : " replicas with " + memories + " memories"),
                  number == 0 ? Seat.nameOfMemory(memory) : number,
                  others.stream().boxed().toList()));
    }
    moveTo(Succession.end(group, change, admin.patience));
  }

  /** How many memories count for a replica, besides one. */
  private long reached(Optional<String> status, int besides) {
    Map<String, Object> fields = Json.parse(status.orElseThrow());
    return IntStream.rangeClosed(1, group.memories().size())
        .filter(memory -> memory != besides && counts(fields, memory))
        .count();
  }

  private static boolean counts(Map<String, Object> status, long memory) {
    return !Json.numbers(status, "emptiedMemories").contains(memory)
        && !Json.numbers(status, "silentMemories").contains(memory);
  }

  /**
   * Whether a machine answers.
   *
   * @throws AdminException if another replica answers at its admin port
   */
  public boolean answers(int number) throws AdminException, InterruptedException {
    return isOf(number, admin.status(number).map(Json::parse).orElse(Map.of()));
  }

  private static boolean isOf(int number, Map<String, Object> status) throws AdminException {
    if (!status.isEmpty() && Json.number(status, "replica") != number) {
      throw new AdminException(
          "replica " + status.get("replica") + " answers at the admin port of machine " + number);
    }
    return !status.isEmpty();
  }

  private static String query(Location at) {
    return "?host=" + at.host() + "&card=" + at.card() + "&port=" + at.firstPort();
  }

  private int change(String path) throws AdminException, InterruptedException {
    if (GroupFile.of(group).roster().version() == 0) {
      requireRelease(statuses());
    }
    String[] answer = admin.post("/machines/" + path).text().split("\n", 2);
    group = group.withMachines(answer[1]);
    goal = -1;
    return Integer.parseInt(answer[0]);
  }

  private void requireRelease(List<Map<String, Object>> statuses) throws AdminException {
    for (Map<String, Object> status : statuses) {
      if (!status.isEmpty() && EarlierReleases.stopsAtMachineChange(status, isWhole())) {
        throw new AdminException(
            "replica "
                + status.get("replica")
                + " runs an earlier release, and would stop: upgrade it first; nothing was changed");
      }
    }
  }

  private boolean isWhole() {
    return Succession.seats(group).stream().allMatch(seat -> seat.hasReplica() && seat.hasMemory());
  }

  private List<Map<String, Object>> statuses() throws AdminException, InterruptedException {
    return admin.statuses().stream()
        .map(status -> status.map(Json::parse).orElse(Map.of()))
        .toList();
  }

  /**
   * Says what a new machine still lacks, on either log; empty once it can stand in for any other.
   * Call it repeatedly, for one machine. On the Byzantine log this is the machine's own claim.
   */
  public Optional<String> lack(int number) throws AdminException, InterruptedException {
    List<Map<String, Object>> all = statuses();
    Map<String, Object> own = number <= all.size() ? all.get(number - 1) : Map.of();
    long leads = Json.number(own, "leader");
    Map<String, Object> leader =
        leads >= 1 && leads <= all.size() ? all.get((int) leads - 1) : Map.of();
    String health = String.valueOf(own.get("health"));
    if (!isOf(number, own)) {
      return Optional.of("does not answer: " + admin.silence(number).orElse("it is unknown"));
    }
    String progress =
        "has entry "
            + Json.number(own, "applied")
            + (leader.isEmpty() ? "" : " of " + Json.number(leader, "applied"));
    if (leader.isEmpty() || !serves(own)) {
      return Optional.of(
          FailureText.line(
              progress + ", and is " + health + ": " + own.getOrDefault("detail", "")));
    }
    boolean hasMemory = Succession.seats(group).get(number - 1).hasMemory();
    boolean counts = !hasMemory || counts(own, number);
    if (group.toleratesLies()) {
      return counts && Boolean.FALSE.equals(own.get("countsAsFaulty"))
          ? Optional.empty()
          : Optional.of(progress + ", and does not count yet");
    }
    goal = goal < 0 ? Json.number(leader, "applied") : goal;
    if (Json.number(own, "stored") < goal) {
      return Optional.of(progress);
    }
    return !hasMemory || (counts && isFilled(leader, number))
        ? Optional.empty()
        : Optional.of(progress + ", and its memory does not count yet");
  }

  /** As {@link #lack}, for a machine with only a memory. On the crash log it writes one entry. */
  public Optional<String> lackOfMemory(int number) throws AdminException, InterruptedException {
    if (goal < 0 && !group.toleratesLies()) {
      var unused = admin.post("/sessions"); // The old memory may have all earlier entries.
    }
    List<Map<String, Object>> serving = statuses().stream().filter(MachineClient::serves).toList();
    if (goal < 0) {
      goal = serving.stream().mapToLong(each -> Json.number(each, "applied")).max().orElse(-1);
    }
    long witnesses =
        serving.stream()
            .filter(status -> counts(status, number))
            .filter(status -> group.toleratesLies() || isFilled(status, number))
            .count();
    return witnesses > (group.toleratesLies() ? Succession.faults(group) : 0)
        ? Optional.empty()
        : Optional.of("does not answer, or does not count yet");
  }

  private boolean isFilled(Map<String, Object> leader, int memory) {
    List<Long> filled = Json.numbers(leader, "acknowledgedAt");
    return Json.numbers(leader, "memories").contains((long) memory)
        && filled.size() >= memory
        && filled.get(memory - 1) >= goal;
  }
}
