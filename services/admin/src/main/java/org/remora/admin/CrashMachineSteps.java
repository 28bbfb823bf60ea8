package org.remora.admin;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.Json;
import org.remora.group.Group;
import org.remora.group.Location;

/** Lets a replica of a crash log make each change, through {@link MachineRoutes}. */
final class CrashMachineSteps extends MachineSteps {
  /** The entry that the awaited machine must reach; −1 before it has answered. */
  private long goal = -1;

  CrashMachineSteps(Group group, AdminClient admin) {
    super(group, admin);
  }

  @Override
  Group refresh() throws AdminException, InterruptedException {
    AdminClient.Answer answer =
        admin.send("GET", "/machines", new byte[0], Map.of(), code -> code == 200 || code == 404);
    // The port of a log without a Member has no such route, and its machines never change.
    group = answer.code() == 200 ? group.withMachines(answer.text()) : group;
    return group;
  }

  @Override
  int add(boolean isMemory, Location location) throws AdminException, InterruptedException {
    return change((isMemory ? "add-memory" : "add") + query(location));
  }

  @Override
  void admit(String machine) throws AdminException, InterruptedException {
    change(path("admit", machine));
  }

  @Override
  void replace(String machine, Location location) throws AdminException, InterruptedException {
    change(path("replace", machine) + query(location));
  }

  @Override
  void move(int number, Location location) throws AdminException, InterruptedException {
    change("move/" + number + query(location));
  }

  @Override
  void remove(String machine) throws AdminException, InterruptedException {
    change(path("remove", machine));
  }

  @Override
  boolean lead(int replica) throws AdminException, InterruptedException {
    return AdminClient.of(group, group.admins(), 1, admin.patience).lead(replica);
  }

  @Override
  int liars() {
    return 0;
  }

  @Override
  Map<String, String> authorize(String path, int replica) {
    return Map.of();
  }

  @Override
  String restore(RestoreClient backup) throws IOException, AdminException, InterruptedException {
    return backup.atAnyReplica();
  }

  private static String path(String verb, String machine) {
    return verb
        + (machine.startsWith("memory-") ? "-memory/" : "/")
        + machine.replaceFirst("^memory-", "");
  }

  private static String query(Location at) {
    return "?host=" + at.host() + "&card=" + at.card() + "&port=" + at.firstPort();
  }

  private int change(String path) throws AdminException, InterruptedException {
    String[] answer;
    try {
      answer = admin.post("/machines/" + path).text().split("\n", 2);
    } catch (AdminException e) {
      throw AdminCalls.isTimeout(e)
          ? new AdminException(e.getMessage() + ". The change may still happen: see 'machine list'")
          : e;
    }
    group = group.withMachines(answer[1]);
    goal = -1;
    return Integer.parseInt(answer[0]);
  }

  @Override
  @Nullable String lack(
      int number, boolean hasMemory, Map<String, Object> own, Map<String, Object> leader) {
    goal = goal < 0 ? Json.number(leader, "applied") : goal;
    if (Json.number(own, "stored") < goal) {
      return "";
    }
    return !hasMemory || (counts(own, number) && isFilled(leader, number))
        ? null
        : ", and its memory does not count yet";
  }

  @Override
  boolean hasMemory(int number) throws AdminException, InterruptedException {
    if (goal < 0) {
      var _ = admin.post("/sessions"); // The old memory may have all earlier entries.
    }
    List<Map<String, Object>> serving = statuses().stream().filter(MachineSteps::serves).toList();
    if (goal < 0) {
      goal = serving.stream().mapToLong(each -> Json.number(each, "applied")).max().orElse(-1);
    }
    return serving.stream().anyMatch(status -> counts(status, number) && isFilled(status, number));
  }

  private boolean isFilled(Map<String, Object> leader, int memory) {
    List<Long> filled = Json.numbers(leader, "acknowledgedAt");
    return Json.numbers(leader, "memories").contains((long) memory)
        && filled.size() >= memory
        && filled.get(memory - 1) >= goal;
  }
}
