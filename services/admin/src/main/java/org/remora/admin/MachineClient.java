package org.remora.admin;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.config.GroupFile;

/**
 * Changes the {@link Machines} of a crash group through its admin ports, for any service. Each
 * change may be repeated. Not thread-safe.
 */
public final class MachineClient {
  private final AdminClient admin;
  private Group group;

  /** The entry that the awaited machine must reach; −1 before it has answered. */
  private long goal = -1;

  /** Uses a client of this group. */
  public MachineClient(Group group, AdminClient admin) {
    this.group = group;
    this.admin = admin;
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
    AdminClient.Answer answer =
        admin.send("GET", "/machines", new byte[0], Map.of(), code -> code == 200 || code == 404);
    group = answer.code() == 200 ? group.withMachines(answer.text()) : group;
    return group;
  }

  /** As {@link Machines#add}. */
  public int add(Location location) throws AdminException, InterruptedException {
    return change("add" + query(location));
  }

  /** As {@link Machines#admit}. */
  public void admit(int number) throws AdminException, InterruptedException {
    change("admit/" + number);
  }

  /** As {@link Machines#replace}. */
  public void replace(int number, Location location) throws AdminException, InterruptedException {
    change("replace/" + number + query(location));
  }

  /** As {@link Machines#move}. */
  public void move(int number, Location location) throws AdminException, InterruptedException {
    change("move/" + number + query(location));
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

  /** As {@link Machines#remove}. */
  public void remove(int number) throws AdminException, InterruptedException {
    change("remove/" + number);
  }

  private static String query(Location at) {
    return "?host=" + at.host() + "&card=" + at.card() + "&port=" + at.firstPort();
  }

  private int change(String path) throws AdminException, InterruptedException {
    if (GroupFile.of(group).roster().version() == 0 && !group.toleratesLies()) {
      for (Map<String, Object> status : statuses()) {
        if (!status.isEmpty() && !status.containsKey("followsMachines")) {
          throw new AdminException(
              "replica "
                  + status.get("replica")
                  + " runs an earlier release, and would stop: upgrade it first; nothing was changed");
        }
      }
    }
    String[] answer = admin.post("/machines/" + path).text().split("\n", 2);
    group = group.withMachines(answer[1]);
    goal = -1;
    return Integer.parseInt(answer[0]);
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
    if (leader.isEmpty() || !List.of("UP", "DEGRADED").contains(health)) {
      return Optional.of(
          AdminClient.line(
              progress + ", and is " + health + ": " + own.getOrDefault("detail", "")));
    }
    boolean counts =
        !Json.numbers(own, "emptiedMemories").contains((long) number)
            && !Json.numbers(own, "silentMemories").contains((long) number);
    if (group.toleratesLies()) {
      return counts && Boolean.FALSE.equals(own.get("countsAsFaulty"))
          ? Optional.empty()
          : Optional.of(progress + ", and does not count yet");
    }
    goal = goal < 0 ? Json.number(leader, "applied") : goal;
    List<Long> filled = Json.numbers(leader, "acknowledgedAt");
    if (Json.number(own, "stored") < goal) {
      return Optional.of(progress);
    }
    return counts
            && Json.numbers(leader, "memories").contains((long) number)
            && filled.size() >= number
            && filled.get(number - 1) >= goal
        ? Optional.empty()
        : Optional.of(progress + ", and its memory does not count yet");
  }
}
