package org.remora.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.remora.admin.http.FailureText;
import org.remora.admin.text.Json;
import org.remora.group.GroupException;
import org.remora.group.spi.Supervision;
import org.remora.memory.ProcessSet;
import org.remora.memory.platform.Platform;

/** Gives the orders of {@link ServiceRoutes} to all replicas at the same time. */
final class ServiceOrders {
  private static final Duration ANSWER_MAX = Duration.ofSeconds(15);

  private final MachineSteps steps;
  private final AdminClient admin;

  ServiceOrders(MachineSteps steps) {
    this.steps = steps;
    admin = steps.admin;
  }

  /** As {@link MachineClient#upgrade}. */
  boolean upgrade(int version, ProcessSet without) throws AdminException, InterruptedException {
    ProcessSet voters = replicas().without(without);
    if (voters.isEmpty()) {
      throw new GroupException("an upgrade cannot leave out all replicas");
    }
    // An order that reached only some would let the group switch by itself later.
    List<Optional<String>> statuses = admin.statuses();
    List<String> obstacles = new ArrayList<>();
    for (int replica : voters.stream().toArray()) {
      Map<String, Object> status = Json.fields(statuses.get(replica - 1));
      long program = Json.number(status, MemberStatus.PROGRAM_VERSION);
      if (status.isEmpty()) {
        obstacles.add("replica " + replica + " does not answer");
      } else if (!status.containsKey(MemberStatus.PROGRAM_VERSION)) {
        obstacles.add("replica " + replica + " runs no typed service");
      } else if (program != version) {
        obstacles.add("replica " + replica + " has a program of version " + program);
      } else if (status.get(MemberStatus.UPGRADE) instanceof String why
          && !why.startsWith(Supervision.Service.WAITS)) {
        obstacles.add("at replica " + replica + ", " + FailureText.line(why));
      }
    }
    if (!obstacles.isEmpty()) {
      throw new AdminException(
          "nothing was changed: "
              + String.join("; ", obstacles)
              + ". Start each replica with that version first. --without leaves out one that is dead or lies");
    }
    String absent = without.stream().mapToObj(number -> "/" + number).collect(Collectors.joining());
    return give(
        "/upgrade-service/" + version + absent, voters, Math.min(majority(), voters.size()));
  }

  /** As {@link MachineClient#resetTime}. */
  boolean resetTime() throws AdminException, InterruptedException {
    return give("/reset-time/" + Platform.current().currentTimeMillis(), replicas(), majority());
  }

  private ProcessSet replicas() {
    return admin.ports().replicas();
  }

  private int majority() {
    return replicas().size() / 2 + 1;
  }

  private boolean give(String path, ProcessSet replicas, int needed)
      throws AdminException, InterruptedException {
    List<AdminCalls.Asked> asked = new ArrayList<>();
    for (int replica : replicas.stream().toArray()) {
      asked.add(admin.calls.ask(replica, "POST", path, steps.authorize(path, replica), ANSWER_MAX));
    }
    List<String> answers = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (AdminCalls.Asked each : asked) {
      try {
        Optional<String> answer = each.await();
        if (answer.isPresent()) {
          answers.add(answer.get());
        } else {
          failures.add("replica " + each.replica + ": " + admin.silence(each.replica).orElse(""));
        }
      } catch (AdminException refused) {
        failures.add(String.valueOf(refused.getMessage()));
      }
    }
    if (answers.size() < needed) {
      throw new AdminException(
          "the order is not confirmed, and may still take effect; see 'status'. "
              + String.join("; ", failures));
    }
    // A correct replica must be among them, unless the operator has left out too many for that.
    return Collections.frequency(answers, "changed") >= Math.min(steps.liars() + 1, needed);
  }
}
